/**
 * Tracks the boot of the machine. Results from an earlier boot do not count. Repairs wait until the
 * boot has finished, because a check may fail only because its service has not started yet.
 * @module
 */
import { ignoreHostError } from "../../base/errors.ts";
import {
  boolean,
  type Decoded,
  decodeMessage,
  encodeMessage,
  list,
  row,
} from "../../base/msgpack_codec.ts";
import type { Host } from "../../base/platform/host.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Log, Timers } from "../../base/platform/runtime.ts";
import { formatDuration } from "../../base/duration.ts";
import { SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";
import type { RepairBlock } from "./repair_log.ts";
import { BOOT_WAIT_MS } from "./timing.ts";

/** Without systemd, a boot has finished at this uptime. */
export const BOOTED_UPTIME_MS: number = 2 * 60_000;
const POLL_MS = 2_000;
/** Detects systemd as sd_booted(3) does. It polls, because `systemctl --wait` has no timeout. */
const ASK_SYSTEMD = '[ -d /run/systemd/system ] && exec systemctl "$1" 2>/dev/null';
/** The answers of `systemctl is-system-running` during a boot, and after it. */
const BOOTING = ["initializing", "starting"];
const BOOTED = ["running", "degraded", "maintenance", "stopping"];

/** Blocks all repairs while the machine is booting. */
export const BOOT_BLOCK: RepairBlock = {
  why: "booting",
  reason: `the machine is still booting; repairs wait for up to ${formatDuration(BOOT_WAIT_MS)}`,
};

type BootState = Decoded<typeof STATE>;
const STATE = row({
  id: TOKEN,
  isFinished: boolean,
  /** Whether the node has run in an earlier boot. */
  isReboot: boolean,
  /** The schedules whose last run is from an earlier boot. */
  notRun: list(SCHEDULE_NAME),
});

export interface BootOptions {
  /** The kernel's id of this boot, if it is known. */
  readonly bootId?: string | undefined;
  /** Without a host, the boot counts as finished. */
  readonly host?: Pick<Host, "inspect" | "kernelText">;
  readonly records: OpenRecords;
  readonly timers: Timers;
  readonly log: Log;
}

/** The state of the current boot, which survives restarts of the daemon. */
export class Boot {
  readonly #options: BootOptions;
  readonly #records: Records;
  readonly #finished = Promise.withResolvers<void>();
  #state: BootState;
  #firstAnswer: Promise<void> | undefined;

  /** `schedules`: the names of the stored schedules. Raises `StoreError` and `WireError`. */
  constructor(options: BootOptions, schedules: readonly string[]) {
    const { bootId: id = "unknown", host, records } = options;
    this.#options = options;
    this.#records = records("schedules.boot");
    const [stored] = this.#records.list()
      .map(([, bytes]) => decodeMessage(bytes, { codec: STATE, what: "the stored boot" }));
    const isReboot = stored !== undefined;
    this.#state = stored?.id === id
      ? stored
      : { id, isFinished: host === undefined, isReboot, notRun: isReboot ? schedules : [] };
    if (this.#state !== stored && schedules.length > 0) this.#save({});
  }

  /** Resolves when the boot has finished. Call `isBooting` first, which starts the polling. */
  get finished(): Promise<void> {
    return this.#finished.promise;
  }

  /** Whether the machine is still booting. The first call asks systemd. Never rejects. */
  async isBooting(): Promise<boolean> {
    if (this.#state.isFinished) return false;
    this.#firstAnswer ??= this.#watch();
    await this.#firstAnswer;
    return !this.#state.isFinished;
  }

  /** Whether the last run of a schedule, if it has one, is from an earlier boot. */
  awaitsRun(schedule: string): boolean {
    return this.#state.notRun.includes(schedule);
  }

  /** Records that a schedule has run. */
  recordRun(schedule: string): void {
    if (!this.awaitsRun(schedule)) return;
    this.#save({ notRun: this.#state.notRun.filter((name) => name !== schedule) });
  }

  async #watch(): Promise<void> {
    const { log, timers } = this.#options;
    this.#save({});
    await this.#poll();
    if (this.#state.isFinished) return;
    log.write("info", "boot_awaited", "repairs wait until the machine has finished booting");
    const cancel = timers.after(BOOT_WAIT_MS, () => {
      const message = `the machine is still booting after ${formatDuration(BOOT_WAIT_MS)}; ` +
        'repairs wait no longer, and "systemctl list-jobs" shows what has not started';
      log.write("warn", "boot_unfinished", message);
      this.#finish();
    });
    void this.finished.then(cancel);
  }

  async #poll(): Promise<void> {
    const { host, timers } = this.#options;
    if (this.#state.isFinished || host === undefined) return;
    const answer = await ignoreHostError(
      host.inspect(ASK_SYSTEMD, { args: ["is-system-running"] }),
    );
    const state = answer?.output.trim() ?? "";
    if (BOOTING.includes(state)) return void timers.after(POLL_MS, () => this.#poll());
    // A node that is installed on a running machine, or in a container, has no boot to wait for.
    if (BOOTED.includes(state) || !this.#state.isReboot) return this.#finish();
    const uptimeMs = 1_000 *
      parseFloat(await ignoreHostError(host.kernelText("/proc/uptime")) ?? "");
    if (uptimeMs < BOOTED_UPTIME_MS) {
      timers.after(BOOTED_UPTIME_MS - uptimeMs, () => this.#finish());
    } else this.#finish();
  }

  #finish(): void {
    this.#save({ isFinished: true });
    this.#finished.resolve();
  }

  #save(changes: Partial<BootState>): void {
    this.#state = { ...this.#state, ...changes };
    void this.#records.put("boot", encodeMessage(STATE, this.#state), { lazy: true });
  }
}
