/**
 * The runs of one schedule on this node, and their combined results. Runs overlap while a repair lasts.
 *
 * A run is published once each of its checks is decided, is being repaired, or depends on a check that is
 * being repaired. The next run may then start. That run leaves out the checks whose actions have started, and
 * their dependents. It probes the checks whose actions are still waiting, but does not repair them. So each
 * check belongs to one run until it is decided, and only that run repairs it. Until then, the results of an
 * interval schedule are provisional, because a pending check may still show an earlier failure.
 *
 * A member that has rebooted during a repair keeps its lease until a run passes, so that the next member does
 * not go down while a service is missing here. Its further repairs use the same lease.
 *
 * A repair may invalidate what other checks have found. So in a stage of a roll-out, the first repair of each
 * check makes the run provisional, and another run follows at once. The same applies after a rollback, whose
 * repairs roll back what the withdrawn version has done.
 * @module
 */
import { type CheckResult, isFailure, isSuccess } from "../../model/check.ts";
import { isUpgradeStep } from "../../checks/repairs/traits.ts";
import type { StartPhase } from "../../model/start_phase.ts";
import type { HeldRepair, ScheduleRan } from "../../model/views/schedule_model.ts";
import type { Boot } from "./boot.ts";
import { findDeployment, type Schedule } from "./catalog.ts";
import { findDue } from "./jobs.ts";
import type { RepairBlock } from "./repair_log.ts";
import { type DrainHost, RepairDrain } from "./repair_drain.ts";
import { RunProgress, UndecidedChecks } from "./run_progress.ts";
import { recoverRepairs, type RunHost, ScheduledRun } from "./scheduled_run.ts";
import { RunSecrets, SecretWait, type SecretWaitHost } from "./secret_wait.ts";
import { type LeaseUser, type RetainedLease, SharedLease } from "./shared_lease.ts";
import { runsAtOnce } from "./timing.ts";

/** A run waits this long for its repairs before it is published without them. */
const REPAIR_WAIT_MS = 500;

/** What the runs of a schedule need of their node. */
export interface RunsHost extends RunHost, DrainHost, Pick<SecretWaitHost, "findAwaitedSecrets"> {
  /** Whether the schedule applies to this node, also while that is stopping. */
  readonly applies: (name: string) => boolean;
  readonly boot: Pick<Boot, "isBooting" | "finished" | "recordRun" | "awaitsRun">;
  /** As `UpgradeRuns.ensure`. */
  readonly ensureUpgradeRun: (name: string) => Promise<void> | undefined;
  readonly startPhase: Pick<StartPhase, "pending">;
  /** Kills running actions. */
  readonly signal: AbortSignal;
}

/** Callbacks from the runs to their planner. */
export interface RunsListener {
  /** Called after results were published. `held` lists the blocked repairs of decided checks. */
  published(schedule: Schedule, held: readonly HeldRepair[]): void;
  /** Called when another run is due, because the reason for which checks were left undecided has ended. */
  undecided(probesOnly?: boolean): void;
}

/** How a run differs from the usual one. */
export interface RunOptions {
  /** A share in a lease that the caller has already acquired for the run. */
  readonly lease?: LeaseUser;
  /** Whether the run starts no actions. A repair that is waiting for a lease keeps waiting. */
  readonly probesOnly?: boolean;
  /** Whether an operator has asked for the run. It then probes every check. */
  readonly isAsked?: boolean;
  /** Whether a change waits for the run. A check that has failed its last run then gets no retries. */
  readonly isUrgent?: boolean;
}

/** The runs of the schedule with one name, through all its versions. */
export class Runs {
  readonly #name: string;
  readonly #host: RunsHost;
  readonly #listener: RunsListener;
  readonly #undecided = new UndecidedChecks();
  readonly #unfinished = new Set<Promise<void>>();
  #lease: { readonly of: string; readonly shared: SharedLease } | undefined;
  readonly #drain: RepairDrain;
  /** The lease of a repair that has rebooted the machine. */
  #kept: RetainedLease | undefined;
  /** What was published last under the kept lease. */
  #keptResults: readonly CheckResult[] | undefined;
  #isRecovered = false;
  #last: RunProgress | undefined;
  /** Ends the wait of the last run for the checks that had already failed. */
  #overtaking: AbortController | undefined;
  /** The entry of the last run that has ended. */
  #triedEntry: Schedule["entry"] | undefined;
  /** The secrets of the last run. */
  #lastSecrets: RunSecrets | undefined;
  readonly #secretWait: SecretWait;
  /** The runs that are due when the boot has finished, or when this node has caught up. */
  readonly #later = new Map<Promise<void>, { probesOnly: boolean }>();

