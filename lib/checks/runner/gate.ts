/**
 * The gate that a batch passes before its first change of this host. The queue, the locks and the slots
 * register each wait of the batch here. The gate reports the waits, and expires a batch that waits beyond its
 * deadline.
 *
 * Invariants:
 * - Only waits for other runs use up the time that a batch has left. Its own checks do not.
 * - A batch that has passed the gate never expires, and one that was stopped before never passes.
 * @module
 */
import { abortReason } from "../../base/platform/on_abort.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { Slot } from "../slots.ts";
import { type BatchWait, describeWait, keepsOrder, type RunName } from "./waits.ts";

/** The interval at which a wait is reported if it has changed. Most waits are shorter, and cost no report. */
const REPORT_MS = 1_000;

/** How long a batch may wait. */
export interface WaitLimit {
  /** The time until its expiry. */
  readonly leftMs: number;
  /**
   * Absent if the sender has chosen the expiry. Otherwise a batch that expires while it waits for its order
   * keeps its place, and may then wait this long for locks and slots.
   */
  readonly renewalMs?: number | undefined;
}

export interface GateOptions {
  /** Must include the time in which the machine is suspended. */
  readonly clock: Pick<Clock, "nowMs">;
  readonly timers: Timers;
  /** Absent if the batch may wait for ever. */
  readonly limit?: WaitLimit | undefined;
  /** Aborts when the batch is cancelled or has expired. */
  readonly signal: AbortSignal;
  /** Must abort `signal`. */
  readonly expire: () => void;
  /** Called at once when the batch begins to wait for another run, or for a download. */
  readonly onBlocked?: (() => void) | undefined;
  /**
   * Called at the first wait that counts. Resolves with the time by which `limit` was too long; negative if it
   * was too short.
   */
  readonly findAgeErrorMs?: (() => Promise<number>) | undefined;
  /**
   * Called with what the batch waits for whenever that changes, and with `undefined` after the wait. `behind` is
   * the run in front of it.
   */
  readonly onWait: (what: string | undefined, behind?: RunName) => void;
}

/** Returns what is awaited now. The run in front may change during a wait, but not whether it keeps the order. */
export type FindWait = () => BatchWait;

/** The gate of one batch. Dispose of it when the batch has ended. */
export class Gate implements Disposable {
  readonly #options: GateOptions;
  /** In the order of their beginning. */
  readonly #waits = new Set<FindWait>();
  /** How many of those count against the deadline. */
  readonly #counts = { order: 0, lock: 0, exempt: 0 };
  #slotWaits = 0;
  /** The slots that the batch has taken. It may have released them since. */
  readonly #slots = new Set<Slot>();
  #leftMs: number;
  #isRenewed = false;
  #hasAskedAge = false;
  /** What the batch has been waiting for, and since when. */
  #blocked: { readonly by: "order" | "lock"; readonly sinceMs: number } | undefined;
  #reported: string | undefined;
  #timer: { readonly dueMs: number; readonly cancel: () => void } | undefined;
  #isClosed = false;

  constructor(options: GateOptions) {
    this.#options = options;
    this.#leftMs = options.limit?.leftMs ?? Infinity;
  }

