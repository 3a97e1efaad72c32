/**
 * Formats file diffs: the planned changes of a dry run, and the files that members have replaced.
 * @module
 */
import { noteDroppedBytes } from "../../../base/lists.ts";
import { printable } from "../../../base/printable.ts";
import { type ReplacedFile, WITHHELD_WORDS } from "../../replaced_file.ts";
import { foldNames } from "../name_list.ts";
import type { NodeResults } from "../node_results.ts";
import { blockOf } from "./action_output.ts";
import { paint, type Style } from "./table.ts";
import { timeText } from "./times.ts";

const SIGN_STYLES: Readonly<Record<string, Style>> = { "+": "green", "-": "red" };
/** Equal replacements on several members within this time of the first are shown once. */
const TOGETHER_MS = 3_600_000;

/** A heading, followed by the lines of a diff with added and removed lines in color. */
export function differenceBlock(
  head: string,
  lines: readonly string[],
  color = false,
  columns?: number,
): string {
  const painted = lines.map((line) =>
    paint(printable(line), { style: SIGN_STYLES[line[0]!] ?? "plain", color })
  );
  return blockOf(printable(head), painted, { columns });
}

/** What the repairs of a dry run would change. Members with the same difference share it. */
export function plannedDifferences(nodes: readonly NodeResults[], color = false): string {
  const all = nodes.flatMap((progress) =>
    progress.state !== "done"
      ? []
      : progress.results.flatMap(({ check, action }) =>
        action?.output || action?.excerpts ? { node: progress.node, check, action } : []
      )
  );
  const groups = Map.groupBy(
    all,
    ({ check, action }) => JSON.stringify([check, action.output, action.excerpts]),
  );
  return Array.from(groups.values(), (same) => {
    const { check, action: { output, excerpts = [], droppedBytes } } = same[0]!;
    const lines = [output, ...excerpts.map(({ text }) => text)].join("").replace(/\n$/, "").split(
      "\n",
    );
    const rest = noteDroppedBytes(droppedBytes);
    const names = foldNames(same.map(({ node }) => node)).join(", ");
    return differenceBlock(`${check} would change on ${names}:`, [...lines, ...rest], color);
  }).join("");
}

/** The files that members have replaced, the oldest first. */
export function replacedFilesText(
  files: readonly ReplacedFile[],
  color = false,
  columns?: number,
): string {
  if (files.length === 0) return "no file was replaced\n";
  const groups: { readonly first: ReplacedFile; readonly nodes: Set<string> }[] = [];
  const latest = new Map<string, typeof groups[number]>();
  for (const file of files) {
    const { node, atMs, ...facts } = file;
    const key = JSON.stringify(facts);
    const group = latest.get(key);
    if (group && !group.nodes.has(node) && atMs - group.first.atMs < TOGETHER_MS) {
      group.nodes.add(node);
    } else {
      groups.push({ first: file, nodes: new Set([node]) });
      latest.set(key, groups.at(-1)!);
    }
  }
  return groups.map(({ first, nodes }) => {
    const { path, atMs, withheld, difference } = first;
    const head = `${timeText(atMs)}  ${path} on ${foldNames([...nodes]).join(", ")}, ${
      describeCause(first)
    }${first.isUndone ? ", then rolled back" : ""}:`;
    const lines = difference === "" ? [] : difference.split("\n");
    const lacking = lines.length > 0 ? "the new file is not shown" : "no diff";
    const note = withheld ? ` ${lacking}, because ${WITHHELD_WORDS[withheld]}` : "";
    return differenceBlock(head + note, lines, color, columns);
  }).join("");
}

function describeCause({ cause, schedule, check, withheld }: ReplacedFile): string {
  if (cause === "batch") return `by a batch (${check})`;
  if (cause === "new_version") return `by ${schedule}/${check} for a new version`;
  return `by ${schedule}/${check} to correct drift${
    withheld === "secret" ? " or for a new secret" : ""
  }`;
}
