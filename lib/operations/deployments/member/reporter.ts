/**
 * A member's part in one deployment, and its reports. `inspect` and `advance` start work; `report` only reads.
 * @module
 */
import { within } from "../../../base/platform/on_abort.ts";
import { listStartedServices } from "../../../checks/repairs/restarts.ts";
import { hasOwnAction } from "../../../checks/repairs/traits.ts";
import { isFailure } from "../../../model/check.ts";
import type { RepairEvent } from "../../../model/views/schedule_model.ts";
import { isUnderWay } from "../../drains/states.ts";
import { hasFormerFix } from "../../schedules/kept_versions.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { type Deployment, findStepIndex, isIgnored } from "../record.ts";
import type { DeploymentReport, NewFailure, ReportQuery, ScheduleProgress } from "../report.ts";
import { isIrreversible } from "../rollback/scope.ts";
import type { MemberRollbacks } from "../rollback/member_rollbacks.ts";
import type { StagedChanges } from "../rollback/staged_changes.ts";
import { type DeploymentHost, sleep } from "./host.ts";
import { CONFIRM_MS } from "./baselines.ts";
import { type InspectionFindings, Inspector } from "./inspector.ts";
import { adviseSlowStart } from "./slow_start.ts";
import { findLostPorts } from "./listeners.ts";
import type { RecentRuns } from "./recent_runs.ts";
import { InspectionRounds } from "./rounds.ts";
import { readOutcome, type RunOutcome } from "./run_outcome.ts";
import { Sightings } from "./sightings.ts";
import type { Watch } from "./watch/watch.ts";
import type { Watches } from "./watch/watches.ts";

/** A report names this many old failures. */
const OLD_FAILURES_MAX = 100;

/** As long as the client's pause between two polls, which this wait replaces. */
const CHANGE_WAIT_MS = 500;

const NOT_TARGETED: RunOutcome = { phase: "absent", failures: [] };

/** The part of a query that selects what a report has. */
type ReportScope = Pick<ReportQuery, "schedule" | "prepares" | "lookout">;

/** What a member knows from before a deployment. */
interface MemberPast {
  readonly runs: RecentRuns;
  readonly rollbacks: MemberRollbacks;
  readonly watches: Watches;
}

/** The part of this member in one deployment. */
export class Reporter {
  readonly #deployment: Deployment;
  readonly #id: string;
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #rollbacks: MemberRollbacks;
  readonly #watches: Watches;
  readonly #inspector: Inspector;
  readonly #rounds: InspectionRounds;
  readonly #sightings: Sightings;
  /** The schedules for whose repairs this member was drained. */
  readonly #drained = new Set<string>();
  /** By schedule: the test of a drain whose result nobody has fetched yet. */
  readonly #drainTests = new Map<string, Promise<boolean>>();
  /** The last write by which `advance` has tested the disk. */
  #testWrite: Promise<void> | undefined;
  /** Resolves when the next run of a watched schedule has finished. */
  #reviewed = Promise.withResolvers<void>();

