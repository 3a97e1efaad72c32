/**
 * Runs a member's checks for one deployment: for the baseline, and then in _inspections_, which find the
 * checks that fail because of the deployment. These runs repair nothing.
 * @module
 */
import { truncateUtf8 } from "../../../base/utf8.ts";
import { type Check, type CheckResult, isAtMostWarning, isSuccess } from "../../../model/check.ts";
import { findWaiting } from "../../../model/change_groups.ts";
import { findCode } from "../../../model/outcome_code.ts";
import { matchesTarget } from "../../../model/target.ts";
import { findDeployment, type Schedule } from "../../schedules/catalog.ts";
import type { ProbedChecks } from "../../schedules/probe_run.ts";
import { hashCheck } from "../../schedules/repair_log.ts";
import { runsAtOnce } from "../../schedules/timing.ts";
import { type Deployment, findStepIndex, hasChanges, isIgnored, isOutside } from "../record.ts";
import type { NewFailure, OldFailure, ReportQuery, Sighting } from "../report.ts";
import { selectJudged } from "./baseline.ts";
import { Baselines, CONFIRM_MS } from "./baselines.ts";
import { type DeploymentHost, sleep } from "./host.ts";
import type { RecentRuns } from "./recent_runs.ts";
import { readPublicReason } from "../../../model/private_span.ts";
import { StatusFeed } from "./status_feed.ts";
import type { FailureEvidence } from "../cause.ts";
import { FailureStreaks, LASTING_MS } from "./streaks.ts";
import { selectOpen } from "../open_failure.ts";
import { checkType } from "../../../checks/registry.ts";
import { findRepair, hasOwnAction } from "../../../checks/repairs/traits.ts";
import { wantsRunningService } from "../../../checks/repairs/restarts.ts";

/** An inspection ends after this many runs, even if its checks keep changing. */
const RUNS_MAX = LASTING_MS / CONFIRM_MS + 4;
/** A report has this many failures of each schedule. Those that are certain to count come first. */
const FAILURES_MAX = 20;
const REASON_BYTES = 2_048;

/** What an inspection has found in one schedule. */
export interface InspectionFindings {
  readonly failures: readonly NewFailure[];
  readonly warnings: readonly NewFailure[];
}

/** A result to judge. `details` replaces its reason. `isRejected`: the member has not kept this change. */
type JudgedResult = Pick<CheckResult, "check" | "outcome"> & {
  readonly details?: string;
  readonly evidence?: FailureEvidence;
  readonly isRejected?: boolean | undefined;
};

/** The baseline and the inspections of one deployment on this member. */
export class Inspector {
  readonly #deployment: Deployment;
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #hasLeftNothing: (schedule: string, check: string) => boolean;
  readonly baselines: Baselines;
  /** The failures in scheduled runs whose checks have since passed an inspection. */
  readonly #recovered = new WeakSet<CheckResult>();
  readonly #streaks = new Map<string, FailureStreaks>();
  readonly #feeds = new Map<string, StatusFeed>();
  /** The warnings that a second run has confirmed, as `SCHEDULE/CHECK`. */
  readonly #warned = new Set<string>();

  /** `hasLeftNothing` is as in `Watch`. Raises `StoreError`. */
  constructor(
    deployment: Deployment,
    host: DeploymentHost,
    runs: RecentRuns,
    hasLeftNothing: (schedule: string, check: string) => boolean,
  ) {
    this.#hasLeftNothing = hasLeftNothing;
    this.#deployment = deployment;
    this.#host = host;
    this.#runs = runs;
    this.baselines = new Baselines(deployment, host, runs);
  }

