/**
 * The operations of `purge`: copy the unmanaged files of a directory into the member's state, and remove them.
 * @module
 */
import type { UnmanagedFile } from "../../probes/unmanaged_files.ts";
import { type Operation, RepairRefusal } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { planArchive } from "../../repairs/archive.ts";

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
  return [planArchive(archive, removals.map(({ path }) => path)), ...removals];
}
