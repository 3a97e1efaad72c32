/**
 * Clocks, random numbers and timers on Deno. This folder implements the interfaces of `lib/base/platform`.
 *
 * Invariants:
 * - Apart from tests and benchmarks, only this folder in `lib` uses the `Deno` global. The lint enforces
 *   that.
 * - The code works on Deno 2.6.8 and on the latest Deno. A workaround for one version names it in a comment.
 * - Permissions that are needed only during startup are revoked afterwards (`startup/permissions.ts`). Code
 *   that needs the C library or the environment must get it before that.
 * @module
 */
import type { Clock, Random, Timers } from "../platform/runtime.ts";

/** Maximum delay of `setTimeout`: 2^31 - 1 ms; a longer one fires at once. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;
/** Maximum bytes of one call of `crypto.getRandomValues` (Web Cryptography API, section 10.1.1). */
const RANDOM_CHUNK_BYTES = 65_536;

/** The clocks of the host. */
export class DenoClock implements Clock {
  /** Monotonic milliseconds since the start of the program. */
  nowMs(): number {
    return performance.now();
  }
  /** Milliseconds since the Unix epoch. */
  wallMs(): number {
    return Date.now();
  }
}

/** Random numbers from V8 (fast, not for secrets), random bytes from the operating system. */
export class DenoRandom implements Random {
  /** Uniform in [0, 1). Not for secrets. */
  next(): number {
    return Math.random();
  }
  /** `length` random bytes from the operating system. */
  bytes(length: number): Uint8Array<ArrayBuffer> {
    const bytes = new Uint8Array(length);
    for (let start = 0; start < length; start += RANDOM_CHUNK_BYTES) {
      crypto.getRandomValues(bytes.subarray(start, start + RANDOM_CHUNK_BYTES));
    }
    return bytes;
  }
}

/** One-shot timers of the host. */
export class DenoTimers implements Timers {
  /** Calls back once after `delayMs`, unless the returned function is called before. */
  readonly after: Timers["after"] = startTimer;
}

/**
 * Calls back once after `delayMs`, unless the returned function is called before. Unlike `setTimeout`
 * it has no maximum delay, and it can always be cancelled: Deno 2.6 ignores `clearTimeout` if the timer
 * is due in the current turn of the event loop.
 */
export function startTimer(delayMs: number, callback: () => void): () => void {
  let isCancelled = false;
  let cancelRest: (() => void) | undefined;
  const handle = setTimeout(() => {
    if (isCancelled) return;
    if (delayMs > LONGEST_DELAY_MS) cancelRest = startTimer(delayMs - LONGEST_DELAY_MS, callback);
    else callback();
  }, Math.max(0, Math.min(delayMs, LONGEST_DELAY_MS)));
  return () => {
    isCancelled = true;
    if (cancelRest === undefined) clearTimeout(handle);
    else cancelRest();
  };
}
