/**
 * Remembers the newest results and repairs of each schedule on this member, and tells how far the member is
 * with the version that it runs.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { type Check, type CheckResult, isAtMostWarning, isSuccess } from "../../../model/check.ts";
import { findRepair } from "../../../checks/repairs/traits.ts";
import { withoutHeldPrefix } from "../../../model/reason_patterns.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { isWaiting } from "../../schedules/run_progress.ts";
import type { HeldRepair, RepairEvent, ScheduleRan } from "../../../model/views/schedule_model.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import type { DeploymentHost } from "./host.ts";

/** A check that has failed within this time counts as flaky. */
const FLAKY_MS = 3_600_000;

/** What a member remembers of one schedule. */
export class RunMemory {
  /** The number of published runs. */
  count = 0;
  /** The newest run, with only the results that do not pass or whose repairs were blocked. */
  last: ScheduleRan | undefined;
  /** Whether a run has been due since the daemon's start. */
  isStarted = false;
  /** The `digestVersion` of the version that `repairs` and `changed` belong to. */
  digest: string | undefined;
  /** By check: the result of its last repair, or what it has found if that repair is running. */
  readonly repairs: Map<string, CheckResult> = new Map();
  /** The checks that the verified changes of services have repaired. Of each change, `repairs` has only one. */
  readonly changed: Set<string> = new Set();
  readonly repairing: Set<string> = new Set();
  /** By check: when it last failed outside a deployment. */
  readonly failedAtMs: Map<string, number> = new Map();
  /** The checks that have needed a retry since the last inspection, in a run of this version without a repair. */
  readonly retried: Set<string> = new Set();
  /** The checks that failed in the last run for which the member was in service, and needed no repair. */
  servedWith: ReadonlySet<string> = new Set();

  forgetRepairs(): void {
    this.repairs.clear();
    this.changed.clear();
  }

  /** Whether the repair of a check has run under this version, and has worked. */
  hasRepaired({ name, isFollowed }: Check): boolean {
    if (this.changed.has(name)) return true;
    const result = isFollowed ? undefined : this.repairs.get(name);
    return result !== undefined && isSuccess(result.outcome);
  }
}

/** The state of the run of a schedule's current version. */
export type RunPhase =
  | {
    readonly phase: "running" | "waiting";
    readonly activity?: string | undefined;
    readonly isLastServer?: boolean | undefined;
  }
  | { readonly phase: "finished"; readonly ran: ScheduleRan };

/** The recent runs of one member. */
export class RecentRuns {
  readonly #host: DeploymentHost;
  readonly #memories = new Map<string, RunMemory>();

  constructor(host: DeploymentHost) {
    this.#host = host;
    host.catalog.onChange(({ entry: { key }, before, after }) => {
      if (after === undefined) this.#memories.delete(key);
      else if (before?.entry !== after.entry) this.of(key).isStarted = true;
    });
  }

