/**
 * Remembers whether this member is healthy, and which checks are new to it. Being healthy is not the same as
 * being in the desired state.
 *
 * A failure is _exempt_ if it does not count against the member's health:
 * - A check that is new here is exempt while it waits for its repair or is being repaired.
 * - A file that a service subscribes to is exempt, because the service has its own check.
 * - An accepted failure is always exempt.
 *
 * The first two apply only to a member that has been healthy, so a fresh host has no such exemptions. The health
 * endpoints and the drains all call `healthProblem` with these exemptions.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Decoded,
  encodeMessage,
  list,
  optional,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { findWaiting } from "../../model/change_groups.ts";
import {
  type Check,
  type CheckResult,
  isAtMostWarning,
  isSettled,
  isSuccess,
} from "../../model/check.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import { healthProblem } from "../../model/views/schedule_model.ts";
import type { Schedule } from "./catalog.ts";
import { hashCheck } from "./repair_log.ts";
import type { JointResults } from "./run_progress.ts";

/** The number of hex digits of a hash that are stored. */
const HASH_LENGTH = 12;

const CHECK_NAME = text({ max: CHECK_NAME_MAX_BYTES });
const HASH = text({ max: HASH_LENGTH });

/** A check as it was when it was decided. */
type CheckForm = Decoded<typeof CHECK_FORM>;
const CHECK_FORM = row({
  check: CHECK_NAME,
  /** The hash of the check's definition. */
  hash: HASH,
  /** The hash of its fields with this member's variables and secrets. Absent in older records. */
  fingerprint: optional(HASH),
});

const FORMS = list(CHECK_FORM);

/** What a member remembers of one schedule. */
const SERVING_RECORD = row({
  wasEverHealthy: boolean,
  isHealthy: boolean,
  /** The checks that have passed here, each as it was when it last passed. */
  passed: FORMS,
  exempt: list(CHECK_NAME),
  /** The checks without a repair that have failed since, and were not waiting for a change. */
  failed: optional(FORMS),
});

/** A `SERVING_RECORD` in a form for fast lookups. */
class ServingState {
  wasEverHealthy = false;
  isHealthy = false;
  exempt = new Set<string>();
  readonly passed = new Map<string, CheckForm>();
  readonly failed = new Map<string, CheckForm>();
  /** By check: its fingerprint in the newest run. */
  readonly fingerprints = new Map<string, string>();
  isStored = true;
}

/**
 * Filters out the results of the files that services subscribe to, and of the checks skipped because of them.
 */
export function withoutFollowed(
  results: readonly CheckResult[],
  checks: readonly Check[],
): CheckResult[] {
  const subscribed = checks.flatMap(({ name, isFollowed }) => isFollowed ? name : []);
  const behind = findWaiting(checks, subscribed);
  return results.filter(({ check, outcome }) =>
    !subscribed.includes(check) && !(outcome.status === "skipped" && behind.has(check))
  );
}

/** Filters out the failures that a deployment tolerates, and the checks skipped because of them. */
export function withoutTolerated(
  results: readonly CheckResult[],
  checks: readonly Check[],
  isTolerated: (check: string) => boolean,
): CheckResult[] {
  const failed = results.filter(({ outcome }) => !isSuccess(outcome)).map(({ check }) => check);
  const tolerated = new Set(failed.filter(isTolerated));
  const behind = findWaiting(checks, tolerated, { inGroups: false });
  return results.filter(({ check, outcome }) =>
    !tolerated.has(check) && !(outcome.status === "skipped" && behind.has(check))
  );
}

/** The health and the known checks of one node, for each schedule. */
export class ServingMemory {
  readonly #records: Records;
  readonly #isAccepted: (schedule: string, check: string) => boolean;
  readonly #states = new Map<string, ServingState>();
  /** By the entry of a rollback: the checks that have since reached their old state. It is not stored. */
  readonly #rolledBack = new WeakMap<Schedule["entry"], Set<string>>();

