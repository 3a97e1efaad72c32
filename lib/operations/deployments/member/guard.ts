/**
 * Judges a deployment whose client is gone. For ten minutes, each changed member and each observer inspects
 * itself. A member that finds a failure asks the others, decides as the client would, and aborts. A changed
 * member that has gone down can report nothing, so a few of the others abort for it.
 * @module
 */
import { resolveAmount } from "../../../model/amount.ts";
import { matchesTarget } from "../../../model/target.ts";
import { listChangedMembers, listInheritedMembers } from "../../schedules/kept_versions.ts";
import { next, RECOVERY_MS } from "../next.ts";
import type { DeployDecision, Participant } from "../judge/situation.ts";
import { type Deployment, DEPLOYMENT_LEASE_MS, isStopped, listRolledBack } from "../record.ts";
import {
  type DeploymentReport,
  findProgress,
  type MemberAnswer,
  type ReportQuery,
  type ScheduleProgress,
} from "../report.ts";
import type { DeploymentHost } from "./host.ts";
import type { Reporter } from "./reporter.ts";
import { within } from "../../../base/platform/on_abort.ts";
import { AbsenceTimer, describeLoss } from "../absences.ts";
import { findAbsenceReason } from "./absence_reasons.ts";
import { INSPECTION_INTERVAL_MS } from "./rounds.ts";
import { describeCause, listFailing } from "../cause.ts";
import { mayOutlastRollback } from "../open_failure.ts";
import { tryDecodeVersions } from "../../schedules/versions.ts";
import { listFixHolders, type StageHolders, widen } from "../withdrawal.ts";

/** How long the members judge after the last change. */
export const UNATTENDED_MS: number = 10 * 60_000;
/** After an abort, the rollback has this long to end a failure before an earlier step is blamed. */
const ROLLBACK_MS = 2 * RECOVERY_MS;
/** The most members of a stage that are asked. */
const ASKED_MAX = 8;
/** This many members act on the loss of a changed member. */
const WATCHERS = 3;
/** The phases of a member that has not finished its change. */
const CHANGING = ["running", "waiting"];

/** What a guard needs beside its node. */
export interface GuardParts {
  reporter(): Reporter;
  ask(nodes: readonly string[], query: ReportQuery): Promise<MemberAnswer[]>;
}

/** The guard of one open deployment on this member. */
export class UnattendedGuard {
  readonly #id: string;
  readonly #host: DeploymentHost;
  readonly #parts: GuardParts;
  #cancel = () => {};
  /** When this member was last seen making its change. */
  #changingAtMs = -Infinity;
  #hasFinished = false;
  #rolledBack = 0;
  #quietUntilMs = -Infinity;
  #absences = new AbsenceTimer();
  /** Since when it has seen failures that may still recover. */
  #failingSinceMs: number | undefined;
  /** The round of its inspections. Absent if the earlier results are outdated. */
  #round: number | undefined;

  constructor(id: string, host: DeploymentHost, parts: GuardParts) {
    this.#id = id;
    this.#host = host;
    this.#parts = parts;
  }

  /** Plans the next inspection. To be called whenever the deployment or its lease has changed. */
  update(): void {
    this.#round = undefined;
    this.#absences = new AbsenceTimer();
    this.#plan(0);
  }

