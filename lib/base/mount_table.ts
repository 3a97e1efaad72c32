/**
 * The mount table of Linux, `/proc/PID/mountinfo` (proc_pid_mountinfo(5)).
 * @module
 */
import { keepingLastResult } from "./last_result.ts";
import { isWithin } from "./paths.ts";

/** One mount. */
export interface Mount {
  readonly id: string;
  /** The mount that this one is attached to. */
  readonly parentId: string;
  /** The major and minor number of its device, such as `8:1`. */
  readonly device: string;
  /** The folder of the file system that is mounted: `/`, unless it is a bound folder or a subvolume. */
  readonly root: string;
  readonly mountPoint: string;
  readonly filesystem: string;
  readonly source: string;
  /** The options of this mount. */
  readonly own: readonly string[];
  /** The options of its file system, which may be mounted elsewhere too. */
  readonly shared: readonly string[];
}

/** Parses the text of a mount table. */
export const parseMounts: (text: string) => readonly Mount[] = keepingLastResult((text) =>
  text.split("\n").flatMap((line) => {
    const fields = line.split(" ");
    const [id = "", parentId = "", device = "", root = "", mountPoint = "", own = ""] = fields;
    const separator = fields.indexOf("-", 6);
    if (separator === -1) return [];
    const [filesystem = "", source = "", shared = ""] = fields.slice(separator + 1);
    return [{
      id,
      parentId,
      device,
      root: unescaped(root),
      mountPoint: unescaped(mountPoint),
      filesystem: unescaped(filesystem),
      source: unescaped(source),
      own: optionsOf(own),
      shared: optionsOf(shared),
    }];
  })
);

/**
 * Finds the mount that contains the file at a real path. The table also lists hidden mounts, whose mount
 * point or one of its parents is covered by a later mount. These are skipped.
 */
export function mountHolding(mounts: readonly Mount[], path: string): Mount | undefined {
  const above = mounts.filter(({ mountPoint }) => isWithin(path, mountPoint));
  // Walk as the kernel does: among the mounts attached to the current one, enter the first that the path
  // reaches.
  const first = (some: readonly Mount[]) =>
    some.toSorted((a, b) => b.mountPoint.length - a.mountPoint.length).at(-1);
  let current = first(above.filter((mount) => !above.some((other) => isOn(mount, other))));
  while (current !== undefined) {
    const parent = current;
    // Mounting something on `/` does not change the root directory of a running process.
    const next = first(above.filter((mount) => isOn(mount, parent) && mount.mountPoint !== "/"));
    if (next === undefined) break;
    current = next;
  }
  return current;
}

/**
 * The effective options, as `mount` shows them. A mount is writable only if both it and its file system are.
 */
export function optionsInForce({ own, shared }: Mount): string[] {
  const all = new Set([...own, ...shared]);
  if (all.has("ro")) all.delete("rw");
  return [...all];
}

function isOn(mount: Mount, parent: Mount): boolean {
  return mount !== parent && mount.parentId === parent.id;
}

/** Splits at commas, other than those in the quotes of an SELinux context. */
export function optionsOf(text: string): string[] {
  return text.match(/(?:"[^"]*"|[^,])+/g)?.map(unescaped) ?? [];
}

/** Decodes the octal escapes in which the kernel writes white space and backslashes (fstab(5)). */
export function unescaped(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, digits) => String.fromCharCode(parseInt(digits, 8)));
}
