/**
 * Compares /etc/fstab with the wanted entry of a mount or of swap, and plans its change.
 * @module
 */
import { Buffer } from "node:buffer";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { quote } from "../../../base/quote.ts";
import type { ProbeContext } from "../../check_type.ts";
import { sha256Of } from "../../probes/command_input.ts";
import { smallFile } from "../../probes/small_file.ts";
import { type Operation, RepairRefusal } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { RELOAD_UNITS } from "../../repairs/unit_reload.ts";
import { FSTAB, type FstabEntry, type FstabLine, withEntry } from "./fstab.ts";

/** The raw bytes of /etc/fstab as a Latin-1 string; undefined if the file does not exist. */
export async function readFstab(context: ProbeContext): Promise<string | undefined> {
  return await context.host.fileStatus(FSTAB, context) &&
    decodeLatin1(await smallFile(FSTAB, context));
}

/** How the present lines differ from the one wanted entry; undefined if they do not. */
export function describeEntries(
  lines: readonly FstabLine[],
  entry: FstabEntry | undefined,
): string | undefined {
  const [present] = lines;
  if (present === undefined || entry === undefined) return `${FSTAB} has no entry for it`;
  if (lines.length > 1) return `${FSTAB} has ${lines.length} entries for it`;
  const differing = (["source", "filesystem", "options"] as const)
    .filter((field) => String(present[field]) !== String(entry[field]));
  if (differing.length > 0) return `its entry in ${FSTAB} differs in ${differing.join(" and ")}`;
  return present.fault && describeFault(present);
}

/** Says that `mount -a` ignores a line. */
export function describeFault({ index }: FstabLine): string {
  return `mount ignores line ${index + 1} of ${FSTAB}, which is malformed`;
}

/** Raises `RepairRefusal` if the first line is malformed in a way that cannot be corrected safely. */
export function requireReadable([present]: readonly FstabLine[]): void {
  if (present?.fault !== "unreadable") return;
  throw new RepairRefusal(`${describeFault(present)}; expected two numbers after its options`);
}

/** Replaces the present lines by an entry, or removes them. */
export function planEntry(
  entry: FstabEntry | undefined,
  { path, subject = path, fstab, lines }: {
    readonly path: string;
    readonly subject?: string;
    readonly fstab: string | undefined;
    readonly lines: readonly FstabLine[];
  },
): Operation[] {
  const toBytes = (text: string) => Buffer.from(text, "latin1");
  const changes = entry ? listChanges(lines, entry).join("; ") : "";
  const text = withEntry(fstab ?? "", { path, replaced: lines }, entry);
  return [
    {
      kind: "write",
      ...entry
        ? wording("keep", `${subject} in ${FSTAB}${changes && ` (${changes})`}`)
        : wording("remove", `${subject} from ${FSTAB}`),
      path: FSTAB,
      follow: true,
      content: { base64: toBytes(text).toString("base64") },
      edited: fstab === undefined ? undefined : sha256Of(toBytes(fstab)),
    },
    // systemd generates mount units from /etc/fstab, so it must read the file again.
    RELOAD_UNITS,
  ];
}

/** Describes the changes to the existing entries, such as `drops noauto`. */
function listChanges([present, ...further]: readonly FstabLine[], entry: FstabEntry): string[] {
  if (present === undefined) return [];
  const only = (verb: string, some: FstabEntry, other: FstabEntry) => {
    const options = some.options.filter((each) => !other.options.includes(each));
    return options.length === 0 ? [] : [`${verb} ${options.join()}`];
  };
  return [
    ...present.fault ? [`corrects the syntax of line ${present.index + 1}`] : [],
    ...(["source", "filesystem"] as const).filter((field) => present[field] !== entry[field])
      .map((field) => `${field} ${present[field]} -> ${entry[field]}`),
    ...only("adds", entry, present),
    ...only("drops", present, entry),
    ...further.map(({ source, filesystem, options }) =>
      `drops the further entry ${quote(`${source} ${filesystem} ${options.join()}`)}`
    ),
  ];
}