  #plan(delayMs: number): void {
    const { store, timers, clock } = this.#host;
    this.#cancel();
    const lapsedMs = store.silentForMs(this.#id) - DEPLOYMENT_LEASE_MS;
    const idleMs = Math.min(lapsedMs, clock.nowMs() - this.#changingAtMs);
    if (!store.isOpen(this.#id) || idleMs > UNATTENDED_MS) return;
    const { rolledBack, partialAbort } = store.get(this.#id)!;
    const { length } = [...rolledBack, ...Object.values(partialAbort ?? {}).flat()];
    if (length > this.#rolledBack) this.#quietUntilMs = clock.nowMs() + ROLLBACK_MS;
    this.#rolledBack = length;
    const waitMs = Math.max(delayMs, -lapsedMs, this.#quietUntilMs - clock.nowMs());
    this.#cancel = timers.after(waitMs, async () => {
      await this.#judge();
      this.#plan(INSPECTION_INTERVAL_MS);
    });
  }

  async #judge(): Promise<void> {
    const { store, clock } = this.#host;
    const id = this.#id;
    const deployment = store.get(id);
    if (deployment === undefined || isSettled(deployment)) return;
    const { step, changed } = this.#findStages(deployment);
    if (step < 0) return;
    const absent = this.#listAbsent(deployment);
    this.#round ??= Math.floor(clock.wallMs());
    const round = this.#round;
    if (absent.some(({ lost }) => lost === undefined)) this.#round = undefined;
    const own = await this.#inspect(deployment, changed, round);
    const asked = own ? await this.#gather(deployment, changed, { own, round }) : [];
    const isLoss = ({ lost, absenceReason }: Participant) =>
      lost !== undefined && absenceReason === undefined;
    const isWatcher = absent.some(isLoss) && await this.#isWatcher();
    const withdrawn = this.#listWithdrawn(deployment);
    const members = [
      ...asked.filter(({ node }) => !absent.some((each) => each.node === node)),
      ...absent.filter((each) => isWatcher || !isLoss(each)),
    ].filter(({ node }) => !withdrawn.includes(node));
    const decision = next(deployment, {
      ...{ members, step, round, ends: "abandoned" },
      thresholds: this.#findThresholds(deployment),
    });
    if (decision.type !== "abort") {
      this.#failingSinceMs = undefined;
      return;
    }
    this.#failingSinceMs ??= clock.nowMs();
    if (decision.mayRecover && clock.nowMs() - this.#failingSinceMs < RECOVERY_MS) return;
    await this.#withdraw(deployment, decision, members);
  }

  async #withdraw(
    deployment: Deployment,
    { failures, from, fixed }: DeployDecision & { readonly type: "abort" },
    members: readonly Participant[],
  ): Promise<void> {
    const { store, replication, log, schedules } = this.#host;
    const { id, steps } = deployment;
    const stages = steps.map(({ schedule }) => ({
      ...this.#readHolders(schedule),
      hasFixed: members.some((member) => findProgress(member, schedule)?.fixed?.length),
    }));
    // A member that was not asked may be a keeper too. If it fails, its own guard says so.
    const unasked = stages[fixed?.step ?? -1]?.changed
      .filter((node) => !members.some((it) => it.node === node)) ?? [];
    const keepers = fixed?.nodes.length ? { ...fixed, nodes: [...fixed.nodes, ...unasked] } : fixed;
    const facts = { stages, from, causes: failures, failures, keepers, passing: [] };
    const wider = widen(deployment, facts);
    if (wider === undefined) return;
    await replication.refresh();
    // A renewal, a commit or another member's abort replaces the object.
    if (store.get(id) !== deployment || schedules.isStopping) return;
    const cause = describeCause(failures);
    log.write("warn", "deployment_aborted", `rolling back an abandoned deployment: ${cause}`, {
      id,
    });
    if (wider.type === "some") {
      const hasReturned = listFixHolders(deployment, facts).flat().length === 0;
      return await store.abortPartly(id, wider, { cause, hasReturned });
    }
    const rolledBack = listRolledBack(deployment, wider.from);
    await store.abort(id, { failing: listFailing(failures), cause, rolledBack });
  }

  /** Read from the entry, since this member's own view lacks a stage that is withdrawn from it. */
  #readHolders(schedule: string): Omit<StageHolders, "hasFixed"> {
    const { stage } = tryDecodeVersions(this.#host.catalog.entry(schedule)?.value);
    if (stage?.deployment !== this.#id) return { changed: [], inherited: [], fixed: [] };
    const fixed = stage.kept?.flatMap(({ nodes, fixed = nodes }) => fixed) ?? [];
    return { changed: listChangedMembers(stage), inherited: listInheritedMembers(stage), fixed };
  }

  /** The members of a partial abort, except for those that have returned to a version that is still on trial. */
  #listWithdrawn({ partialAbort, mayReturn }: Deployment): string[] {
    const { schedules = [], nodes = [] } = partialAbort ?? {};
    const onTrial = schedules.map((name) => this.#readHolders(name))
      .flatMap(({ inherited, fixed }) => mayReturn ? inherited : fixed);
    return nodes.filter((node) => !onTrial.includes(node));
  }

  /** The report of this member; undefined if the deployment needs none. */
  async #inspect(
    { id, observers }: Deployment,
    changed: readonly string[],
    round: number,
  ): Promise<DeploymentReport | undefined> {
    const { members: { self }, clock, timers } = this.#host;
    const isChanged = changed.includes(self);
    const isObserver = observers.some(({ nodes }) => nodes.includes(self));
    const reporter = this.#parts.reporter();
    if (!isChanged && !isObserver && !reporter.hasOldSecret) return undefined;
    reporter.advance({});
    const before = await reporter.report({});
    if (before.schedules.some((progress) => this.#isChanging(progress))) {
      if (!this.#hasFinished) this.#changingAtMs = clock.nowMs();
      this.#round = undefined;
      return { ...before, regressions: [] };
    }
    this.#hasFinished = true;
    await within(reporter.inspect({ id, isChanged, round }), INSPECTION_INTERVAL_MS, timers);
    reporter.advance({});
    return await reporter.report({});
  }

  /** A member that only keeps an earlier deployment's version may wait for ever, for the secret that it had. */
  #isChanging({ schedule, phase, isStaged }: ScheduleProgress): boolean {
    if (phase !== "waiting" || !isStaged) return CHANGING.includes(phase);
    return !this.#readHolders(schedule).inherited.includes(this.#host.members.self);
  }

  /** The members that run a stage, and are down or absent for a known reason. */
  #listAbsent({ id, steps }: Deployment): Participant[] {
    const { catalog, members, clock } = this.#host;
    const lastSteps = new Map<string, number>();
    for (const [index, { schedule }] of steps.entries()) {
      const stage = catalog.get(schedule)?.versions.stage;
      if (stage?.deployment !== id) continue;
      // A stage also names the members that leave the target.
      for (const member of stage.nodes.flatMap((node) => members.member(node) ?? [])) {
        if (matchesTarget(stage.definition.target, member)) lastSteps.set(member.name, index);
      }
    }
    return [...lastSteps].flatMap(([node, lastStep]): Participant[] => {
      const answer = {
        node,
        isUp: members.isUp(node),
        absenceReason: findAbsenceReason(this.#host, node),
      };
      const absentMs = this.#absences.measure(answer, {
        answers: answer.isUp,
        nowMs: clock.nowMs(),
      });
      if (absentMs === undefined) return [];
      return [{ ...answer, part: "changed", lastStep, lost: describeLoss(answer, absentMs) }];
    });
  }

  /** Whether this member may act on a loss. Without a majority, it may be the one that is cut off. */
  async #isWatcher(): Promise<boolean> {
    const { members } = this.#host;
    const up = members.scheduling().map(({ name }) => name).sort();
    const all = members.all().filter(({ name }) => members.member(name)?.state !== "left");
    const watchers = up.slice(0, WATCHERS);
    if (2 * up.length <= all.length || !watchers.includes(members.self)) return false;
    const answers = await this.#parts.ask(watchers, { id: this.#id, isChanged: false });
    return !answers.some(({ report }) => report?.isLive);
  }

  /** The last step that is still staged, and the members of all stages, those of later steps first. */
  #findStages({ id, steps }: Deployment): { step: number; changed: string[] } {
    const { catalog } = this.#host;
    const stages = steps.map(({ schedule }) => catalog.findStage(schedule))
      .map((stage) => stage?.deployment === id ? stage : undefined);
    return {
      step: steps.findLastIndex(({ schedule }, index) =>
        stages[index] !== undefined && catalog.get(schedule)?.isWithdrawn === false
      ),
      changed: [...new Set(stages.flatMap((stage) => stage?.nodes ?? []).reverse())],
    };
  }

