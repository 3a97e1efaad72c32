/**
 * Measures how far another clock is from this one, by one exchange of messages, as NTP does.
 * @module
 */

/** How far another clock is from that of this node. */
export interface ClockOffset {
  /** How far this node's clock is behind; negative if it is ahead. */
  readonly offsetMs: number;
  /** The true offset is no further from `offsetMs` than this: half the time of the exchange. */
  readonly marginMs: number;
}

/** The four timestamps of an exchange, in milliseconds since 1970. */
export interface ClockExchange {
  /** When the request was sent, by the clock of this node. */
  readonly sentMs: number;
  /** When it was received, by the other clock. */
  readonly receivedMs: number;
  /** When the answer was sent, by the other clock. */
  readonly transmittedMs: number;
  /** When the answer came, by the clock of this node. */
  readonly answeredMs: number;
}

/** The offset that an exchange shows (RFC 5905, section 8). */
export function clockOffset(exchange: ClockExchange): ClockOffset {
  const { sentMs, receivedMs, transmittedMs, answeredMs } = exchange;
  return {
    offsetMs: (receivedMs - sentMs + transmittedMs - answeredMs) / 2,
    marginMs: Math.max(0, answeredMs - sentMs - (transmittedMs - receivedMs)) / 2,
  };
}
