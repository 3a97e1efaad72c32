/**
 * The state of each check on each member, from a status that leaves out the checks that pass.
 * @module
 */
import type {
  CheckStateRecord,
  MemberStatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type {
  ScheduledCheckRecord,
  ScheduleRecord,
} from "../../../../model/views/records/schedule_records.ts";
import { compareTones, isRepairing, outcomeTone, succeeded, type Tone, TONES } from "./tones.ts";

/** One check of a schedule. */
export interface GridColumn {
  readonly schedule: ScheduleRecord;
  readonly check: string;
}

/** One check on one member. */
export interface GridCell {
  readonly tone: Tone;
  readonly label: string;
  /** Absent if the status only counts the check. */
  readonly result?: CheckStateRecord;
  /** Absent if the member has none. */
  readonly last?: LastResult;
}

/** The last known result of a check on a member, however old. */
export interface LastResult {
  readonly tone: Tone;
  /** The start of its run. */
  readonly at: string;
}

/** The checks of a schedule, plus the new checks of a version that is being rolled out. */
export function checksOf(
  { checks, staged_checks }: ScheduleRecord,
): readonly ScheduledCheckRecord[] {
  if (staged_checks === undefined) return checks;
  const names = new Set(checks.map(({ name }) => name));
  return [...checks, ...staged_checks.filter(({ name }) => !names.has(name))];
}

/** The checks of the schedules. */
export function columnsOf(schedules: readonly ScheduleRecord[]): GridColumn[] {
  return schedules.flatMap((schedule) =>
    checksOf(schedule).map(({ name }) => ({ schedule, check: name }))
  );
}

/** A check on a member; undefined if it does not apply there. An old result is never `pass`. */
export function cellOf(member: MemberStatusRecord, column: GridColumn): GridCell | undefined {
  const { name, version, state, checks, staged_nodes, staged_checks } = column.schedule;
  const run = member.runs.find(({ schedule }) => schedule === name);
  if (run?.version !== version && isWaitingJob(member, column.schedule)) {
    // The failures of the previous version remain visible until the job runs.
    const hasResult = member.results.some((each) =>
      each.schedule === name && each.check === column.check && !succeeded(each)
    );
    if (!hasResult) return { tone: "due", label: "waits for its next run" };
  }
  if (run === undefined) {
    return member.schedules.includes(name) ? { tone: "unknown", label: "no result" } : undefined;
  }
  const listed = member.results.filter(({ schedule }) => schedule === name);
  const result = listed.find(({ check }) => check === column.check);
  if (result === undefined) {
    if (run.version !== version) return { tone: "unknown", label: "no result of this version" };
    if (column.check !== "" && staged_nodes) {
      const own = staged_nodes.includes(member.node) ? staged_checks : checks;
      if (!own?.some(({ name }) => name === column.check)) return undefined;
    }
    // A truncated summary ends with one result that represents the remaining checks.
    if (listed.some(({ check, status }) => check === "(more)" && status !== "pass")) {
      return { tone: "unknown", label: "not in the member's summary" };
    }
  }
  const tone = result === undefined ? "pass" : outcomeTone(result);
  const known = { ...result && { result }, last: { tone, at: run.ran_at } };
  const lastKnown = `last known: ${TONES[tone]}`;
  if (member.stale) return { tone: "unknown", label: lastKnown, ...known };
  if (result && isRepairing(member, result)) return { tone: "busy", label: TONES.busy, result };
  if (result?.pending) return { tone, label: "pending", result };
  if (tone !== "pass") return { tone, label: result?.due ? "due" : TONES[tone], ...known };
  if (state === "paused") return { tone: "paused", label: `paused, ${lastKnown}`, ...known };
  if (lacksRun(member, name)) return { tone: "unknown", label: lastKnown, ...known };
  return { tone, label: TONES[tone], ...known };
}

/**
 * Whether the schedule is a job that targets this member, and the member is reporting and has missed no run.
 */
function isWaitingJob(member: MemberStatusRecord, { name, job }: ScheduleRecord): boolean {
  return !!job && !member.stale && member.schedules.includes(name) && !lacksRun(member, name);
}

/** The start of the latest run of a schedule on some members. */
export function findLastRun(
  members: readonly MemberStatusRecord[],
  schedule: string,
): string | undefined {
  return members.flatMap(({ runs }) => runs.find((run) => run.schedule === schedule)?.ran_at ?? [])
    .sort().at(-1);
}

/** Whether a member that reports has no current run of a schedule. */
export function lacksRun({ overdue, waiting }: MemberStatusRecord, schedule: string): boolean {
  return [overdue, waiting].some((names) => names?.includes(schedule));
}

/** The worst check of a schedule on a member; undefined if the schedule does not apply there. */
export function scheduleTone(
  member: MemberStatusRecord,
  schedule: ScheduleRecord,
): Tone | undefined {
  const problems = member.results.filter((each) =>
    each.schedule === schedule.name && !succeeded(each)
  );
  // No check has an empty name, so this gives the cell of a passing check.
  const rest = cellOf(member, { schedule, check: "" })?.tone;
  if (rest === undefined || member.stale) return rest;
  const tones = problems.map((result): Tone =>
    isRepairing(member, result)
      ? "busy"
      : result.status === "skipped"
      ? "unknown"
      : outcomeTone(result)
  );
  return [...new Set(tones), rest].sort(compareTones)[0];
}
