/**
 * The current state of the schedules that target this node. Both the metrics and the health endpoints are
 * derived from it.
 * @module
 */
import type { CheckResult } from "../../../model/check.ts";
import type { CheckState, OwnState, RunState } from "../../../model/views/fleet_model.ts";
import { withRepairResults } from "../../../model/views/fleet/fleet_report.ts";
import {
  healthProblem,
  type ScheduledCheck,
  type ScheduleInfo,
  scheduleOn,
} from "../../../model/views/schedule_model.ts";
import type { MetricSource } from "./source.ts";

/** `current`: its present version has run in time. `waiting`: it has not, and is not overdue yet. */
export const SCHEDULE_STATES = ["current", "waiting", "overdue", "paused"] as const;

/** One check of the present version of a schedule. */
export interface OwnCheck extends ScheduledCheck {
  /** Its newest result; absent unless the schedule is `current`. */
  readonly result: CheckResult | undefined;
  /** The state after the last run, however old that run is. */
  readonly last: CheckState | undefined;
  readonly isRepairing: boolean;
}

/** One schedule that targets this node. */
export interface OwnSchedule {
  readonly info: ScheduleInfo;
  readonly state: typeof SCHEDULE_STATES[number];
  /** The last run, of any version. */
  readonly run: RunState | undefined;
  readonly checks: readonly OwnCheck[];
  /** Whether a load balancer should use this node. */
  readonly isHealthy: boolean;
}

/** Reads the schedules that target this node. */
export class OwnSchedules {
  readonly #source: MetricSource;
  /** Kept until the schedules change: listing them copies all their checks. */
  #infos: readonly ScheduleInfo[] | undefined;
  /** The state in which each schedule was last read, with the time of its run. A pause keeps `overdue`. */
  readonly #seen = new Map<string, { state: OwnSchedule["state"]; runAtMs: number | undefined }>();

  constructor(source: MetricSource) {
    this.#source = source;
    source.events.on("schedules_changed", () => {
      this.#infos = undefined;
    });
  }

  /** All of them, in the order of their names. */
  all(): OwnSchedule[] {
    const own = this.#source.fleet.own();
    return this.#targeting().map((info) => this.#read(info, own));
  }

  /** One by name; undefined if there is none or it does not target this node. */
  get(name: string): OwnSchedule | undefined {
    const info = this.#targeting().find((each) => each.name === name);
    return info && this.#read(info, this.#source.fleet.own());
  }

  #targeting(): readonly ScheduleInfo[] {
    const { schedules, appliesHere, peers } = this.#source;
    this.#infos ??= schedules.list().filter(({ name }) => appliesHere(name)).map((info) =>
      scheduleOn(info, peers.self.name)
    );
    return this.#infos;
  }

  #read(info: ScheduleInfo, own: OwnState): OwnSchedule {
    const { schedules, clock, isStopping } = this.#source;
    const run = own.runs.find(({ schedule }) => schedule === info.name);
    const state = stateOf(info, own);
    const results = newestResults(run, own);
    const states = new Map(run?.checks.map((each) => [each.result.check, each]));
    const repairing = own.repairing.filter(({ schedule }) => schedule === info.name);
    const checks = info.checks.map((check) => ({
      ...check,
      result: state === "current" ? results.get(check.name) : undefined,
      last: states.get(check.name),
      isRepairing: repairing.some(({ result }) => result.check === check.name),
    }));
    // A new version reaches all members at once. Until it has run, use a recent run of the previous version.
    // Otherwise a load balancer would lose its whole pool.
    const hasRecentEarlierRun = state === "waiting" && run !== undefined &&
      clock.wallMs() - run.atMs <= schedules.overdueAfterMs(info.name, run.durationMs);
    const isPaused = this.#keepsAnswer(info.name, state, run);
    const isRecent = state === "current" || hasRecentEarlierRun ||
      (isPaused && (run !== undefined || !!info.job));
    // A rollback discards a run that had failures, even if the member has already restored its files and is
    // serving again.
    const isRolledBack = (state === "waiting" || isPaused) && run === undefined &&
      !!info.isRollback &&
      !info.awaitsRun && schedules.wasHealthy(info.name);
    const isHealthy = (isRecent || isRolledBack) && !isStopping() &&
      !healthProblem(
        results.values(),
        info.checks,
        (check) => schedules.isExempt(info.name, check),
      );
    return { info, state, run, checks, isHealthy };
  }

  /**
   * Whether the last run counts regardless of its age: from a pause until the first run after it, unless it was
   * overdue before. Otherwise a pause or a resume would empty a load balancer.
   */
  #keepsAnswer(name: string, state: OwnSchedule["state"], run: RunState | undefined): boolean {
    const seen = this.#seen.get(name);
    const before = seen?.runAtMs === run?.atMs ? seen?.state : undefined;
    if (state === "paused" && before === "overdue") return false;
    if (state === "waiting" && before === "paused") return true;
    this.#seen.set(name, { state, runAtMs: run?.atMs });
    return state === "paused";
  }
}

function stateOf({ name, paused, job }: ScheduleInfo, own: OwnState): OwnSchedule["state"] {
  if (paused) return "paused";
  if (own.overdue.includes(name)) return "overdue";
  const hasRun = own.runs.some(({ schedule }) => schedule === name);
  return (hasRun || job) && !own.waiting.includes(name) ? "current" : "waiting";
}

/**
 * The newest result of each check. A run in progress is visible only through its repairs, whose results
 * override the last run.
 */
function newestResults(run: RunState | undefined, own: OwnState): Map<string, CheckResult> {
  if (run === undefined) return new Map();
  const ended = own.repairs.filter(({ atMs }) => atMs > run.atMs + run.durationMs);
  const { checks } = withRepairResults([...ended, ...own.repairing], run);
  return new Map(checks.map(({ result }) => [result.check, result]));
}
