/**
 * A member's baseline: the checks that already failed when a deployment began. It is durable, so that the
 * member can judge without the client, and a repeated `deploy` compares with the state before the first.
 * @module
 */
import { findManagedPath } from "../../checks/repairs/traits.ts";
import { checkType } from "../../checks/registry.ts";
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import { boolean, type Codec, list, row, text } from "../../base/msgpack_codec.ts";
import { type Check, type CheckResult, isAtMostWarning } from "../../model/check.ts";
import { sameOf } from "../../model/same.ts";
import { SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import type { RunMemory } from "./recent_runs.ts";

/** The baseline of one schedule. */
export interface ScheduleBaseline {
  readonly schedule: string;
  /** False if it has only the checks that can see other hosts. */
  readonly isWhole: boolean;
  /** The checks that did not pass. */
  readonly failing: readonly string[];
  /** Those of them that no repair was going to fix. The others had only drifted. */
  readonly lasting: readonly string[];
  readonly flaky: readonly string[];
}

const NAMES = list(text({ max: CHECK_NAME_MAX_BYTES }));

/** The stored baselines of one deployment. */
export const BASELINES: Codec<readonly ScheduleBaseline[]> = list(row<ScheduleBaseline>({
  schedule: SCHEDULE_NAME,
  isWhole: boolean,
  failing: NAMES,
  lasting: NAMES,
  flaky: NAMES,
}));

/** Whether a check repairs a path. Its failure is drift, which says nothing about the health of a service. */
export function managesPath(check: Check): boolean {
  return check.action !== undefined && findManagedPath(check) !== undefined;
}

/**
 * The checks of a schedule that tell whether a deployment has broken something. Warnings are included only
 * until the schedule's own step `hasPassed`: they cannot count against another, and an audit has hundreds.
 */
export function selectJudged(
  { definition, isStaged }: Schedule,
  { isWhole, hasPassed = false }: { readonly isWhole: boolean; readonly hasPassed?: boolean },
): Check[] {
  return definition.checks.filter((check) =>
    !check.skip && !managesPath(check) &&
    (isStaged || !sameOf(check)) &&
    (isStaged && !hasPassed || check.severity !== "warning") &&
    (isWhole || checkType(check.type)?.seesOtherHosts)
  );
}

/** Makes a baseline from the results of a probe, and from the last scheduled run. */
export function makeBaseline(
  { name: schedule, definition: { checks } }: Schedule,
  probed: { readonly results: readonly CheckResult[]; readonly isWhole: boolean },
  { last, failedAtMs }: RunMemory,
): ScheduleBaseline {
  const failedLast = new Set(last?.results.map(({ check }) => check));
  const repairable = new Set(checks.filter(({ action }) => action).map(({ name }) => name));
  const failing = probed.results.filter(({ outcome }) => !isAtMostWarning(outcome));
  const lasting = failing.filter(({ check, outcome: { status } }) =>
    failedLast.has(check) || status === "error" ||
    status === "fail" && (!repairable.has(check) || last === undefined)
  );
  return {
    schedule,
    isWhole: probed.isWhole,
    failing: failing.map(({ check }) => check),
    lasting: lasting.map(({ check }) => check),
    flaky: [...failedAtMs.keys()],
  };
}
