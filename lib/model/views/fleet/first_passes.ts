/**
 * The first pass of an acknowledged check may be luck, so it ends neither the alert nor the acknowledgement.
 * Only the member knows that a pass is the first, because it does not report a run with unchanged outcomes.
 * It therefore lists such checks in its summary, until the second pass or for `FIRST_PASS_MS`.
 *
 * Likewise, the first warning after a failure may be luck. After the second one, or after `FIRST_PASS_MS`, the
 * member lists the check as `improved`. The acknowledgement then covers only the warning.
 * @module
 */
import type { CheckResult, Severity } from "../../check.ts";
import type { CheckState, RunState } from "../fleet_model.ts";
import { criticalSeries, isGrave } from "../outcomes.ts";
import { covers, type SilenceInfo } from "../silence_model.ts";
import { comparedKey } from "./compared_key.ts";

/** After this time, a single pass ends an acknowledged incident. */
export const FIRST_PASS_MS: number = 10 * 60_000;

/** The `improvedAtMs` of a check after a run that began at `atMs`. */
export function noteImprovement(
  before: CheckState | undefined,
  result: CheckResult,
  atMs: number,
): Pick<CheckState, "improvedAtMs"> {
  const isFirst = !isGrave(result) && (before === undefined || isGrave(before.result));
  return isFirst ? { improvedAtMs: atMs } : {};
}

/** A member's own runs, with `firstPasses` and `improved`. `wallMs` is its present time. */
export function withFirstPasses(
  runs: readonly RunState[],
  { node, acks, wallMs }: { node: string; acks: readonly SilenceInfo[]; wallMs: number },
): readonly RunState[] {
  if (acks.length === 0) return runs;
  // A clock that was set back must not prolong the wait.
  const isRecent = (atMs = -Infinity) => Math.abs(wallMs - atMs) < FIRST_PASS_MS;
  return runs.map((run) => {
    const isCovered = ({ result: { check } }: CheckState, severity: Severity) =>
      acks.some((ack) => covers(ack, { node, schedule: run.schedule, check, severity }));
    const hasPassedOnce = (state: CheckState) => isRecent(findFirstPassMs(run, state));
    const hasImproved = (state: CheckState) =>
      (state.result.outcome.status === "warning" || (state.flapping && !isGrave(state.result)) ||
        (state.runs === 1 && hasPassedOnce(state))) &&
      !isRecent(state.improvedAtMs) && !criticalSeries(state).flapping;
    const listKeys = (meets: (state: CheckState) => boolean, severity: Severity) =>
      run.checks.filter((state) => meets(state) && isCovered(state, severity))
        .map(({ result }) => comparedKey(result.check));
    const firstPasses = listKeys(hasPassedOnce, "warning");
    const improved = listKeys(hasImproved, "critical");
    if (firstPasses.length + improved.length === 0) return run;
    return {
      ...run,
      ...(firstPasses.length > 0 && { firstPasses }),
      ...(improved.length > 0 && { improved }),
    };
  });
}

/** Whether a check that is acknowledged as critical has been no worse than a warning for long enough. */
export function isImproved(run: RunState | undefined, check: string): boolean {
  return run?.improved?.includes(comparedKey(check)) ?? false;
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
