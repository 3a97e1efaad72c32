/**
 * The drain of a member for the repairs of a schedule with `-drain`.
 *
 * The member drains itself before its first action. When its repairs have succeeded and it has passed
 * the schedule of `-healthy`, the drain ends. It keeps its lease until it has been back for the time of
 * the drain, so the next member goes only when the load balancer uses this one again. After a failure
 * it stays drained and keeps the lease, until a later run passes or an operator ends the drain.
 *
 * The drain names its schedule and is durable, so a later session continues after a reboot.
 * @module
 */
import { formatDuration } from "../base/duration.ts";
import type { Check, CheckResult } from "../model/check.ts";
import type { Guard } from "../model/guard.ts";
import { mayChangeHost } from "../model/precedence.ts";
import type { Target } from "../model/target.ts";
import { pause } from "../runtime/on_abort.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { Drain } from "../status/fleet_model.ts";
import { healthProblem } from "../status/schedule_model.ts";
import { BOOT_WAIT_MS } from "./boot.ts";
import type { Schedule } from "./catalog.ts";
import type { RepairHold } from "./repair_log.ts";
import type { KeptShare, LeaseUser } from "./shared_lease.ts";
import { runMs } from "./timing.ts";
import { untilHealthy } from "./until_healthy.ts";

/** What a drain may take beyond the timeouts of its change, such as for a restart of the daemon. */
const DRAIN_MARGIN_MS = 5 * 60_000;

/** The schedule that says whether a member serves. */
export interface HealthSource {
  readonly schedule: string;
  /** Its target; undefined if this node does not have it. */
  readonly target: Target | undefined;
  /** Runs it on this node. Resolves with the problem, if there is one. */
  check(): Promise<string | undefined>;
}

/** Why a member must not go out of service. */
export interface Objection {
  readonly reason: string;
  /** Whether the end of another change may lift it. */
  readonly isTemporary: boolean;
}

/** A drain as its member stores it. */
export interface StoredDrain extends Drain {
  /** Set until the change has started. */
  readonly isWaiting?: boolean;
  /** With `isChanging`: the longest time until the member replaces or ends this version of its drain. */
  readonly limitMs?: number;
  /** The schedule for whose repairs it is drained; absent for a roll-out. */
  readonly schedule?: string;
}

/** The right to take this member out of service. One roll-out or schedule holds it at a time. */
export interface ServiceLock {
  /** The roll-out or the schedule that holds the lock, in words. */
  readonly holder: string | undefined;
  readonly drain: StoredDrain | undefined;
  /** Returns whether `holder` has the lock now. `isChanging`: its change has begun before a restart. */
  lock(holder: string, options?: { readonly isChanging?: boolean }): boolean;
  unlock(holder: string): void;
  /** Asks whether the other members of `target` can do without this one. */
  objection(target: Target, health: HealthSource): Promise<Objection | undefined>;
  /** Asks as `objection` does. Without one, this member counts as changing until `unlock`. */
  takeOut(target: Target, health: HealthSource): Promise<Objection | undefined>;
  /** Replaces or ends the drain. Resolves with the reason if it could not be stored. */
  setDrain(drain: StoredDrain | undefined): Promise<string | undefined>;
}

/** What a `RepairDrain` needs of its node. */
export interface DrainHost extends Runtime {
  readonly service: ServiceLock;
  /** Aborts when this node stops. */
  readonly stopping: AbortSignal;
  readonly health: (schedule: string) => HealthSource;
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
  #kept: KeptShare | undefined;
  #begun: Promise<RepairHold | undefined> | undefined;
  /** Present while the member waits after the end of its drain. */
  #returning: Promise<void> | undefined;
  #isSettling = false;
  /** The number of actions that have asked for the drain. */
  #asked = 0;

