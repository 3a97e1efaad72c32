/**
 * Implements `same`: a check fails on the members whose value differs from the majority's value.
 *
 * The failure exists only in the fleet's verdict. On the member itself the check has passed, so the member
 * starts no repair and stays healthy. A difference alerts only while no change is being rolled out. A member
 * that is down or in maintenance keeps its last vote, so that its absence does not change the verdict. One
 * that has been down for over a day has no vote.
 * @module
 */
import { REASON_MAX_BYTES } from "../../../base/limits.ts";
import { andMore } from "../../../base/lists.ts";
import { weightOf } from "../../../base/rendezvous.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { DIGEST_MARK, findMajority } from "../../same.ts";
import { withAccepted } from "./accepted.ts";
import { comparedKey } from "./compared_key.ts";
import type {
  CheckState,
  ComparedValue,
  FleetStatus,
  MemberStatus,
  RunState,
} from "../fleet_model.ts";
import { foldNames } from "../name_list.ts";
import { allChecks, type ScheduledCheck, type ScheduleInfo } from "../schedule_model.ts";
import { type SilenceInfo, withEffect } from "../silence_model.ts";
import type { Coded } from "../../outcome_code.ts";

/** For each check type: the noun for the value that it compares. */
const NOUNS: Readonly<Record<string, string>> = {
  file_exists: "content",
  package: "version",
  command: "output",
};
/** Maximum number of groups that a reason lists, and of names or name ranges in each group. */
const GROUPS_MAX = 4;
const NAMES_MAX = 3;
/** Maximum time between the first and the last member's start of the same job run, each by its own clock. */
const JOB_SPREAD_S = 60;

/** The value of one check on one member. */
interface Ballot {
  readonly member: MemberStatus;
  readonly compared: ComparedValue;
  /** The value that counts for the majority. */
  readonly vote: string;
  /** False if the member is down, stale or in maintenance. */
  readonly isPresent: boolean;
}

/** The failures that the comparison adds, by member and then by schedule. */
export type Differences = ReadonlyMap<string, ReadonlyMap<string, readonly CheckState[]>>;

/** The hash that replaces a member's earlier value. It is part of the protocol between nodes. */
export function hashValue(value: string): number {
  return weightOf("value", value) * 2 ** 32;
}

/** The differences in a status of all members. */
export function findDifferences(
  { members, schedules }: FleetStatus,
  isInMaintenance: (member: MemberStatus) => boolean,
): Differences {
  const found = new Map<string, Map<string, CheckState[]>>();
  for (const info of schedules) {
    const checks = allChecks(info).filter(({ same }) => same);
    if (checks.length === 0) continue;
    const ballots = new Map(checks.map(({ name }) => [comparedKey(name), [] as Ballot[]]));
    let jobSinceS = Infinity;
    for (const member of members) {
      if (!member.schedules.includes(info.name) || member.isLongDown) continue;
      // A suspect member still counts, because most suspicions are refuted.
      const isCurrent = (!member.stale || member.state === "suspect") &&
        !member.overdue.includes(info.name);
      const run = runOf(member, info);
      const isAvailable = isCurrent && !isInMaintenance(member);
      if (isCurrent) jobSinceS = Math.min(jobSinceS, run?.jobSinceS ?? Infinity);
      for (const compared of run?.compared ?? []) {
        const { key, value, vote = value } = compared;
        const isPresent = isAvailable && vote === value;
        ballots.get(key)?.push({ member, compared, vote, isPresent });
      }
    }
    const plannedFromS = isBeingChanged(info, members) ? 0 : jobSinceS - JOB_SPREAD_S;
    for (const check of checks) {
      const { tag } = check.same!;
      const peers = Map.groupBy(
        ballots.get(comparedKey(check.name))!,
        ({ member: { tags } }) =>
          tag !== undefined && Object.hasOwn(tags, tag) ? tags[tag] : undefined,
      );
      for (const [value, group] of peers) {
        const scope = tag === undefined
          ? ""
          : value === undefined
          ? ` without the tag ${tag}`
          : ` with ${tag}=${value}`;
        for (const [node, state] of compare(group, { info, check, scope, plannedFromS })) {
          const ofMember = found.get(node) ?? new Map<string, CheckState[]>();
          found.set(node, ofMember.set(info.name, [...ofMember.get(info.name) ?? [], state]));
        }
      }
    }
  }
  return found;
}

/**
 * Returns a member's run with the checks that differ marked as failed, or as accepted if a silence says so.
 */
export function withDifferences(
  run: RunState,
  node: string,
  differences: Differences,
  silences: readonly SilenceInfo[],
): RunState {
  const found = differences.get(node)?.get(run.schedule);
  if (found === undefined) return run;
  const counts = { ...run.counts };
  const checks = [...run.checks];
  for (const state of found) {
    const index = checks.findIndex(({ result }) => result.check === state.result.check);
    const own = checks[index];
    // This run may be newer than the compared run, and the check may have failed by itself since then.
    if (counts.pass === 0 || (own !== undefined && own.result.outcome.status !== "pass")) continue;
    counts.pass--;
    counts[state.result.outcome.status]++;
    if (own === undefined) checks.push(state);
    else if (own.flapping) checks[index] = { ...own, result: { ...own.result, ...state.result } };
    else checks[index] = { ...state, result: { ...own.result, ...state.result } };
  }
  return withAccepted([{ ...run, counts, checks }], node, withEffect(silences, "accept"))[0]!;
}

function runOf({ runs }: MemberStatus, { name }: ScheduleInfo): RunState | undefined {
  return runs.find(({ schedule }) => schedule === name);
}

