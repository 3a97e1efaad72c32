/**
 * The watch over one version of a schedule on this member. A release may die some time after its start, and its
 * supervisor may start it again before any check sees it down. So the watch compares the host's workloads before and
 * after the change, whatever kind of change that is, and then follows those that it may have affected
 * (`verdict.ts`).
 *
 * Invariants:
 * - The workloads from before a repair are stored before it starts, so a restart of the daemon loses nothing.
 * - Readings do not overlap. They show that something has happened, and the supervisor's history says what.
 * - A finding is never withdrawn.
 * @module
 */
import {
  describeWorkload,
  hasProcess,
  isSameWorkload,
  type Workload,
  WORKLOAD_KINDS,
} from "../../../../checks/probes/workloads/workload.ts";
import { findServiceTraits, listStartedServices } from "../../../../checks/repairs/restarts.ts";
import { findRepair, hasOwnAction } from "../../../../checks/repairs/traits.ts";
import { hasSucceeded } from "../../../../checks/runner/actions/ended_action.ts";
import { nameSupervisor } from "../../../../checks/runner/service_reader.ts";
import type { CrashLog } from "../../../../checks/runner/change/service_log.ts";
import { START_POLL_MS } from "../../../../checks/runner/change/services.ts";
import { findWaiting } from "../../../../model/change_groups.ts";
import { type Check, type CheckResult, isAtMostWarning } from "../../../../model/check.ts";
import { embedReason, readPublicReason } from "../../../../model/private_span.ts";
import { describeStageFailure } from "../../../../model/views/stage_failure.ts";
import type { Schedule } from "../../../schedules/catalog.ts";
import { explainCrash, explainRepair, type FailureEvidence } from "../../cause.ts";
import type { NewFailure } from "../../report.ts";
import { type DeploymentHost, sleep } from "../host.ts";
import { compareWorkloads } from "./comparison.ts";
import type { WatchedWorkload } from "../../../../checks/probes/workloads/watched.ts";
import type { WatchFinding, WatchRecord } from "./record.ts";
import { readRoles } from "./roles.ts";
import {
  hasBecomeUnhealthy,
  judgeEnds,
  rememberWorkload,
} from "../../../../checks/probes/workloads/verdict.ts";

/** The longest wait for a supervisor to start a workload whose old process the change has ended. */
const START_WAIT_MS = 120_000;
/** The longest wait for the end of a start. By default, systemd gives up much earlier. */
const STARTING_WAIT_MS = 300_000;

/** What a watch needs beside its node. */
export interface WatchParts {
  /** The checks whose repairs have begun for the deployment. */
  listRepaired(): ReadonlySet<string>;
  /** Whether a check has needed its action regularly before the deployment, as a clean-up does. */
  isRegular(check: string): boolean;
  /** Never rejects. */
  store(record: WatchRecord): Promise<unknown>;
}

