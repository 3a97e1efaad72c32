/**
 * Finds executable files that Linux cannot run, because an editor on Windows has changed their `#!` line.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";
import type { Check } from "../../../model/check.ts";
import { judgeScriptHeader } from "../../../model/interpreter_line.ts";
import { findManagedPath } from "../../repairs/traits.ts";
import { readText } from "./ignored_files.ts";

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
