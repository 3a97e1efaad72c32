/**
 * The baselines of one deployment on this member: what failed before its change, and what has recovered since.
 * @module
 */
import { encodeMessage, tryDecode } from "../../../base/msgpack_codec.ts";
import { readRecord, type Records } from "../../../base/platform/records.ts";
import { checkType } from "../../../checks/registry.ts";
import { wantsRunningService } from "../../../checks/repairs/restarts.ts";
import { BASELINE, type Haste } from "../../../checks/runner/known_failures.ts";
import { type CheckResult, isSuccess } from "../../../model/check.ts";
import { findDeployment, type Schedule } from "../../schedules/catalog.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import { nameCheck } from "../open_failure.ts";
import { type Deployment, findStepIndex, mayBreakAbsent, mayFix } from "../record.ts";
import type { OldFailure, ReportQuery } from "../report.ts";
import {
  BASELINES,
  listWarned,
  makeBaseline,
  type ScheduleBaseline,
  selectJudged,
  withFixed,
  withPasses,
} from "./baseline.ts";
import type { DeploymentHost } from "./host.ts";
import type { RecentRuns } from "./recent_runs.ts";

/** The collection of the baselines, by the id of their deployment. */
export const BASELINE_RECORDS = "deployments.baselines";
/** The pause before a failing check is run again. */
export const CONFIRM_MS = 3_000;
/** A report names this many fixed checks. */
const FIXED_MAX = 20;

/** The baselines by schedule. */
export class Baselines {
  readonly #deployment: Deployment;
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #records: Records;
  readonly #baselines = new Map<string, ScheduleBaseline>();
  /** By schedule: the checks that have passed since its baseline was taken or refreshed. */
  readonly #passes = new Map<string, Set<string>>();

  /** Why the last write of the baseline has failed. The member could then record no repair either. */
  storeError: string | undefined;

