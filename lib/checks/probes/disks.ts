/**
 * Selects the mounts of `disk` with `all`: the file systems on the disks of this host.
 * @module
 */
import { type Mount, mountHolding } from "../../base/mount_table.ts";
import { isWithin } from "../../base/paths.ts";

/** Types that are always full. */
const IMAGES = /^(?:squashfs|erofs|iso9660|udf|cramfs|romfs|fuse\.(?:snapfuse|squashfuse))$/;
/** Types on disks whose source is not the path of a device. */
const POOLED = /^(?:zfs|btrfs|bcachefs|ubifs|jffs2|ext[234]|xfs|f2fs)$/;

/**
 * One visible mount of each file system on a disk, but for those at or below a path of `except`. The
 * root counts whatever its type, as in a container. Read-only disks count only with `withReadOnly`.
 */
export function listDisks(
  mounts: readonly Mount[],
  { except, withReadOnly }: { readonly except: readonly string[]; readonly withReadOnly: boolean },
): Mount[] {
  const isExcepted = ({ mountPoint }: Mount) =>
    except.map((path) => path.replace(/\/+$/, ""))
      .some((path) => path === "" ? mountPoint === "/" : isWithin(mountPoint, path));
  const disks = mounts
    .filter((mount) =>
      isDisk(mount, withReadOnly) && mountHolding(mounts, mount.mountPoint) === mount
    )
    .sort((a, b) => rankOf(a) - rankOf(b) || a.mountPoint.length - b.mountPoint.length);
  // Leaving out a bound folder, or a second mount of the root, must not hide the whole disk.
  const isSameMount = (first: Mount, other: Mount) =>
    first.mountPoint === "/" ? other === first : other.root === first.root;
  // Bind mounts and subvolumes share the space of their device, so the first stands for all.
  return [...Map.groupBy(disks, ({ source }) => source).values()]
    .filter((all) => !all.some((mount) => isSameMount(all[0]!, mount) && isExcepted(mount)))
    .map(([first]) => first!)
    .sort((a, b) => a.mountPoint < b.mountPoint ? -1 : 1);
}

/** Which mount names a disk: the root of the host, else one of the whole file system. */
function rankOf({ mountPoint, root }: Mount): number {
  return mountPoint === "/" ? 0 : root === "/" ? 1 : 2;
}

function isDisk(
  { mountPoint, filesystem, source, own, shared }: Mount,
  withReadOnly: boolean,
): boolean {
  // After an error only the file system is read-only, and in the sandbox of a unit only the mount.
  const isMountedReadOnly = own.includes("ro") && shared.includes("ro");
  if (IMAGES.test(filesystem)) return false;
  if (mountPoint === "/") return !isMountedReadOnly || filesystem !== "overlay";
  if (isMountedReadOnly && !withReadOnly) return false;
  return source.startsWith("/dev/") || POOLED.test(filesystem);
}
