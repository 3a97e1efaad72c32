/**
 * The durable record of a node's recent repairs, and the repair limits based on it: back-off and
 * `-max-repairs`. Times are monotonic, and are stored as ages. The time while the daemon is down does not
 * count, so neither a restart nor a wrong clock lifts a limit.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import { createHash } from "node:crypto";
import { type Check, type CheckResult, isSettled } from "../../model/check.ts";
import { CHECK, CHECK_RESULT } from "../../model/check_codec.ts";
import { formatDuration } from "../../base/duration.ts";
import { CHECK_NAME_MAX_BYTES, NAMED_MAX } from "../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  list,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { ResumedCheck } from "../../checks/runner/actions/detached.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { HeldRepair } from "../../model/views/schedule_model.ts";
import { findDeployment, type Schedule } from "./catalog.ts";
import { checkValues } from "./difference.ts";
import { digestVersion } from "./version_digest.ts";
import { MEMBER, SCHEDULE_NAME, TOKEN } from "../../model/schedule_codec.ts";

/** Longest back-off. */
const BACK_OFF_MAX_MS = 3_600_000;

/** Why a repair is blocked. */
export interface RepairBlock {
  readonly why: HeldRepair["why"];
  /** The reason for users. It must not change while the block lasts, so that reports stay the same. */
  readonly reason: string;
  /** Whether the repair only waits for its turn behind other changes that are not overdue. */
  readonly isQueued?: boolean;
  /** As in `HeldRepair`. */
  readonly isLastServer?: boolean;
}

/** An action that has started. `check` is as in the definition, without the node's variables filled in. */
export interface RunningRepair extends ResumedCheck {
  readonly schedule: string;
  readonly runId: string;
  /** The writer and the counter of the definition, for the audit log. */
  readonly writer: string;
  readonly counter: number;
  /** The id of the boot in which the action started. */
  readonly boot?: string | undefined;
}

/** The repairs of one check. On the disk, its times are stored as ages. */
type History = Decoded<typeof HISTORY>;
const HISTORY = row({
  schedule: SCHEDULE_NAME,
  check: text({ min: 1, max: CHECK_NAME_MAX_BYTES }),
  epoch: TOKEN,
  /** The hash of the definition of the last repair. */
  version: TOKEN,
  startsMs: list(count()),
  /** The number of repairs since the check last passed. */
  tries: count(),
  /** When the last repair ended. */
  endMs: count(),
  running: optional(row<Omit<RunningRepair, "hasRebooted">>({
    schedule: SCHEDULE_NAME,
    runId: TOKEN,
    writer: MEMBER,
    counter: count(),
    check: CHECK,
    index: count(),
    found: CHECK_RESULT,
    boot: optional(TOKEN),
  })),
  /** The hash of the check. An older record lacks it, so its repairs count for the current check. */
  content: optional(TOKEN),
  /** For each of `startsMs`, in reverse order: whether the check had found only a warning. */
  forWarning: optional(list(boolean)),
  /** Whether all `tries` were for a warning. */
  triedWarning: optional(boolean),
  /** The hash of the check's rendered content at the time of these repairs. */
  filled: optional(TOKEN),
  /** Whether the last repair was interrupted by the end of a session. */
  wasInterrupted: optional(boolean),
  /** What has asked for the last repair, as `findRequest` names it. */
  request: optional(TOKEN),
  /** The `digestVersion` of the version that made the last repair. Absent in older records. */
  digest: optional(TOKEN),
});

const checkHashes = new WeakMap<Check, string>();

/** Hashes everything about a check except its name. */
export function hashCheck(check: Check): string {
  // An upgrade adds this mark, and must not change the hash.
  const { createsReadable: _, ...sent } = check;
  const content = checkHashes.get(check) ??
    createHash("sha256").update(JSON.stringify([...checkValues(sent)].sort())).digest("hex");
  checkHashes.set(check, content);
  return content;
}

/** Counts the repairs for the back-off, which starts over when a warning becomes a failure. */
function countTries({ tries, triedWarning }: History, isWarning: boolean): number {
  return triedWarning && !isWarning ? 0 : tries;
}

/**
 * Names the deployment, or the rollback of one, that this node is carrying out. The first repair of each check
 * is then work that an operator has asked for, so no limit blocks or counts it.
 */
function findRequest(schedule: Schedule): string | undefined {
  const { isWithdrawn, hasReturned, entry } = schedule;
  if (isWithdrawn) return entry.hash;
  // An abort may follow the return, without another entry.
  return hasReturned ? entry.hash.slice(1) : findDeployment(schedule);
}

function isRequested(schedule: Schedule, { request }: History): boolean {
  return (findRequest(schedule) ?? request) !== request;
}

/** Builds the block for a schedule that is halted because repairs have failed on these members. */
export function haltedBlock({ name }: Schedule, members: readonly string[]): RepairBlock {
  const reason = `repairs have failed on ${listSome(members, NAMED_MAX)} ` +
    `(-max-failures); all are halted until "gcheck schedule resume ${name}"`;
  return { why: "halted", reason };
}

