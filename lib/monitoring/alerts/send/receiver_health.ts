/**
 * How the attempts of one node to reach one receiver have ended: counts, back-off and log.
 * @module
 */
import { backoffMs } from "../../../base/platform/backoff.ts";
import type { Clock, Log, LogFields, Random } from "../../../base/platform/runtime.ts";
import type { ReceiverState } from "../../../model/views/receiver_model.ts";
import type { DeliveryFailure } from "../receivers/attempt.ts";

const RETRY = { firstMs: 2_000, maxMs: 60_000 };
/** How long the status shows a refusal. */
const REFUSAL_SHOWN_MS = 24 * 3_600_000;

/** What the health of a receiver needs of its node. */
export interface HealthHost {
  /** Called when the `error` or the `refusal` of the receiver changes. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly random: Pick<Random, "next">;
  readonly log: Log;
}

/** Records the ends of attempts, and says when the next one is due. */
export class ReceiverHealth {
  readonly #receiver: string;
  readonly #host: HealthHost;
  #counts = { sent: 0, failed: 0, refused: 0 };
  #retry = { attempt: 0, atMs: 0 };
  #retryAfterAtMs = 0;
  #error: string | undefined;
  #refusal: { readonly text: string; readonly untilMs: number } | undefined;

  constructor(receiver: string, host: HealthHost) {
    this.#receiver = receiver;
    this.#host = host;
  }

  /** For the status. */
  get state(): Omit<ReceiverState, "name" | "kind" | "queued"> {
    const error = this.#error;
    const refusal = this.#refusal?.text;
    return { ...this.#counts, ...(error && { error }), ...(refusal && { refusal }) };
  }

  /** Whether the next attempt may start. */
  get isDue(): boolean {
    return this.#host.clock.nowMs() >= this.#retry.atMs && !this.isAskedToWait;
  }

  /** Whether a `Retry-After` delay is still running. */
  get isAskedToWait(): boolean {
    return this.#host.clock.nowMs() < this.#retryAfterAtMs;
  }

  /** Whether the receiver has failed, and a retry waits. */
  get isRetrying(): boolean {
    return this.#retry.attempt > 0;
  }

  /** The receiver has accepted a message. */
  accepted(fields: LogFields, level: "info" | "debug" = "info"): void {
    this.#counts.sent++;
    this.#write(level, "notification_sent", "sent a notification", fields);
    this.reset();
  }

  /** The receiver is down; the message is tried again. */
  failed({ reason, retryAfterMs = 0 }: DeliveryFailure, fields: LogFields): void {
    const { clock, random } = this.#host;
    const { attempt } = this.#retry;
    this.#counts.failed++;
    this.#retryAfterAtMs = clock.nowMs() + retryAfterMs;
    const atMs = clock.nowMs() + backoffMs({ ...RETRY, attempt, random });
    this.#retry = { attempt: attempt + 1, atMs };
    const level = reason === this.#error ? "debug" : "warn";
    this.#write(level, "notification_failed", `cannot send a notification: ${reason}`, fields);
    this.#setError(reason);
  }

  /** The receiver has refused a message that is tried again in a smaller form. */
  shortened({ reason }: DeliveryFailure, fields: LogFields): void {
    this.#counts.failed++;
    this.#write("info", "notification_shortened", `shortened a notification: ${reason}`, fields);
  }

  /**
   * The receiver has refused all forms of a message. It counts as down until it accepts a message. A refused
   * retry does not mark it as down again, because it may accept all other messages.
   */
  rejected({ reason }: DeliveryFailure, fields: LogFields, { isRetry = false } = {}): void {
    this.#counts.failed++;
    this.#retry = { attempt: 0, atMs: 0 };
    if (!isRetry) this.#error = "it has refused the last notification";
    this.refused(reason, fields);
  }

  /** A message has not reached the receiver, or one of its recipients. */
  refused(reason: string, fields: LogFields): void {
    const { clock, onChange } = this.#host;
    const at = new Date(clock.wallMs()).toISOString().replace(/\.\d+/, "");
    this.#counts.refused++;
    this.#refusal = { text: `at ${at}: ${reason}`, untilMs: clock.nowMs() + REFUSAL_SHOWN_MS };
    this.#write("error", "notification_refused", `a notification was refused: ${reason}`, fields);
    onChange();
  }

  /** The settings of the receiver have changed, so the next attempt need not wait. */
  retryNow(): void {
    this.#retry = { ...this.#retry, atMs: 0 };
    this.#retryAfterAtMs = 0;
  }

  /** Nothing waits for the receiver any more. */
  reset(): void {
    this.#retry = { attempt: 0, atMs: 0 };
    this.#setError(undefined);
  }

  /** Ends the report of a refusal: if it is old, or at once after a test that was accepted. */
  expire({ isTested = false } = {}): void {
    const { clock, onChange } = this.#host;
    if (this.#refusal === undefined || (!isTested && clock.nowMs() < this.#refusal.untilMs)) return;
    this.#refusal = undefined;
    if (!this.isRetrying) this.#error = undefined;
    onChange();
  }

  #setError(error: string | undefined): void {
    if (error === undefined && this.#error === undefined) return;
    this.#error = error;
    this.#host.onChange();
  }

  #write(level: Parameters<Log["write"]>[0], event: string, text: string, fields: LogFields): void {
    this.#host.log.write(level, event, text, { receiver: this.#receiver, ...fields });
  }
}
