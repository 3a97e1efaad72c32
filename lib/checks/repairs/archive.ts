/**
 * Copies files into the member's state before they are purged or overwritten.
 * @module
 */
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";
import type { ProgramOperation } from "./repair.ts";

/** Removed files are kept for at least this many days. */
export const KEPT_DAYS = 30;

const REMOVE_EXPIRED =
  `find "$archive" -mindepth 1 -maxdepth 1 -mtime +${KEPT_DAYS} -exec rm -rf {} +`;

/**
 * Copies the files, with their full paths, to a new directory below `$1`, and removes expired backups there.
 */
const KEEP = {
  name: "keep-purged",
  text: `${TOOL_ENVIRONMENT}; umask 077; archive=$1; shift
mkdir -p "$archive" || exit
${REMOVE_EXPIRED}
copies=$(mktemp -d "$archive/$(date -u +%Y-%m-%dT%H%M%SZ).XXXXXX") || exit
mkdir -p "$copies\${1%/*}" && cp -a -- "$@" "$copies\${1%/*}" || { rm -rf "$copies"; exit 1; }
sync -f "$copies" 2>/dev/null || sync`,
};

/** The program that copies files of one directory below `archive`. */
export function planArchive(archive: string, paths: readonly string[]): ProgramOperation {
  return { kind: "run", script: KEEP, command: [archive, ...paths] };
}

/** The program that removes the expired directories below `archive`. */
export function planExpiry(archive: string): ProgramOperation {
  const text = `${TOOL_ENVIRONMENT}; archive=$1\n${REMOVE_EXPIRED}`;
  return { kind: "run", script: { name: "expire-purged", text }, command: [archive] };
}

/** A name for a new directory of copies, in the form that `planArchive` uses. */
export function nameArchiveFolder(wallMs: number): string {
  return `${formatTime(wallMs)}.${crypto.randomUUID().slice(0, 6)}`;
}

/** Whether the directory with such a name is older than `KEPT_DAYS`. */
export function hasExpired(name: string, wallMs: number): boolean {
  return name < formatTime(wallMs - KEPT_DAYS * 86_400_000);
}

function formatTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/:|\.\d+/g, "");
}
