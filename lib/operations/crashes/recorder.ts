/**
 * Records the crashes of the services and containers that scheduled checks name. The probe of such a check reads
 * their state anyway. Only if that has changed does the recorder ask the supervisor what has happened.
 *
 * Invariants:
 * - A run in which no workload has changed starts no process here, and writes nothing.
 * - A workload has one cursor, however many checks name it, and readings do not overlap. So a crash counts once.
 * - A repair waits for the readings that are due, because it may delete the log of a container.
 * @module
 */
import type { Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  describeWorkload,
  type Workload,
  type WorkloadEnd,
} from "../../checks/probes/workloads/workload.ts";
import { findServiceTraits } from "../../checks/repairs/restarts.ts";
import { findRepair } from "../../checks/repairs/traits.ts";
import { checkType } from "../../checks/registry.ts";
import type { HostServiceReader } from "../../checks/runner/service_reader.ts";
import type { Check } from "../../model/check.ts";
import type { Crash, CrashNote } from "../../model/views/crash.ts";
import type { WatchedPeriods } from "../deployments/member/watch/periods.ts";
import { allowsRestarts } from "../deployments/member/watch/roles.ts";
import type { Schedules } from "../schedules/schedules.ts";
import { type CountedEnd, findCrashes, isUnchanged, joinCrashes, lacksEnd } from "./findings.ts";
import { type NamingCheck, workloadKey, WorkloadMemory } from "./memory.ts";

/** One reading takes the last lines of at most this many events of a workload. */
const LOGS_MAX = 10;

/** What the recorder needs of its node. */
export interface CrashRecorderHost {
  readonly clock: Clock;
  readonly records: Records;
  readonly bootId: string | undefined;
  readonly services: HostServiceReader;
  readonly schedules: Pick<Schedules, "findActive" | "createRunContext" | "isStopping">;
  readonly watched: Pick<WatchedPeriods, "covers" | "findChangeStartMs">;
  /** The names of all schedules. */
  listSchedules(): readonly string[];
  /** Fills the values of this node into checks. */
  fill(checks: readonly Check[]): readonly Check[];
  /** The events of the history. */
  listCrashes(): readonly CrashNote[];
  /** Adds an event to the history, or replaces that of the same loop. */
  record(crash: Crash): void;
}

/** The recorder of one member. */
export class CrashRecorder {
  readonly #host: CrashRecorderHost;
  readonly #memory: WorkloadMemory;
  /** The workloads whose reading has not begun yet. */
  readonly #due = new Set<string>();
  #idle: Promise<void> | undefined;

  /** Raises `StoreError`. */
  constructor(host: CrashRecorderHost) {
    this.#host = host;
    this.#memory = new WorkloadMemory(host.records, host.bootId);
  }

  /** Resolves when the readings that are due have ended; undefined if there are none. */
  get idle(): Promise<void> | undefined {
    return this.#idle;
  }

