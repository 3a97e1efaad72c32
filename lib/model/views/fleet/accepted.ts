/**
 * Applies `gcheck accept` to a member's results. The member reports an accepted failure as a planned skip, so
 * that every reader counts it as a success. The stored results keep
 * the original failure.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { RunState } from "../fleet_model.ts";
import { exemptFailures } from "../outcomes.ts";
import { covers, type SilenceInfo } from "../silence_model.ts";
import { isoTime } from "../text/times.ts";

/** Returns a member's runs with the failures that the silences cover marked as accepted. */
export function withAccepted(
  runs: readonly RunState[],
  node: string,
  silences: readonly SilenceInfo[],
): readonly RunState[] {
  if (silences.length === 0) return runs;
  return runs.map((run) =>
    exemptFailures(run, { as: "accepted" }, (check) => {
      const by = silences.findLast((each) => covers(each, { node, schedule: run.schedule, check }));
      return by && `accepted until ${isoTime(by.endsAtMs).slice(0, 10)}: ${printable(by.comment)}`;
    })
  );
}