/** The repairs of all schedules on one node. */
export class RepairLog {
  readonly #records: Records;
  readonly #clock: Clock;
  readonly #boot: string | undefined;
  /** By schedule and check. */
  readonly #histories = new Map<string, History>();

  /** The repairs that were running when the earlier session ended. Call `recordEnd` for each. */
  readonly interrupted: readonly RunningRepair[];

  /** Raises `StoreError` and `WireError`. */
  constructor(records: OpenRecords, clock: Clock, bootId?: string) {
    this.#boot = bootId;
    this.#records = records("schedules.repairs");
    this.#clock = clock;
    for (const [key, bytes] of this.#records.list()) {
      const stored = decodeMessage(bytes, { codec: HISTORY, what: "a stored repair" });
      this.#histories.set(key, this.#swapTimesAndAges(stored));
    }
    this.interrupted = [...this.#histories.values()].flatMap(({ running }) => running ?? [])
      .map((repair) => ({
        ...repair,
        hasRebooted: !!bootId && (repair.boot ?? bootId) !== bootId,
      }));
  }

  /**
   * Returns the repair limit that blocks a repair of the check now, if any. Repairs of a warning count only
   * against further repairs of a warning. If an operator has asked for the run of a job, only the back-off applies.
   */
  findBlock(
    schedule: Schedule,
    check: string,
    isWarning = false,
    isAsked = false,
  ): RepairBlock | undefined {
    const history = this.#current(schedule, check);
    if (isRequested(schedule, history)) return undefined;
    const { startsMs, forWarning = [], endMs } = history;
    const uncounted = isWarning ? 0 : forWarning.filter(Boolean).length;
    const tries = countTries(history, isWarning);
    const { maxRepairs, repairWindowMs } = schedule.definition.brakes;
    if (!isAsked && startsMs.length - uncounted >= maxRepairs) {
      const times = maxRepairs === 1 ? "once" : `${maxRepairs} times`;
      const window = formatDuration(repairWindowMs);
      const reason = `its repair ran ${times} in ${window} (-max-repairs); ` +
        `"gcheck schedule resume ${schedule.name}" allows more`;
      return { why: "max_repairs", reason };
    }
    if (tries === 0) return undefined;
    // Retry in the 2nd, 4th, 8th run after the repair. Half an interval allows for jitter.
    const intervalMs = schedule.timetable.intervalMs(this.#clock.wallMs());
    const delayMs = Math.min(BACK_OFF_MAX_MS, intervalMs * (2 ** tries - 0.5));
    if (this.#clock.nowMs() - endMs >= delayMs) return undefined;
    const reason = history.wasInterrupted
      ? "the last repair was interrupted; backing off"
      : "the last repair did not help; backing off";
    return { why: "back_off", reason };
  }

  /** Whether a deployment, or its rollback, has yet to make its first repair of a check. */
  isRequested(schedule: Schedule, check: string): boolean {
    return isRequested(schedule, this.#current(schedule, check));
  }

  /** Whether a repair of a schedule has started and not ended. */
  isRunning(name: string): boolean {
    return this.#histories.values().some(({ schedule, running }) => schedule === name && running);
  }

  /** Whether a repair of the check has ended, and the check has not passed since. */
  hasFailed(schedule: Schedule, check: string): boolean {
    const isRunning = this.#histories.get(`${schedule.name}/${check}`)?.running !== undefined;
    return !isRunning && this.#current(schedule, check).tries > 0;
  }

  /**
   * Records the content of a check on this node: its rendered template, the versions of its secrets, or the
   * digest of its service's change. New content counts as a changed check, and resets the back-off and
   * `-max-repairs`. For example, a list of members may change more often than `-max-repairs` allows.
   */
  noteFilled(schedule: Schedule, check: string, content: unknown): void {
    const history = this.#current(schedule, check);
    const filled = createHash("sha256").update(JSON.stringify(content)).digest("hex");
    if (history.filled === filled) return;
    void this.#store(
      { ...history, filled, startsMs: [], forWarning: [], tries: 0 },
      { lazy: true },
    );
  }

  /** Ends the back-off of one check of a schedule, or of all. A further failure doubles it as before. */
  endBackOff(schedule: string, check?: string): void {
    const endMs = this.#clock.nowMs() - BACK_OFF_MAX_MS;
    for (const history of this.#histories.values()) {
      if (history.schedule !== schedule || history.check !== (check ?? history.check)) continue;
      void this.#store({ ...history, endMs }, { lazy: true });
    }
  }

  /** Records that an action starts. Resolves when that is durable, or with the error. `isAsked` is as in `findBlock`. */
  recordStart(
    schedule: Schedule,
    repair: RunningRepair,
    isAsked = false,
  ): ReturnType<Records["put"]> {
    const running = { ...repair, boot: this.#boot };
    const history = this.#current(schedule, running.check.name);
    const nowMs = this.#clock.nowMs();
    const isWarning = repair.found.outcome.status === "warning";
    return this.#store({
      ...history,
      ...isRequested(schedule, history) ? { request: findRequest(schedule) } : !isAsked && {
        startsMs: [...history.startsMs, nowMs],
        forWarning: [isWarning, ...history.forWarning ?? []],
      },
      digest: digestVersion(schedule.definition),
      tries: countTries(history, isWarning) + 1,
      triedWarning: isWarning && (history.tries === 0 || history.triedWarning),
      endMs: nowMs,
      running,
    });
  }

  /** Records the end of an action whose check is to run again. */
  recordActionEnd(schedule: string, found: CheckResult): void {
    const history = this.#histories.get(`${schedule}/${found.check}`);
    if (history?.running === undefined) return;
    void this.#store({ ...history, running: { ...history.running, found } }, { lazy: true });
  }

  /**
   * Records the end of a repair, with the result after its recheck. A refused repair does not count for the
   * limits.
   */
  recordEnd(schedule: string, { check, outcome, action, isUndone }: CheckResult): void {
    const history = this.#histories.get(`${schedule}/${check}`);
    if (history === undefined) return;
    const { startsMs, forWarning, tries } = history;
    const nowMs = this.#clock.nowMs();
    // If a change was rolled back only because the daemon crashed, it can be repeated without a back-off.
    const wasInterrupted = action?.end.type === "interrupted";
    const isRepeatable = isUndone && wasInterrupted;
    // A refused repair had already passed its back-off, so do not start a new one.
    const counted = action?.end.type === "refused"
      ? {
        startsMs: startsMs.slice(0, -1),
        forWarning: forWarning?.slice(1),
        tries: tries - 1,
        endMs: nowMs - BACK_OFF_MAX_MS,
      }
      : { tries: isSettled(outcome) || isRepeatable ? 0 : tries, endMs: nowMs, wasInterrupted };
    void this.#store({ ...history, ...counted, running: undefined });
  }

  /**
   * Call this after each run, and with `undefined` when the schedule was removed. Ends the back-off of
   * passing checks, stores the current ages, and deletes the records that no limit needs.
   */
  update(name: string, schedule: Schedule | undefined, results: readonly CheckResult[]): void {
    for (const [key, { schedule: of, check, running }] of this.#histories) {
      if (of !== name || running !== undefined) continue;
      const history = schedule && this.#current(schedule, check);
      const outcome = results.find((result) => result.check === check)?.outcome;
      const tries = outcome === undefined || isSettled(outcome) ? 0 : history?.tries ?? 0;
      if (
        history !== undefined &&
        (tries > 0 || history.startsMs.length > 0 || findRequest(schedule!))
      ) {
        void this.#store({ ...history, tries }, { lazy: true });
      } else {
        this.#histories.delete(key);
        void this.#records.put(key, undefined, { lazy: true });
      }
    }
  }

  /**
   * Returns the history that counts now. A new epoch or a changed check resets both limits. A new version of
   * the schedule resets only the back-off. If another version made the last repair, a rollback also leaves room
   * for one repair within `-max-repairs`, unless a deployment has asked for that repair already.
   */
  #current(schedule: Schedule, check: string): History {
    const { name, epoch, entry, definition, versions } = schedule;
    const present = definition.checks.find((each) => each.name === check);
    const content = present && hashCheck(present);
    const none = {
      schedule: name,
      check,
      epoch,
      content,
      version: entry.hash,
      startsMs: [],
      tries: 0,
    };
    const history = this.#histories.get(`${name}/${check}`);
    if (history?.epoch !== epoch || (history.content ?? content) !== content) {
      return { ...none, endMs: this.#clock.nowMs() };
    }
    const sinceMs = this.#clock.nowMs() - definition.brakes.repairWindowMs;
    const startsMs = history.startsMs.filter((startMs) => startMs > sinceMs);
    const isRolledBack = versions.isRollback && history.digest !== undefined &&
      history.digest !== digestVersion(definition);
    if (isRolledBack && findRequest(schedule) === undefined) {
      startsMs.splice(0, startsMs.length - (definition.brakes.maxRepairs - 1));
    }
    // The entry that ends the rollback of a deployment changes nothing, and must not repeat its attempt.
    const endsRollback = history.request === history.version &&
      findRequest(schedule) === undefined &&
      history.digest === digestVersion(definition);
    return {
      ...none,
      startsMs,
      forWarning: history.forWarning?.slice(0, startsMs.length),
      triedWarning: history.triedWarning,
      filled: history.filled,
      request: history.request,
      digest: history.digest,
      wasInterrupted: history.wasInterrupted,
      tries: history.version === entry.hash || endsRollback ? history.tries : 0,
      endMs: history.endMs,
    };
  }

  #store(history: History, options?: { lazy: boolean }): ReturnType<Records["put"]> {
    const key = `${history.schedule}/${history.check}`;
    this.#histories.set(key, history);
    return this.#records.put(key, encodeMessage(HISTORY, this.#swapTimesAndAges(history)), options);
  }

  /** Turns times into ages, or ages into times. */
  #swapTimesAndAges(history: History): History {
    const nowMs = this.#clock.nowMs();
    const mirror = (ms: number) => Math.ceil(nowMs) - Math.ceil(ms);
    return { ...history, startsMs: history.startsMs.map(mirror), endMs: mirror(history.endMs) };
  }
}