  /** To be called with what the probe of a scheduled check has `seen`. */
  noteSeen(schedule: string, check: Check, seen: unknown): void {
    const workloads = checkType(check.type)?.repair?.listWorkloads?.(seen);
    if (workloads === undefined) return;
    const nowMs = Math.floor(this.#host.clock.wallMs());
    const isExcused = (it: Workload) =>
      !findServiceTraits(check)!.mayRun || allowsRestarts(check, it);
    const lastRunMs = this.#memory.noteCheck({
      ...{ schedule, check: check.name, ranAtMs: nowMs },
      counted: workloads.filter((it) => !isExcused(it)).map(workloadKey).sort(),
      excused: workloads.filter(isExcused).map(workloadKey).sort(),
    });
    for (const workload of workloads) this.#compare(workload, { nowMs, lastRunMs });
  }

  /** To be called when the schedules have changed. Forgets the checks that this member no longer runs. */
  schedulesChanged(): void {
    const { schedules } = this.#host;
    if (schedules.isStopping) return;
    this.#memory.retain(({ schedule, check }) =>
      schedules.findActive(schedule)?.definition.checks.some(({ name }) => name === check) ?? false
    );
  }

  #compare(
    now: Workload,
    { nowMs, lastRunMs }: { nowMs: number; lastRunMs: number | undefined },
  ): void {
    const key = workloadKey(now);
    const { state, start, restarts } = now;
    if (this.#memory.findCursor(key) === undefined) {
      // A workload that is new to its check, such as the container of a release, may have crashed already.
      const run = lastRunMs === undefined || state === "ended"
        ? { state, start, restarts }
        : { state: "running" as const, start, restarts: 0 };
      const earlier = run.restarts < restarts && { start: "" };
      this.#memory.setCursor(key, { ...run, ...earlier, judgedMs: lastRunMs ?? nowMs, ahead: 0 });
    }
    if (isUnchanged(this.#memory.findCursor(key)!, now) || this.#due.has(key)) return;
    if (this.#memory.listNaming(key).some(({ excused }) => excused.includes(key))) {
      return this.#memory.setCursor(key, { state, start, restarts, judgedMs: nowMs, ahead: 0 });
    }
    this.#due.add(key);
    const idle: Promise<void> = (this.#idle ?? Promise.resolve()).then(async () => {
      this.#due.delete(key);
      await this.#read(now);
      if (this.#idle === idle) this.#idle = undefined;
    });
    this.#idle = idle;
  }

  /** Judges the ends of a workload. If that is not possible now, the cursor stays, and the next run tries again. */
  async #read(seen: Workload): Promise<void> {
    const { services, watched, clock, schedules } = this.#host;
    const key = workloadKey(seen);
    const { workloads: [now = { ...seen, state: "ended" as const }], unread } = await services
      .readWorkloads({ only: [seen] });
    const last = this.#memory.findCursor(key);
    if (last === undefined || unread.length > 0 || isUnchanged(last, now)) return;
    let ends = await services.listEnds(now) ?? [];
    if (lacksEnd(last, now, ends)) {
      await services.awaitHistory();
      ends = await services.listEnds(now) ?? [];
    }
    const { crashes, cursor } = findCrashes(last, now, { ends, nowMs: clock.wallMs() });
    // Until a change has ended, it is not known which workloads its deployment watches.
    const changeStartMs = watched.findChangeStartMs();
    if (schedules.isStopping || crashes.some(({ atMs }) => atMs >= changeStartMs)) return;
    const found = await this.#describe(
      now,
      crashes.filter(({ atMs }) => !watched.covers(now, atMs)),
    );
    if (schedules.isStopping || this.#memory.findCursor(key) !== last) return;
    for (const crash of found) this.#host.record(crash);
    this.#memory.setCursor(key, cursor);
  }

  async #describe(workload: Workload, crashes: readonly CountedEnd[]): Promise<Crash[]> {
    const naming = this.#memory.listNaming(workloadKey(workload));
    if (crashes.length === 0 || naming.length === 0) return [];
    const { schedule, check } = naming[0]!;
    const reader = await this.#host.services.openCrashReader(this.#listRuns(naming), workload);
    if (reader === undefined) return [];
    const name = reader.redact(describeWorkload(workload));
    const joined = joinCrashes(name, crashes, this.#host.listCrashes());
    const notedAtMs = Math.floor(this.#host.clock.wallMs());
    const readLines = async (end: WorkloadEnd, index: number) =>
      index < joined.length - LOGS_MAX ? undefined : await reader.readLines(end) || undefined;
    return await Promise.all(joined.map(async ([series, end], index) => (
      { schedule, check, notedAtMs, ...series, log: await readLines(end, index) }
    )));
  }

  /** The schedules with the checks that may know a secret. A service may log the secret of any schedule. */
  #listRuns(naming: readonly NamingCheck[]): Parameters<HostServiceReader["openCrashReader"]>[0] {
    const { schedules, fill } = this.#host;
    return this.#host.listSchedules().flatMap((name) => {
      const { checks, secrets } = schedules.findActive(name)?.definition ?? {};
      if (checks === undefined) return [];
      const own = naming.filter(({ schedule }) => schedule === name).map(({ check }) => check);
      const known = own.length > 0 ? checks : checks.filter(findRepair);
      const run = {
        ...schedules.createRunContext(name),
        checks: fill(known),
        secretVersions: secrets,
      };
      return { run, naming: own };
    });
  }
}
