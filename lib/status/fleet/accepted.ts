/**
 * Accepted findings. A member shows them as planned skips, so that every reader of its state counts
 * them as successes, also one without `silence_kinds`. What it stores stays as it was found.
 * @module
 */
import { printable } from "../../base/printable.ts";
import type { RunState } from "../fleet_model.ts";
import { excuseFailures } from "../outcomes.ts";
import { covers, type SilenceInfo } from "../silence_model.ts";
import { isoTime } from "../text/times.ts";

/** The runs of a member, with the failures that some silences cover as accepted. */
export function withAccepted(
  runs: readonly RunState[],
  node: string,
  silences: readonly SilenceInfo[],
): readonly RunState[] {
  if (silences.length === 0) return runs;
  return runs.map((run) =>
    excuseFailures(run, { as: "accepted" }, (check) => {
      const by = silences.findLast((each) => covers(each, { node, schedule: run.schedule, check }));
      return by && `accepted until ${isoTime(by.endsAtMs).slice(0, 10)}: ${printable(by.comment)}`;
    })
  );
}
