/**
 * The deployments of one node: it reports its own part, asks other members for a client, and judges
 * deployments whose client is gone.
 *
 * Invariants:
 * - A daemon never gives a version to a member. It can only withdraw the stages of a deployment that no client
 *   has ended (`store.ts`).
 * - An abort writes no schedule and no secret, so it cannot override `apply` or `secret set`.
 * - Only the members of a stage run a version before its deployment has ended.
 * - The client and the members decide by the same function (`next.ts`), from facts that members report.
 * @module
 */
import { within } from "../../base/platform/on_abort.ts";
import { findDeployment, type Schedule } from "../schedules/catalog.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { DeploymentEnd, RepairEvent, ScheduleRan } from "../../model/views/schedule_model.ts";
import { UNATTENDED_MS, UnattendedGuard } from "./member/guard.ts";
import type { DeploymentHost } from "./member/host.ts";
import { BASELINE_RECORDS } from "./member/baselines.ts";
import { StepOrder } from "./member/order.ts";
import { RecentRuns } from "./member/recent_runs.ts";
import { Reporter } from "./member/reporter.ts";
import { WatchedPeriods } from "./member/watch/periods.ts";
import { Watches } from "./member/watch/watches.ts";
import type { Watch } from "./member/watch/watch.ts";
import { type Deployment, DEPLOYMENTS, isIgnored, shortenId } from "./record.ts";
import {
  ASK_REPORT,
  type DeploymentReport,
  type DeploymentView,
  type MemberAnswer,
  type ReportQuery,
} from "./report.ts";
import { MemberRollbacks } from "./rollback/member_rollbacks.ts";
import { findWarnings } from "./warning.ts";
import { findOrigin } from "./origins.ts";
import { type HistoryReader, listEnds, listHistory } from "./history.ts";
import type { DeploymentRecord } from "../../model/views/records/deployment_records.ts";
import { findAbsenceReason, UpkeepAnnouncer } from "./member/absence_reasons.ts";
import { RollbackRecorder } from "./member/rollback_recorder.ts";
import { withRollbackMarks } from "./marked_repairs.ts";
import type { FleetView } from "../../model/views/fleet_model.ts";

/** Members that are asked at once. */
const PARALLEL_CALLS = 64;
/** A member delays its answer this long for an inspection, which saves the caller a poll. */
const ANSWER_WAIT_MS = 1_000;

/** The deployments of one node, from its construction to `close`. */
export class Deployments {
  /** When deployments have watched the workloads of this member. */
  readonly watched: WatchedPeriods;
  readonly #host: DeploymentHost;
  readonly #timers: TimerSet;
  readonly #runs: RecentRuns;
  readonly #order: StepOrder;
  readonly #rollbacks: MemberRollbacks;
  readonly #watches: Watches;
  readonly #reporters = new Map<string, Reporter>();
  readonly #guards = new Map<string, UnattendedGuard>();

