/**
 * Decides which problems exist, from the facts so far. It follows the manual (docs/reference/alerts.md,
 * silences.md and schedules.md), and knows nothing of senders.
 * @module
 */
import { compare, Content } from "./drift.ts";
import {
  COMPARED,
  CROWD,
  DRIFT,
  isLog,
  JOB,
  type Match,
  type Silence,
  type Story,
  type Version,
} from "./story.ts";
import type { Level, Outcome, Receiver, TimedFact } from "./trace.ts";

/** A check flaps from six changes in 20 runs, until at most one is left. */
const FLAPPING = { runs: 20, begins: 6, ends: 1 };

/** Earlier runs do not count towards flapping after a gap of 20 intervals or 10 minutes, if a run was overdue. */
const LONG_GAP = { intervals: 20, ms: 600_000, timeoutMs: 30_000 };

/** The lines of a log count for at least this long. */
const LINES_MIN_MS = 5_000;

/** After a hold, alerts wait at most this long for new results. */
export const RECHECK_MS = 120_000;

/** An acknowledged check that has passed once is over after this time, which its member tests every 15 s. */
export const FIRST_PASS_MS = 600_000;

/** What a receiver should know of one subject on one member. */
export type Verdict =
  /** The member has the problem. */
  | {
    is: "due";
    level: Level;
    isAcknowledged?: boolean;
    /** Whether it may join an open alert without an update, as with `-alert-after 1`. */
    joinsQuietly?: boolean;
    /** Whether its check flaps at this level. */
    flaps?: boolean;
    /** The words of the line that a `log` check has found. */
    words?: string | undefined;
  }
  /** The problem is silenced, is not known, or has not lasted. An incident neither begins nor ends. */
  | {
    is: "undecided";
    /** The level of its last result, while the member has crashed or has not run a new version yet. */
    lastKnown?: Level;
    /** Set if a log has lines under a silence. They are reported after it. */
    hasLines?: true;
    /** Set if only a silence keeps the problem from being due. */
    isSilenced?: true;
    /** Set if its incident may end without a recovery: too few members fail, or it was shut down after a crash. */
    mayEnd?: true;
  }
  /** The problem is over. Only `passed` is a recovery. */
  | {
    is: "over";
    how: "passed" | "ended" | "removed" | "accepted";
    /** Whether the `match` has the name of the check. A removed check owes its repairs if so. */
    isSelected?: boolean;
    /** Set for a log under a silence. */
    isHeld?: true;
  };

/** Whether a log has lines under a hold. */
export function hasLines(verdict: Verdict): boolean {
  return verdict.is === "undecided" && verdict.hasLines === true;
}

const UNDECIDED: Verdict = { is: "undecided" };
const PASSED: Verdict = { is: "over", how: "passed" };
const ENDED: Verdict = { is: "over", how: "ended" };
const REMOVED: Verdict = { is: "over", how: "removed" };
const DROPPED: Verdict = { is: "over", how: "removed", isSelected: false };

/** Whether the runs of one check on one member were at least as bad as one level. */
class Series {
  /** The runs in a row that were. */
  runs = 0;
  flaps = false;
  #recent: boolean[] = [];

