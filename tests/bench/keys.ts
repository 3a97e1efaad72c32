/**
 * `keys trust` and `keys sign` on three members, with few and with many schedules.
 * @module
 */
import { assertEquals } from "@std/assert";
import { runCommand } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { nodeName } from "../support/cluster.ts";
import { SignedCluster } from "../support/signed_cluster.ts";
import type { Section } from "./figure.ts";
import { writeSmallFleet } from "./small_fleet.ts";
import { timeMs } from "./timing.ts";

const [FEW, MANY] = [3, 100];

/** The section `keys`. */
export const KEYS: Section = {
  name: "keys",
  async measure(tell) {
    const [few, many] = [await timeCommands(FEW), await timeCommands(MANY)];
    for (const what of Object.keys(few)) {
      const floor = { what: `${FEW} schedules`, value: few[what]! };
      tell({ what: `${what}, ${MANY} schedules`, value: many[what]!, unit: "ms", floor });
    }
  },
};

/** Bob joins the operators, signs what Alice has signed, and removes her. */
async function timeCommands(size: number): Promise<Record<string, number>> {
  await using cluster = new SignedCluster();
  const { alice, bob } = cluster;
  for (const name of [0, 1, 2].map(nodeName)) {
    // Each daemon replaces its own file.
    Deno.copyFileSync(cluster.trustedKeys, cluster.path(name));
    await cluster.add(name, { flags: [`-trusted-keys=${cluster.path(name)}`] });
  }
  await cluster.together();
  const server = `-server=${cluster.origin.clientAddress}`;
  const gcheck = ({ keyFile }: typeof alice, ...args: string[]) => {
    const line = commandOf("gcheck", [server, `-sign=${keyFile}`, ...cluster.trusting, ...args]);
    return timeMs(async () => {
      const { code, stdout, stderr } = await runCommand(line, { timeoutMs: 600_000 });
      assertEquals(code, 0, stdout + stderr);
    });
  };
  const trust = (signer: typeof alice, operators: readonly typeof alice[]) => {
    const path = cluster.path("operators");
    Deno.writeTextFileSync(path, operators.map(({ trustedLine }) => `${trustedLine}\n`).join(""));
    return gcheck(signer, "keys", "trust", path, "-yes");
  };
  await gcheck(alice, "apply", writeSmallFleet(cluster, size));
  return {
    "keys trust adds a key": await trust(alice, [alice, bob]),
    "keys sign": await gcheck(bob, "keys", "sign", "-yes"),
    "keys trust removes a key": await trust(bob, [bob]),
  };
}