  /** Raises `StoreError`. */
  constructor(given: DeploymentHost) {
    const timers = new TimerSet(given.timers);
    this.#timers = timers;
    const host = { ...given, timers };
    this.#host = host;
    this.#runs = new RecentRuns(host);
    this.#order = new StepOrder(host, this.#runs, (nodes, query) => this.ask(nodes, query));
    this.#rollbacks = new MemberRollbacks(host, this.#runs, {
      awaitTurn: (id, name) => this.#order.awaitEarlierRollbacks(id, name),
      listRestarted: (name) => this.#watches.listRestarted(name),
    });
    this.watched = new WatchedPeriods(host.clock, (id, name) => this.#isWatching(id, name));
    host.store.onChange(() => this.watched.review());
    this.#watches = new Watches(host, {
      periods: this.watched,
      listRepaired: (name) =>
        new Set([
          ...this.#rollbacks.findChanges(name)?.checks ?? [],
          ...this.#runs.of(name).repairs.keys(),
        ]),
      isRegular: (name, check) => this.#runs.of(name).failedAtMs.has(check),
      isDeploying: () => this.#isDeploying(),
    });
    host.schedules.attach({
      findBlock: (schedule) => this.#order.findBlock(schedule),
      findOrigin: ({ entry }) => findOrigin(host.origins, entry),
      findRequester: (name) => {
        const deployment = this.#order.findRequester(name);
        return deployment && shortenId(deployment.id);
      },
      tolerates: (deployed, name, check) => {
        const deployment = this.#findChanger(deployed);
        const schedule = host.catalog.get(name);
        return !!deployment && !!schedule && this.#reporter(deployment).tolerates(schedule, check);
      },
      ignores: (name, check) => isIgnored(this.#findChanger(name) ?? {}, name, check),
      rollsBack: (name) => this.#findChanger(name)?.isRollback ?? false,
      findWarnings: () => findWarnings(host),
      noteChange: (schedule, repaired) => this.#runs.noteChange(schedule, repaired),
      findGate: (name) => this.#rollbacks.findGate(name),
      isRollingBack: (name) => {
        const { deployment, rollback } = this.#rollbacks.findChanges(name) ?? {};
        if (rollback !== undefined) return rollback.state === "pending";
        return deployment !== undefined && host.store.isLive(deployment);
      },
      retain: (schedule, repair) => this.#rollbacks.retain(schedule, repair),
      beforeRepair: (schedule, found) =>
        this.#watches.beforeRepair(this.#openWatch(schedule), found),
      afterRepair: (name, result, actionId) => {
        const schedule = host.schedules.findActive(name);
        const hasLeftProcess = async () => !actionId || await host.isActionAlive(actionId);
        if (schedule) this.#openWatch(schedule)?.afterRepair(result, hasLeftProcess);
        void this.#watches.poll();
      },
    });
    host.calls.serve(
      ASK_REPORT,
      async (query, from) => ({ report: await this.#report(query, from) }),
    );
    new UpkeepAnnouncer(host, () => this.#isDeploying());
    host.store.onChange((deployment) => this.#update(deployment));
    for (const deployment of host.store.all()) this.#guard(deployment);
  }

  /** To be called with each run and repair of this node. */
  notice(event: ScheduleRan | RepairEvent): void {
    this.#watches.dropOutdated(event.schedule);
    this.watched.review();
    if (event.type === "schedule_ran") {
      this.#runs.noteRun(event, () => this.#isDeploying());
      this.#order.noteRun(event.schedule);
    } else {
      this.#runs.noteRepair(event, () => this.#isDeploying());
      for (const reporter of this.#reporters.values()) reporter.noteRepair(event);
    }
    const schedule = this.#host.schedules.findActive(event.schedule);
    if (schedule && event.type !== "repair_started") this.#review(schedule);
  }

  /** To be called when a maintenance or a drain may have begun or ended. */
  holdsChanged(): void {
    const { catalog, schedules } = this.#host;
    if (this.#reporters.size === 0) return;
    for (const schedule of catalog.all().flatMap(({ name }) => schedules.findActive(name) ?? [])) {
      this.#review(schedule);
    }
  }

  /** The deployments that have a client or a stage, and the newest one; or `all`. The newest comes first. */
  list({ all = false } = {}): DeploymentView[] {
    return this.#host.store.all().map((each) => this.#view(each))
      .filter((view, index) => all || index === 0 || isUnfinished(view));
  }

  /** As `listHistory`. */
  describe(id: string | undefined, reader: HistoryReader): Promise<DeploymentRecord[]> {
    return listHistory(this.#host, id, reader);
  }

  /** As `listEnds`. */
  listEnds(): DeploymentEnd[] {
    return listEnds(this.#host);
  }

  /** As `withRollbackMarks`. */
  markRollbacks(fleet: FleetView): FleetView {
    return withRollbackMarks(fleet, () => this.#host.store.all());
  }

  /** A deployment by its id. */
  find(id: string): DeploymentView | undefined {
    const deployment = this.#host.store.get(id);
    return deployment && this.#view(deployment);
  }

  /** Renews or releases the lease of a client. */
  renew(id: string, options: { readonly isReleased: boolean }): Promise<void> {
    return this.#host.store.renew(id, options);
  }

  /** Asks members for their reports. */
  async ask(nodes: readonly string[], query: ReportQuery): Promise<MemberAnswer[]> {
    const { calls, members } = this.#host;
    const answers: MemberAnswer[] = [];
    const queue = nodes.entries();
    await Promise.all(Array.from({ length: Math.min(PARALLEL_CALLS, nodes.length) }, async () => {
      for (const [index, node] of queue) {
        const isUp = node === members.self || members.isUp(node);
        const result = isUp ? await calls.call(node, ASK_REPORT, query) : undefined;
        const isOld = result?.ok === false && result.failure === "unsupported" &&
          members.member(node)?.version === undefined;
        const absenceReason = isOld ? "unsupported" : findAbsenceReason(this.#host, node);
        answers[index] = { node, isUp, absenceReason, ...result?.ok && result.response };
      }
    }));
    return answers;
  }

  /** Ends the timers. To be called after the runner is closed, and before the schedules stop. */
  close(): void {
    this.#timers.close();
    this.#rollbacks.close();
  }

  #isDeploying(): boolean {
    const { store } = this.#host;
    return store.all().some(({ id, state }) =>
      store.isLive(id) || (state !== "committed" && store.silentForMs(id) < UNATTENDED_MS)
    );
  }

  /** Whether a deployment is still judged, or has yet to roll a schedule back on this member. */
  #isWatching(id: string, name: string): boolean {
    const { store } = this.#host;
    const state = store.get(id)?.state;
    if (state === undefined) return false;
    const { deployment, rollback } = this.#rollbacks.findChanges(name) ?? {};
    if (store.isLive(id) || (deployment === id && rollback?.state === "pending")) return true;
    const isUnsettled = state === "aborted"
      ? deployment === id && !rollback
      : state !== "committed";
    return isUnsettled && store.silentForMs(id) < UNATTENDED_MS;
  }

  /** The reporters that may watch a schedule, the newest first. That of its stage is created if needed. */
  #listReporters(schedule: Schedule): Reporter[] {
    const staging = this.#host.store.get(findDeployment(schedule) ?? "");
    return staging ? [this.#reporter(staging)] : [...this.#reporters.values()].reverse();
  }

  #openWatch(schedule: Schedule): Watch | undefined {
    return this.#listReporters(schedule).values().map((it) => it.openWatch(schedule)).find(Boolean);
  }

  #review(schedule: Schedule): void {
    for (const reporter of this.#listReporters(schedule)) void reporter.review(schedule);
  }

  /** The deployment that is changing a schedule, also on a member that gets its version late. */
  #findChanger(name: string): Deployment | undefined {
    const { store, catalog } = this.#host;
    return store.get(catalog.findStage(name)?.deployment ?? "") ?? this.#order.findRequester(name);
  }

  async #report(query: ReportQuery, from: string): Promise<DeploymentReport | undefined> {
    const { store, replication, members, schedules } = this.#host;
    if (store.get(query.id) === undefined && from !== members.self) {
      await replication.pull(from, { name: DEPLOYMENTS, key: query.id });
    }
    const deployment = store.get(query.id);
    if (deployment === undefined) return undefined;
    const reporter = this.#reporter(deployment);
    await within(
      Promise.all([reporter.inspect(query), this.#watches.idle]),
      ANSWER_WAIT_MS,
      this.#timers,
    );
    reporter.advance(query);
    const drainTest = query.withDrainTest ? await reporter.testDrain(query) : undefined;
    const report = { ...await reporter.report(query), ...drainTest && { drainTest } };
    // A daemon that stops skips its checks, and would report its schedules as absent.
    if (schedules.isStopping) return undefined;
    if (!query.withLeases) return report;
    return { ...report, leaseHolders: schedules.listLeaseHolders(query.schedule ?? "") };
  }

  #reporter(deployment: Deployment): Reporter {
    const past = { runs: this.#runs, rollbacks: this.#rollbacks, watches: this.#watches };
    const reporter = this.#reporters.get(deployment.id) ??
      new Reporter(deployment, this.#host, past);
    this.#reporters.set(deployment.id, reporter);
    return reporter;
  }

  #update(deployment: Deployment): void {
    this.#guard(deployment);
    if (this.#host.store.isLive(deployment.id)) return;
    const needed = new Set(
      this.list().filter(isUnfinished).flatMap(({ deployment: it }) => [it.id, ...it.continues]),
    );
    for (const id of this.#reporters.keys()) if (!needed.has(id)) this.#reporters.delete(id);
    this.#watches.keepOnly(needed);
    const baselines = this.#host.records(BASELINE_RECORDS);
    for (const [id] of baselines.list()) {
      if (!needed.has(id)) void baselines.put(id, undefined, { lazy: true });
    }
  }

  #guard(deployment: Deployment): void {
    const { id } = deployment;
    const guard = this.#guards.get(id) ?? new UnattendedGuard(id, this.#host, {
      reporter: () => this.#reporter(deployment),
      ask: (nodes, query) => this.ask(nodes, query),
    });
    guard.update();
    void new RollbackRecorder(deployment, this.#host, (nodes, query) => this.ask(nodes, query))
      .watch();
    if (this.#host.store.isOpen(id)) this.#guards.set(id, guard);
    else this.#guards.delete(id);
  }

  #view(deployment: Deployment): DeploymentView {
    const { store, catalog } = this.#host;
    return {
      deployment,
      isLive: store.isLive(deployment.id),
      entries: deployment.steps.map(({ schedule }) => ({
        schedule,
        hash: catalog.entry(schedule)?.hash,
        hasStage: catalog.findStage(schedule)?.deployment === deployment.id,
        isPaused: catalog.get(schedule)?.control.paused ?? false,
      })),
    };
  }
}

function isUnfinished({ isLive, entries }: DeploymentView): boolean {
  return isLive || entries.some(({ hasStage }) => hasStage);
}
