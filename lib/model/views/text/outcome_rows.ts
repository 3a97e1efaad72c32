/**
 * The rows of a batch's result table. Nodes with the same outcome of a check share a row, so that
 * the table of a large cluster stays short.
 * @module
 */
import {
  type ActionEnd,
  type CheckResult,
  isAccepted,
  isDue,
  isSuccess,
  isTolerated,
  nameDue,
} from "../../check.ts";
import { printable } from "../../../base/printable.ts";
import { shownActionLine } from "../../action_line.ts";
import { dependencyReason } from "../../dependencies.ts";
import { describeEnd } from "./action_output.ts";
import { printableCell } from "./cell_text.ts";
import { describeNames, foldNames } from "../name_list.ts";
import type { NodeResults } from "../node_results.ts";
import type { BatchReport } from "../batch_report.ts";
import { reasonText } from "../findings.ts";
import type { Column } from "./columns.ts";
import { memberNoun } from "./counts.ts";
import type { Cell, Style } from "./table.ts";
import { timeText } from "./times.ts";

/** Maximum number of rows per check; the last one counts the rest. */
export const ROWS_PER_CHECK_MAX = 20;
/** Maximum width of the node names of one row on a terminal, in columns. */
export const NAMES_MAX_COLUMNS = 60;

/** What the table shows. */
export interface OutcomeRowsOptions {
  /** Whether to show also what passed, or was skipped because the check file says so. */
  readonly showPassing: boolean;
  /** Whether to cut long lists of names. */
  readonly terminal?: boolean;
  /** Whether to cut nothing. */
  readonly verbose?: boolean;
  /** Since when results have lasted, for a column with the earliest time of each row. */
  readonly since?: ReadonlyMap<CheckResult, number>;
}

/** Nodes with the same outcome of a check and the same action result. */
export interface OutcomeGroup {
  readonly result: CheckResult;
  readonly nodes: string[];
  readonly actionLines: Set<string>;
  /** The distinct reasons, which differ if the caller groups by a shortened reason. */
  readonly reasons: Set<string>;
  /** The earliest start of their results; `Infinity` if none is known. */
  sinceMs: number;
}

const COLUMNS: readonly Column[] = [
  { head: "NODE", weight: 1.5 },
  { head: "CHECK", weight: 2, names: true },
  { head: "OUTCOME", fixed: true },
  { head: "REASON", weight: 2.5 },
  { head: "ACTION", weight: 1.5 },
];

const STYLES: Readonly<Record<CheckResult["outcome"]["status"], Style>> = {
  pass: "green",
  repaired: "green",
  warning: "yellow",
  fail: "red",
  error: "yellow",
  skipped: "dim",
};

/** The columns and rows of a report; that of `local-check` needs no column for the node. */
export function outcomeTable(
  { batchId, nodes, fleet }: BatchReport,
  options: OutcomeRowsOptions,
): { readonly columns: readonly Column[]; readonly rows: readonly Cell[][] } {
  if (fleet !== undefined) {
    const rows = outcomeRows(fleet.shown, { ...options, since: fleet.since });
    return { columns: [...COLUMNS, { head: "SINCE", fixed: true }], rows };
  }
  const first = batchId === undefined ? 1 : 0;
  const rows = outcomeRows(nodes, options).map((row) => row.slice(first));
  return { columns: COLUMNS.slice(first), rows };
}

/** The rows by check, in the order of the batch; within a check, the row with most nodes first. */
export function outcomeRows(
  nodes: readonly NodeResults[],
  options: OutcomeRowsOptions,
): Cell[][] {
  return groupOutcomes(nodes, options).flatMap((groups) => rowsOf(groups, options));
}

/** The groups of each check that has some to show, in the order of the batch. */
export function groupOutcomes(
  nodes: readonly NodeResults[],
  options: Pick<OutcomeRowsOptions, "showPassing" | "since"> & {
    /** Returns the key by which results share a row. Default: the exact reason. */
    readonly describe?: (result: CheckResult) => unknown;
  },
): OutcomeGroup[][] {
  const byCheck = new Map<string, Map<string, OutcomeGroup>>();
  for (const progress of nodes) {
    if (progress.state !== "done") continue;
    for (const result of progress.results) {
      const groups = byCheck.get(result.check) ?? new Map<string, OutcomeGroup>();
      byCheck.set(result.check, groups);
      if (isAsPlanned(result) && !options.showPassing) continue;
      const { codes: _codes, privateSpan: _span, reason, ...outcome } = result.outcome;
      const key = JSON.stringify([
        outcome,
        options.describe?.(result) ?? reason,
        result.action?.end,
      ]);
      const group = groups.get(key) ??
        {
          result,
          nodes: [],
          actionLines: new Set<string>(),
          reasons: new Set<string>(),
          sinceMs: Infinity,
        };
      groups.set(key, group);
      addTo(group, progress.node, result, options.since?.get(result));
    }
  }
  return Array.from(byCheck.values(), (groups) => [...groups.values()])
    .filter((groups) => groups.length > 0);
}

