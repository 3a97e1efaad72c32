/**
 * The state of the scheduled checks on this node, and which of its changes go into the history.
 * @module
 */
import { type CheckResult, isFailure, isSuccess } from "../../model/check.ts";
import { findCode } from "../../model/outcome_code.ts";
import { encodeMessage, tryDecode } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import { VERSION } from "../../base/version.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  type CheckState,
  findLatestRunMs,
  type HistoryEvent,
  type OwnState,
  type Repair,
  RUN_STATE,
  type RunState,
  type Series,
} from "../../model/views/fleet_model.ts";
import {
  checkOf,
  countsLines,
  type EditLost,
  type HoldReason,
  type RepairEvent,
  type ScheduleInfo,
  type ScheduleProbed,
  type ScheduleRan,
} from "../../model/views/schedule_model.ts";
import { dueResult } from "../../model/views/fleet/due.ts";
import { isRestore } from "../../model/views/outcomes.ts";
import { cutResult, REPAIRS } from "./codec.ts";
import { nextCompared } from "./compared_values.ts";
import type { CrashLoops } from "./crash_loops.ts";
import { nextParts } from "./failed_parts.ts";
import { noteImprovement } from "../../model/views/fleet/first_passes.ts";
import { withLastFailure } from "../../model/views/fleet/last_failure.ts";
import type { Past, Spans } from "./own_availability.ts";
import { RepairNotes } from "./repair_notes.ts";
import {
  countLines,
  countRun,
  findLongGapMs,
  forgetChanges,
  forgetFailures,
  hasSameVerdict,
} from "./run_counts.ts";
import { isWithdrawn } from "./withdrawn.ts";

/** Minimum time for which a failure of a `log` check is shown, so that a sender of alerts polls it twice. */
const LINES_SHOWN_MS = 5_000;
/** A node reads its state every 15 seconds. A gap of this length means that its process was suspended. */
const PAUSE_MS = 30_000;
/** The repairs that a node lists as its latest. */
const REPAIRS_KEPT = 10;
/** Appended to a schedule's name, this is the key of the finished repairs of its unfinished run. */
const REPAIRS_SUFFIX = "/repairs";
/** Maximum bytes of an output in the state. The history keeps more. */
const OUTPUT_MAX_BYTES = 512;
/** Maximum bytes of the output of a check's own command. Summaries do not include that output. */
const CHECK_OUTPUT_MAX_BYTES = 2 * 1024;
/** A run that changes no outcome is stored only if the stored run is older than this. */
const STORE_EVERY_MS = 10 * 60_000;
/** How often the availability of a schedule with a problem is stored. A crash loses less than a minute of it. */
const STORE_PROBLEMS_MS = 45_000;
/** The blocks that go into the history, because they last until somebody acts or a long time has passed. */
const RECORDED_HOLDS: readonly (HoldReason | undefined)[] = ["silence", "max_repairs", "halted"];

export interface OwnChecksOptions {
  readonly self: string;
  readonly records: Records;
  readonly spans: Spans;
  readonly crashes: CrashLoops;
  readonly clock: Clock;
  /** As in `ScheduleView`. */
  readonly overdueAfterMs: (schedule: string, lastRunMs?: number) => number;
  /** Whether another run of a schedule was due after the run that began at `atMs`. */
  readonly hasMissedRun: (schedule: string, atMs: number) => boolean;
  /** Whether a run of a job or a cron schedule was due, and has not happened. */
  readonly isRunMissed: (schedule: string) => boolean;
  /** As in `ScheduleView`. */
  readonly hasDefaultAlertAfter: (schedule: string) => boolean;
  /** Whether this node is in maintenance, or drained for a change. Default: it is not. */
  readonly isInMaintenance?: (() => boolean) | undefined;
  /** Adds an event to this node's history. */
  readonly record: (event: HistoryEvent) => void;
}

