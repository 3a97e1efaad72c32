/**
 * Keeps reboots and the other changes of a host apart, like a readers-writer lock.
 *
 * Changes share the lock. A reboot waits until no change is running and the package manager's lock is free. A
 * waiting reboot blocks nothing, so an operator can still send a command that ends what the reboot waits for.
 * Once the reboot has started, further changes wait for the shutdown.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { HostError } from "../../base/errors.ts";
import { packageLockHolder } from "../probes/package_lock.ts";
import { findRepair, isUpgradeStep } from "../repairs/traits.ts";
import type { Check } from "../../model/check.ts";
import type { Host } from "../../base/platform/host.ts";
import { abortReason, onAbort } from "../../base/platform/on_abort.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { rebootOptions, shutdownInhibitor } from "./actions/reboots.ts";

/** A change that has waited this long is refused, because nobody would expect it to start any more. */
export const HOST_WAIT_MAX_MS: number = 60 * 60_000;
/** The interval at which the locks of other programs are polled. */
const POLL_MS = 2_000;

export interface HostChangesOptions {
  readonly host: Pick<Host, "inspect">;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** A check that may change the host. */
export interface HostChange {
  readonly check: Check;
  /** How the reasons of waiting checks name this change, such as `"updates" of batch 01JG`. */
  readonly name: string;
  /** Absent for a batch. */
  readonly schedule?: string | undefined;
  /** Aborts its waits. */
  readonly stopping: AbortSignal;
  /** Called with what it waits for whenever that changes, and with `undefined` after the wait. */
  onWait(what: string | undefined): void;
}

/** Prepares a change. Resolves with the reason if it must not start. */
export type BeforeAction<Why> = () => Promise<Why | undefined> | undefined;

/**
 * One change's request for the lock. `wait` and `take` resolve with a reason if the change must not start.
 */
export interface HostTurn extends Disposable {
  /** Whether it has had to wait: the host may have changed meanwhile. */
  readonly hasWaited: boolean;
  /** Waits until the lock is available, without taking it. */
  wait(): Promise<string | undefined>;
  /**
   * Takes the lock, and calls `beforeAction`, which may drain the node or get a lease. If `beforeAction`
   * resolves with a reason, the change must not start.
   */
  take<Why = never>(beforeAction?: BeforeAction<Why>): Promise<Why | string | undefined>;
  /** Releases the lock. Disposal does the same. */
  release(): void;
}

/** The changes of one node. */
export class HostChanges {
  readonly #options: HostChangesOptions;
  readonly #changes = new Set<HostChange>();
  readonly #reboots = new Set<HostChange>();
  /** Called after each release. */
  readonly #waiters = new Set<() => void>();
  readonly #upkeepListeners: (() => void)[] = [];

  constructor(options: HostChangesOptions) {
    this.#options = options;
  }

  /** The patches and reboots that are running. */
  listUpkeep(): HostChange[] {
    return [...this.#changes, ...this.#reboots].filter(isUpkeep);
  }

  /** Calls back when one of them starts or ends. */
  onUpkeep(listener: () => void): void {
    this.#upkeepListeners.push(listener);
  }

  /** Creates the lock request for a change that has not started. */
  turn(change: HostChange): HostTurn {
    const isReboot = rebootOptions(change.check) !== undefined;
    let hasWaited = false;
    const watched = {
      ...change,
      onWait(what: string | undefined) {
        hasWaited = true;
        change.onWait(what);
      },
    };
    const release = () => this.#release(watched);
    return {
      get hasWaited() {
        return hasWaited;
      },
      wait: () => this.#wait(watched),
      take: (beforeAction) =>
        isReboot ? this.#takeAlone(watched, beforeAction) : this.#takeShared(watched, beforeAction),
      release,
      [Symbol.dispose]: release,
    };
  }

  /** Registers a change that an earlier session started. Call the returned function when it has ended. */
  resume(change: HostChange): () => void {
    if (rebootOptions(change.check) === undefined) this.#add(this.#changes, change);
    return () => this.#release(change);
  }

  /** Takes the lock before `beforeAction`, so that a reboot also waits for the drain of this change. */
  async #takeShared<Why>(change: HostChange, beforeAction?: BeforeAction<Why>) {
    return await this.#wait(change, () => this.#add(this.#changes, change)) ??
      await beforeAction?.();
  }

