/**
 * Records the end of a rollback that no client watches. One member waits for the others, inspects them as the
 * client would, and writes a note. It changes nothing on any host.
 * @module
 */
import { AbsenceTimer, describeLoss } from "../absences.ts";
import { next } from "../next.ts";
import type { DeployFailure, Participant } from "../judge/situation.ts";
import { isRollingBack } from "../outcome.ts";
import type { Deployment } from "../record.ts";
import { type Recovery, ROLLBACK_WATCH_MS, summarizeRecoveries } from "../recovery.ts";
import { findProgress, type ReportQuery } from "../report.ts";
import { describeRollbackWait, readRecovery } from "../rollback_reports.ts";
import type { GuardParts } from "./guard.ts";
import { type DeploymentHost, sleep } from "./host.ts";

/** Longer than the time that a client needs to take the lease. */
const POLL_MS = 4_000;
/** A failure counts if it lasts this long. Meanwhile a guard may blame an earlier step, which starts a new watch. */
const RECOVERY_MS = 60_000;
/** A member that is still at work after this time has not recovered. */
const PATIENCE_MS = 30 * 60_000;

/** The watch over one state of a deployment. A renewal of its lease, or another abort, ends the watch. */
export class RollbackRecorder {
  readonly #deployment: Deployment;
  readonly #host: DeploymentHost;
  readonly #ask: GuardParts["ask"];
  readonly #absences = new AbsenceTimer();
  readonly #deadlineMs: number;
  /** By schedule whose members have finished. */
  readonly #recoveries = new Map<string, Recovery>();
  #round: number | undefined;

  constructor(deployment: Deployment, host: DeploymentHost, ask: GuardParts["ask"]) {
    this.#deployment = deployment;
    this.#host = host;
    this.#ask = ask;
    this.#deadlineMs = host.clock.nowMs() + PATIENCE_MS;
  }

  /** Resolves when the end is recorded, or the watch is no longer needed. */
  async watch(): Promise<void> {
    let [isWatched, hasFailed] = [false, false];
    while (this.#isNeeded) {
      await sleep(this.#host, POLL_MS);
      if (!this.#isResponsible || !await this.#haveFinished()) continue;
      if (!isWatched) await sleep(this.#host, ROLLBACK_WATCH_MS);
      isWatched = true;
      const failures = await this.#inspect();
      if (failures === undefined || !this.#isResponsible) continue;
      if (failures.length === 0 || hasFailed) return await this.#record(failures);
      hasFailed = true;
      this.#round = undefined;
      await sleep(this.#host, RECOVERY_MS);
    }
  }

  get #isNeeded(): boolean {
    const deployment = this.#deployment;
    return this.#host.store.get(deployment.id) === deployment &&
      isRollingBack(deployment, this.#host);
  }

  /** The first member of this release is responsible, unless it is cut off from most others. */
  get #isResponsible(): boolean {
    const { members, store, schedules } = this.#host;
    if (!this.#isNeeded || store.isLive(this.#deployment.id) || schedules.isStopping) return false;
    const up = members.scheduling().map(({ name }) => name).sort();
    const all = members.all().filter(({ name }) => members.member(name)?.state !== "left");
    const release = members.member(members.self)?.version;
    const first = up.find((name) => members.member(name)?.version === release);
    return first === members.self && 2 * up.length >= all.length;
  }

  get #isOverdue(): boolean {
    return this.#host.clock.nowMs() >= this.#deadlineMs;
  }

  async #haveFinished(): Promise<boolean> {
    for (const schedule of this.#deployment.rolledBack) {
      if (this.#recoveries.has(schedule)) continue;
      const old = this.#host.catalog.get(schedule)?.versions.present;
      const isBusy = (member: Participant) => {
        const progress = findProgress(member, schedule);
        return !member.lost && (!progress || describeRollbackWait(progress, old) !== undefined);
      };
      const members = await this.#poll(this.#listStaged(schedule), "changed", { schedule });
      if (members.some(isBusy) && !this.#isOverdue) return false;
      const ended = members.map((it) => isBusy(it) ? { ...it, lost: "it has not finished" } : it);
      this.#recoveries.set(schedule, readRecovery(ended, schedule));
    }
    return true;
  }

  /** The checks that passed in the baseline, and fail now; undefined while they are running. */
  async #inspect(): Promise<readonly DeployFailure[] | undefined> {
    if (this.#recoveries.values().some(({ failures }) => failures.length > 0)) return [];
    const { steps, observers, turn } = this.#deployment;
    this.#round ??= Math.floor(this.#host.clock.wallMs());
    const round = this.#round;
    const changed = new Set(steps.flatMap(({ schedule }) => this.#listStaged(schedule)));
    const unchanged = new Set(observers.flatMap(({ nodes }) => nodes)).difference(changed);
    const members = [
      ...await this.#poll([...changed], "changed", { round }),
      ...await this.#poll([...unchanged], "observer", { round }),
    ];
    const decision = next(this.#deployment, {
      members,
      round,
      step: turn,
      ends: "rollback",
      thresholds: new Map(),
    });
    if (decision.type === "abort") return decision.failures;
    if (decision.type !== "wait") return [];
    if (!this.#isOverdue) return undefined;
    return decision.waits.map(({ node, activity }) => ({ node, reason: activity }));
  }

  async #poll(
    nodes: readonly string[],
    part: Participant["part"],
    query: Pick<ReportQuery, "schedule" | "round">,
  ): Promise<Participant[]> {
    const { id } = this.#deployment;
    const answers = await this.#ask(nodes, { ...query, id, isChanged: part !== "observer" });
    const nowMs = this.#host.clock.nowMs();
    return answers.map((answer) => {
      const absentMs = this.#absences.measure(answer, { answers: !!answer.report, nowMs });
      return { ...answer, part, lost: answer.report ? undefined : describeLoss(answer, absentMs) };
    });
  }

  #listStaged(schedule: string): readonly string[] {
    const stage = this.#host.catalog.findStage(schedule);
    return stage?.deployment === this.#deployment.id ? stage.nodes : [];
  }

  #record(failures: readonly DeployFailure[]): Promise<void> {
    const { store, clock } = this.#host;
    const inspected = [this.#deployment.rolledBack[0]!, { failures, lasting: [] }] as const;
    const end = summarizeRecoveries([...this.#recoveries, inspected], clock.wallMs());
    return store.endRollback(this.#deployment, end);
  }
}