  /** Registers a wait until the result is disposed of. An exempt wait is only reported. */
  enter(find: FindWait, { isExempt = false } = {}): Disposable {
    const reason = keepsOrder(find()) ? "order" : "lock";
    const count = isExempt ? "exempt" : reason;
    this.#waits.add(find);
    this.#counts[count]++;
    this.#options.onBlocked?.();
    this.#update();
    const leave = () => {
      if (!this.#waits.delete(find)) return;
      this.#counts[count]--;
      this.#update();
    };
    return { [Symbol.dispose]: leave };
  }

  /** Call this before a download. It is the batch's own time, but a crash in it does not end the batch. */
  noteDownload(): void {
    this.#options.onBlocked?.();
  }

  /** Like `Slot.take`. The wait is the batch's own time while one of its checks has a slot. */
  async takeSlot(slot: Slot, signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return false;
    if (slot.tryTake()) {
      this.#slots.add(slot);
      if (this.#slotWaits > 0) this.#update();
      return true;
    }
    this.#slotWaits++;
    // With further waits, a slot may just be passing from one of the batch's checks to another.
    if (this.#slotWaits === 1 && this.#lacksSlot()) this.#options.onBlocked?.();
    this.#update();
    const isTaken = await slot.take(signal);
    this.#slotWaits--;
    this.#slots.add(slot);
    this.#update();
    return isTaken && !signal.aborted;
  }

  /** Call this just before a change of the host. Returns the reason if the change must not begin. */
  pass(): string | undefined {
    const { signal } = this.#options;
    this.#update();
    if (signal.aborted) return abortReason(signal);
    this.#leftMs = Infinity;
    return undefined;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Charges the time since the last call. It does not rely on the timer, which is late after a freeze. */
  #update(): void {
    if (this.#isClosed) return;
    const nowMs = this.#options.clock.nowMs();
    const blocked = this.#blocked;
    if (blocked !== undefined) this.#charge(blocked.by, nowMs - blocked.sinceMs);
    const by = this.#findBlocker();
    this.#blocked = by && { by, sinceMs: nowMs };
    if (by !== undefined && !this.#hasAskedAge) void this.#correctAge();
    // The end of a wait is reported at once, since the change may take the member down.
    if (this.#findWait() === undefined) this.#report();
    this.#arm(nowMs);
  }

  async #correctAge(): Promise<void> {
    const { findAgeErrorMs } = this.#options;
    this.#hasAskedAge = true;
    if (findAgeErrorMs === undefined || this.#leftMs === Infinity) return;
    const errorMs = await findAgeErrorMs();
    this.#leftMs -= errorMs;
    this.#update();
  }

  #findBlocker(): "order" | "lock" | undefined {
    if (this.#counts.lock > 0 || this.#lacksSlot()) return "lock";
    return this.#counts.order > 0 && !this.#isRenewed ? "order" : undefined;
  }

  #lacksSlot(): boolean {
    if (this.#slotWaits === 0) return false;
    for (const slot of this.#slots) {
      if (slot.isHeld) return false;
      this.#slots.delete(slot);
    }
    return true;
  }

  #charge(by: "order" | "lock", waitedMs: number): void {
    const { limit, expire } = this.#options;
    this.#leftMs -= waitedMs;
    if (this.#leftMs > 0) return;
    if (by === "order" && limit?.renewalMs !== undefined) {
      this.#isRenewed = true;
      this.#leftMs = limit.renewalMs;
    } else {
      this.#leftMs = Infinity;
      expire();
    }
  }

  #findWait(): BatchWait | undefined {
    const [find] = this.#waits;
    if (find !== undefined) return find();
    return this.#lacksSlot() ? { kind: "slot" } : undefined;
  }

  #report(): void {
    const wait = this.#findWait();
    const what = wait && describeWait(wait);
    if (what === this.#reported) return;
    this.#reported = what;
    this.#options.onWait(what, wait && "behind" in wait ? wait.behind : undefined);
  }

  #arm(nowMs: number): void {
    const isWaiting = this.#waits.size > 0 || this.#slotWaits > 0;
    const untilExpiryMs = this.#blocked === undefined ? Infinity : Math.max(0, this.#leftMs);
    const delayMs = Math.ceil(Math.min(REPORT_MS, untilExpiryMs));
    if (isWaiting && this.#timer !== undefined && this.#timer.dueMs <= nowMs + delayMs) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (!isWaiting) return;
    const cancel = this.#options.timers.after(delayMs, () => {
      this.#timer = undefined;
      this.#update();
      this.#report();
    });
    this.#timer = { dueMs: nowMs + delayMs, cancel };
  }
}
