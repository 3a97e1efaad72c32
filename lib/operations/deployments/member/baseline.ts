/**
 * A member's baseline: the checks that have not passed since a deployment began. It is durable, so that the
 * member can judge without the client, and a repeated `deploy` compares with the state before the first.
 * @module
 */
import { managesPath } from "../../../checks/repairs/traits.ts";
import { checkType } from "../../../checks/registry.ts";
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  boolean,
  type Codec,
  type Decoded,
  list,
  optional,
  row,
  text,
  trailing,
} from "../../../base/msgpack_codec.ts";
import { type Check, type CheckResult, isAtMostWarning, isSuccess } from "../../../model/check.ts";
import { sameOf } from "../../../model/same.ts";
import { SCHEDULE_NAME } from "../../../model/schedule_codec.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import type { RunMemory } from "./recent_runs.ts";
import { findWaiting } from "../../../model/change_groups.ts";

const NAMES = list(text({ max: CHECK_NAME_MAX_BYTES }));

/** A lasting failure that has ended after a change. */
const FIXED_CHECK = row({
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  /** The schedule of that change. Absent once the check has failed again, since the pass was luck. */
  by: optional(SCHEDULE_NAME),
});

/** The baseline of one schedule. */
export type ScheduleBaseline = Decoded<typeof SCHEDULE_BASELINE>;
const SCHEDULE_BASELINE = row({
  schedule: SCHEDULE_NAME,
  /** False if it has only the checks that can see other hosts. */
  isWhole: boolean,
  /** The checks that did not pass. */
  failing: NAMES,
  /** Those of them that no repair was going to fix. The others had only drifted. */
  lasting: NAMES,
  flaky: NAMES,
  /** The checks that had a warning. Absent in older records. */
  warned: optional(NAMES),
  /** Whether the checks with `severity: warning` have run too. */
  withWarnings: optional(boolean),
  /** The checks that did not run, such as for their `only_if`. Absent in older records. */
  skipped: optional(NAMES),
  /** Absent in older records. */
  fixed: optional(
    list(FIXED_CHECK),
  ),
  /** Whether the deployment may have caused its failures, whose end then proves no fix. Absent in older records. */
  isLate: trailing(boolean),
});

/** The stored baselines of one deployment. */
export const BASELINES: Codec<readonly ScheduleBaseline[]> = list(SCHEDULE_BASELINE);

/** The checks of a schedule that tell whether a deployment has broken something. */
export function selectJudged(
  { definition, isStaged }: Schedule,
  { isWhole, withWarnings }: Pick<ScheduleBaseline, "isWhole" | "withWarnings">,
): Check[] {
  return definition.checks.filter((check) =>
    !check.skip && !managesPath(check) &&
    (isStaged || !sameOf(check)) &&
    (withWarnings || check.severity !== "warning") &&
    (isWhole || checkType(check.type)?.seesOtherHosts)
  );
}

/** Makes a baseline from the results of a probe, and from the last scheduled run. */
export function makeBaseline(
  { name: schedule, definition: { checks } }: Schedule,
  probed: Pick<ScheduleBaseline, "isWhole" | "withWarnings"> & {
    readonly results: readonly CheckResult[];
  },
  { last, failedAtMs }: RunMemory,
): ScheduleBaseline {
  const failedLast = new Set(last?.results.map(({ check }) => check));
  const repairable = new Set(checks.filter(({ action }) => action).map(({ name }) => name));
  const failing = probed.results.filter(({ outcome }) => !isAtMostWarning(outcome));
  const lasting = failing.filter(({ check, outcome: { status } }) =>
    failedLast.has(check) || status === "error" ||
    (status === "fail" && (!repairable.has(check) || last === undefined))
  );
  const retried = probed.results.filter(({ isRetried }) => isRetried).map(({ check }) => check);
  return {
    schedule,
    isWhole: probed.isWhole,
    failing: failing.map(({ check }) => check),
    lasting: lasting.map(({ check }) => check),
    flaky: [...new Set([...failedAtMs.keys(), ...retried])],
    warned: listWarned(probed.results),
    withWarnings: probed.withWarnings,
    skipped: probed.results.filter((it) => it.outcome.status === "skipped").map((it) => it.check),
  };
}

/**
 * The baseline without the old failures and warnings of the checks that have `passed` since. A check that has
 * recovered without a repair counts as flaky.
 */
export function withPasses(
  baseline: ScheduleBaseline,
  passed: ReadonlySet<string>,
): ScheduleBaseline {
  const { failing, lasting, flaky, warned } = baseline;
  const isOpen = (check: string) => !passed.has(check);
  return {
    ...baseline,
    failing: failing.filter(isOpen),
    lasting: lasting.filter(isOpen),
    flaky: [...new Set([...flaky, ...lasting.filter((check) => passed.has(check))])],
    warned: warned?.filter(isOpen),
  };
}

/** The baseline after an inspection of a member whose last change was that of the schedule `by`. */
export function withFixed(
  baseline: ScheduleBaseline,
  results: readonly CheckResult[],
  { by, checks }: { readonly by: string; readonly checks: readonly Check[] },
): ScheduleBaseline {
  if (baseline.isLate) return baseline;
  const fixed = new Map(baseline.fixed?.map((each) => [each.check, each]));
  const failing = new Set(
    results.filter((it) => !isAtMostWarning(it.outcome)).map((it) => it.check),
  );
  // A service that runs again, and does not answer, is not fixed.
  const works = (check: string) =>
    !failing.has(check) &&
    failing.isDisjointFrom(findWaiting(checks, [check], { inGroups: false }));
  let isChanged = false;
  for (const { check, outcome } of results) {
    const known = fixed.get(check);
    const hasEnded = !known && isSuccess(outcome) && baseline.lasting.includes(check) &&
      works(check);
    const hasRelapsed = known?.by === by && !works(check);
    if (!hasEnded && !hasRelapsed) continue;
    fixed.set(check, hasEnded ? { check, by } : { check });
    isChanged = true;
  }
  return isChanged ? { ...baseline, fixed: [...fixed.values()] } : baseline;
}

/** The names of the checks that have a warning. */
export function listWarned(results: readonly CheckResult[]): string[] {
  return results.filter(({ outcome }) => outcome.status === "warning").map(({ check }) => check);
}
