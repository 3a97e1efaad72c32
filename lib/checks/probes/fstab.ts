/**
 * The entries of /etc/fstab (fstab(5)), and the options of mounts.
 * @module
 */
import { Buffer } from "node:buffer";
import { resolve } from "@std/path";
import { type Mount, optionsInForce, optionsOf, unescaped } from "../../base/mount_table.ts";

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
/** Beside the flags above, what `mount` takes for a bind mount. It ignores all else without a word. */
const FOR_BIND =
  /^(?:(?:no)?(?:atime|relatime|strictatime|owner|group)|r?(?:private|shared|slave|unbindable))$/;
/** The options with which `mount` itself adds flags such as `nosuid`. */
const BRINGS_FLAGS = /^(?:users?|owner|group)$/;
const NEVER_WRITABLE = ["iso9660", "udf", "squashfs", "erofs", "cramfs"];
/** The options whose values the mount table shows as they were given. */
const VERBATIM = ["errors", "data", "commit"];
const PAGE_SIZES = [4096, 16384, 65536];

/** What is mounted at a path. */
export interface FstabEntry {
  readonly source: string;
  readonly filesystem: string;
  readonly options: readonly string[];
}

/** The entries for a mount point. `text` has one character for each byte. */
export function listEntries(text: string, path: string): FstabEntry[] {
  return text.split("\n").filter((line) => isEntryOf(line, path)).map((line) => {
    const [source = "", , filesystem = "auto", options = "defaults"] = splitFields(line);
    return { source: unescaped(source), filesystem, options: optionsOf(options) };
  });
}

/** The text with one entry for a mount point, or with none. An entry keeps its place, its numbers and its comment. */
export function withEntry(text: string, path: string, entry: FstabEntry | undefined): string {
  const lines = text === "" ? [] : text.replace(/\n$/, "").split("\n");
  const at = lines.findIndex((line) => isEntryOf(line, path));
  const kept = lines.filter((line) => !isEntryOf(line, path));
  if (entry !== undefined) {
    const fields = [entry.source, path, entry.filesystem, entry.options.join() || "defaults"]
      .map((field) =>
        field.replace(
          /[ \t\\]|^#/g,
          (each) => `\\${each.charCodeAt(0).toString(8).padStart(3, "0")}`,
        )
      );
    const rest = lines[at]?.replace(/^[ \t]*(?:[^ \t]+[ \t]*){1,4}/, "") || "0 0";
    // `mount -a` goes by the order of the file.
    const below = kept.findIndex((line) => findMountPoint(line)?.startsWith(`${path}/`));
    const place = [at, below, kept.length].find((index) => index >= 0)!;
    kept.splice(place, 0, `${Buffer.from(fields.join(" ")).toString("latin1")} ${rest}`);
  }
  return kept.map((line) => `${line}\n`).join("");
}

/** The present options without those that the wanted ones replace, and then the wanted ones that are missing. */
export function mergeOptions(present: readonly string[], wanted: readonly string[]): string[] {
  const replaced = new Set(wanted.map(findKey));
  const kept = present.filter((each) => wanted.includes(each) || !replaced.has(findKey(each)));
  return [...new Set([...kept, ...wanted])];
}

/** The options that turn off those flags of a list which a later list does not mention. */
export function listUndoing(before: readonly string[], after: readonly string[]): string[] {
  const mentioned = new Set(after.map(findKey));
  return before.filter((each) => !mentioned.has(findKey(each))).flatMap((each) =>
    each === "noatime" ? "relatime" : Object.hasOwn(FLAGS, each) ? FLAGS[each]! : []
  );
}

/** The options that `defaults` stands for, other than those which the list itself decides. */
export function listDefaults(options: readonly string[], { filesystem }: Mount): string[] {
  if (!options.includes("defaults") || isBind(options)) return [];
  const hasFlags = options.some((each) => BRINGS_FLAGS.test(each)) || filesystem.startsWith("fuse");
  return listUndoing([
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

/** Whether an option is in force; undefined if the mount table may spell it otherwise, or not show it. */
export function isInForce(option: string, mount: Mount): boolean | undefined {
  const shown = optionsInForce(mount);
  if (shown.includes(option)) return true;
  if (option.includes("=")) return hasValue(option, mount);
  if (option === "strictatime") return !shown.some((each) => ACCESS_TIMES.includes(each));
  if (Object.hasOwn(FLAGS, option) || ACCESS_TIMES.includes(option)) return false;
  const flag = Object.keys(FLAGS).find((each) => FLAGS[each] === option);
  return flag === undefined ? undefined : !shown.includes(flag);
}

/** Whether an option changes a mount, and is not only for `mount` or the boot. */
export function isForKernel(option: string): boolean {
  return !NOT_FOR_KERNEL.test(option);
}

function hasValue(option: string, { filesystem, shared }: Mount): boolean | undefined {
  const [key = "", value = ""] = option.split("=");
  const shown = shared.find((each) => each.startsWith(`${key}=`))?.slice(key.length + 1);
  if (VERBATIM.includes(key)) return shown === undefined ? undefined : false;
  const amount = readAmount(value);
  if (filesystem !== "tmpfs" || amount === undefined) return undefined;
  // The table leaves out only the default, which depends on the memory of the host.
  const found = readAmount(shown ?? "");
  if (key === "nr_inodes") return found === amount;
  if (key !== "size") return undefined;
  return PAGE_SIZES.some((page) => Math.ceil(amount / page) * page === found);
}

/** A number as tmpfs(5) reads it; undefined for a percentage. */
function readAmount(text: string): number | undefined {
  const [, digits, unit = ""] = /^(0|[1-9]\d*)([kmgt])?$/.exec(text.toLowerCase()) ?? [];
  return digits === undefined ? undefined : Number(digits) * 1024 ** " kmgt".indexOf(unit);
}

/** Options with the same key exclude each other. */
function findKey(option: string): string {
  if (/^[xX]-/.test(option)) return option;
  if (ACCESS_TIMES.includes(option)) return "atime";
  return FLAGS[option] ?? option.replace(/^no|=.*/gs, "");
}

function splitFields(line: string): string[] {
  return Buffer.from(line, "latin1").toString().match(/[^ \t\r]+/g) ?? [];
}

function findMountPoint(line: string): string | undefined {
  const [source = "#", path = ""] = splitFields(line);
  return source.startsWith("#") || !path.startsWith("/") ? undefined : resolve(unescaped(path));
}

function isEntryOf(line: string, path: string): boolean {
  return findMountPoint(line) === path;
}
