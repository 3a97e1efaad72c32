/**
 * The operations of `purge`: copy the unmanaged files of a directory into the member's state, and remove them.
 * @module
 */
import { TOOL_ENVIRONMENT } from "../../../writer/tools.ts";
import type { UnmanagedFile } from "../../probes/unmanaged_files.ts";
import { type Operation, RepairRefusal } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";

/** Removed files are kept for at least this many days. */
const KEPT_DAYS = 30;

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

/**
 * Plans to back up and remove files of a directory. Raises `RepairRefusal` if there is no backup directory.
 */
export function planPurge(
  directory: string,
  files: readonly UnmanagedFile[],
  archive: string | undefined,
): Operation[] {
  if (files.length === 0) return [];
  if (archive === undefined) {
    throw new RepairRefusal(
      "purge backs up the files that it removes, but this daemon has no state directory",
    );
  }
  const removals = files.map(({ name, type }) => {
    const path = `${directory}/${name}`;
    return { kind: "remove", ...wording("remove", `the ${type} ${path}`), path } as const;
  });
  const command = [archive, ...removals.map(({ path }) => path)];
  return [{ kind: "run", script: KEEP, command }, ...removals];
}
