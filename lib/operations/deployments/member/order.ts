/**
 * Keeps the order of a deployment's file where no client enforces it:
 * - A member that was down or is new gets all versions at once. It applies each after the earlier ones.
 * - An abort withdraws all stages at once. A rollback waits for the rollbacks of the earlier schedules, also
 *   on other members, so that a database has its old password before its clients restart. Members that take
 *   turns also wait for the failing ones.
 * - A schedule that the deployment is going to remove must not overwrite what its successor writes.
 * @module
 */
import { encodeUtf8 } from "../../../base/utf8.ts";
import { findWaiting } from "../../../model/change_groups.ts";
import { isAtMostWarning } from "../../../model/check.ts";
import type { Records } from "../../../base/platform/records.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import type { RepairBlock } from "../../schedules/repair_log.ts";
import { runsAtOnce } from "../../schedules/timing.ts";
import type { ScheduleRan } from "../../../model/views/schedule_model.ts";
import { type Deployment, type DeploymentStep, findStepIndex, listWithdrawn } from "../record.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import type { GuardParts } from "./guard.ts";
import { type DeploymentHost, sleep } from "./host.ts";
import type { RecentRuns } from "./recent_runs.ts";
import { sortByFile } from "../rollback_order.ts";
import type { ScheduleProgress } from "../report.ts";

/** The longest wait of a rollback for the earlier ones. One of them may itself need this one. */
const ROLLBACK_WAIT_MS = 30_000;
/** The entries of a commit are written in order, but may arrive in another order within this time. */
const TRANSIT_MS = 60_000;
const POLL_MS = 500;
/** The most members of each earlier stage that a rollback asks. */
const ASKED_MAX = 3;

/** The order of the schedules on one member. */
export class StepOrder {
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #ask: GuardParts["ask"];
  readonly #records: Records;
  /** By schedule: the `digestVersion` of the last version that has had its turn on this member. */
  readonly #applied: Map<string, string>;
  readonly #blocked = new Set<string>();

  /** Raises `StoreError`. */
  constructor(host: DeploymentHost, runs: RecentRuns, ask: GuardParts["ask"]) {
    this.#host = host;
    this.#runs = runs;
    this.#ask = ask;
    this.#records = host.records("deployments.applied");
    const decoder = new TextDecoder();
    this.#applied = new Map(this.#records.list().map(([name, it]) => [name, decoder.decode(it)]));
    host.catalog.onChange(({ entry: { key }, after }) => {
      if (after === undefined && this.#applied.delete(key)) void this.#records.put(key, undefined);
      this.#release();
    });
  }

  /** Why the repairs of a schedule must wait, if they must. */
  findBlock(schedule: Schedule): RepairBlock | undefined {
    const reason = this.#findReason(schedule);
    if (reason === undefined) return undefined;
    this.#blocked.add(schedule.name);
    return { why: "not_synced", reason, isQueued: true };
  }

  /** The deployment whose change, or whose rollback, this member is making with a schedule. */
  findRequester(name: string): Deployment | undefined {
    const { store, catalog } = this.#host;
    const last = store.all().find((each) => findStepIndex(each, name) >= 0);
    if (last === undefined) return undefined;
    const schedule = catalog.get(name);
    const { from, to, isChanged } = last.steps[findStepIndex(last, name)]!;
    const digest = schedule && digestVersion(schedule.definition);
    const isItsVersion = digest === (last.rolledBack.includes(name) ? from : to);
    const isDue = store.isLive(last.id) || this.#applied.get(name) !== digest;
    return isChanged && isDue && (schedule?.isStaged || isItsVersion) ? last : undefined;
  }

  /** To be called after each run. */
  noteRun(name: string): void {
    const schedule = this.#host.schedules.findActive(name);
    const digest = schedule && digestVersion(schedule.definition);
    if (digest && this.#applied.get(name) !== digest && this.#hasHadTurn(schedule)) {
      this.#applied.set(name, digest);
      void this.#records.put(name, encodeUtf8(digest), { lazy: true });
    }
    this.#release();
  }

  #hasHadTurn(schedule: Schedule): boolean {
    this.#runs.ensureRun(schedule.name);
    const state = this.#runs.readPhase(schedule);
    if (state.phase !== "finished") return false;
    const { held, results } = state.ran;
    if (held.some(({ why }) => why === "silence")) return false;
    // A run may end before its repairs ask for their turn, for example on a full disk.
    const hasWorkLeft = results.length > 0;
    return !hasWorkLeft || this.#findReason(schedule) === undefined;
  }

  #release(): void {
    for (const name of this.#blocked) {
      const schedule = this.#host.schedules.findActive(name);
      if (schedule && this.#findReason(schedule) !== undefined) continue;
      this.#blocked.delete(name);
      this.#host.schedules.runSoon(name);
    }
  }

