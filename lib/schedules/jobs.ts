/**
 * What this node owes of each job: a schedule whose repairs are planned work.
 *
 * A job's run is _open_ from its start until no check is due any more. That may take hours of waiting
 * and a reboot, so it is durable. An open run has a deadline, which moves on whenever the turns
 * advance. The job is overdue after that deadline, and if the time of a run has passed without one.
 * Times are by the wall clock, since the time in which the machine is down counts.
 * @module
 */
import { count, encodeMessage, optional, row, text, tryDecode } from "../base/msgpack_codec.ts";
import { weightOf } from "../base/rendezvous.ts";
import { type Check, type CheckResult, isFailure, isSettled } from "../model/check.ts";
import { findWaiting } from "../model/change_groups.ts";
import type { OpenRecords, Records } from "../runtime/records.ts";
import type { Clock } from "../runtime/runtime.ts";
import type { Schedule } from "./catalog.ts";

/** How long an open run waits while no turn advances. */
export const STALL_MS: number = 3_600_000;
/** How late a run may start. */
const START_GRACE_MS = 2 * 60_000;
/** A deadline moves in steps of at least this, which bounds the writes. */
const STEP_MS = 60_000;

interface JobState {
  /** Differs if the times of the runs differ. */
  readonly times: string;
  /** The runs after this time are owed. */
  readonly sinceMs: number;
  /** Present while a run is open. */
  readonly deadlineMs?: number;
  readonly openedMs?: number;
}

const JOB_STATE = row<JobState>({
  times: text({ max: 4096 }),
  sinceMs: count(),
  deadlineMs: optional(count()),
  openedMs: optional(count()),
});

/** Options of `Jobs`. */
export interface JobsOptions {
  /** The name of this node. */
  readonly self: string;
  readonly records: OpenRecords;
  readonly clock: Clock;
  /** Whether a member stays drained after a repair of a schedule, and so alerts. */
  readonly hasFailedMember?: (schedule: string) => boolean;
}

/** The jobs that apply to one node. For any other schedule, its methods do nothing. */
export class Jobs {
  readonly #options: JobsOptions;
  readonly #records: Records;
  readonly #states = new Map<string, JobState>();

  /** Raises `StoreError`. */
  constructor(options: JobsOptions) {
    this.#options = options;
    this.#records = options.records("schedules.jobs");
    for (const [name, bytes] of this.#records.list()) {
      const state = tryDecode(JOB_STATE, bytes);
      if (state !== undefined) this.#states.set(name, state);
    }
  }

  /** To be called when a schedule may have changed; without one if it does not apply here. */
  update(name: string, schedule: Schedule | undefined): void {
    const state = this.#states.get(name);
    if (!schedule?.definition.job) {
      if (this.#states.delete(name)) void this.#records.put(name, undefined, { lazy: true });
      return;
    }
    const { definition: { timing }, control: { paused, removals } } = schedule;
    const times = JSON.stringify([timing, paused, removals]);
    if (state?.times !== times) this.#store(name, { ...state, times, sinceMs: this.#wallMs() });
  }

  /** A run with repairs starts. One that is open keeps its deadline. */
  open(name: string): void {
    if (this.#states.get(name)?.deadlineMs === undefined) this.advance(name);
  }

  /** The turns have advanced. `workMs` is the time of what this node starts now. */
  advance(name: string, workMs = 0): void {
    const state = this.#states.get(name);
    const deadlineMs = this.#wallMs() + Math.ceil(workMs) + STALL_MS;
    if (state === undefined || deadlineMs < (state.deadlineMs ?? 0) + STEP_MS) return;
    const { openedMs = this.#wallMs() } = this.mayContinue(name) ? state : {};
    this.#store(name, { ...state, deadlineMs, openedMs });
  }

  /** A run has decided all checks, and none is due. */
  close(name: string): void {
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

  /** Whether a run was due and has not happened. One that waits behind a failed member is not. */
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

/**
 * The checks of a job that are due: each failing one whose repair is still to come or under way, and
 * those that were skipped for these. `awaitsRepair` is asked of the failing checks with an action.
 */
export function findDue(
  checks: readonly Check[],
  results: readonly CheckResult[],
  awaitsRepair: (check: string) => boolean,
): Set<string> {
  const due = new Set(checks.flatMap(({ name, action }, index) => {
    const { outcome } = results[index]!;
    const fails = isFailure(outcome) && !isSettled(outcome);
    return fails && action !== undefined && awaitsRepair(name) ? name : [];
  }));
  const skipped = checks.filter(({ name }, index) => {
    const { outcome } = results[index]!;
    return due.has(name) || outcome.status === "skipped" && !outcome.planned;
  });
  for (const name of findWaiting(skipped, due).keys()) due.add(name);
  return due;
}
