/**
 * Examines and reads files with blocking calls, which cost a tenth of those under the stall guard. Only `gcheck`
 * uses it, since a daemon must never block.
 *
 * Invariants:
 * - It touches only file systems in memory, and the local one that is mounted on `/`. If that one hangs, no helper
 *   process could start either.
 * - It resolves links itself, one name at a time, and stops before any other mount point.
 * - It reports no errors. A question that it does not answer goes to the stall guard.
 * - It remembers the mounts and the real paths of folders for a second at most. A command may change them, so it
 *   answers nothing once one has started.
 * @module
 */
import { closeSync, constants, openSync, readSync } from "node:fs";
import { type Mount, parseMounts } from "../../mount_table.ts";
import type { FileStatus } from "../../platform/host.ts";
import { fileStatusOf, isMissingFile } from "./file_status.ts";
import { runHelperSync } from "./helper.ts";
import type { PathAnswer } from "./path_answers.ts";

const LOCAL_TYPES: readonly string[] = ["ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "overlay"];
/** Time after which the mount table is read again. */
const MOUNTS_MAX_AGE_MS = 1_000;
/** A longer chain of links is left to the kernel, which reports a loop. */
const LINKS_MAX = 8;
/** Neither a FIFO nor the holder of a lease makes such an open wait. */
const WITHOUT_WAIT = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW;
/** An empty name, `.` or `..` in a path. */
const SPECIAL_NAME = /\/\.{0,2}(?:\/|$)/;

/** A file, and its path without links in its folders. */
export interface NearbyFile {
  readonly path: string;
  readonly status: FileStatus;
}

/** The files of this host that can be read without a timeout. */
export class NearbyFiles {
  /** The mount points that must not be touched; `undefined` if nothing may be. */
  #barred: ReadonlySet<string> | undefined;
  /** The real path of each folder, by its path. The root is the empty string. */
  readonly #folders = new Map<string, string>();
  #expiresMs = -Infinity;

  /** Leaves all further questions unanswered. To be called before a command starts. */
  stop(): void {
    this.#barred = undefined;
    this.#expiresMs = Infinity;
  }

  /** Looks up an absolute path. The answer has no value if the path does not exist. */
  find(path: string, { follow = true } = {}): PathAnswer<NearbyFile> | undefined {
    if (performance.now() > this.#expiresMs) this.#readMounts();
    try {
      const value = this.#barred && this.#walk(path, follow ? LINKS_MAX : undefined);
      return value && { value };
    } catch (error) {
      return isMissingFile(error) ? {} : undefined;
    }
  }

  /** The content of a regular file; `undefined` if it cannot be read at once, or has another size by now. */
  read({ path, status: { sizeBytes } }: NearbyFile): Uint8Array | undefined {
    let file: number | undefined;
    try {
      file = openSync(path, WITHOUT_WAIT);
      const content = new Uint8Array(sizeBytes + 1);
      const count = readSync(file, content, 0, content.length, null);
      return count === sizeBytes ? content.subarray(0, count) : undefined;
    } catch {
      return undefined;
    } finally {
      if (file !== undefined) closeSync(file);
    }
  }

  /** Without `linksLeft`, the last name is not followed. Raises the errors of Deno. */
  #walk(path: string, linksLeft: number | undefined): NearbyFile | undefined {
    if (!path.startsWith("/") || SPECIAL_NAME.test(path)) return undefined;
    const slash = path.lastIndexOf("/");
    const folder = this.#enter(path.slice(0, slash), linksLeft ?? LINKS_MAX);
    if (folder === undefined) return undefined;
    const real = folder + path.slice(slash);
    if (this.#barred!.has(real)) return undefined;
    const info = Deno.lstatSync(real);
    const target = info.isSymlink ? Deno.readLinkSync(real) : undefined;
    if (target === undefined || linksLeft === undefined) {
      return { path: real, status: fileStatusOf(info, target) };
    }
    // The kernel may refuse to follow a link of another user (`fs.protected_symlinks`).
    if (linksLeft === 0 || info.uid !== 0) return undefined;
    return this.#walk(joinTarget(folder, target), linksLeft - 1);
  }

  /** The real path of a folder. */
  #enter(path: string, linksLeft: number): string | undefined {
    const known = this.#folders.get(path);
    if (known !== undefined) return known;
    const found = this.#walk(path, linksLeft);
    if (found?.status.type !== "directory") return undefined;
    this.#folders.set(path, found.path);
    return found.path;
  }

  #readMounts(): void {
    const mounts = parseMounts(runHelperSync("exec cat /proc/self/mountinfo", []) ?? "");
    this.#barred = listBarredMounts(mounts);
    this.#folders.clear();
    this.#folders.set("", "");
    this.#expiresMs = performance.now() + MOUNTS_MAX_AGE_MS;
  }
}

/** The mount points of all file systems that may hang; `undefined` if `/` is one of them. */
function listBarredMounts(mounts: readonly Mount[]): ReadonlySet<string> | undefined {
  const root = mounts.find(({ mountPoint }) => mountPoint === "/");
  const isNearby = ({ filesystem, device }: Mount) =>
    filesystem === "tmpfs" || (device === root?.device && LOCAL_TYPES.includes(filesystem));
  const barred = new Set(mounts.filter((it) => !isNearby(it)).map((it) => it.mountPoint));
  return root === undefined || barred.has("/") ? undefined : barred;
}

/** The path that a link in a real folder leads to. Only a leading `..` can be resolved without a lookup. */
function joinTarget(folder: string, target: string): string {
  if (target.startsWith("/")) return target;
  if (!target.startsWith("../")) return `${folder}/${target}`;
  return joinTarget(
    folder.slice(0, Math.max(0, folder.lastIndexOf("/"))),
    target.replace(/^\.\.\/+/, ""),
  );
}
