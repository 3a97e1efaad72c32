/**
 * Everyday commands over `ssh://` with a round-trip time of 40 ms, beside the same commands on the member.
 * @module
 */
import { assertEquals } from "@std/assert";
import { connect, createServer, type Server, type Socket } from "node:net";
import { startCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { missingForSshd, SshServer } from "../support/ssh_server.ts";
import { TerminalSession } from "../support/terminal.ts";
import type { Section } from "./figure.ts";
import { writeSmallFleet } from "./small_fleet.ts";
import { timeInTurn } from "./timing.ts";

const ROUND_TRIP_MS = 40;
const SIZES = [1, 10];

/** The section `remote`. */
export function remote(rounds: number): Section {
  return {
    name: "remote",
    missing: () => Promise.resolve(missingForSshd()),
    async measure(tell) {
      await using cluster = await startCluster({ size: 3 });
      await using ssh = await SshServer.start(cluster.directory);
      const [port, daemon] = [freePort(), cluster.origin.clientAddress];
      const proxy = startSlowProxy(port, ssh.port);
      using _ = { [Symbol.dispose]: () => void proxy.close() };
      ssh.addHost("far", { daemon, options: [`Port ${port}`] });
      const near = (args: string[]) => mustRun(commandOf("gcheck", [`-server=${daemon}`, ...args]));
      const far = (args: string[]) => mustRun(ssh.gcheck(["-server=ssh://far", ...args]));
      const login = () => mustRun({ program: `${ssh.folder}/laptop/ssh`, args: ["far", "true"] });
      const [loginMs] = await timeInTurn([login], rounds);
      tell({ what: "ssh HOST true", value: loginMs!, unit: "ms" });
      for (const size of SIZES) {
        const fleet = writeSmallFleet(cluster, size);
        await near(["deploy", fleet, "-yes"]);
        for (const args of [["plan", fleet], ["status"], ["deploy", fleet, "-yes"]]) {
          const [farMs, nearMs] = await timeInTurn([() => far(args), () => near(args)], rounds);
          const what = `${args[0]} over ssh://, no change, schedules: ${size}`;
          const floor = { what: "on the member", value: nearMs! };
          tell({ what, value: farMs!, unit: "ms", floor });
        }
      }
      const typed = (variables: Record<string, string>) => async () => {
        const line = ssh.gcheck(["-server=ssh://far", "status"], variables);
        await using session = new TerminalSession(line);
        assertEquals((await session.ended()).code, 0);
      };
      await typed(ssh.sharing)();
      const [sharedMs, newMs] = await timeInTurn([typed(ssh.sharing), typed({})], rounds);
      const floor = { what: "with a new login", value: newMs! };
      tell({ what: "a second status on a terminal", value: sharedMs!, unit: "ms", floor });
    },
  };
}

/** Forwards a port of the loopback interface to another one, and delays all data. */
function startSlowProxy(port: number, to: number): Server {
  const later = (work: () => unknown) => setTimeout(work, ROUND_TRIP_MS / 2);
  const forward = (from: Socket, into: Socket) =>
    from.setNoDelay().on("data", (bytes) => later(() => into.write(bytes)))
      .on("close", () => later(() => into.end())).on("error", () => {});
  return createServer((client) => {
    const server = connect(to, "127.0.0.1");
    forward(client, server);
    forward(server, client);
  }).listen(port, "127.0.0.1");
}
