/**
 * Keeps reboots and the other changes of a host apart, like a readers-writer lock.
 *
 * Changes share the lock. A reboot waits until no change is running and the package manager's lock is free. At
 * first it blocks nothing, and later only batches that have not begun (`reboot_priority.ts`). Once the reboot has
 * started, all further changes wait for the shutdown. Waiting changes go on in the order of their arrival.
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
import { RebootPriority } from "./reboot_priority.ts";
import type { RunName } from "./waits.ts";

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
  /** The same object for all changes of a run. Only a batch has a rank. */
  readonly run: RunName & { readonly rank?: number };
  /** Aborts its waits. */
  readonly stopping: AbortSignal;
  /** Called with what it waits for whenever that changes, and with `undefined` after the wait. */
  onWait(obstacle: HostObstacle | undefined): void;
}

/** What a change waits for. */
export interface HostObstacle {
  /** In words that continue "waiting for". */
  readonly what: string;
  /** The run of the change in front, unless that is a reboot. */
  readonly behind?: RunName;
  /** Whether the wait does not count towards the expiry of a batch. */
  readonly isExempt?: boolean;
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
  /** The reboots that have waited for other changes, and have not started. */
  readonly #priorities = new Map<HostChange, RebootPriority>();
  /** The commands that have timed out, and whose processes are being killed. */
  readonly #killed = new Set<HostChange>();
  /** The runs that have taken the lock. */
  readonly #begun = new WeakSet<HostChange["run"]>();
  /** Called after each release, in the order in which their waits have begun. */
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
      onWait(obstacle: HostObstacle | undefined) {
        hasWaited = true;
        change.onWait(obstacle);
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

  /** Lets batches and reboots wait until the processes of a command are gone. */
  blockUntilKilled(change: HostChange, killed: Promise<void>): void {
    this.#killed.add(change);
    void killed.then(() => {
      this.#killed.delete(change);
      this.#wakeAll();
    });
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
    this.#begun.add(change.run);
    this.#endPriority(change);
    this.#announce(change);
  }

  #announce(change: HostChange): void {
    if (isUpkeep(change)) this.#upkeepListeners.forEach((listener) => listener());
  }

  #release(change: HostChange): void {
    this.#endPriority(change);
    if (!this.#changes.delete(change) && !this.#reboots.delete(change)) return;
    this.#announce(change);
    this.#wakeAll();
  }

  #wakeAll(): void {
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
    let woken = Promise.withResolvers<void>();
    const wake = () => woken.resolve();
    this.#waiters.add(wake);
    try {
      for (;;) {
        const obstacle = this.#ownObstacle(change) ?? await this.#foreignObstacle(change) ??
          this.#ownObstacle(change);
        if (obstacle === undefined) return void onFree?.();
        const { what } = obstacle;
        woken = Promise.withResolvers();
        if (what !== awaited) onWait(obstacle);
        awaited = what;
        if (clock.nowMs() >= untilMs) {
          return `not started: it has waited ${formatDuration(HOST_WAIT_MAX_MS)} for ${what}`;
        }
        if (rebootOptions(change.check) !== undefined) await this.#claimPriority(change);
        if (!stopping.aborted) await this.#awaitNextPoll(woken, stopping);
        if (stopping.aborted) {
          return `not started: ${abortReason(stopping)}; it was waiting for ${what}`;
        }
      }
    } finally {
      this.#waiters.delete(wake);
      if (awaited !== undefined) onWait(undefined);
    }
  }

  #ownObstacle(change: HostChange): HostObstacle | undefined {
    const reboot = rebootOptions(change.check);
    if (reboot?.force) return undefined;
    if (reboot !== undefined) {
      const [other] = [...this.#changes, ...this.#killed];
      return other && { what: `the change ${other.name}`, behind: other.run };
    }
    const [started] = this.#reboots;
    if (started !== undefined) return { what: `the reboot ${started.name}` };
    // The repair of a schedule may end an outage, and a batch that has begun must be able to finish.
    if (change.schedule !== undefined || this.#begun.has(change.run)) return undefined;
    const [killed] = this.#killed;
    if (killed !== undefined) {
      return { what: `the end of ${killed.name}, which has timed out`, behind: killed.run };
    }
    const waiting = this.#findPriorReboot(change);
    return waiting && { what: `the reboot ${waiting.name}, which is next`, isExempt: true };
  }

  /** Finds a waiting reboot that has priority over the change of a batch. */
  #findPriorReboot({ run: { rank = Infinity } }: HostChange): HostChange | undefined {
    for (const [reboot, { isInForce }] of this.#priorities) {
      if (isInForce && (reboot.run.rank ?? -Infinity) < rank) return reboot;
    }
    return undefined;
  }

  /** Gives a waiting reboot its priority once that is due, unless another program blocks it too. */
  async #claimPriority(reboot: HostChange): Promise<void> {
    if (this.#changes.size === 0) return;
    const priority = this.#priorities.get(reboot) ??
      new RebootPriority({
        ...this.#options,
        running: this.#changes,
        onLifted: () => this.#wakeAll(),
      });
    this.#priorities.set(reboot, priority);
    if (!priority.noteWait()) return;
    if (await this.#foreignObstacle(reboot) === undefined) priority.enforce();
  }

  #endPriority(change: HostChange): void {
    this.#priorities.get(change)?.end();
    this.#priorities.delete(change);
  }

  /** As `#findForeignLock`. A reboot that finds such a lock loses its priority meanwhile. */
  async #foreignObstacle(change: HostChange): Promise<HostObstacle | undefined> {
    const what = await this.#findForeignLock(change.check);
    if (what === undefined) return undefined;
    this.#priorities.get(change)?.lift();
    return { what };
  }

  /** Looks for a lock or inhibitor of another program. If the lock cannot be read, it counts as taken. */
  async #findForeignLock(check: Check): Promise<string | undefined> {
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

  async #awaitNextPoll(
    { promise, resolve }: PromiseWithResolvers<void>,
    stopping: AbortSignal,
  ): Promise<void> {
    const cancel = this.#options.timers.after(POLL_MS, resolve);
    const forget = onAbort(stopping, resolve);
    await promise;
    forget();
    cancel();
  }
}

/** Whether a change is a step of a patch, or a reboot. */
export function isUpkeep({ check }: Pick<HostChange, "check">): boolean {
  return isUpgradeStep(check) || rebootOptions(check) !== undefined;
}