  #findReason(schedule: Schedule): string | undefined {
    const { name, definition, isStaged, entry } = schedule;
    if (isStaged) return undefined;
    const listing = this.#host.store.all().flatMap((deployment) => {
      const index = findStepIndex(deployment, name);
      const isSent = index >= 0 && !deployment.rolledBack.includes(name);
      return isSent ? { deployment, step: deployment.steps[index]! } : [];
    });
    const isReplaced = listing.some(({ deployment, step }) =>
      step.to === undefined && step.counter === entry.counter && this.#isStagedHere(deployment)
    );
    if (isReplaced) return "an unfinished deployment is going to remove the schedule";
    const digest = digestVersion(definition);
    if (this.#applied.get(name) === digest || !runsAtOnce(definition)) return undefined;
    const { deployment } =
      listing.find(({ deployment: { state }, step }) =>
        step.to === digest && (state === "committed" || state === "aborted")
      ) ?? {};
    // A repeated deploy of the same files lists every step as unchanged, also for a member that missed both.
    const changing = listing.find(({ step }) => step.to === digest && step.isChanged)?.deployment;
    const changedWith = changing?.steps.filter(({ isChanged }) => isChanged) ?? [];
    if (deployment === undefined) return undefined;
    const steps = this.#orderSteps(deployment);
    const awaited = steps.slice(0, findStepIndex({ steps }, name)).find((step) => {
      const hasNewVersion = step.isChanged ||
        changedWith.some((it) => it.schedule === step.schedule && it.to === step.to);
      return this.#isDue(deployment, step, hasNewVersion);
    });
    return awaited && `it waits for schedule ${awaited.schedule}, which was deployed before it`;
  }

  /** The reverse order of a rollback suits only a member that has something to roll back. */
  #orderSteps({ steps, isRollback }: Deployment): readonly DeploymentStep[] {
    const { schedules, store } = this.#host;
    const isNew = ({ schedule }: DeploymentStep) =>
      runsAtOnce(schedules.findActive(schedule)?.definition) && !this.#applied.has(schedule);
    return isRollback && steps.some(isNew) ? sortByFile(store.all(), steps) : steps;
  }

  #isStagedHere({ id, steps }: Deployment): boolean {
    return steps.some(({ schedule }) => {
      const { isStaged, versions } = this.#host.catalog.get(schedule) ?? {};
      return isStaged && versions!.stage!.deployment === id;
    });
  }

  /** Whether this member has yet to do the work of an earlier step. */
  #isDue({ id, rolledBack }: Deployment, step: DeploymentStep, hasNewVersion: boolean): boolean {
    const { catalog, schedules, isAccepted } = this.#host;
    const { schedule: name, counter, isChanged, to } = step;
    if (to === undefined || rolledBack.includes(name)) return false;
    const schedule = schedules.findActive(name);
    const isInTransit = (catalog.entry(name)?.counter ?? 0) < counter + Number(isChanged) ||
      (catalog.get(name)?.versions.stage?.deployment === id && !schedule?.isStaged);
    if (isInTransit) return this.#host.store.silentForMs(id) < TRANSIT_MS;
    if (!schedule || !runsAtOnce(schedule.definition) || schedule.control.paused) return false;
    this.#runs.ensureRun(schedule.name);
    const state = this.#runs.readPhase(schedule);
    if (state.phase !== "finished") return true;
    // A repair that has failed all along must not keep the member from its other schedules.
    const { checks } = schedule.definition;
    const { repairs } = this.#runs.of(name);
    const prompted = findWaiting(checks, repairs.keys().filter((it) => !fails(state.ran, it)));
    return checks.some(({ name: check, action }) =>
      action !== undefined && fails(state.ran, check) && !isAccepted(name, check) &&
      ((schedules.isNew(schedule, check) && (hasNewVersion || repairs.has(check))) ||
        prompted.has(check))
    );
  }

  /** Resolves when the rollbacks that come before this one have ended, or have had their time. */
  async awaitEarlierRollbacks(id: string, name: string): Promise<void> {
    const { catalog, store, members, schedules } = this.#host;
    const { rolledBack = [], failing = [] } = store.get(id) ?? {};
    const listStaged = (schedule: string) => catalog.findStage(schedule)?.nodes ?? [];
    const withdrawn = listWithdrawn(store.get(id), members.self);
    const earlier = withdrawn.slice(0, Math.max(0, withdrawn.indexOf(name)));
    const others = earlier.filter((other) => rolledBack.includes(other)).flatMap((other) =>
      listStaged(other).slice(0, ASKED_MAX)
    );
    await this.#awaitRollbacks(id, earlier, [...new Set([members.self, ...others])]);
    const takesTurns = catalog.get(name)?.definition.brakes.maxRepairing !== undefined;
    const isServing = !failing.includes(members.self) && schedules.findDrain(name) === undefined;
    if (!takesTurns || !isServing) return;
    const urgent = failing.filter((node) => listStaged(name).includes(node));
    await this.#awaitRollbacks(id, [name], urgent.slice(0, ASKED_MAX));
  }

  async #awaitRollbacks(
    id: string,
    names: readonly string[],
    nodes: readonly string[],
  ): Promise<void> {
    const { clock, store } = this.#host;
    if (names.length === 0) return;
    // After a partial abort, a member may stay in the stage with the version that it had before.
    const isDue = ({ schedule, isStaged }: ScheduleProgress) =>
      isStaged && store.get(id)?.rolledBack.includes(schedule);
    for (const deadlineMs = clock.nowMs() + ROLLBACK_WAIT_MS; clock.nowMs() < deadlineMs;) {
      const answers = await this.#ask(nodes, { id, isChanged: true });
      const isOpen = answers.flatMap(({ report }) => report?.schedules ?? []).some((each) =>
        names.includes(each.schedule) && (each.rollback?.state === "pending" || isDue(each))
      );
      if (!isOpen) return;
      await sleep(this.#host, POLL_MS);
    }
  }
}

function fails({ results }: ScheduleRan, name: string): boolean {
  return results.some(({ check, outcome }) => check === name && !isAtMostWarning(outcome));
}
