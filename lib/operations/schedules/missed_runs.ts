/**
 * Notices that this node has missed a time of a `-cron` schedule, as while it was down. The run is not made up.
 * Jobs have their own rule (`jobs.ts`). All times are by the wall clock, and durable.
 * @module
 */
import {
  count,
  type Decoded,
  encodeMessage,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { weightOf } from "../../base/rendezvous.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Schedule } from "./catalog.ts";
import { cronTimes } from "./cron.ts";
import { describeTimes, START_GRACE_MS } from "./jobs.ts";

/** A missed run does not matter if the next one comes within this time. */
const NEXT_SOON_MS = 3_600_000;

type CronState = Decoded<typeof CRON_STATE>;
const CRON_STATE = row({
  /** As `describeTimes` returns it. */
  times: text({ max: 4096 }),
  /** The times of the schedule after this Unix time still need a run. */
  sinceMs: count(),
});

export interface MissedRunsOptions {
  /** The name of this node. */
  readonly self: string;
  readonly records: OpenRecords;
  readonly clock: Clock;
  /** Whether this node was in maintenance at a Unix time. By default, it never was. */
  readonly wasInMaintenance?: (wallMs: number) => boolean;
}

/** The cron schedules that apply to one node. For any other schedule, its methods do nothing. */
export class MissedRuns {
  readonly #options: MissedRunsOptions;
  readonly #records: Records;
  readonly #states = new Map<string, CronState>();
  /** The schedules that were found to have missed a run. That lasts until a run, however near the next one is. */
  readonly #found = new Set<string>();

  /** Raises `StoreError`. */
  constructor(options: MissedRunsOptions) {
    this.#options = options;
    this.#records = options.records("schedules.cron");
    for (const [name, bytes] of this.#records.list()) {
      const state = tryDecode(CRON_STATE, bytes);
      if (state !== undefined) this.#states.set(name, state);
    }
  }

  /** Call this when a schedule may have changed. Pass `undefined` if it does not apply to this node. */
  update(name: string, schedule: Schedule | undefined): void {
    if (schedule?.definition.timing.type !== "cron" || schedule.definition.job) {
      if (this.#states.delete(name)) void this.#records.put(name, undefined, { lazy: true });
      return;
    }
    const times = describeTimes(schedule);
    if (this.#states.get(name)?.times !== times) this.#restart(name, times);
  }

  /** Call this when a run that may repair has ended, or starts an action, which may take the host down. */
  noteRun(name: string): void {
    const state = this.#states.get(name);
    if (state !== undefined) this.#restart(name, state.times);
  }

  /** Whether the last time of a schedule has passed without a run. `isRunning`: whether one is under way. */
  hasMissed(
    { name, timetable, definition: { timing }, control }: Schedule,
    isRunning: boolean,
  ): boolean {
    const { self, clock, wasInMaintenance } = this.#options;
    const state = this.#states.get(name);
    if (state === undefined || timing.type !== "cron" || control.paused) return false;
    const wallMs = clock.wallMs();
    const next = (afterMs: number) => timetable.next(afterMs, weightOf(name, self)) ?? Infinity;
    if (wallMs <= next(state.sinceMs) + START_GRACE_MS) return false;
    if (!this.#found.has(name) && (isRunning || next(wallMs) - wallMs <= NEXT_SOON_MS)) {
      return false;
    }
    const lastMs = cronTimes(timing.cron, timing.zone).before(wallMs - START_GRACE_MS);
    if (lastMs !== undefined && wasInMaintenance?.(lastMs)) this.noteRun(name);
    else this.#found.add(name);
    return this.#found.has(name);
  }

  #restart(name: string, times: string): void {
    const state = { times, sinceMs: Math.floor(this.#options.clock.wallMs()) };
    this.#states.set(name, state);
    this.#found.delete(name);
    void this.#records.put(name, encodeMessage(CRON_STATE, state), { lazy: true });
  }
}
