/**
 * Describes the lines that `file_lines` would change: without the file's text for results, and as a diff for
 * dry runs.
 * @module
 */
import { NAMED_MAX } from "../../../base/limits.ts";
import { andMore, listSome } from "../../../base/lists.ts";
import { printable } from "../../../base/printable.ts";
import { quote } from "../../../base/quote.ts";
import type { LineChange } from "./lines.ts";

/** The maximum number of differences that a dry run shows. */
const SHOWN_MAX = 200;

/** Describes each difference. A block counts as one difference. */
export function describeChanges(changes: readonly LineChange[], isSecret: boolean): string[] {
  const byBlock = Map.groupBy(changes, (change) => change.block ?? change);
  return [...byBlock.values()].map((group) => {
    const first = group[0]!;
    if (first.block === undefined) return describeLine(first, isSecret);
    const subject = isSecret ? "a secret block" : `the block ${quote(first.block)}`;
    return `${subject} ${describeBlockState(first.block, group)}`;
  });
}

/** What is wrong with a block, judged by what the changes do to its first marker. */
function describeBlockState(marker: string, changes: readonly LineChange[]): string {
  const isAdded = changes.some(({ line }) => line === marker);
  const isRemoved = changes.some(({ old }) => old?.text.trim() === marker);
  if (isAdded && isRemoved) return "is misplaced";
  if (isAdded) return "is missing";
  if (isRemoved) return "is unwanted";
  return "differs";
}

function describeLine({ old, line }: LineChange, isSecret: boolean): string {
  if (line === undefined) return `line ${old!.number} is unwanted`;
  const firstWord = line.replace(/(?<=\S)([\s=:]).+/, "$1…");
  const shown = isSecret ? "a secret line" : quote(firstWord);
  return old ? `line ${old.number} is not ${shown}` : `${shown} is missing`;
}

/** Warns if `replaces` also matches the line of another setting. It gives only line numbers. */
export function describeOtherKeys(changes: readonly LineChange[]): string | undefined {
  const places = changes.filter(({ broadItem }) => broadItem !== undefined)
    .map(({ old, broadItem }) => `line ${old!.number} (item ${broadItem})`);
  if (places.length === 0) return undefined;
  return `"replaces" matches a different key in ${listSome(places, NAMED_MAX)}; ` +
    "if that setting must stay, match the whole key, as in '^#?KEY[\\s=]'";
}

/** The diff for a dry run, with whole lines. */
export function showChanges(changes: readonly LineChange[]): string {
  const lines = changes.slice(0, SHOWN_MAX).flatMap(({ old, line }) => [
    ...old ? [`@@ line ${old.number} @@`, `-${old.text}`] : ["@@ new @@"],
    ...line === undefined ? [] : [`+${line}`],
  ]);
  const more = andMore(changes.length - SHOWN_MAX);
  return [...lines, ...more].map((line) => `${printable(line)}\n`).join("");
}
