/**
 * What `apply` prints about managed files: warnings about two checks that manage one path, and the diffs
 * for `-diff`.
 * @module
 */
import type { Warning } from "../base/errors.ts";
import { printable } from "../base/printable.ts";
import { quote } from "../base/quote.ts";
import {
  contradict,
  madeAndRemoved,
  managedTwice,
} from "../checks/language/files/managed_twice.ts";
import { listConditions } from "../checks/language/files/include_rules.ts";
import type { ScheduleSettings } from "../model/schedule_settings.ts";
import type { Check } from "../model/check.ts";
import { withoutMemberValues } from "../model/member_values.ts";
import type { Target } from "../model/target.ts";
import { isTargeted } from "../model/views/member_selection.ts";
import type { MemberInfo } from "../model/views/read_model.ts";
import { differenceBlock } from "../model/views/text/differences.ts";
import { compareFiles } from "../operations/schedules/file_difference.ts";

/** A schedule as it will be after the change. */
interface NamedSchedule {
  readonly name: string;
  readonly target: Target;
  readonly checks: readonly Check[];
}

/** The checks of the other schedules that run on all members of a schedule's `target`. */
export function listCoveringChecks(
  { name, target }: { readonly name: string; readonly target: Target | undefined },
  schedules: readonly NamedSchedule[],
  members: readonly MemberInfo[],
): Check[] {
  const own = members.filter((member) => target !== undefined && isTargeted(member, target));
  return schedules
    .filter((other) =>
      other.name !== name && own.every((member) => isTargeted(member, other.target))
    )
    .flatMap(({ checks }) => checks);
}

/**
 * A warning for each path that two schedules manage on the same member. It is a known mistake if both always
 * enforce states that exclude each other.
 */
export function sharedPathWarnings(
  schedules: readonly (NamedSchedule & Pick<ScheduleSettings, "timing" | "job">)[],
  members: readonly MemberInfo[],
): Warning[] {
  const all = schedules.flatMap((schedule) =>
    schedule.checks.map((check) => ({ schedule, check }))
  );
  const overlap = ({ target: one }: NamedSchedule, { target: other }: NamedSchedule) =>
    JSON.stringify(one) === JSON.stringify(other) ||
    members.some((member) => isTargeted(member, one) && isTargeted(member, other));
  const shown = (path: string) => quote(withoutMemberValues(path));
  const nameOf = ({ schedule, check }: typeof all[number]) => `${schedule.name}/${check.name}`;
  // Two checks of one schedule are skipped here: the check file loader warns of those.
  const meet = (a: typeof all[number], b: typeof all[number]) =>
    a.schedule !== b.schedule && overlap(a.schedule, b.schedule);
  // Schedules with -cron may take turns on purpose.
  const isConstant = ({ schedule: { timing, job, checks }, check }: typeof all[number]) =>
    timing.type === "every" && !job && listConditions(check, checks).length === 0;
  return [
    ...managedTwice(all, meet).map(({ path, first, second }) => ({
      isCertain: [first, second].every(isConstant) && contradict(first.check, second.check),
      message:
        `the checks ${nameOf(first)} and ${nameOf(second)} both manage ${
          shown(path)
        } on the same ` +
        "members, and may overwrite each other's changes: remove one",
    })),
    ...madeAndRemoved(all, meet).map(({ subject, first, second }) => ({
      isCertain: [first, second].every(isConstant),
      message:
        `the check ${nameOf(first)} creates ${printable(subject)} and ${
          nameOf(second)
        } removes it on the ` +
        "same members, so each may revert the other's change: remove one",
    })),
  ];
}

/** The changed lines of each file of `file_equals`, from one version of a schedule to the next. */
export function fileDifferences(
  before: readonly Check[] = [],
  after: readonly Check[] = [],
  color = false,
): string {
  return compareFiles(before, after).map(({ head, lines }) =>
    lines ? differenceBlock(printable(head), lines, color) : `${printable(head)}\n`
  ).join("");
}
