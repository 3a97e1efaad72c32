/**
 * The repair of `mount`: mounts the file system now, and writes its entry in /etc/fstab for the next boot.
 *
 * Invariants:
 * - It never formats a device.
 * - If a mount or remount is needed, /etc/fstab is written only after it has succeeded. So a repair does not
 *   add an entry that `mount` has just rejected.
 * - It never replaces one mount with another. It unmounts no system directory except /media, /mnt, /srv and
 *   /opt.
 * @module
 */
import { resolve } from "@std/path";
import { type Mount, optionsInForce } from "../../../base/mount_table.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { FieldValues } from "../../check_type.ts";
import { resolveDestination } from "../../repairs/places.ts";
import { type Operation, RepairRefusal, type RepairType } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { isSystemFolder } from "../../repairs/system_folders.ts";
import { textRule, unrepairable, valueProblems } from "../../repairs/wanted.ts";
import { describeEntries, planEntry, requireReadable } from "./entries.ts";
import {
  FSTAB,
  type FstabEntry,
  isBind,
  isForKernel,
  isInForce,
  listDefaults,
  listEntries,
  listLastingOptions,
  listResetOptions,
  mergeOptions,
} from "./fstab.ts";
import {
  describeIgnored,
  describeMount,
  describeOtherSubvolume,
  listMissingAtTop,
  mergeEntry,
  OF_TOP,
  readWanted,
  type SeenMount,
  type WantedMount,
} from "./state.ts";
import { isSwap, nameSwap, planSwap, type SeenSwap } from "./swap.ts";
import { describeOverride } from "./units.ts";
import { describeMissingOnXfs } from "./xfs.ts";

