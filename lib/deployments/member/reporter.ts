/**
 * Builds a member's reports for one deployment, from what its runs, its writer and its inspections have seen.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import {
  hasRestartAction,
  listRestarted,
  wantsRunningService,
} from "../../checks/repairs/restarts.ts";
import { findWaiting } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import type { StagedChanges } from "../undo/staged_changes.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { countsLines, type RepairEvent, type ScheduleRan } from "../../status/schedule_model.ts";
import { describeStageFailure } from "../../status/stage_failure.ts";
import { type Deployment, digestVersion } from "../record.ts";
import type { DeploymentReport, NewFailure, ReportQuery, ScheduleProgress } from "../report.ts";
import type { DeploymentHost } from "./host.ts";
import { Inspector } from "./inspector.ts";
import type { RecentRuns } from "./recent_runs.ts";
import { ServiceWatch } from "./service_watch.ts";
import type { StageUndo } from "../undo/stage_undo.ts";
import { isUnderWay } from "../../drains/states.ts";

type Outcome = Pick<ScheduleProgress, "phase" | "activity" | "failures">;

/** The part of this member in one deployment. */
export class Reporter {
  readonly #id: string;
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #undo: StageUndo;
  readonly #inspector: Inspector;
  /** By schedule whose repairs have succeeded: the version, and the watch over its services. */
  readonly #passed = new Map<string, { readonly digest: string; readonly watch: ServiceWatch }>();
  #inspected: Pick<DeploymentReport, "round" | "regressions"> = { regressions: [] };
  #inspecting: Promise<void> | undefined;

  /** Raises `StoreError`. */
  constructor(deployment: Deployment, host: DeploymentHost, runs: RecentRuns, undo: StageUndo) {
    this.#undo = undo;
    this.#id = deployment.id;
    this.#host = host;
    this.#runs = runs;
    this.#inspector = new Inspector(deployment, host, runs);
  }

  /** Starts the inspection that a query asks for, unless one is running. Resolves when that has ended. */
  inspect({ round, prepares, isChanged, schedule }: ReportQuery): Promise<void> {
    if (round === undefined || round === this.#inspected.round) return Promise.resolve();
    return this.#inspecting ??= (async () => {
      if (prepares) await this.#inspector.prepare(isChanged);
      const regressions = prepares ? [] : await this.#inspector.inspect(isChanged, schedule);
      for (const { watch } of this.#passed.values()) await watch.poll();
      this.#inspected = { round, regressions };
    })().finally(() => this.#inspecting = undefined);
  }

  /** The report as it is now. */
  async report(query: Pick<ReportQuery, "schedule">): Promise<DeploymentReport> {
    const { store, catalog, members } = this.#host;
    const { steps = [] } = store.get(this.#id) ?? {};
    const names = steps.map(({ schedule }) => schedule).filter((name) => {
      const { deployment, nodes } = catalog.findStage(name) ?? {};
      return name === query.schedule || this.#findChanges(name)?.rollback?.state === "pending" ||
        deployment === this.#id && nodes!.includes(members.self);
    });
    return {
      isLive: store.isLive(this.#id),
      ...this.#inspected,
      schedules: await Promise.all(names.map((name) => this.#readProgress(name))),
      storeError: this.#inspector.storeError,
    };
  }

  /** As in `Inspector`. */
  tolerates(schedule: Schedule, check: string): boolean {
    return this.#inspector.tolerates(schedule, check);
  }

  /** To be called for each start and end of a repair. */
  noteRepair({ type, schedule, result }: RepairEvent): void {
    for (const [name, { watch }] of this.#passed) {
      watch.noteRepair(name === schedule && type === "repair_started" ? result : undefined);
    }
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
      hasRestarted: services.length > 0 || changed.some(hasRestartAction),
      rollback,
      originals,
    };
    if (progress.failures.length === 0 || repaired.size > 0) return progress;
    await this.#inspector.store();
    return this.#inspector.storeError ? { ...progress, phase: "blocked" } : progress;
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
      const { runner, fill } = this.#host;
      const watch = new ServiceWatch(runner, definition.checks, fill(services));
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
      return { check, outcome, details: reason };
    });
    const hasRepair = ({ check }: { check: string }) => byName.get(check)?.action !== undefined;
    const judge = (some: typeof counted) =>
      this.#inspector.judge(schedule, some, { hasRepaired: !schedule.isWithdrawn });
    // A repair that was skipped will not come, and a log check has consumed its lines.
    const isFinal = (each: typeof counted[number]) =>
      hasRepair(each) || countsLines(byName.get(each.check));
    const [final, open] = [
      judge(counted.filter(isFinal)),
      judge(counted.filter((it) => !isFinal(it))),
    ];
    const isSilenced = final.some(({ check }) => holds.get(check) === "silence");
    return { final: final.length > 0 ? judge(counted) : [], open, isSilenced };
  }

  /** A member that its repairs have left drained has not passed, whichever schedule `-healthy` names. */
  #judgeDrain({ name, isWithdrawn }: Schedule): NewFailure[] {
    const { state, failure } = this.#host.schedules.findDrain(name) ?? {};
    const check = [...this.#runs.of(name).repairs.keys()].at(-1);
    if (state !== "failed" || check === undefined || isWithdrawn) return [];
    const summary = "the member stays drained";
    return [{ schedule: name, check, reason: `${summary}: ${failure}`, summary }];
  }

  /**
   * Says why a drained member has not finished. A check has `-healthy-timeout` to pass, unless it passed
   * before and depends on a service: that service has had its time to start.
   */
  #describeDrain({ name, definition }: Schedule, open: readonly NewFailure[]): string | undefined {
    const { checks, guard } = definition;
    if (guard === undefined || !isUnderWay(this.#host.schedules.findDrain(name))) return undefined;
    const served = findWaiting(checks, checks.filter(wantsRunningService).map((it) => it.name));
    if (open.some(({ check, isNew, isFlaky }) => served.has(check) && !isNew && !isFlaky)) return;
    const [failure] = open;
    const why = failure
      ? `while check ${failure.check} fails: ${failure.reason}`
      : `until schedule ${guard.schedule} passes`;
    return `it stays drained for up to ${
      formatDuration(guard.timeoutMs)
    } (-healthy-timeout) ${why}`;
  }
}
