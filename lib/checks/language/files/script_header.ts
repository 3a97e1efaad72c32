/**
 * Finds executable files that Linux cannot run, because an editor on Windows has changed their `#!` line.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";
import type { Check } from "../../../model/check.ts";
import { findManagedPath } from "../../repairs/traits.ts";
import { readText } from "./ignored_files.ts";

/** A byte order mark before `#!`: as a character, or as the bytes of UTF-8 or UTF-16 in Latin-1. */
const MARKED = /^(?:(?:\ufeff|\xef\xbb\xbf)#!|\xff\xfe#\0!|\xfe\xff\0#\0!)/;

/** Says why a script cannot run, to follow its name; undefined if its `#!` line is right, or if it has none. */
export function judgeScriptHeader(text: string): string | undefined {
  const hasMark = MARKED.test(text);
  const [end] = hasMark || text.startsWith("#!") ? /\r\0?\n|[\r\n]/.exec(text) ?? [] : [];
  const hasReturn = end?.startsWith("\r");
  if (!hasMark && !hasReturn) return undefined;
  const faults = [
    ...hasMark ? ["a byte order mark before"] : [],
    ...hasReturn ? [`${end === "\r" ? "CR alone" : "the line end of Windows (CR LF)"} after`] : [],
  ];
  return `has ${faults.join(" and ")} its #! line, so Linux does not find the interpreter; ` +
    "save it as UTF-8 without a byte order mark, and with LF line ends";
}

/** Returns a known mistake for each check that writes an executable script that cannot run. */
export function findBrokenScripts(checks: readonly Check[]): Warning[] {
  return checks.flatMap((check) => {
    const { mode, content } = check.fields;
    const isExecutable = typeof mode === "string" && /^[0-7]+$/.test(mode) &&
      (parseInt(mode, 8) & 0o111) !== 0;
    if (!isExecutable || check.skip || findManagedPath(check)?.extent !== "file") return [];
    const message = judgeScriptHeader(readText(content));
    return message ? { check: check.name, field: "content", message, isCertain: true } : [];
  });
}
