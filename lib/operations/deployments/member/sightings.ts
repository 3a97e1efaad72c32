/**
 * Runs an observer's checks of other hosts while a stage or a rollback is in progress, so that the client can name
 * an outage early. These runs are apart from the inspections, and decide nothing.
 * @module
 */
import type { Schedule } from "../../schedules/catalog.ts";
import type { ReportQuery, Sighting } from "../report.ts";
import type { Inspector } from "./inspector.ts";

type Work = Pick<Inspector, "listInspected" | "sight">;

/** The sightings of one deployment on this member. */
export class Sightings {
  readonly #work: Work;
  /** By schedule: its last two runs, the newest first. */
  readonly #runs = new Map<string, readonly Sighting[]>();
  readonly #running = new Set<string>();
  #lookout: number | undefined;

  constructor(work: Work) {
    this.#work = work;
  }

  /** The results on which the last two runs of each schedule agree. */
  get confirmed(): Sighting[] {
    return [...this.#runs.values()].flatMap(([last, before]) => {
      if (last === undefined || before === undefined) return [];
      const failed = new Set(before.failures.map(({ check }) => check));
      const passed = new Set(before.passing);
      return {
        schedule: last.schedule,
        failures: last.failures.filter(({ check }) => failed.has(check)),
        passing: last.passing.filter((check) => passed.has(check)),
      };
    });
  }

  /** Runs each observed schedule that is not running yet. Resolves when those runs have ended. */
  async start(query: ReportQuery): Promise<void> {
    if (query.lookout !== this.#lookout) this.#runs.clear();
    this.#lookout = query.lookout;
    const idle = this.#work.listInspected(query).filter(({ name }) => !this.#running.has(name));
    await Promise.all(idle.map((schedule) => this.#run(schedule)));
  }

  async #run(schedule: Schedule): Promise<void> {
    const { name } = schedule;
    const lookout = this.#lookout;
    this.#running.add(name);
    const sighting = await this.#work.sight(schedule);
    this.#running.delete(name);
    if (lookout !== this.#lookout) return;
    this.#runs.set(name, [sighting, ...this.#runs.get(name) ?? []].slice(0, 2));
  }
}
