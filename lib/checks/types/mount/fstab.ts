/**
 * The entries of /etc/fstab (fstab(5)), and the options of mounts.
 * @module
 */
import { Buffer } from "node:buffer";
import { resolve } from "@std/path";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { type Mount, optionsInForce, optionsOf, unescaped } from "../../../base/mount_table.ts";

/** The file that says what a boot mounts. */
export const FSTAB = "/etc/fstab";

/** The generic flags that the mount table shows, each with the option that turns it off. */
const FLAGS: Readonly<Record<string, string>> = {
  ro: "rw",
  nosuid: "suid",
  nodev: "dev",
  noexec: "exec",
  sync: "async",
  nodiratime: "diratime",
  nosymfollow: "symfollow",
};
const ACCESS_TIMES = ["noatime", "relatime", "strictatime"];
const NOT_FOR_KERNEL = /^(?:defaults|auto|nofail|_netdev|r?bind|(?:no)?users?|comment=.*|[xX]-.*)$/;
/** The options that `mount` accepts for a bind mount, besides `FLAGS`. It silently ignores all others. */
const FOR_BIND =
  /^(?:(?:no)?(?:atime|relatime|strictatime|owner|group)|r?(?:private|shared|slave|unbindable))$/;
/** The options with which `mount` itself adds flags such as `nosuid`. */
const BRINGS_FLAGS = /^(?:users?|owner|group)$/;
const NEVER_WRITABLE = ["iso9660", "udf", "squashfs", "erofs", "cramfs"];
/** The options whose values the mount table shows as they were given. */
const VERBATIM = ["errors", "data", "commit"];
/** The file system options that can be copied from the mount table into an fstab entry. */
const LASTING =
  /^(?:size|nr_inodes|(?:ptmx)?mode|[ug]id|hidepid|subvol|compress(?:-force)?|discard|errors|data|commit|(?:usr|grp|prj)quota|(?:fs|def|root)?context|vers|sec)(?:=|$)/;
const PAGE_SIZES = [4096, 16384, 65536];

/** What is mounted at a path. */
export interface FstabEntry {
  readonly source: string;
  readonly filesystem: string;
  readonly options: readonly string[];
}

/** A line of /etc/fstab with its entry. */
export interface FstabLine extends FstabEntry {
  /** Its position in the file, from 0. */
  readonly index: number;
  /** Its mount point; undefined for swap. */
  readonly path: string | undefined;
  /**
   * Present if libmount ignores the line. The line is `fixable` if its meaning is clear: its options have a
   * space next to a comma, or a comment stands in place of its numbers.
   */
  readonly fault: "fixable" | "unreadable" | undefined;
  /** The dump and fsck fields, if present. */
  readonly numbers: readonly string[];
}

/** Parses the lines that contain entries. `text` is the raw bytes as a Latin-1 string. */
export function listLines(text: string): FstabLine[] {
  return text.split("\n").flatMap((line, index) => readLine(line, index) ?? []);
}

/** The entries for a mount point. */
export function listEntries(text: string, path: string): FstabLine[] {
  return listLines(text).filter((line) => line.path === path);
}

/**
 * Replaces some lines of /etc/fstab with one entry, or removes them if `entry` is undefined. A replaced entry
 * keeps its position, its dump and fsck fields, and its comment.
 */
export function withEntry(
  text: string,
  { path, replaced }: { readonly path: string; readonly replaced: readonly FstabLine[] },
  entry: FstabEntry | undefined,
): string {
  const lines = text === "" ? [] : text.replace(/\n$/, "").split("\n");
  const removed = new Set(replaced.map(({ index }) => index));
  const kept = lines.filter((_, at) => !removed.has(at));
  if (entry !== undefined) {
    const fields = [entry.source, path, entry.filesystem, entry.options.join() || "defaults"]
      .map((field) =>
        field.replace(
          /[ \t\\]|^#/g,
          (each) => `\\${each.charCodeAt(0).toString(8).padStart(3, "0")}`,
        )
      );
    const [present] = replaced;
    const rest = present ? readRest(lines[present.index]!, present) : `0 ${chooseFsckPass(entry)}`;
    // `mount -a` mounts in file order, so a new entry goes before any mount point below it.
    const below = listLines(kept.join("\n")).find((line) => line.path?.startsWith(`${path}/`));
    const place = (present ?? below)?.index ?? kept.length;
    kept.splice(place, 0, `${decodeLatin1(Buffer.from(fields.join(" ")))} ${rest}`);
  }
  return kept.map((line) => `${line}\n`).join("");
}

