/**
 * The mount units in /etc/systemd/system, which take precedence over /etc/fstab (systemd.mount(5)).
 * @module
 */
import { optionsOf } from "../../../base/mount_table.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import type { ProbeContext } from "../../check_type.ts";
import { smallFile } from "../../probes/small_file.ts";
import { type FstabEntry, isForKernel } from "./fstab.ts";

const FOLDER = "/etc/systemd/system";
const TARGETS = ["local-fs", "remote-fs", "multi-user"];

/** What an administrator has set for the unit of a mount point. */
export interface MountUnit {
  readonly name: string;
  readonly isMasked: boolean;
  readonly isEnabled: boolean;
  /** The last value of `What=` and `Options=`, each with its file. */
  readonly settings: ReadonlyMap<string, { readonly value: string; readonly file: string }>;
}

/** The name of the unit of a mount point, as `systemd-escape --path` gives it. */
export function nameMountUnit(path: string): string {
  const escape = (text: string) => encodeUtf8(text).toHex().replace(/../g, "\\x$&");
  const name = path.slice(1).replace(/^\.|[^\w:./]/gu, escape).replaceAll("/", "-");
  return `${name || "-"}.mount`;
}

/** Reads the unit of a mount point and its drop-ins. Rejects with `HostError`. */
export async function readMountUnit(path: string, context: ProbeContext): Promise<MountUnit> {
  const { host } = context;
  const name = nameMountUnit(path);
  const settings = new Map<string, { value: string; file: string }>();
  // systemd does not allow longer unit names, and the file system would reject them.
  if (name.length > 250) return { name, isMasked: false, isEnabled: false, settings };
  const own = `${FOLDER}/${name}`;
  const [status, dropIns = [], ...links] = await Promise.all([
    host.fileStatus(own, context),
    host.fileStatus(`${own}.d`, context).then((found) => found && host.list(`${own}.d`, context)),
    ...TARGETS.map((each) => host.fileStatus(`${FOLDER}/${each}.target.wants/${name}`, context)),
  ]);
  const files = [
    ...status?.type === "file" ? [own] : [],
    ...dropIns.filter((each) => each.endsWith(".conf")).sort().map((each) => `${own}.d/${each}`),
  ];
  for (const file of files) {
    if (file === own) settings.set("Options", { value: "", file });
    const text = new TextDecoder().decode(await smallFile(file, context));
    for (const [, key = "", value = ""] of text.matchAll(/^[ \t]*(What|Options)[ \t]*=(.*)/gm)) {
      settings.set(key, { value: value.trim(), file });
    }
  }
  const isMasked = status?.type === "character-device";
  return { name, isMasked, isEnabled: !isMasked && links.some(Boolean), settings };
}

/** Why a boot would not mount an entry with the wanted options; undefined if it would. */
export function describeOverride(
  unit: MountUnit | undefined,
  { source }: FstabEntry,
  wanted: readonly string[],
): string | undefined {
  if (unit === undefined) return undefined;
  if (unit.isMasked) return `${unit.name} is masked, so a boot does not mount it`;
  const what = unit.settings.get("What");
  if (what && asDevice(what.value) !== asDevice(source)) {
    return `${what.file} overrides its source at the next boot`;
  }
  const options = unit.settings.get("Options");
  const lost = options &&
    wanted.filter((each) => isForKernel(each) && !optionsOf(options.value).includes(each));
  return lost?.length ? `${options!.file} drops ${lost.join()} at the next boot` : undefined;
}

function asDevice(source: string): string {
  return source.replace(
    /^((?:PART)?(?:UUID|LABEL))="?(.*?)"?$/,
    (_, tag, value) => `/dev/disk/by-${tag.toLowerCase()}/${value}`,
  ).replace(/\/+$/, "");
}
