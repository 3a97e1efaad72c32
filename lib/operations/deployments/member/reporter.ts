/**
 * Builds a member's reports for one deployment, from what its runs, its writer and its inspections have seen.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { listRestarted, wantsRunningService } from "../../../checks/repairs/restarts.ts";
import type { Check } from "../../../model/check.ts";
import type { StagedChanges } from "../undo/staged_changes.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import {
  countsLines,
  type RepairEvent,
  type ScheduleRan,
} from "../../../model/views/schedule_model.ts";
import { describeStageFailure } from "../../../model/views/stage_failure.ts";
import { type Deployment, isIgnored } from "../record.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import {
  type DeploymentReport,
  type NewFailure,
  type ReportQuery,
  type ScheduleProgress,
} from "../report.ts";
import { type DeploymentHost, sleep } from "./host.ts";
import { CONFIRM_MS, type InspectionFindings, Inspector } from "./inspector.ts";
import type { RecentRuns } from "./recent_runs.ts";
import { ActionWatch } from "./action_watch.ts";
import { ServiceWatch } from "./service_watch.ts";
import type { StageUndo } from "../undo/stage_undo.ts";
import { isUnderWay } from "../../drains/states.ts";
import { isIrreversible } from "../undo/scope.ts";
import { findAbsenceReason } from "./absence_reasons.ts";
import { findLostPorts } from "./listeners.ts";
import { InspectionRounds } from "./rounds.ts";
import { Sightings } from "./sightings.ts";
import { explainRepair } from "../cause.ts";
import { hasOwnAction } from "../../../checks/repairs/traits.ts";

/** A report names this many old failures. */
const OLD_FAILURES_MAX = 100;

type Outcome = Pick<ScheduleProgress, "phase" | "activity" | "isLastServer" | "failures">;

/** The part of this member in one deployment. */
export class Reporter {
  readonly #id: string;
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #undo: StageUndo;
  readonly #inspector: Inspector;
  /** By schedule whose repairs have succeeded: the version, and the watch over its services. */
  readonly #passed = new Map<string, { readonly digest: string; readonly watch: ServiceWatch }>();
  /** By schedule: the watch over the actions that have run since its last `ServiceWatch` began. */
  readonly #actions = new Map<string, ActionWatch>();
  /** The schedules for whose repairs this member was drained. */
  readonly #drained = new Set<string>();
  readonly #rounds: InspectionRounds;
  readonly #sightings: Sightings;

