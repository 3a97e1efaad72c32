/**
 * A member's part in `same` checks: the values that its summary carries, and whether they are still settling.
 * @module
 */
import type { Clock } from "../../base/platform/runtime.ts";
import { comparedKey } from "../../model/views/fleet/compared_key.ts";
import { hashValue } from "../../model/views/fleet/differences.ts";
import {
  type ComparedValue,
  FORMER_VALUES_MAX,
  type OwnState,
  type RunState,
} from "../../model/views/fleet_model.ts";
import type { ScheduleInfo, ScheduleRan, ScheduleView } from "../../model/views/schedule_model.ts";

/** The time that a run and its summary may take, beyond the interval of its schedule. */
const RUN_MARGIN_MS = 30_000;

/**
 * Computes the compared values after a run. A new value is _settling_, and raises no alert, for `alertAfter`
 * runs. After a change it settles for at least two runs, because the other members run at other times. A
 * value that keeps changing does not start settling again, or it would never alert.
 *
 * A member in maintenance keeps its earlier vote, whatever it finds.
 */
export function nextCompared(
  last: readonly ComparedValue[] = [],
  { results, repeated, atMs }: Pick<ScheduleRan, "results" | "repeated" | "atMs">,
  { alertAfter = 1, isInMaintenance = false } = {},
): ComparedValue[] {
  const steadyRuns = Math.max(2, alertAfter);
  const sinceS = Math.floor(atMs / 1_000);
  return results.flatMap(({ check, compared: value }) => {
    if (value === undefined && !isInMaintenance) return [];
    const key = comparedKey(check);
    const before = last.find((each) => each.key === key);
    if (value === undefined) return before ?? [];
    if (before === undefined) return { key, value, sinceS, runs: 1, settling: alertAfter - 1 };
    if (repeated?.has(check)) return before;
    const settling = Math.max(0, before.settling - 1);
    const { vote = before.value } = before;
    const found = { key, value, ...(isInMaintenance && vote !== value && { vote }) };
    const { firstS = before.sinceS, former } = before;
    if (before.value === value) {
      const runs = Math.min(before.runs + 1, steadyRuns);
      return { ...found, sinceS: before.sinceS, runs, settling, ...(former && { firstS, former }) };
    }
    const wasSteady = before.runs >= steadyRuns;
    const ended = wasSteady || !former ? [{ hash: hashValue(before.value), untilS: sinceS }] : [];
    return {
      ...found,
      sinceS,
      runs: 1,
      settling: wasSteady ? steadyRuns - 1 : settling,
      firstS,
      former: [...ended, ...former ?? []].slice(0, FORMER_VALUES_MAX),
    };
  });
}

/** Marks the compared values that a job on this node is about to change, or may have changed. */
export class OwnJobs {
  readonly #schedules: Pick<ScheduleView, "findJobStartMs">;
  readonly #clock: Clock;
  /** The last time at which a job had work here, and the start of its run; in Unix milliseconds. */
  #last = { startMs: 0, endMs: -Infinity, isOver: true };

  constructor(schedules: Pick<ScheduleView, "findJobStartMs">, clock: Clock) {
    this.#schedules = schedules;
    this.#clock = clock;
  }

  /** The runs of a state, with `jobSinceS`. */
  mark({ runs, repairing }: Pick<OwnState, "runs" | "repairing">): readonly RunState[] {
    if (!runs.some(({ compared }) => compared)) return runs;
    const starts = [...runs.filter(({ awaitsTurn }) => awaitsTurn), ...repairing]
      .flatMap(({ schedule }) => this.#schedules.findJobStartMs(schedule) ?? []);
    const isOver = starts.length === 0;
    const endMs = this.#clock.wallMs();
    if (!isOver) this.#last = { startMs: Math.min(...starts), endMs, isOver };
    else if (!this.#last.isOver) this.#last = { ...this.#last, endMs, isOver };
    const jobSinceS = Math.floor(this.#last.startMs / 1_000);
    return runs.map((run) =>
      run.compared && run.atMs <= this.#last.endMs ? { ...run, jobSinceS } : run
    );
  }
}

/**
 * Finds the schedules with `same` whose values may differ because of a roll-out that this node has issued.
 */
export class OwnRollouts {
  readonly #isUnderWay: () => boolean;
  readonly #clock: Clock;
  #wasUnderWay = false;
  #endedMs = -Infinity;

  constructor(isUnderWay: () => boolean, clock: Clock) {
    this.#isUnderWay = isUnderWay;
    this.#clock = clock;
  }

  /** Lists the names of those schedules. The effect of the last stage shows only in the run after its end. */
  listAffected(schedules: Iterable<ScheduleInfo>): string[] {
    const compared = [...schedules].filter(({ checks }) => checks.some(({ same }) => same));
    if (compared.length === 0) return [];
    const isUnderWay = this.#isUnderWay();
    const nowMs = this.#clock.nowMs();
    if (isUnderWay || this.#wasUnderWay) this.#endedMs = nowMs;
    this.#wasUnderWay = isUnderWay;
    return compared.filter(({ timing }) =>
      nowMs - this.#endedMs < (timing.type === "every" ? timing.everyMs : 0) + RUN_MARGIN_MS
    ).map(({ name }) => name);
  }
}
