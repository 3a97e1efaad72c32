/**
 * The watch over one version of a schedule on this member. A release may die some time after its start, and its
 * supervisor may start it again before any check sees it down. So the watch compares the host's workloads before and
 * after the change, whatever kind of change that is, and then follows those that it may have affected
 * (`verdict.ts`).
 *
 * Invariants:
 * - The workloads from before a repair are stored before it starts, so a restart of the daemon loses nothing.
 * - Readings do not overlap, and a repair of any schedule starts only after one. So each end lies either inside a
 *   repair, which may have asked for it, or outside all of them.
 * - A finding is never withdrawn.
 * @module
 */
import { ignoreHostError } from "../../../../base/errors.ts";
import {
  describeWorkload,
  isSameWorkload,
  type Workload,
  WORKLOAD_KINDS,
  type WorkloadKind,
} from "../../../../checks/probes/workloads/workload.ts";
import { findServiceTraits, listStartedServices } from "../../../../checks/repairs/restarts.ts";
import { findRepair, hasOwnAction } from "../../../../checks/repairs/traits.ts";
import { hasSucceeded } from "../../../../checks/runner/actions/ended_action.ts";
import type { CrashLog } from "../../../../checks/runner/change/service_log.ts";
import { findWaiting } from "../../../../model/change_groups.ts";
import { type Check, type CheckResult, isAtMostWarning } from "../../../../model/check.ts";
import { embedReason, readPublicReason } from "../../../../model/private_span.ts";
import { describeStageFailure } from "../../../../model/views/stage_failure.ts";
import type { Schedule } from "../../../schedules/catalog.ts";
import { explainCrash, explainRepair, type FailureEvidence } from "../../cause.ts";
import type { NewFailure } from "../../report.ts";
import type { DeploymentHost } from "../host.ts";
import { compareWorkloads } from "./comparison.ts";
import type { WatchedWorkload, WatchFinding, WatchRecord } from "./record.ts";
import { readRoles } from "./roles.ts";
import { countEnds, hasBecomeUnhealthy, hasQuit, judgeEnd, rememberWorkload } from "./verdict.ts";

/** What a watch needs beside its node. */
export interface WatchParts {
  /** The checks whose repairs have begun for the deployment. */
  listRepaired(): ReadonlySet<string>;
  /** Whether a check has needed its action regularly before the deployment, as a clean-up does. */
  isRegular(check: string): boolean;
  /** Whether the repair of a check has begun under a version that is not being deployed. */
  hasRepairedDrift(schedule: string, check: string): boolean;
  /** Whether this member is patched or in maintenance, so that anything may end. */
  isOutOfService(): boolean;
  /** Never rejects. */
  store(record: WatchRecord): Promise<unknown>;
}

/** The workloads at one moment, and the kinds that could not be read. */
interface Reading {
  readonly workloads: readonly Workload[];
  readonly unread: readonly WorkloadKind[];
}

/** One watch. Its methods never reject. */
export class Watch {
  readonly #host: DeploymentHost;
  readonly #schedule: Schedule;
  readonly #parts: WatchParts;
  #record: WatchRecord;
  /** The log of a workload that has ended without a crash, once a check has failed for that. */
  #clue: ((summary: string) => FailureEvidence) | undefined;

  /** Resolves when the readings that are due have ended. */
  idle: Promise<void> = Promise.resolve();

  constructor(host: DeploymentHost, schedule: Schedule, record: WatchRecord, parts: WatchParts) {
    this.#host = host;
    this.#schedule = schedule;
    this.#record = record;
    this.#parts = parts;
  }

  get record(): WatchRecord {
    return this.#record;
  }

  /** Whether the change has started a workload that must keep running. */
  get hasStartedWorkload(): boolean {
    return this.#record.workloads.some(isStarted);
  }

  /** Whether there are such workloads, and all of them have run since the change. */
  get isUp(): boolean {
    const { workloads, failures } = this.#record;
    return this.hasStartedWorkload && failures.length === 0 &&
      workloads.filter(isStarted).every(({ state }) => state === "running");
  }

  /** Whether a check has run its action with success, and nothing that the action has started was running then. */
  hasLeftNothing(check: string): boolean {
    return this.#record.actions.some((it) => it.check === check && !it.hasLeftProcess);
  }