/** A schedule that applies here. */
interface AppliedSchedule {
  readonly info: ScheduleInfo;
  /** Since when this node has had to run this version, by the monotonic clock. */
  readonly sinceMs: number;
  /**
   * A restored run that is older than the last run that was due, because the disk was full, or the daemon was
   * killed or down. It does not count as a recent run.
   */
  readonly outdated: RunState | undefined;
}

/** What the checks of a finished run share. The maps are by check. */
interface EndedRun {
  readonly event: ScheduleRan;
  readonly holds: ReadonlyMap<string, HoldReason | undefined>;
  readonly repairs: ReadonlyMap<string, Repair[]>;
  readonly alertAfter: number;
  /** Set after a withdrawn version, whose runs count neither towards `-alert-after` nor as flapping. */
  readonly countsAnew: boolean;
}

interface NextCheck {
  readonly state: CheckState;
  /** Whether the state must be stored now. */
  readonly isChanged: boolean;
}

/** The state of this node's checks. It survives restarts, except for the details of finished runs' repairs. */
export class OwnChecks {
  readonly #options: OwnChecksOptions;
  readonly #runs = new Map<string, RunState>();
  /** The runs that this version of the daemon has stored. */
  readonly #stored = new Map<string, RunState>();
  /**
   * The schedules whose last run is from an earlier boot. That run serves only as the baseline for the next.
   */
  #beforeBoot = new Set<string>();
  #applied = new Map<string, AppliedSchedule>();
  /** When the state was last read, by the monotonic clock. */
  #readMs = Infinity;
  /** When `storeProblemTimes` has last written, by the monotonic clock. */
  #problemsStoredMs = -Infinity;
  #repairing: readonly Repair[] = [];
  #repairs: readonly Repair[] = [];
  /** The repairs of each schedule that have ended since its last run ended. */
  readonly #uncounted = new Map<string, Repair[]>();
  /** By schedule: the record under `REPAIRS_SUFFIX`. */
  readonly #storedRepairs = new Map<string, readonly Repair[]>();
  /** The states of checks whose first run is still waiting for its repair, so that no run is counted yet. */
  readonly #beforeFirstRun = new WeakSet<CheckState>();
  readonly #notes: RepairNotes;
  /** By the state of a check: when its last successful run for a deployment began. */
  readonly #passedAtMs = new WeakMap<CheckState, number>();

  /** Raises `StoreError`. */
  constructor(options: OwnChecksOptions) {
    this.#options = options;
    this.#notes = new RepairNotes(options.records, options.clock);
    for (const [name, bytes] of options.records.list()) {
      if (name.endsWith(REPAIRS_SUFFIX)) {
        const repairs = tryDecode(REPAIRS, bytes) ?? [];
        this.#storedRepairs.set(name.slice(0, -REPAIRS_SUFFIX.length), repairs);
        this.#repairs = [...this.#repairs, ...repairs].slice(-REPAIRS_KEPT);
        continue;
      }
      const stored = tryDecode(RUN_STATE, bytes);
      if (stored === undefined) continue;
      const { release, ...rest } = stored;
      const run = { ...rest, isRestored: true };
      this.#runs.set(name, run);
      if (release === VERSION) this.#stored.set(name, run);
    }
  }

