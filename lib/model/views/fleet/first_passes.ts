/**
 * The first pass of an acknowledged check may be luck, so it ends neither the alert nor the acknowledgement.
 * Only the member knows that a pass is the first, because it does not report a run with unchanged outcomes.
 * It therefore lists such checks in its summary, until the second pass or for `FIRST_PASS_MS`.
 * @module
 */
import type { CheckState, RunState } from "../fleet_model.ts";
import { covers, type SilenceInfo } from "../silence_model.ts";
import { comparedKey } from "./differences.ts";

/** After this time, a single pass ends an acknowledged incident. */
export const FIRST_PASS_MS: number = 10 * 60_000;

/** A member's own runs, with `firstPasses`. `wallMs` is its present time. */
export function withFirstPasses(
  runs: readonly RunState[],
  { node, acks, wallMs }: { node: string; acks: readonly SilenceInfo[]; wallMs: number },
): readonly RunState[] {
  if (acks.length === 0) return runs;
  return runs.map((run) => {
    const isAwaiting = (state: CheckState) => {
      const subject = { node, schedule: run.schedule, check: state.result.check };
      const passMs = findFirstPassMs(run, state) ?? -Infinity;
      // A clock that was set back must not prolong the wait.
      return Math.abs(wallMs - passMs) < FIRST_PASS_MS && acks.some((ack) => covers(ack, subject));
    };
    const firstPasses = run.checks.filter(isAwaiting).map(({ result }) =>
      comparedKey(result.check)
    );
    return firstPasses.length > 0 ? { ...run, firstPasses } : run;
  });
}

/** Whether an acknowledged check has passed only once on a member. */
export function awaitsSecondPass(run: RunState | undefined, check: string): boolean {
  return run?.firstPasses?.includes(comparedKey(check)) ?? false;
}

/** When a check has passed, if only its last run has. With `same`, a new value counts as a first pass. */
function findFirstPassMs(run: RunState, { result, runs, sinceMs }: CheckState): number | undefined {
  const { status } = result.outcome;
  if (status !== "pass" && status !== "repaired") return undefined;
  if (runs === 1) return sinceMs;
  const compared = run.compared?.find(({ key }) => key === comparedKey(result.check));
  return compared?.runs === 1 ? compared.sinceS * 1_000 : undefined;
}