  /** Starts the recovery of the repairs that an earlier session left unfinished. */
  constructor(name: string, host: RunsHost, listener: RunsListener) {
    this.#name = name;
    this.#host = host;
    this.#listener = listener;
    this.#secretWait = new SecretWait(host, (probesOnly) => listener.undecided(probesOnly));
    const interrupted = host.repairs.interrupted.filter(({ schedule }) => schedule === name);
    for (const { check, found } of interrupted) this.#undecided.acting.set(check.name, found);
    const rebooted = interrupted.find(({ check, hasRebooted }) => hasRebooted && check.recheckMs);
    const lease = host.leases.keep(name, rebooted?.check.name);
    const shared = this.#shareLease();
    this.#kept = lease && shared.keep(lease);
    this.#drain = new RepairDrain(name, host, () => this.#decided(), () => {
      const held = lease ??
        host.leases.restored.find(({ schedule, slot }) => schedule === name && slot !== undefined);
      return held && shared.keep(held);
    });
    this.#track(
      recoverRepairs(host, name, host.signal, {
        kept: lease ?? this.#drain.kept?.lease,
        drain: this.#drain,
      }).then(
        (isRecovered) => {
          this.#isRecovered = isRecovered;
          this.reviewLease();
          for (const { check } of interrupted) this.#undecided.acting.delete(check.name);
          // An upgrade may have restarted the daemon before the checks that depend on it have run.
          const hasUpgraded = interrupted.some(({ check }) => isUpgradeStep(check));
          const isLastRunOutdated = interrupted.length > 0 && this.#last !== undefined;
          if (this.#kept || hasUpgraded || isLastRunOutdated) {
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
   * Releases a lease that was kept across a reboot, once the last results pass or are accepted. Also releases
   * it if the epoch has changed, or the schedule no longer targets this node.
   */
  reviewLease(results = this.#keptResults): void {
    this.#drain.review();
    if (this.#kept === undefined || !this.#isRecovered) return;
    const { lease: { epoch, rebootedBy }, end } = this.#kept;
    const { applies, catalog, isAccepted } = this.#host;
    this.#keptResults = results;
    const passes = results?.every(({ check, outcome }) =>
      isSuccess(outcome) || (outcome.status === "warning" && check !== rebootedBy) ||
      isAccepted?.(this.#name, check)
    );
    if (!passes && applies(this.#name) && catalog.get(this.#name)?.epoch === epoch) return;
    this.#kept = undefined;
    end();
  }

  /** Creates a share in this node's lease for a schedule. */
  leaseUser(schedule: Schedule): LeaseUser {
    const kept = this.#kept ?? this.#drain.kept;
    if (kept?.lease.epoch === schedule.epoch) return kept.shared.user(schedule);
    const of = `${schedule.entry.hash} ${schedule.epoch}`;
    if (this.#lease?.of !== of) this.#lease = { of, shared: this.#shareLease() };
    return this.#lease.shared.user(schedule);
  }

  /**
   * Starts a run, which ends its share in `lease` when it is done. Resolves with its first published results,
   * after which the next run may start.
   */
  start(
    schedule: Schedule,
    { lease = this.leaseUser(schedule), probesOnly = false, isAsked = false, isUrgent = false }:
      RunOptions = {},
  ): Promise<ScheduleRan | undefined> {
    return new Promise((resolve) =>
      this.#track(this.#run(schedule, { lease, probesOnly, isAsked, isUrgent }, resolve))
    );
  }

  /** Lets the last run end without the checks that had already failed, so that the next one can start. */
  overtake(): void {
    this.#overtaking?.abort();
  }

  /** As `overtake`, if the last run belongs to a version that was replaced. */
  overtakeIfOutdated(): void {
    if (this.#last?.schedule.entry !== this.#host.catalog.get(this.#name)?.entry) this.overtake();
  }

  /** Resolves with a refusal if this node could not drain itself for a repair now. */
  findDrainRefusal(
    schedule: Schedule,
  ): Promise<Pick<RepairBlock, "isQueued" | "isLastServer"> | undefined> {
    return this.#drain.findRefusal(schedule);
  }

  #shareLease(): SharedLease {
    return new SharedLease(this.#host.leases, () => this.#isIdle());
  }

  /** Whether this member has tried the current version, and only stays out of service after a failure. */
  #isIdle(): boolean {
    const schedule = this.#host.active(this.#name);
    if (schedule === undefined || this.#triedEntry !== schedule.entry) return false;
    if (!this.#isRecovered || this.#host.repairs.isRunning(this.#name)) return false;
    if (this.#drain.kept !== undefined) return this.#drain.hasSettledFailure(schedule);
    // The lease was kept across a reboot. In a stage, the services may still be starting.
    return this.#keptResults !== undefined && !schedule.isStaged;
  }

  /** The newest results; undefined while a check or a repair is still running. */
  #decided(): CheckResult[] | undefined {
    if (!this.#isRecovered || this.#undecided.names.size > 0) return undefined;
    if (!this.#host.applies(this.#name)) return [];
    return this.#last?.decidedResults;
  }

  #track(work: Promise<void>): void {
    const tracked = work.finally(() => this.#unfinished.delete(tracked));
    this.#unfinished.add(tracked);
  }

  async #run(
    schedule: Schedule,
    options: Required<RunOptions>,
    onPublished: (ran?: ScheduleRan) => void,
  ): Promise<void> {
    const { boot, catalog, clock, repairs, signal, timers } = this.#host;
    const { probesOnly } = options;
    const upgradeRun = this.#host.ensureUpgradeRun(this.#name);
    if (upgradeRun) await upgradeRun;
    const gate = this.#host.deployments()?.findGate(this.#name);
    if (gate) await gate;
    const isBooting = await boot.isBooting();
    const atMs = Math.floor(clock.wallMs());
    const startMs = clock.nowMs();
    const secrets = new RunSecrets(this.#host, schedule, probesOnly);
    this.#lastSecrets = secrets;
    const shared = { secrets: secrets.key, undecided: this.#undecided, previous: this.#last };
    const start = { atMs, isBooting, catchUp: this.#host.startPhase.pending, probesOnly };
    const run = new RunProgress(schedule, { ...start, ...shared });
    this.#last = run;
    // The command of a job or a cron schedule must not overlap with its next run.
    this.#overtaking = runsAtOnce(schedule.definition) ? new AbortController() : undefined;
    const publication = new Publication(run, timers, () => {
      if (run === this.#last) run.durationMs = Math.round(clock.nowMs() - startMs);
      onPublished(this.#publish());
    });
    await this.#prepare(run, { ...options, secrets }, publication).run(signal);
    if (catalog.get(this.#name) === undefined) repairs.update(this.#name, undefined, []);
    if (catalog.get(this.#name)?.entry === schedule.entry) this.#triedEntry = schedule.entry;
    publication.finish();
    const last = this.#last!;
    if (run.leavesChecks(last) || (last.isEarly && rerunsAfterRepair(last.schedule))) {
      this.#listener.undecided(probesOnly);
    }
    this.#drain.review();
  }

  /** Connects the pipeline of a run with its state. */
  #prepare(
    run: RunProgress,
    { lease, probesOnly, isAsked, isUrgent, secrets }: Required<RunOptions> & {
      readonly secrets: RunSecrets;
    },
    publication: Publication,
  ): ScheduledRun {
    const onRepair = (found: CheckResult) => {
      run.markInRepair(found);
      publication.repairBegan();
    };
    return new ScheduledRun(run.schedule, this.#host, {
      checks: run.checks,
      lease,
      drain: this.#drain,
      secrets,
      isBooting: run.isBooting,
      usesWitnesses: !isAsked,
      haste: isUrgent ? {} : undefined,
      overtaken: this.#overtaking?.signal,
      hasSucceeded: (name) => run.hasSucceeded(name),
      onRepair,
      onWait: (found) => {
        this.#undecided.waiting.set(found.check, found);
        onRepair(found);
        if (run.isPublished) run.markPending(found);
        publication.resultChanged();
      },
      onAction: (found) => {
        this.#undecided.acting.set(found.check, found);
        run.markPending(found);
      },
      onResult: (result, wait) => {
        if (run.countRepair(result, Math.floor(this.#host.clock.wallMs()))) {
          this.#last!.isEarly = true;
        }
        const state = run.record(result, wait);
        if (state === "pending") {
          this.#runAfter(run.isBooting ? this.#host.boot.finished : run.catchUp!, probesOnly);
        }
        if (state !== "acting") publication.resultChanged();
      },
    });
  }

  #runAfter(event: Promise<void>, probesOnly: boolean): void {
    const planned = this.#later.get(event);
    if (planned) {
      planned.probesOnly &&= probesOnly;
      return;
    }
    const due = { probesOnly };
    this.#later.set(event, due);
    void event.then(() => this.#listener.undecided(due.probesOnly));
  }

  /** Publishes the newest results. If the last run is still probing, late results are published with it. */
  #publish(): ScheduleRan | undefined {
    const { active, boot, publish, repairs, serving } = this.#host;
    const last = this.#last!;
    const { schedule, atMs, durationMs, isEarly, isPublished } = last;
    const { name, version } = schedule;
    // The results of a node that stops are incomplete.
    if (!isPublished || active(name) === undefined) return;
    const whole = last.takeResults();
    const { unrepaired, queued, ...joint } = whole;
    const lacking = this.#lastSecrets!.listWaiting(whole.results);
    this.#secretWait.update(this.#lastSecrets!, lacking);
    serving.ran(schedule, whole, lacking);
    const uncounted = new Set([
      ...this.#secretWait.isOverdue ? [] : lacking,
      ...whole.due ? [] : queued.values().filter((check) =>
        serving.isNew(schedule, check) ||
        schedule.definition.checks.some((it) => it.name === check && it.isFollowed)
      ),
      ...listEchoes(schedule, whole.results),
    ]);
    const { results, held, pending, due } = joint;
    repairs.update(name, active(name), results);
    if (due && due.size + pending.size === 0) this.#host.jobs.close(name);
    const awaitsResults = pending.size > 0 && schedule.definition.timing.type === "every";
    const provisional = (isEarly && repairsInStage(schedule)) || awaitsResults;
    const awaitsRepair = results.some(({ check, outcome, action }, index) =>
      unrepaired.has(check) && isFailure(outcome) && action === undefined &&
      schedule.definition.checks[index]!.action !== undefined &&
      !held.some((it) => it.check === check)
    );
    const deploying = findDeployment(schedule) !== undefined &&
      findDue(schedule.definition.checks, joint, (it) => pending.has(it) || queued.has(it));
    const ran = {
      type: "schedule_ran",
      schedule: name,
      version,
      atMs,
      durationMs,
      ...joint,
      ...(uncounted.size > 0 && { uncounted }),
      ...(deploying && deploying.size > 0 && { deploying }),
      ...(provisional && { provisional }),
      ...(awaitsRepair && { awaitsRepair }),
    } as const;
    publish(ran);
    this.#host.upgrades.ran(schedule);
    boot.recordRun(name);
    this.reviewLease(results);
    this.#listener.published(
      schedule,
      held.filter(({ check }) => !this.#undecided.names.has(check) && !lacking.has(check)),
    );
    return ran;
  }
}

/** Decides when the results of one run are published: first, and again after each late result. */
class Publication {
  readonly #run: RunProgress;
  readonly #timers: RunsHost["timers"];
  readonly #onDue: () => void;
  /** Present while a publication is planned. */
  #cancel: (() => void) | undefined;

  constructor(run: RunProgress, timers: RunsHost["timers"], onDue: () => void) {
    this.#run = run;
    this.#timers = timers;
    this.#onDue = onDue;
  }

  /** Schedules the first publication, in case the repair takes long. */
  repairBegan(): void {
    if (!this.#run.isPublished) this.#cancel ??= this.#waitForRepairs();
  }

  /** Schedules another publication, if the run is already published. */
  resultChanged(): void {
    // A publication costs time for each check, so the late results of a large schedule share one.
    const delayMs = Math.floor(this.#run.checks.length / 100) * 100;
    if (this.#run.isPublished) this.#cancel ??= this.#timers.after(delayMs, () => this.#publish());
  }

  /** Publishes what is left when the run has ended. */
  finish(): void {
    if (!this.#run.isPublished || this.#cancel !== undefined) this.#publish();
  }

  #waitForRepairs(): () => void {
    return this.#timers.after(REPAIR_WAIT_MS, () => {
      if (this.#run.deferOpenChecks()) this.#publish();
      else this.#cancel = this.#waitForRepairs();
    });
  }

  #publish(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#run.isPublished = true;
    this.#onDue();
  }
}

/**
 * Lists the subscribed checks that fail with the same reason as an earlier check, so that a failed change
 * raises only one alert.
 */
function listEchoes({ definition }: Schedule, results: readonly CheckResult[]): string[] {
  const failing = results.filter(({ outcome }, index) =>
    definition.checks[index]!.isFollowed && isFailure(outcome)
  );
  return [...Map.groupBy(failing, ({ outcome }) => outcome.reason).values()]
    .flatMap((same) => same.slice(1).map(({ check }) => check));
}

/** Whether the first repair of each check is followed by a further run of all checks. */
function rerunsAfterRepair(schedule: Schedule): boolean {
  const { versions, definition } = schedule;
  return repairsInStage(schedule) || (!!versions.isRollback && definition.timing.type === "every");
}

/** Whether this node repairs as part of a stage. A stage of a cron schedule runs no actions. */
function repairsInStage({ isStaged, definition }: Schedule): boolean {
  return isStaged && definition.timing.type === "every";
}
