/**
 * Compares the scope that an operator gives a silence with the members and schedules that exist.
 * @module
 */
import { withNearest } from "../../base/near_word.ts";
import { utf8Length } from "../../base/utf8.ts";
import { isAccepted, isSuccess, isTolerated, type Severity } from "../../model/check.ts";
import { matchesPattern } from "../../model/node_patterns.ts";
import type { FleetStatus, MemberStatus } from "../../model/views/fleet_model.ts";
import { awaitsSecondPass } from "../../model/views/fleet/first_passes.ts";
import { awaitsFirstRun } from "../../model/views/fleet/fleet_verdict.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import { type Finding, findingsOf, isGrave } from "../../model/views/outcomes.ts";
import { isUp, type MemberInfo } from "../../model/views/read_model.ts";
import { allChecks, checkOf, type ScheduleInfo } from "../../model/views/schedule_model.ts";
import {
  covers,
  coversMember,
  type ListedScope,
  type Silenced,
  type SilenceScope,
} from "../../model/views/silence_model.ts";
import { findNearestName, findNearMiss } from "../../model/views/target_review.ts";

/** Maximum size of a scope's lists, so that they fit in the entry of a silence. */
const LISTS_MAX_BYTES = 12_000;

/** Whether a scope can be stored. A larger one is stored in less detail, and so covers more. */
export function fitsInEntry(scope: ListedScope): boolean {
  return utf8Length(JSON.stringify({ ...scope, matched: [] })) <= LISTS_MAX_BYTES;
}

/**
 * Splits a check of the form `SCHEDULE/CHECK` into a schedule and a check. A check's name may contain a slash
 * too, so an existing check with the full name takes precedence.
 */
export function resolveScope(
  scope: SilenceScope,
  schedules: readonly ScheduleInfo[],
): SilenceScope {
  const [, schedule, check] = /^([\w.*?-]+)\/(.+)$/s.exec(scope.check ?? "") ?? [];
  if (schedule === undefined || check === undefined) return scope;
  if (schedulesIn(scope, schedules).length > 0) return scope;
  const agrees = scope.schedule === undefined || matchesPattern(scope.schedule, schedule);
  return agrees ? { ...scope, schedule, check } : scope;
}

/** Returns a message for each name in a scope that matches nothing. */
export function findUnmatchedScope(
  scope: SilenceScope,
  members: readonly MemberInfo[],
  schedules: readonly ScheduleInfo[],
): string[] {
  const { nodes, target: where, schedule, check } = scope;
  const none = (kind: string, name: string) => `there is no ${kind} ${JSON.stringify(name)} now`;
  const named = (pattern: string) => members.filter(({ name }) => matchesPattern(pattern, name));
  const unknown = (nodes ?? []).filter((pattern) => named(pattern).length === 0)
    .map((pattern) => withNearest(none("member", pattern), findNearestName(pattern, members)));
  if (where && !members.some((member) => isTargeted(member, { where, nodes }))) {
    const typo = findNearMiss(where, members);
    unknown.push(typo ?? `no member matches the target ${JSON.stringify(where)} now`);
  }
  if (schedule !== undefined && schedulesIn({ schedule }, schedules).length === 0) {
    return [...unknown, none("schedule", schedule)];
  }
  const found = schedulesIn(scope, schedules);
  if (check !== undefined && found.length === 0) return [...unknown, none("check", check)];
  if (nodes === undefined || unknown.length > 0 || (schedule ?? check) === undefined) {
    return unknown;
  }
  const isRun = (member: MemberInfo) => found.some(({ target }) => isTargeted(member, target));
  if (nodes.flatMap(named).some(isRun)) return [];
  return [`none of these members runs ${found.map(({ name }) => name).join(" or ")} now`];
}

/** The problems within a scope, and the runs and checks whose problems are `unknown`. */
export function problemsIn(
  scope: ListedScope,
  { members, schedules }: FleetStatus,
): { readonly problems: Silenced[]; readonly unknown: Silenced[] } {
  const unknown: Silenced[] = [];
  const infos = schedulesIn(scope, schedules).filter(({ name }) =>
    scope.problems?.some(({ schedule }) => schedule === name) ?? true
  );
  // While a member has not had its first run, the status tolerates failures. That must not count as resolved.
  // The same holds after a pass that may be luck.
  const isUnsettled = (member: MemberStatus, schedule: string) =>
    awaitsFirstRun(member, schedule) ||
    member.runs.some((run) => run.schedule === schedule && run.firstPasses && !member.stale);
  const awaiting = new Set(
    infos.filter(({ name }) => members.some((member) => isUnsettled(member, name))),
  );
  const problemsOf = (member: MemberStatus, info: ScheduleInfo): Silenced[] => {
    const { name: node, runs, overdue, stale, standing } = member;
    const { name: schedule, haltedBy = [], missingArbiters = [] } = info;
    const applies = member.schedules.includes(schedule);
    const isOverdue = overdue.includes(schedule) || (stale && standing === "overdue");
    const isNamed = [...haltedBy, ...missingArbiters].includes(node) || (applies && isOverdue);
    const whole = isNamed ? [{ node, schedule }] : [];
    if (!applies) return whole;
    const run = runs.find((each) => each.schedule === schedule);
    const found = run && findingsOf(run, info);
    if (stale || !found?.isComplete) unknown.push({ node, schedule });
    for (const { name: check } of run?.firstPasses ? allChecks(info) : []) {
      const subject = { node, schedule, check };
      if (awaitsSecondPass(run, check) && covers(scope, subject)) unknown.push(subject);
    }
    // An accepted failure is not resolved, and counts again when its acceptance ends.
    for (const { check, outcome } of found?.findings ?? []) {
      const subject = { node, schedule, check };
      const isHidden = isAccepted(outcome) && !isTolerated(outcome);
      if (isHidden && covers(scope, subject)) unknown.push(subject);
    }
    const failing = found?.findings.filter(({ flapping, outcome }) =>
      flapping || !isSuccess(outcome) || (isTolerated(outcome) && awaiting.has(info))
    );
    const problemOf = (finding: Finding) => ({
      node,
      schedule,
      check: finding.check,
      severity: severityOf(finding, info),
    });
    return [...whole, ...(failing ?? []).map(problemOf)];
  };
  const problems = members.filter(({ name }) => coversMember(scope, name)).flatMap((member) => [
    ...!isUp(member) || member.drain?.failure ? [{ node: member.name }] : [],
    ...infos.flatMap((info) => problemsOf(member, info)),
  ]).filter((problem) => covers(scope, problem));
  return { problems, unknown };
}

/**
 * The severity of a finding. Undefined if its last outcome does not show it, because the check flaps as
 * critical or was skipped for a dependency.
 */
function severityOf(finding: Finding, info: ScheduleInfo): Severity | undefined {
  const { check, outcome, flapping } = finding;
  if (checkOf([info], info.name, check)?.severity === "warning") return "warning";
  if (outcome.status === "fail" || outcome.status === "error") return "critical";
  if (isGrave(finding)) return undefined;
  return outcome.status === "warning" || flapping ? "warning" : undefined;
}

/** The schedules that match the scope, and have a check that does. */
export function schedulesIn(
  { schedule = "*", check }: SilenceScope,
  schedules: readonly ScheduleInfo[],
): ScheduleInfo[] {
  return schedules.filter((info) =>
    matchesPattern(schedule, info.name) &&
    (check === undefined || allChecks(info).some((each) => matchesPattern(check, each.name)))
  );
}
