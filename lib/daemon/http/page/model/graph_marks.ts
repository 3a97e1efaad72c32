/**
 * The marks of graphs in words, and the colours of their members.
 * @module
 */
import type {
  GraphMarkRecord,
  GraphRecord,
} from "../../../../model/views/records/graph_records.ts";
import { describeOccurrences, describeSpan } from "./occurrences.ts";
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

/** The name of each kind of mark. */
export const MARK_LABELS: Readonly<Record<GraphMarkRecord["kind"], string>> = {
  failure: "failing",
  deploy: "deploy",
  rollback: "rollback",
  reboot: "reboot",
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

/** The marks of one graph: the failures of its check, and the deploys and reboots. */
export function selectMarks(
  marks: readonly GraphMarkRecord[],
  { schedule, check }: GraphRecord,
): GraphMarkRecord[] {
  return marks.filter((mark) =>
    mark.kind !== "failure" || (mark.schedule === schedule && mark.check === check)
  );
}

/** The marks within `slackMs` of a time, one line for each kind and schedule. */
export function describeMarksAt(
  marks: readonly GraphMarkRecord[],
  { atMs, slackMs, nowMs }: Record<"atMs" | "slackMs" | "nowMs", number>,
): string[] {
  const near = marks.filter(({ from_ms, to_ms }) =>
    from_ms - slackMs <= atMs && atMs <= to_ms + slackMs
  );
  return groupsOf(near, ({ kind, schedule }) => [kind, schedule]).map((same) =>
    describeMarks(same, nowMs)
  );
}

/** Marks of one kind and one schedule or check: `2 deploys of app on web-1, web-2 between 14:02:11 and 14:03:00`. */
export function describeMarks(
  marks: readonly [GraphMarkRecord, ...GraphMarkRecord[]],
  nowMs: number,
): string {
  const [{ kind, schedule, check }] = marks;
  const all = marks.map(({ node, from_ms, to_ms }) => ({ node, fromMs: from_ms, toMs: to_ms }));
  const nodes = listText([...new Set(marks.map(({ node }) => node))]);
  const detail = kind === "reboot"
    ? `of ${nodes}`
    : `of ${kind === "failure" ? check : schedule} on ${nodes}`;
  if (marks.length > 1) return describeOccurrences(all, { noun: kind, detail, nowMs });
  const subject = kind === "failure"
    ? `${check} failing on ${nodes}`
    : `${kind[0]!.toUpperCase()}${kind.slice(1)} ${detail}`;
  return `${subject} ${describeSpan(all, nowMs)}`;
}