  /** The memory of a schedule. */
  of(name: string): RunMemory {
    const memory = this.#memories.get(name) ?? new RunMemory();
    const schedule = this.#host.schedules.findActive(name);
    if (this.#host.catalog.get(name) !== undefined) this.#memories.set(name, memory);
    const digest = schedule && digestVersion(schedule.definition);
    if (memory.digest !== digest) {
      memory.forgetRepairs();
      memory.retried.clear();
    }
    memory.digest = digest;
    return memory;
  }

  /** Records a run. Its failures make a check flaky unless a deployment may have caused them. */
  noteRun(ran: ScheduleRan, isDeploying: () => boolean): void {
    const memory = this.of(ran.schedule);
    const nowMs = this.#host.clock.nowMs();
    const results = ran.results.filter(({ outcome, action }) =>
      !isAtMostWarning(outcome) || action?.end.type === "refused"
    );
    memory.count++;
    memory.last = { ...ran, results };
    memory.isStarted = true;
    if (this.#isServing(memory.last)) memory.servedWith = new Set(results.map((it) => it.check));
    for (const [check, atMs] of memory.failedAtMs) {
      if (nowMs - atMs > FLAKY_MS) memory.failedAtMs.delete(check);
    }
    const retried = ran.results.filter(({ isRetried }) => isRetried);
    // After a repair, a retry may only have waited for a service to start.
    const hasRepaired = ran.results.some(({ outcome }) => outcome.status === "repaired");
    for (const { check } of hasRepaired ? [] : retried) memory.retried.add(check);
    const failed = [...results, ...retried].filter(({ check, outcome }) =>
      outcome.status !== "skipped" && !ran.pending?.has(check)
    );
    if (failed.length === 0 || isDeploying()) return;
    for (const { check } of failed) memory.failedAtMs.set(check, nowMs);
  }

  #isServing({ schedule, results }: ScheduleRan): boolean {
    const { drains, members, catalog } = this.#host;
    if (drains.of(members.self) !== undefined) return false;
    if (results.length === 0) return true;
    const { checks = [] } = catalog.get(schedule)?.definition ?? {};
    const repairable = new Set(checks.filter(({ action }) => action).map(({ name }) => name));
    return !results.some(({ check }) => repairable.has(check));
  }

  /**
   * Records the start or the end of a repair. A check that needs its action again and again, such as a clean-up,
   * is flaky. A release needs it only once.
   */
  noteRepair({ type, schedule, check, result }: RepairEvent, isDeploying: () => boolean): void {
    const { repairs, repairing, failedAtMs } = this.of(schedule);
    const isRepeated = type === "repair_started" && repairs.has(check);
    if (isRepeated && this.#hasOnlyAction(schedule, check) && !isDeploying()) {
      failedAtMs.set(check, this.#host.clock.nowMs());
    }
    // A repair that began under an earlier version says nothing about this one.
    if (type === "repair_started" || repairs.has(check)) repairs.set(check, result);
    if (type === "repair_started") repairing.add(check);
    else repairing.delete(check);
  }

  #hasOnlyAction(schedule: string, check: string): boolean {
    const { checks = [] } = this.#host.catalog.get(schedule)?.definition ?? {};
    return checks.some((each) => each.name === check && findRepair(each) === undefined);
  }

  /** Records the repairs of a service's change that was verified. */
  noteChange({ name, definition }: Schedule, repaired: readonly string[]): void {
    const { digest, changed } = this.of(name);
    if (digest !== digestVersion(definition)) return;
    for (const check of repaired) changed.add(check);
  }

  /** Forgets the repairs so far, because a new deployment has not asked for them. */
  forgetRepairs(name: string): void {
    this.of(name).forgetRepairs();
  }

  /** Starts a run of a schedule unless one has been due since the daemon's start. Its phase depends on that. */
  ensureRun(name: string): void {
    const memory = this.of(name);
    if (!memory.isStarted) this.#host.schedules.runSoon(name);
    memory.isStarted = true;
  }

  /** How far a schedule is. After a restart of the daemon, that is `running` until `ensureRun` has had its effect. */
  readPhase({ name, version, isStaged, definition }: Schedule): RunPhase {
    const { last: ran, repairing: [repairing] } = this.of(name);
    if (repairing !== undefined) {
      return { phase: "running", activity: `it repairs check ${quote(repairing)}` };
    }
    if (ran?.version.hash !== version.hash) return { phase: "running" };
    const held = ran.held.find(({ why }) => isWaiting(why) || why === "booting");
    if (held !== undefined) {
      return {
        phase: "waiting",
        activity: describeHold(ran, held),
        isLastServer: held.isLastServer,
      };
    }
    // A stage of a cron schedule runs no actions.
    const awaitsRepair = ran.awaitsRepair && !(isStaged && definition.timing.type === "cron");
    return ran.provisional || awaitsRepair ? { phase: "running" } : { phase: "finished", ran };
  }
}

function describeHold({ results }: ScheduleRan, { check, isLastServer }: HeldRepair): string {
  const end = results.find((each) => each.check === check)?.action?.end;
  const why = end?.type === "refused" ? `: ${withoutHeldPrefix(end.reason)}` : "";
  if (!isLastServer) return `the repair of check ${check} is queued${why}`;
  return `it is the last server in service${why}; bring another one back, or remove -drain from the schedule`;
}
