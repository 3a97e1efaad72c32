/**
 * What has changed on members: repairs with the files that they replaced, batches, and new versions.
 * @module
 */
import type { HistoryEventRecord } from "../../../status/records/fleet_records.ts";
import type { ReplacedFileRecord } from "../../api/types.ts";
import { eventLabel } from "./events.ts";

/** Equal changes on several members within this time of the first are one row. */
const TOGETHER_MS = 3_600_000;
/** The edits of a schedule that leave its checks as they are. */
const CONTROLS = ["paused", "resumed", "run"];

/** The same change on some members. A file without an event, as of a batch, is a row of its own. */
export interface ChangeRow {
  /** On the first member. */
  readonly at: string;
  readonly nodes: string[];
  readonly event?: HistoryEventRecord;
  readonly files: ReplacedFileRecord[];
}

/** Whether an event may have changed members: a repair, a batch, or a version of a schedule. */
function changesMembers({ event, subject, change = "" }: HistoryEventRecord): boolean {
  return event === "repair" || event === "batch" ||
    (subject === "schedule" && !CONTROLS.includes(change));
}

/** The changes among some events and files, both the oldest first, as rows with the newest first. */
export function listChanges(
  events: readonly HistoryEventRecord[],
  files: readonly ReplacedFileRecord[] = [],
): ChangeRow[] {
  const single = events.filter(changesMembers)
    .map((event): ChangeRow => ({ at: event.at, nodes: [event.node], event, files: [] }));
  const placeOf = ({ node, schedule, check }: HistoryEventRecord | ReplacedFileRecord) =>
    JSON.stringify([node, schedule, check]);
  const byPlace = Map.groupBy(single, ({ event }) => placeOf(event!));
  for (const file of files) {
    // A file is recorded before its repair starts, and the event when that has ended.
    const repair = byPlace.get(placeOf(file))?.find(({ at }) =>
      at >= file.at && Date.parse(at) - Date.parse(file.at) < TOGETHER_MS
    );
    if (repair) repair.files.push(file);
    else single.push({ at: file.at, nodes: [file.node], files: [file] });
  }
  return joinEqual(single.sort((a, b) => Date.parse(a.at) - Date.parse(b.at))).reverse();
}

function joinEqual(single: readonly ChangeRow[]): ChangeRow[] {
  const latest = new Map<string, { readonly row: ChangeRow; readonly nodes: Set<string> }>();
  return single.filter((row) => {
    const [key, node] = [describeChange(row), row.nodes[0]!];
    const same = latest.get(key);
    const isNew = same === undefined || same.nodes.has(node) ||
      Date.parse(row.at) - Date.parse(same.row.at) >= TOGETHER_MS;
    if (isNew) latest.set(key, { row, nodes: new Set([node]) });
    else {
      same.nodes.add(node);
      same.row.nodes.push(node);
    }
    return isNew;
  });
}

/** A text that is equal for the same change on two members. */
function describeChange({ event, files }: ChangeRow): string {
  const { schedule, check, batch, version, reason, action } = event ?? {};
  return JSON.stringify([
    event && eventLabel(event),
    [schedule, check, batch, version, reason, action?.output],
    files.map(({ at: _at, node: _node, ...file }) => file),
  ]);
}
