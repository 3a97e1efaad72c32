/**
 * Examines files through helper processes: for paths under /proc, /sys and /dev, which
 * Deno refuses to programs without `--allow-all`, and for file systems that may hang, since a
 * process can be killed and a thread cannot. A path through /proc/self refers to the helper.
 * @module
 */
import { DeniedError } from "../../errors.ts";
import type { FileStatus, FileSystem } from "../../platform/host.ts";
import { fileStatusOf } from "./file_status.ts";
import { type HelperOptions, runHelper } from "./helper.ts";

/** Maximum length of a path that a helper prints; Linux has a maximum of 4 KiB (`PATH_MAX`). */
const PRINTED_PATH_MAX_BYTES = 64 * 1024;

/** Exit code of the scripts if the file does not exist; no shell uses it itself. */
const MISSING = 13;

/**
 * The end of a script that has not found its file. It reports the path as missing only if the nearest
 * existing parent can be searched. Otherwise the answer is unknown. For a dangling link, it checks the
 * target.
 */
const MISSING_SCRIPT = `
  path=$GOSSIPCHECK_PATH
  [ ! -e "$path" ] || exit 14
  if [ -L "$path" ]; then path=$(readlink -f -- "$path") || exit 14; fi
  until [ -e "\${path:-/}" ]; do path=\${path%/*}; done
  [ ! -d "\${path:-/}" ] || [ -x "\${path:-/}" ] && exit ${MISSING}
  exit 14
`;

/** Prints mode (hexadecimal), user, group, size, time, device, inode and links, then the target of a link. */
const STATUS_SCRIPT = `
  stat $GOSSIPCHECK_FOLLOW -c "%f %u %g %s %Y %d %i %h" -- "$GOSSIPCHECK_PATH" && {
    [ -n "$GOSSIPCHECK_FOLLOW" ] || [ ! -L "$GOSSIPCHECK_PATH" ] || readlink -- "$GOSSIPCHECK_PATH"
    exit 0
  }
  ${MISSING_SCRIPT}
`;

/**
 * Prints the size of a block, the blocks (all, free, available), the inodes (all, free), then what
 * `df` says, whose last column is the mount point.
 */
const FILE_SYSTEM_SCRIPT = `
  stat -f -c "%S %b %f %a %c %d" -- "$GOSSIPCHECK_PATH" && df -P -- "$GOSSIPCHECK_PATH" && exit 0
  ${MISSING_SCRIPT}
`;

/** Prints the type of the file system, in hexadecimal digits. */
const FILE_SYSTEM_TYPE_SCRIPT = 'stat -f -c %t -- "$GOSSIPCHECK_PATH"';

/**
 * File systems on disks of this host and in its memory, by their magic numbers (statfs(2)): ext4, XFS,
 * Btrfs, tmpfs, overlayfs, ZFS, F2FS.
 */
const LOCAL: ReadonlySet<string> = new Set(
  "ef53 58465342 9123683e 1021994 794c7630 2fc12fc1 f2f52010".split(" "),
);

/** Prints the real path. */
const REAL_PATH_SCRIPT = `
  [ -e "$GOSSIPCHECK_PATH" ] && readlink -f -- "$GOSSIPCHECK_PATH" && exit 0
  ${MISSING_SCRIPT}
`;

/**
 * Files under /proc and /sys that must not be read: they never end, reading consumes their data, or they are
 * memory.
 */
const NO_TEXT =
  /^\/proc\/(kmsg|kcore|kpage\w+|(\d+|self|thread-self)(\/task\/\d+)?\/(mem|pagemap))$|\/trace_pipe(_raw)?$/;

/** Whether Deno refuses a path, or what it leads to, in spite of `--allow-read`. */
export function isGuardedPath(path: string): boolean {
  return /^\/(proc|sys|dev)(\/|$)/.test(path);
}

/** Whether a real path is one of the kernel's files that look regular, but cannot be read as text. */
export function isNoText(path: string): boolean {
  return NO_TEXT.test(path);
}

/** The status of the file at an absolute path; `undefined` if it does not exist. */
export async function fileStatusThroughHelper(
  path: string,
  signal: AbortSignal,
  follow: boolean,
): Promise<FileStatus | undefined> {
  const options = helperOptions(path, signal, ["stat", "readlink"]);
  const variables = { ...options.variables, GOSSIPCHECK_FOLLOW: follow ? "-L" : "" };
  const { code, stdout } = await runHelper(STATUS_SCRIPT, { ...options, variables });
  if (code === MISSING) return undefined;
  const [, mode, userId, groupId, size, seconds, dev, ino, nlink, target] =
    new TextDecoder().decode(stdout).match(
      /^([0-9a-f]+) (\d+) (\d+) (\d+) (-?\d+) (\d+) (\d+) (\d+)\n(?:(.*)\n)?$/s,
    ) ?? [];
  if (code !== 0 || mode === undefined) throw new DeniedError(path);
  return fileStatusOf({
    mode: parseInt(mode, 16),
    uid: Number(userId),
    gid: Number(groupId),
    size: Number(size),
    mtime: new Date(Number(seconds) * 1_000),
    dev: Number(dev),
    ino: Number(ino),
    nlink: Number(nlink),
  }, target);
}

/** The file system of the file at an absolute path; `undefined` if it does not exist. */
export async function fileSystemThroughHelper(
  path: string,
  signal: AbortSignal,
): Promise<FileSystem | undefined> {
  const { code, stdout } = await runHelper(
    FILE_SYSTEM_SCRIPT,
    helperOptions(path, signal, ["stat", "df", "readlink"]),
  );
  if (code === MISSING) return undefined;
  const text = new TextDecoder().decode(stdout);
  const numbers = text.match(/^(\d+) (\d+) (\d+) (\d+) (\d+) (\d+)\n/)?.slice(1).map(Number);
  const mountPoint = text.match(/ (?:\d+%|-) +(\/.*)\n$/s)?.[1];
  if (code !== 0 || numbers === undefined || mountPoint === undefined) throw new DeniedError(path);
  const [blockBytes = 0, total = 0, free = 0, available = 0, totalInodes = 0, freeInodes = 0] =
    numbers;
  return {
    mountPoint,
    totalBytes: total * blockBytes,
    freeBytes: free * blockBytes,
    availableBytes: available * blockBytes,
    totalInodes,
    freeInodes,
  };
}

/** Whether the file at an absolute path is on a disk of this host, or in its memory. */
export async function isLocalThroughHelper(path: string, signal: AbortSignal): Promise<boolean> {
  const { code, stdout } = await runHelper(
    FILE_SYSTEM_TYPE_SCRIPT,
    helperOptions(path, signal, []),
  );
  return code === 0 && LOCAL.has(new TextDecoder().decode(stdout).trim());
}

/** The real path of an absolute path; `undefined` if it does not exist. */
export async function realPathThroughHelper(
  path: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { code, stdout } = await runHelper(
    REAL_PATH_SCRIPT,
    helperOptions(path, signal, ["readlink"]),
  );
  if (code === 0) return new TextDecoder().decode(stdout).replace(/\n$/, "");
  if (code === MISSING) return undefined;
  throw new DeniedError(path);
}

function helperOptions(
  path: string,
  signal: AbortSignal,
  programs: readonly string[],
): HelperOptions {
  return {
    programs,
    variables: { GOSSIPCHECK_PATH: path },
    outputLimitBytes: PRINTED_PATH_MAX_BYTES,
    signal,
  };
}
