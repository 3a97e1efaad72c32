/**
 * Definitions and schedules for the unit tests of `lib/operations/schedules`.
 * @module
 */
import type { Schedule } from "../../../lib/operations/schedules/catalog.ts";
import type { Definition } from "../../../lib/operations/schedules/definition.ts";
import { makeTimetable } from "../../../lib/operations/schedules/timing.ts";
import { checkNamed } from "./batches.ts";

/** A definition that repairs the check `motd` each minute, with these changes. */
export function definitionWith({ brakes: limits = {}, ...changes } = {}): Definition {
  return {
    timing: { type: "every", everyMs: 60_000 },
    target: {},
    alertAfter: 2,
    checks: [checkNamed("motd", { action: "fix" })],
    ...changes,
    brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [], ...limits },
  };
}

/** The schedule `base` as a catalog holds it; `changes` are those of its definition. */
export function scheduleWith({ hash = "v1", epoch = "0.0", ...changes } = {}): Schedule {
  const definition = definitionWith(changes);
  const timetable = makeTimetable(definition.timing);
  const entry = { hash, removals: 0, counter: 1 };
  return { name: "base", entry, epoch, versions: { present: definition }, definition, timetable };
}
