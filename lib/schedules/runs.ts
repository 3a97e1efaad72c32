/**
 * The runs of one schedule on this node, which overlap while a repair lasts, and their joint results.
 *
 * A run is published once each of its checks is decided, is in repair or depends on one that is.
 * The next run may then start. It leaves out the checks whose actions have started, with their
 * dependents, and runs without their actions the checks whose actions wait for their turn. So each
 * check belongs to one run until it is decided, and only that run repairs it.
 *
 * A member that has rebooted in a repair keeps its lease until a run passes, so that the next one does
 * not go down while a service is missing here. Its further repairs use that lease.
 *
 * A repair may change what other checks have found. So in a stage, the first repair of each check
 * makes the run provisional, and another one follows at once. One also follows after a rollback, whose repairs
 * undo what the withdrawn version has done.
 * @module
 */
import {
  type Check,
  type CheckResult,
  isSettled,
  isSuccess,
  isUpgradeStep,
  resultOf,
} from "../model/check.ts";
import { dependencyOrder } from "../model/dependencies.ts";
import type { HeldRepair, ScheduleRan } from "../status/schedule_model.ts";
import type { Boot } from "./boot.ts";
import type { Schedule } from "./catalog.ts";
import { findDue } from "./jobs.ts";
import type { RepairHold } from "./repair_log.ts";
import { type DrainHost, RepairDrain } from "./repair_drain.ts";
import { recoverRepairs, type RunHost, ScheduledRun } from "./scheduled_run.ts";
import { type KeptShare, type LeaseUser, SharedLease } from "./shared_lease.ts";

/** A run waits this long for its repairs before it is published without them. */
const REPAIR_WAIT_MS = 500;

/** What the runs of a schedule need of their node. */
export interface RunsHost extends RunHost, DrainHost {
  /** Whether the schedule applies to this node, also while that is stopping. */
  readonly applies: (name: string) => boolean;
  readonly boot: Pick<Boot, "isBooting" | "finished" | "recordRun">;
  /** Kills running actions. */
  readonly signal: AbortSignal;
}

/** Callbacks from the runs to their planner. */
export interface RunsListener {
  /** Results were published, with these holds of decided checks. */
  published(schedule: Schedule, held: readonly HeldRepair[]): void;
  /** Checks were left undecided for a reason that is over: a further run is due. */
  undecided(looksOnly?: boolean): void;
}

/** How a run differs from the usual one. */
export interface RunOptions {
  /** A share in the lease that the caller has got for the run. */
  readonly lease?: LeaseUser;
  /** Whether it runs no actions. A repair that waits for a lease then goes on waiting. */
  readonly looksOnly?: boolean;
}

/** The newest result of a check. */
interface LatestResult {
  readonly result: CheckResult;
  /** `pending` and `repeated` are as in `ScheduleRan`. */
  state: "new" | "pending" | "repeated";
  readonly held?: HeldRepair["why"] | undefined;
  /** Whether the check has run without its action. */
  readonly isLookOnly?: boolean;
}

/** One run. */
interface RunState {
  readonly schedule: Schedule;
  readonly atMs: number;
  durationMs: number;
  /** The newest results by check; all runs of a version share this map. */
  readonly latest: Map<string, LatestResult>;
  /** The checks whose actions have run; all runs of a version share this set. */
  readonly repaired: Set<string>;
  /** Whether the run began before the end of the first repair of a check. */
  isEarly: boolean;
  isPublished: boolean;
}

/** The runs of the schedule with one name, through all its versions. */
export class Runs {
  readonly #name: string;
  readonly #host: RunsHost;
  readonly #listener: RunsListener;
  /** The checks that a run has not decided yet. */
  readonly #undecided = new Set<string>();
  /** The failing results of the checks whose actions have started, by check. */
  readonly #acting = new Map<string, CheckResult>();
  /** The results that say what checks wait for on this host. */
  readonly #waiting = new Map<string, CheckResult>();
  readonly #unfinished = new Set<Promise<void>>();
  #lease: { readonly of: string; readonly shared: SharedLease } | undefined;
  readonly #drain: RepairDrain;
  /** The lease of a repair that has rebooted the machine. */
  #kept: KeptShare | undefined;
  /** What was published last under the kept lease. */
  #keptResults: readonly CheckResult[] | undefined;
  #isRecovered = false;
  #last: RunState | undefined;
  /** Present if a run is due when the boot has finished. */
  #afterBoot: { looksOnly: boolean } | undefined;