  /** Reads the stored ones, or those of a deployment that this one continues. Raises `StoreError`. */
  constructor(deployment: Deployment, host: DeploymentHost, runs: RecentRuns) {
    this.#deployment = deployment;
    this.#host = host;
    this.#runs = runs;
    this.#records = host.records(BASELINE_RECORDS);
    for (const id of [...deployment.continues, deployment.id]) {
      const stored = readRecord(this.#records, id);
      for (const each of (stored && tryDecode(BASELINES, stored)) || []) {
        this.#baselines.set(each.schedule, each);
      }
    }
  }

  has(schedule: string): boolean {
    return this.#baselines.has(schedule);
  }

  get(schedule: string): ScheduleBaseline | undefined {
    return this.#baselines.get(schedule);
  }

  /** Writes the baseline, and so finds out whether the state can be written. */
  async store(): Promise<void> {
    const value = encodeMessage(BASELINES, [...this.#baselines.values()]);
    this.storeError = (await this.#records.put(this.#deployment.id, value))?.message;
  }

  /** The checks, in all schedules, that an inspection would judge if they had not failed before. */
  listOldFailures(): OldFailure[] {
    return [...this.#baselines.values()].flatMap(({ schedule: name, failing }) => {
      const schedule = this.#host.catalog.get(name);
      if (schedule === undefined || failing.length === 0) return [];
      const failed = new Set(failing);
      const judged = selectJudged(schedule, { isWhole: true });
      return judged.filter((check) => failed.has(check.name)).map((check) => ({
        schedule: name,
        check: check.name,
        isOfService: checkType(check.type)?.seesOtherHosts ?? wantsRunningService(check),
      }));
    });
  }

  /** As `ScheduleProgress.fixed`. */
  listFixed(by: string): string[] {
    return this.#baselines.values().flatMap(({ schedule, fixed = [] }) =>
      fixed.filter((each) => each.by === by).map(({ check }) => nameCheck({ schedule, check }))
    ).take(FIXED_MAX).toArray();
  }

  /** Takes or refreshes the baseline of a schedule. */
  async prepare(schedule: Schedule, { isChanged, withWarnings }: ReportQuery): Promise<void> {
    const { name, definition } = schedule;
    const isStep = findStepIndex(this.#deployment, name) >= 0;
    const known = this.#baselines.get(name);
    if (known && (known.isWhole || !isChanged)) {
      return await this.#refresh(schedule, known, !!withWarnings && !known.withWarnings);
    }
    // A schedule that is going to repair must also know which of its files could not be repaired before.
    const runsAll = isChanged && isStep;
    const scope = { isWhole: isChanged, withWarnings: runsAll || withWarnings };
    const checks = runsAll ? definition.checks : selectJudged(schedule, scope);
    const { results } = await this.#host.schedules.probe(schedule, checks, this.#haste);
    const isLate = mayBreakAbsent(this.#record) && this.#hasBegun;
    const taken = makeBaseline(schedule, { ...scope, results }, this.#runs.of(name));
    const baseline = isLate ? { ...taken, isLate } : taken;
    this.#baselines.set(name, baseline);
    this.#passes.delete(name);
    if (isStep) this.#runs.forgetRepairs(name);
    // One unlucky run must not make a member broken, which would put it first. A slow failure has lasted.
    const failed = results.filter(({ check }) => baseline.lasting.includes(check));
    const isBrief = failed.length > 0 && failed.every(({ durationMs }) => durationMs < CONFIRM_MS);
    if (isBrief) await this.#refresh(schedule, baseline, false);
  }

  /** Runs the old failures again. It adds none, since an earlier stage may have caused them. */
  async #refresh(
    schedule: Schedule,
    known: ScheduleBaseline,
    addsWarnings: boolean,
  ): Promise<void> {
    const { name } = schedule;
    const failing = new Set(known.failing);
    const checks = selectJudged(schedule, { isWhole: known.isWhole, withWarnings: addsWarnings })
      .filter((check) => failing.has(check.name) || check.severity === "warning");
    const { results } = await this.#host.schedules.probe(schedule, checks, this.#haste);
    this.notePasses(name, results);
    const warning = listWarned(results);
    // An old failure that has become a warning no longer exempts a failure.
    const moved = withPasses(known, new Set([...this.#passes.get(name)!, ...warning]));
    this.#passes.delete(name);
    this.#baselines.set(name, {
      ...moved,
      warned: moved.warned && [...moved.warned, ...warning],
      withWarnings: known.withWarnings || addsWarnings,
    });
  }

  /**
   * A pass ends an old failure at the next `prepare`. Scheduled runs do not count: during a stage, a load balancer's
   * check may pass only because the broken server is restarting.
   */
  notePasses(schedule: string, results: readonly CheckResult[]): void {
    const { failing = [], warned = [] } = this.#baselines.get(schedule) ?? {};
    const open = new Set([...failing, ...warned]);
    const passes = this.#passes.get(schedule) ?? new Set();
    for (const { check, outcome } of results) {
      if (open.has(check) && isSuccess(outcome)) passes.add(check);
    }
    this.#passes.set(schedule, passes);
  }

  /** Notes the old failures that have ended in an inspection. */
  noteFixed({ name, definition: { checks } }: Schedule, results: readonly CheckResult[]): void {
    const known = this.#baselines.get(name);
    const changed = this.#deployment.steps.flatMap((it) =>
      this.#host.catalog.get(it.schedule) ?? []
    )
      .findLast((schedule) =>
        findDeployment(schedule) === this.#deployment.id && !this.#isOlderThanSteps(schedule)
      );
    if (known === undefined || changed === undefined) return;
    // The reason for a rollback may show in any schedule.
    const step = findStepIndex(this.#deployment, changed.name);
    if (!this.#deployment.isRollback && !mayFix(this.#deployment, step, name)) return;
    const baseline = withFixed(known, results, { by: changed.name, checks });
    this.#baselines.set(name, baseline);
    if (baseline !== known) void this.store();
  }

  /** Whether this member only keeps an earlier version of a schedule, while the deployment has begun to change others. */
  #isOlderThanSteps({ name, definition }: Schedule): boolean {
    const { self } = this.#host.members;
    const begun = this.#record.steps.filter(({ stages }) => stages !== undefined);
    const hasHadTurn = begun.some(({ schedule, stages }) =>
      schedule === name && stages!.some(({ nodes }) => nodes.includes(self))
    );
    const { to } = this.#record.steps[findStepIndex(this.#record, name)]!;
    return begun.length > 0 && !hasHadTurn && digestVersion(definition) !== to;
  }

  get #hasBegun(): boolean {
    return this.#record.steps.some(({ stages }) => stages);
  }

  get #haste(): Haste {
    return { ...BASELINE, isFresh: this.#hasBegun };
  }

  /** The record as it is now. */
  get #record(): Deployment {
    return this.#host.store.get(this.#deployment.id) ?? this.#deployment;
  }
}
