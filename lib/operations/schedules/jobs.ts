/**
 * Tracks the runs that this node still has to do for each job. A job is a schedule whose repairs are planned
 * work.
 *
 * A job's run is _open_ from its start until no check is due any more. That may take hours of waiting and a
 * reboot, so the state is durable. An open run has a deadline, which is extended whenever the queue of
 * members makes progress. The job is overdue after that deadline, and also if a scheduled time has passed
 * without a run. All times are by the wall clock, because the time in which the machine is down must count.
 * @module
 */
import {
  count,
  type Decoded,
  encodeMessage,
  optional,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { weightOf } from "../../base/rendezvous.ts";
import { type Check, type CheckResult, isFailure, isSettled } from "../../model/check.ts";
import { findWaiting } from "../../model/change_groups.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Schedule } from "./catalog.ts";

/** How long an open run waits while no member makes progress. */
export const STALL_MS: number = 3_600_000;
/** How late a run may start. */
export const START_GRACE_MS: number = 2 * 60_000;
/** A deadline is extended by at least this much, to limit the number of writes. */
const STEP_MS = 60_000;

type JobState = Decoded<typeof JOB_STATE>;
const JOB_STATE = row({
  /** A key that changes whenever the times of the runs change. */
  times: text({ max: 4096 }),
  /** The scheduled times after this Unix time still need a run. */
  sinceMs: count(),
  /** Present while a run is open. */
  deadlineMs: optional(count()),
  openedMs: optional(count()),
});

export interface JobsOptions {
  /** The name of this node. */
  readonly self: string;
  readonly records: OpenRecords;
  readonly clock: Clock;
  /** Whether a member stays drained after a failed repair of a schedule. That member raises its own alert. */
  readonly hasFailedMember?: (schedule: string) => boolean;
}

/** The jobs that apply to one node. For any other schedule, its methods do nothing. */
export class Jobs {
  readonly #options: JobsOptions;
  readonly #records: Records;
  readonly #states = new Map<string, JobState>();
  /** By job whose open run an operator has asked for: the checks whose repairs have started since. */
  readonly #asked = new Map<string, Set<string>>();

  /** Raises `StoreError`. */
  constructor(options: JobsOptions) {
    this.#options = options;
    this.#records = options.records("schedules.jobs");
    for (const [name, bytes] of this.#records.list()) {
      const state = tryDecode(JOB_STATE, bytes);
      if (state !== undefined) this.#states.set(name, state);
    }
  }

  /** Call this when a schedule may have changed. Pass `undefined` if it does not apply to this node. */
  update(name: string, schedule: Schedule | undefined): void {
    const state = this.#states.get(name);
    if (!schedule?.definition.job) {
      this.#asked.delete(name);
      if (this.#states.delete(name)) void this.#records.put(name, undefined, { lazy: true });
      return;
    }
    const times = describeTimes(schedule);
    if (state?.times !== times) this.#store(name, { ...state, times, sinceMs: this.#wallMs() });
  }

  /** Call this when a run with repairs starts. If a run is already open, it keeps its deadline. */
  open(name: string): void {
    if (this.#states.get(name)?.deadlineMs === undefined) this.advance(name);
  }

  /**
   * Extends the deadline, because some member has made progress. `workMs` is the longest time of the work
   * that this node starts now.
   */
  advance(name: string, workMs = 0): void {
    const state = this.#states.get(name);
    const deadlineMs = this.#wallMs() + Math.ceil(workMs) + STALL_MS;
    if (state === undefined || deadlineMs < (state.deadlineMs ?? 0) + STEP_MS) return;
    const { openedMs = this.#wallMs() } = this.mayContinue(name) ? state : {};
    this.#store(name, { ...state, deadlineMs, openedMs });
  }

  /** Call this when a run starts that an operator has asked for. It stays such a run while its repairs wait. */
  openAsked(name: string): void {
    if (this.#states.has(name)) this.#asked.set(name, new Set());
    this.advance(name);
  }

  /** Whether an operator has asked for the next repair of a check, so that `-max-repairs` does not apply to it. */
  isAsked(name: string, check: string): boolean {
    return this.#asked.get(name)?.has(check) === false && this.mayContinue(name);
  }

  /** Call this when a repair starts. Returns whether an operator has asked for it. */
  noteRepair(name: string, check: string): boolean {
    const isAsked = this.isAsked(name, check);
    this.#asked.get(name)?.add(check);
    return isAsked;
  }

  /** Call this when a run has decided all checks, and none of them is due. */
  close(name: string): void {
    this.#asked.delete(name);
    const state = this.#states.get(name);
    if (state !== undefined) this.#store(name, { times: state.times, sinceMs: this.#wallMs() });
  }

  /** Whether a run is open and within its deadline, so that its repairs may still start. */
  mayContinue(name: string): boolean {
    return this.#wallMs() < (this.#states.get(name)?.deadlineMs ?? 0);
  }

  /** The start of the open run; undefined if there is none, or it has stalled. */
  findStartMs(name: string): number | undefined {
    const isUnderWay = this.mayContinue(name) && !this.#options.hasFailedMember?.(name);
    return isUnderWay ? this.#states.get(name)!.openedMs : undefined;
  }

  /** Whether a run was due and has not happened. A run that waits behind a failed member is not overdue. */
  isOverdue({ name, timetable, definition: { timing }, control }: Schedule): boolean {
    const { self, hasFailedMember } = this.#options;
    const state = this.#states.get(name);
    if (state === undefined || control.paused) return false;
    if (state.deadlineMs !== undefined) return !this.mayContinue(name) && !hasFailedMember?.(name);
    const restMs = timing.type === "every" ? timing.everyMs / 2 : 0;
    const dueMs = timetable.next(state.sinceMs + restMs, weightOf(name, self)) ?? Infinity;
    return this.#wallMs() > dueMs + START_GRACE_MS;
  }

  #wallMs(): number {
    return Math.floor(this.#options.clock.wallMs());
  }

  #store(name: string, state: JobState): void {
    this.#states.set(name, state);
    void this.#records.put(name, encodeMessage(JOB_STATE, state), { lazy: true });
  }
}

/** A key that changes whenever the times of a schedule's runs change. */
export function describeTimes({ definition: { timing }, control }: Schedule): string {
  return JSON.stringify([timing, control.paused, control.removals]);
}

/**
 * Returns the checks of a job that are due: the failing checks whose repair is waiting or running, and the
 * checks that were skipped because of them. Such a check stays due after the repair, as long as its result is
 * `pending`. `awaitsRepair` is called for each failing check with an action.
 */
export function findDue(
  checks: readonly Check[],
  { results, pending }: { results: readonly CheckResult[]; pending: ReadonlySet<string> },
  awaitsRepair: (check: string) => boolean,
): Set<string> {
  const settled = new Set(results.flatMap((it) => isSettled(it.outcome) ? it.check : []));
  const due = new Set(checks.flatMap(({ name, action, dependsOn = [] }, index) => {
    const { outcome } = results[index]!;
    if (outcome.status === "skipped" && !outcome.planned) {
      return pending.has(name) && dependsOn.every((on) => settled.has(on)) ? name : [];
    }
    const fails = isFailure(outcome) && !isSettled(outcome);
    return fails && action !== undefined && awaitsRepair(name) ? name : [];
  }));
  const skipped = checks.filter(({ name }, index) => {
    const { outcome } = results[index]!;
    return due.has(name) || (outcome.status === "skipped" && !outcome.planned);
  });
  for (const name of findWaiting(skipped, due).keys()) due.add(name);
  return due;
}
