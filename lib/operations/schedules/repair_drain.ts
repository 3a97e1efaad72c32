/**
 * Drains a member for the repairs of a schedule with `-drain`.
 *
 * The member drains itself before its first action. The drain ends when the repairs have succeeded and the
 * member has passed the `-healthy` schedule. The member then keeps its lease for the `-drain` period, so that
 * the next member is drained only after the load balancer uses this member again. A fix skips that wait if no other
 * member serves. After a failure, the member stays drained and keeps the lease, until a later run passes or an
 * operator ends the drain.
 *
 * `lib/operations/drains` implements the steps. The stored drain names its schedule, so a later session can continue it.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { hasChangedHost } from "../drains/changes.ts";
import { type ChangeHost, GuardedChange } from "../drains/guarded_change.ts";
import type { HealthSource } from "../drains/service_guard.ts";
import { isUnderWay, type StoredDrain } from "../drains/states.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import type { Guard } from "../../model/guard.ts";
import { describeFailure } from "../../model/views/failure_text.ts";
import { findUnhealthy, healthProblem } from "../../model/views/schedule_model.ts";
import { type Catalog, findDeployment, type Schedule } from "./catalog.ts";
import type { RepairBlock } from "./repair_log.ts";
import { withoutFollowed, withoutTolerated } from "./serving_memory.ts";
import type { LeaseUser, RetainedLease } from "./shared_lease.ts";
import { changeMs } from "./timing.ts";

/** The guard of a drain whose schedule was removed before this session. */
const LOST_GUARD: Guard = { schedule: "", timeoutMs: 0 };

/** A deployment has this long to stop after it has broken a member, before the rest of that stage may go on. */
const VERDICT_MS = 30_000;

/** What a `RepairDrain` needs of its node. */
export interface DrainHost extends ChangeHost {
  readonly catalog: Pick<Catalog, "get">;
  /**
   * `repaired` names the schedule whose repairs are being verified. The files that services subscribe to then
   * do not count, as after a rollback, and neither do the failures that its deployment tolerates.
   */
  readonly health: (schedule: string, repaired?: string) => HealthSource;
  /** As in `ScheduleHealth`. */
  readonly checkUntargeted: (healthy: string) => Promise<string | undefined>;
  /** Whether this member is rolling back the change of a deployment, or is about to. */
  readonly isRollingBack: (schedule: string) => boolean;
  /** As `ScheduleHealth.isDown`. */
  readonly isDown: (healthy: string, repairing: string) => Promise<boolean>;
  /** Whether the deployment of a schedule tolerates the failure of one of its checks. */
  readonly isTolerated: (schedule: string, check: string) => boolean;
  /** Returns why a schedule does not run on this node; undefined if it does. */
  readonly whyNotRun: (schedule: string) => string | undefined;
  /** Returns the schedule if it applies to this node and the node is not stopping. */
  readonly active: (name: string) => Schedule | undefined;
  readonly isAccepted?: (schedule: string, check: string) => boolean;
}

/** The drain of one member for the schedule with one name. */
export class RepairDrain {
  readonly #name: string;
  readonly #holder: string;
  readonly #host: DrainHost;
  readonly #decided: () => readonly CheckResult[] | undefined;
  /** The guard with which the drain began; it also ends a drain whose schedule was removed. */
  #guard: Guard | undefined;
  #kept: RetainedLease | undefined;
  #begun: Promise<RepairBlock | undefined> | undefined;
  /** Present while the member waits after the end of its drain. */
  #returning: Promise<void> | undefined;
  #isSettling = false;
  /** Whether this member has left the target during this drain, in the change of a deployment. */
  #hasLeft = false;
  /** When a repair last took this member from service to a failure, and the hash of the entry at that time. */
  #harm: { readonly atMs: number; readonly entry: string | undefined } | undefined;
  /** The number of actions that have asked for the drain. */
  #asked = 0;
  /** The actions of this drain that may have changed the host. An earlier session counts as one. */
  #changes = 0;
  /**
   * By check: the result of its last action in this drain. Later runs report the failure without the action.
   */
  readonly #acted = new Map<string, CheckResult>();

