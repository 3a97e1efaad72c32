/**
 * The locks that a repair needs. To prevent deadlocks, every repair takes them in this order:
 *
 * 1. its turn among the actions with the same `serial`;
 * 2. the host, which a reboot needs exclusively, and the package manager's lock (`host_changes.ts`);
 * 3. the repair itself, which must not run twice at once (`repair_locks.ts`);
 * 4. its path (`path_locks.ts`);
 * 5. the queue for its kind of repair, such as the queue for user accounts;
 * 6. a slot for actions.
 *
 * A node changes only one service at a time. Such a change first waits for its turn, and then takes locks 2,
 * 4 and 5 for all of its checks together.
 *
 * Each wait of a batch for another run is registered at the batch's gate (`gate.ts`), which may expire it.
 * @module
 */
import { refusedAction, withShortReason } from "../outcomes.ts";
import { findManagedPath, findRepair } from "../repairs/traits.ts";
import { type Slot, Slots } from "../slots.ts";
import { type ActionObstacle, type Check, type CheckResult, resultOf } from "../../model/check.ts";
import { abortReason } from "../../base/platform/on_abort.ts";
import {
  type BeforeAction,
  type HostChange,
  HostChanges,
  type HostChangesOptions,
  type HostObstacle,
  type HostTurn,
  isUpkeep,
} from "./host_changes.ts";
import { type KeyedEntry, KeyedQueues } from "./keyed_queues.ts";
import { type PathLock, PathLocks, type PathLocksOptions } from "./path_locks.ts";
import { rebootOptions } from "./actions/reboots.ts";
import { type RepairLock, RepairLocks } from "./repair_locks.ts";
import type { RedactedResult, RunContext } from "./types.ts";
import type { FindWait } from "./gate.ts";
import { nameRun, type RunName } from "./waits.ts";

type RedactResult = (result: CheckResult) => RedactedResult;

/** A check in a queue. */
interface QueuedCheck {
  readonly run: RunName;
}

/** The queue of the changes of services. */
const SERVICE_CHANGES = "service changes";

/** The locks of one node. */
export class NodeLocks {
  readonly serial = new KeyedQueues<QueuedCheck>();
  /** One queue for each `queue` that a repair declares. */
  readonly queues = new KeyedQueues<QueuedCheck>();
  readonly repairs = new RepairLocks();
  readonly host: HostChanges;
  readonly paths: PathLocks;
  readonly actionSlots: Slots;

  constructor(options: HostChangesOptions & PathLocksOptions & { readonly maxParallel: number }) {
    this.host = new HostChanges(options);
    this.paths = new PathLocks(options);
    this.actionSlots = new Slots({ count: options.maxParallel });
  }
}

/** The check that needs the locks, and its run. */
export interface LockOwner {
  readonly run: RunContext;
  readonly check: Check;
  /** Aborts its waits. */
  readonly stopping: AbortSignal;
  /** If false, the check runs without its repair, and takes no locks. */
  readonly mayChange: boolean;
}

/**
 * The locks of one check. The object is created at the start of the run and joins its queues then, so that
 * runs are served in the order of their start.
 */
export class TaskLocks implements Disposable {
  /** The slot for the action, which is also used for probes once the locks are taken. */
  readonly slot: Slot;
  readonly #locks: NodeLocks;
  readonly #run: RunContext;
  readonly #stopping: AbortSignal;
  readonly #serialEntry: KeyedEntry<QueuedCheck> | undefined;
  readonly #path: PathLock | undefined;
  #check: Check;
  #redact!: RedactResult;
  #repair: RepairLock | undefined;
  #turn: HostTurn | undefined;
  readonly #inQueues: KeyedEntry[] = [];
  #hasWaited = false;
  #wasQueued = false;