  /** The reports to decide from; none if this member has no failure, or must not decide now. */
  async #gather(
    { id, observers, rolledBack }: Deployment,
    changed: readonly string[],
    { own, round }: { readonly own: DeploymentReport; readonly round: number },
  ): Promise<Participant[]> {
    const { self } = this.#host.members;
    const failures = [...own.regressions, ...own.schedules.flatMap((each) => each.failures)];
    if (failures.length === 0) return [];
    const peers = observers.filter((it) =>
      failures.some(({ schedule }) => schedule === it.schedule)
    );
    const nodes = new Set([...changed.slice(0, ASKED_MAX), ...peers.flatMap((it) => it.nodes)]);
    nodes.delete(self);
    const others = await this.#parts.ask([...nodes], { id, isChanged: false });
    // This member may only be cut off from the client. If it is unchanged, that explains its failures too.
    const isCutOff = others.some(({ report }) => report?.isLive) ||
      (!changed.includes(self) && others.every(({ report }) => report === undefined));
    // A queued repair breaks nothing, and may never start, as without its secret. A queued rollback is awaited.
    const phases = rolledBack.length > 0 ? CHANGING : ["running"];
    const isBusy = others.some(({ report }) => report && hasPhase(report, phases));
    // As with a client, a check may fail for a moment because another member is being changed.
    const isOwn = failures.length > own.regressions.length || failures.some((it) => it.isLasting);
    const mustWait = rolledBack.length > 0 || !changed.includes(self) || !isOwn;
    if (isCutOff || (isBusy && mustWait)) return [];
    const all = [
      { node: self, isUp: true, absenceReason: findAbsenceReason(this.#host, self), report: own },
      ...others,
    ];
    return all.map(({ report, ...answer }) => ({
      ...answer,
      part: changed.includes(answer.node) ? "changed" : "observer",
      report: report && { ...withoutUntried(report), round },
    }));
  }

  #findThresholds({ steps }: Deployment): Map<string, number> {
    const { catalog, members } = this.#host;
    return new Map(steps.flatMap(({ schedule }) => {
      const { failWhen, target } = catalog.get(schedule)?.versions.stage?.definition ?? {};
      if (failWhen === undefined) return [];
      const { length } = members.scheduling().filter((each) => matchesTarget(target!, each));
      return [[schedule, resolveAmount(failWhen, length)]];
    }));
  }
}

/**
 * Whether a client has stopped a deployment, and has verified the result itself. If all members have recovered, the
 * versions that stay are still on trial, except for a fix of an outage: the others fail without it.
 */
function isSettled(deployment: Deployment): boolean {
  const { partialAbort, hasReturned, rollbackEnd, open = [] } = deployment;
  if (!isStopped(deployment)) return false;
  if (rollbackEnd === undefined) return partialAbort === undefined;
  return rollbackEnd.failures.length > 0 || !(hasReturned || open.some(mayOutlastRollback));
}

function hasPhase({ schedules }: DeploymentReport, phases: readonly string[]): boolean {
  return schedules.some(({ phase }) => phases.includes(phase));
}

/** Drops the schedules that are rolled back already, or whose version the member could not try. */
function withoutUntried(report: DeploymentReport): DeploymentReport {
  const schedules = report.schedules.filter(({ isStaged, phase, repairs }) =>
    isStaged && (phase !== "blocked" || repairs > 0)
  );
  return { ...report, schedules };
}
