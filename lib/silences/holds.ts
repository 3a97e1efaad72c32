/**
 * Decides whether an incident's alert, or only its reminders, are held. A pure function.
 * @module
 */
import type { Severity } from "../model/check.ts";
import type { MemberStatus } from "../status/fleet_model.ts";
import { covers, effectsOf, type Silenced, type SilenceInfo } from "../status/silence_model.ts";

/** One incident: of a member itself, of its runs of a schedule, or of one check. */
export interface HeldProblem extends Silenced {
  readonly severity: Severity;
}

/**
 * What is held of one incident: its `alerts`, only its `reminders`, or nothing. `member` is the status
 * of `problem.node`, if it has one. The answer depends only on the arguments, and on no field of
 * `member` that `fingerprintOf` leaves out.
 */
export function findHold(
  silences: readonly SilenceInfo[],
  member: MemberStatus | undefined,
  problem: HeldProblem,
): "alerts" | "reminders" | undefined {
  if (problem.schedule !== undefined && member?.drain?.isChanging) return "alerts";
  let hold: "reminders" | undefined;
  for (const silence of silences) {
    if (silence.nextAtMs !== undefined || !covers(silence, problem)) continue;
    const effects = effectsOf(silence);
    if (effects.includes("alerts")) return "alerts";
    if (effects.includes("reminders")) hold = "reminders";
  }
  return hold;
}
