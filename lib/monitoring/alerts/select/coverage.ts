/**
 * Finds what the matches of receivers leave out: checks and members whose alerts nobody gets, and
 * matches that select nothing. Pure functions.
 * @module
 */
import { matchesTarget, type TargetedMember } from "../../../model/target.ts";
import {
  allChecks,
  type ScheduleInfo,
  type UnmatchedAlerts,
} from "../../../model/views/schedule_model.ts";
import { type Match, matchesSchedule } from "./match.ts";

/** Returns the members that run a schedule, in any state. */
export type MemberLister = (schedule: string) => readonly TargetedMember[];

/** The parts of a schedule that no match selects. The result is empty if the cluster has no receivers. */
export function findUnmatched(
  info: ScheduleInfo,
  matches: readonly Match[],
  listMembers: MemberLister,
): UnmatchedAlerts {
  if (matches.length === 0 || matches.some((match) => !match.target && selectsAll(match, info))) {
    return {};
  }
  const members = listMembers(info.name);
  const selected = matches.map(({ target }) =>
    target && new Set(members.filter((member) => matchesTarget(target, member)))
  );
  // Most checks of a large schedule are selected by the same matches.
  const groups = Map.groupBy(
    allChecks(info).map(({ name }) => name),
    (check) => matches.map((match) => Number(matchesSchedule(match, info, check))).join(""),
  );
  const checks = [] as string[];
  const nodes = new Set<string>();
  for (const [selecting, names] of groups) {
    const sets = selected.filter((_, index) => selecting[index] === "1");
    if (sets.includes(undefined)) continue;
    const left = members.filter((member) => !sets.some((set) => set!.has(member)));
    if (left.length === members.length) checks.push(...names);
    else for (const { name } of left) nodes.add(name);
  }
  if (checks.length === allChecks(info).length) return { unmatched: true };
  return {
    ...(checks.length > 0 && { unmatchedChecks: checks }),
    ...(nodes.size > 0 && { unmatchedNodes: [...nodes] }),
  };
}

/** Why a match selects nothing; undefined if it selects something, or there is no schedule yet. */
export function explainIdleMatch(
  match: Match,
  schedules: readonly ScheduleInfo[],
  listMembers: MemberLister,
): string | undefined {
  const { target } = match;
  const selected = schedules.filter((info) => matchesSchedule(match, info));
  if (schedules.length === 0) return undefined;
  if (selected.length === 0) return "its match selects no check of any schedule";
  const hasMember = ({ name }: ScheduleInfo) =>
    listMembers(name).some((member) => matchesTarget(target!, member));
  if (target === undefined || selected.some(hasMember)) return undefined;
  return `its match selects no member: none that runs its checks has ${target.where}`;
}

function selectsAll(match: Match, info: ScheduleInfo): boolean {
  if (match.check === undefined) return matchesSchedule(match, info);
  return allChecks(info).every(({ name }) => matchesSchedule(match, info, name));
}
