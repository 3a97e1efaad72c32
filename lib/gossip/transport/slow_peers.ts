/**
 * Tells a slow peer from one that is down or behind a lossy path. The kernel of a slow peer accepts a
 * connection at once, but its process leaves even a small message unanswered. Each further copy would
 * only make its queue longer.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Session } from "./header.ts";

/** A peer is slow if it accepts a connection at once, and leaves a small message unanswered for this. */
const SLOW_AFTER_MS = 2_000;
/** Slow peers without an open connection that are remembered. */
const SLOW_REMEMBERED_MAX = 1_000;

/** The slow peers of one node. They are known by their sessions, so a restart ends the state. */
export class SlowPeers {
  readonly #clock: Clock;
  /** By id of a message: the connections that wait for an answer, the oldest first. */
  readonly #waiting = new Map<number, { readonly session: Session; readonly sinceMs: number }>();
  readonly #slowUntilMs = new BoundedMap<Session, number>({ max: SLOW_REMEMBERED_MAX });

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the peer with this session is slow. */
  has(session: Session): boolean {
    const nowMs = this.#clock.nowMs();
    for (const each of this.#waiting.values()) {
      if (nowMs - each.sinceMs < SLOW_AFTER_MS) break;
      if (each.session === session) return true;
    }
    return nowMs < (this.#slowUntilMs.get(session) ?? -Infinity);
  }

  /** Notes that a peer has accepted the connection of a small message at once. */
  connected(id: number, session: Session): void {
    this.#waiting.set(id, { session, sinceMs: this.#clock.nowMs() });
  }

  /** Notes the end of a connection. A peer stays slow for as long again as it has made it wait. */
  ended(id: number): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    this.#waiting.delete(id);
    const nowMs = this.#clock.nowMs();
    const waitedMs = nowMs - waiting.sinceMs;
    if (waitedMs < SLOW_AFTER_MS) this.#slowUntilMs.delete(waiting.session);
    else this.#slowUntilMs.set(waiting.session, nowMs + waitedMs);
  }
}
