/**
 * Formats the output of commands: each distinct output once with its nodes, or only its differences
 * from the most common output if they are few.
 * @module
 */
import type { CommandOutput } from "../../batch/check.ts";
import { blockOf, linesOf } from "./action_output.ts";
import { foldNames } from "../name_list.ts";
import type { NodeResults } from "../node_results.ts";
import { printable } from "../../printable.ts";

/** Nodes on which the command of a check wrote the same. */
interface Group {
  readonly check: string;
  readonly output: CommandOutput;
  readonly nodes: string[];
}

/** The outputs by check, the most common one first; empty if no check asks for them. */
export function commandOutputs(
  nodes: readonly NodeResults[],
  { verbose = false }: { readonly verbose?: boolean },
): string {
  const groups = new Map<string, Group>();
  for (const progress of nodes) {
    if (progress.state !== "done") continue;
    for (const { check, output } of progress.results) {
      if (output === undefined) continue;
      const key = JSON.stringify([check, output.text, output.droppedBytes]);
      const group = groups.get(key) ?? { check, output, nodes: [] };
      group.nodes.push(printable(progress.node));
      groups.set(key, group);
    }
  }
  const byCheck = Map.groupBy(groups.values(), ({ check }) => check);
  return Array.from(byCheck.values(), (same) => {
    const [most, ...others] = same.toSorted((a, b) => b.nodes.length - a.nodes.length);
    if (most === undefined) return "";
    return wholeText(most) +
      others.map((group) => (verbose ? undefined : differences(group, most)) ?? wholeText(group))
        .join("");
  }).join("");
}

function wholeText({ output: { text, droppedBytes }, nodes }: Group): string {
  const rest = droppedBytes === 0 ? [] : [`(${droppedBytes} more bytes were not kept)`];
  const lines = text === "" ? ["(no output)"] : linesOf(text);
  return blockOf(`${foldNames(nodes).join(", ")}:`, [...lines, ...rest]);
}

/** The lines that only one of the outputs has; `undefined` if that is not much shorter than the output. */
function differences({ output, nodes }: Group, most: Group): string | undefined {
  const usual = new Set(linesOf(most.output.text));
  const lines = new Set(linesOf(output.text));
  const changes = [
    ...Array.from(usual.difference(lines), (line) => `- ${line}`),
    ...Array.from(lines.difference(usual), (line) => `+ ${line}`),
  ];
  if (changes.length === 0 || 2 * changes.length > lines.size) return undefined;
  const names = foldNames(nodes).join(", ");
  return blockOf(`${names}: as ${foldNames(most.nodes).join(", ")}, but`, changes);
}
