/**
 * Polling with a deadline, for commands that wait for something in the cluster.
 * @module
 */
import { pause } from "../base/platform/on_abort.ts";
import type { Clock, Timers } from "../base/platform/runtime.ts";

/** What a poll needs of a command's context. */
export interface PollContext {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly interrupted: AbortSignal;
}

/** What to read, and for how long. */
export interface PollOptions<T> {
  /**
   * Must reject once the command is interrupted, as each request to the daemon does. It may call `noteProgress`,
   * which starts the timeout again.
   */
  readonly read: (noteProgress: () => void) => Promise<T>;
  readonly isDone: (reading: T) => boolean;
  readonly timeoutMs: number;
  /** The pause after a reading. `attempt` counts from 0. */
  readonly intervalMs: number | ((reading: T, attempt: number) => number);
  /** Says what the command waits for. Called once, before the first pause. */
  readonly explain?: (reading: T) => void;
}

/**
 * Reads until a reading is done or the time is over, and resolves with the last reading. It never gives up
 * after a pause without reading once more.
 */
export async function pollUntil<T>(
  { clock, timers, interrupted }: PollContext,
  { read, isDone, timeoutMs, intervalMs, explain }: PollOptions<T>,
): Promise<T> {
  let deadlineMs = clock.nowMs() + timeoutMs;
  const noteProgress = () => {
    deadlineMs = clock.nowMs() + timeoutMs;
  };
  for (let attempt = 0;; attempt++) {
    const reading = await read(noteProgress);
    if (isDone(reading) || clock.nowMs() >= deadlineMs) return reading;
    if (attempt === 0) explain?.(reading);
    const delayMs = typeof intervalMs === "number" ? intervalMs : intervalMs(reading, attempt);
    await pause(delayMs, timers, interrupted);
  }
}
