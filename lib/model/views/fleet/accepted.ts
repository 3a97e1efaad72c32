/**
 * Applies `gcheck accept` to a member's results. The member reports an accepted failure as a planned skip, so
 * that every reader counts it as a success. The stored results keep
 * the original failure.
 *
 * An acceptance with `parts` covers a failure only while no other part fails. Senders suppress the alerts of an
 * accepted check, unless its member lists it as `unaccepted`.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { weightOf } from "../../../base/rendezvous.ts";
import { isSuccess, type Severity } from "../../check.ts";
import { type CheckState, type RunState, UNNAMED_PART } from "../fleet_model.ts";
import { exemptFailures } from "../outcomes.ts";
import { covers, type Silenced, type SilenceInfo } from "../silence_model.ts";
import { isoTime } from "../text/times.ts";
import { comparedKey } from "./compared_key.ts";

/** Returns a member's runs with the failures that the silences cover marked as accepted. */
export function withAccepted(
  runs: readonly RunState[],
  node: string,
  silences: readonly SilenceInfo[],
): readonly RunState[] {
  if (silences.length === 0) return runs;
  return runs.map((run) => {
    const unaccepted: number[] = [];
    const marked = exemptFailures(run, { as: "accepted" }, (check) => {
      const subject = { node, schedule: run.schedule, check };
      const by = silences.findLast((each) => covers(each, subject));
      if (by === undefined) return undefined;
      const state = run.checks.find(({ result }) => result.check === check);
      const others = listUnacceptedParts(state, subject, silences);
      if (others.some((name) => hasLasted(state!, name))) unaccepted.push(comparedKey(check));
      if (others.length > 0) return undefined;
      return `accepted until ${isoTime(by.endsAtMs).slice(0, 10)}: ${printable(by.comment)}`;
    });
    return unaccepted.length > 0 ? { ...marked, unaccepted } : marked;
  });
}

/** The failing parts of a check that the acceptances of that check do not cover. */
export function listUnacceptedParts(
  state: CheckState | undefined,
  subject: Silenced,
  silences: readonly SilenceInfo[],
): string[] {
  if (state === undefined) return [];
  const { outcome } = state.result;
  if (isSuccess(outcome) || outcome.status === "skipped") return [];
  // An older stored state has parts without names, until the next run.
  const failing = state.failingParts ?? (state.parts ? [] : [UNNAMED_PART]);
  const accepted = silences.filter((each) => covers(each, subject))
    .map((each) => listAcceptedParts(each, subject));
  return failing.filter((name) => !accepted.some((names) => names?.includes(name) ?? true));
}

/** Whether an accepted check must alert, because of a part that is not accepted. */
export function isUnaccepted(run: RunState | undefined, check: string): boolean {
  return run?.unaccepted?.includes(comparedKey(check)) ?? false;
}

/** The `id` of a `FailedPart`. */
export function hashPart(name: string, severity: Severity): number {
  return weightOf(severity, name) * 2 ** 32;
}

/** The parts of a check that an acceptance covers on a member; undefined if it covers all. */
function listAcceptedParts(
  { parts = [] }: SilenceInfo,
  { node, schedule, check }: Silenced,
): string[] | undefined {
  const records = parts.filter((each) => each.schedule === schedule && each.check === check);
  if (records.length === 0) return undefined;
  const own = records.filter(({ nodes }) => nodes?.includes(node));
  return (own.length > 0 ? own : records).flatMap(({ names }) => names);
}

/** Without parts, the runs of the whole check decide. */
function hasLasted({ parts }: CheckState, name: string): boolean {
  // A critical part also counts as a warning.
  const id = hashPart(name, "warning");
  return parts?.some((each) => each.id === id && each.goodRuns === 0) ?? true;
}