  constructor(locks: NodeLocks, { run, check, stopping, mayChange }: LockOwner) {
    this.#locks = locks;
    this.#run = run;
    this.#check = check;
    this.#stopping = stopping;
    this.slot = locks.actionSlots.slot();
    const serial = mayChange && check.action !== undefined ? check.serial : undefined;
    this.#serialEntry = serial === undefined ? undefined : locks.serial.enter(serial, { run });
    const managed = mayChange && !check.skip ? findManagedPath(check) : undefined;
    this.#path = managed &&
      locks.paths.request(managed, run, (behind) => this.#waitBehind("path", () => behind));
  }

  /** After `take`: whether the host may have changed since the check ran. */
  get hasWaited(): boolean {
    return this.#hasWaited;
  }

  /**
   * Updates the check after its variables are filled in. `check` has placeholders for secrets, and `real` has
   * their values. `redact` prepares the provisional result of a wait. Call this before any wait.
   */
  fill(
    { check, real }: { readonly check: Check; readonly real: Check },
    redact: RedactResult,
  ): void {
    this.#check = check;
    this.#redact = redact;
    const managed = this.#path && findManagedPath(real);
    if (managed) this.#path.moveTo(managed, findManagedPath(check));
  }

  /**
   * Waits for earlier batches that manage the same path. Call this before the check runs. Resolves with false
   * if the run is stopped.
   */
  async awaitEarlier(): Promise<boolean> {
    return await this.#path?.awaitEarlier(this.#stopping) ?? true;
  }

  /** Starts to watch for another run of the same repair. Call this just before the check runs. */
  watch(): void {
    this.#repair ??= this.#locks.repairs.request(this.#check, this.#run);
  }

  /**
   * Takes all locks for a check that failed with `found`. Resolves with the reason if its action is refused.
   */
  async take(found: CheckResult): Promise<string | undefined> {
    const locks = this.#locks;
    const check = this.#check;
    const stopping = this.#stopping;
    if (this.#serialEntry?.isReady === false) {
      this.#wasQueued = true;
      this.#run.journal?.keep(this.#redact({
        ...found,
        action: refusedAction(this.notStarted("the node went down")),
      }));
      if (!await this.#awaitEntry("serial", this.#serialEntry)) return this.notStarted();
    }
    const turn = this.newTurn(found);
    this.#turn = turn;
    const blocked = await turn.wait();
    if (blocked !== undefined) return blocked;
    const queue = findRepair(check)?.queue;
    // A forced reboot skips this lock, because an earlier reboot keeps it while it waits for the shutdown.
    const isTaken = (rebootOptions(check)?.force || await this.#takeRepair()) &&
      await this.#path?.acquire(stopping) !== false &&
      await this.#takeQueues([queue]);
    if (!isTaken) return this.notStarted();
    this.#hasWaited = this.#wasQueued || turn.hasWaited || this.#repair!.isStale ||
      !!this.#path?.isStale || queue !== undefined || !locks.actionSlots.free;
    if (!await this.takeSlot(this.slot)) return this.notStarted();
    return undefined;
  }