  /** Takes or refreshes the baseline, and stores it. The client asks for that just before each change. */
  async prepare(query: ReportQuery): Promise<void> {
    const schedules = this.#listSchedules(query.isChanged)
      .filter(({ name, isStaged }) => !isStaged || findStepIndex(this.#deployment, name) < 0);
    for (const { name } of schedules) this.#feed(name);
    await Promise.all(schedules.map((it) => this.baselines.prepare(it, query)));
    await this.baselines.store();
  }

  /** The schedules that an inspection covers. */
  listInspected({ isChanged, schedule: only, runsOnce }: ReportQuery): Schedule[] {
    const known = this.#listSchedules(isChanged)
      .filter((schedule) => this.baselines.has(schedule.name) || this.isStaged(schedule));
    if (runsOnce) {
      const inFile = known.filter(({ name }) => findStepIndex(this.#deployment, name) >= 0);
      return inFile.filter((schedule) => !this.isStaged(schedule));
    }
    return [...known, ...this.listWithOldSecret()].filter(({ name }) => name === (only ?? name));
  }

  /**
   * The schedules that an abandoned deployment leaves with the old value of a secret, on a member that has missed its
   * start. They have no baseline, so each lasting failure of a check of other hosts counts.
   */
  listWithOldSecret(): Schedule[] {
    const { store, schedules } = this.#host;
    const { id, steps, state } = this.#record;
    if (state !== "running" || store.isLive(id)) return [];
    const sent = new Set(steps.flatMap(({ secrets, stages }) => stages ? secrets : []));
    return steps.filter(({ secrets }) => secrets.some((name) => sent.has(name)))
      .flatMap(({ schedule }) => schedules.findActive(schedule) ?? [])
      .filter(({ definition, control }) => runsAtOnce(definition) && !control.paused)
      .filter((schedule) => !this.baselines.has(schedule.name) && !this.isStaged(schedule));
  }

  /** Whether this member runs a version of this deployment. */
  isStaged(schedule: Schedule): boolean {
    return findDeployment(schedule) === this.#deployment.id;
  }

  /** Whether a check did not pass in the baseline, and the deployment has left it as it was. */
  hasFailedBefore(schedule: Schedule, check: string): boolean {
    return !!this.baselines.get(schedule.name)?.failing.includes(check) &&
      this.#compare(schedule, check) === "same";
  }

  /** Whether an old failure shows that this member is broken, rather than that it is still being set up. */
  isBrokenBy({ schedule: name, check }: OldFailure): boolean {
    const { catalog, schedules, isAccepted } = this.#host;
    if (isAccepted(name, check)) return false;
    const { last } = this.#runs.of(name);
    const isSynced = !last?.held.some(({ why }) => why === "not_synced");
    const hasRun = last !== undefined && !last.provisional && isSynced;
    return hasRun || !schedules.isNew(catalog.get(name)!, check);
  }

  /**
   * Whether a check may fail after its schedule has repaired: it is ignored, or has failed all along. A member
   * that an earlier failure has drained returns only with the failures that it had in service.
   */
  tolerates(schedule: Schedule, check: string): boolean {
    const { name } = schedule;
    const isOut = this.#host.drains.of(this.#host.members.self)?.failure !== undefined;
    if (isOut && !this.#runs.of(name).servedWith.has(check)) return false;
    if (isIgnored(this.#deployment, name, check)) return true;
    const step = this.#record.steps.find((it) => it.schedule === name);
    const oldFailures = this.baselines.get(name)?.lasting ?? step?.oldFailures ?? [];
    return oldFailures.includes(check) && this.#compare(schedule, check) === "same";
  }

  /**
   * The failures that count. If the schedule `hasRepaired`, a check that had only drifted is no longer
   * exempt.
   */
  judge(
    schedule: Schedule,
    results: readonly JudgedResult[],
    { hasRepaired }: { readonly hasRepaired: boolean },
  ): NewFailure[] {
    const { name } = schedule;
    const { failing = [], lasting = [], flaky = [], fixed = [], isLate } =
      this.baselines.get(name) ?? {};
    const failed = results.filter(({ outcome }) => !isAtMostWarning(outcome));
    // A failed repair of old drift must not keep back the change of another schedule.
    const isBystander = !this.isStaged(schedule) && hasChanges(this.#deployment);
    const exempt = hasRepaired && !isBystander ? lasting : failing;
    if (failed.length === 0) return [];
    const { checks } = schedule.definition;
    const services = checks.filter(wantsRunningService).map((check) => check.name);
    const ofServices = findWaiting(checks, services);
    const due = failed.filter((it) => this.#isCleanUp(schedule, it) || awaitsCron(schedule, it))
      .map((it) => it.check);
    const behindDue = findWaiting(checks, due);
    const found = failed.flatMap(
      ({ check, outcome, details = outcome.reason ?? "", evidence, isRejected }): NewFailure[] => {
        if (isIgnored(this.#deployment, name, check) && !isRejected) return [];
        if (this.#host.isAccepted(name, check)) return [];
        if (due.includes(check)) return [];
        if (outcome.status === "skipped" && behindDue.has(check)) return [];
        const change = this.#compare(schedule, check);
        // The baseline of a retry has the damage of the try before it, and a late one that of the earlier steps.
        const isOpen = this.#isOpen(name, check) ||
          (!!isLate && this.isStaged(schedule) && ofServices.has(check));
        // A fix must last.
        const hasRelapsed = hasRepaired && fixed.some((each) => each.check === check);
        // A check is skipped because another one fails, and that one decides.
        const isOld = outcome.status === "skipped" ||
          (!isOpen && !hasRelapsed && exempt.includes(check));
        if (change === "same" && isOld) return [];
        return [{
          schedule: name,
          check,
          reason: truncateUtf8(details, REASON_BYTES).text,
          summary: truncateUtf8(readPublicReason(outcome), REASON_BYTES).text,
          ...evidence,
          isNew: change === "added" || (!isOpen && failing.includes(check)),
          isFlaky: !isOpen && (hasRelapsed || flaky.includes(check)),
          hasRepair: checks.some((it) => it.name === check && it.action !== undefined),
          isOfOwnService: ofServices.has(check),
          ...findCode(outcome, "server_error") && { isServerError: true },
        }];
      },
    );
    const rankUncertainty = ({ isNew, isFlaky }: NewFailure) => 2 * Number(isNew) + Number(isFlaky);
    if (found.length > FAILURES_MAX) found.sort((a, b) => rankUncertainty(a) - rankUncertainty(b));
    return found.slice(0, FAILURES_MAX);
  }

  /** The checks that the watch lets need their actions again: the new clean-ups, and those that did so before. */
  listCleanUps(schedule: Schedule): string[] | undefined {
    const { failedAtMs } = this.#runs.of(schedule.name);
    const isRegular = (check: string) =>
      failedAtMs.has(check) && !this.#isInVain(schedule, check) &&
      this.#compare(schedule, check) === "same";
    const names = schedule.definition.checks.filter((it) => hasOwnAction(it) && !findRepair(it))
      .map(({ name }) => name).filter((it) => isRegular(it) || this.#isNewCleanUp(schedule, it));
    return names.length > 0 ? names : undefined;
  }

  /** Finds the steady checks that fail in a single run, and that the baseline does not exempt. */
  async runOnce(schedule: Schedule, query: ReportQuery): Promise<InspectionFindings> {
    const { checks } = this.#selectChecks(schedule, query);
    const { results } = await this.#host.schedules.probe(schedule, checks);
    const found = this.judge(schedule, results, { hasRepaired: false });
    return { failures: found.filter(({ isFlaky }) => !isFlaky), warnings: [] };
  }

  /** Runs the checks of other hosts once. Unlike an inspection, it leaves no trace in later judgements. */
  async sight(schedule: Schedule): Promise<Sighting> {
    const checks = selectJudged(schedule, { isWhole: false, withWarnings: false });
    const probed = await this.#probe(schedule, checks, false);
    const results = probed.results.filter((result) => !isUnaudited(result));
    const found = this.judge(schedule, results, { hasRepaired: false });
    return {
      schedule: schedule.name,
      failures: found.filter(({ isNew }) => !isNew),
      passing: results.filter(({ outcome }) => isAtMostWarning(outcome)).map(({ check }) => check),
    };
  }

  /** Finds the checks that fail or warn now and after a pause, and that the baseline does not exempt. */
  async inspect(schedule: Schedule, query: ReportQuery): Promise<InspectionFindings> {
    const { name } = schedule;
    const hasRepaired = this.isStaged(schedule);
    const { checks, counting } = this.#selectChecks(schedule, query);
    const failures = new Map<string, number>();
    const streaks = this.#streaks.get(name) ?? new FailureStreaks();
    this.#streaks.set(name, streaks);
    const runsMin = hasRepaired && this.#takeRetried(name, streaks).length > 0 ? 2 : 1;
    let warnedBefore: readonly string[] = [];
    // Each run has all checks, since one that recovers lets its dependents run for the first time.
    for (let run = 1;; run++) {
      const probed = await this.#probe(schedule, checks, query.isChanged);
      const results = probed.results.filter((result) =>
        counting.has(result.check) && (query.isChanged || !isUnaudited(result))
      );
      const found = this.judge(schedule, results, { hasRepaired });
      const before = new Map(failures);
      failures.clear();
      for (const { check } of found) failures.set(check, (before.get(check) ?? 0) + 1);
      const failedLast = this.#trackLastFailures(schedule, results);
      const retried = hasRepaired ? listLongRetried(checks, [...failedLast, ...results]) : [];
      streaks.note(results, found, this.#host.clock.nowMs());
      const confirmed = found.map((each) => ({ ...each, isLasting: streaks.isLasting(each.check) }))
        .filter((each) => {
          if (this.#mayFailByChance(schedule, each)) return each.isLasting;
          return failures.get(each.check)! >= 2 || retried.includes(each.check);
        });
      // If someone else has replaced the version, the baseline does not apply.
      const isReplaced = this.#host.catalog.get(name)?.entry !== schedule.entry && !hasRepaired;
      if (isReplaced || this.#host.schedules.isStopping) return { failures: [], warnings: [] };
      this.baselines.notePasses(name, probed.results);
      this.baselines.noteFixed(schedule, results);
      const warning = this.#findWarnings(schedule, probed.results);
      const warnings = warning.filter(({ check, isNew }) =>
        isNew || warnedBefore.includes(check) || this.#warned.has(`${name}/${check}`)
      );
      warnedBefore = warning.map(({ check }) => check);
      // Neither a warning nor a flaky check must delay a rollback, so they count only while nothing fails.
      const hasSteadyFailure = confirmed.some(({ check, isNew }) =>
        !isNew && !this.#isOpen(name, check)
      );
      const awaited = found.filter((it) =>
        !hasSteadyFailure || !this.#mayFailByChance(schedule, it)
      );
      const isCertain = found.length > 0
        ? awaited.every(({ check }) => confirmed.some((each) => each.check === check))
        : warning.length === warnings.length && !streaks.hasNewHiccup && run >= runsMin;
      if (isCertain || run >= RUNS_MAX) {
        for (const { check } of warnings) this.#warned.add(`${name}/${check}`);
        this.#feed(name).show(schedule, probed, [...confirmed, ...warnings].map((it) => it.check));
        const intermittent = this.#findIntermittent(schedule, streaks);
        return { failures: confirmed, warnings: [...intermittent, ...warnings] };
      }
      await sleep(this.#host, CONFIRM_MS);
    }
  }

  /** A member that is broken and still waits for its fix must not delay that with the retries of its checks. */
  #probe(schedule: Schedule, checks: readonly Check[], isChanged: boolean): Promise<ProbedChecks> {
    const awaitsFix = !isChanged && !!this.baselines.get(schedule.name)?.lasting.length;
    return this.#host.schedules.probe(schedule, checks, awaitsFix ? { isFresh: true } : undefined);
  }

  /** The record as it is now. */
  get #record(): Deployment {
    return this.#host.store.get(this.#deployment.id) ?? this.#deployment;
  }

  /** Whether a result only says that a new clean-up needs its action again. */
  #isCleanUp(schedule: Schedule, { check, outcome, evidence }: JudgedResult): boolean {
    return outcome.status === "fail" && evidence?.error === undefined &&
      this.#isNewCleanUp(schedule, check);
  }

  /** Whether the action of a new check has helped, and starts nothing that could have died. */
  #isNewCleanUp(schedule: Schedule, check: string): boolean {
    return !this.#isInVain(schedule, check) && this.#hasLeftNothing(schedule.name, check) &&
      this.#compare(schedule, check) === "added";
  }

  #isInVain({ name }: Schedule, check: string): boolean {
    const repair = this.#runs.of(name).repairs.get(check);
    return repair?.action !== undefined && !isSuccess(repair.outcome);
  }

  /** Whether the record says that the deployment has broken a check on this member. */
  #isOpen(schedule: string, check: string): boolean {
    const { self } = this.#host.members;
    return selectOpen(this.#record, { schedule, check }).some((it) => it.nodes.includes(self));
  }

  /**
   * Whether a failure counts only if it lasts: its check is flaky, belongs to another schedule, or may reach a member
   * that was broken before.
   */
  #mayFailByChance({ name, definition }: Schedule, failure: NewFailure): boolean {
    const { check, isFlaky, isOfOwnService } = failure;
    if (isFlaky) return true;
    // After a boot, a service may still be starting.
    if (this.listWithOldSecret().some((each) => each.name === name)) return true;
    if (this.#isOpen(name, check)) return false;
    if (this.#record.judgesAll && isOutside(this.#record, name)) return true;
    if (!this.#record.hasOutage || isOfOwnService) return false;
    const { type } = definition.checks.find((each) => each.name === check)!;
    return checkType(type)?.seesOtherHosts === true;
  }

  /**
   * The steady checks that scheduled runs have retried since the last inspection. That proves nothing, since another
   * member may have been restarting, but a single pass is then too little.
   */
  #takeRetried(schedule: string, streaks: FailureStreaks): string[] {
    const { retried } = this.#runs.of(schedule);
    const { flaky = [] } = this.baselines.get(schedule) ?? {};
    const taken = [...retried];
    retried.clear();
    return taken.filter((check) => !flaky.includes(check) && !streaks.isIntermittent(check));
  }

  /** The checks that were steady before, and now fail and pass in turns. */
  #findIntermittent(schedule: Schedule, streaks: FailureStreaks): NewFailure[] {
    const outcome = {
      status: "fail",
      reason: "it fails now and then, and passes on a retry",
    } as const;
    const results = schedule.definition.checks
      .filter(({ name }) => streaks.isIntermittent(name) && !this.#isOpen(schedule.name, name))
      .map(({ name: check }) => ({ check, outcome }));
    return this.judge(schedule, results, { hasRepaired: false }).filter((it) => !it.isFlaky);
  }

  /**
   * The checks of an inspection, and those whose failures are `counting`. An error of a check with
   * `severity: warning` counts only against the step of its own schedule.
   */
  #selectChecks(
    schedule: Schedule,
    query: ReportQuery,
  ): { checks: Check[]; counting: Set<string> } {
    const baseline = this.baselines.get(schedule.name);
    const { turn } = this.#record;
    const isOnTrial = schedule.isStaged && findStepIndex(this.#deployment, schedule.name) >= turn;
    const checks = selectJudged(schedule, {
      isWhole: query.isChanged && baseline?.isWhole !== false,
      withWarnings: isOnTrial || (query.withWarnings && baseline?.withWarnings),
    });
    const counting = checks.filter(({ severity }) => isOnTrial || severity !== "warning")
      .filter((check) => !this.#onlyWarns(schedule, check));
    return { checks, counting: new Set(counting.map(({ name }) => name)) };
  }

  #findWarnings(schedule: Schedule, results: readonly CheckResult[]): NewFailure[] {
    const { name } = schedule;
    // An adopted stage has no baseline. The client then knows the old warnings from other members.
    const { warned, failing } = this.baselines.get(name) ?? { warned: [], failing: [] };
    const old = new Set([...warned ?? [], ...failing]);
    return results.values().flatMap(({ check, outcome }) => {
      const isLost = outcome.status === "skipped" && outcome.planned &&
        this.#hasVerified(schedule, check);
      const isCleanUp = this.#isCleanUp(schedule, { check, outcome });
      const isWarning = outcome.status === "warning" || (outcome.status === "fail" &&
        schedule.definition.checks.some((it) =>
          it.name === check && this.#onlyWarns(schedule, it)
        ));
      if ((!isWarning && !isLost && !isCleanUp) || old.has(check)) return [];
      if (isIgnored(this.#deployment, name, check) || this.#host.isAccepted(name, check)) return [];
      const isNew = this.#compare(schedule, check) === "added";
      const prefix = isLost
        ? "it no longer runs: "
        : isCleanUp
        ? "it needs its action again: "
        : "";
      const text = `${prefix}${outcome.reason}`;
      const reason = truncateUtf8(text, REASON_BYTES).text;
      return warned || isNew ? [{ schedule: name, check, reason, isNew }] : [];
    }).take(FAILURES_MAX).toArray();
  }

  /** Whether a check of another schedule may fail because of any program, as `load` does. */
  #onlyWarns({ name }: Schedule, { type }: Check): boolean {
    return !!checkType(type)?.seesNeighbours && isOutside(this.#deployment, name);
  }

  /** Whether an unchanged check ran in the baseline. One with an action may stop applying when its work is done. */
  #hasVerified(schedule: Schedule, name: string): boolean {
    const { skipped } = this.baselines.get(schedule.name) ?? {};
    if (skipped === undefined || skipped.includes(name)) return false;
    const { action, severity } = schedule.definition.checks.find((it) => it.name === name)!;
    return action === undefined && severity !== "warning" &&
      this.#compare(schedule, name) === "same";
  }

  #feed(name: string): StatusFeed {
    const feed = this.#feeds.get(name) ?? new StatusFeed(name, this.#host, this.#runs);
    this.#feeds.set(name, feed);
    return feed;
  }

  /** Notes which failures of this version's last scheduled run have recovered, and returns the others. */
  #trackLastFailures({ name, version }: Schedule, probed: readonly CheckResult[]): CheckResult[] {
    const { last } = this.#runs.of(name);
    if (last?.version.hash !== version.hash) return [];
    const passed = new Set(
      probed.filter((it) => isAtMostWarning(it.outcome)).map((it) => it.check),
    );
    for (const result of last.results) if (passed.has(result.check)) this.#recovered.add(result);
    return last.results.filter((result) => !this.#recovered.has(result));
  }

  #listSchedules(isChanged: boolean): Schedule[] {
    const { catalog, schedules, members } = this.#host;
    const { steps, observers } = this.#deployment;
    // A job or a cron schedule has stages only with `-batch-size`.
    const all = catalog.all().filter((it) => runsAtOnce(it.definition) || this.isStaged(it));
    const removed = new Set(steps.filter(({ to }) => to === undefined).map((it) => it.schedule));
    const observed = new Set(
      observers.filter(({ nodes }) => nodes.includes(members.self)).map((it) => it.schedule),
    );
    return all.filter(({ name, control }) =>
      schedules.findActive(name) && !control.paused && !removed.has(name) &&
      (isChanged || observed.has(name))
    );
  }

  /** How the deployment has changed a check for this member. */
  #compare(schedule: Schedule, check: string): "same" | "changed" | "added" {
    if (!this.isStaged(schedule)) return "same";
    const { definition, versions: { present } } = schedule;
    const wasTargeted = present && matchesTarget(present.target, this.#host.members.asTarget());
    const [old, now] = [present, definition].map((it) => it?.checks.find((c) => c.name === check));
    if (!wasTargeted || old === undefined) return "added";
    return now && hashCheck(old) !== hashCheck(now) ? "changed" : "same";
  }
}

/** Whether a result only says that a repair is due in the stage of a cron schedule, which runs no actions. */
function awaitsCron({ isStaged, definition }: Schedule, { check, outcome }: JudgedResult): boolean {
  return isStaged && definition.timing.type === "cron" && outcome.status === "fail" &&
    definition.checks.some(({ name, action }) => name === check && action !== undefined);
}

/** Whether a check did not run, because the audit log is full. On an unchanged member, no change has caused that. */
function isUnaudited({ outcome }: CheckResult): boolean {
  return outcome.status === "error" && findCode(outcome, "unaudited") !== undefined;
}

/**
 * The checks whose own attempts, in all these results together, have outlasted the pause. Another run would
 * only prolong an outage.
 */
function listLongRetried(checks: readonly Check[], results: readonly CheckResult[]): string[] {
  const totalsMs = new Map<string, number>();
  for (const { check, durationMs } of results) {
    totalsMs.set(check, (totalsMs.get(check) ?? 0) + durationMs);
  }
  return checks.filter(({ retry }) => retry && retry.attempts > 1).map(({ name }) => name)
    .filter((name) => (totalsMs.get(name) ?? 0) >= CONFIRM_MS);
}
