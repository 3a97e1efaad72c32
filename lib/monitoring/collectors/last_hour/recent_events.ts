/**
 * This node's own events of the last hour, in memory: a full disk loses the history just when it matters.
 * @module
 */
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import type { Clock } from "../../../base/platform/runtime.ts";
import { crashKey } from "../../../model/views/crash.ts";
import type { HistoryEvent } from "../../../model/views/fleet_model.ts";
import { EVENT } from "../codec.ts";
import type { GraphedCheck } from "../graphs/value_index.ts";
import { LAST_HOUR_MS } from "./methods.ts";

/** Beyond this size, the oldest events are evicted. */
const EVENTS_MAX_BYTES = 128 * 1024;
const SECRET_REASON = "only the member has the reason, because the check has secret: true";

interface RecentEvent {
  readonly number: number;
  /** By the monotonic clock. */
  readonly addedMs: number;
  readonly event: HistoryEvent;
  readonly size: number;
}

/** The events that a copy carries. */
export class RecentEvents {
  readonly #self: string;
  readonly #clock: Clock;
  readonly #isSecret: (check: GraphedCheck) => boolean;
  readonly #events: RecentEvent[] = [];
  #size = 0;
  #count = 0;

  constructor(self: string, clock: Clock, isSecret: (check: GraphedCheck) => boolean) {
    this.#self = self;
    this.#clock = clock;
    this.#isSecret = isSecret;
  }

  /** The number of the next event. */
  get next(): number {
    return this.#count;
  }

  /** Adds an event of any kind, unless it is about another member. Returns whether it was added. */
  add(whole: HistoryEvent): boolean {
    if (whole.node !== this.#self) return false;
    const event = hideSecret(whole, this.#isSecret);
    const key = findEventKey(event);
    const index = key ? this.#events.findIndex((it) => findEventKey(it.event) === key) : -1;
    if (index >= 0) this.#size -= this.#events.splice(index, 1)[0]!.size;
    const size = encodeMessage(EVENT, event).length;
    this.#events.push({ number: this.#count++, addedMs: this.#clock.nowMs(), event, size });
    this.#size += size;
    this.#evict();
    return true;
  }

  /** The encoded events from a number on. A check may have become secret since they were added. */
  encode(from: number): Uint8Array[] {
    this.#evict();
    return this.#events.filter(({ number }) => number >= from)
      .map(({ event }) => encodeMessage(EVENT, hideSecret(event, this.#isSecret)));
  }

  #evict(): void {
    const oldestMs = this.#clock.nowMs() - LAST_HOUR_MS;
    while (this.#size > EVENTS_MAX_BYTES || (this.#events[0]?.addedMs ?? Infinity) < oldestMs) {
      this.#size -= this.#events.shift()!.size;
    }
  }
}

/** Identifies an event that later ones replace, as in a crash loop. Undefined for any other. */
export function findEventKey(event: HistoryEvent): string | undefined {
  return event.type === "crash" ? crashKey(event) : undefined;
}

/** Of a check with `secret: true`, keeps only the outcome of a result, and a crash without its last lines. */
export function hideSecret(
  event: HistoryEvent,
  isSecret: (check: GraphedCheck) => boolean,
): HistoryEvent {
  if (event.type === "crash") return isSecret(event) ? { ...event, log: undefined } : event;
  if (!("result" in event)) return event;
  const { schedule } = event;
  const { check, outcome: whole, durationMs } = event.result;
  if (!isSecret({ schedule, check })) return event;
  const { status } = whole;
  const planned = whole.status === "skipped" && whole.planned && { planned: true };
  const outcome = status === "pass" ? { status } : { status, reason: SECRET_REASON, ...planned };
  return { ...event, result: { check, outcome, durationMs } };
}
