/**
 * Reports to the origin of a batch for how long this node may be away, and what the batch waits for.
 *
 * A package upgrade may take hours, but the origin must not wait that long for a host that has died. So
 * during an upgrade the node reports a short time, and renews it while the daemon runs.
 * @module
 */
import { RETURN_GRACE_MS, WAIT_REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { LocalReport } from "../../gossip/batches/types.ts";
import type { Check } from "../../model/check.ts";
import { installsUpdates, isDetached } from "../../checks/repairs/traits.ts";
import { isPlainReboot } from "../../checks/runner/actions/reboots.ts";
import type { Timers } from "../../base/platform/runtime.ts";

/**
 * The absence announced during an upgrade, which may restart the daemon or be followed by a waiting reboot.
 */
const UPGRADE_AWAY_MS = 10 * 60_000;
const RENEWAL_MS = 60_000;

/** What a batch waits for, as in `MemberProgress`. */
export interface ReportedWait {
  readonly waitsFor: string;
  readonly blocker?: string;
}

/** The interim reports of one batch. */
export class AwayReports {
  readonly #send: (report: LocalReport) => void;
  readonly #timers: Timers;
  /** What each check waits for. */
  readonly #waits = new Map<string, string>();
  /** What the batch waits for, according to its gate. */
  #batchWait: ReportedWait | undefined;
  #awayMs = 0;
  #cancelRenewal: (() => void) | undefined;

  constructor(send: (report: LocalReport) => void, timers: Timers) {
    this.#send = send;
    this.#timers = timers;
  }

  /** Reports that this node may be away while the detached actions of these checks run. */
  announce(checks: readonly Check[]): void {
    this.#awayMs = Math.max(0, ...checks.map(awayMsOf));
    this.#cancelRenewal?.();
    const renew = () => this.announce(checks);
    if (checks.some(installsUpdates)) this.#cancelRenewal = this.#timers.after(RENEWAL_MS, renew);
    this.#report();
  }

  /** Reports what a check waits for; `undefined` after its wait. */
  waits(check: Check, what: string | undefined): void {
    if (what === undefined) this.#waits.delete(check.name);
    else this.#waits.set(check.name, truncateUtf8(what, WAIT_REASON_MAX_BYTES).text);
    // The report on the end of the wait may arrive after the announcement of the action.
    if (isDetached(check)) this.#awayMs = Math.max(this.#awayMs, awayMsOf(check));
    this.#report();
  }

  /** Reports what the batch of these checks waits for; `undefined` after its wait. */
  batchWaits(checks: readonly Check[], what: string | undefined, blocker?: string): void {
    const waitsFor = what && truncateUtf8(what, WAIT_REASON_MAX_BYTES).text;
    this.#batchWait = waitsFor ? { waitsFor, ...blocker && { blocker } } : undefined;
    // As above.
    for (const check of what === undefined ? checks.filter(isDetached) : []) {
      this.#awayMs = Math.max(this.#awayMs, awayMsOf(check));
    }
    const addsBlocker = this.#batchWait?.blocker !== undefined &&
      this.findWait() === this.#batchWait;
    if (this.#waits.size === 0 || addsBlocker) this.#report();
  }

  /** Ends the renewal. */
  close(): void {
    this.#cancelRenewal?.();
  }

  /** What the reports say that the batch waits for. */
  findWait(): ReportedWait | undefined {
    const [waitsFor] = this.#waits.values();
    // Only the gate knows the blocker.
    const isOfGate = waitsFor === undefined || waitsFor === this.#batchWait?.waitsFor;
    return isOfGate ? this.#batchWait : { waitsFor };
  }

  #report(): void {
    this.#send({ state: "detached", awayMs: this.#awayMs, ...this.findWait() });
  }
}

function awayMsOf(check: Check): number {
  if (installsUpdates(check)) return UPGRADE_AWAY_MS;
  // The timeout of a reboot already is the time for the host's return.
  return check.actionTimeoutMs + (isPlainReboot(check) ? 0 : RETURN_GRACE_MS);
}
