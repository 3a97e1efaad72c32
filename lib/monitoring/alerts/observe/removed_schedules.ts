/**
 * Remembers the schedules that were just removed. A repair that was running then ends later, and must still be
 * reported.
 * @module
 */
import { REPAIR_NEWS_MS } from "../../../model/views/fleet_model.ts";
import type { ScheduleInfo } from "../../../model/views/schedule_model.ts";

/** The schedules that one sender has seen. */
export class RemovedSchedules {
  /** When each was last listed, by the monotonic clock. Jobs are left out, since their repairs raise no alert. */
  readonly #listedMs = new Map<string, number>();

  /** The names of those that were removed within `REPAIR_NEWS_MS`. Call it with each status. */
  list(schedules: readonly ScheduleInfo[], nowMs: number): string[] {
    for (const { name, job } of schedules) {
      if (job) this.#listedMs.delete(name);
      else this.#listedMs.set(name, nowMs);
    }
    for (const [name, atMs] of this.#listedMs) {
      if (nowMs - atMs > REPAIR_NEWS_MS) this.#listedMs.delete(name);
    }
    const existing = new Set(schedules.map(({ name }) => name));
    return [...this.#listedMs.keys()].filter((name) => !existing.has(name));
  }
}
