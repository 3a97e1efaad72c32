/**
 * Writes the lines of the log to a stream whose reader may be slow, or may have stopped reading.
 * @module
 */
import { concat } from "@std/bytes";
import { LOG_BUFFER_MAX_BYTES } from "../limits.ts";
import { countFitting } from "../lists.ts";
import type { Timers } from "../platform/runtime.ts";

/**
 * Maximum bytes of one write. A write to a pipe of up to 4096 bytes is not split by the writes of
 * other processes (`PIPE_BUF` of Linux, pipe(7)), and waits in a non-blocking pipe until all of it
 * fits.
 */
const WRITE_MAX_BYTES = 4096;
/** Time until the next write to a non-blocking pipe that was full. */
const RETRY_MS = 50;
const LINE_FEED = 0x0a;

export interface LogOutputOptions {
  /**
   * Writes the start of `bytes` and resolves with the number of bytes. May wait for the reader for
   * ever; rejects with `Deno.errors.WouldBlock` if a non-blocking pipe is full.
   */
  readonly write: (bytes: Uint8Array) => Promise<number>;
  /** For the next try on a full pipe, and for the deadline of `close`. */
  readonly timers: Timers;
}

/** One line that waits to be written. */
interface Line {
  readonly bytes: Uint8Array;
  /** Number of dropped lines that it stands for; 1 for a line of the log itself. */
  readonly lines: number;
}

/**
 * Writes lines in order, without blocking the event loop: if the reader stalls, lines wait in
 * memory up to `LOG_BUFFER_MAX_BYTES`, further ones are dropped and counted, and the count is
 * written as soon as the reader has read half of those that wait.
 */
export class LogOutput {
  readonly #options: LogOutputOptions;
  readonly #encoder = new TextEncoder();
  #waiting: Line[] = [];
  #waitingBytes = 0;
  #dropped = 0;
  /** Whether a write failed in the middle of a line. */
  #midLine = false;
  #writing: Promise<void> | undefined;
  #lossLine: (lines: number) => string = (lines) => `${lines} lines were dropped\n`;

  /** Writes nothing yet. */
  constructor(options: LogOutputOptions) {
    this.#options = options;
  }

  /** Sets how a line says that `lines` lines were dropped. */
  describeLoss(lossLine: (lines: number) => string): void {
    this.#lossLine = lossLine;
  }

  /** Writes a line later, or drops and counts it. Never throws and never blocks. */
  write(line: string): void {
    this.#sayLoss();
    if (this.#dropped > 0 || !this.#add({ bytes: this.#encoder.encode(line), lines: 1 })) {
      this.#dropped++;
    }
    this.#start();
  }

  /** Waits until all lines are written, at most `timeoutMs`: the reader may never read them. */
  async close(timeoutMs: number): Promise<void> {
    this.#sayLoss();
    this.#start();
    const late = Promise.withResolvers<void>();
    const cancel = this.#options.timers.after(timeoutMs, late.resolve);
    await Promise.race([this.#writing, late.promise]);
    cancel();
  }

  #start(): void {
    if (this.#writing !== undefined || this.#waiting.length === 0) return;
    this.#writing = this.#writeAll();
  }

  /** Adds a line if there is room. One that waits alone may be of any length. */
  #add(line: Line): boolean {
    const bytes = this.#waitingBytes + line.bytes.length;
    if (this.#waitingBytes > 0 && bytes > LOG_BUFFER_MAX_BYTES) return false;
    this.#waiting.push(line);
    this.#waitingBytes = bytes;
    return true;
  }

  /** Queues the line that reports dropped lines, once half of the buffer is free again. */
  #sayLoss(): void {
    if (this.#dropped === 0 || this.#waitingBytes > LOG_BUFFER_MAX_BYTES / 2) return;
    const lines = this.#dropped;
    this.#dropped = 0;
    this.#add({ bytes: this.#encoder.encode(this.#lossLine(lines)), lines });
  }

  /**
   * Writes all queued lines. There must be no `await` between finding the queue empty and clearing
   * `#writing`, or a line could be left behind.
   */
  async #writeAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const lines = this.#nextLines();
      const written = await this.#writeLines(lines);
      for (const { bytes } of lines) this.#waitingBytes -= bytes.length;
      if (written) this.#sayLoss();
      // Report the loss before the next line. Reporting it now would fail too, in an endless loop.
      else for (const line of lines) this.#dropped += line.lines;
    }
    this.#writing = undefined;
  }

  /** Takes as many lines as fit in one write, at least one. */
  #nextLines(): Line[] {
    const count = countFitting(this.#waiting, WRITE_MAX_BYTES, (line) => line.bytes.length);
    return this.#waiting.splice(0, Math.max(1, count));
  }

  /** Returns whether all was written; false if the reader is gone or the disk is full. */
  async #writeLines(lines: readonly Line[]): Promise<boolean> {
    const texts = lines.map(({ bytes }) => bytes);
    let rest = concat(this.#midLine ? [new Uint8Array([LINE_FEED]), ...texts] : texts);
    while (rest.length > 0) {
      try {
        const count = await this.#options.write(rest);
        if (count > 0) this.#midLine = rest[count - 1] !== LINE_FEED;
        rest = rest.subarray(count);
      } catch (error) {
        if (!(error instanceof Deno.errors.WouldBlock)) return false;
        await new Promise<void>((resolve) => this.#options.timers.after(RETRY_MS, resolve));
      }
    }
    return true;
  }
}