const OPTION = textRule(
  "",
  /^(?!(?:noauto|remount|move|x-systemd\.automount)$)(?:[^\s\p{Cc},"]|"[^\s\p{Cc}"]*")+$/u,
);
const LINE = /^[^\p{Cc}-]\P{Cc}*$/u;
const RULES = {
  path: textRule("a path without control characters", LINE),
  source: textRule('one source, such as "UUID=…" or "server:/export"', LINE),
  filesystem: textRule('one type, such as "ext4"', /^\w[\w.-]*$/),
  options: {
    expected: 'a list of single options that mount it at the boot, such as ["nodev", "nofail"]',
    accepts: (value: FieldValues[string]) => [value].flat().every(OPTION.accepts),
  },
};

/** With these, `mount` succeeds although the device or the server is missing. */
const HIDES_FAILURE = ["nofail", "bg"];

/** Runs `mount` without its hints, so that the last line is the error. */
const MOUNT = {
  name: "mount",
  text: `${TOOL_ENVIRONMENT}
said=$(mount "$@" 2>&1)
status=$?
[ -z "$said" ] || printf '%s\\n' "$said" | grep -vE "dmesg[(]1[)] may|[(]hint[)]|'systemctl daemon-reload'"
exit $status`,
};

/** Mounts again if necessary: older systemd unmounts a new device while its unit still names the old one. */
const MOUNT_AGAIN = {
  name: "mount-again",
  text: `${TOOL_ENVIRONMENT}; findmnt --mountpoint "$1" >/dev/null || exec mount --target "$1"`,
};

/** Succeeds if the daemon is in another mount namespace than the host. */
const HAS_PRIVATE_MOUNTS =
  `own=$(readlink /proc/self/ns/mnt) && first=$(readlink /proc/1/ns/mnt) && [ "$own" != "$first" ]`;

/** The state of a mount point, with the additional facts that only the repair needs. */
interface MountState extends SeenMount {
  /** Why the repair can do nothing. */
  readonly obstacle?: string | undefined;
  /** Whether the directory has files, which a mount would hide. */
  readonly hasFiles?: boolean;
}

/** The repair of `mount`. */
export const MOUNT_REPAIR: RepairType<MountState | SeenSwap> = {
  queue: "fstab",
  problems: (fields, given) => [
    ...valueProblems(fields, RULES),
    ...unrepairable(given, ["vfs_options", "fs_options", "usage"]),
    ...(fields.absent === true
      ? [...isSwap(fields) ? [] : ["source", "filesystem"], "options"]
      : [])
      .filter((field) => given.has(field))
      .map((field) => ({ field, message: 'does not limit what "absent" removes; leave it out' })),
  ],
  subject: (fields) => isSwap(fields) ? nameSwap(fields) : `mount ${fields.path}`,
  manages: () => undefined,
  async probe(fields, context) {
    if (isSwap(fields)) return context.seen as SeenSwap;
    const wanted = readWanted(fields);
    const seen = context.seen as SeenMount;
    if ((await context.host.inspect(HAS_PRIVATE_MOUNTS, context)).code === 0) {
      return {
        ...seen,
        obstacle:
          "the daemon has its own mount namespace, as with PrivateTmp=, so no other process would see the change",
      };
    }
    if (seen.mount !== undefined || wanted.absent) return seen;
    const { path } = await resolveDestination(wanted.path, context, { follow: true });
    if (path !== wanted.path) {
      return { ...seen, obstacle: `${wanted.path} leads to ${path}; name that path` };
    }
    const isDirectory = (await context.host.fileStatus(path, context))?.type === "directory";
    return { ...seen, hasFiles: isDirectory && !!(await context.host.list(path, context))?.length };
  },
  plan(fields, seen) {
    if ("active" in seen) return { operations: planSwap(fields, seen) };
    if (seen.obstacle !== undefined) throw new RepairRefusal(seen.obstacle);
    const wanted = readWanted(fields);
    return { operations: wanted.absent ? planUnmount(wanted, seen) : planMount(wanted, seen) };
  },
};

function planMount(wanted: WantedMount, seen: MountState): Operation[] {
  const { path } = wanted;
  const { mount, fstab } = seen;
  const entries = listEntries(fstab ?? "", path);
  requireReadable(entries);
  const entry = mergeEntry(wanted, entries.length > 0 ? entries : adoptMount(wanted, seen));
  if (entry === undefined) {
    throw new RepairRefusal(`${FSTAB} has no entry for ${path}; add "source"`);
  }
  if (entry.filesystem === "swap") {
    throw new RepairRefusal('swap has no mount point; write "path: none"');
  }
  const other = mount && seen.isOther
    ? `is ${describeMount(mount)}`
    : describeOtherSubvolume(entry, mount);
  if (other) {
    throw new RepairRefusal(`${path} ${other}, which a repair does not replace; unmount it`);
  }
  const override = describeOverride(seen.unit, entry, wanted.options);
  if (override !== undefined) throw new RepairRefusal(`${override}; change or remove that unit`);
  if (seen.hasFiles && entries.length === 0 && resolve("/", entry.source) !== path) {
    throw new RepairRefusal(`${path} has files, which the mount would hide; move them away`);
  }
  const ignored = describeIgnored(wanted, entries);
  if (ignored !== undefined) {
    throw new RepairRefusal(`${ignored}; it takes flags such as ro, nodev, nosuid and noexec`);
  }
  const late = listMissingAtTop(wanted.options, seen);
  if (late.length > 0) {
    throw new RepairRefusal(
      `a tmpfs takes ${late.join()} only when it is mounted; set it on ${path} with ` +
        "file_exists first, or unmount it",
    );
  }
  const isKept = describeEntries(entries, entry) === undefined;
  const keep = isKept ? [] : planEntry(entry, { path, fstab, lines: entries });
  if (mount !== undefined) {
    const operations = [...planRemount(wanted, entry, { mount, present: entries[0] }), ...keep];
    const waiting = operations.length === 0 && describeMissingOnXfs(wanted.options, mount);
    if (waiting) throw new RepairRefusal(`${path} ${waiting}`);
    return operations;
  }
  const { source, filesystem, options } = entry;
  const strict = options.filter((each) => !HIDES_FAILURE.includes(each));
  const given = isKept && strict.length === options.length
    ? []
    : ["-t", filesystem, "-o", strict.join() || "defaults", "--source", source];
  const isReplaced = entries.some((each) => each.source !== source);
  return [
    { kind: "directory", path, createsParents: true },
    {
      kind: "run",
      ...wording("mount", `${source} at ${path}`),
      script: MOUNT,
      command: [...given, "--target", path],
      provides: [{ kind: "tree", name: path }],
    },
    ...keep,
    ...isReplaced ? [{ kind: "run", script: MOUNT_AGAIN, command: [path] } as const] : [],
  ];
}

/** Builds an entry for a mount that /etc/fstab lacks, such as /dev/shm. Empty if nothing is mounted. */
function adoptMount({ source, filesystem, options }: WantedMount, seen: SeenMount): FstabEntry[] {
  const { mount } = seen;
  if (mount === undefined || source === undefined) return [];
  const isBound = isBind(options);
  const lasting = listLastingOptions(mount, { isBound });
  const foreign = listMissingAtTop(lasting, seen);
  // The mount table does not name the program of a FUSE mount.
  const type = isBound ? "none" : mount.filesystem.replace(/^fuseblk$/, "auto");
  const kept = lasting.filter((each) => !foreign.includes(each));
  return [{ source, filesystem: filesystem ?? type, options: kept }];
}

/**
 * Plans a remount. If the mount table cannot confirm an option, such as `size=10%`, the option counts as
 * active once /etc/fstab has it.
 */
function planRemount(
  { path, options }: WantedMount,
  entry: FstabEntry,
  { mount, present }: { readonly mount: Mount; readonly present: FstabEntry | undefined },
): Operation[] {
  const resets = listResetOptions(present?.options ?? [], entry.options);
  const changed = [...new Set([...resets, ...listDefaults(options, mount), ...options])]
    .filter((each) => isForKernel(each) && !(mount.filesystem === "tmpfs" && OF_TOP.test(each)))
    .filter((each) => !(isInForce(each, mount) ?? present?.options.includes(each)));
  if (changed.length === 0) return [];
  const flags = optionsInForce(mount).filter((each) => each === "ro" || mount.own.includes(each));
  const all = [
    "remount",
    ...isBind(entry.options) ? ["bind"] : [],
    ...mergeOptions(flags, changed),
  ];
  const command = ["-o", all.join(), "--source", entry.source, "--target", path];
  const words = wording("remount", `${path} with ${changed.join()}`);
  return [{ kind: "run", ...words, script: MOUNT, command }];
}

function planUnmount({ path }: WantedMount, seen: SeenMount): Operation[] {
  if (isSystemFolder(path) && !["/media", "/mnt", "/srv", "/opt"].includes(path)) {
    throw new RepairRefusal(`${path} is a system directory, which a repair does not unmount`);
  }
  if (seen.linked) throw new RepairRefusal(`${path} ${seen.linked}; name that path`);
  const unmount: Operation = {
    kind: "run",
    ...wording("unmount", path),
    command: ["umount", "--", path],
  };
  const { fstab, unit } = seen;
  const lines = listEntries(fstab ?? "", path);
  const disable = ({ name }: { readonly name: string }): Operation => ({
    kind: "run",
    ...wording("disable", name),
    command: ["systemctl", "--no-ask-password", "--quiet", "disable", "--", name],
  });
  return [
    ...seen.mount ? [unmount] : [],
    ...unit?.isEnabled ? [disable(unit)] : [],
    ...lines.length > 0 ? planEntry(undefined, { path, fstab, lines }) : [],
  ];
}
