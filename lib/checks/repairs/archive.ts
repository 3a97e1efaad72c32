/**
 * Copies files into the member's state before they are purged or overwritten.
 * @module
 */
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { ProgramOperation } from "./repair.ts";

/** Removed files are kept for at least this many days. */
export const KEPT_DAYS = 30;

/**
 * Copies the files, with their full paths, to a new directory below `$1`, and removes expired backups there.
 */
const KEEP = {
  name: "keep-purged",
  text: `${TOOL_ENVIRONMENT}; umask 077; archive=$1; shift
mkdir -p "$archive" || exit
find "$archive" -mindepth 1 -maxdepth 1 -mtime +${KEPT_DAYS} -exec rm -rf {} +
copies=$(mktemp -d "$archive/$(date -u +%Y-%m-%dT%H%M%SZ).XXXXXX") || exit
mkdir -p "$copies\${1%/*}" && cp -a -- "$@" "$copies\${1%/*}" || { rm -rf "$copies"; exit 1; }
sync -f "$copies" 2>/dev/null || sync`,
};

/** The program that copies files of one directory below `archive`. */
export function planArchive(archive: string, paths: readonly string[]): ProgramOperation {
  return { kind: "run", script: KEEP, command: [archive, ...paths] };
}
