/**
 * The state of one run of a schedule, and what it shares with the runs that overlap it. `runs.ts` has
 * the rules of that overlap, and the timers.
 * @module
 */
import { type Check, type CheckResult, isSettled, isSuccess, resultOf } from "../../model/check.ts";
import { findChangeGroups, findWaiting } from "../../model/change_groups.ts";
import { isUnsynced } from "../../model/start_phase.ts";
import type { HeldRepair } from "../../model/views/schedule_model.ts";
import type { Schedule } from "./catalog.ts";
import { findDue } from "./jobs.ts";

/** The checks of a schedule that its runs have not decided yet. */
export class UndecidedChecks {
  /** The checks that belong to a run. */
  readonly names: Set<string> = new Set();
  /** The failing results of the checks whose actions have started, by check. */
  readonly acting: Map<string, CheckResult> = new Map();
  /** By check: a result that says what the check is waiting for on this host. */
  readonly waiting: Map<string, CheckResult> = new Map();

  /** Frees a decided check for the next run. */
  release(check: string): void {
    for (const all of [this.names, this.acting, this.waiting]) all.delete(check);
  }
}

/** What blocks the repair of a check, if anything does. The fields are as in `HeldRepair`. */
interface Blocker {
  readonly held?: HeldRepair["why"] | undefined;
  readonly isLastServer?: boolean | undefined;
}

/** Why the repair of a check has not started. If no field is set, its artifact could not be fetched. */
export interface Wait extends Blocker {
  /** As in `RepairBlock`. */
  readonly isQueued?: boolean | undefined;
}

/** The newest result of a check. */
interface LatestResult extends Blocker {
  readonly result: CheckResult;
  /** `pending` and `repeated` are as in `ScheduleRan`. */
  state: "new" | "pending" | "repeated";
  /** Set if the repair is still to come. `queue` means that it only waits for its turn. */
  readonly awaits?: "queue" | "other" | undefined;
  /** Whether the check has run without its action. */
  readonly isProbeOnly?: boolean;
  /** The end of the last repair that the check has waited for, as a Unix time; 0 without one. */
  readonly resumedAtMs?: number;
}

export interface RunProgressOptions {
  /** The start, as a Unix time. */
  readonly atMs: number;
  /** Whether a failure is only pending, because the machine still boots. */
  readonly isBooting: boolean;
  /** Present if this node has not caught up with the cluster yet. A check that needs that is only pending. */
  readonly catchUp?: Promise<void> | undefined;
  /** Whether the run starts no actions. */
  readonly probesOnly: boolean;
  /**
   * The versions of the schedule's secrets. A run with different versions is treated like a new schedule
   * version.
   */
  readonly secrets: string;
  readonly undecided: UndecidedChecks;
  /** The run that has started before this one. */
  readonly previous: RunProgress | undefined;
}

/** The newest results of all checks, with the fields of `ScheduleRan` that qualify them. */
export interface JointResults {
  readonly results: readonly CheckResult[];
  readonly held: readonly HeldRepair[];
  readonly pending: ReadonlySet<string>;
  readonly repeated: ReadonlySet<string>;
  /** `unrepaired`: the checks whose repairs have not ended. `queued`: those that only wait for their turn. */
  readonly unrepaired: ReadonlySet<string>;
  readonly queued: ReadonlySet<string>;
  /** Present for a job. */
  readonly due?: ReadonlySet<string>;
  readonly resumedAtMs?: ReadonlyMap<string, number>;
}

/** One run. */
export class RunProgress {
  readonly #undecided: UndecidedChecks;
  readonly #secrets: string;
  /** The newest results by check; all runs of a version share this map. */
  readonly #latest: Map<string, LatestResult>;
  /** The checks whose actions have run; all runs of a version share this set. */
  readonly #repaired: Set<string>;
  /** The checks that this run decides. It runs the others without their actions. */
  readonly #own: ReadonlySet<string>;
  /** The checks that have no result of this run yet. */
  readonly #open: Set<string>;
  /** The failing results of the open checks that are being repaired, or are waiting for their repair. */
  readonly #inRepair = new Map<string, CheckResult>();
  /** By check: when its repair in this run ended, or else the last repair that it has waited for. */
  readonly #repairedAtMs = new Map<string, number>();

  readonly schedule: Schedule;
  readonly atMs: number;
  readonly isBooting: boolean;
  readonly catchUp: Promise<void> | undefined;
  /** The checks to run: all except those whose actions are running, and their dependents. */
  readonly checks: readonly Check[];
  durationMs = 0;
  /** Whether the run began before the end of the first repair of a check. */
  isEarly = false;
  isPublished = false;

