/**
 * The one-line summary of the fleet that the web UI and the terminal show. Notifications use the same
 * function for the headline of their alerts.
 * @module
 */
import type { MemberStatusRecord, StatusRecord } from "../records/fleet_records.ts";
import { counted } from "../text/counts.ts";
import { DOWN } from "../view/labels.ts";
import { isWatched } from "./watched.ts";

/** Up to this many members are named, if their names have at most `NAMED_MAX_LENGTH` characters together. */
export const NAMED_MEMBERS_MAX = 3;
const NAMED_MAX_LENGTH = 60;
const FIRST_RUN: Predicate = ["waits for its first run", "wait for their first run"];

/** The answer to "is anything wrong?". */
export interface Headline {
  /** The worst state that the text mentions. It is `pass` only if `gcheck status` exits with 0. */
  readonly tone: "fail" | "error" | "down" | "warning" | "unknown" | "paused" | "pass";
  readonly text: string;
}

/** Some members or checks, by their names or by their number. */
export interface HeadlineSubject {
  readonly text: string;
  readonly count: number;
}

/** What is wrong, in a status or in the alerts of a notification. */
export interface Problems {
  readonly failures?: {
    readonly tone: "fail" | "error";
    readonly checks: HeadlineSubject;
    readonly on: HeadlineSubject;
  };
  readonly failed?: HeadlineSubject;
  readonly left?: HeadlineSubject;
  readonly drained?: HeadlineSubject;
  readonly warnings?: { readonly count: number; readonly on: HeadlineSubject };
}

/** A few members by their names, `web-1, web-2`; more by their number, `12 members`. */
export function nameOrCount(names: readonly string[], count = names.length): string {
  const text = names.join(", ");
  const isNamed = count > 0 && count === names.length && count <= NAMED_MEMBERS_MAX;
  return isNamed && text.length <= NAMED_MAX_LENGTH ? text : counted(count, "member");
}

/** Whether a member's only missing results belong to runs that are not due yet. */
export function onlyWaits({ stale, overdue, waiting }: MemberStatusRecord): boolean {
  return !stale && overdue === undefined && waiting !== undefined;
}

/**
 * The headline of a status, worst problems first: `1 check fails on web-2; 300 warnings; shop is
 * paused`. `passing` is the number of members that a brief status omits. Members that are down come before
 * failing checks, because they may be the cause.
 */
export function statusHeadline(
  status: Pick<StatusRecord, "nodes" | "schedules" | "exit_status">,
  passing = 0,
): Headline {
  const { nodes, schedules, exit_status } = status;
  const paused = schedules.filter(({ state }) => state === "paused").map(({ name }) => name);
  const parts = [
    ...describeProblems(findProblems(nodes)),
    ...describeGaps(nodes, paused),
    ...sayOfSchedules("paused", paused, ["is paused", "are paused"]),
  ];
  const texts = parts.toSorted((a, b) => Number(b.tone === "down") - Number(a.tone === "down"))
    .map(({ text }) => text);
  const watched = counted(nodes.filter(isWatched).length + passing, "member");
  const hasResults = nodes.some(({ runs }) => runs.length > 0);
  // A job that has never run does not make the status incomplete, but its checks have not passed either.
  const jobs = exit_status === 0 ? describeNewJobs(status) : [];
  if (parts.length + jobs.length > 0) {
    const rest = exit_status === 0 && hasResults ? [`all other checks pass on ${watched}`] : [];
    const tone = parts[0]?.tone ?? (hasResults ? "pass" : "unknown");
    return { tone, text: [...texts, ...jobs, ...rest].join("; ") };
  }
  if (nodes.length === 0) return { tone: "unknown", text: "No member is selected" };
  if (schedules.length === 0) return { tone: "unknown", text: "No checks are scheduled yet" };
  if (exit_status !== 0) return { tone: "unknown", text: "The status is incomplete" };
  return { tone: "pass", text: `All checks pass on ${watched}` };
}

/**
 * The parts of the headline for some problems, worst first. If there are worse problems, warnings are counted
 * without naming their members.
 */
