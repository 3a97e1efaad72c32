/**
 * Formats the whole output of actions, and the descriptions of checks that need attention, for `-v`.
 * @module
 */
import { noteDroppedBytes } from "../../../base/lists.ts";
import { type ActionEnd, type ActionResult, endText, isSuccess } from "../../check.ts";
import { withoutColors, withoutHeldPrefix } from "../../reason_patterns.ts";
import { printable } from "../../../base/printable.ts";
import { foldNames } from "../name_list.ts";
import type { NodeResults } from "../node_results.ts";
import { wholeOutput } from "../../excerpts.ts";
import { type ProseOptions, proseText, wrapLines } from "./wrap.ts";
import { displayWidth } from "./display_width.ts";

/** The prefix of each line of output, so that output cannot be mistaken for a line from `gcheck`. */
const INDENT = "  | ";

/** The prefix in the name of the temporary file that `validate` checks. */
const TRIAL = /\.gcheck-copy\.\w{6}-/g;

/** Nodes with the same end and output of the action of one check. */
interface Group {
  readonly check: string;
  readonly action: ActionResult;
  readonly nodes: string[];
}

/**
 * The output of every action under a heading with its check and nodes; empty if no action wrote
 * anything. Nodes with the same output share it.
 */
export function actionOutputs(
  nodes: readonly NodeResults[],
  terminal = false,
  columns?: number,
): string {
  const groups = new Map<string, Group>();
  for (const progress of nodes) {
    if (progress.state !== "done") continue;
    for (const { check, action } of progress.results) {
      if (action === undefined) continue;
      const { end, droppedBytes } = action;
      const output = wholeOutput(action);
      if (output === "" && droppedBytes === 0) continue;
      const key = JSON.stringify([check, end, output, droppedBytes]);
      const group = groups.get(key) ?? { check, action, nodes: [] };
      group.nodes.push(printable(progress.node));
      groups.set(key, group);
    }
  }
  return [...groups.values()].map((group) => groupText(group, terminal, columns)).join("");
}

/** What `validate` has said of each file that it refused, under a heading with its check and nodes. */
export function validateOutputs(nodes: readonly NodeResults[], terminal = false): string {
  const refusals = nodes.flatMap((progress) =>
    progress.state !== "done" ? [] : progress.results.flatMap(({ check, validateOutput }) =>
      // Remove the random part of the file name, so that equal messages are grouped.
      validateOutput ? { check, node: progress.node, text: validateOutput.replace(TRIAL, "") } : []
    )
  );
  const groups = Map.groupBy(refusals, ({ check, text }) => JSON.stringify([check, text]));
  return Array.from(groups.values(), (same) => {
    const { check, text } = same[0]!;
    const names = foldNames(same.map(({ node }) => printable(node))).join(", ");
    return blockOf(`validate of ${printable(check)} on ${names}:`, linesOf(text, terminal));
  }).join("");
}

/** The description of each check that did not succeed on some node, once. */
export function descriptions(nodes: readonly NodeResults[], columns = Infinity): string {
  const texts = new Map<string, string>();
  for (const progress of nodes) {
    if (progress.state !== "done") continue;
    for (const { check, description, outcome } of progress.results) {
      if (description !== undefined && !isSuccess(outcome)) texts.set(check, description);
    }
  }
  const width = columns - INDENT.length;
  const wrap = (line: string) =>
    displayWidth(line) <= width ? line : wrapLines(line, width, { splits: false });
  return Array.from(
    texts,
    ([check, text]) => blockOf(`about ${printable(check)}:`, linesOf(text).flatMap(wrap)),
  ).join("");
}

/** The lines of a text, each printable; for a terminal without color codes. */
export function linesOf(text: string, terminal = false): string[] {
  const shown = terminal ? withoutColors(text) : text;
  // A program that redraws its line ends it with a carriage return.
  return shown.replace(/\r?\n$/, "").split(/\r\n|\n|\r/).map(printable);
}

/** A heading and indented lines under it. Only the heading is wrapped: the lines are quoted verbatim. */
export function blockOf(
  head: string,
  lines: readonly string[],
  { columns }: ProseOptions = {},
): string {
  return [proseText(head, { columns }), ...lines.map((line) => INDENT + line)]
    .map((line) => `${line.trimEnd()}\n`).join("");
}

/** How an action ended. A terminal says `blocked` where a pipe, which scripts read, says `refused: held`. */
export function describeEnd(end: ActionEnd, terminal = false): string {
  const isBlocked = terminal && end.type === "refused" && end.blocked;
  return isBlocked ? `blocked: ${withoutHeldPrefix(end.reason)}` : endText(end);
}

function groupText({ check, action, nodes }: Group, terminal: boolean, columns?: number): string {
  const { end, droppedBytes } = action;
  const output = wholeOutput(action);
  const head = `action of ${printable(check)} on ${foldNames(nodes).join(", ")}: ` +
    `${printable(describeEnd(end, terminal))}, output:`;
  const rest = noteDroppedBytes(droppedBytes);
  return blockOf(head, [...output === "" ? [] : linesOf(output, terminal), ...rest], { columns });
}
