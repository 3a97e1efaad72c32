/**
 * Keeps an upgrade of the daemon from changing a host, since another version may judge a check differently.
 *
 * A check is _held_ if it passed at its last run, and does not pass at its first run under another version. A held
 * check is not repaired. Like an accepted failure, it leaves the member healthy, and its dependents run without
 * their repairs. It still alerts, because the failure may be real.
 *
 * A failure is ordinary drift in a job, in a check that has recently corrected drift, and after a reboot.
 *
 * A hold ends when its check passes or changes, or with `release`. It does not apply while a deployment has staged
 * the schedule here, and so is in force again after a rollback.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import { boolean, encodeMessage, list, row, text, tryDecode } from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import { withShortReason } from "../../checks/outcomes.ts";
import { type Check, type CheckResult, isSettled, type Outcome } from "../../model/check.ts";
import { carriedCodes } from "../../model/outcome_code.ts";
import { deriveReason } from "../../model/private_span.ts";
import { TOKEN } from "../../model/schedule_codec.ts";
import { isUnsynced } from "../../model/start_phase.ts";
import type { RunBeforeUpgrade } from "../../model/views/schedule_model.ts";
import type { Boot } from "./boot.ts";
import { type Catalog, findDeployment, type Schedule } from "./catalog.ts";
import { hashCheck, type RepairBlock } from "./repair_log.ts";
import type { ServingMemory } from "./serving_memory.ts";

/** Blocks the repair of a held check. */
export const UPGRADE_BLOCK: RepairBlock = {
  why: "upgrade",
  reason: "an upgrade alone starts no repair",
};

interface Hold {
  readonly check: string;
  /** The hash of the check's definition. */
  readonly hash: string;
  /** False until the first run of the check under this version. */
  readonly hasFailed: boolean;
}

const HOLDS = list(row<Hold>({
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  hash: TOKEN,
  hasFailed: boolean,
}));

export interface UpgradeHoldsOptions {
  readonly records: OpenRecords;
  readonly catalog: Pick<Catalog, "get">;
  readonly boot: Pick<Boot, "awaitsRun">;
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
  noteUpgrade(last: RunBeforeUpgrade, serving: Pick<ServingMemory, "isNew">): void {
    const schedule = this.#options.catalog.get(last.schedule);
    if (schedule === undefined || schedule.definition.job) return;
    const { name, version, definition: { checks, timing } } = schedule;
    const outcomes = new Map(last.results.map(({ check, outcome }) => [check, outcome]));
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
      const isNeeded = hasFailed || earlier || (hasPassed && !last.drifting.has(check.name));
      return isNeeded ? { check: check.name, hash: hashCheck(check), hasFailed } : [];
    });
    this.#set(name, holds);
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
  noteOutcome(schedule: Schedule, check: Check, outcome: Outcome): void {
    const { name } = schedule;
    const holds = this.#holds.get(name);
    if (!holds?.has(check.name) || findDeployment(schedule) !== undefined) return;
    const hold = this.#find(name, check);
    const isUndecided = outcome.status === "skipped" && (hold?.hasFailed || !outcome.planned);
    if (hold && (isUndecided || isUnsynced(outcome))) return;
    const isHarmless = isSettled(outcome) ||
      (outcome.status === "warning" && check.action === undefined);
    if (hold === undefined || isHarmless) holds.delete(check.name);
    else if (hold.hasFailed) return;
    else holds.set(check.name, { ...hold, hasFailed: true });
    // A lost end of a hold only repeats the first run, so a large schedule is stored once, with `ran`.
    if (hold?.hasFailed || holds.has(check.name)) this.#store(name);
  }

  /** Call this when a run begins. A new failure after a reboot is drift. */
  running(name: string): void {
    const holds = this.#holds.get(name);
    if (holds === undefined || !this.#options.boot.awaitsRun(name)) return;
    this.#set(name, [...holds.values()].filter(({ hasFailed }) => hasFailed));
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

/** Adds to the failure of a held check that an upgrade has found it, and the command that ends the hold. */
export function withHold(schedule: Schedule, check: Check, result: CheckResult): CheckResult {
  const { outcome } = result;
  if (isSettled(outcome) || outcome.status === "skipped") return result;
  const retry = `"gcheck schedule run ${schedule.name} -retry"`;
  const ends = check.action === undefined ? retry : `"gcheck deploy" or ${retry}`;
  // The advice comes first, since a long reason is cut at its end.
  const text = `found by an upgrade, and held until ${ends}`;
  const codes = [...outcome.codes ?? [], { type: "awaits_resend", text } as const];
  const reason = deriveReason(outcome, `${text}: ${outcome.reason}`);
  return { ...result, outcome: withShortReason({ ...outcome, ...reason, codes }) };
}
