/**
 * Finds back-references in the `line` of an item. sed and Ansible expand them, and `file_lines` does not.
 * @module
 */
import { tokensOf } from "../../../base/regular_expression.ts";
import type { LineChange } from "./lines.ts";

/** Matches an escaped backslash, an octal escape, or a reference: `\1`, `\g<name>`, `${name}`. */
const ESCAPE = /\\\\|\\[0-3][0-7]{2}|\\([1-9])|\\g<(\w+)>|\$\{([a-z_]\w*)\}/gi;
/** Matches the start of a group in a line that has a regular expression itself, as a rule of HAProxy does. */
const OWN_GROUP = /\([^()]*(?:\.[*+]|[[|\\])/;

/** An item whose line refers to a group of its `replaces`. */
export interface GroupReference {
  /** From 1. */
  readonly item: number;
  readonly line: string;
  /** Such as `\1`. */
  readonly reference: string;
}

/** Finds a reference that certainly means a group of `replaces`. `$1` is none: nginx and shells have their own. */
export function findGroupReference(line: string, replaces: string): string | undefined {
  const groups = tokensOf(replaces).filter(({ token }) => /^\((?:\?P?<\w+>)?$/.test(token));
  const names = groups.flatMap(({ token }, at) => [`${at + 1}`, /<(\w+)>/.exec(token)?.[1]]);
  const ownGroupAt = OWN_GROUP.exec(line)?.index ?? line.length;
  return line.slice(0, ownGroupAt).matchAll(ESCAPE)
    .find(([, digit, inBrackets, inBraces]) =>
      names.includes(digit ?? inBrackets ?? inBraces ?? "")
    )
    ?.[0];
}

/** Finds anything that sed, Ansible or Go would expand, such as `$1` or `&`. It may be meant as text. */
export function findPossibleReference(line: string, replaces: string): string | undefined {
  const ofMatch = /^[#; \t]*(&|\\0|\$[&0])[ \t]*$/.exec(line)?.[1];
  const ofGroup = /\((?!\?[^P<])/.test(replaces) &&
    (/(?<!\\)\(/.test(replaces) ? /\\[0-9]|\\g<\w+>|\$[1-9]\b|\$\{[1-9]\}/ : /\\[1-9]/).exec(line);
  return ofMatch ?? (ofGroup ? ofGroup[0] : findGroupReference(line, replaces));
}

/** Describes a change that writes a reference. If the old line has it too, it is text of the file. */
export function describeWrittenReference(
  changes: readonly LineChange[],
  references: readonly GroupReference[],
): string | undefined {
  const byLine = new Map(references.map((each) => [each.line.trimStart(), each]));
  for (const { old, line = "" } of changes) {
    const found = byLine.get(line.trimStart());
    if (found === undefined || old?.text.includes(found.reference)) continue;
    const { item, reference } = found;
    return `item ${item} would write ${reference} literally, and not a group of "replaces"; ` +
      `write the whole line, or begin each group with (?: if you mean the text ${reference}`;
  }
  return undefined;
}
