/**
 * Matches responses to requests. A request has a random nonce and is delivered until a response
 * repeats that nonce, or until its deadline. Nothing of it survives a restart.
 * @module
 */
import { REPORT_NONCE_BYTES } from "../../base/limits.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { Delivery, type DeliveryPlan, type DeliveryRuntime } from "./delivery.ts";

/** A response, and how long it took. */
export interface Answered<Response> {
  readonly response: Response;
  /** From the first attempt of the request to the response. */
  readonly roundTripMs: number;
}

/** Called once with the response to a request, or with `undefined` if none came in time. */
export type OnAnswer<Response> = (answered: Answered<Response> | undefined) => void;

/** The requests of one kind that wait for their responses. */
export class Requests<Response> {
  readonly #runtime: DeliveryRuntime & { readonly clock: Clock };
  /** By nonce: ends the request. */
  readonly #waiting = new Map<string, (response?: Response) => void>();

  constructor(runtime: DeliveryRuntime & { readonly clock: Clock }) {
    this.#runtime = runtime;
  }

  /** Number of requests that wait. */
  get size(): number {
    return this.#waiting.size;
  }

  /** Whether the request with this nonce still waits. */
  has(nonce: Uint8Array): boolean {
    return this.#waiting.has(nonce.toHex());
  }

  /** Sends the request that `planOf` makes of a nonce. It may arrive more than once. */
  ask(
    planOf: (nonce: Uint8Array) => DeliveryPlan,
    timeoutMs: number,
    done: OnAnswer<Response>,
  ): void {
    const { random, timers, clock } = this.#runtime;
    const nonce = random.bytes(REPORT_NONCE_BYTES);
    const delivery = new Delivery(planOf(nonce), this.#runtime);
    const sentMs = clock.nowMs();
    const end = (response?: Response): void => {
      this.#waiting.delete(nonce.toHex());
      cancelDeadline();
      delivery.stop();
      done(response === undefined ? undefined : { response, roundTripMs: clock.nowMs() - sentMs });
    };
    const cancelDeadline = timers.after(timeoutMs, () => end());
    this.#waiting.set(nonce.toHex(), end);
    delivery.send();
  }

  /** Handles a response; false if no request with this nonce waits. */
  answer(nonce: Uint8Array, response: Response): boolean {
    const end = this.#waiting.size === 0 ? undefined : this.#waiting.get(nonce.toHex());
    end?.(response);
    return end !== undefined;
  }

  /** Ends all requests without a response. */
  abandon(): void {
    for (const end of this.#waiting.values()) end();
  }
}