  /**
   * Calls `beforeAction` twice. Another change may begin during the drain, and the lease may expire while the
   * reboot waits for that change.
   */
  async #takeAlone<Why>(change: HostChange, beforeAction?: BeforeAction<Why>) {
    const refusal = await beforeAction?.();
    if (refusal !== undefined) return refusal;
    return await this.#wait(change, () => this.#add(this.#reboots, change)) ??
      await beforeAction?.();
  }

  #add(holders: Set<HostChange>, change: HostChange): void {
    holders.add(change);
    this.#announce(change);
  }

  #announce(change: HostChange): void {
    if (isUpkeep(change)) this.#upkeepListeners.forEach((listener) => listener());
  }

  #release(change: HostChange): void {
    if (!this.#changes.delete(change) && !this.#reboots.delete(change)) return;
    this.#announce(change);
    for (const wake of this.#waiters) wake();
  }

  /**
   * Waits until nothing blocks the change. Calls `onFree` synchronously at that moment, so that no other
   * change can come between.
   */
  async #wait(change: HostChange, onFree?: () => void): Promise<string | undefined> {
    const { clock } = this.#options;
    const { stopping, onWait } = change;
    const untilMs = clock.nowMs() + HOST_WAIT_MAX_MS;
    let awaited: string | undefined;
    try {
      for (;;) {
        const obstacle = this.#ownObstacle(change) ?? await this.#foreignObstacle(change.check) ??
          this.#ownObstacle(change);
        if (obstacle === undefined) return void onFree?.();
        if (obstacle !== awaited) onWait(obstacle);
        awaited = obstacle;
        if (clock.nowMs() >= untilMs) {
          return `not started: it has waited ${formatDuration(HOST_WAIT_MAX_MS)} for ${obstacle}`;
        }
        if (!stopping.aborted) await this.#awaitNextPoll(stopping);
        if (stopping.aborted) {
          return `not started: ${abortReason(stopping)}; it was waiting for ${obstacle}`;
        }
      }
    } finally {
      if (awaited !== undefined) onWait(undefined);
    }
  }

  #ownObstacle({ check }: HostChange): string | undefined {
    const reboot = rebootOptions(check);
    if (reboot?.force) return undefined;
    const [other] = reboot === undefined ? this.#reboots : this.#changes;
    return other && `the ${reboot === undefined ? "reboot" : "change"} ${other.name}`;
  }

  /** Looks for a lock or inhibitor of another program. If the lock cannot be read, it counts as taken. */
  async #foreignObstacle(check: Check): Promise<string | undefined> {
    const { host } = this.#options;
    const reboot = rebootOptions(check);
    if (reboot === undefined ? !findRepair(check)?.usesPackageManager : reboot.force) {
      return undefined;
    }
    try {
      const holder = await packageLockHolder(host);
      if (holder !== undefined) return `the package manager's lock, which ${holder} holds`;
      return reboot?.inhibitors ? await shutdownInhibitor(host) : undefined;
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return `the package manager's lock, which cannot be read: ${error.message}`;
    }
  }

  async #awaitNextPoll(stopping: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.#options.timers.after(POLL_MS, resolve);
    const forget = onAbort(stopping, resolve);
    this.#waiters.add(resolve);
    await promise;
    this.#waiters.delete(resolve);
    forget();
    cancel();
  }
}

/** Whether a change is a step of a patch, or a reboot. */
export function isUpkeep({ check }: Pick<HostChange, "check">): boolean {
  return isUpgradeStep(check) || rebootOptions(check) !== undefined;
}
