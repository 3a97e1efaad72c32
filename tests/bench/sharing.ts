/**
 * `notify set`, and `secret send` to a new member, in a signed cluster of 3 and of 20 members.
 * @module
 */
import { assertEquals } from "@std/assert";
import { nodeName, startAll } from "../support/cluster.ts";
import { runCommand } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { SignedCluster } from "../support/signed_cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import type { Section } from "./figure.ts";
import { timeInTurn, timeMs } from "./timing.ts";

const [FEW, MANY] = [3, 20];
/** New daemons are busy with their start for this long. */
const SETTLE_MS = 10_000;

/** The section `sharing`. */
export function sharing(rounds: number): Section {
  return {
    name: "sharing",
    async measure(tell) {
      const [few, many] = [await timeCommands(FEW, rounds), await timeCommands(MANY, rounds)];
      for (const what of Object.keys(few)) {
        const floor = { what: `${FEW} members`, value: few[what]! };
        tell({ what: `${what}, ${MANY} members`, value: many[what]!, unit: "ms", floor });
      }
    },
  };
}

async function timeCommands(size: number, rounds: number): Promise<Record<string, number>> {
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(),
  );
  await using cluster = new SignedCluster();
  const add = (name: string) =>
    cluster.add(name, { flags: [...cluster.trusting, ...cluster.keyed] });
  const join = async (names: string[]) => {
    await startAll(names, add);
    await cluster.together();
    await pause(SETTLE_MS);
  };
  const gcheck = async (...args: string[]) => {
    const own = [`-server=${cluster.origin.clientAddress}`, `-sign=${cluster.alice.keyFile}`];
    const line = commandOf("gcheck", [...own, ...cluster.trusting, ...args]);
    const { code, stdout, stderr } = await runCommand(line);
    assertEquals(code, 0, stdout + stderr);
  };
  const setReceiver = (round: number | string) => {
    const webhook = `http://127.0.0.1:${receiver.addr.port}/${round}`;
    const file = cluster.writeChecks("notify.json", { notify: [{ name: "ops", webhook }] });
    return gcheck("notify", "set", file);
  };
  await join(Array.from({ length: size - 1 }, (_, at) => nodeName(at)));
  await setReceiver("first");
  const file = cluster.writeChecks("value", { password: crypto.randomUUID() });
  await gcheck("secret", "set", "db", "-nodes=*", `-file=${file}`);
  await join([nodeName(size - 1)]);
  return {
    "secret send": await timeMs(() => gcheck("secret", "send", `-nodes=${nodeName(size - 1)}`)),
    "notify set": (await timeInTurn([setReceiver], rounds))[0]!,
  };
}
