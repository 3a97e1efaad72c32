/**
 * The substitute for a stored schedule that this node cannot read, as after a downgrade. Without it, the
 * schedule's alerts would end, and its files would count as unmanaged.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { Definition } from "./definition.ts";

/** A definition for this node alone, whose one check always reports `problem` as an error. */
export function makeSubstitute(self: string, problem: string): Definition {
  const reason = `this member cannot read the stored schedule: ${problem}; upgrade the member, ` +
    "or remove the schedule and add it again";
  const check = { name: "schedule", type: "invalid", fields: { reason } };
  return {
    checks: [{ ...check, actionTimeoutMs: CHECK_TIMEOUT_MS }],
    timing: { type: "every", everyMs: 60_000 },
    target: { nodes: [self] },
    brakes: { maxRepairs: 1, repairWindowMs: 3_600_000, arbiters: [] },
    alertAfter: 1,
  };
}
