/**
 * What a host of a virtual network can send and receive in a time: the rate of its network card, the
 * processor time that its process needs for what it receives, and the receive buffer of its socket.
 * @module
 */

/** The capacity of every host. */
export interface Capacity {
  /** Rate of the network card, in each direction. */
  readonly bytesPerMs: number;
  /** Time in which the process handles one packet; it handles nothing else meanwhile. */
  readonly packetMs: number;
  /** The same for what arrives at once on a TCP connection: its opening, its bytes, or its end. */
  readonly segmentMs: number;
  /** Packets that wait to be handled; further ones are lost. */
  readonly bufferPackets: number;
}

/** What one host has sent and received, and what waits there. */
export class HostQueues {
  /** When the last packet has left the host. */
  #leftAtMs = 0;
  /** When all that has arrived is handled. */
  #handledAtMs = 0;
  #waiting = 0;
  /** Packets that have arrived, lost ones too. */
  received = 0;
  /** Packets that were lost because the buffer was full. */
  overflows = 0;
  /** What the process of this host needs on top for all that it handles, as when it is starved. */
  extraMs = 0;

  /** Sends a packet after those before it; returns how long it takes to leave the host. */
  leaveMs(nowMs: number, { bytes, capacity }: { bytes: number; capacity: Capacity }): number {
    this.#leftAtMs = Math.max(this.#leftAtMs, nowMs) + bytes / capacity.bytesPerMs;
    return this.#leftAtMs - nowMs;
  }

  /**
   * Receives a packet; returns how long it takes until the process handles it, or `undefined` if it is
   * lost. `handled` is to be called then.
   */
  packetMs(nowMs: number, capacity: Capacity): number | undefined {
    this.received++;
    if (this.#waiting >= capacity.bufferPackets) {
      this.overflows++;
      return undefined;
    }
    this.#waiting++;
    return this.handleMs(nowMs, capacity.packetMs);
  }

  /** Takes a packet out of the buffer. */
  handled(): void {
    this.#waiting--;
  }

  /** How long it takes until the process has handled something more, which takes `tookMs`. */
  handleMs(nowMs: number, tookMs: number): number {
    this.#handledAtMs = Math.max(this.#handledAtMs, nowMs) + tookMs + this.extraMs;
    return this.#handledAtMs - nowMs;
  }
}