export function describeProblems(
  { failures, warnings, ...down }: Problems,
  isDown: Predicate = [`is ${DOWN}`, `are ${DOWN}`],
): Headline[] {
  const worse = [
    ...failures ? sayOf(failures.tone, failures.checks, failOn(failures.on)) : [],
    ...sayOf("down", down.failed, isDown),
    ...sayOf("down", down.left, ["has left", "have left"]),
    ...sayOf("down", down.drained, ["stays drained", "stay drained"]),
  ];
  if (warnings === undefined) return worse;
  const where = worse.length > 0 ? "" : ` on ${warnings.on.text}`;
  return [...worse, { tone: "warning", text: counted(warnings.count, "warning") + where }];
}

function failOn({ text }: HeadlineSubject): Predicate {
  return [`fails on ${text}`, `fail on ${text}`];
}

/** A check that was skipped because its dependency failed is not counted, since that failure already is. */
function findProblems(members: readonly MemberStatusRecord[]): Problems {
  const found = members.flatMap(({ node, stale, results }) =>
    stale ? [] : results.filter(({ status }) => status === "fail" || status === "error")
      .map(({ schedule, check, status }) => ({ node, status, name: `${schedule}/${check}` }))
  );
  const { size } = new Set(found.map(({ name }) => name));
  const countOn = ({ runs, stale }: MemberStatusRecord) =>
    stale ? 0 : runs.reduce((sum, { counts }) => sum + (counts.warning ?? 0), 0);
  const count = members.reduce((sum, each) => sum + countOn(each), 0);
  return {
    failures: size === 0 ? undefined : {
      tone: found.some(({ status }) => status === "fail") ? "fail" : "error",
      checks: { text: counted(size, "check"), count: size },
      on: nameMembers(found),
    },
    failed: nameMembers(members.filter(({ standing }) => standing === "failed")),
    left: nameMembers(members.filter((each) => each.standing === "left" && isWatched(each))),
    drained: nameMembers(members.filter(({ drain }) => drain === "failed")),
    warnings: count === 0 ? undefined : { count, on: nameMembers(members.filter(countOn)) },
  };
}

/** The members that are up and lack results, and the schedules whose runs are not due yet. */
function describeGaps(
  members: readonly MemberStatusRecord[],
  paused: readonly string[],
): Headline[] {
  const gaps = members.filter((each) =>
    each.reason !== undefined && isWatched(each) && !["failed", "left"].includes(each.standing) &&
    (each.stale || !each.schedules.every((name) => paused.includes(name)))
  );
  const awaited = [...new Set(gaps.filter(onlyWaits).flatMap(({ waiting }) => waiting!))];
  const hasRun = (name: string) =>
    members.some(({ runs }) => runs.some(({ schedule }) => schedule === name));
  const again = awaited.filter(hasRun);
  const first = awaited.filter((name) => !hasRun(name));
  const lacking = gaps.filter((each) => !onlyWaits(each));
  return [
    ...sayOf("unknown", nameMembers(lacking), ["lacks current results", "lack current results"]),
    ...sayOfSchedules("unknown", first, FIRST_RUN),
    ...sayOfSchedules("unknown", again, ["waits for its next run", "wait for their next run"]),
  ];
}

/** The jobs that are not paused, apply to a member, and have run on none. */
function describeNewJobs(
  { nodes, schedules }: Pick<StatusRecord, "nodes" | "schedules">,
): string[] {
  const names = schedules.filter(({ name, job, state }) =>
    job && state !== "paused" && nodes.some((each) => each.schedules.includes(name)) &&
    !nodes.some(({ runs }) => runs.some(({ schedule }) => schedule === name))
  ).map(({ name }) => name);
  return sayOfSchedules("unknown", names, FIRST_RUN).map(({ text }) => text);
}

/** The singular and plural form of a verb phrase. */
type Predicate = readonly [one: string, many: string];

function nameMembers(members: readonly { readonly node: string }[]): HeadlineSubject {
  const names = [...new Set(members.map(({ node }) => node))];
  return { text: nameOrCount(names), count: names.length };
}

function sayOf(
  tone: Headline["tone"],
  subject: HeadlineSubject | undefined,
  [one, many]: Predicate,
): Headline[] {
  if (!subject?.count) return [];
  return [{ tone, text: `${subject.text} ${subject.count === 1 ? one : many}` }];
}

function sayOfSchedules(
  tone: Headline["tone"],
  names: readonly string[],
  predicate: Predicate,
): Headline[] {
  const { length: count } = names;
  const text = count <= NAMED_MEMBERS_MAX ? names.join(", ") : counted(count, "schedule");
  return sayOf(tone, { text, count }, predicate);
}