  /** Like `take`, for all checks of a service's change. The locks are held until this check is decided. */
  async takeTogether(
    others: readonly TaskLocks[],
    found: CheckResult,
  ): Promise<string | undefined> {
    const all = [this, ...others];
    const stopping = this.#stopping;
    const entry = this.#enterQueue(SERVICE_CHANGES);
    const isFirst = entry.isReady;
    if (!await this.#awaitEntry("queue", entry) || stopping.aborted) return this.notStarted();
    const turn = this.newTurn(found);
    this.#turn = turn;
    const blocked = await turn.wait();
    if (blocked !== undefined) return blocked;
    const paths = await Promise.all(all.map((each) => each.#path?.acquire(stopping, this)));
    const queues = all.map((each) => findRepair(each.#check)?.queue);
    if (paths.includes(false) || !await this.#takeQueues(queues)) return this.notStarted();
    this.#hasWaited = !isFirst || turn.hasWaited || all.some((each) => each.#path?.isStale);
    return undefined;
  }

  /** Within a service's change: waits for the package manager, if its repair needs that. */
  awaitHost(found: CheckResult): Promise<string | undefined> {
    return this.newTurn(found).wait();
  }

  /**
   * Returns why the repair must not start although it has its locks: a later batch has already set its path.
   */
  async findRefusal(): Promise<string | undefined> {
    const later = await this.#path?.findLater();
    return later && `the batch ${later}, which was sent later, has set this path`;
  }

  /** Registers the repair as a running change of the host. Resolves with a reason if it must not start. */
  begin(beforeAction: BeforeAction<ActionObstacle>): Promise<ActionObstacle | undefined> {
    return this.#turn!.take(async () =>
      this.passGate() ?? await this.beginRun() ?? await beforeAction()
    );
  }

  /** Call this just before a change. Returns the reason if its batch is cancelled or has expired. */
  passGate(): string | undefined {
    return this.#run.gate?.pass();
  }

  /** Call this just before a step that must not happen twice. Resolves with a reason if it must not start. */
  beginRun(): Promise<string | undefined> | string | undefined {
    const { begin } = this.#run;
    // A batch that is stopped before it has begun runs after the restart.
    return begin && this.#stopping.aborted ? abortReason(this.#stopping) : begin?.();
  }

  /** Takes a slot for the probe or the action. Resolves with false if the run is stopped first. */
  takeSlot(slot: Slot): Promise<boolean> {
    const { gate } = this.#run;
    return gate === undefined ? slot.take(this.#stopping) : gate.takeSlot(slot, this.#stopping);
  }

  /** Takes the locks for an action that an earlier session started and that is still running. */
  resume(found: CheckResult): void {
    const end = this.#locks.host.resume(this.#change(found));
    this.#turn = { ...this.newTurn(found), release: end };
    this.watch();
    void this.#repair!.acquire(this.#stopping);
    void this.#path?.acquire(this.#stopping);
  }

  /** Lets the next action of its `serial` and of its queue start. */
  endAction(): void {
    for (const entry of this.#inQueues) entry.leave();
    this.#serialEntry?.leave();
  }

  /** Keeps other batches from beginning a change until the processes of the check's command are `killed`. */
  blockBatchesUntil(killed: Promise<void>): void {
    this.#locks.host.blockUntilKilled(this.#change(undefined), killed);
  }

  /** Releases the lock of the host. */
  releaseHost(): void {
    this.#turn?.release();
  }

  /** Call this with the final result of the check. */
  decided({ outcome: { status } }: CheckResult): void {
    if (status === "pass" || status === "repaired") this.#path?.succeeded();
  }

  /**
   * Requests the lock of the host alone, for work that needs no other locks. `found` is absent if the check
   * has not run yet.
   */
  newTurn(found?: CheckResult): HostTurn {
    return this.#locks.host.turn(this.#change(found));
  }

  /**
   * Builds the reason for an action that did not start. `why` defaults to the reason why the run was stopped.
   */
  notStarted(why: string = abortReason(this.#stopping)): string {
    const turn = `it was waiting for its turn (serial ${JSON.stringify(this.#check.serial)})`;
    return this.#wasQueued ? `not started: ${why}; ${turn}` : why;
  }

  [Symbol.dispose](): void {
    this.slot.release();
    this.endAction();
    this.releaseHost();
    this.#repair?.[Symbol.dispose]();
    this.#path?.[Symbol.dispose]();
  }

  async #takeQueues(names: readonly (string | undefined)[]): Promise<boolean> {
    for (const name of new Set(names.filter((each) => each !== undefined).sort())) {
      if (!await this.#awaitEntry("queue", this.#enterQueue(name))) return false;
    }
    return true;
  }

  async #takeRepair(): Promise<boolean> {
    const repair = this.#repair!;
    const acquired = repair.acquire(this.#stopping);
    using _wait = this.#waitBehind("repair", () => repair.holder);
    return await acquired;
  }

  async #awaitEntry(kind: "serial" | "queue", entry: KeyedEntry<QueuedCheck>): Promise<boolean> {
    using _wait = this.#waitBehind(kind, () => entry.first?.run);
    return await entry.wait(this.#stopping);
  }

  /** Registers the wait for a lock, unless the check's own run holds that lock. */
  #waitBehind(
    kind: "serial" | "repair" | "path" | "queue",
    findHolder: () => RunName | undefined,
  ): Disposable | undefined {
    const first = findHolder();
    if (first === undefined || first === this.#run) return undefined;
    return this.#enterWait(() => ({ kind, behind: findHolder() ?? first }));
  }

  /** A patch, a reboot and an action with `serial` are meant to wait for other changes, and do not expire. */
  #enterWait(find: FindWait, { isExempt = false } = {}): Disposable | undefined {
    const { gate } = this.#run;
    return gate?.enter(find, {
      isExempt: isExempt || find().kind === "serial" || isUpkeep({ check: this.#check }),
    });
  }

  #enterQueue(name: string): KeyedEntry<QueuedCheck> {
    const entry = this.#locks.queues.enter(name, { run: this.#run });
    this.#inQueues.push(entry);
    return entry;
  }

  #change(found: CheckResult | undefined): HostChange {
    const run = this.#run;
    const check = this.#check;
    let wait: Disposable | undefined;
    const onWait = (obstacle: HostObstacle | undefined) => {
      wait?.[Symbol.dispose]();
      wait = obstacle &&
        this.#enterWait(
          () => ({ kind: "host", obstacle: obstacle.what, behind: obstacle.behind }),
          obstacle,
        );
      const what = obstacle?.what;
      const reason = `waiting for ${what}`;
      const outcome = withShortReason({ status: "skipped", reason });
      const result = found === undefined
        ? resultOf(check, { outcome, durationMs: 0 })
        : { ...found, action: refusedAction({ blockedBy: reason }) };
      run.onWait?.(check, what, this.#redact(result));
    };
    return {
      check,
      name: `${JSON.stringify(check.name)} of ${nameRun(run)}`,
      schedule: run.schedule,
      run,
      stopping: this.#stopping,
      onWait,
    };
  }
}
