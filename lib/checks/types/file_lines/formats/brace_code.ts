/**
 * Removes the comments and the quoted text from a file in the format `braces`, so that each remaining brace
 * and semicolon is syntax.
 * @module
 */
import type { Line } from "../lines.ts";

/** Matches the start of a shell script of logrotate, which ends at `endscript`. */
const SCRIPT_START = /^\s*(?:prerotate|postrotate|firstaction|lastaction|preremove)\s*$/;
/** Matches an escape, a variable, or the start of a comment or string. The last two begin only a word. */
const SPECIAL = /\\.|[$%]\{[\w:.-]*\}|(?<![^\s;{}])(?:#|\/\/|\/\*)|(?<![^\s;{}=(,])["']/g;

/** The syntax in one line. */
export interface CodeLine {
  /** Trimmed, and with `_` in place of quoted text. Empty for a comment. */
  readonly code: string;
  /** What is still open at the end of the line: a quote, `/*` or `script`. */
  readonly open?: string | undefined;
}

/** Returns the syntax of each line. */
export function readCode(lines: readonly Line[]): CodeLine[] {
  let open: string | undefined;
  return lines.map(({ text }) => {
    const line = readLine(text, open);
    open = line.open;
    return line;
  });
}

function readLine(text: string, opened: string | undefined): CodeLine {
  if (opened === "script") {
    return { code: "_", open: text.trim() === "endscript" ? undefined : opened };
  }
  if (opened === undefined && SCRIPT_START.test(text)) return { code: "_", open: "script" };
  // keepalived begins comments with "!". Dovecot's `!include` and BIND's `!10.0.0.1;` are none.
  if (opened === undefined && /^\s*!(?!include|[^;]*;\s*$)/.test(text)) return { code: "" };
  const special = new RegExp(SPECIAL);
  let open = opened;
  let code = "";
  for (let at = 0;;) {
    if (open !== undefined) {
      code += open === "/*" ? " " : "_";
      at = findEnd(text, at, open);
      if (at === -1) return { code: code.trim(), open };
      open = undefined;
    }
    special.lastIndex = at;
    const found = special.exec(text);
    code += text.slice(at, found?.index);
    if (found === null || found[0] === "#" || found[0] === "//") return { code: code.trim() };
    at = special.lastIndex;
    if (/^["'/]/.test(found[0])) open = found[0];
    else code += "_";
  }
}

/** The position after the end of a string or comment; -1 if it does not end in this line. */
function findEnd(text: string, from: number, opener: string): number {
  const closer = opener === "/*" ? "*/" : opener;
  for (let at = from; at < text.length; at++) {
    if (text.startsWith(closer, at)) return at + closer.length;
    if (text[at] === "\\" && closer === opener) at++;
  }
  return -1;
}
