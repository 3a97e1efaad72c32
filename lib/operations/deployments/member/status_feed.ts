/**
 * Gives the results of inspections to the member's status. The next scheduled run may be hours away, so a check
 * that an inspection has shown as failing runs again until it passes, also after the end of the deployment.
 * @module
 */
import { type Check, type CheckResult, isSuccess } from "../../../model/check.ts";
import { sameOf } from "../../../model/same.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { countsLines } from "../../../model/views/schedule_model.ts";
import type { DeploymentHost } from "./host.ts";
import type { ProbedChecks } from "../../schedules/probe_run.ts";
import type { RecentRuns } from "./recent_runs.ts";

/** Longer than the pause between inspections, so that these runs begin only when the inspections end. */
const FOLLOW_UP_MS = 15_000;
const FOLLOW_UPS_MAX = 40;

/** The feed of one schedule during one deployment. */
export class StatusFeed {
  readonly #host: DeploymentHost;
  readonly #countRuns: () => number;
  /** The checks in which an inspection has confirmed a new failure or warning. */
  readonly #blamed = new Set<string>();
  /** Those of them that have not passed since, and the checks that were skipped beside them. */
  readonly #open = new Set<string>();
  #cancel = () => {};

  constructor(name: string, host: DeploymentHost, runs: RecentRuns) {
    const before = runs.of(name).count;
    this.#host = host;
    this.#countRuns = () => Math.max(0, runs.of(name).count - before);
  }

  /** Shows the successes of an inspection, and the results of the checks that are `confirmed` not to pass. */
  show(schedule: Schedule, probed: ProbedChecks, confirmed: readonly string[]): void {
    for (const check of confirmed) this.#blamed.add(check);
    for (const { check, outcome } of confirmed.length > 0 ? probed.results : []) {
      if (confirmed.includes(check) || outcome.status === "skipped") this.#open.add(check);
    }
    this.#publish(schedule, probed, FOLLOW_UPS_MAX);
  }

  #publish({ name, version, definition }: Schedule, probed: ProbedChecks, followUps: number): void {
    const hidden = new Set(definition.checks.filter(needsScheduledRun).map((check) => check.name));
    const isShown = ({ check, outcome }: CheckResult) =>
      !hidden.has(check) && (isSuccess(outcome) || this.#open.has(check));
    const results = probed.results.filter(isShown);
    const disturbedRuns = new Map(Array.from(this.#blamed, (check) => [check, this.#countRuns()]));
    this.#host.showResults({ schedule: name, version, atMs: probed.atMs, results, disturbedRuns });
    for (const { check, outcome } of probed.results) {
      if (isSuccess(outcome) || hidden.has(check)) this.#open.delete(check);
    }
    this.#cancel();
    if (this.#open.size === 0 || followUps === 0) return;
    this.#cancel = this.#host.timers.after(FOLLOW_UP_MS, async () => {
      const schedule = this.#host.schedules.findActive(name);
      // A new version has had a run of its own.
      if (schedule?.version.hash !== version.hash || schedule.control.paused) return;
      const checks = definition.checks.filter((check) => this.#open.has(check.name));
      const again = await this.#host.schedules.probe(schedule, checks);
      if (!this.#host.schedules.isStopping) this.#publish(schedule, again, followUps - 1);
    });
  }
}

/** A log check must consume its lines, and the value of `same` is compared with other members. */
function needsScheduledRun(check: Check): boolean {
  return countsLines(check) || !!sameOf(check);
}
