/**
 * The deadline of a call to a network service. It also expires when the check ends.
 * @module
 */
import { HostError, ServiceError } from "../../errors.ts";
import type { ServiceCall } from "../../platform/services.ts";
import { startTimer } from "../runtime.ts";

/** Ends everything that belongs to one call. */
export class CallEnd {
  readonly #ended = new AbortController();
  readonly #clear: () => void;
  /** Names the service, to begin the message of an error. */
  readonly subject: string;

  constructor(subject: string, { timeoutMs, totalMs = timeoutMs, signal }: ServiceCall) {
    this.subject = subject;
    const seconds = Math.round(totalMs / 10) / 100;
    const late = new ServiceError(`${subject}: no answer within ${seconds} s`, {
      failure: "unreached",
    });
    const cancelTimer = startTimer(timeoutMs, () => this.#ended.abort(late));
    const onAbort = () => this.#ended.abort(new HostError(`${subject}: the check has ended`));
    signal.addEventListener("abort", onAbort);
    if (signal.aborted) onAbort();
    this.#clear = () => {
      cancelTimer();
      signal.removeEventListener("abort", onAbort);
    };
  }

  /** Aborts with the error that the call then rejects with. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Cancels the deadline. */
  clear(): void {
    this.#clear();
  }

  /** Races a promise against the deadline. If the deadline wins, `discard` receives the late result. */
  async race<T>(promise: Promise<T>, discard: (late: T) => void = () => {}): Promise<T> {
    const ended = Promise.withResolvers<never>();
    ended.promise.catch(() => {});
    const onAbort = () => {
      promise.then(discard, () => {});
      ended.reject(this.signal.reason);
    };
    this.signal.addEventListener("abort", onAbort);
    if (this.signal.aborted) onAbort();
    try {
      return await Promise.race([ended.promise, promise]);
    } finally {
      this.signal.removeEventListener("abort", onAbort);
    }
  }
}
