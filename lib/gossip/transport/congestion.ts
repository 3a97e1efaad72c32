/**
 * Congestion control of the packets to one member: the window of packets in flight, and the back-off
 * of the retransmission timeout.
 * @module
 */
import { RoundTrip, TIMEOUT_MAX_MS } from "./round_trip.ts";

/** Window at first. */
const WINDOW_FIRST = 16;
/** Smallest window, whatever the loss. */
const WINDOW_MIN = 4;
/** Largest window: a packet takes about 2.3 kB of Linux's default receive buffer of 208 KiB, so half of it. */
const WINDOW_MAX = 48;
/** The back-off multiplies the timeout by this at each loss without an ack, up to `BACKOFF_MAX`. */
const BACKOFF_STEP = 1.3;
const BACKOFF_MAX = 4;

/** Round-trip time, retransmission timeout and window of one member. */
export class CongestionControl {
  #window = WINDOW_FIRST;
  #backoff = 1;
  /** Packets acknowledged since the last loss. */
  #acknowledged = 0;

  /** The estimate for this member. */
  readonly roundTrip: RoundTrip;

  /** `all`: the estimate for all members together. */
  constructor(all?: RoundTrip) {
    this.roundTrip = new RoundTrip(all);
  }

  /** Maximum number of packets in flight. */
  get window(): number {
    return Math.floor(this.#window);
  }

  /** A packet that is not acknowledged after this time counts as lost. */
  get timeoutMs(): number {
    return Math.min(TIMEOUT_MAX_MS, this.roundTrip.timeoutMs * this.#backoff);
  }

  /**
   * Packets were acknowledged: widens the window by half their number, and ends the back-off if the
   * member has been measured. If its round trip is longer than the first timeout, it could never be
   * measured without the back-off (Karn's algorithm).
   */
  acknowledged(packets: number): void {
    if (this.roundTrip.smoothedMs !== undefined) this.#backoff = 1;
    this.#acknowledged += packets;
    this.#window = Math.min(WINDOW_MAX, this.#window + packets / 2);
  }

  /**
   * Packets timed out together. Random loss does not shrink the window; it is halved only if more
   * packets were lost than acknowledged since the last loss, which a full buffer causes.
   */
  lost(packets: number): void {
    if (packets === 0) return;
    if (this.#acknowledged === 0 || this.roundTrip.smoothedMs === undefined) {
      this.#backoff = Math.min(BACKOFF_MAX, this.#backoff * BACKOFF_STEP);
    }
    if (packets > this.#acknowledged) this.#window = Math.max(WINDOW_MIN, this.#window / 2);
    this.#acknowledged = 0;
  }
}
