/**
 * Connects to the first address of a service that accepts, as "Happy Eyeballs" (RFC 8305): an
 * address that does not answer delays the next one by 250 ms only.
 * @module
 */
import { startTimer } from "../runtime.ts";

/** The delay before the next address is tried too (RFC 8305, section 5). */
const ATTEMPT_DELAY_MS = 250;

/** How to connect to one address. */
export interface Attempts<C> {
  /** Rejects if the address does not accept, or if the signal aborts. */
  open(address: string, signal: AbortSignal): Promise<C>;
  /** Ends all attempts. */
  readonly signal: AbortSignal;
}

/**
 * Resolves with the first connection; the other attempts end, and late connections are closed.
 * Rejects with the error of the first address if none accepts. `addresses` must not be empty.
 */
export function firstConnection<C extends { close(): void }>(
  addresses: readonly string[],
  { open, signal }: Attempts<C>,
): Promise<C> {
  const rest = [...addresses];
  const won = new AbortController();
  const attempts = AbortSignal.any([signal, won.signal]);
  const first = Promise.withResolvers<C>();
  const errors = new Map<string, unknown>();
  let cancelTimer = () => {};
  const onOpen = (connection: C) => {
    if (won.signal.aborted) return connection.close();
    cancelTimer();
    first.resolve(connection);
    won.abort();
  };
  const next = () => {
    cancelTimer();
    const address = rest.shift();
    if (address === undefined || attempts.aborted) return;
    if (rest.length > 0) cancelTimer = startTimer(ATTEMPT_DELAY_MS, next);
    open(address, attempts).then(onOpen, (error) => {
      errors.set(address, error);
      if (attempts.aborted || errors.size === addresses.length) {
        first.reject(errors.get(addresses[0]!) ?? error);
      }
      next();
    });
  };
  next();
  return first.promise;
}