  /** To be awaited before each repair on this member. `found` is given for a repair of the watched schedule. */
  beforeRepair(found?: CheckResult): Promise<void> {
    return this.#enqueue(async () => {
      await this.#follow();
      this.#update({ workloads: this.#record.workloads.map((it) => ({ ...it, mayEnd: true })) });
      const { beganAtMs = Math.floor(this.#host.clock.wallMs()), change } = this.#record;
      if (found === undefined) {
        return this.#update({ change: change && { ...change, isShared: true } });
      }
      this.#noteRelapse(found);
      const isShared = !!change?.isShared ||
        this.#listRepairing().some((it) => it !== this.#schedule.name);
      const { before, unread } = change ?? await this.#readBefore();
      this.#update({ beganAtMs, change: { before, unread, isShared, uncompared: found.check } });
    });
  }

  /** To be called after each repair of the watched schedule. `hasLeftProcess` is as in `PastAction`. */
  afterRepair(result: CheckResult, hasLeftProcess: () => Promise<boolean>): void {
    const { check: name, action, outcome } = result;
    const check = this.#findCheck(name);
    // A repair that began under an earlier version says nothing about this one.
    if (!this.#record.change || !check || !this.#parts.listRepaired().has(name)) return;
    // The change of a service has its own verification, and may be tried again.
    const isOwn = action !== undefined && hasOwnAction(check) && !check.isFollowed;
    const isFirst = this.#record.steady === undefined;
    if (isOwn && isFirst && hasActionFailed(result)) {
      const details = describeStageFailure(result, false, undefined);
      const summary = readPublicReason(outcome);
      this.#add("failures", { check: name, summary, details, ...explainRepair(result, undefined) });
    }
    void this.#enqueue(async () => {
      const isLasting = isOwn && isFirst && hasSucceeded(action) && findRepair(check) === undefined;
      const left = isLasting ? [{ check: name, hasLeftProcess: await hasLeftProcess() }] : [];
      const { actions, change } = this.#record;
      this.#update({
        actions: [...actions.filter((it) => it.check !== name || !isFirst), ...left],
        change: change && { ...change, uncompared: name },
      });
      await this.#compare();
    });
  }

  /** To be called when the run of the schedule has finished. From now on, an end may be a crash. */
  endChange(): Promise<void> {
    return this.#enqueue(async () => {
      await this.#compare();
      if (this.#record.change?.uncompared !== undefined) return;
      await this.#follow({ endsChange: true });
    });
  }

  /** To be called when the version has passed. */
  notePass(): void {
    const { steady, actions } = this.#record;
    if (steady !== undefined) return;
    const { checks } = this.#schedule.definition;
    const services = [
      ...listStartedServices(checks, this.#parts.listRepaired()).map(({ name }) => name),
      ...this.#listNamed().map(({ check }) => check),
    ];
    const dependents = findWaiting(checks, services, { inGroups: false }).keys();
    const acted = actions.map(({ check }) => check).filter((it) => !this.#parts.isRegular(it));
    this.#update({ steady: [...new Set([...services, ...dependents, ...acted])] });
    void this.#parts.store(this.#record);
  }

  /** Reads the watched workloads, and notes their crashes. */
  poll(): Promise<void> {
    return this.#enqueue(() => this.#follow());
  }

  /** If a watched workload is down, adds its log to the first failure, unless one has a log already. */
  async explain(failures: readonly NewFailure[]): Promise<readonly NewFailure[]> {
    const own = this.#record.failures;
    const [first, ...others] = failures;
    const down = this.#listNamed().find(({ state }) => state !== "running");
    const isExplained = failures.some(({ log }) => log) || own.some(({ log }) => log);
    if (first === undefined || first.error !== undefined || isExplained) return failures;
    if (down !== undefined && this.#clue === undefined) {
      const log = await this.#readLog(down);
      this.#clue = (summary) => explainCrash(summary, log);
    }
    return [{ ...first, ...this.#clue?.(first.summary ?? "") }, ...others];
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.idle = this.idle.then(async () => {
      const before = JSON.stringify(this.#record);
      await work();
      if (JSON.stringify(this.#record) !== before) await this.#parts.store(this.#record);
    });
    return this.idle;
  }

  /** Begins to watch what has started since the open change began. It waits for the last of concurrent repairs. */
  async #compare(): Promise<void> {
    const { change } = this.#record;
    const repaired = change?.uncompared;
    if (repaired === undefined || this.#host.schedules.isRepairing(this.#schedule.name)) return;
    const now = await this.#read({
      kinds: WORKLOAD_KINDS.filter((it) => !change!.unread.includes(it)),
    });
    const { workloads: watched, actions } = this.#record;
    const unread = [...change!.unread, ...now.unread];
    const before = change!.before.filter(({ kind }) => !unread.includes(kind));
    const hasRunAction = this.#schedule.definition.checks
      .some((it) => hasOwnAction(it) && this.#parts.listRepaired().has(it.name));
    const { watched: compared, neverRan, hasLeftWorkload } = compareWorkloads(
      { ...change!, before, now: now.workloads, watched, hasRunAction },
      repaired,
      this.#readRoles(),
    );
    for (const { check, ...workload } of neverRan) {
      const summary = `${describeWorkload(workload)} was started by the change, and has failed`;
      this.#add("warnings", { check, summary });
    }
    for (const kind of unread) this.#add("warnings", { check: repaired, summary: UNREAD[kind] });
    this.#update({
      workloads: [...watched.filter(({ kind }) => unread.includes(kind)), ...compared],
      actions: actions.map((it) =>
        it.check === repaired && hasLeftWorkload ? { ...it, hasLeftProcess: true } : it
      ),
      change: { ...change!, uncompared: undefined },
    });
  }

  /** Judges the ends since the last reading, unless a change is open and stays so. */
  async #follow({ endsChange = false } = {}): Promise<void> {
    if (this.#record.change !== undefined && !endsChange) return;
    const { schedules } = this.#host;
    const isRepairing = this.#listRepairing().length > 0;
    const wasOutOfService = this.#parts.isOutOfService();
    const { workloads: found, unread } = await this.#read({ only: this.#record.workloads });
    const isJudged = !wasOutOfService && !this.#parts.isOutOfService() && !schedules.isStopping;
    const workloads = await Promise.all(this.#record.workloads.map(async (last) => {
      if (unread.includes(last.kind)) return last;
      const workload = found.find((it) => isSameWorkload(it, last));
      const { state, start, restarts } = workload ?? { ...last, state: "ended" } as const;
      const ends = countEnds(last, { state, start, restarts });
      const mayEnd = !isJudged ||
        (last.mayEnd && ends === 0 && (isRepairing || state === "stopping"));
      // Until the version has passed, its own checks decide how long a start may take.
      const isSettled = isJudged && !isRepairing && this.#record.steady !== undefined;
      const failedProbes = isSettled ? workload?.failedProbes : undefined;
      const now = { ...last, state, start, restarts, mayEnd, failedProbes };
      if (!isJudged) return now;
      if (ends > Number(last.mayEnd)) await this.#judgeEnd(now, workload!);
      else if (state === "ended" && last.state !== state) await this.#noteQuit(now);
      else if (failedProbes && hasBecomeUnhealthy(last, workload!)) await this.#noteUnhealthy(now);
      return now;
    }));
    this.#update({ workloads, change: undefined });
  }

  async #judgeEnd(watched: WatchedWorkload, workload: Workload): Promise<void> {
    const { check } = watched;
    const { failures, beganAtMs = 0 } = this.#record;
    if (failures.some((it) => it.check === check && it.log)) return;
    const ends = await this.#host.runner.services.listEnds(watched);
    const verdict = judgeEnd(watched, { ends, beganAtMs, role: this.#readRoles()(workload) });
    if (verdict === "suspect") {
      const summary = `${describeWorkload(watched)} has crashed after the change, which has not ` +
        "restarted it; if it belongs to this schedule, add a check of it, so that a crash rolls back";
      this.#add("warnings", { check, summary });
    }
    if (verdict !== "crash") return;
    const log = await this.#readLog(watched);
    const what = describeWorkload(log.workload);
    const exit = ends.at(-1)?.how === "clean"
      ? `${what} ended with exit 0 (if it exits by design, set allow_restarts in its check)`
      : log.exit ?? `${what} ended`;
    const evidence = explainCrash("", { ...log, exit: `a crash after the change: ${exit}` });
    this.#add("failures", { check, summary: evidence.error!, ...evidence });
  }

  /** An end without an error may be by design, so it only warns. */
  async #noteQuit(watched: WatchedWorkload): Promise<void> {
    if (!watched.wasLasting) return;
    const ends = await this.#host.runner.services.listEnds(watched);
    if (!hasQuit(ends, this.#record.beganAtMs ?? 0)) return;
    const summary = `${
      describeWorkload(watched)
    } ran before the change, and has ended with exit 0 after its restart`;
    this.#add("warnings", { check: watched.check, summary });
  }

  async #noteUnhealthy(watched: WatchedWorkload): Promise<void> {
    const { check } = watched;
    // The check of a Compose project judges the health of its containers.
    const isJudged = findServiceTraits(this.#findCheck(check)!)?.project !== undefined;
    if (isJudged || this.#record.failures.some((it) => it.check === check)) return;
    const log = await this.#readLog(watched);
    const exit = `${describeWorkload(log.workload)} is unhealthy after the change ` +
      "(if it is only slow to start, raise the start period of its health check)";
    const evidence = explainCrash("", { ...log, exit });
    this.#add("failures", { check, summary: evidence.error!, ...evidence });
  }

  /** A program that an action has started, or a service that the change has started, is gone if it needs a repair. */
  #noteRelapse({ check, outcome }: CheckResult): void {
    const { steady = [], actions } = this.#record;
    const isOnlyWarning = outcome.status === "warning" && actions.some((it) => it.check === check);
    if (!steady.includes(check) || isOnlyWarning) return;
    const summary = `it failed after the change, and needed a repair: ${embedReason(outcome)}`;
    this.#add("failures", { check, summary });
  }

  /** Reads all workloads of some `kinds`, or `only` these ones. */
  async #read(
    { kinds = WORKLOAD_KINDS, only }: {
      readonly kinds?: readonly WorkloadKind[];
      readonly only?: readonly WatchedWorkload[];
    } = {},
  ): Promise<Reading> {
    const lists = await Promise.all(kinds.map((kind) => {
      const names = only?.filter((it) => it.kind === kind).map(({ name }) => name);
      if (names?.length === 0) return [];
      return ignoreHostError(this.#host.runner.services.listWorkloads(kind, names));
    }));
    return {
      workloads: lists.flatMap((list) => list ?? []),
      unread: kinds.filter((_, index) => lists[index] === undefined),
    };
  }

  #readLog(workload: WatchedWorkload): Promise<CrashLog> {
    const { runner, schedules, fill } = this.#host;
    const { name, definition: { checks, secrets } } = this.#schedule;
    const run = {
      ...schedules.createRunContext(name),
      checks: fill(checks),
      secretVersions: secrets,
    };
    const sinceMs = this.#record.beganAtMs ?? 0;
    return runner.services.readCrashLog(run, { check: workload.check, workload, sinceMs });
  }

  #listRepairing(): string[] {
    const { catalog, schedules } = this.#host;
    return catalog.all().map(({ name }) => name).filter((name) => schedules.isRepairing(name));
  }

  async #readBefore(): Promise<Pick<NonNullable<WatchRecord["change"]>, "before" | "unread">> {
    const { workloads, unread } = await this.#read();
    const findRole = this.#readRoles();
    return { before: workloads.map((it) => rememberWorkload(it, findRole(it))), unread };
  }

  #readRoles(): ReturnType<typeof readRoles> {
    return readRoles(
      this.#host,
      this.#schedule,
      this.#parts.listRepaired(),
      this.#parts.hasRepairedDrift,
    );
  }

  /** The started workloads that belong to the check of a service or of a Compose project. */
  #listNamed(): WatchedWorkload[] {
    return this.#record.workloads
      .filter(isStarted).filter(({ check }) => findServiceTraits(this.#findCheck(check)!));
  }

  #findCheck(name: string): Check | undefined {
    return this.#schedule.definition.checks.find((check) => check.name === name);
  }

  #add(kind: "failures" | "warnings", finding: WatchFinding): void {
    const known = this.#record[kind];
    if (known.some(({ check }) => check === finding.check)) return;
    this.#update({ [kind]: [...known, finding] });
    void this.#parts.store(this.#record);
  }

  #update(change: Partial<WatchRecord>): void {
    this.#record = { ...this.#record, ...change };
  }
}

const UNREAD: Readonly<Record<WorkloadKind, string>> = {
  service: "systemd has not answered, so no crash of a service is noticed",
  container: "Docker has not answered, so no crash of a container is noticed",
};

function isStarted({ reason }: WatchedWorkload): boolean {
  return reason === "started";
}

/** An action that a reboot or a restart of the daemon has cut short has not failed: its check decides. */
function hasActionFailed({ action, outcome }: CheckResult): boolean {
  return ["exited", "signaled", "timed_out"].includes(action!.end.type) &&
    !hasSucceeded(action!) && !isAtMostWarning(outcome);
}
