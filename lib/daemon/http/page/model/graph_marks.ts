/**
 * The marks of graphs in words, and the colours of their members.
 * @module
 */
import type {
  GraphMarkRecord,
  GraphRecord,
} from "../../../../model/views/records/graph_records.ts";
import type { ProblemSpan } from "./events.ts";
import { countOccurrences, describeOccurrences, describeSpan } from "./occurrences.ts";
import { groupsOf, listText } from "./words.ts";

/** The colours of the members. They suit both themes, and differ from those of the thresholds. */
const LINE_COLORS = [
  "#3b82f6",
  "#1f9d63",
  "#a855f7",
  "#12b0c9",
  "#e361b0",
  "#8a9a1b",
  "#a9744f",
  "#8790a0",
  "#6558e8",
  "#5fc9a0",
];

/** A mark of the API, or the failure of another check than that of a graph (`other`). */
export interface ShownMark extends Omit<GraphMarkRecord, "kind"> {
  readonly kind: GraphMarkRecord["kind"] | "other";
}

/** The name of each kind of mark. */
export const MARK_LABELS: Readonly<Record<ShownMark["kind"], string>> = {
  failure: "failing",
  other: "another check failing",
  deploy: "deploy",
  rollback: "rollback",
  reboot: "reboot",
  crash: "crash",
};

/**
 * The colour of each of `shown`. It follows from a member's place among `all`, so it does not change when another
 * member goes down. With more members than colours, the first of `shown` get different ones, and keep those that
 * they had `before`.
 */
export function assignColors(
  shown: readonly string[],
  all: readonly string[],
  before: ReadonlyMap<string, string>,
): Map<string, string> {
  const colors = new Map<string, string>();
  const isFree = (color: string) => ![...colors.values()].includes(color);
  const first = shown.slice(0, LINE_COLORS.length);
  for (const node of first) {
    const color = before.get(node);
    if (color !== undefined && isFree(color)) colors.set(node, color);
  }
  for (const node of shown.filter((each) => !colors.has(each))) {
    const place = Math.max(0, all.indexOf(node)) % LINE_COLORS.length;
    const choices = [...LINE_COLORS.slice(place), ...LINE_COLORS.slice(0, place)];
    colors.set(node, choices.find(isFree) ?? before.get(node) ?? choices[0]!);
  }
  return colors;
}

/**
 * The failures of a member's checks that have none of `graphs`. A failure that has begun before the time axis
 * explains no change in a line, and is left out.
 */
export function markOtherFailures(
  periods: readonly ProblemSpan[],
  graphs: readonly GraphRecord[],
  [startMs, endMs]: readonly [number, number],
): ShownMark[] {
  const graphed = new Set(graphs.map(({ schedule, check }) => `${schedule}/${check}`));
  return periods.filter(({ subject, tone, fromMs }) =>
    (tone === "fail" || tone === "error") && !graphed.has(subject) && subject !== "" &&
    fromMs >= startMs && fromMs <= endMs
  ).map(({ node, subject, fromMs, toMs }) => {
    const [schedule, ...rest] = subject.split("/");
    const span = { from_ms: fromMs, to_ms: Math.min(toMs, endMs) };
    return { node, kind: "other", schedule, check: rest.join("/"), ...span };
  });
}

/** The marks of one graph. The failure of any other check is `other` there. */
export function selectMarks(
  marks: readonly ShownMark[],
  { schedule, check }: GraphRecord,
): ShownMark[] {
  return marks.map((mark) =>
    mark.kind === "failure" && (mark.schedule !== schedule || mark.check !== check)
      ? { ...mark, kind: "other" }
      : mark
  );
}

/** The marks within `slackMs` of a time, one line for each kind and schedule. */
export function describeMarksAt(
  marks: readonly ShownMark[],
  { atMs, slackMs, nowMs }: Record<"atMs" | "slackMs" | "nowMs", number>,
): string[] {
  const near = marks.filter(({ from_ms, to_ms }) =>
    from_ms - slackMs <= atMs && atMs <= to_ms + slackMs
  );
  return groupsOf(near, ({ kind, schedule }) => [kind, schedule]).map((same) =>
    describeMarks(same, nowMs)
  );
}

/** Marks of one kind and one schedule: `2 deploys of app on web-1, web-2 between 14:02:11 and 14:03:00`. */
export function describeMarks(marks: readonly [ShownMark, ...ShownMark[]], nowMs: number): string {
  const [{ kind, schedule, check }] = marks;
  const all = marks.map(({ node, from_ms, to_ms, count, ongoing }) => (
    { node, fromMs: from_ms, toMs: ongoing ? nowMs : to_ms, count }
  ));
  const list = (key: "node" | "check") => listText([...new Set(marks.map((mark) => mark[key]!))]);
  const noun = kind === "other" ? "failure" : kind;
  const detail = noun === "reboot"
    ? `of ${list("node")}`
    : `of ${noun === "failure" || noun === "crash" ? list("check") : schedule} on ${list("node")}`;
  if (countOccurrences(all) > 1) return describeOccurrences(all, { noun, detail, nowMs });
  const subject = noun === "failure"
    ? `${check} failing on ${list("node")}`
    : `${noun[0]!.toUpperCase()}${noun.slice(1)} ${detail}`;
  return `${subject} ${describeSpan(all, nowMs)}`;
}