  /**
   * Sets the schedules that apply to this node, and drops the state of all others. The `existing` schedules
   * keep their availability.
   */
  setSchedules(schedules: readonly ScheduleInfo[], existing: ReadonlySet<string>): void {
    const { clock, crashes, spans, hasMissedRun } = this.#options;
    const added = schedules.filter(({ name }) => !this.#applied.has(name));
    const nowMs = clock.nowMs();
    this.#applied = new Map(schedules.map((info) => {
      const before = this.#applied.get(info.name);
      if (before === undefined) {
        const run = this.#runs.get(info.name);
        const outdated = run && hasMissedRun(info.name, run.atMs) ? run : undefined;
        return [info.name, { info, sinceMs: nowMs - crashes.begin(info.name), outdated }];
      }
      const isSame = before.info.version.hash === info.version.hash && !before.info.paused;
      return [info.name, { ...before, info, sinceMs: isSame ? before.sinceMs : nowMs }];
    }));
    crashes.retain((name) => this.#applied.has(name));
    this.#beforeBoot = new Set(schedules.filter((each) => each.awaitsRun).map(({ name }) => name));
    // A restored run counts again from the start of this session.
    for (const { name } of added) if (this.#isCurrent(name)) spans.begin(name, this.#wallMs());
    for (const name of [...this.#runs.keys(), ...this.#uncounted.keys()]) {
      if (this.#applied.has(name)) continue;
      const why = existing.has(name) ? "no longer applies to this member" : "was removed";
      this.#endFailures(name, this.#runs.get(name)?.checks ?? [], `the schedule ${why}`);
      if (this.#isCurrent(name)) spans.extend(name, this.#wallMs());
      spans.release(name);
      for (const map of [this.#runs, this.#stored, this.#uncounted]) map.delete(name);
      void this.#options.records.put(name, undefined, { lazy: true });
    }
    for (const name of this.#storedRepairs.keys()) if (!existing.has(name)) this.#dropRepairs(name);
    spans.retain(existing);
  }

  /** The state now, with the runs in the order of their schedules. */
  state(): Omit<OwnState, "receivers"> {
    const { clock, overdueAfterMs } = this.#options;
    this.#skipPause();
    const late = { overdue: [] as string[], waiting: [] as string[] };
    for (const [name, { info, sinceMs, outdated }] of this.#applied) {
      const isMissed = this.#options.isRunMissed(name);
      if (isMissed) late.overdue.push(name);
      if (isMissed || info.job) continue;
      const run = this.#runOf(name);
      const limitMs = overdueAfterMs(name, run?.durationMs);
      const isRecent = run?.version.hash === info.version.hash && run !== outdated &&
        clock.wallMs() - run.atMs <= limitMs;
      if (isRecent || info.paused) continue;
      late[clock.nowMs() - sinceMs > limitMs ? "overdue" : "waiting"].push(name);
    }
    const runs = [...this.#applied.keys()].flatMap((name) => this.#runOf(name) ?? []);
    const repairNotes = this.#notes.list(findLatestRunMs({ runs }) || clock.wallMs())
      .filter(({ schedule }) => this.#applied.has(schedule));
    const noted = repairNotes.length > 0 && { repairNotes };
    return { runs, ...late, repairing: this.#repairing, repairs: this.#repairs, ...noted };
  }

  /** The last runs that another version of the daemon has made. */
  listRunsBeforeUpgrade(): RunState[] {
    return [...this.#runs.values()].filter(({ schedule }) => !this.#stored.has(schedule));
  }

  /** Stores those runs under this version, so that the next start is no upgrade, even after a crash. */
  recordUpgrade(): void {
    for (const run of this.listRunsBeforeUpgrade()) this.#write(run);
  }

  /** The state of one check. */
  findCheck(schedule: string, check: string): CheckState | undefined {
    return this.#runs.get(schedule)?.checks.find(({ result }) => result.check === check);
  }

  /** What availability needs of a schedule, besides the events. */
  past(schedule: string): Pick<Past, "checks" | "spans" | "added"> {
    const { spans } = this.#options;
    const checks = this.#runs.get(schedule)?.checks ?? [];
    const added = spans.added(schedule);
    return { checks, spans: spans.marks(schedule, this.#isCurrent(schedule)), added };
  }

  /** Notes the start or the end of a repair. */
  repair({ type, schedule, check, result, deployment }: RepairEvent): void {
    const { self: node, clock, record } = this.#options;
    const atMs = Math.floor(clock.wallMs());
    // A restore is no repair of its check, so it is neither counted nor sent to receivers.
    if (isRestore(result)) return record({ type: "repair", atMs, node, schedule, result });
    const repair = {
      schedule,
      atMs,
      result: cutResult(result, OUTPUT_MAX_BYTES, 0),
      ...deployment && { deployment },
    };
    this.#repairing = this.#repairing
      .filter((each) => each.schedule !== schedule || each.result.check !== check);
    if (type === "repair_started") {
      const before = this.#runs.get(schedule)?.checks.find((each) => each.result.check === check);
      const isDue = this.#applied.get(schedule)?.info.job && !this.#hasFailed(schedule, before);
      const shown = isDue ? { ...repair, result: dueResult(repair.result) } : repair;
      this.#repairing = [...this.#repairing, shown];
      return;
    }
    if (result.action?.end.type === "refused") return;
    this.#repairs = [...this.#repairs, repair].slice(-REPAIRS_KEPT);
    this.#uncounted.set(schedule, [...this.#uncounted.get(schedule) ?? [], repair]);
    this.#storeRepair(repair);
    this.#notes.add(repair);
    record({ type: "repair", atMs, node, schedule, result, ...deployment && { deployment } });
  }

  /** Records that an edit made through this node has lost against a concurrent edit. */
  editLost(event: EditLost): void {
    const { self: node, clock, record } = this.#options;
    record({ ...event, atMs: Math.floor(clock.wallMs()), node });
  }

  /** Updates the state with the results of a run. */
  ran(event: ScheduleRan): void {
    const { schedule, version, atMs, durationMs, results, pending, due } = event;
    const last = this.#runs.get(schedule);
    const info = this.#applied.get(schedule)?.info;
    const followsGap = last !== undefined && this.#followsLongGap(last, event);
    const states = followsGap ? last.checks.map(forgetChanges) : last?.checks;
    const earlier = new Map(states?.map((state) => [state.result.check, state]));
    const repairs = Map.groupBy(this.#uncounted.get(schedule) ?? [], ({ result }) => result.check);
    const alertAfter = info?.alertAfter ?? 1;
    const countsAnew = last !== undefined && isWithdrawn(last, info);
    const ended = { event, holds: findShownHolds(event), repairs, alertAfter, countsAnew };
    let isChanged = this.#beforeBoot.delete(schedule) || repairs.size > 0 || followsGap;
    const checks = results.map((found) => {
      const next = this.#advanceCheck(earlier.get(found.check), found, ended);
      isChanged ||= next.isChanged;
      return next.state;
    });
    const counts = countOutcomes(checks);
    for (const { result } of checks) earlier.delete(result.check);
    this.#endFailures(schedule, [...earlier.values()], "the check was removed");
    this.#uncounted.set(schedule, [...pending ?? []].flatMap((check) => repairs.get(check) ?? []));
    const compared = nextCompared(last?.compared, event, {
      alertAfter,
      isInMaintenance: last?.compared !== undefined && this.#options.isInMaintenance?.(),
    });
    isChanged ||= compared.some(({ value }, index) => value !== last?.compared?.[index]?.value);
    const run = {
      schedule,
      version,
      atMs,
      durationMs,
      counts,
      checks,
      ...(event.provisional && { provisional: true }),
      ...(due?.size && { awaitsTurn: true }),
      ...(compared.length > 0 && { compared }),
      isRestored: false,
    };
    this.#setLastRun(run);
    if (!pending?.size) this.#dropRepairs(schedule);
    if (isChanged || isOutdated(this.#stored.get(schedule), run)) this.#store(run);
  }

  /**
   * Shows results that count towards neither `-alert-after` nor flapping. Returns whether the state has changed.
   */
  probed({ schedule, version, atMs, results, disturbedRuns }: ScheduleProbed): boolean {
    const { self: node, record } = this.#options;
    const last = this.#runOf(schedule);
    if (last?.version.hash !== version.hash || last.provisional || last.atMs > atMs) return false;
    const byName = new Map(results.map((result) => [result.check, result]));
    const checks = last.checks.map((before) => {
      const result = byName.get(before.result.check);
      if (result === undefined) return before;
      const state = probedState(before, result, { atMs, forgets: disturbedRuns.get(result.check) });
      if (!isSuccess(result.outcome)) return state;
      this.#passedAtMs.set(state, atMs);
      if (state !== before && eventType(before, state) === "change") {
        record({ type: "change", atMs, node, schedule, result });
      }
      return state;
    });
    if (checks.every((state, index) => state === last.checks[index])) return false;
    const run = { ...last, checks, counts: countOutcomes(checks) };
    this.#runs.set(schedule, run);
    this.#store(run);
    return true;
  }

  /**
   * To be called every few seconds. Stores that failures and warnings still last, so that a crash does not turn
   * their time into unknown time. A member whose checks pass writes nothing.
   */
  storeProblemTimes(): void {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs - this.#problemsStoredMs < STORE_PROBLEMS_MS) return;
    this.#problemsStoredMs = nowMs;
    for (const [name, { checks }] of this.#runs) {
      const hasProblem = checks.some(({ result, flapping }) =>
        flapping || !isSuccess(result.outcome)
      );
      if (hasProblem && this.#isCurrent(name)) this.#storeSpans(name);
    }
  }

  /** Stores the runs that are not stored yet, before an orderly stop. */
  flush(): void {
    this.#options.crashes.retain(() => false);
    for (const [name, run] of this.#runs) {
      if (this.#stored.get(name) !== run) this.#store(run);
      else this.#storeSpans(name);
    }
  }

  /** The state of a check after a run, which may not count for this check. */
  #advanceCheck(before: CheckState | undefined, found: CheckResult, run: EndedRun): NextCheck {
    const { schedule, atMs, due, pending, uncounted, repeated } = run.event;
    const { check } = found;
    const result = due?.has(check) && !this.#hasFailed(schedule, before) ? dueResult(found) : found;
    if (pending?.has(check) || uncounted?.has(check)) {
      const held = !pending?.has(check) && run.holds.get(check);
      const shown = pendingState(before, result, atMs);
      const isQueued = held === "no_lease" && shown.runs > 0;
      const state = { ...shown, ...(held && { held }), ...(isQueued && { isQueued }) };
      if (this.#awaitsFirstRun(before)) this.#beforeFirstRun.add(state);
      return { state, isChanged: false };
    }
    if (before && (repeated?.has(check) || this.#showsNewLines(schedule, before, found, atMs))) {
      return { state: before, isChanged: false };
    }
    if (before && this.#isOvertaken(before, found, run)) return { state: before, isChanged: false };
    return this.#countResult(before, result, run);
  }

  /** Whether a slow failure is outdated, because a later run for a deployment has passed meanwhile. */
  #isOvertaken(before: CheckState, found: CheckResult, { event }: EndedRun): boolean {
    const passedAtMs = this.#passedAtMs.get(before);
    if (passedAtMs === undefined || isSuccess(found.outcome) || found.action) return false;
    const startMs = event.resumedAtMs?.get(found.check) ?? event.atMs;
    return startMs < passedAtMs && passedAtMs <= this.#wallMs();
  }

  /** Counts a result as a run of its check, and adds any change to the history. */
  #countResult(before: CheckState | undefined, result: CheckResult, run: EndedRun): NextCheck {
    const { self: node, record } = this.#options;
    const { event: { schedule, atMs, resumedAtMs }, alertAfter } = run;
    const { check } = result;
    const past = run.countsAnew || this.#awaitsFirstRun(before) ? undefined : before;
    // A rolled-back change is an event, like a log line: waiting for a second run would add nothing.
    const counted = this.#isAboutLines(schedule, result) || result.isUndone
      ? countLines(past, result, this.#runsOfLines(schedule))
      : countRun(past, result);
    const parts = nextParts(past, { result, atMs, runs: counted.runs, alertAfter });
    const held = run.holds.get(check);
    const repairs = run.repairs.get(check) ?? [];
    const next = {
      ...nextState(before, result, { atMs, held, repairs }),
      ...counted,
      ...parts,
      ...noteImprovement(past, result, atMs),
    };
    const state = withLastFailure(next, past);
    const type = eventType(before, state);
    if (type !== undefined) {
      const checkedAtMs = resumedAtMs?.get(check) ?? atMs;
      record({ type, atMs: checkedAtMs, node, schedule, result: withoutRepair(result) });
    }
    const isChanged = type !== undefined || state.runs === 1 || state.critical?.runs === 1 ||
      state.news !== before?.news;
    return { state, isChanged };
  }

  /** Whether a run is the first after a long absence of this node, or after a long pause. */
  #followsLongGap(last: RunState, { schedule, atMs, durationMs }: ScheduleRan): boolean {
    const info = this.#applied.get(schedule)?.info;
    const gapMs = atMs - last.atMs;
    if (info === undefined || gapMs <= findLongGapMs(info)) return false;
    const runMs = Math.max(last.durationMs, durationMs);
    return gapMs > this.#options.overdueAfterMs(schedule, runMs);
  }

  #awaitsFirstRun(state: CheckState | undefined): boolean {
    return state === undefined || this.#beforeFirstRun.has(state);
  }

  #setLastRun(run: RunState): void {
    const { schedule, version, durationMs } = run;
    this.#options.crashes.retain((name) => name !== schedule);
    this.#options.spans.ran(run, this.#runs.get(schedule), this.#validMs(schedule));
    // A wall clock that steps forward makes this run look old, which must not make the node overdue.
    const applied = this.#applied.get(schedule);
    if (applied?.info.version.hash === version.hash) {
      const sinceMs = this.#options.clock.nowMs() - durationMs;
      this.#applied.set(schedule, { ...applied, sinceMs });
    }
    this.#runs.set(schedule, run);
  }

  /**
   * Excludes the time in which the process was suspended from being overdue. Other members have already
   * reported that time.
   */
  #skipPause(): void {
    const nowMs = this.#options.clock.nowMs();
    const gapMs = nowMs - this.#readMs;
    this.#readMs = nowMs;
    if (gapMs < PAUSE_MS) return;
    for (const [name, applied] of this.#applied) {
      this.#applied.set(name, { ...applied, sinceMs: Math.min(nowMs, applied.sinceMs + gapMs) });
    }
  }

  /** Records the end of the failures of checks that this node no longer runs. */
  #endFailures(schedule: string, checks: readonly CheckState[], reason: string): void {
    const { self: node, record } = this.#options;
    const outcome = { status: "skipped", planned: true, reason } as const;
    for (const { result: { check, outcome: last }, flapping, runs } of checks) {
      if (!flapping && (isSuccess(last) || runs === 0)) continue;
      const result = { check, outcome, durationMs: 0 };
      record({ type: "change", atMs: this.#wallMs(), node, schedule, result });
    }
  }

  /** Whether a `log` check has read its log, and has found matching lines or lost lines. */
  #isAboutLines(schedule: string, { check, outcome, performance }: CheckResult): boolean {
    const isLoss = outcome.status === "error" && findCode(outcome, "lines_lost");
    if ((!isFailure(outcome) && !isLoss) || !performance) return false;
    return countsLines(checkOf([this.#applied.get(schedule)?.info ?? []].flat(), schedule, check));
  }

  /** How many consecutive failing runs the first run with matching log lines counts as. */
  #runsOfLines(schedule: string): number {
    const { alertAfter } = this.#applied.get(schedule)!.info;
    return this.#options.hasDefaultAlertAfter(schedule) ? alertAfter : 1;
  }

  /** Whether matching log lines have expired so quickly that no sender of alerts may have seen them. */
  #showsNewLines(schedule: string, before: CheckState, next: CheckResult, atMs: number): boolean {
    return next.outcome.status === "pass" && Math.abs(atMs - before.sinceMs) < LINES_SHOWN_MS &&
      this.#isAboutLines(schedule, before.result) &&
      before.runs >= this.#applied.get(schedule)!.info.alertAfter;
  }

  /** Whether a check of a job has failed since it last passed. It is then not due while it is retried. */
  #hasFailed(schedule: string, state: CheckState | undefined): boolean {
    if (state === undefined) return false;
    const { check, outcome } = state.result;
    const last = this.#uncounted.get(schedule)?.findLast(({ result }) => result.check === check);
    return last ? !isSuccess(last.result.outcome) : isFailure(outcome);
  }

  /** Whether the last run of a schedule is recent enough to describe the current state. */
  #isCurrent(schedule: string): boolean {
    const run = this.#runOf(schedule);
    return run !== undefined && this.#wallMs() - run.atMs <= this.#validMs(schedule);
  }

  #wallMs(): number {
    return Math.floor(this.#options.clock.wallMs());
  }

  #runOf(schedule: string): RunState | undefined {
    return this.#beforeBoot.has(schedule) ? undefined : this.#runs.get(schedule);
  }

  /** For how long a run describes the current state. It is 0 while the schedule is paused. */
  #validMs(schedule: string): number {
    const validMs = this.#options.overdueAfterMs(schedule, this.#runs.get(schedule)?.durationMs);
    return validMs === Infinity ? 0 : validMs;
  }

  /**
   * Stores a repair at once. Another repair of the run may reboot the host before a sender has reported this
   * one.
   */
  #storeRepair(repair: Repair): void {
    const { schedule } = repair;
    const repairs = [...this.#storedRepairs.get(schedule) ?? [], repair].slice(-REPAIRS_KEPT);
    this.#storedRepairs.set(schedule, repairs);
    const bytes = encodeMessage(REPAIRS, repairs);
    void this.#options.records.put(schedule + REPAIRS_SUFFIX, bytes, { lazy: true });
  }

  #dropRepairs(schedule: string): void {
    if (!this.#storedRepairs.delete(schedule)) return;
    void this.#options.records.put(schedule + REPAIRS_SUFFIX, undefined, { lazy: true });
  }

  #storeSpans(schedule: string): void {
    this.#options.spans.store(schedule, this.#isCurrent(schedule) ? this.#wallMs() : 0);
  }

  #store(run: RunState): void {
    this.#storeSpans(run.schedule);
    this.#stored.set(run.schedule, run);
    this.#write(run);
  }

  #write(run: RunState): void {
    const bytes = encodeMessage(RUN_STATE, { ...run, release: VERSION });
    void this.#options.records.put(run.schedule, bytes, { lazy: true });
  }
}

/** Why the repair of each check is blocked, as far as the status shows it. */
function findShownHolds({ held, due }: ScheduleRan): EndedRun["holds"] {
  return new Map(held.map(({ check, why }) => {
    // For these, the result has the reason.
    const isOmitted = why === "booting" || why === "postponed" || why === "upgrade" ||
      due?.has(check);
    return [check, isOmitted ? undefined : why];
  }));
}

/** Whether a run must replace the stored one even if no outcome has changed. */
function isOutdated(stored: RunState | undefined, { version, atMs }: RunState): boolean {
  return stored?.version.hash !== version.hash || Math.abs(atMs - stored.atMs) >= STORE_EVERY_MS;
}

/**
 * The state of a check whose failure is shown but not counted as a run. `runs` is 0 unless it failed before.
 */
function pendingState(
  before: CheckState | undefined,
  whole: CheckResult,
  atMs: number,
): CheckState {
  const result = cutResult(whole, OUTPUT_MAX_BYTES, CHECK_OUTPUT_MAX_BYTES);
  if (before === undefined || isSuccess(before.result.outcome)) {
    const none = { recent: 0, flapping: false, repairs: 0, failedRepairs: 0 };
    const critical = before?.critical && { critical: { ...before.critical, runs: 0 } };
    return { ...before ?? none, result, sinceMs: atMs, runs: 0, ...critical };
  }
  const isSame = before.runs === 0 || before.result.outcome.status === result.outcome.status;
  return isSame ? { ...before, result } : before;
}

/** The state after a run for a deployment. A success `forgets` the failures in that many recent runs. */
function probedState(
  before: CheckState,
  result: CheckResult,
  { atMs, forgets = 0 }: { readonly atMs: number; readonly forgets: number | undefined },
): CheckState {
  const wasWell = isSuccess(before.result.outcome);
  if (!isSuccess(result.outcome)) {
    const isSame = before.result.outcome.status === result.outcome.status;
    return isSame ? before : pendingState(before, result, atMs);
  }
  const series = forgetFailures(before, forgets);
  if (wasWell && series.recent === before.recent) return before;
  const next = {
    ...nextState(before, result, { atMs, held: undefined, repairs: [] }),
    ...series,
    ...noteImprovement(before, result, atMs),
    runs: wasWell ? before.runs : 1,
    ...before.critical && { critical: { ...forgetFailures(before.critical, forgets), runs: 0 } },
  };
  return withLastFailure(next, before);
}

function countOutcomes(checks: readonly CheckState[]): RunState["counts"] {
  const counts = { pass: 0, repaired: 0, warning: 0, fail: 0, error: 0, skipped: 0 };
  for (const { result } of checks) counts[result.outcome.status]++;
  return counts;
}

function nextState(
  before: CheckState | undefined,
  result: CheckResult,
  { atMs, held, repairs }: { atMs: number; held: HoldReason | undefined; repairs: Repair[] },
): Omit<CheckState, keyof Series> {
  const helped = repairs.filter(({ result }) => isSuccess(result.outcome)).length;
  const lastRepairAtMs = repairs.at(-1)?.atMs ?? before?.lastRepairAtMs;
  // A repair that a crash has interrupted ends before the first run that shows its failure.
  const startMs = helped === 0 && !isSuccess(result.outcome)
    ? Math.min(atMs, repairs[0]?.atMs ?? atMs)
    : atMs;
  return {
    result: cutResult(result, OUTPUT_MAX_BYTES, CHECK_OUTPUT_MAX_BYTES),
    sinceMs: before && hasSameVerdict(before, result) ? before.sinceMs : startMs,
    ...(held && { held }),
    repairs: (before?.repairs ?? 0) + helped,
    failedRepairs: (before?.failedRepairs ?? 0) + repairs.length - helped,
    ...(lastRepairAtMs !== undefined && { lastRepairAtMs }),
  };
}

/** What a run adds to the history of a check. A repair that helped has its own event. */
function eventType(
  before: CheckState | undefined,
  { result: { outcome }, flapping, held }: CheckState,
): "change" | "flapping" | "held" | undefined {
  if (flapping) return before?.flapping ? undefined : "flapping";
  if (before?.flapping) return "change";
  if (outcome.status === "repaired") return undefined;
  const last = before?.runs === 0 ? undefined : before?.result.outcome;
  const lastStatus = last === undefined || isSuccess(last) ? "pass" : last.status;
  if (lastStatus !== (isSuccess(outcome) ? "pass" : outcome.status)) return "change";
  return held !== before?.held && RECORDED_HOLDS.includes(held) ? "held" : undefined;
}

/** Leaves out an action that ran, since the event of the repair has it. */
function withoutRepair({ action, ...result }: CheckResult): CheckResult {
  return action?.end.type === "refused" ? { ...result, action } : result;
}