  /**
   * `decided` returns the newest results of the schedule; undefined while a check or a repair runs.
   * `kept` keeps the lease of an earlier session.
   */
  constructor(
    name: string,
    host: DrainHost,
    decided: () => readonly CheckResult[] | undefined,
    kept: () => KeptShare | undefined,
  ) {
    this.#name = name;
    this.#holder = `schedule ${name}`;
    this.#host = host;
    this.#decided = decided;
    if (this.#drain === undefined) return;
    this.#kept = kept();
    if (this.#drain.isChanging) host.service.lock(this.#holder, { isChanging: true });
  }

  /** The lease that the drain keeps. Further repairs use it. */
  get kept(): KeptShare | undefined {
    return this.#kept;
  }

  /** Whether this node is drained for repairs of the schedule that have not been judged yet. */
  get isChanging(): boolean {
    return this.#drain?.isChanging === true;
  }

  get #drain(): StoredDrain | undefined {
    const { drain } = this.#host.service;
    return drain?.schedule === this.#name ? drain : undefined;
  }

  /** Whether `begin` would be refused now. */
  async isRefused({ definition: { guard, target } }: Schedule): Promise<boolean> {
    const { health, service, whyNotRun } = this.#host;
    if (guard === undefined) return false;
    return (service.holder ?? this.#holder) !== this.#holder ||
      whyNotRun(guard.schedule) !== undefined ||
      await service.objection(target, health(guard.schedule)) !== undefined;
  }

  /** Drains this node, and waits for the time of the drain. Resolves with why no action may start. */
  async begin(schedule: Schedule, lease: LeaseUser): Promise<RepairHold | undefined> {
    if (schedule.definition.guard === undefined) return undefined;
    this.#asked++;
    await this.#returning;
    const hold = await (this.#begun ??= this.#begin(schedule, lease));
    if (hold !== undefined) this.#begun = undefined;
    return hold;
  }

  /** Records that an action starts. Resolves with the reason if that could not be stored. */
  async starting({ definition: { guard, checks } }: Schedule): Promise<string | undefined> {
    if (guard === undefined || !this.#drain?.isWaiting) return undefined;
    return await this.#record({ guard, checks }, false);
  }

  /** To be called when results, the schedule or the drain may have changed. */
  review(): void {
    if (this.#isSettling || this.#host.stopping.aborted) return;
    if (this.#drain === undefined) {
      // An operator has ended the drain, or a roll-out has taken it over.
      if (this.#begun === undefined && !this.#host.service.drain) this.#releaseLease();
      return;
    }
    this.#isSettling = true;
    void this.#settle().then((isOutdated) => {
      this.#isSettling = false;
      if (isOutdated) this.review();
    });
  }

  async #begin({ definition }: Schedule, lease: LeaseUser): Promise<RepairHold | undefined> {
    const { health, log, service, stopping, timers, whyNotRun } = this.#host;
    const [guard, { checks, target }] = [definition.guard!, definition];
    const refuse = (reason: string): RepairHold => {
      if (!this.isChanging) service.unlock(this.#holder);
      return { why: "no_lease", reason: `${reason} (-drain)` };
    };
    if (!service.lock(this.#holder)) return refuse(`${service.holder} is changing this member`);
    const objection = guard.schedule === this.#name ? undefined : whyNotRun(guard.schedule);
    const reason = objection ?? (await service.takeOut(target, health(guard.schedule)))?.reason;
    if (reason !== undefined) return refuse(reason);
    this.#guard = guard;
    // After a reboot the load balancer has had its time.
    if (this.isChanging && !this.#drain!.isWaiting) return undefined;
    const error = await this.#record({ guard, checks }, true);
    if (error !== undefined) return refuse(error);
    const before = this.#kept;
    this.#kept = lease.keep();
    before?.end();
    log.write("info", "drain_started", "drained this node for a repair", { schedule: this.#name });
    if (!stopping.aborted) await pause(guard.drainMs ?? 0, timers, stopping);
    return undefined;
  }

  async #record(
    { guard, checks }: { readonly guard: Guard; readonly checks: readonly Check[] },
    isWaiting: boolean,
  ): Promise<string | undefined> {
    const { service } = this.#host;
    const limitMs = drainLimitMs(guard, checks, isWaiting);
    const drain = { ...service.drain, isChanging: true, isWaiting, limitMs, schedule: this.#name };
    const error = await service.setDrain(drain);
    return error && `this node could not record its drain: ${error}`;
  }

  /** Ends the drain, or records its failure. Resolves with whether a further repair came between. */
  async #settle(): Promise<boolean> {
    const { log, service, stopping } = this.#host;
    const [results, asked, drain] = [this.#decided(), this.#asked, this.#drain!];
    if (results === undefined) return false;
    // If no action has started, the node is as it was before: drained by an earlier failure, or not.
    const failure = drain.isWaiting ? drain.failure : await this.#findFailure(results);
    if (stopping.aborted) return false;
    if (asked !== this.#asked || this.#drain === undefined) return true;
    if (failure !== undefined && !drain.isChanging) return false;
    if (!service.lock(this.#holder, { isChanging: true })) return false;
    this.#begun = undefined;
    await (this.#returning = failure === undefined ? this.#return() : this.#fail(failure));
    this.#returning = undefined;
    service.unlock(this.#holder);
    if (failure) log.write("warn", "drain_kept", `this node stays drained: ${failure}`);
    return asked !== this.#asked;
  }

  async #fail(failure: string): Promise<void> {
    await this.#host.service.setDrain({ isChanging: false, failure, schedule: this.#name });
  }

  async #return(): Promise<void> {
    const { log, service, stopping, timers } = this.#host;
    await service.setDrain(undefined);
    log.write("info", "drain_ended", "this node is no longer drained", { schedule: this.#name });
    if (!stopping.aborted) await pause(this.#guard?.drainMs ?? 0, timers, stopping);
    this.#releaseLease();
  }

  /** Why this node must stay drained. The first time, it has `-healthy-timeout` to pass. */
  async #findFailure(results: readonly CheckResult[]): Promise<string | undefined> {
    const { active, health, isAccepted, stopping: signal } = this.#host;
    const { checks = [], guard = this.#guard } = active(this.#name)?.definition ?? {};
    if (guard === undefined) return `schedule ${this.#name} was changed or removed during a repair`;
    this.#guard = guard;
    const open = results.filter(({ check }) => !isAccepted?.(this.#name, check));
    const repaired = new Set(checks.filter(({ action }) => action).map(({ name }) => name));
    const unrepaired = healthProblem(open.filter(({ check }) => repaired.has(check)), checks);
    if (unrepaired !== undefined) return `a repair of schedule ${this.#name} failed: ${unrepaired}`;
    const { schedule, timeoutMs } = guard;
    const { check } = health(schedule);
    if (!this.isChanging) return schedule === this.#name ? healthProblem(open, checks) : check();
    const problem = await untilHealthy(check, { timeoutMs, signal }, this.#host);
    return problem && `after a repair of schedule ${this.#name}, schedule ${schedule} did not ` +
        `pass within ${formatDuration(timeoutMs)}: ${problem}`;
  }

  #releaseLease(): void {
    this.#kept?.end();
    this.#kept = undefined;
  }
}

/**
 * The longest time of one part of a drain: the wait before the change, or else the changes one after
 * the other and the wait for health.
 */
export function drainLimitMs(guard: Guard, checks: readonly Check[], isWaiting: boolean): number {
  if (isWaiting) return DRAIN_MARGIN_MS + (guard.drainMs ?? 0);
  const changeMs = checks.filter(mayChangeHost)
    .reduce((sum, check) => sum + runMs([check]) + (check.detach ? BOOT_WAIT_MS : 0), 0);
  return DRAIN_MARGIN_MS + changeMs + guard.timeoutMs;
}