/** The groups of a check that get a row, the largest first, and those that are only counted. */
export function splitGroups(
  groups: readonly OutcomeGroup[],
  max: number = ROWS_PER_CHECK_MAX,
): Record<"shown" | "rest", OutcomeGroup[]> {
  const sorted = groups.toSorted((a, b) => b.nodes.length - a.nodes.length);
  const count = sorted.length > max ? max - 1 : sorted.length;
  return { shown: sorted.slice(0, count), rest: sorted.slice(count) };
}

/** The outcome of a result in its colour. On a terminal, a planned change is no failure. */
export function outcomeCell({ outcome, action }: CheckResult, terminal = true): Cell {
  if (terminal && action?.end.type === "would_run") return { text: "plan", style: "cyan" };
  const exemption = isTolerated(outcome) ? "tolerated" : "accepted";
  const text = isAccepted(outcome) ? exemption : isDue(outcome) ? nameDue(outcome) : outcome.status;
  return { text, style: STYLES[outcome.status] };
}

/**
 * Rewords a node's results for a terminal, so that a dependency that is shown as `plan` is not described as
 * failed.
 */
export function withPlannedDependencies(node: NodeResults): NodeResults {
  if (node.state !== "done") return node;
  const starts = node.results.filter(({ action }) => action?.end.type === "would_run")
    .map(({ check }) => dependencyReason(check, ""));
  if (starts.length === 0) return node;
  const results = node.results.map((result) => {
    const { outcome } = result;
    if (outcome.status !== "skipped") return result;
    const start = starts.find((each) => outcome.reason?.startsWith(each));
    if (start === undefined) return result;
    return { ...result, outcome: { ...outcome, reason: `${start}would be repaired first` } };
  });
  return { ...node, results };
}

/** How the action of a group ended, with its `shownActionLine`; empty without an action. */
export function describeAction(
  { result: { action }, actionLines }: OutcomeGroup,
  terminal: boolean,
): string {
  return action === undefined ? "" : actionText(action.end, actionLines, terminal);
}

/**
 * Whether a result needs no attention: the check passed or was skipped as its file specifies, and it has no
 * action to show.
 */
function isAsPlanned({ outcome, action }: CheckResult): boolean {
  return action === undefined && isSuccess(outcome) && !isAccepted(outcome) && !isDue(outcome);
}

function addTo(
  group: OutcomeGroup,
  node: string,
  result: CheckResult,
  sinceMs = Infinity,
): void {
  group.sinceMs = Math.min(group.sinceMs, sinceMs);
  group.nodes.push(node);
  if (result.outcome.reason !== undefined) group.reasons.add(result.outcome.reason);
  if (result.action !== undefined) group.actionLines.add(shownActionLine(result.action));
}

function rowsOf(groups: readonly OutcomeGroup[], options: OutcomeRowsOptions): Cell[][] {
  const { shown, rest } = splitGroups(groups, options.verbose ? Infinity : ROWS_PER_CHECK_MAX);
  const rows = shown.map((group) => rowOf(group, options));
  const [first] = rest;
  if (first !== undefined) {
    const nodes = new Set(rest.flatMap((group) => group.nodes));
    rows.push([
      { text: `${nodes.size} more ${memberNoun(options)}s` },
      { text: printableCell(first.result.check) },
      { text: "…" },
      { text: `${rest.length} more reasons: -v shows all` },
      { text: "" },
      ...(options.since ? [{ text: "" }] : []),
    ]);
  }
  return rows;
}

function rowOf(
  group: OutcomeGroup,
  { terminal = false, verbose = false, since }: OutcomeRowsOptions,
): Cell[] {
  const { result, nodes, sinceMs } = group;
  const names = nodes.map(printable);
  const whole = { whole: verbose };
  return [
    {
      text: describeNames(names, {
        terminal,
        ...terminal && !verbose && { maxColumns: NAMES_MAX_COLUMNS },
      }),
      // A truncated list must not look like a single node.
      ...(names.length > 1 && { ifCut: `${names.length} members: ${foldNames(names).join(", ")}` }),
    },
    { text: printableCell(result.check, whole) },
    outcomeCell(result, terminal),
    { text: printableCell(reasonText(result), whole) },
    { text: printableCell(describeAction(group, terminal), whole) },
    ...(since ? [{ text: sinceMs === Infinity ? "" : timeText(sinceMs) }] : []),
  ];
}

function actionText(end: ActionEnd, actionLines: ReadonlySet<string>, terminal: boolean): string {
  const [line = ""] = actionLines;
  const what = end.type === "exited" && end.code === 0 ? "last lines" : "outputs";
  const more = actionLines.size > 1 ? ` (${what} differ)` : "";
  const ended = describeEnd(end, terminal);
  return line === "" && more === "" ? ended : `${ended}: ${line}${more}`;
}