  /** Claims the checks that belong to no other run. */
  constructor(
    schedule: Schedule,
    { atMs, isBooting, catchUp, probesOnly, secrets, undecided, previous }: RunProgressOptions,
  ) {
    this.schedule = schedule;
    this.atMs = atMs;
    this.isBooting = isBooting;
    this.catchUp = catchUp;
    this.#undecided = undecided;
    this.#secrets = secrets;
    const isSameVersion = previous?.schedule.entry === schedule.entry &&
      previous.#secrets === secrets;
    this.#latest = isSameVersion ? previous.#latest : new Map();
    this.#repaired = isSameVersion ? previous.#repaired : new Set();
    const blocked = withDependents(schedule.definition.checks, undecided.acting);
    for (const result of blocked.values()) this.markPending(result);
    const taken = findTaken(schedule.definition.checks, undecided.names);
    this.checks = schedule.definition.checks.filter(({ name }) => !blocked.has(name))
      .map((check) => probesOnly || taken.has(check.name) ? withoutAction(check) : check);
    this.#open = new Set(this.checks.map(({ name }) => name));
    this.#own = probesOnly ? new Set() : this.#open.difference(taken);
    for (const name of this.#own) undecided.names.add(name);
  }

  /** The newest results; undefined if the run is not published yet, or a result is still pending. */
  get decidedResults(): CheckResult[] | undefined {
    if (!this.isPublished) return undefined;
    const all = [...this.#latest.values()];
    const isOpen = all.some(({ state, held }) =>
      state === "pending" || held === "postponed" || (held === "not_synced" && this.catchUp)
    );
    return isOpen ? undefined : all.map(({ result }) => result);
  }

  /** Whether the newest result of a check lets its dependents run. */
  hasSucceeded(check: string): boolean {
    return isSettled(this.#latest.get(check)!.result.outcome);
  }

  /** Sets a provisional result for a check that is not decided yet. */
  markPending(result: CheckResult, { held, isLastServer }: Blocker = {}): void {
    this.#latest.set(result.check, {
      result,
      state: "pending",
      held,
      isLastServer,
      awaits: "other",
    });
  }

  /** Lets the run be published without the final result of a check. */
  markInRepair(found: CheckResult): void {
    this.#inRepair.set(found.check, found);
  }

  /**
   * Marks the open checks as pending, if each of them is being repaired or depends on a check that is.
   * Otherwise changes nothing, and returns false.
   */
  deferOpenChecks(): boolean {
    const waiting = withDependents(this.checks, this.#inRepair);
    if (!this.#open.isSubsetOf(waiting)) return false;
    // Keep showing a block while the voters are asked again.
    for (const name of this.#open) {
      this.markPending(waiting.get(name)!, this.#latest.get(name));
    }
    return true;
  }

  /**
   * Counts the repair in a result, if it has one. Returns whether it is the check's first repair in this
   * version.
   */
  countRepair({ check, action }: CheckResult, nowMs: number): boolean {
    if (!action || action.end.type === "refused") return false;
    this.#repairedAtMs.set(check, nowMs);
    if (this.#repaired.has(check)) return false;
    this.#repaired.add(check);
    return true;
  }

  /**
   * Records the result of a check. Returns `acting` if it is dropped because another run has started the
   * check's action, and `pending` for a failure during the boot, or for the lack of a catch-up.
   */
  record(result: CheckResult, wait: Wait | undefined): "new" | "pending" | "acting" {
    const { check, outcome } = result;
    const isOwn = this.#own.has(check);
    const fails = !isSuccess(outcome);
    this.#open.delete(check);
    this.#inRepair.delete(check);
    if (isOwn) this.#undecided.release(check);
    const resumedAtMs = this.#findResumption(check);
    if (resumedAtMs > 0 && !this.#repairedAtMs.has(check)) {
      this.#repairedAtMs.set(check, resumedAtMs);
    }
    const acting = this.#undecided.acting.get(check);
    if (acting !== undefined) {
      this.markPending(acting);
      return "acting";
    }
    const awaitsCatchUp = this.catchUp !== undefined && isUnsynced(outcome);
    const state = fails && (this.isBooting || awaitsCatchUp) ? "pending" : "new";
    const action = fails ? this.#undecided.waiting.get(check)?.action : undefined;
    const before = fails && !isOwn ? this.#latest.get(check) : undefined;
    const isQueued = wait?.isQueued || (!isOwn && this.#undecided.names.has(check));
    // A run without actions learns nothing about a repair, so keep the earlier state. In a stage, such a run
    // comes before the first repair.
    const other = isOwn ? wait && "other" : before ? before.awaits : "other";
    const { held, isLastServer }: Blocker = before ?? wait ?? {};
    this.#latest.set(check, {
      result: action ? { ...result, action } : result,
      state,
      held,
      isLastServer,
      awaits: isQueued ? "queue" : other,
      isProbeOnly: !isOwn,
      resumedAtMs,
    });
    return state;
  }

  #findResumption(check: string): number {
    if (this.#repairedAtMs.size === 0) return 0;
    const { dependsOn = [] } = this.checks.find(({ name }) => name === check) ?? {};
    return dependsOn.reduce((last, name) => Math.max(last, this.#repairedAtMs.get(name) ?? 0), 0);
  }

  /**
   * Whether the newest run has left out a check because this run was repairing, and no run is going to decide
   * it.
   */
  leavesChecks(newest: RunProgress): boolean {
    if (newest === this) return false;
    return newest.#latest !== this.#latest || this.#latest.entries()
      .some(([name, { state }]) => state === "pending" && !this.#undecided.names.has(name));
  }

  /** Returns the results to publish, and marks the new results as repeated. */
  takeResults(): JointResults {
    const { checks, job } = this.schedule.definition;
    const all = checks.map((check) => this.#latest.get(check.name)!);
    const results = all.map(({ result }) => result);
    const held = all.flatMap(({ result, held, isLastServer }) =>
      held ? { check: result.check, why: held, ...isLastServer && { isLastServer } } : []
    );
    const namesInState = (wanted: LatestResult["state"]) =>
      new Set(all.filter(({ state }) => state === wanted).map(({ result }) => result.check));
    const pending = namesInState("pending");
    const repeated = namesInState("repeated");
    const unrepaired = all.filter(({ awaits }) => awaits !== undefined);
    const queued = unrepaired.filter(({ awaits }) => awaits === "queue");
    for (const each of all) if (each.state === "new") each.state = "repeated";
    const due = job && findDue(checks, { results, pending }, (check) => {
      const { held, isProbeOnly } = this.#latest.get(check)!;
      return pending.has(check) || (held === undefined ? !!isProbeOnly : isWaiting(held));
    });
    const resumed = all.flatMap(({ result, resumedAtMs = 0 }) =>
      resumedAtMs > this.atMs ? [[result.check, resumedAtMs] as const] : []
    );
    return {
      results,
      held,
      pending,
      repeated,
      unrepaired: new Set(unrepaired.map(({ result }) => result.check)),
      queued: new Set(queued.map(({ result }) => result.check)),
      ...(due && { due }),
      ...(resumed.length > 0 && { resumedAtMs: new Map(resumed) }),
    };
  }
}

/** The checks that are left to other runs. A service and its files are one change, which no two runs share. */
function findTaken(checks: readonly Check[], undecided: ReadonlySet<string>): ReadonlySet<string> {
  if (undecided.size === 0) return undecided;
  return findChangeGroups(checks).filter(({ members }) => !members.isDisjointFrom(undecided))
    .reduce((all, { members }) => all.union(members), undecided);
}

/** Whether a repair that is blocked for this reason is retried before the next run. */
export function isWaiting(why: HeldRepair["why"]): boolean {
  return why === "no_lease" || why === "not_synced" || why === "postponed";
}

/**
 * Returns the results of the checks that are being repaired, and a `skipped` result for each of their
 * dependents.
 */
function withDependents(
  checks: readonly Check[],
  inRepair: ReadonlyMap<string, CheckResult>,
): Map<string, CheckResult> {
  const waiting = findWaiting(checks, inRepair.keys());
  const results = new Map<string, CheckResult>();
  for (const check of inRepair.size === 0 ? [] : checks) {
    const found = inRepair.get(check.name);
    const awaited = waiting.get(check.name);
    if (found !== undefined) results.set(check.name, found);
    else if (awaited !== undefined) {
      const how = inRepair.has(awaited) ? "is being repaired" : "waits for a repair";
      const verb = check.dependsOn?.includes(awaited) ? "depends on" : "comes after";
      const reason = `it ${verb} ${JSON.stringify(awaited)}, which ${how}`;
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
