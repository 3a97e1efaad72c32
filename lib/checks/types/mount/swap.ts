/**
 * `mount` for swap: a device or a file that is active now, and in /etc/fstab for the next boot.
 * @module
 */
import { unescaped } from "../../../base/mount_table.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { FieldValues, ProbeContext, ProbeOutcome } from "../../check_type.ts";
import { outcomeOf } from "../../matching/observed.ts";
import { kernelText } from "../../probes/kernel_text.ts";
import { runScript } from "../../probes/programs.ts";
import { type Operation, RepairRefusal } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { wantedNames, wantedText } from "../../repairs/wanted.ts";
import { describeEntries, planEntry, readFstab, requireReadable } from "./entries.ts";
import { FSTAB, type FstabEntry, type FstabLine, listLines, mergeOptions } from "./fstab.ts";

/**
 * Prints the real path of each source, as /proc/swaps shows it, or the source itself if it cannot be
 * resolved.
 */
const RESOLVE = `${TOOL_ENVIRONMENT}
  for each; do
    case $each in /*) device=$each ;; *) device=$(findfs "$each" 2>/dev/null) ;; esac
    [ -n "$device" ] && readlink -e -- "$device" || printf '%s\\n' "$each"
  done`;

/** The swap space that a check refers to: its `source`, or all swap space if it has none. */
export interface SeenSwap {
  /** As in `SeenMount`. */
  readonly fstab: string | undefined;
  readonly lines: readonly FstabLine[];
  readonly active: readonly { readonly path: string; readonly priority: string }[];
}

/** Whether the check is for swap space, which has no mount point. */
export function isSwap({ path }: FieldValues): boolean {
  return path === "none" || path === "swap";
}

/** The subject of reasons. */
export function nameSwap({ source }: FieldValues): string {
  return source === undefined ? "swap" : `swap ${source}`;
}

/** Reads /etc/fstab only for a check with `repair`. Rejects with `HostError`. */
export async function probeSwap(fields: FieldValues, context: ProbeContext): Promise<SeenSwap> {
  const source = wantedText(fields.source);
  const fstab = fields.repair === true ? await readFstab(context) : undefined;
  const lines = listLines(fstab ?? "").filter(({ filesystem }) => filesystem === "swap");
  const active = (await kernelText("/proc/swaps", context)).split("\n").slice(1).filter(Boolean)
    .map((line) => line.trim().split(/\s+/))
    .map((words) => ({ path: unescaped(words[0]!), priority: words.at(-1)! }));
  if (source === undefined) return { fstab, lines, active };
  if (context.isConfined && source.startsWith("/")) await context.host.fileStatus(source, context);
  const { stdout } = await runScript(RESOLVE, [source, ...lines.map((it) => it.source)], context);
  const [device, ...devices] = stdout.split("\n");
  return {
    fstab,
    lines: lines.filter((_, at) => devices[at] === device),
    active: active.filter(({ path }) => path === device),
  };
}

/** The outcome of a check of swap. */
export function judgeSwap(fields: FieldValues, seen: SeenSwap): ProbeOutcome {
  const { lines, active } = seen;
  const differences = fields.absent === true
    ? [active.length > 0 && "is active", lines.length > 0 && `${FSTAB} has an entry for it`]
    : [
      active.length === 0 && "is not active",
      describePriority(fields, seen),
      fields.repair === true && describeEntries(lines, mergeEntry(fields, lines)),
    ];
  return outcomeOf(nameSwap(fields), differences.map((each) => each || undefined));
}

/**
 * Plans the repair of swap. It never runs `mkswap`, and writes the entry only after `swapon` has succeeded.
 */
export function planSwap(fields: FieldValues, seen: SeenSwap): Operation[] {
  const { lines, active, fstab } = seen;
  const place = { path: String(fields.path), subject: nameSwap(fields), fstab, lines };
  if (fields.absent === true) {
    const off = active.map(({ path }): Operation => ({
      kind: "run",
      ...wording("disable", `swap ${path}`),
      command: ["swapoff", "--", path],
    }));
    return [...off, ...lines.length > 0 ? planEntry(undefined, place) : []];
  }
  requireReadable(lines);
  const priority = describePriority(fields, seen);
  if (priority !== undefined) {
    throw new RepairRefusal(`${place.subject} ${priority}; turn it off with swapoff first`);
  }
  const entry = mergeEntry(fields, lines);
  // With nofail, swapon succeeds for a device that does not exist.
  const options = entry.options.filter((each) => each !== "nofail").join() || "defaults";
  const on: Operation = {
    kind: "run",
    ...wording("enable", place.subject),
    command: ["swapon", "-o", options, "--", String(fields.source)],
  };
  return [
    ...active.length > 0 ? [] : [on],
    ...describeEntries(lines, entry) === undefined ? [] : planEntry(entry, place),
  ];
}

/** The wanted fstab entry. An existing entry keeps its name for the device, such as a UUID. */
function mergeEntry(fields: FieldValues, [present]: readonly FstabLine[]): FstabEntry {
  const kept = present?.options.filter((each) => each !== "noauto") ?? [];
  const options = mergeOptions(kept, wantedNames(fields.options));
  return {
    source: present?.source ?? String(fields.source),
    filesystem: "swap",
    options: options.length > 0 ? options : ["defaults"],
  };
}

function describePriority({ options }: FieldValues, { active }: SeenSwap): string | undefined {
  const wanted = wantedNames(options).findLast((each) => each.startsWith("pri="))?.slice(4);
  const other = wanted && active.find(({ priority }) => Number(priority) !== Number(wanted));
  return other ? `has the priority ${other.priority}, expected ${wanted}` : undefined;
}
