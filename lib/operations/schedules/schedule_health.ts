/**
 * Uses the schedules that `-healthy` names as the health check of this node, for drains and guarded batches.
 * @module
 */
import { checkType } from "../../checks/registry.ts";
import { wantsRunningService } from "../../checks/repairs/restarts.ts";
import { findWaiting } from "../../model/change_groups.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { healthSchedules } from "../../model/guard.ts";
import type { HealthSource } from "../drains/service_guard.ts";
import { healthProblem } from "../../model/views/schedule_model.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { ServingMemory, withoutFollowed, withoutTolerated } from "./serving_memory.ts";
import { Planner } from "./planner.ts";
import type { Haste } from "../../checks/runner/known_failures.ts";
import type { ProbedChecks } from "./probe_run.ts";

/** Who asks for the health of this node. */
export interface HealthQuestion {
  /** The schedule whose repairs the answer is to verify. */
  readonly repaired?: string | undefined;
  /** Set if a change waits for the answer. A check that has failed its last run then gets no retries. */
  readonly isUrgent?: boolean;
}

/** What `ScheduleHealth` needs from the scheduler. */
export interface ScheduleHealthHost {
  readonly catalog: Pick<Catalog, "get">;
  readonly serving: Pick<ServingMemory, "isExempt" | "isNew">;
  /** A schedule, if it targets this node. */
  readonly active: (name: string) => Schedule | undefined;
  /** As `Planner.runNow`. */
  readonly runNow: (name: string, options: HealthQuestion) => ReturnType<Planner["runNow"]>;
  /** As `probeChecks`. */
  readonly probe: (
    schedule: Schedule,
    checks: readonly Check[],
    haste?: Haste,
  ) => Promise<ProbedChecks>;
  /** Whether an operator has accepted the failure of a check on this node. */
  readonly isAccepted: ((schedule: string, check: string) => boolean) | undefined;
  /** Whether the deployment of the schedule `repaired` tolerates the failure of a check. */
  readonly isTolerated: (repaired: string, schedule: string, check: string) => boolean;
}

/** Decides whether this node is healthy, by running schedules. */
export class ScheduleHealth {
  readonly #host: ScheduleHealthHost;

  constructor(host: ScheduleHealthHost) {
    this.#host = host;
  }

  /**
   * Returns why a schedule does not run on this node; undefined if it does. `healthy` is a value of
   * `-healthy`, and may name several schedules.
   */
  whyNotRun(healthy: string): string | undefined {
    const own = this.#listActive(healthy);
    if (own.length === 0) return `schedule ${healthy} does not run on this member`;
    const paused = own.find(({ control }) => control.paused);
    return paused && `schedule ${paused.name} is paused`;
  }

  /** Runs the schedules that `healthy` names now. Resolves with the health problem, if any. */
  async check(healthy: string, question: HealthQuestion = {}): Promise<string | undefined> {
    const own = this.#listActive(healthy);
    if (own.length === 0) return this.whyNotRun(healthy);
    const problems = await Promise.all(own.map(({ name }) => this.#checkOne(name, question)));
    return problems.find((problem) => problem !== undefined);
  }

  /**
   * Like `check`, for a member that has left the target of those schedules. They no longer run here, so it only
   * probes their services and health checks.
   */
  async checkUntargeted(healthy: string): Promise<string | undefined> {
    const { catalog, probe, isAccepted } = this.#host;
    for (const schedule of healthSchedules(healthy).flatMap((name) => catalog.get(name) ?? [])) {
      const { name, definition: { checks } } = schedule;
      const wanted = checks.filter((it) => it.action === undefined || wantsRunningService(it))
        .filter((check) => !isAccepted?.(name, check.name));
      const problem = healthProblem((await probe(schedule, wanted)).results, checks);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  /** The schedules of `-healthy` that apply to this node. */
  #listActive(healthy: string): Schedule[] {
    return healthSchedules(healthy).flatMap((name) => this.#host.active(name) ?? []);
  }

  async #checkOne(name: string, question: HealthQuestion): Promise<string | undefined> {
    const { repaired } = question;
    const ran = this.whyNotRun(name) === undefined && await this.#host.runNow(name, question);
    const schedule = this.#host.active(name);
    if (!ran || schedule === undefined) return this.whyNotRun(name) ?? "no run has ended";
    const { checks } = schedule.definition;
    const findProblem = (results: readonly CheckResult[]) =>
      healthProblem(results, checks, (check) => this.#host.serving.isExempt(name, check));
    if (!repaired) {
      return findProblem(ran.results) ?? await this.#checkBehindChange(schedule, ran.results);
    }
    const isTolerated = (check: string) => this.#host.isTolerated(repaired, name, check);
    const counted = withoutTolerated(ran.results, checks, isTolerated);
    return findProblem(withoutFollowed(counted, checks));
  }

  /**
   * Runs the health checks that a change on its way has skipped. They may have begun to fail since their last run,
   * and a broken member must not wait for its fix as the last healthy one.
   */
  async #checkBehindChange(
    schedule: Schedule,
    results: readonly CheckResult[],
  ): Promise<string | undefined> {
    const { name, definition: { checks } } = schedule;
    const skipped = results.filter(({ outcome }) =>
      outcome.status === "skipped" && !outcome.planned
    );
    const hidden = new Set(skipped.map(({ check }) => check));
    const wanted = checks.filter((check) =>
      hidden.has(check.name) && check.action === undefined &&
      !this.#host.serving.isNew(schedule, check.name) &&
      !this.#host.isAccepted?.(name, check.name)
    );
    if (wanted.length === 0) return undefined;
    const probed = await this.#host.probe(schedule, wanted, {});
    return healthProblem(probed.results, checks);
  }

  /**
   * Whether a service of `healthy` fails now, so that a load balancer gets no answers from this node. Drift is no
   * such failure. In the schedule that is `repairing`, only its services and the checks behind its repairs count.
   */
  async isDown(healthy: string, repairing: string): Promise<boolean> {
    const { serving, isAccepted, probe } = this.#host;
    const answers = await Promise.all(
      this.#listActive(healthy).map(async (schedule) => {
        const { name, definition: { checks } } = schedule;
        const repaired = checks.filter(({ action }) => action).map((check) => check.name);
        const behind = findWaiting(checks, repaired, { inGroups: false });
        const asksService = (check: Check) =>
          check.action === undefined && !!checkType(check.type)?.seesOtherHosts &&
          (name !== repairing || behind.has(check.name));
        const wanted = checks.filter((check) => asksService(check) || wantsRunningService(check))
          .filter((check) => !check.skip && check.severity !== "warning")
          .filter((check) =>
            !serving.isNew(schedule, check.name) && !isAccepted?.(name, check.name)
          );
        return (await probe(schedule, wanted, {})).results;
      }),
    );
    return answers.flat().some(({ outcome }) => outcome.status === "fail");
  }

  /** Returns a schedule as a health check for drains. `repaired` is as in `DrainHost`. */
  asSource(schedule: string, repaired?: string): HealthSource {
    const target = this.#host.catalog.get(schedule)?.definition.target;
    const parts = healthSchedules(schedule).length > 1 &&
      this.#listActive(schedule).map(({ name }) => this.asSource(name));
    return {
      schedule,
      target,
      check: (options) => this.check(schedule, { ...options, repaired }),
      ...(parts && { parts }),
    };
  }
}
