/**
 * Remembers when this node first met another member. The time belongs to the state of its cluster, so a node that
 * is wiped or moved to another cluster joins anew.
 * @module
 */
import { count, decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** How long the other members may have listed this node before it learned of them. */
const JOIN_MS = 2_000;

export interface FirstJoinOptions {
  readonly records: Records;
  /** Whether an earlier session knew another member. Without a stored time, the node has then joined long ago. */
  readonly hadMembers: boolean;
  /** Must include the time in which the machine is suspended, as the ages of batches do. */
  readonly clock: Clock;
}

/** The first join of one node. */
export class FirstJoin {
  readonly #options: FirstJoinOptions;
  readonly #startMs: number;
  #readAgeMs: (() => number) | undefined;

  /** Raises `StoreError` and `WireError`. */
  constructor(options: FirstJoinOptions) {
    const { records, hadMembers, clock } = options;
    this.#options = options;
    this.#startMs = clock.nowMs();
    const [stored] = records.list();
    if (stored === undefined && !hadMembers) return;
    const atMs = stored && decodeMessage(stored[1], { codec: count(), what: "the first join" });
    this.#readAgeMs = () => {
      const ageMs = clock.wallMs() - (atMs ?? -Infinity);
      // A join cannot be later than the start of this session, so the clock was set back.
      return ageMs < clock.nowMs() - this.#startMs ? Infinity : ageMs;
    };
  }

  /** Call this whenever another member is up. */
  note(): void {
    if (this.#readAgeMs !== undefined) return;
    const { records, clock } = this.#options;
    // Use the monotonic clock, because the wall clock of a new machine may be about to jump.
    const atMs = Math.max(this.#startMs, clock.nowMs() - JOIN_MS);
    this.#readAgeMs = () => clock.nowMs() - atMs;
    void records.put("at", encodeMessage(count(), Math.floor(clock.wallMs() - this.#readAgeMs())));
  }

  /** Whether a batch of another member, which has the given age, was sent before the first join. */
  isEarlier(ageMs: number): boolean {
    this.note();
    return ageMs > this.#readAgeMs!();
  }
}
