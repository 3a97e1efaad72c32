/**
 * Detects that this daemon cannot write its state, or that it keeps stalling.
 * @module
 */
import type { Records } from "../runtime/records.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { Degradation } from "../status/degradation.ts";

const SAMPLE_MS = 5_000;
/** A sample is late if its timer is delayed by this much. One freeze of any length delays only one sample. */
const LATE_MS = 1_000;
/** The daemon is stalled if `LATE_SAMPLES` of the last `WINDOW_SAMPLES` were late. */
const LATE_SAMPLES = 8;
const WINDOW_SAMPLES = 12;
/** A problem ends after this many good samples in a row. */
const RECOVERY_SAMPLES = 3;
/** A daemon without write errors tests its disk once in this many samples. */
const ROUTINE_TEST_SAMPLES = 12;
/** The size of a write that tests for recovery. A small record may still fit into a page of the database on a full disk. */
const TEST_BYTES = 16 * 1024;

export interface SelfMonitorOptions extends Pick<Runtime, "clock" | "timers"> {
  /** For test writes. */
  readonly records: Records;
  /** Whether the audit log can be written. */
  readonly testAuditLog: () => boolean;
  /** Called when `list` has changed. */
  readonly onChange: () => void;
}

/** The problems of one daemon. */
export class SelfMonitor {
  readonly #options: SelfMonitorOptions;
  readonly #problems = new Set<Degradation>();
  /** Whether each of the last samples was late, the oldest first. */
  #samples: boolean[] = [];
  #goodWrites = 0;
  #sampleCount = 0;

  constructor(options: SelfMonitorOptions) {
    this.#options = options;
  }

  /** The current problems. */
  list(): Degradation[] {
    return [...this.#problems].sort();
  }

  /** To be called when a write of the state has failed. */
  writeFailed(): void {
    this.#goodWrites = 0;
    this.#set("state_unwritable", true);
  }

  /** Takes samples until the timers are closed. */
  start(): void {
    const { clock, timers, testAuditLog } = this.#options;
    const dueMs = clock.nowMs() + SAMPLE_MS;
    timers.after(SAMPLE_MS, () => {
      this.#addSample(clock.nowMs() - dueMs >= LATE_MS);
      if (!testAuditLog()) this.writeFailed();
      else if (this.#problems.has("state_unwritable")) void this.#testWrite(TEST_BYTES);
      else if (++this.#sampleCount % ROUTINE_TEST_SAMPLES === 0) void this.#testWrite(1);
      this.start();
    });
  }

  #addSample(isLate: boolean): void {
    const samples = this.#samples = [...this.#samples, isLate].slice(-WINDOW_SAMPLES);
    if (!this.#problems.has("stalled")) {
      this.#set("stalled", samples.filter(Boolean).length >= LATE_SAMPLES);
    } else if (!samples.slice(-RECOVERY_SAMPLES).includes(true)) {
      this.#samples = [];
      this.#set("stalled", false);
    }
  }

  /** A daemon may write nothing for a long time, so the absence of errors proves nothing. */
  async #testWrite(bytes: number): Promise<void> {
    const { records } = this.#options;
    const error = await records.put("test", new Uint8Array(bytes)) ??
      await records.put("test", undefined, { lazy: true });
    if (error !== undefined) this.writeFailed();
    else if (++this.#goodWrites >= RECOVERY_SAMPLES) this.#set("state_unwritable", false);
  }

  #set(problem: Degradation, isPresent: boolean): void {
    if (this.#problems.has(problem) === isPresent) return;
    if (!this.#problems.delete(problem)) this.#problems.add(problem);
    this.#options.onChange();
  }
}
