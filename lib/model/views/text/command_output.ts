/**
 * Formats the output of commands: each distinct output once with its nodes, or only its differences
 * from the most common output if they are few.
 * @module
 */
import { noteDroppedBytes } from "../../../base/lists.ts";
import type { CommandOutput } from "../../check.ts";
import { HIDDEN_OUTPUT } from "../../hidden.ts";
import { blockOf, linesOf } from "./action_output.ts";
import { withPlainShellName } from "../cause.ts";
import { foldNames } from "../name_list.ts";
import type { NodeResults } from "../node_results.ts";
import { printable } from "../../../base/printable.ts";
import { findMajority } from "../../same.ts";

/** Nodes on which the command of a check wrote the same. */
export interface OutputGroup {
  readonly check: string;
  readonly output: CommandOutput;
  readonly nodes: string[];
}

/** The outputs by check, the most common one first; empty if no check asks for them. */
export function commandOutputs(
  nodes: readonly NodeResults[],
  { verbose = false, terminal = false, isCompared }: {
    readonly terminal?: boolean;
    readonly verbose?: boolean;
    readonly isCompared?: boolean | undefined;
  },
): string {
  const groups = Array.from(
    groupOutputs(nodes),
    (group) =>
      terminal && !verbose
        ? { ...group, output: { ...group.output, text: withPlainShellName(group.output.text) } }
        : group,
  );
  const whole = (group: OutputGroup) => wholeText(group, terminal);
  const byCheck = Map.groupBy(groups, ({ check }) => check);
  return Array.from(byCheck.values(), (same) => {
    const [most, ...others] = same.toSorted((a, b) => b.nodes.length - a.nodes.length);
    if (most === undefined) return "";
    if (isCompared && !verbose && findMajority(same.map(({ nodes }) => nodes))) {
      return others.map((group) => differences(group, most, terminal, true) ?? whole(group)).join(
        "",
      );
    }
    return whole(most) +
      others.map((group) =>
        (verbose ? undefined : differences(group, most, terminal)) ?? whole(group)
      )
        .join("");
  }).join("");
}

/** The text of an output, with a line in place of what was dropped. */
export function keptText({ text, droppedBytes, end }: CommandOutput): string {
  const [note] = noteDroppedBytes(droppedBytes);
  if (note === undefined) return text;
  const gap = `${text.endsWith("\n") ? "" : "\n"}${note}`;
  return end === undefined ? text + gap : `${text}${gap}\n${end}`;
}

/** The nodes with equal outputs and exit codes, by their printable names. */
export function groupOutputs(nodes: readonly NodeResults[]): Iterable<OutputGroup> {
  const outputs = nodes.flatMap((progress) =>
    progress.state !== "done"
      ? []
      : progress.results.flatMap(({ check, output }) =>
        output === undefined ? [] : [{ check, output, node: printable(progress.node) }]
      )
  );
  const groups = new Map<string, OutputGroup>();
  for (const { check, output, node } of outputs) {
    const { text, droppedBytes, status = 0, digest = text } = output;
    const key = JSON.stringify([check, digest, status, output.digest ? 0 : droppedBytes]);
    const group = groups.get(key) ?? { check, output, nodes: [] };
    group.nodes.push(node);
    groups.set(key, group);
  }
  return groups.values();
}

/** The nodes, and the exit code unless it is 0. */
function headOf({ output: { status = 0 }, nodes }: OutputGroup): string {
  return `${foldNames(nodes).join(", ")}${status === 0 ? "" : ` (exit ${status})`}:`;
}

function wholeText(group: OutputGroup, terminal: boolean): string {
  const text = keptText(group.output);
  const lines = text === "" ? ["(no output)"] : linesOf(text, terminal);
  const note = group.output.binary ? ["(binary output: -output json has its bytes)"] : [];
  return blockOf(headOf(group), [...lines, ...note]);
}

/**
 * Shows an output as its differences from the most common output. Returns `undefined` if that would hide some
 * differences, or would not be much shorter than the full output.
 */
function differences(
  group: OutputGroup,
  most: OutputGroup,
  terminal: boolean,
  isAlone = false,
): string | undefined {
  const like = `${headOf(group)} as ${foldNames(most.nodes).join(", ")}`;
  const text = keptText(group.output);
  const usualText = keptText(most.output);
  const isPartial = [group, most].some(({ output }) =>
    output.droppedBytes > 0 || output.binary || output.text === HIDDEN_OUTPUT
  );
  if (text === usualText && group.output.digest && most.output.digest) {
    if (group.output.digest === most.output.digest) return `${like}\n`;
    const where = isPartial
      ? "bytes that are not shown"
      : "the final newline, or in what was written to stderr";
    return `${like}, but differs in ${where}\n`;
  }
  if (isPartial) return undefined;
  const usual = new Set(linesOf(usualText, terminal));
  const lines = new Set(linesOf(text, terminal));
  const changes = [
    ...Array.from(usual.difference(lines), (line) => `- ${line}`),
    ...Array.from(lines.difference(usual), (line) => `+ ${line}`),
  ];
  if (changes.length === 0 || (!isAlone && 2 * changes.length > lines.size)) return undefined;
  return blockOf(`${like}, but`, changes);
}
