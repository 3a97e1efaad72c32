/**
 * Selects the mounts of `disk` with `all`: the file systems on the disks of this host.
 * @module
 */
import { type Mount, mountHolding, optionsInForce } from "../../base/mount_table.ts";
import { isWithin } from "../../base/paths.ts";

/** Image file systems, which are always full. */
const IMAGES = /^(?:squashfs|erofs|iso9660|udf|cramfs|romfs|fuse\.(?:snapfuse|squashfuse))$/;
/** Types on disks whose source is not the path of a device. */
const POOLED = /^(?:zfs|btrfs|bcachefs|ubifs|jffs2|ext[234]|xfs|f2fs)$/;
/** Options of a mount that cannot be written. Recent kernels add the last two to ext4 after an error. */
const READ_ONLY = ["ro", "emergency_ro", "shutdown"];

/** A file system on a disk. */
export interface Disk {
  /** The disk's mount points that are not left out. The first one is the best name for the disk. */
  readonly mountPoints: readonly string[];
  /** Whether it can be written through any of its mounts. */
  readonly isWritable: boolean;
}

/**
 * Lists the file systems on disks that have a visible mount outside `except`. The root file system counts
 * regardless of its type, for the sake of containers. Read-only disks count only with `withReadOnly`.
 */
export function listDisks(
  mounts: readonly Mount[],
  { except, withReadOnly }: { readonly except: readonly string[]; readonly withReadOnly: boolean },
): Disk[] {
  const isExcepted = ({ mountPoint }: Mount) =>
    except.map((path) => path.replace(/\/+$/, ""))
      .some((path) => path === "" ? mountPoint === "/" : isWithin(mountPoint, path));
  const disks = mounts
    .filter((mount) =>
      isDisk(mount, withReadOnly) && mountHolding(mounts, mount.mountPoint) === mount
    )
    .sort((a, b) => rankOf(a) - rankOf(b) || a.mountPoint.length - b.mountPoint.length);
  // Bind mounts and subvolumes share the space of their device, so one stands for all.
  return [...Map.groupBy(disks, ({ source }) => source).values()].flatMap((all) => {
    const mountPoints = all.filter((mount) => !isExcepted(mount) && !isOfSandbox(mount, all))
      .map(({ mountPoint }) => mountPoint);
    return mountPoints.length === 0 ? [] : [{ mountPoints, isWritable: all.some(isWritableMount) }];
  }).sort((a, b) => a.mountPoints[0]! < b.mountPoints[0]! ? -1 : 1);
}

/** Whether files can be written through a mount. */
export function isWritableMount(mount: Mount): boolean {
  return !optionsInForce(mount).some((each) => READ_ONLY.includes(each));
}

/**
 * Whether a mount is a directory that is bind-mounted onto itself, or a unit's private /tmp. The daemon's
 * systemd sandbox creates these, so users cannot be expected to list them in `except`.
 */
function isOfSandbox(mount: Mount, all: readonly Mount[]): boolean {
  const parent = all.find(({ id }) => id === mount.parentId);
  if (parent === undefined || parent === mount) return false;
  const covered = `${parent.root}/${mount.mountPoint.slice(parent.mountPoint.length)}`;
  return mount.root.replace(/\/systemd-private-[^/]+\/tmp$/, "") === covered.replace(/\/+/g, "/");
}

/**
 * Ranks the mounts of a disk as its name: first `/`, then a mount of the whole file system, then bind mounts.
 */
function rankOf({ mountPoint, root }: Mount): number {
  return mountPoint === "/" ? 0 : root === "/" ? 1 : 2;
}

function isDisk(
  { mountPoint, filesystem, source, own, shared }: Mount,
  withReadOnly: boolean,
): boolean {
  // A deliberate read-only mount has `ro` twice. An error sets it only on the file system, and a unit's
  // sandbox sets it only on the mount.
  const isMountedReadOnly = own.includes("ro") && shared.includes("ro");
  if (IMAGES.test(filesystem)) return false;
  if (mountPoint === "/") return !isMountedReadOnly || filesystem !== "overlay";
  if (isMountedReadOnly && !withReadOnly) return false;
  return source.startsWith("/dev/") || POOLED.test(filesystem);
}
