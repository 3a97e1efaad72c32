/**
 * The rules on which folders may be compared and emptied.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { parseMounts } from "../../../base/mount_table.ts";
import { isWithin } from "../../../base/paths.ts";
import type { FolderRequest } from "../../../checks/artifact_access.ts";
import { overlapsOwnFiles } from "../../../checks/repairs/own_files.ts";
import { isSystemFolder, refuseDeletion } from "../../../checks/repairs/system_folders.ts";
import type { Host } from "../../../base/platform/host.ts";
import type { WantedFolder } from "./compare.ts";

/** The host of a destination. */
export interface DestinationHost {
  readonly host: Pick<Host, "realPath" | "kernelText">;
  /** The daemon's files and directories. */
  readonly ownPaths: () => readonly string[];
}

/**
 * Validates the destination of a request, and returns it in the form that a job needs. Rejects with
 * `HostError` if the request is not allowed.
 */
export async function admitDestination(
  { path, exclude, deletes, spared: kept, owner, isConfined }: FolderRequest,
  { host, ownPaths }: DestinationHost,
  signal: AbortSignal,
): Promise<Omit<WantedFolder, "list">> {
  const refusal = deletes ? refuseDeletion(path) : undefined;
  if (refusal !== undefined) throw new HostError(refusal);
  if ((deletes || isConfined) && await overlapsOwnFiles(path, ownPaths(), { host, signal })) {
    const what = deletes ? "nothing is deleted there" : "that needs admin permissions";
    throw new HostError(`${path} contains files of the daemon: ${what}`);
  }
  const table = deletes ? await host.kernelText("/proc/self/mountinfo", { signal }) : undefined;
  const spared = deletes ? [...kept, ...listMountPoints(table ?? "", path)] : [];
  return { path, exclude, deletes, owner, keepsTop: isSystemFolder(path), spared };
}

/**
 * Lists the mount points inside a folder, as relative paths. Raises `HostError` if the mount table is empty.
 */
export function listMountPoints(table: string, path: string): string[] {
  const mounts = parseMounts(table);
  if (mounts.length === 0) {
    throw new HostError("cannot read the mount points: /proc is not mounted");
  }
  return mounts.filter(({ mountPoint }) => isWithin(mountPoint, path))
    .map(({ mountPoint }) => mountPoint.slice(path.length + 1));
}