  add(isBad: boolean): void {
    this.runs = isBad ? this.runs + 1 : 0;
    const recent = [...this.#recent, isBad].slice(-FLAPPING.runs);
    this.#recent = recent;
    const changes = recent.filter((each, index) => index > 0 && each !== recent[index - 1]).length;
    this.flaps = this.flaps ? changes > FLAPPING.ends : changes >= FLAPPING.begins;
  }

  /** Keeps only the last outcome. */
  forgetChanges(): void {
    this.#recent = this.#recent.slice(-1);
    this.flaps = false;
  }

  /** The lines of a log never flap, and count as at least so many runs. */
  addLines(hasLines: boolean, leastRuns: number): void {
    this.runs = hasLines ? Math.max(this.runs + 1, leastRuns) : 0;
  }
}

interface CheckState {
  last: Outcome;
  /** The start of the first run of its present failure. */
  readonly sinceMs: number;
  readonly series: Record<1 | 2, Series>;
  /** The start of its last run, if that is a pass after another outcome. */
  readonly firstPassMs?: number | undefined;
  /** The start of its last run, if that is no worse than a warning, and follows a failure. */
  readonly improvedMs?: number | undefined;
  /** The start of its last run. */
  readonly runMs: number;
  /** Whether its last run has found lines of a log under a hold. */
  readonly hasHeldLines: boolean;
  /** Whether its repair has run since it reached a repair limit, or may run after its back-off. */
  isRepaired: boolean;
  /** Set from the end of a repair until its result is published, which waits for a run that is under way. */
  hasUnpublishedRepair?: boolean;
  /** Of the check with `same`. */
  readonly content: Content;
}

/** A hold that has ended. It applies until its member has run all its schedules again, or for `RECHECK_MS`. */
interface Recheck {
  readonly scope: Scope;
  readonly sinceMs: number;
  /** The checks of these schedules that have no new result yet. */
  readonly awaited: Set<string>;
}

interface Member {
  state: "alive" | "failed" | "left";
  sinceMs: number;
  /** By `SCHEDULE/CHECK`. */
  readonly checks: Map<string, CheckState>;
  /** The schedules whose present version it has run since its boot. */
  readonly current: Set<string>;
  readonly rechecks: Recheck[];
  /** While it is down: the checks that were accepted in its last results. */
  accepted?: readonly string[];
  drain?: { readonly isChanging: boolean; readonly hasFailed: boolean } | undefined;
}

/** `acknowledged` has the level of each member that an `ack` still covers. */
type Hold = Silence & { readonly acknowledged: Map<string, Level> };

/** The fleet after some facts. */
export class Truth {
  readonly #story: Story;
  readonly #members = new Map<string, Member>();
  readonly #schedules = new Map<string, Version & { isPaused: boolean; sinceMs: number }>();
  readonly #holds = new Map<number, Hold>();
  /** The `match` that the senders have agreed on. */
  match: Match = {};
  nowMs = 0;

  constructor(story: Story) {
    this.#story = story;
  }

  /** Takes the next fact. */
  add(fact: TimedFact): void {
    this.#apply(fact);
    this.#compareMembers();
    this.#reviewAcks();
  }

  /**
   * An acknowledgement ends where the status shows the problem no more, or as worse. After a lasting
   * improvement, it covers only the warning.
   */
  #reviewAcks(): void {
    for (const { acknowledged, check } of this.#holds.values()) {
      for (const [node, level] of acknowledged) {
        const member = this.#members.get(node);
        const state = member?.checks.get(check!);
        if (state === undefined || member!.state !== "alive") continue;
        const last = state.last.level;
        if (last > 0 && this.#isAccepted(node, check!)) continue;
        const shown = Math.min(last, this.#findWorstShown(check!));
        const isLucky = this.#awaitsSecondPass(node, check!) ||
          (last > 0 && this.#hasFirstPass(scheduleOf(check!)));
        const isOver = shown === 0 && !state.series[1].flaps && !isLucky;
        if (isOver || shown > level) acknowledged.delete(node);
        else if (this.#hasImproved(state)) acknowledged.set(node, 1);
      }
    }
  }

  /** Whether a check has been no worse than a warning for as long as would end an incident after a pass. */
  #hasImproved({ last, series, improvedMs = -Infinity }: CheckState): boolean {
    return last.level < 2 && !series[2].flaps && this.nowMs - improvedMs >= FIRST_PASS_MS;
  }

  /** Whether an acknowledged check has passed only once on a member. */
  #awaitsSecondPass(node: string, check: string): boolean {
    const { firstPassMs = -Infinity } = this.#members.get(node)?.checks.get(check) ?? {};
    return this.nowMs - firstPassMs < FIRST_PASS_MS &&
      this.#holds.values().some((it) => it.check === check && it.acknowledged.has(node));
  }

  #hasFirstPass(schedule: string): boolean {
    return this.#members.entries().some(([node, { checks }]) =>
      checks.keys().some((it) => scheduleOf(it) === schedule && this.#awaitsSecondPass(node, it))
    );
  }

