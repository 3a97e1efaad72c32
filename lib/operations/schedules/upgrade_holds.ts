/**
 * Keeps an upgrade of the daemon from changing a host, since another version may judge a check differently.
 *
 * A check is _held_ if it passed at its last run, and does not pass in the run that follows the upgrade at once
 * (`upgrade_runs.ts`). A held check is not repaired. Like an accepted failure, it leaves the member healthy, and its
 * dependents run without their repairs. It still alerts, because the failure may be real.
 *
 * A failure is ordinary drift in a job, in a check that has recently corrected drift, and after a reboot. A service
 * that is down is never held.
 *
 * A hold ends when its check passes, when its filled-in form changes, or with `release`. It does not apply while a
 * deployment has staged the schedule here, and so is in force again after a rollback.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Decoded,
  encodeMessage,
  list,
  row,
  text,
  trailing,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import { runsCommand } from "../../checks/effects.ts";
import { findServiceTraits } from "../../checks/repairs/restarts.ts";
import type { Examination } from "../../checks/runner/types.ts";
import { namesSecret } from "../../checks/secrets/named.ts";
import { findWaiting } from "../../model/change_groups.ts";
import { withShortReason } from "../../checks/outcomes.ts";
import { type Check, type CheckResult, isFailure, isSettled } from "../../model/check.ts";
import { carriedCodes } from "../../model/outcome_code.ts";
import { deriveReason } from "../../model/private_span.ts";
import { TOKEN } from "../../model/schedule_codec.ts";
import { isUnsynced } from "../../model/start_phase.ts";
import { countsLines, type RunBeforeUpgrade } from "../../model/views/schedule_model.ts";
import { type Catalog, findDeployment, type Schedule } from "./catalog.ts";
import { hashCheck, type RepairBlock } from "./repair_log.ts";
import type { ServingMemory } from "./serving_memory.ts";
import { runsAtOnce } from "./timing.ts";

/** Blocks the repair of a held check. */
export const UPGRADE_BLOCK: RepairBlock = {
  why: "upgrade",
  reason: "an upgrade alone starts no repair",
};

type Hold = Decoded<typeof HOLD>;
const HOLD = row({
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  /** The hash of the check's definition. */
  hash: TOKEN,
  /** False while the check awaits its first run under this version. */
  hasFailed: boolean,
  /** The hash of the check's filled-in form, or its beginning. Absent until that is known. */
  fingerprint: trailing(TOKEN),
});

const HOLDS = list(HOLD);

export interface UpgradeHoldsOptions {
  readonly records: OpenRecords;
  readonly catalog: Pick<Catalog, "get">;
}

/** The holds of one node. */
export class UpgradeHolds {
  readonly #options: UpgradeHoldsOptions;
  readonly #records: Records;
  /** By schedule and check. */
  readonly #holds = new Map<string, Map<string, Hold>>();

  /** Raises `StoreError`. */
  constructor(options: UpgradeHoldsOptions) {
    this.#options = options;
    this.#records = options.records("schedules.upgrade_holds");
    for (const [name, bytes] of this.#records.list()) {
      this.#set(name, tryDecode(HOLDS, bytes) ?? []);
    }
  }

  /** Call this before the first run, for each schedule that last ran under another version. */
  noteUpgrade(
    last: RunBeforeUpgrade,
    serving: Pick<ServingMemory, "isNew" | "findPassedFingerprint">,
  ): void {
    const schedule = this.#options.catalog.get(last.schedule);
    if (schedule === undefined || schedule.definition.job) return;
    const { name, version, definition: { checks, timing } } = schedule;
    const outcomes = new Map(last.results.map(({ check, outcome }) => [check, outcome]));
    const untimely = listUntimely(schedule);
    const holds = checks.flatMap((check) => {
      const outcome = outcomes.get(check.name);
      const earlier = this.#holds.get(name)?.get(check.name);
      const isChanged = last.version.hash !== version.hash && serving.isNew(schedule, check.name);
      if (outcome === undefined || isChanged) return [];
      const hasFailed = earlier?.hasFailed ||
        !!carriedCodes(outcome)?.some(({ type }) => type === "awaits_resend");
      // The last run of a monthly clean-up is older than the history that shows drift.
      const hasPassed = isSettled(outcome) &&
        !(outcome.status === "repaired" && timing.type === "cron");
      const mayFail = earlier || (hasPassed && !last.drifting.has(check.name));
      if (!hasFailed && (!mayFail || untimely.has(check.name))) return [];
      // A secret may have been set while the daemon was down. Other values may differ because of the upgrade itself.
      const fingerprint = namesSecret([check])
        ? earlier?.fingerprint ?? serving.findPassedFingerprint(name, check.name)
        : undefined;
      return { check: check.name, hash: hashCheck(check), hasFailed, fingerprint };
    });
    this.#set(name, holds);
    this.#store(name);
  }