  /** Raises `StoreError`. */
  constructor(
    deployment: Deployment,
    host: DeploymentHost,
    { runs, rollbacks, watches }: MemberPast,
  ) {
    this.#rollbacks = rollbacks;
    this.#deployment = deployment;
    this.#id = deployment.id;
    this.#host = host;
    this.#runs = runs;
    this.#inspector = new Inspector(
      deployment,
      host,
      runs,
      (name, check) => this.#findWatch(name)?.hasLeftNothing(check) ?? false,
    );
    this.#watches = watches;
    this.#sightings = new Sightings(this.#inspector);
    this.#rounds = new InspectionRounds({
      prepare: (query) => this.#inspector.prepare(query),
      listInspected: (query) => this.#inspector.listInspected(query),
      inspect: (schedule, query) => this.#inspect(schedule, query),
    }, host.clock);
  }

  /**
   * Starts the inspection that a query asks for. Resolves when it has ended, or has found a failure. Without one, it
   * waits a moment for the end of a change, so that the next stage need not wait for another poll.
   */
  inspect(query: ReportQuery): Promise<void> {
    if (query.lookout !== undefined) return this.#sightings.start(query);
    if (query.round === undefined) return this.#awaitChange(query.schedule ?? "");
    return this.#rounds.start(query);
  }

  /**
   * Starts what the reported schedules need next: a run after a restart of the daemon, and a test of the disk. To be
   * called just before `report`.
   */
  advance(query: ReportScope): void {
    if (query.lookout !== undefined) return;
    for (const name of this.#listReported(query)) {
      const schedule = this.#host.schedules.findActive(name);
      if (schedule !== undefined) this.#advanceSchedule(schedule);
    }
  }

  /** The report as it is now. Asking for it starts nothing. */
  async report(query: ReportScope): Promise<DeploymentReport> {
    const { store } = this.#host;
    if (query.lookout !== undefined) {
      const sightings = this.#sightings.confirmed;
      return { isLive: store.isLive(this.#id), schedules: [], regressions: [], sightings };
    }
    const names = this.#listReported(query);
    const oldFailures = this.#inspector.baselines.listOldFailures();
    const breaking = oldFailures.filter((it) => this.#inspector.isBrokenBy(it));
    const round = this.#rounds.state;
    // Beside a new failure, the end of an old one may be luck.
    const hasRegression = round.regressions.some(({ isNew }) => !isNew);
    const schedules = await Promise.all(
      names.map((name) => this.#readProgress(name, { hasRegression })),
    );
    const { state, partialAbort } = store.get(this.#id) ?? {};
    return {
      isLive: store.isLive(this.#id),
      ...(state === "aborted" || partialAbort) && { isAborted: true },
      ...round,
      schedules,
      storeError: this.#inspector.baselines.storeError,
      oldFailureCount: oldFailures.length,
      ...query.prepares && { oldFailures: breaking.slice(0, OLD_FAILURES_MAX) },
    };
  }

  /** Finds out whether another server could stand in for this member. A slow test goes on until the next call. */
  async testDrain(
    { schedule: name = "", isAlone }: ReportQuery,
  ): Promise<DeploymentReport["drainTest"]> {
    await this.#inspector.baselines.store();
    const test = this.#drainTests.get(name) ?? this.#host.schedules.isLastServer(name, { isAlone });
    this.#drainTests.set(name, test);
    if (!await within(test, CHANGE_WAIT_MS, this.#host.timers)) return "running";
    this.#drainTests.delete(name);
    return await test ? "last server" : "passed";
  }

  /** Whether a check may still fail after its repairs, because it is ignored or has failed all along. */
  tolerates(schedule: Schedule, check: string): boolean {
    return this.#inspector.tolerates(schedule, check);
  }

  /** Whether an abandoned deployment has left this member with the old value of a secret. */
  get hasOldSecret(): boolean {
    return this.#inspector.listWithOldSecret().length > 0;
  }

  /** To be called for each start and end of a repair. */
  noteRepair({ schedule }: RepairEvent): void {
    if (isUnderWay(this.#host.schedules.findDrain(schedule))) this.#drained.add(schedule);
  }

  /** The watch of a schedule that runs for this deployment: in a stage, in its rollback, or to repair its drift. */
  openWatch(schedule: Schedule): Watch | undefined {
    const { name, definition } = schedule;
    const { steps } = this.#deployment;
    const mayRepairDrift = this.#host.store.isLive(this.#id) &&
      this.#inspector.baselines.has(name) &&
      steps[findStepIndex(this.#deployment, name)]?.to === digestVersion(definition);
    const isOwn = schedule.isWithdrawn
      ? this.#findChanges(name)?.rollback !== undefined
      : this.#inspector.isStaged(schedule) || mayRepairDrift;
    return isOwn ? this.#watches.open(schedule, this.#deployment) : this.#findWatch(name);
  }

  /** Tells the watch of a schedule how far the member is. To be called after each run, repair and drain. */
  async review(schedule: Schedule): Promise<void> {
    const { name } = schedule;
    const watch = this.#inspector.isStaged(schedule)
      ? this.openWatch(schedule)
      : this.#findWatch(name);
    if (watch === undefined || this.#runs.readPhase(schedule).phase !== "finished") return;
    if (watch.record.change !== undefined) await watch.endChange();
    if (this.#readOutcome(schedule).state === "passed") watch.notePass();
    this.#reviewed.resolve();
    this.#reviewed = Promise.withResolvers();
  }

  async #awaitChange(name: string): Promise<void> {
    if (this.#findWatch(name)?.record.change === undefined) return;
    await within(this.#reviewed.promise, CHANGE_WAIT_MS, this.#host.timers);
  }

  #findWatch(name: string): Watch | undefined {
    return this.#watches.find(name, this.#deployment);
  }

  /** The schedule of the query, and those that this member has in a stage or is rolling back. */
  #listReported(query: ReportScope): string[] {
    const { store, catalog, members } = this.#host;
    const { steps = [] } = store.get(this.#id) ?? {};
    return steps.map(({ schedule }) => schedule).filter((name) => {
      const stage = catalog.findStage(name);
      const isStaged = stage?.deployment === this.#id && stage.nodes.includes(members.self);
      const isRollingBack = this.#findChanges(name)?.rollback?.state === "pending";
      return name === query.schedule || isStaged || isRollingBack;
    });
  }

  /** `advance` for one schedule. */
  #advanceSchedule(schedule: Schedule): void {
    const { name } = schedule;
    this.#runs.ensureRun(name);
    const { failures } = this.#readOutcome(schedule).outcome;
    // A member that cannot write its state starts no repair, which is no fault of the version.
    if (failures.length > 0 && this.#listRepaired(name).size === 0) {
      this.#testWrite = this.#inspector.baselines.store();
    }
  }

  /** Runs the checks of a schedule, and adds what the watches and the ports of its services show. */
  async #inspect(schedule: Schedule, query: ReportQuery): Promise<InspectionFindings> {
    if (query.runsOnce) return await this.#inspector.runOnce(schedule, query);
    const { name } = schedule;
    const watch = this.#findWatch(name);
    // Until a service has started, its old process may answer the checks.
    await watch?.inspect();
    const found = await this.#inspector.inspect(schedule, query);
    await watch?.inspect();
    if (found.failures.length > 0) {
      const failures = await this.#explain(name, found.failures);
      return { ...found, failures: watch?.isUp ? adviseSlowStart(schedule, failures) : failures };
    }
    const watched = (watch?.record.warnings ?? [])
      .filter(({ check }) => !isIgnored(this.#deployment, name, check))
      .map(({ check, summary: reason }) => ({ schedule: name, check, reason }));
    const lost = this.#inspector.isStaged(schedule) ? await this.#findLostPorts(name) : [];
    return { ...found, warnings: [...lost, ...watched, ...found.warnings] };
  }

  /** Adds the journal of a crashed service to its failure. */
  async #explain(name: string, failures: readonly NewFailure[]): Promise<readonly NewFailure[]> {
    return await this.#findWatch(name)?.explain(failures) ?? failures;
  }

  /** The ports on which a changed service no longer listens, confirmed by a second reading. */
  async #findLostPorts(schedule: string): Promise<NewFailure[]> {
    const { runner: { services }, store } = this.#host;
    const { listeners = [] } = this.#findChanges(schedule) ?? {};
    const watched = listeners.filter(({ unit }) =>
      !isIgnored(store.get(this.#id) ?? {}, schedule, unit)
    );
    if ((await findLostPorts(services, watched)).length === 0) return [];
    await sleep(this.#host, CONFIRM_MS);
    return (await findLostPorts(services, watched)).map((lost) => ({ schedule, ...lost }));
  }

  /** The part of a report for one schedule. */
  async #readProgress(
    name: string,
    { hasRegression }: { readonly hasRegression: boolean },
  ): Promise<ScheduleProgress> {
    const { catalog, members, schedules } = this.#host;
    const schedule = schedules.findActive(name);
    const stage = schedule?.versions.stage;
    const { count: runs, repairing } = this.#runs.of(name);
    const { rollback, originals } = this.#findChanges(name) ?? {};
    const repaired = this.#listRepaired(name);
    const checks = schedule?.definition.checks ?? [];
    const oldChecks = schedule?.versions.present?.checks ?? [];
    const changed = checks.filter((check) => repaired.has(check.name));
    const outcome = schedule ? this.#readOutcome(schedule).outcome : NOT_TARGETED;
    const isRestoring = rollback?.state === "pending" && outcome.phase !== "waiting";
    const progress: ScheduleProgress = {
      schedule: name,
      entry: catalog.entry(name)?.hash,
      isStaged: schedule !== undefined && this.#inspector.isStaged(schedule),
      ...outcome,
      ...isRestoring &&
        { phase: "running", activity: outcome.activity ?? "it restores the old files" },
      runs,
      repairs: repaired.size,
      isRepairing: repairing.size > 0,
      hasRestarted: !!this.#findWatch(name)?.hasStartedWorkload || changed.some(hasOwnAction) ||
        listStartedServices(checks, repaired).length > 0,
      drain: this.#readDrain(name),
      fixed: hasRegression ? [] : this.#inspector.baselines.listFixed(name),
      cleanUps: schedule && this.#inspector.listCleanUps(schedule),
      hasEarlierFix: stage && hasFormerFix(stage, members.self),
      isIrreversible: changed.some((check) => isIrreversible(check, oldChecks)),
      rollback,
      originals,
    };
    return progress.failures.length === 0 ? progress : await this.#withCause(progress);
  }

  /**
   * Adds the cause to the progress of a failing schedule. After a repair, that is the journal of a crashed service.
   * Without one, the member is `blocked` if the write that `advance` has started shows that its disk fails.
   */
  async #withCause(progress: ScheduleProgress): Promise<ScheduleProgress> {
    const { schedule, repairs, failures } = progress;
    if (repairs > 0) return { ...progress, failures: await this.#explain(schedule, failures) };
    await this.#testWrite;
    return this.#inspector.baselines.storeError ? { ...progress, phase: "blocked" } : progress;
  }

  #readOutcome(schedule: Schedule): ReturnType<typeof readOutcome> {
    const { name, definition: { guard } } = schedule;
    const health = guard && this.#runs.of(guard.schedule).last;
    return readOutcome({
      schedule,
      run: this.#runs.readPhase(schedule),
      repairs: this.#runs.of(name).repairs,
      drain: this.#host.schedules.findDrain(name),
      watch: this.#findWatch(name)?.record,
      unhealthy: health?.results.find(({ outcome }) => isFailure(outcome)),
      baseline: this.#inspector,
    });
  }

  /** The checks whose repairs have begun for this deployment, also in an earlier session of the daemon. */
  #listRepaired(name: string): Set<string> {
    const stored = this.#findChanges(name)?.checks ?? [];
    return new Set([...stored, ...this.#runs.of(name).repairs.keys()]);
  }

  #readDrain(name: string): ScheduleProgress["drain"] {
    if (!this.#drained.has(name)) return undefined;
    return this.#host.schedules.findDrain(name) === undefined ? "ended" : "active";
  }

  #findChanges(name: string): StagedChanges | undefined {
    const changes = this.#rollbacks.findChanges(name);
    return changes?.deployment === this.#id ? changes : undefined;
  }
}
