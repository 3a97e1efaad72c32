/**
 * Asks systemd which start of each service is the current one.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { programError, runScript } from "./programs.ts";

/**
 * By unit: systemd's id of its last start, the number of automatic restarts since the last manual one, and its
 * `ActiveState`.
 */
export type ServiceStarts = ReadonlyMap<
  string,
  { readonly invocation: string; readonly restarts: number; readonly state: string }
>;

const SCRIPT = `
  [ -d /run/systemd/system ] || exit 0
  systemctl show -p Id,InvocationID,NRestarts,ActiveState -- "$@"
`;

/** Reads the services that have started. A unit may be a pattern. Empty without systemd. Rejects with `HostError`. */
export async function listServiceStarts(
  units: readonly string[],
  context: ProbeContext,
): Promise<ServiceStarts> {
  const output = await runScript(SCRIPT, units, context);
  if (output.code !== 0) throw programError("systemctl", output);
  return new Map(
    output.stdout.split("\n\n").flatMap((block) => {
      const lines = block.split("\n").map((line) => line.split("="));
      const { Id, InvocationID: invocation, NRestarts, ActiveState: state } = Object.fromEntries(
        lines,
      );
      return invocation ? [[Id, { invocation, restarts: Number(NRestarts) || 0, state }]] : [];
    }),
  );
}