  /** The checks of a schedule that await their first run under this version. */
  listUndecided(name: string): Check[] {
    if (!this.#holds.has(name)) return [];
    const { checks = [] } = this.#options.catalog.get(name)?.definition ?? {};
    return checks.filter((check) => this.#find(name, check)?.hasFailed === false);
  }

  /** Call this after the run that follows an upgrade. Each later failure is ordinary drift. */
  settle(name: string): void {
    const holds = this.#holds.get(name);
    if (holds === undefined) return;
    this.#set(name, [...holds.values()].filter(({ hasFailed }) => hasFailed));
    this.#store(name);
  }

  /** Whether a check has failed since an upgrade, and must not be repaired. */
  isHeld(name: string, check: string): boolean {
    if (!this.#holds.get(name)?.get(check)?.hasFailed) return false;
    const schedule = this.#options.catalog.get(name);
    return schedule !== undefined && findDeployment(schedule) === undefined &&
      this.#find(name, schedule.definition.checks.find((it) => it.name === check)) !== undefined;
  }

  /** Call this with each outcome of a check, before its repair may start. */
  noteOutcome(schedule: Schedule, check: Check, found: Examination): void {
    const { name } = schedule;
    const holds = this.#holds.get(name);
    if (!holds?.has(check.name) || findDeployment(schedule) !== undefined) return;
    const hold = this.#find(name, check);
    const next = hold && advanceHold(hold, check, found);
    if (next === undefined) holds.delete(check.name);
    else if (next === hold) return;
    else holds.set(check.name, next);
    // A large schedule, whose checks pass, is stored once, with `settle`.
    if (hold?.hasFailed || next !== undefined) this.#store(name);
  }

  /** Adds to the failure of a held check that an upgrade has found it, and the command that ends the hold. */
  explain({ name, definition }: Schedule, result: CheckResult): CheckResult {
    const { check, outcome } = result;
    if (isSettled(outcome) || outcome.status === "skipped" || !this.isHeld(name, check)) {
      return result;
    }
    const retry = `"gcheck schedule run ${name} -retry"`;
    // The deploy of an unchanged schedule only runs repairs, and none of a cron schedule.
    const isDeployable = runsAtOnce(definition) &&
      definition.checks.some((it) => it.name === check && it.action !== undefined);
    const ends = isDeployable ? `"gcheck deploy" or ${retry}` : retry;
    // The advice comes first, since a long reason is cut at its end.
    const text = `found by an upgrade, and held until ${ends}`;
    const codes = [...outcome.codes ?? [], { type: "awaits_resend", text } as const];
    const reason = deriveReason(outcome, `${text}: ${outcome.reason}`);
    return { ...result, outcome: withShortReason({ ...outcome, ...reason, codes }) };
  }

  /** Call this when a run is published. */
  ran({ name, definition: { checks } }: Schedule): void {
    const holds = this.#holds.get(name);
    if (holds === undefined) return;
    this.#set(name, checks.flatMap(({ name }) => holds.get(name) ?? []));
    this.#store(name);
  }

  /** Ends all holds of a schedule. */
  release(name: string): void {
    if (this.#holds.delete(name)) this.#store(name);
  }

  #find(name: string, check: Check | undefined): Hold | undefined {
    const hold = check && this.#holds.get(name)?.get(check.name);
    return hold && hold.hash === hashCheck(check) ? hold : undefined;
  }

  #set(name: string, holds: readonly Hold[]): void {
    this.#holds.set(name, new Map(holds.map((hold) => [hold.check, hold])));
  }

  #store(name: string): void {
    const holds = [...this.#holds.get(name)?.values() ?? []];
    if (holds.length === 0) this.#holds.delete(name);
    const bytes = holds.length > 0 ? encodeMessage(HOLDS, holds) : undefined;
    void this.#records.put(name, bytes, { lazy: true });
  }
}

/** The hold of a check after one more outcome; `undefined` if it has ended. */
function advanceHold(hold: Hold, check: Check, found: Examination): Hold | undefined {
  const { outcome, isDown } = found;
  const isUndecided = outcome.status === "skipped" && (hold.hasFailed || !outcome.planned);
  if (isUndecided || isUnsynced(outcome)) return hold;
  const isHarmless = outcome.status === "warning" && check.action === undefined;
  if (isSettled(outcome) || isHarmless || isDown) return undefined;
  // A check with an error may lack one of its values.
  const filled = isFailure(outcome) ? found.fingerprint?.() : undefined;
  if (filled?.startsWith(hold.fingerprint ?? "") === false) return undefined;
  const fingerprint = hold.fingerprint ?? filled;
  const isSame = hold.hasFailed && fingerprint === hold.fingerprint;
  return isSame ? hold : { ...hold, hasFailed: true, fingerprint };
}

/**
 * The checks that must not run out of their time, and so are never held: those of logs, the commands of a cron
 * schedule, and their dependents.
 */
function listUntimely({ definition: { checks, timing } }: Schedule): Set<string> {
  const own = checks.filter((check) =>
    countsLines(check) ||
    (timing.type === "cron" && runsCommand(check) && !findServiceTraits(check))
  ).map(({ name }) => name);
  return new Set([...own, ...findWaiting(checks, own, { inGroups: false }).keys()]);
}