  /** Below `-fail-when`, the status shows a failure as a warning, or tolerates it. */
  #findWorstShown(check: string): Level {
    return ([2, 1] as const).find((level) => this.#count(check, level).failsInStatus) ?? 0;
  }

  /** Gives the check with `same` the outcomes that the comparison has for it now. */
  #compareMembers(): void {
    const [check, schedule] = [`${DRIFT}/${COMPARED}`, this.#schedules.get(DRIFT)];
    const voters = [...this.#members].filter(([, { checks }]) => checks.has(check))
      .map(([node, { state, checks }]) => {
        const isPresent = state === "alive" && !this.#isInMaintenance(node);
        const votes = node === CROWD ? this.#story.crowd : 1;
        const own = checks.get(check)!;
        return { own, content: own.content, votes, isPresent };
      });
    const haveAllRun = this.#members.values()
      .every(({ state, checks }) => state !== "alive" || checks.has(check));
    for (const voter of voters) {
      const found = compare(voter, voters);
      voter.own.last = { level: found === "agrees" ? 0 : 2 };
      const runs = found === "differs and has lasted" && haveAllRun ? schedule!.alertAfter : 0;
      for (const series of Object.values(voter.own.series)) series.runs = runs;
    }
  }

  #apply(fact: TimedFact): void {
    const member = "node" in fact ? this.#members.get(fact.node) : undefined;
    switch (fact.type) {
      case "started": {
        // It learns of the schedules that were removed while it was down, and drops their runs.
        const checks = new Map(
          member?.checks.entries().filter(([check]) => this.#schedules.has(scheduleOf(check))),
        );
        // The results of a job and its drain outlast a boot.
        const current = new Set(member?.current.has(JOB) ? [JOB] : []);
        const fresh = { current, rechecks: [], drain: member?.drain };
        this.#members.set(fact.node, { state: "alive", sinceMs: fact.atMs, checks, ...fresh });
        return;
      }
      case "failed":
      case "left": {
        const accepted = [...member!.checks.keys()].filter((it) => this.#isAccepted(fact.node, it));
        return void Object.assign(member!, { state: fact.type, sinceMs: fact.atMs, accepted });
      }
      case "forgotten":
        return void this.#members.delete(fact.node);
      case "run":
        return this.#addRun(fact);
      case "drain":
        if (member!.drain?.isChanging && !fact.isChanging) this.#recheck({ node: fact.node });
        member!.drain = fact;
        return;
      case "repair": {
        const state = member?.checks.get(fact.check);
        if (state) state.hasUnpublishedRepair = true;
        return;
      }
      case "define":
      case "remove":
        return this.#define(fact.schedule, fact.type === "define" ? fact.version : undefined);
      case "pause":
      case "resume": {
        const schedule = this.#schedules.get(fact.schedule);
        if (schedule) schedule.isPaused = fact.type === "pause";
        return;
      }
      case "silence":
        return this.#addHold(fact.id, fact.silence);
      case "silence ended":
        return this.#endHold(fact.id);
    }
  }

  /** The verdict on a subject, such as `check base/disk`, on a member. */
  judge(receiver: Receiver, subject: string, node: string): Verdict {
    const [kind, check] = subject.split(" ") as [string, string?];
    const member = this.#members.get(node);
    if (member === undefined) return REMOVED;
    if (kind === "repair") return this.#judgeRepair(receiver, node, check!);
    if (check !== undefined && !this.#matches(check)) return DROPPED;
    if (!this.#selects(check)) return REMOVED;
    if (check === undefined) return this.#judgeMember(kind, node, member);
    const { alertAfter, isPaused, alertWhen, failWhen } = this.#schedules.get(scheduleOf(check))!;
    const state = member.checks.get(check);
    if (state === undefined) return UNDECIDED;
    // Lines that have matched under a hold are a warning after it, also if their member is shut down by then.
    const leftLevel = state.hasHeldLines && receiver.level === 1 ? 1 : undefined;
    const lastKnown = member.state === "left" ? leftLevel : findLevel(state, alertAfter);
    const isShown = lastKnown !== undefined && !isPaused && !this.#isHeld(node, check);
    const unknown: Verdict = isShown ? { is: "undecided", lastKnown } : UNDECIDED;
    if (!member.current.has(scheduleOf(check))) {
      const { staysOpen } = this.#count(check, receiver.level as 1 | 2, true);
      return staysOpen || (!alertWhen && !failWhen) ? unknown : { ...unknown, mayEnd: true };
    }
    const { last, series } = state;
    const isUp = member.state === "alive";
    if (this.#isAccepted(node, check) && last.level > 0) {
      return isUp ? { is: "over", how: "accepted" } : UNDECIDED;
    }
    const flaps = ([1, 2] as const).some((it) => it >= receiver.level && series[it].flaps);
    // One good run may be luck: a pass, or a warning for a receiver that gets only failures.
    const mayBeLuck = receiver.level === 1
      ? this.#awaitsSecondPass(node, check)
      : last.level < 2 && this.nowMs - (state.improvedMs ?? -Infinity) < FIRST_PASS_MS &&
        this.#holds.values().some((it) => it.check === check && it.acknowledged.get(node) === 2);
    if (mayBeLuck && (kind === "brake" || !flaps)) return isUp || !last.level ? UNDECIDED : unknown;
    if (kind === "brake" && (last.level === 0 || state.isRepaired)) return PASSED;
    const isHeldLog = receiver.level === 1 && isLog(this.#story, subject) &&
      this.#isHeld(node, check);
    if (last.level === 0 && isHeldLog) return { is: "over", how: "passed", isHeld: true };
    if (last.level === 0 && !flaps) return PASSED;
    if (!isUp) return unknown;
    if (last.level < receiver.level && !flaps) return ENDED;
    const counts = { 1: this.#count(check, 1), 2: this.#count(check, 2) };
    // A member that has joined or booted during a pause has no results, and may be failing too.
    const hasUnknown = isPaused && this.#members.values()
      .some((it) => it.state === "alive" && !it.current.has(scheduleOf(check)));
    if (!counts[receiver.level as 1 | 2].staysOpen) {
      // The shutdown or the lucky pass of a member that fails ends no incident of another one.
      const { staysOpen } = this.#count(check, receiver.level as 1 | 2, true);
      return hasUnknown || staysOpen ? UNDECIDED : ENDED;
    }
    // Too few failures amid enough warnings are warnings.
    const level = Math.min(findLevel(state, alertAfter), counts[2].staysOpen ? 2 : 1) as Level;
    if (level < receiver.level) return UNDECIDED;
    const mayBegin = counts[1].mayBegin && counts[level as 1 | 2].mayBegin;
    if (isHeldLog && !alertWhen && !failWhen) return { is: "undecided", hasLines: true };
    if (this.#isHeld(node, check) && !isPaused && !alertWhen && !failWhen) {
      return kind === "check" ? { is: "undecided", isSilenced: true } : UNDECIDED;
    }
    if (!mayBegin || isPaused || this.#isHeld(node, check)) return UNDECIDED;
    if (kind === "brake" && last.held !== "max_repairs") return UNDECIDED;
    const isAcknowledged = this.#holds.values().some((it) =>
      it.check === check && it.acknowledged.has(node)
    );
    const joinsQuietly = kind === "check" && alertAfter === 1;
    const flapsAtLevel = kind === "check" && series[level as 1 | 2].flaps;
    return {
      is: "due",
      level,
      isAcknowledged,
      joinsQuietly,
      flaps: flapsAtLevel,
      words: last.words,
    };
  }

  #judgeMember(kind: string, node: string, { state, sinceMs, drain }: Member): Verdict {
    if (kind === "member_drained") {
      if (!drain?.hasFailed) return PASSED;
      return this.#isHeld(node, undefined) ? UNDECIDED : { is: "due", level: 2 };
    }
    if (state === "alive") return PASSED;
    if (kind === "member_failed" && state === "left") return { is: "undecided", mayEnd: true };
    if (kind !== `member_${state}`) return UNDECIDED;
    if (state === "left" && this.#schedules.size === 0) return ENDED;
    const isEarly = state === "left" && this.nowMs - sinceMs < this.#story.leftAfterMs;
    return isEarly || this.#isHeld(node, undefined) ? UNDECIDED : { is: "due", level: 2 };
  }

  /** A repair has happened, so it waits for the end of a hold also if its check is removed meanwhile. */
  #judgeRepair(receiver: Receiver, node: string, check: string): Verdict {
    if (receiver.level === 2 || scheduleOf(check) === JOB) return ENDED;
    const isHeld = this.#covering(node, check, HOLDS_ALERTS) ||
      this.#members.get(node)!.drain?.isChanging;
    if (this.#matches(check) && isHeld) return UNDECIDED;
    if (this.#selects(check)) return { is: "due", level: 1 };
    return { is: "over", how: "removed", isSelected: this.#matches(check) };
  }

  #matches(check: string): boolean {
    const [schedule, name = ""] = check.split("/");
    return schedule === (this.match.schedule ?? schedule) &&
      name.startsWith(this.match.check?.replace("*", "") ?? "");
  }

  /** An alert about a member is selected if one of its schedules is. */
  #selects(check: string | undefined): boolean {
    const selected = [...this.#schedules]
      .flatMap(([schedule, { checks }]) => checks.map((name) => `${schedule}/${name}`))
      .filter((each) => this.#matches(each));
    if (check !== undefined) return selected.includes(check);
    return selected.length > 0 || Object.keys(this.match).length === 0;
  }

  /** Applies `-alert-when` and `-fail-when` to the members on which a check is as bad as a level. */
  #count(
    check: string,
    level: 1 | 2,
    withLeft = false,
  ): Record<"staysOpen" | "mayBegin" | "failsInStatus", boolean> {
    const schedule = scheduleOf(check);
    const { alertAfter, alertWhen, failWhen } = this.#schedules.get(schedule)!;
    const sums = { targeted: 0, found: 0, due: 0, total: 0, failing: 0, lasting: 0 };
    for (const [node, member] of this.#members) {
      const weight = node === CROWD ? this.#story.crowd : 1;
      const add = (sum: keyof typeof sums, counts: unknown) => {
        if (counts) sums[sum] += weight;
      };
      const state = member.checks.get(check);
      const isAccepted = this.#isAccepted(node, check) && Boolean(state?.last.level);
      const isBad = !isAccepted && state?.last.level;
      const isLucky = withLeft && member.state === "alive" && this.#awaitsSecondPass(node, check);
      const fails = isLucky || (isBad && (isBad >= level || state!.series[level].flaps));
      const lasts = !isAccepted && state && findLevel(state, alertAfter) >= level;
      const isCounted = member.state !== "left" || (withLeft && (fails || lasts));
      add("targeted", isCounted);
      add("found", isCounted && (fails || lasts));
      add("due", isCounted && lasts && !this.#isHeld(node, check));
      // For `-fail-when`, a member in maintenance counts with its last result, also while it is down.
      const isExpected = this.#isInMaintenance(node);
      if (!isCounted && !isExpected) continue;
      add("total", !isAccepted && (member.state === "alive" || isExpected || isBad));
      add("failing", fails);
      add("lasting", fails && lasts);
    }
    const reaches = (amount: string | undefined, members: number, of: number) => {
      if (amount === undefined) return true;
      const wanted = amount.endsWith("%") ? Math.ceil(of * parseInt(amount) / 100) : Number(amount);
      return members >= Math.min(wanted, of);
    };
    const { targeted, found, due, total, failing, lasting } = sums;
    return {
      failsInStatus: reaches(failWhen, failing, total),
      staysOpen: reaches(alertWhen, found, targeted) && reaches(failWhen, failing, total),
      mayBegin: reaches(alertWhen, due, targeted) && reaches(failWhen, lasting, total),
    };
  }

  #addRun(run: TimedFact & { type: "run" }): void {
    const { node, schedule, outcomes, atMs, slowMs = 0 } = run;
    const member = this.#members.get(node)!;
    const version = this.#schedules.get(schedule);
    if (version === undefined) return;
    // A slow run may have begun with the version before, or under a hold.
    const startMs = atMs - slowMs + 1;
    if (startMs >= version.sinceMs && !run.isOutdated) member.current.add(schedule);
    for (const [check, state] of member.checks) {
      const [of, name] = check.split("/");
      if (of !== schedule) continue;
      if (!version.checks.includes(name!)) member.checks.delete(check);
      if (state.hasUnpublishedRepair) state.isRepaired = true;
    }
    for (const [name, found] of Object.entries(outcomes)) {
      const check = `${schedule}/${name}`;
      for (const { sinceMs, awaited } of member.rechecks) {
        if (startMs >= sinceMs) awaited.delete(check);
      }
      const before = member.checks.get(check);
      const sinceMs = before?.last.level ? before.sinceMs : run.startMs;
      const hasNewLines = before && isLog(this.#story, `check ${check}`) &&
        findLevel(before, version.alertAfter) > 0 && run.startMs - sinceMs < LINES_MIN_MS;
      if (hasNewLines && found.level === 0) continue;
      // Planned work is no failure, unless it has failed before.
      const last: Outcome = found.isDue && !before?.last.level ? { level: 0 } : found;
      const {
        series = { 1: new Series(), 2: new Series() },
        isRepaired = false,
        content = new Content(),
      } = before ?? {};
      if (last.content !== undefined) {
        content.add(last.content, version.alertAfter, this.#isInMaintenance(node));
      }
      const followsGap = run.startMs - (before?.runMs ?? Infinity) > findLongGapMs(version);
      for (const level of [1, 2] as const) {
        if (followsGap) series[level].forgetChanges();
        if (!isLog(this.#story, `check ${check}`)) series[level].add(last.level >= level);
        else series[level].addLines(last.level > 0, version.isDefault ? version.alertAfter : 1);
      }
      series[1].flaps ||= series[2].flaps;
      member.checks.set(check, {
        last,
        sinceMs,
        firstPassMs: last.level === 0 && before?.last.level ? run.startMs : undefined,
        improvedMs: last.level < 2 && (before?.last.level ?? 2) === 2 ? run.startMs : undefined,
        runMs: run.startMs,
        hasHeldLines: last.level > 0 && isLog(this.#story, `check ${check}`) &&
          this.#isHeld(node, check),
        series,
        content,
        isRepaired: last.held === "back_off" || (isRepaired && last.held !== "max_repairs"),
      });
    }
  }

  #define(name: string, version: Version | undefined): void {
    const isPaused = this.#schedules.get(name)?.isPaused ?? false;
    if (version === undefined) this.#schedules.delete(name);
    else this.#schedules.set(name, { ...version, isPaused, sinceMs: this.nowMs });
    for (const { current, checks, state } of this.#members.values()) {
      current.delete(name);
      if (version !== undefined || state !== "alive") continue;
      for (const check of checks.keys()) if (scheduleOf(check) === name) checks.delete(check);
    }
    if (version !== undefined) return;
    // An acknowledgement ends with its alert.
    for (const { check, acknowledged } of this.#holds.values()) {
      if (check !== undefined && scheduleOf(check) === name) acknowledged.clear();
    }
  }

  #addHold(id: number, silence: Silence): void {
    const acknowledged = new Map<string, Level>();
    for (const [node, { checks }] of silence.kind === "ack" ? this.#members : []) {
      const state = checks.get(silence.check!);
      if (state === undefined || node !== (silence.node ?? node)) continue;
      const flapsAt = state.series[2].flaps ? 2 : state.series[1].flaps ? 1 : 0;
      const worst = this.#findWorstShown(silence.check!) || 1;
      const last = this.#isAccepted(node, silence.check!) ? 0 : state.last.level;
      const level = Math.min(Math.max(last, flapsAt), worst) as Level;
      if (level > 0) acknowledged.set(node, level);
    }
    this.#holds.set(id, { ...silence, acknowledged });
  }

  /** Only what still fails in the run after a hold alerts. */
  #endHold(id: number): void {
    const hold = this.#holds.get(id);
    this.#holds.delete(id);
    if (hold !== undefined && HOLDS_ALERTS.includes(hold.kind)) this.#recheck(hold);
  }

  #recheck(scope: Scope): void {
    const runs = (schedule: string) => schedule !== JOB && !this.#schedules.get(schedule)?.isPaused;
    for (const [node, { checks, rechecks, state }] of this.#members) {
      if (state !== "alive") continue;
      const covered = [...checks.keys()].filter((check) => covers(scope, node, check));
      const schedules = covered.map(scheduleOf).filter(runs);
      const awaited = checks.keys().filter((check) => schedules.includes(scheduleOf(check)));
      rechecks.push({ scope, sinceMs: this.nowMs, awaited: new Set(awaited) });
    }
  }

  #isHeld(node: string, check: string | undefined): boolean {
    const { rechecks, checks, drain } = this.#members.get(node)!;
    if (this.#covering(node, check, HOLDS_ALERTS)) return true;
    if (check === undefined) return false;
    const recent = rechecks.filter(({ sinceMs }) => this.nowMs - sinceMs < RECHECK_MS);
    const isRechecked = recent.some(({ scope, awaited }) =>
      covers(scope, node, check) && !awaited.isDisjointFrom(checks)
    );
    // The alert of a member that stays drained stands for the checks of its job.
    return isRechecked ||
      (drain !== undefined && (drain.isChanging || (drain.hasFailed && scheduleOf(check) === JOB)));
  }

  #isInMaintenance(node: string): boolean {
    return this.#covering(node, undefined, ["maintenance start"]);
  }

  #isAccepted(node: string, check: string): boolean {
    return this.#covering(node, check, ["accept"]) ||
      (this.#members.get(node)?.accepted?.includes(check) ?? false);
  }

  #covering(node: string, check: string | undefined, kinds: readonly string[]): boolean {
    return this.#holds.values().some((it) => kinds.includes(it.kind) && covers(it, node, check));
  }
}

const HOLDS_ALERTS = ["maintenance start", "silence add", "silence add -hold alerts", "accept"];

type Scope = Pick<Silence, "node" | "check">;

function covers(silence: Scope, node: string, check: string | undefined): boolean {
  return node === (silence.node ?? node) && check === (silence.check ?? check);
}

/** The worst level at which a check flaps, or that it has had in `alertAfter` runs in a row. */
function findLevel({ series }: CheckState, alertAfter: number): Level {
  return ([2, 1] as const).find((it) => series[it].flaps || series[it].runs >= alertAfter) ?? 0;
}

function findLongGapMs({ everyMs }: Version): number {
  const { intervals, ms, timeoutMs } = LONG_GAP;
  return Math.max(Math.min(intervals * everyMs, ms), 2 * everyMs + timeoutMs);
}

function scheduleOf(check: string): string {
  return check.split("/")[0]!;
}
