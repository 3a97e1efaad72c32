/**
 * Tracks since when this member has been in contact with the cluster without a break.
 *
 * The origin of a batch waits for each member that it can reach. So a member that has been in contact since
 * the issue of a batch knows by itself that the batch has not ended while it has yet to finish it. It needs no
 * answer from the origin, which may be gone.
 *
 * Contact breaks if the member receives nothing, because it is frozen or cut off, or if it loses half of the
 * members at once, as on the smaller side of a partition. Being suspected is no break: a member that returns
 * from a partition suspects everybody.
 * @module
 */
import type { MemberState } from "../../model/progress.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** A member gets an answer to a probe every second. The others need five seconds to declare it failed. */
const SILENCE_MAX_MS = 3_000;
/** After a break, the others need this long to learn that a member is back. */
const RETURN_MS = 2_000;
/** A member is lost once it has not refuted a suspicion for `afterMs`. The loss counts for `forMs`. */
const LOST = { afterMs: 2_000, forMs: 60_000 };

/** The contact of one node. */
export class Contact {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #startMs: number;
  #breakMs = -Infinity;
  #heardMs: number;
  /** For each other member that is alive or suspect: since when it surely knows that this node is up. */
  readonly #active = new Map<string, number>();
  readonly #suspects = new Set<string>();
  /** The members that have failed or left, the latest last. */
  readonly #down = new Set<string>();
  /** Since when each suspect or failed member has not been alive, the oldest first. */
  readonly #lost = new Map<string, number>();
  readonly #sessions = new Map<string, string | undefined>();
  /** When each alive member has last returned from being suspect or failed, without a restart. */
  readonly #returned = new Map<string, number>();
  /** When each member was last seen with a new session. */
  readonly #restarted = new Map<string, number>();

  /** `clock` must include the time in which the machine is suspended. */
  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
    this.#startMs = clock.nowMs();
    this.#heardMs = this.#startMs;
  }

  /** Call this for each message of the membership protocol from another member. */
  heard(): void {
    this.#noticeSilence();
    this.#heardMs = this.#clock.nowMs();
  }

  /** Call this for each other member, and after each change of one. A forgotten member has no state. */
  memberChanged(name: string, state: MemberState | undefined, session?: string): void {
    this.#review();
    this.#noteReturn(name, state, session);
    const nowMs = this.#clock.nowMs();
    if (this.#active.size === 0) this.#heardMs = nowMs;
    const wasActive = this.#active.has(name);
    const wasDown = this.#down.delete(name);
    this.#suspects.delete(name);
    if (state === "alive" || state === "suspect") {
      if (!wasActive) this.#active.set(name, wasDown ? nowMs + RETURN_MS : nowMs);
    } else {
      this.#active.delete(name);
      if (state !== undefined) this.#down.add(name);
    }
    if (state === "suspect") this.#suspects.add(name);
    if (state !== "suspect" && state !== "dead") this.#lost.delete(name);
    else if (wasActive && !this.#lost.has(name)) this.#lost.set(name, nowMs);
  }

  /** The members that this node's batches do not wait for: the suspects, and then the last to go down. */
  listUnreachable(): string[] {
    return [...this.#suspects, ...[...this.#down].reverse()];
  }

  /** Whether another member is up, and has known since `sinceMs` that this node is up too. */
  isKnownTo(name: string, sinceMs: number): boolean {
    return (this.#active.get(name) ?? Infinity) <= sinceMs;
  }

  /** Whether another member is alive, but was suspect or failed after `sinceMs`, and has not restarted. */
  hasReturned(name: string, sinceMs: number): boolean {
    // A restarted daemon may still be suspected for its crash, and knows nothing of the time before it.
    if ((this.#restarted.get(name) ?? -Infinity) > sinceMs) return false;
    return (this.#returned.get(name) ?? -Infinity) > sinceMs;
  }

  /** Whether this node has been in contact from `sinceMs` until now. */
  isUnbroken(sinceMs: number): boolean {
    return Math.max(this.#startMs, this.findBreakMs() + RETURN_MS) <= sinceMs;
  }

  /** The last time at which this node was out of contact; `-Infinity` if it never was. */
  findBreakMs(): number {
    this.#review();
    return this.#breakMs;
  }

  /** Call this at a start if the cluster has existed before. */
  break(): void {
    this.#breakMs = this.#clock.nowMs();
  }

  #noteReturn(name: string, state: MemberState | undefined, session: string | undefined): void {
    const wasAway = this.#suspects.has(name) || this.#down.has(name);
    if (state !== "alive" || this.#sessions.get(name) !== session) this.#returned.delete(name);
    else if (wasAway) this.#returned.set(name, this.#clock.nowMs());
    const hasRestarted = this.#sessions.has(name) && this.#sessions.get(name) !== session;
    if (hasRestarted) this.#restarted.set(name, this.#clock.nowMs());
    if (state === undefined) this.#restarted.delete(name);
    if (state === undefined) this.#sessions.delete(name);
    else this.#sessions.set(name, session);
  }

  #review(): void {
    this.#noticeSilence();
    if (this.#hasLostHalf()) this.break();
  }

  #noticeSilence(): void {
    const isSilent = this.#clock.nowMs() - this.#heardMs > SILENCE_MAX_MS;
    if (isSilent && this.#active.size > 0) this.break();
  }

  #hasLostHalf(): boolean {
    const nowMs = this.#clock.nowMs();
    for (const [name, sinceMs] of this.#lost) {
      if (nowMs - sinceMs <= LOST.forMs) break;
      this.#lost.delete(name);
    }
    const alive = 1 + this.#active.size - this.#suspects.size;
    if (this.#lost.size < alive) return false;
    const [sinceMs] = this.#lost.values().drop(alive - 1);
    return nowMs - sinceMs! >= LOST.afterMs;
  }
}
