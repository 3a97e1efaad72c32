/**
 * Marks the checks that only await the repair of a deployment as pending, so that a good deploy does not make the
 * status fail. A check that failed before, or whose repair has failed, stays a failure. The health endpoints do not
 * use these marks.
 * @module
 */
import { isFailure, isSuccess } from "../../model/check.ts";
import { pendingResult } from "../../model/views/fleet/due.ts";
import type { OwnState, RunState } from "../../model/views/fleet_model.ts";
import type { RepairEvent, ScheduleRan } from "../../model/views/schedule_model.ts";

/** The names of checks in one schedule. */
interface Marks {
  /** Those that await a repair in the last run, and those whose repair is running. */
  awaited: ReadonlySet<string>;
  readonly repairing: Set<string>;
  /** Those that have failed since they last passed. */
  readonly failed: Set<string>;
}

/** The pending checks of one member. */
export class PendingRepairs {
  readonly #marks = new Map<string, Marks>();

  /** To be called with each run and repair. */
  notice(event: ScheduleRan | RepairEvent): void {
    const marks = this.#marks.get(event.schedule) ??
      { awaited: new Set(), repairing: new Set(), failed: new Set() };
    this.#marks.set(event.schedule, marks);
    if (event.type === "repair_started") {
      if (event.isDeployed) marks.repairing.add(event.check);
      return;
    }
    if (event.type === "schedule_ran") marks.awaited = event.deploying ?? new Set();
    else marks.repairing.delete(event.check);
    const isRun = event.type === "schedule_ran";
    for (const { check, outcome, action } of isRun ? event.results : [event.result]) {
      const isOpen = isRun ? marks.awaited.has(check) : action?.end.type === "refused";
      if (isSuccess(outcome)) marks.failed.delete(check);
      else if (!isOpen && (isFailure(outcome) || outcome.status === "error")) {
        marks.failed.add(check);
      }
    }
  }

  /** Forgets the schedules that no longer run here. */
  retain(schedules: ReadonlySet<string>): void {
    for (const name of this.#marks.keys()) if (!schedules.has(name)) this.#marks.delete(name);
  }

  /** The state of the member with its marks. */
  mark(state: OwnState): OwnState {
    const repairing = state.repairing.map((repair) => {
      const { repairing, failed } = this.#marks.get(repair.schedule) ?? {};
      const { check } = repair.result;
      const isPending = repairing?.has(check) && !failed!.has(check);
      return isPending ? { ...repair, result: pendingResult(repair.result) } : repair;
    });
    return { ...state, repairing, runs: state.runs.map((run) => this.#markRun(run)) };
  }

  #markRun(run: RunState): RunState {
    const marks = this.#marks.get(run.schedule);
    if (!marks?.awaited.size) return run;
    const counts = { ...run.counts };
    const checks = run.checks.map((state) => {
      const { held: _held, critical: _critical, result, ...rest } = state;
      const { check, outcome } = result;
      if (!marks.awaited.has(check) || marks.failed.has(check) || isSuccess(outcome)) return state;
      counts[outcome.status]--;
      counts.skipped++;
      return { ...rest, result: pendingResult(result) };
    });
    return { ...run, counts, checks };
  }
}
