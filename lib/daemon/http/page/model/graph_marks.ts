/**
 * The marks of graphs in words, and the colours of their members.
 * @module
 */
import type {
  GraphMarkRecord,
  GraphRecord,
} from "../../../../model/views/records/graph_records.ts";
import { clockText, groupsOf, listText } from "./words.ts";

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

/** The marks within `slackMs` of a time, one line for each kind: `Deploy of app on web-1, web-2 at 14:02:11`. */
export function describeMarksAt(
  marks: readonly GraphMarkRecord[],
  { atMs, slackMs, nowMs }: Record<"atMs" | "slackMs" | "nowMs", number>,
): string[] {
  const near = marks.filter(({ from_ms, to_ms }) =>
    from_ms - slackMs <= atMs && atMs <= to_ms + slackMs
  );
  return groupsOf(near, ({ kind }) => [kind]).map((same) => describeMarks(same, nowMs));
}

/** Marks of one kind as one line. */
export function describeMarks(
  marks: readonly [GraphMarkRecord, ...GraphMarkRecord[]],
  nowMs: number,
): string {
  const [{ kind }] = marks;
  const list = (read: (mark: GraphMarkRecord) => string | undefined) =>
    listText([...new Set(marks.flatMap((mark) => read(mark) ?? []))]);
  const nodes = list(({ node }) => node);
  const from = clockText(Math.min(...marks.map(({ from_ms }) => from_ms)), nowMs);
  if (kind === "reboot") return `Reboot of ${nodes} at ${from}`;
  if (kind !== "failure") {
    const what = kind === "deploy" ? "Deploy" : "Rollback";
    return `${what} of ${list(({ schedule }) => schedule)} on ${nodes} at ${from}`;
  }
  const to = clockText(Math.max(...marks.map(({ to_ms }) => to_ms)), nowMs);
  const when = from === to ? `at ${from}` : `from ${from} to ${to}`;
  return `${list(({ check }) => check)} failing on ${nodes} ${when}`;
}