/** Whether a roll-out is under way, or a member has yet to run the present version of the schedule. */
function isBeingChanged(info: ScheduleInfo, members: readonly MemberStatus[]): boolean {
  if (info.stage !== undefined) return true;
  const isOfPresentVersion = (run: RunState) =>
    run.schedule === info.name && run.version.hash === info.version.hash;
  return members.some(({ stale, rollingOut, waiting, runs }) => {
    if (stale) return false;
    const awaitsVersion = waiting.includes(info.name) && !runs.some(isOfPresentVersion);
    return awaitsVersion || rollingOut?.includes(info.name);
  });
}

/** One check among the members that should agree. */
interface Comparison {
  readonly info: ScheduleInfo;
  readonly check: ScheduledCheck;
  /** Describes the members that are compared, such as ` with role=web`. It follows the word "members". */
  readonly scope: string;
  /** A difference that began at or after this Unix time may have been caused by a roll-out or a job. */
  readonly plannedFromS: number;
}

/** The members that differ, with their failures. */
function compare(ballots: readonly Ballot[], comparison: Comparison): [string, CheckState][] {
  const { value: first } = ballots[0]!.compared;
  if (ballots.every(({ compared, vote }) => compared.value === first && vote === first)) return [];
  const { info, check: { name: check, severity, title, description }, plannedFromS } = comparison;
  const groups = [...Map.groupBy(ballots, ({ vote }) => vote).values()]
    .sort((a, b) => b.length - a.length);
  const majority = findMajority(groups);
  // A new value that is spreading may still become the majority, so it delays all alerts. A new value on a
  // single member delays only that member's alert.
  const isSpreading = groups.some((group) =>
    (majority === undefined || group.length > 1) &&
    group.some(({ compared, isPresent }) => isPresent && compared.settling > 0)
  );
  // Absent members may simply have missed a change, so their votes alone do not start an alert.
  const isDisputed = groups.filter((group) => group.some(({ isPresent }) => isPresent)).length > 1;
  const othersSinceS = findStartS(ballots, majority);
  const usual = majority && hashValue(majority[0]!.vote);
  const explain = explainer(groups, majority, comparison);
  return ballots.filter(({ compared }) => compared.value !== majority?.[0]?.vote)
    .map(({ member, compared, isPresent }) => {
      const { former, firstS = compared.sinceS } = compared;
      // If a member changes from one wrong value to another, it has differed since it last had the majority's
      // value.
      const leftS = former?.find(({ hash }) => hash === usual)?.untilS ?? firstS;
      const isLasting = isPresent && isDisputed && !isSpreading && compared.settling === 0 &&
        Math.max(compared.sinceS, othersSinceS) < plannedFromS;
      const status = severity === "warning" ? "warning" : "fail";
      const outcome = { status, ...explain(compared.value) } as const;
      const about = { ...(title && { title }), ...(description && { description }) };
      return [member.name, {
        result: { check, outcome, durationMs: 0, ...about },
        sinceMs: 1_000 * Math.max(leftS, othersSinceS),
        runs: isLasting ? info.alertAfter : 0,
        recent: 0,
        flapping: false,
        repairs: 0,
        failedRepairs: 0,
      }];
    });
}

/**
 * The Unix time, in seconds, since which the majority's value has had the majority. Only members that had a
 * value at that time count. If there is no majority, returns the time of the last change.
 */
function findStartS(ballots: readonly Ballot[], majority: readonly Ballot[] | undefined): number {
  const listStarts = (some: readonly Ballot[]) => some.map(({ compared }) => compared.sinceS);
  if (majority === undefined) return listStarts(ballots).reduce((a, b) => Math.max(a, b));
  const ascending = (a: number, b: number) => a - b;
  const starts = listStarts(majority).sort(ascending);
  const joins = ballots.map(({ compared }) => compared.firstS ?? compared.sinceS).sort(ascending);
  let members = 0;
  return starts.find((startS, index) => {
    while (joins[members]! <= startS) members++;
    return 2 * (index + 1) > members;
  })!;
}

/**
 * Returns a function that builds the reason for a value. Reasons omit digests, which would let a reader guess
 * a file's content.
 */
function explainer(
  groups: readonly (readonly Ballot[])[],
  majority: readonly Ballot[] | undefined,
  { check, scope }: Comparison,
): (value: string) => Coded & { readonly reason: string } {
  const noun = NOUNS[check.type] ?? "value";
  const total = groups.reduce((sum, { length }) => sum + length, 0);
  const quoted = (value: string) => value.startsWith(DIGEST_MARK) ? "" : JSON.stringify(value);
  const short = (reason: string) => truncateUtf8(reason, REASON_MAX_BYTES).text;
  if (majority !== undefined) {
    const { member, vote } = majority.find(({ isPresent }) => isPresent) ?? majority[0]!;
    const usual = `${quoted(vote) || "that"} on ${majority.length} of ${total} members`;
    return (value) => ({
      reason: short(
        `${
          `${noun} ${quoted(value)}`.trim()
        } differs from ${usual}${scope}, such as ${member.name}`,
      ),
    });
  }
  const named = groups.slice(0, GROUPS_MAX).map((group) => {
    const names = foldNames(group.map(({ member }) => member.name));
    const more = names.length > NAMES_MAX ? `, … (${group.length} members)` : "";
    const value = quoted(group[0]!.vote);
    return `${value && `${value} on `}${names.slice(0, NAMES_MAX).join(", ")}${more}`;
  });
  named.push(...andMore(groups.length - GROUPS_MAX));
  const data = { noun, scope, groups: named.join(" | ") };
  const text = `no ${noun} has a majority of the members${scope}: ${data.groups}`;
  return () => ({ reason: short(text), codes: [{ type: "no_majority", text, ...data }] });
}