  /**
   * `decided` returns the newest results of the schedule; undefined while a check or a repair is running.
   * `kept` takes over the lease of an earlier session.
   */
  constructor(
    name: string,
    host: DrainHost,
    decided: () => readonly CheckResult[] | undefined,
    kept: () => RetainedLease | undefined,
  ) {
    this.#name = name;
    this.#holder = `schedule ${name}`;
    this.#host = host;
    this.#decided = decided;
    if (this.#drain === undefined) return;
    this.#kept = kept();
    this.#changes = Number(this.#drain.state === "changing");
    if (this.isChanging) host.service.lock(this.#holder, { isChanging: true });
  }

  /** The lease that the drain keeps. Further repairs use it. */
  get kept(): RetainedLease | undefined {
    return this.#kept;
  }

  /** Whether this node is drained for repairs of the schedule that have not been judged yet. */
  get isChanging(): boolean {
    return isUnderWay(this.#drain);
  }

  /** Whether this member stays drained after a failure, which the current stage has not caused just now. */
  hasSettledFailure({ entry, isStaged }: Schedule): boolean {
    if (this.#drain?.state !== "failed") return false;
    if (!isStaged || this.#harm?.entry !== entry.hash) return true;
    return this.#host.clock.nowMs() - this.#harm.atMs >= VERDICT_MS;
  }

  get #drain(): StoredDrain | undefined {
    const { drain } = this.#host.service;
    return drain?.schedule === this.#name ? drain : undefined;
  }

  /**
   * Present if `begin` would be refused now. Waiting for the end of a maintenance does not count as
   * queued here: it can last for days, and must not keep a job open until an unexpected time.
   */
  async findRefusal(
    { definition: { guard, target } }: Schedule,
  ): Promise<Pick<RepairBlock, "isQueued" | "isLastServer"> | undefined> {
    const { health, service, whyNotRun } = this.#host;
    if (guard === undefined) return undefined;
    if ((service.holder ?? this.#holder) !== this.#holder) return { isQueued: true };
    if (whyNotRun(guard.schedule) !== undefined) return {};
    const refusal = await service.findRefusal(target, health(guard.schedule));
    return refusal && { isQueued: refusal.isTemporary, isLastServer: !refusal.isTemporary };
  }

  /** Drains this node, and waits for the `-drain` period. Resolves with a reason if no action may start. */
  async begin(schedule: Schedule, lease: LeaseUser): Promise<RepairBlock | undefined> {
    if (schedule.definition.guard === undefined) return undefined;
    this.#asked++;
    await this.#returning;
    this.#begun ??= this.#begin(schedule, lease);
    const block = await this.#begun;
    if (block !== undefined) this.#begun = undefined;
    // The drain has given up its lease if the member was outside the target meanwhile.
    else if (this.isChanging) this.#kept ??= lease.keep();
    return block;
  }

  /** Records that an action starts. Resolves with the reason if that could not be stored. */
  async starting({ definition: { guard } }: Schedule): Promise<string | undefined> {
    if (guard === undefined) return undefined;
    this.#changes++;
    return this.#drain?.state === "draining" ? await this.#change().start() : undefined;
  }

  /** To be called with the result of each action that `starting` has announced. */
  ended(check: Check, result: CheckResult): void {
    if (!this.isChanging) return;
    if (!hasChangedHost(check, result)) this.#changes--;
    this.#acted.set(result.check, result);
  }

  /** To be called with the result of each action that an earlier session has started. */
  resumed(result: CheckResult): void {
    this.#acted.set(result.check, result);
  }

  /** To be called when results, the schedule or the drain may have changed. */
  review(): void {
    if (this.#host.stopping.aborted) return;
    if (this.#hasLeftDeployment()) {
      this.#hasLeft = true;
      this.#releaseLease();
    }
    if (this.#isSettling) return;
    if (this.#drain === undefined) {
      // An operator has ended the drain, or a roll-out has taken it over.
      if (this.#begun === undefined && !this.#host.service.drain) this.#releaseLease();
      return;
    }
    // After `resume`, a lease of the old epoch would only block repairs, including those of this member.
    const epoch = this.#host.active(this.#name)?.epoch;
    if (epoch !== undefined && this.#kept?.lease.epoch !== epoch) this.#releaseLease();
    this.#isSettling = true;
    void this.#settle().then((isOutdated) => {
      this.#isSettling = false;
      if (isOutdated) this.review();
    });
  }

  /**
   * Whether this member has left the target in the middle of a deployment's change, and its repairs have ended. It
   * rolls back that change, and the member that takes its place needs the lease.
   */
  #hasLeftDeployment(): boolean {
    const { active, catalog } = this.#host;
    if (!this.isChanging || active(this.#name) !== undefined) return false;
    const { stage } = catalog.get(this.#name)?.versions ?? {};
    return stage?.deployment !== undefined && this.#decided() !== undefined;
  }

  async #begin(schedule: Schedule, lease: LeaseUser): Promise<RepairBlock | undefined> {
    const { health, service, whyNotRun, isDown } = this.#host;
    const { definition } = schedule;
    const guard = definition.guard!;
    const { target } = definition;
    const refuse = (reason: string, isQueued = false): RepairBlock => {
      if (!this.isChanging) service.unlock(this.#holder);
      return { why: "no_lease", reason: `${reason} (-drain)`, isQueued };
    };
    if (!service.lock(this.#holder)) {
      return refuse(`${service.holder} is changing this member`, true);
    }
    const notRun = guard.schedule === this.#name ? undefined : whyNotRun(guard.schedule);
    if (notRun !== undefined) return refuse(notRun);
    const refusal = await service.takeOut(target, health(guard.schedule));
    if (refusal !== undefined) {
      const { reason, isTemporary, awaitsMaintenance } = refusal;
      return { ...refuse(reason, isTemporary || awaitsMaintenance), isLastServer: !isTemporary };
    }
    this.#guard = guard;
    // The member was drained before a reboot, so the load balancer has already had time to notice.
    if (this.#drain?.state === "changing") return undefined;
    this.#changes = 0;
    this.#hasLeft = false;
    this.#acted.clear();
    const before = this.#kept;
    this.#kept = lease.keep();
    before?.end();
    const isDeployed = findDeployment(schedule) !== undefined;
    const error = await this.#change().drain({
      isOut: service.drain?.state === "failed",
      isDown: isDeployed ? () => isDown(guard.schedule, this.#name) : undefined,
    });
    if (error === undefined) return undefined;
    if (this.#drain === undefined) this.#releaseLease();
    return refuse(error);
  }

  #change(): GuardedChange {
    const { active, stopping: signal } = this.#host;
    const [schedule, { checks = [], job } = {}] = [this.#name, active(this.#name)?.definition];
    return new GuardedChange(this.#host, {
      guard: this.#guard ?? LOST_GUARD,
      owner: { schedule, ...(job && { isJob: true }) },
      changeMs: changeMs(checks),
      logFields: { schedule },
      signal,
    });
  }

  /**
   * Ends the drain, or records its failure. Resolves with whether another repair has begun in the meantime.
   */
  async #settle(): Promise<boolean> {
    const { active, service, stopping } = this.#host;
    const results = this.#decided();
    const asked = this.#asked;
    const drain = this.#drain!;
    if (results === undefined) return false;
    this.#guard = active(this.#name)?.definition.guard ?? this.#guard;
    const failure = drain.state === "draining" ? drain.failure : await this.#findFailure(results);
    if (stopping.aborted) return false;
    if (asked !== this.#asked || this.#drain === undefined) return true;
    if (failure !== undefined && drain.state === "failed") return false;
    if (!service.lock(this.#holder, { isChanging: true })) return false;
    this.#begun = undefined;
    this.#returning = this.#end(failure);
    await this.#returning;
    this.#returning = undefined;
    service.unlock(this.#holder);
    return asked !== this.#asked;
  }

  async #end(found: string | undefined): Promise<void> {
    const { active, clock } = this.#host;
    const change = this.#change();
    if (found !== undefined && this.#drain?.failure === undefined) {
      this.#harm = { atMs: clock.nowMs(), entry: active(this.#name)?.entry.hash };
    }
    const { failure } = await change.end({ failure: found, isChanged: this.#changes > 0 });
    if (failure !== undefined) return;
    void this.#releaseInOutage();
    await change.awaitReturn();
    this.#releaseLease();
  }

  /**
   * Passes the lease on during a fix if no other member serves, since the wait then protects none. One that recovers
   * meanwhile is the last server, because this member counts as changing until it has returned.
   */
  async #releaseInOutage(): Promise<void> {
    const { active, health, service } = this.#host;
    const schedule = active(this.#name);
    const kept = this.#kept;
    const guard = schedule?.definition.guard;
    if (!guard || kept?.lease.slot === undefined || schedule.recovering.length === 0) return;
    const refusal = await service.findRefusal(schedule.definition.target, health(guard.schedule));
    if (refusal !== undefined && this.#kept === kept) this.#releaseLease();
  }

  /**
   * Resolves with why this node must stay drained, if it must. Right after the repairs, the node has
   * `-healthy-timeout` to pass.
   */
  async #findFailure(results: readonly CheckResult[]): Promise<string | undefined> {
    const { active, health, isAccepted, isTolerated } = this.#host;
    const [guard, { checks = [] } = {}] = [this.#guard, active(this.#name)?.definition];
    if (guard === undefined) return `schedule ${this.#name} was changed or removed during a repair`;
    const counted = withoutTolerated(results, checks, (check) => isTolerated(this.#name, check));
    const open = withoutFollowed(counted, checks)
      .filter(({ check }) => !isAccepted?.(this.#name, check));
    const repaired = new Set(checks.filter(({ action }) => action).map(({ name }) => name));
    const failed = open.filter(({ check }) => repaired.has(check))
      .sort((a, b) => Number(this.#acted.has(b.check)) - Number(this.#acted.has(a.check)));
    const unrepaired = findUnhealthy(failed, checks);
    if (unrepaired !== undefined) {
      const { check } = unrepaired;
      const { action, validateOutput } = this.#acted.get(check) ?? unrepaired;
      const why = describeFailure({ ...unrepaired, action, validateOutput });
      return `a repair of schedule ${this.#name} failed: ${check}: ${why}`;
    }
    const { schedule, timeoutMs } = guard;
    const source = health(schedule, this.#name);
    if (!this.isChanging) {
      return schedule === this.#name ? healthProblem(open, checks) : source.check();
    }
    // A further repair ends this wait: `#settle` then discards the answer, and the timeout starts anew.
    const asked = this.#asked;
    const check = async () => asked === this.#asked ? await this.#checkHealth(source) : undefined;
    const problem = await this.#change().verify({ ...source, check });
    return problem && `after a repair of schedule ${this.#name}, schedule ${schedule} did not ` +
        `pass within ${formatDuration(timeoutMs)}: ${problem}`;
  }

  /** A member that has left the target is judged once it has rolled back. */
  async #checkHealth(source: HealthSource): Promise<string | undefined> {
    const { active, checkUntargeted, isRollingBack, whyNotRun } = this.#host;
    if (!this.#hasLeft || active(this.#name) !== undefined) return await source.check();
    if (isRollingBack(this.#name)) return "it has left the target, and has not rolled back yet";
    return await (whyNotRun(source.schedule) ? checkUntargeted(source.schedule) : source.check());
  }

  #releaseLease(): void {
    this.#kept?.end();
    this.#kept = undefined;
  }
}
