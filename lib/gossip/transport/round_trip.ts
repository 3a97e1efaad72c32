/**
 * The estimate of the round-trip time, and the retransmission timeout that follows from it (TCP's, RFC
 * 6298). Every timeout of the transport that depends on the network is derived from it.
 * @module
 */

/**
 * Smallest retransmission timeout of a peer that has not been measured. Lower: a lost first packet
 * is sent again sooner; higher: fewer needless retransmissions to distant peers.
 */
const TIMEOUT_FIRST_MS = 100;
/** Smallest retransmission timeout. */
const TIMEOUT_MIN_MS = 60;
/** Largest retransmission timeout, back-off included. */
export const TIMEOUT_MAX_MS = 2_000;

/** The round-trip time of one peer, or of all peers together. */
export class RoundTrip {
  readonly #all: RoundTrip | undefined;
  /** `SRTT` of RFC 6298. */
  #smoothedMs: number | undefined;
  /** `RTTVAR` of RFC 6298. */
  #variationMs = 0;

  /**
   * `all` gets each sample too, and is used until this peer has one: each batch has another push tree,
   * so most messages of a large cluster go to a peer that was never measured.
   */
  constructor(all?: RoundTrip) {
    this.#all = all;
  }

  /** The smoothed round-trip time; `undefined` before the first sample. */
  get smoothedMs(): number | undefined {
    return this.#smoothedMs;
  }

  /** The retransmission timeout, without back-off. */
  get timeoutMs(): number {
    if (this.#smoothedMs === undefined) {
      return Math.max(TIMEOUT_FIRST_MS, this.#all?.timeoutMs ?? 0);
    }
    const estimateMs = this.#smoothedMs + 4 * this.#variationMs;
    return Math.min(TIMEOUT_MAX_MS, Math.max(TIMEOUT_MIN_MS, estimateMs));
  }

  /** Records the round-trip time of a packet that was not retransmitted (Karn's algorithm). */
  sample(measuredMs: number): void {
    this.#all?.sample(measuredMs);
    // The machine may have been suspended meanwhile.
    const ms = Math.min(measuredMs, TIMEOUT_MAX_MS);
    if (this.#smoothedMs === undefined) {
      this.#smoothedMs = ms;
      this.#variationMs = ms / 2;
      return;
    }
    this.#variationMs += (Math.abs(this.#smoothedMs - ms) - this.#variationMs) / 4;
    this.#smoothedMs += (ms - this.#smoothedMs) / 8;
  }
}
