/**
 * The rules on which folders may be compared and emptied.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { parseMounts } from "../../base/mount_table.ts";
import { isWithin } from "../../base/paths.ts";
import type { FolderRequest } from "../../checks/content_access.ts";
import { isSystemFolder, refuseDeletion } from "../../checks/system_folders.ts";
import type { Host } from "../../runtime/host.ts";
import type { WantedFolder } from "./compare.ts";

/** The host of a destination. */
export interface DestinationHost {
  readonly host: Pick<Host, "realPath" | "kernelText">;
  /** The daemon's files and directories. */
  readonly ownPaths: () => readonly string[];
}

/** The folder of a request, for a job. Rejects with `HostError` if the request is not allowed. */
export async function admitDestination(
  { path, exclude, deletes, owner, isConfined }: FolderRequest,
  list: Uint8Array,
  { host, ownPaths }: DestinationHost,
  signal: AbortSignal,
): Promise<WantedFolder> {
  const refusal = deletes ? refuseDeletion(path) : undefined;
  if (refusal !== undefined) throw new HostError(refusal);
  for (const own of deletes || isConfined ? ownPaths() : []) {
    const real = await host.realPath(own, { signal }).catch(() => undefined) ?? own;
    if (![own, real].some((each) => isWithin(each, path) || isWithin(path, each))) continue;
    const what = deletes ? "nothing is deleted there" : "that needs the role admin";
    throw new HostError(`${path} holds files of the daemon: ${what}`);
  }
  const table = deletes ? await host.kernelText("/proc/self/mountinfo", { signal }) : "";
  if (table === undefined) {
    throw new HostError("cannot read the mount points: /proc is not mounted");
  }
  const mountPoints = parseMounts(table).filter(({ mountPoint }) => isWithin(mountPoint, path))
    .map(({ mountPoint }) => mountPoint.slice(path.length + 1));
  return { path, list, exclude, deletes, owner, keepsTop: isSystemFolder(path), mountPoints };
}
