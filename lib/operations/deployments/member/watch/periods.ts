/**
 * When deployments have watched each workload on this member. A crash in such a period is in the deployment's own
 * report, so it is no event of the history.
 * @module
 */
import { BoundedMap } from "../../../../base/bounded_map.ts";
import type { Clock } from "../../../../base/platform/runtime.ts";
import { isSameWorkload, type WorkloadName } from "../../../../checks/probes/workloads/workload.ts";
import type { WatchRecord } from "./record.ts";

/** The next run of a schedule judges the crashes of a period, so only the last few are needed. */
const PERIODS_MAX = 100;

/** The watches of one schedule for one deployment, including that of its rollback. The times are Unix times. */
interface Period {
  readonly deployment: string;
  readonly schedule: string;
  readonly workloads: readonly WorkloadName[];
  readonly fromMs: number;
  /** Set while a change has begun, and its workloads are not known yet. */
  readonly changeStartMs: number | undefined;
  untilMs: number;
}

/** The periods of one member. */
export class WatchedPeriods {
  readonly #clock: Clock;
  readonly #isActive: (deployment: string, schedule: string) => boolean;
  readonly #periods = new BoundedMap<string, Period>({ max: PERIODS_MAX });

  /** `isActive` says whether a deployment is still judged, or is rolling a schedule back. */
  constructor(clock: Clock, isActive: (deployment: string, schedule: string) => boolean) {
    this.#clock = clock;
    this.#isActive = isActive;
  }

  /** To be called with each new state of a watch. */
  note(schedule: string, { deployment, workloads, beganAtMs, change }: WatchRecord): void {
    if (beganAtMs === undefined || !this.#isActive(deployment, schedule)) return;
    const key = `${deployment} ${schedule}`;
    const { workloads: known = [], fromMs = beganAtMs, changeStartMs } = this.#periods.get(key) ??
      {};
    const added = workloads.filter((it) => !known.some((old) => isSameWorkload(it, old)));
    this.#periods.set(key, {
      ...{ deployment, schedule, fromMs, untilMs: Infinity },
      workloads: [...known, ...added.map(({ kind, name }) => ({ kind, name }))],
      changeStartMs: change && (changeStartMs ?? beganAtMs),
    });
  }

  /** Ends the periods of the deployments that have ended. */
  review(): void {
    for (const period of this.#periods.values()) {
      if (period.untilMs !== Infinity || this.#isActive(period.deployment, period.schedule)) {
        continue;
      }
      period.untilMs = this.#clock.wallMs();
    }
  }

  /** Whether a deployment has watched a workload at a Unix time. */
  covers(workload: WorkloadName, atMs: number): boolean {
    this.review();
    return [...this.#periods.values()].some(({ workloads, fromMs, untilMs }) =>
      fromMs <= atMs && atMs <= untilMs && workloads.some((it) => isSameWorkload(it, workload))
    );
  }

  /** The Unix time from which `covers` may still change its answer; `Infinity` if no change is under way. */
  findChangeStartMs(): number {
    this.review();
    const open = [...this.#periods.values()].filter(({ untilMs }) => untilMs === Infinity);
    return Math.min(...open.map(({ changeStartMs = Infinity }) => changeStartMs));
  }
}
