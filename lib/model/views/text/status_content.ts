/**
 * Selects what `gcheck status` shows on a terminal. The contents of several clusters can be joined before
 * `status_screen.ts` lays them out.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { type CheckResult, isSuccess } from "../../check.ts";
import type { BatchReport } from "../batch_report.ts";
import { fleetReport } from "../fleet/fleet_report.ts";
import type { FleetStatus, MemberStatus, Repair } from "../fleet_model.ts";
import { describeMissingReceiver } from "../receiver_model.ts";
import { type MemberStatusRecord, memberStatusRecord } from "../records/fleet_records.ts";
import { type ScheduleRecord, scheduleRecord } from "../records/schedule_records.ts";
import { explainAction } from "./screen_rows.ts";
import { silenceNoteOnScreen } from "./silences.ts";
import { ageText, plannedText } from "./times.ts";
import { isWatched } from "../fleet/watched.ts";

/** Maximum number of drained members that are named in the suggested command. */
const DRAINED_MAX = 5;

/** What the text of a status is made from. */
export interface StatusContent {
  readonly report: BatchReport;
  readonly nodes: readonly MemberStatusRecord[];
  readonly schedules: readonly ScheduleRecord[];
  /** The failed members that have a schedule, with the time of the failure if the daemon reports it. */
  readonly down: readonly { readonly node: string; readonly sinceMs: number | undefined }[];
}

/** The content of a status at a Unix time. */
export function buildStatusContent(status: FleetStatus, nowMs: number): StatusContent {
  const plain = fleetReport(
    { ...status, members: status.members.map(withFailedRepairs) },
    {
      // A member sends no summary while its results are unchanged, so this age is not the time since it failed.
      lastKnown: (counts, timeMs) =>
        `last known: ${counts} (summary ${ageText(nowMs - timeMs)} old)`,
      future: (timeMs) => plannedText(timeMs, nowMs),
      silence: (silence) => silenceNoteOnScreen(silence, nowMs),
      omitsFailed: true,
    },
  );
  const notes = [
    ...plain.fleet!.notes,
    ...suggestDrainEnd(status.members),
    ...describeMissingReceiver(status.schedules),
  ];
  const report = { ...plain, fleet: { ...plain.fleet!, notes } };
  const nodes = status.members.map((each) =>
    memberStatusRecord(each, status.schedules, { passing: false })
  );
  const down = status.members.filter((each) => each.standing === "failed" && isWatched(each))
    .map(({ name, failedAtMs }) => ({ node: name, sinceMs: failedAtMs }));
  return { report, nodes, down, schedules: status.schedules.map(scheduleRecord) };
}

/** Adds the error of the last failed repair to each of a member's blocked repairs. */
function withFailedRepairs(member: MemberStatus): MemberStatus {
  if (member.repairs.length === 0) return member;
  const runs = member.runs.map((run) => {
    const repairs = member.repairs.filter(({ schedule }) => schedule === run.schedule);
    const checks = run.checks.map((state) => (
      { ...state, result: withFailedRepair(state.result, repairs) }
    ));
    return { ...run, checks };
  });
  return { ...member, runs };
}

function withFailedRepair(result: CheckResult, repairs: readonly Repair[]): CheckResult {
  const end = result.action?.end;
  if (end?.type !== "refused" || !end.blocked) return result;
  const last = repairs.findLast((repair) => repair.result.check === result.check)?.result;
  if (last?.action === undefined || isSuccess(last.outcome)) return result;
  const reason = `${end.reason}; last repair: ${explainAction(last)}`;
  return { ...result, action: { ...result.action!, end: { ...end, reason } } };
}

/** The next step for the members that stay drained. */
function suggestDrainEnd(members: readonly MemberStatus[]): string[] {
  const names = members.filter(({ drain }) => drain?.failure).map(({ name }) => printable(name));
  if (names.length === 0) return [];
  const nodes = names.length > DRAINED_MAX ? "NAME" : names.join(",");
  return [`"gcheck maintenance end -nodes ${nodes}" ends the drain`];
}
