/**
 * A cluster key and signatures.
 * @module
 */
import { mustRun } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";
import type { Feature } from "../feature.ts";
import type { Lab } from "../lab.ts";

/** Every change then needs `signed`. */
export function trust(lab: Lab): Feature {
  const keygen = (...args: string[]) => mustRun(commandOf("gcheck", ["keygen", ...args]));
  return {
    async prepare() {
      await keygen("-out", lab.path("cluster.key"));
      const trusted = lab.write("trusted", await keygen("-sign", "-out", lab.path("operator.key")));
      lab.settings.push(() => ({
        "keyring-file": lab.path("cluster.key"),
        "trusted-keys": trusted,
      }));
    },
  };
}

/** The arguments of `gcheck` with the operator's key. */
export function signed(lab: Lab, ...args: readonly string[]): string[] {
  return ["-sign", lab.path("operator.key"), ...args];
}

/** Adds a schedule. A busy member may get it later, before the next calm. `flags` are separated by spaces. */
export async function addSchedule(
  lab: Lab,
  name: string,
  flags: string,
  checks: object,
): Promise<void> {
  const file = lab.write(`${name}.json`, checks);
  await lab.running[0]!.gcheck(
    signed(lab, "schedule", "add", name, "-file", file, ...flags.split(" ")),
    [0, 3],
  );
}
