/**
 * What has changed on members: repairs with the files that they replaced, batches, and new versions.
 * @module
 */
import type {
  HistoryEventRecord,
  MemberStatusRecord,
  RepairRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { BatchRecord } from "../../../../model/views/records/json_types.ts";
import type { ReplacedFileRecord } from "../../api/types.ts";
import { batchState, type Labelled } from "./batches.ts";
import { eventLabel } from "./events.ts";
import { listOccurrence, type MemberOccurrence } from "./occurrences.ts";
import { describeRepair, groupsOf } from "./words.ts";

/** Equal changes on several members within this time of the first are one row. */
const TOGETHER_MS = 3_600_000;
/** The edits of a schedule that leave its checks as they are. */
const CONTROLS = ["paused", "resumed", "run"];

/**
 * The same change on one or more members. A replaced file without a repair event, as from a batch, gets its
 * own row.
 */
export interface ChangeRow {
  /** The time of the change on the first member. */
  readonly at: string;
  /** The change on each member. */
  readonly occurrences: MemberOccurrence[];
  readonly event?: HistoryEventRecord;
  readonly files: ReplacedFileRecord[];
}

/** Whether an event may have changed members: a repair, a batch, or a version of a schedule. */
function changesMembers({ event, subject, change = "" }: HistoryEventRecord): boolean {
  return event === "repair" || event === "batch" ||
    (subject === "schedule" && !CONTROLS.includes(change));
}

/** Whether an event is a plain command such as `uptime`, which may or may not have changed anything. */
export function isPlainCommand(
  { event, change, repaired, causes, subcommand }: HistoryEventRecord,
): boolean {
  return event === "batch" && change === "run" && !repaired && !causes &&
    subcommand !== "copy";
}

/** One entry among the latest changes: a batch, or the same repair on some members. */
export type LatestChange =
  & Labelled
  & { readonly at: string }
  & (
    | { readonly batch: BatchRecord }
    | {
      readonly repair: RepairRecord;
      readonly text: string;
      readonly occurrences: readonly MemberOccurrence[];
    }
  );

/** The running repairs, followed by the repairs and batches that have changed something, newest first. */
export function listLatestChanges(
  members: readonly MemberStatusRecord[],
  batches: readonly BatchRecord[],
  sinceMs: number,
): LatestChange[] {
  const isRecent = (at: string) => Date.parse(at) > sinceMs;
  const single = members.flatMap(({ node, repairing, repairs, stale }) => [
    ...(stale ? [] : repairing).map((repair) => (
      { node, repair, tone: "busy" as const, label: "repairing" }
    )),
    ...repairs.filter(({ at }) => isRecent(at)).map((repair) => (
      { node, repair, ...eventLabel({ ...repair, node, event: "repair" }) }
    )),
  ]).sort((a, b) => Date.parse(b.repair.at) - Date.parse(a.repair.at));
  const repairs = groupsOf(
    single,
    ({ repair, label }) => [repair.schedule, repair.check, label, describeRepair(repair)],
  ).map((same) => {
    const [{ repair, tone, label }] = same;
    const occurrences = same.flatMap(({ node, repair }) => listOccurrence(node, repair.at));
    return { at: repair.at, tone, label, repair, text: describeRepair(repair), occurrences };
  });
  const sent = batches.filter(({ dry_run, counts, causes, issued_at }) =>
    !dry_run && (counts?.repaired || counts?.changes || causes) && isRecent(issued_at)
  ).map((batch) => ({ ...batchState(batch), at: batch.issued_at, batch }));
  return [...repairs, ...sent].sort((a, b) =>
    Number(b.tone === "busy") - Number(a.tone === "busy") || Date.parse(b.at) - Date.parse(a.at)
  );
}

/** Builds the rows of changes, newest first. `events` and `files` must be sorted oldest first. */
export function listChanges(
  events: readonly HistoryEventRecord[],
  files: readonly ReplacedFileRecord[] = [],
): ChangeRow[] {
  const single = events.filter(changesMembers)
    .map((event): ChangeRow => ({
      at: event.at,
      occurrences: listOccurrence(event.node, event.at),
      event,
      files: [],
    }));
  const keyOf = ({ node, schedule, check }: HistoryEventRecord | ReplacedFileRecord) =>
    JSON.stringify([node, schedule, check]);
  const byCheck = Map.groupBy(single, ({ event }) => keyOf(event!));
  for (const file of files) {
    // A file is recorded before its repair starts, and the event when that has ended.
    const repair = byCheck.get(keyOf(file))?.find(({ at }) =>
      at >= file.at && Date.parse(at) - Date.parse(file.at) < TOGETHER_MS
    );
    if (repair) repair.files.push(file);
    else {
      single.push({
        at: file.at,
        occurrences: listOccurrence(file.node, file.at),
        files: [file],
      });
    }
  }
  return joinEqual(single.sort((a, b) => Date.parse(a.at) - Date.parse(b.at))).reverse();
}

function joinEqual(single: readonly ChangeRow[]): ChangeRow[] {
  const latest = new Map<string, { readonly row: ChangeRow; readonly nodes: Set<string> }>();
  return single.filter((row) => {
    const key = describeChange(row);
    const { node } = row.occurrences[0]!;
    const same = latest.get(key);
    const isNew = same === undefined || same.nodes.has(node) ||
      Date.parse(row.at) - Date.parse(same.row.at) >= TOGETHER_MS;
    if (isNew) latest.set(key, { row, nodes: new Set([node]) });
    else {
      same.nodes.add(node);
      same.row.occurrences.push(...row.occurrences);
    }
    return isNew;
  });
}

/** A key that is equal for the same change on different members. */
function describeChange({ event, files }: ChangeRow): string {
  const { schedule, check, batch, version, reason, action } = event ?? {};
  return JSON.stringify([
    event && eventLabel(event),
    [schedule, check, batch, version, reason, action?.output],
    files.map(({ at: _at, node: _node, ...file }) => file),
  ]);
}
