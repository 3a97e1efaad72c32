/**
 * A voter's memory of the members that wait for a slot. The member that releases one wakes the first of them. This
 * only saves time: a member that is not woken asks again after its back-off, and each still needs a majority.
 * @module
 */
import type { Clock } from "../../base/platform/runtime.ts";
import { WAITING_MAX } from "./lease_calls.ts";

/** A waiting member asks again well within this time. */
const STALE_MS = 60_000;
/** The most members that are remembered for one schedule. */
const QUEUED_MAX = 100;

/** The waiting members of all schedules, in the order of their first refusals. */
export class SlotQueue {
  readonly #clock: Clock;
  /** By schedule and member: when it was last refused. */
  readonly #queues = new Map<string, Map<string, number>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Notes that a member has found its slot taken. */
  add(schedule: string, member: string): void {
    this.#prune();
    const queue = this.#queues.get(schedule) ?? new Map<string, number>();
    this.#queues.set(schedule, queue);
    if (queue.has(member) || queue.size < QUEUED_MAX) queue.set(member, this.#clock.nowMs());
  }

  /** Notes that a member has got a lease. */
  remove(schedule: string, member: string): void {
    this.#queues.get(schedule)?.delete(member);
  }

  /** The members that have waited longest; undefined if none waits. */
  listFirst(schedule: string): string[] | undefined {
    this.#prune();
    return this.#queues.get(schedule)?.keys().take(WAITING_MAX).toArray();
  }

  #prune(): void {
    const sinceMs = this.#clock.nowMs() - STALE_MS;
    for (const [schedule, queue] of this.#queues) {
      for (const [member, atMs] of queue) if (atMs < sinceMs) queue.delete(member);
      if (queue.size === 0) this.#queues.delete(schedule);
    }
  }
}
