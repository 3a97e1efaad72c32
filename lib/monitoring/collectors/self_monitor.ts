/**
 * Reports that this daemon cannot write its state, is slow, or keeps stalling.
 * @module
 */
import type { Lag, LagReport } from "../../base/platform/lag.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { type Degradation, SLOW_DAEMON } from "../../model/views/degradation.ts";

/** The state is writable again after this many good samples in a row. */
const RECOVERY_SAMPLES = 3;
/** A daemon without write errors tests its disk once in this many samples. */
const ROUTINE_TEST_SAMPLES = 12;
/** The size of a write that tests for recovery. A small record may still fit into a page of the database on a full disk. */
const TEST_BYTES = 16 * 1024;

export interface SelfMonitorOptions extends Pick<Runtime, "log" | "timers"> {
  readonly lag: Pick<Lag, "report">;
  /** For test writes. */
  readonly records: Records;
  /** Whether the audit log can be written. */
  readonly testAuditLog: () => boolean;
  /** Called when `list` or `isSlow` has changed. */
  readonly onChange: () => void;
}

/** The problems of one daemon. */
export class SelfMonitor {
  readonly #options: SelfMonitorOptions;
  readonly #problems = new Set<Degradation>();
  #isSlow = false;
  #goodWrites = 0;
  #sampleCount = 0;

  constructor(options: SelfMonitorOptions) {
    this.#options = options;
  }

  /** Whether the daemon has acted as a slow node for a minute. Unlike a problem, that raises no alert. */
  get isSlow(): boolean {
    return this.#isSlow;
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

  /** Takes a sample with each report of the lag, until the timers are closed. */
  start(): void {
    const { lag, timers, testAuditLog } = this.#options;
    lag.report(timers, (report) => {
      this.#noteLag(report);
      if (!testAuditLog()) this.writeFailed();
      else if (this.#problems.has("state_unwritable")) void this.#testWrite(TEST_BYTES);
      else if (++this.#sampleCount % ROUTINE_TEST_SAMPLES === 0) void this.#testWrite(1);
    });
  }

  #noteLag({ staysSlow, keepsStalling }: LagReport): void {
    const { log, onChange } = this.#options;
    this.#set("stalled", keepsStalling);
    if (staysSlow === this.#isSlow) return;
    this.#isSlow = staysSlow;
    if (staysSlow) log.write("warn", "daemon_slow", `the ${SLOW_DAEMON}`);
    else log.write("info", "daemon_slow_ended", "the daemon is no longer slow");
    onChange();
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
