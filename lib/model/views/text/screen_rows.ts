/**
 * The results of a report on a terminal: the cause first and whole, and times as ages.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { CheckResult } from "../../check.ts";
import { withoutColors } from "../../reason_patterns.ts";
import { findCode } from "../../outcome_code.ts";
import { describeCopy, describeRollback, shortReason, withPlainShellName } from "../cause.ts";
import { describeNames } from "../name_list.ts";
import { DOWN } from "../view/labels.ts";
import { describeEnd } from "./action_output.ts";
import { type BlockRow, labelledText, type ScreenOptions, tableOrBlocks } from "./blocks.ts";
import { shownActionLine } from "../../action_line.ts";
import { plural } from "./counts.ts";
import {
  describeAction,
  NAMES_MAX_COLUMNS,
  outcomeCell,
  type OutcomeGroup,
  splitGroups,
} from "./outcome_rows.ts";
import { ageText } from "./times.ts";
import { mergeMeasurements, withoutMeasurements } from "../display_patterns.ts";

const HEADS = ["MEMBER", "CHECK", "OUTCOME", "REASON", "ACTION", "FOR"];

export interface OutcomesOptions extends ScreenOptions {
  /** Whether the results are of this host alone, so that no member is named. */
  readonly isLocal?: boolean;
  /** The present Unix time, for the ages of groups that have a start. */
  readonly nowMs?: number;
}

/** The groups of each check as a table or as blocks. */
export function outcomesOnScreen(
  checks: readonly (readonly OutcomeGroup[])[],
  options: OutcomesOptions,
): string {
  const rows = checks.flatMap((groups) => {
    const { shown, rest } = splitGroups(groups);
    return [...shown.map((group) => rowOf(group, options)), ...rest.length ? [restRow(rest)] : []];
  });
  return tableOrBlocks(HEADS, rows, options);
}

/** The names of members for a terminal; a long list has its count first, and is cut. */
export function membersOnScreen(names: readonly string[]): string {
  return describeNames(names.map(printable), { maxColumns: NAMES_MAX_COLUMNS, terminal: true });
}

/** The red line of the members that have failed, given as text. Empty without any. */
export function downLine(members: string, options: ScreenOptions): string {
  return members && labelledText({ text: DOWN, style: "red" }, members, options);
}

/** The cause of a result, and where it comes from. Both are printable, and may be empty. */
export function explainResult(result: CheckResult): [cause: string, source: string] {
  const { outcome, comparedPath: path } = result;
  // If the folder is new, "does not exist" adds nothing to the description of the copy.
  if (findCode(outcome, "folder")?.missing && explainCopy(result)) return ["", ""];
  const { cause: words, source = "" } = shortReason(outcome);
  // A cause with a source is a line of a command's output.
  const cause = source ? withoutColors(words) : words;
  const isNamed = path === undefined || cause.includes(path);
  return [printable(isNamed ? cause : `${path}: ${cause}`), printable(source)];
}

/** The key by which members share a row. It ignores measured numbers, which the row shows as a range. */
export function describeRow(result: CheckResult): unknown {
  return [explainResult(result).map(withoutMeasurements), explainCopy(result)];
}

/** What the repair of a folder has done or would do. */
function explainCopy({ outcome, action }: CheckResult): string | undefined {
  if (action === undefined) return undefined;
  const { end } = action;
  return describeCopy(
    outcome,
    end.type === "would_run" ? end.words ?? "" : shownActionLine(action),
  );
}

/** How the action of a result ended, with the line that names its error or else its last one. Printable. */
export function explainAction(result: CheckResult): string {
  const { action } = result;
  if (action === undefined) return "";
  const line = withPlainShellName(withoutColors(shownActionLine(action)));
  if (result.isUndone && action.end.type === "exited") return printable(describeRollback(line));
  return printable(
    explainCopy(result) ?? [describeEnd(action.end, true), line].filter(Boolean).join(": "),
  );
}

/** The parts of `explainResult` in one cell. */
function joinExplanation([cause, about]: readonly [string, string]): string {
  return cause && about ? `${cause} (${about})` : cause + about;
}

function rowOf(group: OutcomeGroup, { isLocal, nowMs }: OutcomesOptions): BlockRow {
  const { nodes, sinceMs } = group;
  const reason = mergeMeasurements([...group.reasons]);
  const result = { ...group.result, outcome: { ...group.result.outcome, reason } } as CheckResult;
  const members = isLocal ? "" : membersOnScreen(nodes);
  // On a line of its own, a title such as "The shop answers" would look like a success.
  const check = printable(result.check + (result.title ? ` "${result.title}"` : ""));
  const label = outcomeCell(result);
  const explanation = explainResult(result);
  const copy = explainCopy(result);
  const isSentence = copy !== undefined || result.action?.end.type === "would_run";
  const action = group.actionLines.size > 1 && !isSentence
    ? printable(describeAction(group, true))
    : explainAction(result);
  const age = nowMs === undefined || sinceMs === Infinity ? "" : ageText(nowMs - sinceMs);
  // The reason describes the state before the repair, but is usually in the present tense.
  if (age && result.outcome.status === "repaired") explanation[0] &&= `before: ${explanation[0]}`;
  return {
    cells: [members, check, label, joinExplanation(explanation), action, age]
      .map((cell) => typeof cell === "string" ? { text: cell } : cell),
    label,
    subject: check + (members && ` on ${members}`) + (age && `, for ${age}`),
    details: [
      { text: explanation[0] },
      { text: explanation[1], style: "dim" },
      { text: isSentence ? action : action && `action: ${action}` },
    ],
  };
}

function restRow(rest: readonly OutcomeGroup[]): BlockRow {
  const members = plural(new Set(rest.flatMap(({ nodes }) => nodes)).size, "more member");
  const check = printable(rest[0]!.result.check);
  const reasons = `${rest.length} more reasons: -v shows all`;
  return {
    cells: [members, check, "more", reasons, "", ""].map((text) => ({ text })),
    label: { text: "more" },
    subject: `${check} on ${members}`,
    details: [{ text: reasons }],
  };
}
