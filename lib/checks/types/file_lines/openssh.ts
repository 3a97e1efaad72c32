/**
 * The blocks of OpenSSH's configuration, which end only at the next `Match` or `Host`.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";
import { BLANK_OR_COMMENT, measureIndent } from "./ini.ts";
import { type Line, type LineChange, nameLine } from "./lines.ts";
import { type LineRule, listWritten } from "./rules.ts";

/** Matches the first line of a block. */
export const OPENSSH_HEADER: RegExp =
  /^\s*(?:match\s+(?:all|user|group|host|address|local\w+|originalhost|exec|rdomain)\b|host\s+[^\s=])/i;
/** Matches a header that means the same as the top of the file. */
export const OPENSSH_GLOBAL_HEADER: RegExp = /^\s*(?:host\s+\*|match\s+all)\s*$/i;
const OPENSSH_PATH = /\/(?:sshd?_config|\.ssh\/config)(?:\.d\/[^/]+)?$/;

/** Whether a path is that of a configuration file of ssh or sshd, or of one of their drop-ins. */
export function isOpensshPath(path: string): boolean {
  return OPENSSH_PATH.test(path);
}

/**
 * Describes a new option that lands in an existing block, also in place of an indented one. An item that indents
 * its line, places it with `before`, or has `each`, means that block. It is a known mistake in a `Match` block
 * that the check does not write.
 */
export function describeOptionInBlock(
  { lines, changes }: { readonly lines: readonly Line[]; readonly changes: readonly LineChange[] },
  rules: readonly LineRule[],
): Warning | undefined {
  const everywhere = new Set(rules.filter(({ each }) => each).flatMap(listWritten));
  const isNew = ({ old, line = "" }: LineChange) =>
    old === undefined || BLANK_OR_COMMENT.test(old.text) ||
    (measureIndent(old.text) > 0 && !everywhere.has(line));
  const added = new Set(changes.filter(isNew).map(({ line }) => line));
  const placed = new Set(rules.filter(({ before }) => before !== undefined).flatMap(listWritten));
  const lastOld = lines.findLastIndex(({ number }) => number !== undefined);
  let header: Line | undefined;
  for (const [at, line] of lines.entries()) {
    const { text, number } = line;
    if (OPENSSH_HEADER.test(text)) header = OPENSSH_GLOBAL_HEADER.test(text) ? undefined : line;
    if (header?.number === undefined || number !== undefined || !added.has(text)) continue;
    if (BLANK_OR_COMMENT.test(text) || measureIndent(text) > 0) continue;
    // If `before` matches nothing, the line is added at the end.
    if (placed.has(text) && at < lastOld) continue;
    const [keyword] = header.text.trim().split(/\s/);
    const message = `a new option applies only to the block that begins in ${nameLine(header)}; ` +
      `give the item before: "^${keyword} ", or indent its line if that is meant`;
    const isOwn = rules.flatMap(listWritten).some((each) => each.trim() === header!.text.trim());
    return { message, isCertain: !isOwn && /^match$/i.test(keyword!) };
  }
  return undefined;
}
