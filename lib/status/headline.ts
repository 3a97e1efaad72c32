/**
 * The headline of the fleet, which the page and the terminal show, and the words for "where", which
 * notifications share with it.
 * @module
 */
import { isWatched } from "./fleet_model.ts";
import type { MemberStatusRecord, StatusRecord } from "./fleet_records.ts";

/** Up to this many members are named, if their names have at most `NAMED_MAX_LENGTH` characters together. */
export const NAMED_MEMBERS_MAX = 3;
const NAMED_MAX_LENGTH = 60;

/** The answer to "is anything wrong?". */
export interface Headline {
  /** The worst state that the text names. It is `pass` only if `gcheck status` exits with 0. */
  readonly tone: "fail" | "error" | "down" | "warning" | "unknown" | "paused" | "pass";
  readonly text: string;
}

/** A few members by their names, `web-1, web-2`; more by their number, `12 members`. */
export function nameOrCount(names: readonly string[], count = names.length): string {
  const text = names.join(", ");
  const isNamed = count > 0 && count === names.length && count <= NAMED_MEMBERS_MAX;
  return isNamed && text.length <= NAMED_MAX_LENGTH ? text : counted(count, "member");
}

/** Whether a member lacks nothing but runs that are not due yet. */
export function onlyWaits({ stale, overdue, waiting }: MemberStatusRecord): boolean {
  return !stale && overdue === undefined && waiting !== undefined;
}

/**
 * The headline of a status, the worst first: `1 check fails on web-2; 300 warnings; shop is paused`.
 * `passing` is the number of members that a brief status leaves out.
 */
export function statusHeadline(
  status: Pick<StatusRecord, "nodes" | "schedules" | "exit_status">,
  passing = 0,
): Headline {
  const { nodes, schedules, exit_status } = status;
  const paused = schedules.filter(({ state }) => state === "paused").map(({ name }) => name);
  const [failures, absences] = [describeFailures(nodes), describeAbsences(nodes)];
  const parts = [
    ...failures,
    ...absences,
    ...describeWarnings(nodes, failures.length + absences.length > 0),
    ...describeGaps(nodes, paused),
    ...sayOfSchedules("paused", paused, ["is paused", "are paused"]),
  ];
  const watched = counted(nodes.filter(isWatched).length + passing, "member");
  if (parts.length > 0) {
    const rest = exit_status === 0 ? [`all other checks pass on ${watched}`] : [];
    return { tone: parts[0]!.tone, text: [...parts.map(({ text }) => text), ...rest].join("; ") };
  }
  if (nodes.length === 0) return { tone: "unknown", text: "No member is selected" };
  if (schedules.length === 0) return { tone: "unknown", text: "Nothing is checked yet" };
  if (exit_status !== 0) return { tone: "unknown", text: "The status is incomplete" };
  return { tone: "pass", text: `All checks pass on ${watched}` };
}

/** A check that is skipped for its dependency does not count: its cause is another failure. */
function describeFailures(members: readonly MemberStatusRecord[]): Headline[] {
  const found = members.flatMap(({ node, stale, results }) =>
    stale ? [] : results.filter(({ status }) => status === "fail" || status === "error")
      .map(({ schedule, check, status }) => ({ node, status, name: `${schedule}/${check}` }))
  );
  if (found.length === 0) return [];
  const { size } = new Set(found.map(({ name }) => name));
  const where = nameOrCount([...new Set(found.map(({ node }) => node))]);
  return [{
    tone: found.some(({ status }) => status === "fail") ? "fail" : "error",
    text: `${counted(size, "check")} ${size === 1 ? "fails" : "fail"} on ${where}`,
  }];
}

function describeAbsences(members: readonly MemberStatusRecord[]): Headline[] {
  const failed = members.filter(({ standing }) => standing === "failed");
  const left = members.filter((each) => each.standing === "left" && isWatched(each));
  const drained = members.filter(({ drain }) => drain === "failed");
  return [
    ...sayOfMembers("down", failed, ["has failed", "have failed"]),
    ...sayOfMembers("down", left, ["has left", "have left"]),
    ...sayOfMembers("down", drained, ["stays drained", "stay drained"]),
  ];
}

/** Beside worse problems, warnings are only counted. */
function describeWarnings(members: readonly MemberStatusRecord[], isBrief: boolean): Headline[] {
  const countOn = ({ runs, stale }: MemberStatusRecord) =>
    stale ? 0 : runs.reduce((sum, { counts }) => sum + (counts.warning ?? 0), 0);
  const warned = members.filter((each) => countOn(each) > 0);
  if (warned.length === 0) return [];
  const text = counted(warned.reduce((sum, each) => sum + countOn(each), 0), "warning");
  const where = isBrief ? "" : ` on ${nameOrCount(warned.map(({ node }) => node))}`;
  return [{ tone: "warning", text: text + where }];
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
  const [again, first] = [awaited.filter(hasRun), awaited.filter((name) => !hasRun(name))];
  const lacking = gaps.filter((each) => !onlyWaits(each));
  return [
    ...sayOfMembers("unknown", lacking, ["lacks current results", "lack current results"]),
    ...sayOfSchedules("unknown", first, ["waits for its first run", "wait for their first run"]),
    ...sayOfSchedules("unknown", again, ["waits for its next run", "wait for their next run"]),
  ];
}

/** What is said of one subject, and of several. */
type Predicate = readonly [one: string, many: string];

function sayOfMembers(
  tone: Headline["tone"],
  members: readonly MemberStatusRecord[],
  [one, many]: Predicate,
): Headline[] {
  if (members.length === 0) return [];
  const subject = nameOrCount(members.map(({ node }) => node));
  return [{ tone, text: `${subject} ${members.length === 1 ? one : many}` }];
}

function sayOfSchedules(
  tone: Headline["tone"],
  names: readonly string[],
  [one, many]: Predicate,
): Headline[] {
  if (names.length === 0) return [];
  const isNamed = names.length <= NAMED_MEMBERS_MAX;
  const subject = isNamed ? names.join(", ") : counted(names.length, "schedule");
  return [{ tone, text: `${subject} ${names.length === 1 ? one : many}` }];
}

/** `1 member`, `5,000 members`. `Intl.NumberFormat` takes longer to create than most commands take. */
function counted(count: number, noun: string): string {
  return `${String(count).replace(/\B(?=(\d{3})+$)/g, ",")} ${noun}${count === 1 ? "" : "s"}`;
}
