/**
 * The overview: each schedule with its problems, the most urgent first.
 * @module
 */
import type {
  CheckStateRecord,
  StatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type {
  ScheduledCheckRecord,
  ScheduleRecord,
} from "../../../../model/views/records/schedule_records.ts";
import { checksOf, scheduleTone } from "./cells.ts";
import { compareUrgency, type FailingCheck, failingChecks } from "./problems.ts";
import { compareTones, type Tone } from "./tones.ts";
import { compareNaturally, counted, groupsOf } from "./words.ts";

/** If a schedule has more failing checks, they are collapsed into counts. */
const LISTED_MAX = 8;
/** For this long, a new failure stays visible even if its schedule's failures are collapsed. */
const NEW_MS = 24 * 3_600_000;
/** Schedules with these tones come last. */
const IDLE: readonly Tone[] = ["skipped", "due"];

/** One schedule in the overview. */
export interface Section {
  readonly schedule: ScheduleRecord;
  /** The worst of `tones` and `failing`. */
  readonly tone: Tone;
  /** The tone of each member that the schedule targets. */
  readonly tones: readonly Tone[];
  /** The most urgent first. */
  readonly failing: readonly FailingCheck[];
  /** Those of `failing` that are shown without a click. */
  readonly listed: readonly FailingCheck[];
  /** The number of checks that are accepted on some member. */
  readonly accepted: number;
  /** The number of checks whose failures stay below `-fail-when`. */
  readonly tolerated: number;
  /** The number of members that have no current run, but are not overdue yet. */
  readonly waiting: number;
  /** The checks that are not in `failing`. */
  readonly others: readonly ScheduledCheckRecord[];
}

/** The sections of a status. */
export function sectionsOf(status: StatusRecord, nowMs: number): Section[] {
  const all = failingChecks(status.nodes, status.silences);
  return status.schedules.map((schedule): Section => {
    const { name } = schedule;
    const failing = all.filter((each) => each.schedule === name);
    const names = new Set(failing.map(({ check }) => check));
    const tones = status.nodes.flatMap((member) => scheduleTone(member, schedule) ?? []);
    const accepted = status.nodes.flatMap(({ results, stale }) =>
      stale ? [] : results.filter((result) => result.accepted && result.schedule === name)
    );
    const countChecks = (some: typeof accepted) => new Set(some.map(({ check }) => check)).size;
    return {
      schedule,
      tone: [
        ...new Set(tones),
        ...failing.map(({ tone }) => tone).filter((tone) => tone !== "skipped"),
      ].sort(compareTones)[0] ?? "skipped",
      tones,
      failing,
      listed: failing.length > LISTED_MAX ? newOnes(failing, nowMs) : failing,
      accepted: countChecks(accepted.filter(({ tolerated }) => !tolerated)),
      tolerated: countChecks(accepted.filter(({ tolerated }) => tolerated)),
      waiting: status.nodes.filter(({ waiting }) => waiting?.includes(name)).length,
      others: checksOf(schedule).filter(({ name }) => !names.has(name)),
    };
  }).sort((a, b) => {
    const first = a.failing[0];
    const second = b.failing[0];
    return (first && second ? compareUrgency(first, second) : Number(!first) - Number(!second)) ||
      Number(IDLE.includes(a.tone)) - Number(IDLE.includes(b.tone)) ||
      compareTones(a.tone, b.tone) ||
      compareNaturally(a.schedule.name, b.schedule.name);
  });
}

/** A line for each check that flaps; for many of a schedule, one line. */
export function flappingTexts(results: readonly CheckStateRecord[]): string[] {
  return groupsOf(results.filter(({ flapping }) => flapping), ({ schedule }) => [schedule])
    .flatMap((same) =>
      same.length > LISTED_MAX
        ? `${counted(same.length, "check")} of ${same[0].schedule} are flapping`
        : same.map(({ schedule, check }) => `${schedule}/${check} is flapping`)
    );
}

/** The checks that recently started to fail on a member, in a later run than most of its other failures. */
function newOnes(checks: readonly FailingCheck[], nowMs: number): FailingCheck[] {
  const failures = checks.flatMap(({ failures }) => failures);
  const isNew = new Set(
    groupsOf(failures, ({ node }) => [node]).flatMap((own) => {
      // A summary omits the details of the oldest findings first.
      const times = own.flatMap(({ result }) => result.since ?? []).sort().reverse();
      const bulk = times[LISTED_MAX] ?? (own.length > LISTED_MAX ? times.at(-1)! : "");
      return own.filter(({ result: { since = "" } }) =>
        since > bulk && Date.parse(since) > nowMs - NEW_MS
      );
    }),
  );
  return checks.filter(({ failures }) => failures.some((failure) => isNew.has(failure)))
    .slice(0, LISTED_MAX);
}
