/**
 * Delivers a message until it is acknowledged: one retry loop with exponential back-off, for every
 * message that must arrive although the link may give up, or the receiver may restart.
 *
 * With `failedDelayMs: 1_000` and `maxDelayMs: 10_000`, attempts that the link gives up are repeated after
 * 1, 2, 4, 8, 10, 10, … seconds, each with a jitter of 25 %.
 * @module
 */
import { backoffMs } from "../../base/platform/backoff.ts";
import type { Random, Timers } from "../../base/platform/runtime.ts";

/** An attempt that waits for a slow receiver looks at this interval whether it still is slow. */
const SLOW_RECHECK_MS = 1_000;

/** How one message is sent, and when it is sent again. */
export interface DeliveryPlan {
  /**
   * Sends it as a datagram, before the first attempt: the answer then is its only ack. Returns how long
   * to wait for the answer, or `undefined` if it has sent nothing.
   */
  readonly sendDatagram?: () => number | undefined;
  /** Sends it over the link, and calls `failed` if the link gives up. `attempt` counts from 0. */
  readonly send: (attempt: number, failed: () => void) => void;
  /** Wait for the answer to the first attempt; absent if the ack of the link is the answer. */
  readonly answerTimeoutMs?: number;
  /** Delay after a first attempt that has failed. */
  readonly failedDelayMs: number;
  /** Both delays double with each attempt, up to this. */
  readonly maxDelayMs: number;
  /** A lower bound of the next delay, such as while the receiver is down. Default 0. */
  readonly minDelayMs?: () => number;
  /**
   * Whether the receiver is slow, so that earlier copies probably wait there. The attempts after the
   * first two, which try both ways, then are `maxDelayMs` apart. Default: it is not.
   */
  readonly isSlow?: () => boolean;
}

/** What a `Delivery` needs of the runtime. */
export interface DeliveryRuntime {
  readonly timers: Timers;
  readonly random: Random;
}

/** One message on its way. It is sent from `send` or `sendAfter` on, until `stop`. */
export class Delivery {
  readonly #plan: DeliveryPlan;
  readonly #runtime: DeliveryRuntime;
  #wasSent = false;
  #attempt = 0;
  /** Counts the calls of `stop`, so that the failure of an earlier attempt is ignored. */
  #generation = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(plan: DeliveryPlan, runtime: DeliveryRuntime) {
    this.#plan = plan;
    this.#runtime = runtime;
  }

  /** Makes the next attempt now. */
  send(): void {
    const { sendDatagram, send, answerTimeoutMs, failedDelayMs } = this.#plan;
    const waitMs = this.#wasSent ? undefined : sendDatagram?.();
    this.#wasSent = true;
    if (waitMs !== undefined) return this.sendAfter(waitMs);
    const attempt = this.#attempt++;
    if (answerTimeoutMs === undefined) this.stop();
    else this.#backOff(attempt, answerTimeoutMs);
    const generation = this.#generation;
    send(attempt, () => {
      if (generation === this.#generation) this.#backOff(attempt, failedDelayMs);
    });
  }

  /** Makes the next attempt after `delayMs`, and none before. */
  sendAfter(delayMs: number): void {
    this.stop();
    this.#cancelTimer = this.#runtime.timers.after(delayMs, () => this.send());
  }

  /** As `sendAfter`, and the back-off starts again: the receiver is back. */
  restartAfter(delayMs: number): void {
    this.#attempt = 0;
    this.sendAfter(delayMs);
  }

  /** Makes no further attempt: the message was answered, or is no longer needed. */
  stop(): void {
    this.#generation++;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  #backOff(attempt: number, firstMs: number): void {
    const { maxDelayMs: maxMs, minDelayMs } = this.#plan;
    const delayMs = backoffMs({ attempt, firstMs, maxMs, random: this.#runtime.random });
    this.#retryAfter(Math.max(delayMs, minDelayMs?.() ?? 0), 0);
  }

  #retryAfter(delayMs: number, waitedMs: number): void {
    const { isSlow, maxDelayMs } = this.#plan;
    this.stop();
    this.#cancelTimer = this.#runtime.timers.after(delayMs, () => {
      const isHeld = this.#attempt >= 2 && waitedMs + delayMs < maxDelayMs && isSlow?.();
      if (isHeld) this.#retryAfter(SLOW_RECHECK_MS, waitedMs + delayMs);
      else this.send();
    });
  }
}
