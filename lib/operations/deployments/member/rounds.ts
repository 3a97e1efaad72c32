/**
 * The rounds of inspections on one member. Each schedule runs by itself, and is reported as soon as it has ended,
 * so a slow one delays neither the result of another nor its next run.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import type { DeploymentReport, ReportQuery } from "../report.ts";
import type { InspectionFindings, Inspector } from "./inspector.ts";

/** The pause between two inspections of a member that is watched. */
export const INSPECTION_INTERVAL_MS = 10_000;
/** A little less, so that a caller with that interval always gets a new run. */
const FRESH_MS = INSPECTION_INTERVAL_MS - 500;

type Work = Pick<Inspector, "prepare" | "listInspected" | "inspect">;

/** The newest round of one deployment. */
export class InspectionRounds {
  readonly #work: Work;
  readonly #clock: Clock;
  /** By schedule: the newest result in this round, and when it came. */
  readonly #found = new Map<string, InspectionFindings & { readonly atMs: number }>();
  /** The schedules that are running, also for an earlier round. */
  readonly #running = new Set<string>();
  #query: ReportQuery | undefined;
  #preparing: Promise<void> | undefined;
  #news = Promise.withResolvers<void>();

  constructor(work: Work, clock: Clock) {
    this.#work = work;
    this.#clock = clock;
  }

  /** What the round has found so far. */
  get state(): Pick<DeploymentReport, "round" | "unfinished" | "regressions" | "warnings"> {
    const round = this.#query?.round;
    if (round === undefined || this.#preparing) return { regressions: [] };
    const names = this.#schedules.map(({ name }) => name);
    const schedules = names.filter((name) => !this.#found.has(name));
    const found = names.flatMap((name) => this.#found.get(name) ?? []);
    return {
      ...schedules.length === 0 ? { round } : { unfinished: { round, schedules } },
      regressions: found.flatMap(({ failures }) => failures),
      warnings: found.flatMap(({ warnings }) => warnings),
    };
  }

  /** Starts the runs that a query needs. Resolves when they have ended, or when one has found a failure. */
  async start(query: ReportQuery): Promise<void> {
    if (query.round === undefined) return;
    if (this.#preparing) return await this.#preparing;
    const isNew = query.round !== this.#query?.round;
    this.#query = query;
    if (isNew) this.#found.clear();
    if (isNew && query.prepares) {
      this.#preparing = this.#work.prepare(query).finally(() => {
        this.#preparing = undefined;
      });
      return await this.#preparing;
    }
    const staleMs = this.#clock.nowMs() - FRESH_MS;
    for (const schedule of this.#schedules) {
      const { atMs = -Infinity } = this.#found.get(schedule.name) ?? {};
      if (atMs <= staleMs && !this.#running.has(schedule.name)) void this.#run(schedule, query);
    }
    if (this.#isBusy) await this.#news.promise;
  }

  get #schedules(): Schedule[] {
    const query = this.#query;
    return query === undefined || query.prepares ? [] : this.#work.listInspected(query);
  }

  get #isBusy(): boolean {
    return this.#running.size > 0 && this.#schedules.some(({ name }) => this.#running.has(name));
  }

  async #run(schedule: Schedule, query: ReportQuery): Promise<void> {
    const { name } = schedule;
    this.#running.add(name);
    const found = await this.#work.inspect(schedule, query);
    this.#running.delete(name);
    // A run that began before the round says nothing about the change that the round follows.
    if (query.round === this.#query?.round) {
      this.#found.set(name, { ...found, atMs: this.#clock.nowMs() });
    }
    if (this.#isBusy && found.failures.length === 0) return;
    this.#news.resolve();
    this.#news = Promise.withResolvers();
  }
}