  /** Raises `StoreError`. */
  constructor(deployment: Deployment, host: DeploymentHost, runs: RecentRuns, undo: StageUndo) {
    this.#undo = undo;
    this.#id = deployment.id;
    this.#host = host;
    this.#runs = runs;
    this.#inspector = new Inspector(deployment, host, runs);
    this.#sightings = new Sightings(this.#inspector);
    this.#rounds = new InspectionRounds({
      prepare: (query) => this.#inspector.prepare(query),
      listInspected: (query) => this.#inspector.listInspected(query),
      inspect: (schedule, query) => this.#inspect(schedule, query),
    }, host.clock);
  }

  /** As `InspectionRounds.start`; with `lookout`, as `Sightings.start`. */
  inspect(query: ReportQuery): Promise<void> {
    if (query.lookout !== undefined) return this.#sightings.start(query);
    return this.#rounds.start(query);
  }

  /** The report as it is now. */
  async report(
    query: Pick<ReportQuery, "schedule" | "prepares" | "lookout">,
  ): Promise<DeploymentReport> {
    const { store, catalog, members } = this.#host;
    if (query.lookout !== undefined) {
      const sightings = this.#sightings.confirmed;
      return { isLive: store.isLive(this.#id), schedules: [], regressions: [], sightings };
    }
    const { steps = [] } = store.get(this.#id) ?? {};
    const names = steps.map(({ schedule }) => schedule).filter((name) => {
      const { deployment, nodes } = catalog.findStage(name) ?? {};
      return name === query.schedule || this.#findChanges(name)?.rollback?.state === "pending" ||
        (deployment === this.#id && nodes!.includes(members.self));
    });
    const oldFailures = this.#inspector.listOldFailures();
    const breaking = oldFailures.filter((it) => this.#inspector.isBrokenBy(it));
    return {
      isLive: store.isLive(this.#id),
      ...this.#rounds.state,
      schedules: await Promise.all(names.map((name) => this.#readProgress(name))),
      storeError: this.#inspector.storeError,
      oldFailureCount: oldFailures.length,
      ...query.prepares && { oldFailures: breaking.slice(0, OLD_FAILURES_MAX) },
    };
  }

  /** As in `Inspector`. */
  tolerates(schedule: Schedule, check: string): boolean {
    return this.#inspector.tolerates(schedule, check);
  }

  /** Whether `Inspector.listWithOldSecret` has a schedule. */
  get hasOldSecret(): boolean {
    return this.#inspector.listWithOldSecret().length > 0;
  }

  /** Resolves when a repair of a staged schedule may start. */
  async beforeRepair({ name }: Schedule, check: Check): Promise<void> {
    if (!hasOwnAction(check)) return;
    const watch = this.#actions.get(name) ?? new ActionWatch(this.#host.runner, check.name);
    this.#actions.set(name, watch);
    // An action that is needed regularly, such as a clean-up, says nothing about the release.
    if (!this.#runs.of(name).failedAtMs.has(check.name)) watch.noteAction(check);
    await watch.before;
  }

  /** To be called for each start and end of a repair. */
  noteRepair({ type, schedule, result }: RepairEvent): void {
    if (isUnderWay(this.#host.schedules.findDrain(schedule))) this.#drained.add(schedule);
    if (this.#hasAbsenceReason) return this.forgetStarts();
    for (const [name, { watch }] of this.#passed) {
      watch.noteRepair(name === schedule && type === "repair_started" ? result : undefined);
    }
  }

  /** To be called when planned work may restart the watched services. */
  forgetStarts(): void {
    for (const { watch } of this.#passed.values()) watch.noteRepair();
  }

  get #hasAbsenceReason(): boolean {
    return findAbsenceReason(this.#host, this.#host.members.self) !== undefined;
  }

  async #inspect(schedule: Schedule, query: ReportQuery): Promise<InspectionFindings> {
    if (query.runsOnce) return await this.#inspector.runOnce(schedule, query);
    const found = await this.#inspector.inspect(schedule, query);
    if (this.#hasAbsenceReason) this.forgetStarts();
    else await this.#passed.get(schedule.name)?.watch.poll();
    if (found.failures.length > 0) {
      return { ...found, failures: await this.#explain(schedule.name, found.failures) };
    }
    if (!this.#inspector.isStaged(schedule)) return found;
    return { ...found, warnings: [...await this.#findLostPorts(schedule.name), ...found.warnings] };
  }

  async #explain(name: string, failures: readonly NewFailure[]): Promise<readonly NewFailure[]> {
    return await this.#passed.get(name)?.watch.explain(failures) ?? failures;
  }

  async #findLostPorts(schedule: string): Promise<NewFailure[]> {
    const { runner, store } = this.#host;
    const { listeners = [] } = this.#findChanges(schedule) ?? {};
    const watched = listeners.filter(({ unit }) =>
      !isIgnored(store.get(this.#id) ?? {}, schedule, unit)
    );
    if ((await findLostPorts(runner, watched)).length === 0) return [];
    await sleep(this.#host, CONFIRM_MS);
    return (await findLostPorts(runner, watched)).map((lost) => ({ schedule, ...lost }));
  }

  async #readProgress(name: string): Promise<ScheduleProgress> {
    const { catalog, schedules } = this.#host;
    const schedule = schedules.findActive(name);
    const { count: runs, repairs, repairing } = this.#runs.of(name);
    const { checks: saved = [], rollback, originals } = this.#findChanges(name) ?? {};
    const repaired = new Set([...saved, ...repairs.keys()]);
    const checks = schedule?.definition.checks ?? [];
    const changed = checks.filter((check) => repaired.has(check.name));
    const causes = changed.filter((check) => check.isFollowed || wantsRunningService(check));
    const services = [...new Set(causes.flatMap((check) => listRestarted(checks, check)))];
    const outcome: Outcome = schedule
      ? this.#readOutcome(schedule, services)
      : { phase: "absent", failures: [] };
    // Beside a new failure, the end of an old one may be luck.
    const isHarmed = this.#rounds.state.regressions.some(({ isNew }) => !isNew);
    const progress: ScheduleProgress = {
      schedule: name,
      entry: catalog.entry(name)?.hash,
      isStaged: schedule !== undefined && this.#inspector.isStaged(schedule),
      ...outcome,
      ...rollback?.state === "pending" && outcome.phase !== "waiting" &&
        { phase: "running", activity: outcome.activity ?? "it restores the old files" },
      runs,
      repairs: repaired.size,
      isRepairing: repairing.size > 0,
      hasRestarted: services.length > 0 || changed.some(hasOwnAction),
      drain: this.#readDrain(name),
      fixed: isHarmed ? [] : this.#inspector.listFixed(name),
      isIrreversible: changed.some((it) =>
        isIrreversible(it, schedule?.versions.present?.checks ?? [])
      ),
      rollback,
      originals,
    };
    if (progress.failures.length === 0) return progress;
    if (repaired.size > 0) {
      return { ...progress, failures: await this.#explain(name, progress.failures) };
    }
    await this.#inspector.store();
    return this.#inspector.storeError ? { ...progress, phase: "blocked" } : progress;
  }

  #readDrain(name: string): ScheduleProgress["drain"] {
    if (!this.#drained.has(name)) return undefined;
    return this.#host.schedules.findDrain(name) === undefined ? "ended" : "active";
  }

  #findChanges(name: string): StagedChanges | undefined {
    const changes = this.#undo.findChanges(name);
    return changes?.deployment === this.#id ? changes : undefined;
  }

  #readOutcome(schedule: Schedule, services: readonly Check[]): Outcome {
    const { name, definition } = schedule;
    const digest = digestVersion(definition);
    if (this.#passed.get(name)?.digest !== digest) this.#passed.delete(name);
    const watch = this.#passed.get(name)?.watch;
    const relapses = Array.from(
      watch?.relapses ?? [],
      ([check, reason]) => ({ check, outcome: { status: "fail", reason } as const }),
    );
    const late = this.#inspector.judge(schedule, relapses, { hasRepaired: true });
    const state = this.#runs.readPhase(schedule);
    // The old version of a paused schedule does not run after a rollback, so nobody may wait for that.
    const isIdle = state.phase === "running" && state.activity === undefined;
    if (isIdle && schedule.isWithdrawn && schedule.control.paused) {
      return { phase: "blocked", failures: late };
    }
    // A repair that had to wait for its turn stays queued during the drain period.
    const isQueued = state.phase === "waiting" && !state.isLastServer;
    if ((isIdle || isQueued) && this.#host.schedules.findDrain(name)?.state === "draining") {
      const activity = "it is drained, and lets the load balancer notice that (-drain)";
      return { phase: state.phase, activity, failures: late };
    }
    if (state.phase !== "finished") return { ...state, failures: late };
    const { final, open, isSilenced } = this.#judgeRun(schedule, state.ran);
    // Once the repairs have succeeded, a later failure may be drift, so only an inspection judges it.
    const failures = watch ? late : final;
    if (isSilenced && !watch) return { phase: "blocked", failures };
    if (failures.length > 0) return { phase: "finished", failures };
    const activity = this.#describeDrain(schedule, open);
    if (activity !== undefined) return { phase: "running", activity, failures };
    const drained = watch || open.length > 0 ? [] : this.#judgeDrain(schedule);
    if (drained.length > 0) return { phase: "finished", failures: drained };
    const hasTried = this.#inspector.isStaged(schedule) || this.#runs.of(name).repairs.size > 0;
    if (!watch && hasTried && !schedule.isWithdrawn) {
      const watch = new ServiceWatch(this.#host, schedule, services, this.#actions.get(name));
      this.#actions.delete(name);
      this.#passed.set(name, { digest, watch });
    }
    return { phase: "finished", failures };
  }

  /** Divides the failures of a run into the `final` ones, and those that an inspection must confirm. */
  #judgeRun(
    schedule: Schedule,
    { results, held }: ScheduleRan,
  ): { final: NewFailure[]; open: NewFailure[]; isSilenced: boolean } {
    const { repairs } = this.#runs.of(schedule.name);
    const holds = new Map(held.map(({ check, why }) => [check, why]));
    const byName = new Map(schedule.definition.checks.map((check) => [check.name, check]));
    const counted = results.filter(({ check }) =>
      holds.get(check) !== "silence" || !this.#inspector.hasFailedBefore(schedule, check)
    ).map((result) => {
      const { check, outcome } = result;
      const reason = describeStageFailure(result, holds.has(check), repairs.get(check));
      const isRejected = result.isUndone || (byName.get(check)?.isFollowed && !holds.has(check));
      const evidence = explainRepair(result, repairs.get(check));
      return { check, outcome, details: reason, evidence, isRejected };
    });
    const hasRepair = ({ check }: { check: string }) => byName.get(check)?.action !== undefined;
    const judge = (some: typeof counted) =>
      this.#inspector.judge(schedule, some, { hasRepaired: !schedule.isWithdrawn });
    // A repair that was skipped will not come, and a log check has consumed its lines.
    const isFinal = (each: typeof counted[number]) =>
      hasRepair(each) || countsLines(byName.get(each.check));
    const final = judge(counted.filter(isFinal));
    const open = judge(counted.filter((it) => !isFinal(it)));
    const isSilenced = final.some(({ check }) => holds.get(check) === "silence");
    return { final: final.length > 0 ? judge(counted) : [], open, isSilenced };
  }

  /** A member that its repairs have left drained has not passed, whichever schedule `-healthy` names. */
  #judgeDrain({ name, isWithdrawn }: Schedule): NewFailure[] {
    const { state, failure } = this.#host.schedules.findDrain(name) ?? {};
    const check = [...this.#runs.of(name).repairs.keys()].at(-1);
    if (state !== "failed" || check === undefined || isWithdrawn) return [];
    const summary = "the member stays drained";
    // The old version would not return a fixed member to service either.
    const isNew = this.#inspector.listFixed(name).length > 0;
    return [{ schedule: name, check, reason: `${summary}: ${failure}`, summary, isNew }];
  }

  /** Says why a drained member has not finished. */
  #describeDrain({ name, definition }: Schedule, open: readonly NewFailure[]): string | undefined {
    const { guard } = definition;
    if (guard === undefined || !isUnderWay(this.#host.schedules.findDrain(name))) return undefined;
    if (open.some(hasHadItsTime)) return undefined;
    const [failure] = open;
    const why = failure
      ? `while check ${failure.check} fails: ${failure.reason}`
      : `until schedule ${guard.schedule} passes`;
    return `it stays drained for up to ${
      formatDuration(guard.timeoutMs)
    } (-healthy-timeout) ${why}`;
  }
}

/** Whether a failing check of a drained member counts at once. Otherwise it has `-healthy-timeout` to pass. */
function hasHadItsTime({ isOfOwnService, isNew, isFlaky }: NewFailure): boolean {
  // A service has had its time to start.
  return !!isOfOwnService && !isNew && !isFlaky;
}