  /** Starts the recovery of the repairs that an earlier session left unfinished. */
  constructor(name: string, host: RunsHost, listener: RunsListener) {
    this.#name = name;
    this.#host = host;
    this.#listener = listener;
    const interrupted = host.repairs.interrupted.filter(({ schedule }) => schedule === name);
    for (const { check, found } of interrupted) this.#acting.set(check.name, found);
    const rebooted = interrupted.find(({ check, hasRebooted }) => hasRebooted && check.recheckMs);
    const lease = host.leases.keep(name, rebooted?.check.name);
    const shared = new SharedLease(host.leases);
    this.#kept = lease && shared.keep(lease);
    this.#drain = new RepairDrain(name, host, () => this.#decided(), () => {
      const held = lease ??
        host.leases.restored.find(({ schedule, slot }) => schedule === name && slot !== undefined);
      return held && shared.keep(held);
    });
    this.#track(
      recoverRepairs(host, name, host.signal, lease ?? this.#drain.kept?.lease).then(
        (isRecovered) => {
          this.#isRecovered = isRecovered;
          this.reviewLease();
          for (const { check } of interrupted) this.#acting.delete(check.name);
          // An upgrade may have restarted the daemon before the checks that depend on it have run.
          const hasUpgraded = interrupted.some(({ check }) => isUpgradeStep(check));
          if (this.#kept || hasUpgraded || interrupted.length > 0 && this.#last) {
            listener.undecided();
          } else if (this.#drain.isChanging) listener.undecided(true);
        },
      ),
    );
  }

  /** Resolves when the present runs have ended, with their repairs. */
  get idle(): Promise<unknown> {
    return Promise.all(this.#unfinished);
  }

  /**
   * Ends a lease that was kept over a reboot if the last results pass or are accepted, or the
   * epoch or target has changed.
   */
  reviewLease(results = this.#keptResults): void {
    this.#drain.review();
    if (this.#kept === undefined || !this.#isRecovered) return;
    const { lease: { epoch, rebootedBy }, end } = this.#kept;
    const { applies, catalog, isAccepted } = this.#host;
    this.#keptResults = results;
    const passes = results?.every(({ check, outcome }) =>
      isSuccess(outcome) || outcome.status === "warning" && check !== rebootedBy ||
      isAccepted?.(this.#name, check)
    );
    if (!passes && applies(this.#name) && catalog.get(this.#name)?.epoch === epoch) return;
    this.#kept = undefined;
    end();
  }

  /** A new user of this node's lease for a schedule. */
  leaseUser(schedule: Schedule): LeaseUser {
    const kept = this.#kept ?? this.#drain.kept;
    if (kept?.lease.epoch === schedule.epoch) return kept.shared.user(schedule);
    const of = `${schedule.entry.hash} ${schedule.epoch}`;
    if (this.#lease?.of !== of) this.#lease = { of, shared: new SharedLease(this.#host.leases) };
    return this.#lease.shared.user(schedule);
  }

  /**
   * Starts a run, which ends `lease`. Resolves with what it publishes first; the next one may then
   * start.
   */
  start(
    schedule: Schedule,
    { lease = this.leaseUser(schedule), looksOnly = false }: RunOptions = {},
  ): Promise<ScheduleRan | undefined> {
    return new Promise((resolve) =>
      this.#track(this.#run(schedule, { lease, looksOnly }, resolve))
    );
  }

  /** Present if this node could not drain itself for a repair now. */
  findDrainRefusal(schedule: Schedule): Promise<Pick<RepairHold, "isQueued"> | undefined> {
    return this.#drain.findRefusal(schedule);
  }

  /** The newest results, unless a check or a repair is still to decide one. */
  #decided(): CheckResult[] | undefined {
    if (!this.#isRecovered || this.#undecided.size > 0) return undefined;
    if (!this.#host.applies(this.#name)) return [];
    const all = this.#last?.isPublished ? [...this.#last.latest.values()] : undefined;
    return all?.some(({ state, held }) => state === "pending" || held === "postponed")
      ? undefined
      : all?.map(({ result }) => result);
  }

  #track(work: Promise<void>): void {
    const tracked = work.finally(() => this.#unfinished.delete(tracked));
    this.#unfinished.add(tracked);
  }

  async #run(
    schedule: Schedule,
    { lease, looksOnly }: Required<RunOptions>,
    onPublished: (ran?: ScheduleRan) => void,
  ): Promise<void> {
    const { boot, catalog, clock, repairs, signal, timers } = this.#host;
    const isBooting = await boot.isBooting();
    const [round, startMs] = [this.#begin(schedule), clock.nowMs()];
    const { latest } = round;
    const pending = (result: CheckResult, held?: LatestResult["held"]) =>
      latest.set(result.check, { result, state: "pending", held });
    const blocked = withDependents(schedule.definition.checks, this.#acting);
    for (const result of blocked.values()) pending(result);
    const checks = schedule.definition.checks.filter(({ name }) => !blocked.has(name))
      .map((check) => looksOnly || this.#undecided.has(check.name) ? withoutAction(check) : check);
    const open = new Set(checks.map(({ name }) => name));
    const own = looksOnly ? new Set<string>() : open.difference(this.#undecided);
    for (const name of own) this.#undecided.add(name);
    const inRepair = new Map<string, CheckResult>();
    let disarm: (() => void) | undefined;
    const publish = () => {
      disarm?.();
      disarm = undefined;
      if (round === this.#last) round.durationMs = Math.round(clock.nowMs() - startMs);
      round.isPublished = true;
      onPublished(this.#publish());
    };
    const publishUnlessChecking = () => {
      const waiting = withDependents(checks, inRepair);
      if (!open.isSubsetOf(waiting)) {
        return void (disarm = timers.after(REPAIR_WAIT_MS, publishUnlessChecking));
      }
      // A hold lasts while the arbiters are asked again.
      for (const name of open) pending(waiting.get(name)!, latest.get(name)?.held);
      publish();
    };
    const onRepair = (found: CheckResult) => {
      inRepair.set(found.check, found);
      if (!round.isPublished) disarm ??= timers.after(REPAIR_WAIT_MS, publishUnlessChecking);
    };
    await new ScheduledRun(schedule, this.#host, {
      checks,
      lease,
      drain: this.#drain,
      isBooting,
      hasSucceeded: (name) => isSettled(latest.get(name)!.result.outcome),
      onRepair,
      onWait: (found) => {
        this.#waiting.set(found.check, found);
        onRepair(found);
        if (!round.isPublished) return;
        pending(found);
        disarm ??= timers.after(0, publish);
      },
      onAction: (found) => {
        this.#acting.set(found.check, found);
        pending(found);
      },
      onResult: (result, held) => {
        const { check, outcome, action } = result;
        if (action && action.end.type !== "refused" && !round.repaired.has(check)) {
          round.repaired.add(check);
          this.#last!.isEarly = true;
        }
        open.delete(check);
        inRepair.delete(check);
        if (own.has(check)) {
          for (const all of [this.#undecided, this.#acting, this.#waiting]) all.delete(check);
        }
        if (this.#acting.has(check)) return void pending(this.#acting.get(check)!);
        const state = isBooting && !isSuccess(outcome) ? "pending" : "new";
        if (!own.has(check) && !isSuccess(outcome)) held = latest.get(check)?.held;
        const wait = isSuccess(outcome) ? undefined : this.#waiting.get(check)?.action;
        latest.set(check, {
          result: wait ? { ...result, action: wait } : result,
          state,
          held,
          isLookOnly: !own.has(check),
        });
        if (state === "pending") this.#runAfterBoot(looksOnly);
        if (round.isPublished) disarm ??= timers.after(0, publish);
      },
    }).run(signal);
    if (catalog.get(this.#name) === undefined) repairs.update(this.#name, undefined, []);
    if (!round.isPublished || disarm !== undefined) publish();
    const last = this.#last!;
    const leavesChecks = round !== last && (latest !== last.latest || this.#hasOrphans(latest));
    if (leavesChecks || last.isEarly && rerunsAfterRepair(last.schedule)) {
      this.#listener.undecided(looksOnly);
    }
    this.#drain.review();
  }

  #begin(schedule: Schedule): RunState {
    const { latest, repaired } = this.#last?.schedule.entry === schedule.entry
      ? this.#last
      : { latest: new Map(), repaired: new Set<string>() };
    const atMs = Math.floor(this.#host.clock.wallMs());
    const start = { durationMs: 0, isEarly: false, isPublished: false };
    return this.#last = { schedule, atMs, latest, repaired, ...start };
  }

  /** Whether a check was left out for a repair, and no run is going to decide it. */
  #hasOrphans(latest: RunState["latest"]): boolean {
    return latest.entries()
      .some(([name, { state }]) => state === "pending" && !this.#undecided.has(name));
  }

  #runAfterBoot(looksOnly: boolean): void {
    if (this.#afterBoot) return void (this.#afterBoot.looksOnly &&= looksOnly);
    const due = this.#afterBoot = { looksOnly };
    void this.#host.boot.finished.then(() => this.#listener.undecided(due.looksOnly));
  }

  /** Publishes the newest results. While the last run is still checking, late results wait for it. */
  #publish(): ScheduleRan | undefined {
    const { active, boot, publish, repairs } = this.#host;
    const { schedule, atMs, durationMs, latest, isEarly, isPublished } = this.#last!;
    const { name, version, definition: { checks } } = schedule;
    // The results of a node that stops are incomplete.
    if (!isPublished || active(name) === undefined) return;
    const all = checks.map((check) => latest.get(check.name)!);
    const results = all.map(({ result }) => result);
    const held = all.flatMap(({ result, held }) => held ? { check: result.check, why: held } : []);
    const namesInState = (wanted: LatestResult["state"]) =>
      new Set(all.filter(({ state }) => state === wanted).map(({ result }) => result.check));
    const [pending, repeated] = [namesInState("pending"), namesInState("repeated")];
    for (const each of all) if (each.state === "new") each.state = "repeated";
    repairs.update(name, active(name), results);
    const due = schedule.definition.job && findDue(checks, results, (check) => {
      const { held, isLookOnly } = latest.get(check)!;
      return pending.has(check) || (held === undefined ? !!isLookOnly : isWaiting(held));
    });
    if (due && due.size + pending.size === 0) this.#host.jobs.close(name);
    const run = {
      version,
      atMs,
      durationMs,
      results,
      held,
      pending,
      repeated,
      ...(due && { due }),
    };
    const provisional = repairsInStage(schedule) && (isEarly || pending.size > 0);
    const ran = {
      type: "schedule_ran",
      schedule: name,
      ...run,
      ...(provisional && { provisional }),
    } as const;
    publish(ran);
    boot.recordRun(name);
    this.reviewLease(results);
    this.#listener.published(schedule, held.filter(({ check }) => !this.#undecided.has(check)));
    return ran;
  }
}

/** Whether a held repair is tried again before the next run. */
export function isWaiting(why: HeldRepair["why"]): boolean {
  return why === "no_lease" || why === "not_synced" || why === "postponed";
}

/** Whether the first repair of each check is followed by a further run of all checks. */
function rerunsAfterRepair(schedule: Schedule): boolean {
  const { versions, definition } = schedule;
  return repairsInStage(schedule) || !!versions.isRollback && definition.timing.type === "every";
}

/** Whether this node repairs as part of a stage. A stage of a cron schedule runs no actions. */
function repairsInStage({ isStaged, definition }: Schedule): boolean {
  return isStaged && definition.timing.type === "every";
}

/** The results of those checks that are in repair, and one for each check that waits for them. */
function withDependents(
  checks: readonly Check[],
  inRepair: ReadonlyMap<string, CheckResult>,
): Map<string, CheckResult> {
  const results = new Map<string, CheckResult>();
  for (const index of inRepair.size === 0 ? [] : dependencyOrder(checks).order) {
    const check = checks[index]!;
    const found = inRepair.get(check.name);
    const awaited = check.dependsOn?.find((name) => results.has(name));
    if (found !== undefined) results.set(check.name, found);
    else if (awaited !== undefined) {
      const how = inRepair.has(awaited) ? "is being repaired" : "waits for a repair";
      const reason = `it depends on ${JSON.stringify(awaited)}, which ${how}`;
      const outcome = { status: "skipped", reason } as const;
      results.set(check.name, resultOf(check, { outcome, durationMs: 0 }));
    }
  }
  return results;
}

/** Returns a copy of the check without its action. */
function withoutAction(
  { action: _, serial: _serial, detach: _detach, ...check }: Check,
): Check {
  return check;
}
