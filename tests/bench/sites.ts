/**
 * `gcheck -cluster all status` over a million members. Each cluster is a stand-in in this process: the
 * daemon's server of the client protocol, which answers from a made-up status with the daemon's code.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { statusPages } from "../../lib/daemon/api/paged_replies.ts";
import type { Reply, Request } from "../../lib/daemon/api/protocol.ts";
import { ClientServer } from "../../lib/daemon/api/server.ts";
import { DenoNetwork } from "../../lib/base/deno/net/network.ts";
import { DenoRandom, DenoTimers } from "../../lib/base/deno/runtime.ts";
import { briefStatus } from "../../lib/monitoring/collectors/brief_status.ts";
import { runCommand } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { largeFleet } from "../support/samples/large_fleet.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import type { Figure, Section } from "./figure.ts";

const MEMBERS = 5_000;
const TIME = "/usr/bin/time";
/** The older daemons send every member, so fewer of them are asked. */
const CASES = [
  { clusters: 200, isBrief: true, what: "200 clusters of 5,000" },
  { clusters: 20, isBrief: false, what: "20 clusters of 5,000 that send every member" },
];

/** The section `sites`. */
export const SITES: Section = {
  name: "sites",
  missing: () => Deno.stat(TIME).then(() => undefined, () => "GNU time"),
  measure: async (tell) => {
    for (const each of CASES) await inTemporaryFolder((folder) => measure(each, folder, tell));
  },
};

async function measure(
  { clusters, isBrief, what }: typeof CASES[number],
  folder: string,
  tell: (figure: Figure) => void,
): Promise<void> {
  const fleet = largeFleet(MEMBERS);
  const token = crypto.getRandomValues(new Uint8Array(32));
  async function* handle(request: Request): AsyncGenerator<Reply> {
    if (request.type === "identity") {
      return yield { type: "identity", sessions: [crypto.randomUUID()], role: "admin" };
    }
    const status = isBrief && request.type === "status" && request.brief
      ? briefStatus(fleet, request.name)
      : fleet;
    for (const schedule of status.schedules) yield { type: "schedule", schedule };
    yield* statusPages(status);
    yield { type: "settled" };
  }
  const files = `${folder}/gossipcheck/clusters`;
  Deno.mkdirSync(files, { recursive: true });
  Deno.writeTextFileSync(`${files}/token`, token.toHex(), { mode: 0o600 });
  await using servers = new AsyncDisposableStack();
  for (let index = 1; index <= clusters; index++) {
    const listener = new DenoNetwork().listenStreams({ host: "127.0.0.1", port: 0 });
    const server = new ClientServer({
      listener,
      service: { node: "web-0", handle },
      log: { write() {} },
      drop() {},
      timers: new DenoTimers(),
      random: new DenoRandom(),
      token,
    });
    const running = server.run();
    servers.defer(() => {
      server.close();
      return running;
    });
    const file = `server: 127.0.0.1:${listener.local.port}\ntoken-file: token\n`;
    Deno.writeTextFileSync(`${files}/site-${index}.yaml`, file);
  }
  const { program, args, environment, ...line } = commandOf("gcheck", ["-cluster=all", "status"]);
  const { code, stdout, stderr } = await runCommand(
    {
      ...line,
      program: TIME,
      args: ["--quiet", "--format=%e %U %S %M", program, ...args],
      environment: { ...environment, XDG_CONFIG_HOME: folder },
    },
    { timeoutMs: 300_000 },
  );
  const members = clusters * MEMBERS;
  assertEquals(code, 1, stdout.slice(-2_000) + stderr);
  assertMatch(
    stdout,
    RegExp(`${clusters} clusters, ${members} \\w+ answered: .* ${members / 100} failed`),
  );
  const [wall, user, system, peakKiB] = stderr.split(" ").map(Number);
  tell({ what: `status of ${what}`, value: 1_000 * wall!, unit: "ms" });
  tell({ what: "  processor time of gcheck", value: 1_000 * (user! + system!), unit: "ms" });
  tell({ what: "  peak resident memory of gcheck", value: peakKiB! * 1_024 / 1e6, unit: "MB" });
}