/** One watch. Its methods never reject. */
export class Watch {
  readonly #host: DeploymentHost;
  readonly #schedule: Schedule;
  readonly #parts: WatchParts;
  #record: WatchRecord;
  /** The Unix time just before the last reading. */
  #readAtMs: number | undefined;
  /** The workloads that were in the middle of their start at that reading. */
  #starting: readonly Workload[] = [];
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
      const { beganAtMs = this.#nowMs, change } = this.#record;
      if (found === undefined) {
        return this.#update({ change: change && { ...change, isShared: true } });
      }
      this.#noteRelapse(found);
      const { catalog, schedules } = this.#host;
      const isShared = !!change?.isShared ||
        catalog.all().some(({ name }) =>
          name !== this.#schedule.name && schedules.isRepairing(name)
        );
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

  /**
   * As `poll`, but waits for the workloads that do not run the new version yet, as during `RestartSec` or after
   * `systemctl restart --no-block`.
   */
  async inspect(): Promise<void> {
    for (const startMs = this.#host.clock.nowMs();;) {
      await this.poll();
      const started = this.#record.workloads.filter(isStarted);
      const late = started.filter((it) => it.isOld && it.restartsBefore < 2)
        .find(({ state }) => state === "restarting" || state === "stopping");
      const starting = started.find((it) => this.#starting.some((now) => isSameWorkload(it, now)));
      if (!(late || starting) || this.#record.failures.length > 0) return;
      const waitedMs = this.#host.clock.nowMs() - startMs;
      if (late && waitedMs >= START_WAIT_MS) {
        return await this.#fail(late, (what) => `${what} has not started again within 2m`);
      }
      if (starting && waitedMs >= STARTING_WAIT_MS) {
        const advice = "if it needs longer, let the action wait for it";
        return await this.#fail(
          starting,
          (what) => `${what} is still starting after 5m (${advice})`,
        );
      }
      await sleep(this.#host, START_POLL_MS);
    }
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
    const { workloads: watched, actions, steady, beganAtMs = 0 } = this.#record;
    const { checks } = this.#schedule.definition;
    const hasRunAction = checks.some((it) =>
      hasOwnAction(it) && this.#parts.listRepaired().has(it.name)
    );
    const hasProject = checks.some((check) => findServiceTraits(check)?.project);
    const sinceMs = this.#nowMs;
    // A hung supervisor would delay each repair.
    const kinds = WORKLOAD_KINDS.filter((it) =>
      hasRunAction || hasProject || !change!.unread.includes(it)
    );
    const listed = await this.#host.runner.services.readWorkloads({ kinds });
    const unread = WORKLOAD_KINDS.filter((it) => !kinds.includes(it) || listed.unread.includes(it));
    const gone = [...change!.before.filter((it) => it.isLasting || it.isLooping), ...watched]
      .filter((old) => !unread.includes(old.kind))
      .filter((old) => !listed.workloads.some((it) => isSameWorkload(it, old)));
    const now = [
      ...listed.workloads,
      ...(await this.#host.runner.services.readWorkloads({ only: gone })).workloads,
    ];
    const untouched = now.filter(({ kind, uptimeMs = 0 }) =>
      change!.unread.includes(kind) && uptimeMs > sinceMs - beganAtMs
    );
    const { watched: compared, hasLeftWorkload } = await compareWorkloads({
      ...{ repaired, now, beganAtMs, sinceMs, watched, hasRunAction, isShared: change!.isShared },
      before: [...change!.before, ...untouched.map((it) => rememberWorkload(it, false))],
      findRole: this.#readRoles(),
      listEnds: (it) => this.#host.runner.services.listEnds(it),
    });
    for (const kind of unread) {
      const isNeeded = kind === "container" && hasProject;
      const summary = `${
        nameSupervisor(kind)
      } has not answered, so no crash of a ${kind} is noticed`;
      this.#add(isNeeded ? "failures" : "warnings", { check: repaired, summary });
    }
    // Once the version has passed, a further repair excuses no end of what it has started.
    const kept = watched.filter((it) => unread.includes(it.kind) || (steady && isStarted(it)));
    this.#update({
      workloads: [
        ...kept,
        ...compared.filter((it) => !kept.some((old) => isSameWorkload(it, old))),
      ],
      actions: actions.map((it) =>
        it.check === repaired && hasLeftWorkload ? { ...it, hasLeftProcess: true } : it
      ),
      change: { ...change!, uncompared: undefined },
    });
    this.#readAtMs = undefined;
  }

  /** Judges the ends since the last reading, unless a change is open and stays so. */
  async #follow({ endsChange = false } = {}): Promise<void> {
    if (this.#record.change !== undefined && !endsChange) return;
    const { schedules, members, isInMaintenance } = this.#host;
    const readAtMs = this.#nowMs;
    const { workloads: found, unread } = await this.#host.runner.services.readWorkloads({
      only: this.#record.workloads,
    });
    if (schedules.isStopping) return;
    // An operator may end anything during a maintenance.
    const isJudged = !isInMaintenance(members.self);
    this.#starting = found.filter((it) =>
      isJudged && it.isStarting && !this.#readRoles()(it).allowsRestarts
    );
    // What has run before the change replaces nothing, although it was restarted.
    const hasStartedOther = this.#record.workloads
      .filter((it) => isStarted(it) && !it.isOld && !it.wasLasting)
      .some((it) => found.some((now) => isSameWorkload(it, now) && hasProcess(now)));
    const workloads = await Promise.all(this.#record.workloads.map(async (last) => {
      if (unread.includes(last.kind)) return last;
      const { kind, name, sinceMs = readAtMs } = last;
      const now: Workload = found.find((it) => isSameWorkload(it, last)) ??
        { kind, name, state: "ended", start: last.start, restarts: last.restarts, mayFinish: true };
      const { state, start, restarts } = now;
      // Until the version has passed, its own checks decide how long a start may take.
      const failedProbes = isJudged && this.#record.steady ? now.failedProbes : undefined;
      const isOld = last.isOld && start === last.start;
      const next = { ...last, state, start, restarts, failedProbes, isOld, sinceMs };
      if (!isJudged) return { ...next, sinceMs: this.#nowMs };
      const hasEnded = start !== last.start || (hasProcess(last) && !hasProcess(now));
      if (hasEnded) await this.#judgeEnds({ ...last, sinceMs }, now, hasStartedOther);
      else if (failedProbes && hasBecomeUnhealthy(last, now)) await this.#noteUnhealthy(next);
      return next;
    }));
    if (unread.length === 0) this.#readAtMs = readAtMs;
    this.#update({ workloads, change: undefined });
  }

  async #judgeEnds(last: WatchedWorkload, now: Workload, hasStartedOther: boolean): Promise<void> {
    const { check } = last;
    const { failures, beganAtMs = 0 } = this.#record;
    if (failures.some((it) => it.check === check && it.log)) return;
    const role = this.#readRoles()(now);
    // A check whose own start of a service has failed says more about that.
    const isFirstReading = this.#readAtMs === undefined && this.#record.change !== undefined;
    if (isFirstReading && role.isChanged && !last.wasLasting && now.state === "failed") return;
    const { ends, isComplete } = await this.#host.runner.services.explainEnds(last, now, {
      sinceMs: this.#readAtMs ?? beganAtMs,
      mayEnd: !!last.isOld && last.mayEnd,
    });
    if (!isComplete && last.reason !== "looping") {
      const history = last.kind === "container" ? "Docker's events do" : "the journal does";
      const summary = `${describeWorkload(last)} has ended, and ${history} not say why`;
      this.#add("warnings", { check, summary });
    }
    const verdict = judgeEnds(last, now, { ends, beganAtMs, role });
    if (verdict === "suspect") {
      const summary =
        `${describeWorkload(last)} has failed after the change, which may not be the ` +
        "cause; if it belongs to this schedule, add a check of it, so that a crash rolls back";
      this.#add("warnings", { check, summary });
    } else if (verdict === "left stopped" && !hasStartedOther) {
      const advice = last.kind === "container"
        ? "remove it"
        : 'disable it, or set "running: false"';
      await this.#fail(
        last,
        (what) => `the change has left ${what} stopped (if that is meant, ${advice})`,
      );
    } else if (verdict === "crash") {
      await this.#fail(last, (what, exit = `${what} ended`) => {
        const clean = `${what} ended with exit 0 (if it exits by design, ${
          now.state === "ended" ? "make it one-shot" : "set allow_restarts in its check"
        })`;
        return `a crash after the change: ${
          ends.findLast((it) => it.how !== "requested")?.how === "clean" ? clean : exit
        }`;
      });
    }
  }

  async #noteUnhealthy(watched: WatchedWorkload): Promise<void> {
    const { check } = watched;
    // The check of a Compose project judges the health of its containers.
    const isJudged = findServiceTraits(this.#findCheck(check)!)?.project !== undefined;
    if (isJudged || this.#record.failures.some((it) => it.check === check)) return;
    const advice = "if it is only slow to start, raise the start period of its health check";
    await this.#fail(watched, (what) => `${what} is unhealthy after the change (${advice})`);
  }

  /** Adds a failure with the log of a workload. `describe` gets its redacted name, and how it has ended. */
  async #fail(
    watched: WatchedWorkload,
    describe: (what: string, exit: string | undefined) => string,
  ): Promise<void> {
    const log = await this.#readLog(watched);
    const exit = describe(describeWorkload(log.workload), log.exit);
    const evidence = explainCrash("", { ...log, exit });
    this.#add("failures", { check: watched.check, summary: evidence.error!, ...evidence });
  }

  /** A program that an action has started, or a service that the change has started, is gone if it needs a repair. */
  #noteRelapse({ check, outcome }: CheckResult): void {
    const { steady = [], actions } = this.#record;
    const isOnlyWarning = outcome.status === "warning" && actions.some((it) => it.check === check);
    if (!steady.includes(check) || isOnlyWarning) return;
    const summary = `it failed after the change, and needed a repair: ${embedReason(outcome)}`;
    this.#add("failures", { check, summary });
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

  async #readBefore(): Promise<Pick<NonNullable<WatchRecord["change"]>, "before" | "unread">> {
    const { workloads, unread } = await this.#host.runner.services.readWorkloads();
    const { services } = this.#host.runner;
    const before = workloads.map(async (it) =>
      rememberWorkload(it, await services.isInCrashLoop(it))
    );
    return { before: await Promise.all(before), unread };
  }

  #readRoles(): ReturnType<typeof readRoles> {
    return readRoles(this.#host, this.#schedule, this.#parts.listRepaired());
  }

  get #nowMs(): number {
    return Math.floor(this.#host.clock.wallMs());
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

function isStarted({ reason }: WatchedWorkload): boolean {
  return reason === "started";
}

/** An action that a reboot or a restart of the daemon has cut short has not failed: its check decides. */
function hasActionFailed({ action, outcome }: CheckResult): boolean {
  return ["exited", "signaled", "timed_out"].includes(action!.end.type) &&
    !hasSucceeded(action!) && !isAtMostWarning(outcome);
}
