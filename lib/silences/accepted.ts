/**
 * Accepted findings. A member shows them as planned skips, so that every reader of its state counts
 * them as successes, also one of release 0.2.0. What it stores stays as it was found.
 * @module
 */
import { REASON_MAX_BYTES } from "../base/limits.ts";
import { printable } from "../base/printable.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import { isSuccess } from "../model/check.ts";
import type { CheckState, RunState } from "../status/fleet_model.ts";
import { covers, type SilenceInfo } from "../status/silence_model.ts";
import { isoTime } from "../status/text/times.ts";

/** The runs of a member, with the failures that some silences cover as accepted. */
export function withAccepted(
  runs: readonly RunState[],
  node: string,
  silences: readonly SilenceInfo[],
): readonly RunState[] {
  if (silences.length === 0) return runs;
  return runs.map((run) => {
    const counts = { ...run.counts };
    const checks = run.checks.map((state) => {
      const { check, outcome } = state.result;
      if (isSuccess(outcome)) return state;
      const by = silences.findLast((each) => covers(each, { node, schedule: run.schedule, check }));
      if (by === undefined) return state;
      counts[outcome.status]--;
      counts.skipped++;
      return accepted(state, by);
    });
    return { ...run, counts, checks };
  });
}

function accepted(state: CheckState, { comment, endsAtMs }: SilenceInfo): CheckState {
  const { held: _held, result: { action: _action, ...result }, ...rest } = state;
  const until = isoTime(endsAtMs).slice(0, 10);
  const text = `accepted until ${until}: ${printable(comment)} (${result.outcome.reason})`;
  const reason = truncateUtf8(text, REASON_MAX_BYTES).text;
  const outcome = { status: "skipped", reason, planned: true, accepted: true } as const;
  return { ...rest, flapping: false, result: { ...result, outcome } };
}