  /** Raises `StoreError`. */
  constructor(records: OpenRecords, isAccepted = (_schedule: string, _check: string) => false) {
    this.#records = records("schedules.serving");
    this.#isAccepted = isAccepted;
    for (const [name, bytes] of this.#records.list()) {
      const { passed = [], failed = [], exempt, ...flags } = tryDecode(SERVING_RECORD, bytes) ??
        {};
      const state = Object.assign(this.#stateOf(name), flags, { exempt: new Set(exempt) });
      for (const form of passed) state.passed.set(form.check, form);
      for (const form of failed) state.failed.set(form.check, form);
    }
  }

  /** Whether a check has ever passed here, in any version. */
  hasPassed(schedule: string, check: string): boolean {
    return this.#states.get(schedule)?.passed.has(check) ?? false;
  }

  /** The beginning of the fingerprint with which a check has last passed here, if that is known. */
  findPassedFingerprint(schedule: string, check: string): string | undefined {
    return this.#states.get(schedule)?.passed.get(check)?.fingerprint;
  }

  /**
   * Whether a check is new, or has changed in its filled-in form, including its secrets. It stops being new
   * when it passes. A check without a repair also stops being new with a failure that no change is going to
   * fix.
   */
  isNew({ name, definition }: Schedule, check: string): boolean {
    const present = definition.checks.find((each) => each.name === check);
    const state = this.#states.get(name);
    if (present === undefined || state === undefined) return true;
    const now = state.fingerprints.get(check);
    return ![state.passed.get(check), state.failed.get(check)].some((form) =>
      form && hashCheck(present).startsWith(form.hash) &&
      (form.fingerprint ?? now) === (now ?? form.fingerprint)
    );
  }

  /**
   * Whether a rollback has brought a check back, and it has not passed since. After that, its repairs are for
   * drift again.
   */
  isRollingBack({ name, entry, definition, versions }: Schedule, check: string): boolean {
    // The withdrawal of a stage returns only to a state that this member has had.
    const isWithdrawn = versions.isRollback === true && this.hasPassed(name, check);
    const isRollback = definition.restoration !== undefined || isWithdrawn;
    return isRollback && !this.#rolledBack.get(entry)?.has(check);
  }

  /** Call this with each result, for `isRollingBack`. */
  noteRolledBack(schedule: Schedule, { check, outcome }: CheckResult): void {
    if (!["pass", "repaired"].includes(outcome.status) || !this.isRollingBack(schedule, check)) {
      return;
    }
    const { entry } = schedule;
    this.#rolledBack.set(entry, (this.#rolledBack.get(entry) ?? new Set<string>()).add(check));
  }

  /** Whether this member was healthy by its last results. */
  wasHealthy(schedule: string): boolean {
    return this.#states.get(schedule)?.isHealthy ?? false;
  }

  /** Whether the failure of a check does not count for the health of this member. */
  isExempt(schedule: string, check: string): boolean {
    return !!this.#states.get(schedule)?.exempt.has(check) || this.#isAccepted(schedule, check);
  }

  /** To be called for each check of a run before it starts. */
  noteFingerprint(schedule: string, check: string, fingerprint: string): void {
    this.#stateOf(schedule).fingerprints.set(check, fingerprint.slice(0, HASH_LENGTH));
  }

  /**
   * Call this with each result. `sent` is the check as in the definition, and `fingerprint` is from its run.
   */
  noteResult(schedule: string, sent: Check, { outcome }: CheckResult, fingerprint?: string): void {
    const state = this.#stateOf(schedule);
    const passes = sent.isFollowed ? isSettled(outcome) : isAtMostWarning(outcome);
    if (!passes && (outcome.status === "skipped" || sent.action !== undefined)) return;
    // Somebody may have edited the file before the service read it, so only a later run proves the new
    // content.
    if (sent.isFollowed && outcome.status === "repaired" && state.passed.has(sent.name)) return;
    const [hash, filled] = [hashCheck(sent), fingerprint].map((it) => it?.slice(0, HASH_LENGTH));
    const forms = passes ? state.passed : state.failed;
    const last = forms.get(sent.name);
    forms.set(sent.name, { check: sent.name, hash: hash!, fingerprint: filled });
    const hasRecovered = passes && state.failed.delete(sent.name);
    if (hasRecovered || last?.hash !== hash || last?.fingerprint !== filled) state.isStored = false;
  }

  /** Call this when a repair starts. Its failing result becomes visible before the run is published. */
  noteRepair(schedule: Schedule, check: string): void {
    const state = this.#states.get(schedule.name);
    const isFollowed = schedule.definition.checks.some((it) => it.name === check && it.isFollowed);
    if (state?.isHealthy && (isFollowed || this.isNew(schedule, check))) state.exempt.add(check);
  }

  /** Updates the health from the results of a run. `lacking` are the checks that wait for a secret. */
  ran(
    schedule: Schedule,
    { results, pending, unrepaired }: JointResults,
    lacking: ReadonlySet<string> = new Set(),
  ): void {
    const { name, definition: { checks } } = schedule;
    const state = this.#stateOf(name);
    const failing = new Set<string>();
    const skipped = new Set<string>();
    for (const { check, outcome } of results.filter(({ outcome }) => !isAtMostWarning(outcome))) {
      (outcome.status === "skipped" ? skipped : failing).add(check);
    }
    const counted = state.wasEverHealthy && failing.size > 0
      ? withoutFollowed(results, checks)
      : results;
    // A pending check is not exempt here: a service is not probed during its change, and may have been down
    // before it.
    const exempt = failing.union(skipped.difference(pending))
      .difference(new Set(counted.map(({ check }) => check)));
    const onItsWay = [...failing].filter((check) =>
      state.isHealthy && unrepaired.has(check) &&
      (exempt.has(check) ? pending.has(check) : this.isNew(schedule, check))
    );
    const behind = findWaiting(checks, onItsWay).keys().filter((check) => skipped.has(check));
    // After a repair, its dependents stay pending until they have run again.
    const unseen = state.isHealthy ? skipped.intersection(pending).intersection(state.exempt) : [];
    for (const check of [...onItsWay, ...behind, ...unseen, ...state.isHealthy ? lacking : []]) {
      exempt.add(check);
    }
    const { exempt: exemptBefore, isHealthy: wasHealthy } = state;
    state.exempt = exempt;
    state.isHealthy = !healthProblem(results, checks, (check) => this.isExempt(name, check));
    state.wasEverHealthy ||= state.isHealthy;
    const isSame = state.isHealthy === wasHealthy &&
      exempt.symmetricDifference(exemptBefore).size === 0;
    this.#store(schedule, state, isSame);
  }

  /** To be called when a schedule no longer applies to this node. */
  forget(schedule: string): void {
    if (this.#states.delete(schedule)) void this.#records.put(schedule, undefined, { lazy: true });
  }

  #stateOf(schedule: string): ServingState {
    const state = this.#states.get(schedule) ?? new ServingState();
    this.#states.set(schedule, state);
    return state;
  }

  /** Drops the checks that are gone, and stores the state if it has changed. */
  #store({ name, definition }: Schedule, state: ServingState, isSame: boolean): void {
    const names = new Set(definition.checks.map((check) => check.name));
    for (const map of [state.passed, state.failed, state.fingerprints]) {
      for (const check of map.keys()) if (!names.has(check)) state.isStored = !map.delete(check);
    }
    if (isSame && state.isStored) return;
    state.isStored = true;
    const passed = [...state.passed.values()];
    const failed = [...state.failed.values()];
    const record = { ...state, passed, failed, exempt: [...state.exempt] };
    void this.#records.put(name, encodeMessage(SERVING_RECORD, record), { lazy: true });
  }
}
