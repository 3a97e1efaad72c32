/**
 * Judges a deployment whose client is gone. For ten minutes, each changed member and each observer inspects
 * itself. A member that finds a failure asks the others, decides as the client would, and aborts.
 * @module
 */
import { resolveAmount } from "../../model/amount.ts";
import { matchesTarget } from "../../model/target.ts";
import { describeCause, next, NO_TRANSITION, type Participant } from "../next.ts";
import { type Deployment, DEPLOYMENT_LEASE_MS, listRolledBack } from "../record.ts";
import type { DeploymentReport, MemberAnswer, ReportQuery } from "../report.ts";
import type { DeploymentHost } from "./host.ts";
import type { Reporter } from "./reporter.ts";

/** How long the members judge after the last change. */
export const UNATTENDED_MS: number = 10 * 60_000;
const INTERVAL_MS = 10_000;
/** After an abort, the rollback has this long to end a failure before an earlier step is blamed. */
const RECOVERY_MS = 30_000;
/** The most members of a stage that are asked. */
const ASKED_MAX = 8;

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

  constructor(id: string, host: DeploymentHost, parts: GuardParts) {
    this.#id = id;
    this.#host = host;
    this.#parts = parts;
  }

  /** Plans the next inspection. To be called whenever the deployment or its lease has changed. */
  update(delayMs = 0): void {
    const { store, timers, clock } = this.#host;
    this.#cancel();
    const lapsedMs = store.silentForMs(this.#id) - DEPLOYMENT_LEASE_MS;
    const idleMs = Math.min(lapsedMs, clock.nowMs() - this.#changingAtMs);
    if (!store.isOpen(this.#id) || idleMs > UNATTENDED_MS) return;
    const { length } = store.get(this.#id)!.rolledBack;
    if (length > this.#rolledBack) this.#quietUntilMs = clock.nowMs() + RECOVERY_MS;
    this.#rolledBack = length;
    const waitMs = Math.max(delayMs, -lapsedMs, this.#quietUntilMs - clock.nowMs());
    this.#cancel = timers.after(waitMs, async () => {
      await this.#judge();
      this.update(INTERVAL_MS);
    });
  }

  async #judge(): Promise<void> {
    const { store, members: { self }, clock, replication, log } = this.#host;
    const [id, deployment] = [this.#id, store.get(this.#id)];
    if (deployment === undefined) return;
    const { step, changed } = this.#findStages(deployment);
    const isChanged = changed.includes(self);
    if (step < 0 || !isChanged && !deployment.observers.some((it) => it.nodes.includes(self))) {
      return;
    }
    const reporter = this.#parts.reporter();
    const round = Math.floor(clock.wallMs());
    if (!isChanging(await reporter.report({}))) {
      this.#hasFinished = true;
      await reporter.inspect({ id, isChanged, round });
    } else if (!this.#hasFinished) this.#changingAtMs = clock.nowMs();
    const members = await this.#gather(deployment, changed, {
      own: await reporter.report({}),
      round,
    });
    const decision = next(deployment, {
      ...{ members, step, round, ends: "abandoned", transition: NO_TRANSITION },
      thresholds: this.#findThresholds(deployment),
    });
    if (decision.type !== "abort") return;
    await replication.refresh();
    // A renewal, a commit or another member's abort replaces the object.
    if (store.get(id) !== deployment || this.#host.schedules.isStopping) return;
    const cause = describeCause(decision.failures);
    log.write("warn", "deployment_aborted", `rolling back an abandoned deployment: ${cause}`, {
      id,
    });
    await store.abort(id, { cause, rolledBack: listRolledBack(deployment, decision.from) });
  }

  /** The last step that is still staged, and the members of all stages, those of later steps first. */
  #findStages({ id, steps }: Deployment): { step: number; changed: string[] } {
    const stages = steps.map(({ schedule }) => this.#host.catalog.findStage(schedule))
      .map((stage) => stage?.deployment === id ? stage : undefined);
    return {
      step: stages.findLastIndex((stage) => stage?.isWithdrawn === false),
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
    const regressions = own.round === round ? own.regressions : [];
    const failures = [...regressions, ...own.schedules.flatMap((each) => each.failures)];
    if (failures.length === 0) return [];
    const peers = observers.filter((it) =>
      failures.some(({ schedule }) => schedule === it.schedule)
    );
    const nodes = new Set([...changed.slice(0, ASKED_MAX), ...peers.flatMap((it) => it.nodes)]);
    nodes.delete(self);
    const others = await this.#parts.ask([...nodes], { id, isChanged: false });
    // This member may only be cut off from the client. If it is unchanged, that explains its failures too.
    const isCutOff = others.some(({ report }) => report?.isLive) ||
      !changed.includes(self) && others.every(({ report }) => report === undefined);
    const isBusy = others.some(({ report }) => report && isChanging(report));
    if (isCutOff || isBusy && (rolledBack.length > 0 || !changed.includes(self))) return [];
    const all = [{ node: self, isUp: true, report: { ...own, regressions } }, ...others];
    return all.map(({ node, isUp, report }) => ({
      ...{ node, isUp, part: changed.includes(node) ? "changed" : "observer" },
      ...report ? { report: { ...withoutUntried(report), round } } : { lost: "it does not answer" },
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

function isChanging({ schedules }: DeploymentReport): boolean {
  return schedules.some(({ phase }) => phase === "running" || phase === "waiting");
}

/** Drops the schedules that are rolled back already, or whose version the member could not try. */
function withoutUntried(report: DeploymentReport): DeploymentReport {
  const schedules = report.schedules.filter(({ isStaged, phase, repairs }) =>
    isStaged && (phase !== "blocked" || repairs > 0)
  );
  return { ...report, schedules };
}