/** The options of a mount that a new entry must have, or the next boot would lose them. */
export function listLastingOptions({ own, shared }: Mount, { isBound = false }): string[] {
  return [
    ...own.filter((each) => Object.hasOwn(FLAGS, each) || each === "noatime"),
    ...isBound ? [] : shared.filter((each) => LASTING.test(each)),
  ];
}

/** Finds an option that names a different Btrfs subvolume than the mounted one. A remount would ignore it. */
export function findOtherSubvolume(options: readonly string[], mount: Mount): string | undefined {
  if (mount.filesystem !== "btrfs" || isBind(options)) return undefined;
  const plain = (option: string) => option.replace(/=\/*(.*?)\/*$/, "=$1").replace(/id=0$/, "id=5");
  const shown = mount.shared.map(plain);
  return options.find((each) => /^subvol(?:id)?=/.test(each) && !shown.includes(plain(each)));
}

/** Merges two lists of options. A wanted option replaces any present option that conflicts with it. */
export function mergeOptions(present: readonly string[], wanted: readonly string[]): string[] {
  const replaced = new Set(wanted.map(findKey));
  const kept = present.filter((each) => wanted.includes(each) || !replaced.has(findKey(each)));
  return [...new Set([...kept, ...wanted])];
}

/** The options that turn off the flags which `before` has and `after` does not mention. */
export function listResetOptions(before: readonly string[], after: readonly string[]): string[] {
  const mentioned = new Set(after.map(findKey));
  return before.filter((each) => !mentioned.has(findKey(each))).flatMap((each) =>
    each === "noatime" ? "relatime" : Object.hasOwn(FLAGS, each) ? FLAGS[each]! : []
  );
}

/** Expands `defaults`, leaving out the flags that the list itself sets or implies. */
export function listDefaults(options: readonly string[], { filesystem }: Mount): string[] {
  if (!options.includes("defaults") || isBind(options)) return [];
  const hasFlags = options.some((each) => BRINGS_FLAGS.test(each)) || filesystem.startsWith("fuse");
  return listResetOptions([
    ...NEVER_WRITABLE.includes(filesystem) ? [] : ["ro"],
    ...hasFlags ? [] : ["nosuid", "nodev", "noexec"],
  ], options);
}

/** Whether these are the options of a bind mount. */
export function isBind(options: readonly string[]): boolean {
  return options.includes("bind") || options.includes("rbind");
}

/** Whether an option means anything to a bind mount. */
export function isForBind(option: string): boolean {
  return !isForKernel(option) || FOR_BIND.test(option) ||
    Object.entries(FLAGS).flat().includes(option);
}

/** Whether an option is active. Undefined if the mount table may spell it differently, or not show it. */
export function isInForce(option: string, mount: Mount): boolean | undefined {
  const shown = optionsInForce(mount);
  if (shown.includes(option)) return true;
  if (option.includes("=")) return hasValue(option, mount);
  if (option === "strictatime") return !shown.some((each) => ACCESS_TIMES.includes(each));
  if (Object.hasOwn(FLAGS, option) || ACCESS_TIMES.includes(option)) return false;
  const flag = Object.keys(FLAGS).find((each) => FLAGS[each] === option);
  return flag === undefined ? undefined : !shown.includes(flag);
}

/** Whether an option is passed to the kernel, as opposed to being read only by `mount` or at boot. */
export function isForKernel(option: string): boolean {
  return !NOT_FOR_KERNEL.test(option);
}

function hasValue(option: string, { filesystem, shared }: Mount): boolean | undefined {
  const [key = "", value = ""] = option.split("=");
  const shown = shared.find((each) => each.startsWith(`${key}=`))?.slice(key.length + 1);
  if (VERBATIM.includes(key)) return shown === undefined ? undefined : false;
  const amount = readAmount(value);
  if (filesystem !== "tmpfs" || amount === undefined) return undefined;
  // The mount table omits the value only if it is the default, which depends on the host's memory.
  const found = readAmount(shown ?? "");
  if (key === "nr_inodes") return found === amount;
  if (key !== "size") return undefined;
  return PAGE_SIZES.some((page) => Math.ceil(amount / page) * page === found);
}

/** A number as tmpfs and XFS read it; undefined for a percentage. */
export function readAmount(text: string): number | undefined {
  const [, digits, unit = ""] = /^(0|[1-9]\d*)([kmgt])?$/.exec(text.toLowerCase()) ?? [];
  return digits === undefined ? undefined : Number(digits) * 1024 ** " kmgt".indexOf(unit);
}

/** Options with the same key exclude each other. */
function findKey(option: string): string {
  if (/^[xX]-/.test(option)) return option;
  if (ACCESS_TIMES.includes(option)) return "atime";
  return FLAGS[option] ?? option.replace(/^no|=.*/gs, "");
}

/** Parses a line as libmount does, which accepts only numbers in the two fields after the options. */
function readLine(line: string, index: number): FstabLine | undefined {
  const words: string[] = Buffer.from(line, "latin1").toString().match(/[^ \t\r]+/g) ?? [];
  const [source = "#", path = "", filesystem = "auto", firstOptions = "defaults", ...tail] = words;
  if (source.startsWith("#")) return undefined;
  let options = firstOptions;
  while (continuesOptions(options, tail[0])) options += tail.shift();
  const numbers = readNumbers(tail);
  const stray = numbers.length < 2 ? tail[numbers.length] : undefined;
  const isMalformed = options !== firstOptions || words.length < 3;
  return {
    index,
    source: unescaped(source),
    path: path.startsWith("/") ? resolve(unescaped(path)) : undefined,
    filesystem,
    options: optionsOf(options),
    numbers,
    fault: classifyFault(stray, isMalformed),
  };
}

/** Whether a word is a part of the options that a space beside a comma has split off. */
function continuesOptions(options: string, word = ""): boolean {
  const mayBeOption = /^[^#\d]/.test(word);
  const isAtComma = options.endsWith(",") || word.startsWith(",");
  return mayBeOption && isAtComma;
}

/** The fields for dump and fsck, up to the first word that is not a number. */
function readNumbers([dump = "", pass = ""]: readonly string[]): string[] {
  const isNumber = (word: string) => /^[+-]?\d+$/.test(word);
  if (!isNumber(dump)) return [];
  return isNumber(pass) ? [dump, pass] : [dump];
}

/** `stray` is a word in place of a number. `isMalformed`: the line has split options, or too few fields. */
function classifyFault(stray: string | undefined, isMalformed: boolean): FstabLine["fault"] {
  if (stray !== undefined) return stray.startsWith("#") ? "fixable" : "unreadable";
  return isMalformed ? "fixable" : undefined;
}

/** What follows the options of a line. */
function readRest(line: string, { fault, numbers: [dump = "0", pass = "0"] }: FstabLine): string {
  if (fault === undefined) return line.replace(/^[ \t]*(?:[^ \t]+[ \t]*){1,4}/, "") || "0 0";
  return `${dump} ${pass}${/[ \t]#.*/.exec(line)?.[0] ?? ""}`;
}

/** The fsck pass of a new entry: 2 for ext2 to ext4 on a device, otherwise 0. XFS and Btrfs need no fsck. */
function chooseFsckPass({ source, filesystem }: FstabEntry): number {
  return /^ext[234]$/.test(filesystem) && /^(?:\/dev\/|[A-Z]+=)/.test(source) ? 2 : 0;
}
