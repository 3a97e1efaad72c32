/**
 * Deploys the schedules and secrets of a file as one transaction of the cluster (`lib/operations/deployments`).
 *
 * Invariants:
 * - The record is stored, and the members have their baselines, before any schedule or secret changes.
 * - Schedules get their stages in the order of the file. After a failure, no later schedule is sent.
 *   If a step needs a later one, the two take turns, and each member still gets them in order. So does a member
 *   that joins or returns before the commit.
 * - The record says how the deployment ends before any stage is closed, so any client can finish the job.
 * - A secret's new value becomes current only if all schedules of the file that use it stay deployed. If no
 *   member can compare the value with the current one, it is set at once.
 * - If someone else changes a schedule meanwhile, that change is neither overwritten nor rolled back.
 * - After any change, the result is `deployed` only if a new plan finds nothing left to do.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { describeCause } from "../../operations/deployments/cause.ts";
import { summarizeCommit, UNVERIFIED } from "../../operations/deployments/commit_end.ts";
import type {
  DeployedScheduleRecord,
  DeployRecord,
  OpenFailureRecord,
} from "../../model/views/records/plan_records.ts";
import type { ContextWith } from "../commands/context.ts";
import { apiOf, Forbidden } from "../commands/daemon_replies.ts";
import { selectMembers } from "../commands/secrets/secret_plan.ts";
import { printNextRuns } from "../commands/schedules/next_runs.ts";
import { describeRepairs, describeResult, printFailures, printProgress } from "./deploy_output.ts";
import { awaitFinalRun } from "./ending.ts";
import { type FileComparison, previewAgain } from "./file_comparison.ts";
import { findResult, hasFilesToPurge, makeFinalPlan, withFinalPlan } from "./final_plan.ts";
import { DeploymentFailed, DeploymentJudge, DeploymentUnverified } from "./judge.ts";
import { listOldFailures, makeDeployment } from "./new_record.ts";
import { findRunning } from "./other_deployments.ts";
import { verifyRecord } from "./verified_record.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { SchedulePreview } from "./preview.ts";
import { type RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import {
  DeploymentSession,
  EndedElsewhere,
  Overtaken,
  readOpenDeployments,
  untilAnswered,
  writeDeployment,
} from "./session.ts";
import { storeVersions } from "./stored_versions.ts";
import { withSecretsAsStage } from "./adoption.ts";
import { type AbortOrder, unwind } from "./unwind.ts";
import { toFailureRecords } from "./verified_rollback.ts";
import { describeLaterStep } from "./later_step.ts";
import { keepVersions } from "./kept_versions.ts";
import { listForeignSteps, readForeignSecrets } from "./foreign_secrets.ts";
import type { NamedVersion } from "../../model/secret_versions.ts";
import { finish } from "./finish.ts";
import type { DeployFailure, LaterStep } from "../../operations/deployments/judge/situation.ts";
import {
  CAUSE_MAX_BYTES,
  type Deployment,
  hasChanges,
  isDeployed,
} from "../../operations/deployments/record.ts";
import { resetFailures } from "./halts.ts";
import { withLastingDamage } from "./lasting_damage.ts";
import { describeLostVictims, listLostVictims } from "./lost_canaries.ts";
import { listVictims } from "../../operations/deployments/failed_tries.ts";
import { RollCall } from "./roll_call.ts";
import { canAwaitCommit, findFirstSuccessor } from "./untested_steps.ts";

type Result = DeployRecord["result"];

/** Another client has begun to deploy the same schedules at the same time. Nothing was changed. */
export class DeploymentCollision extends Error {}

/** The deployment of one file. */
export class DeployTransaction {
  readonly #context: ContextWith<"forces" | "keepsCanary">;
  readonly #compared: FileComparison;
  readonly #steps: readonly ScheduleStep[];
  /** The index of the step in progress. */
  #turn = 0;
  /** The steps that have had a turn. */
  readonly #begun = new Set<ScheduleStep>();
  #finalRecords: DeployedScheduleRecord[] | undefined;
  #session: DeploymentSession | undefined;
  #judge: DeploymentJudge | undefined;
  /** The earlier deployments, the newest first. */
  #history: readonly Deployment[] = [];
  #foreignSecrets: readonly NamedVersion[] = [];

  constructor(
    context: ContextWith<"forces" | "keepsCanary">,
    compared: FileComparison,
    previews: readonly SchedulePreview[],
  ) {
    this.#context = context;
    this.#compared = compared;
    this.#steps = previews.map((preview, index) =>
      new ScheduleStep(index, withSecretsAsStage(preview, compared.facts.secrets), compared.signer)
    );
  }

  /** What has happened to each schedule. */
  get records(): DeployedScheduleRecord[] {
    return this.#finalRecords ?? this.#steps.map(({ record }) => record);
  }

  /** Its record; undefined if there was nothing to do. */
  get deployment(): DeploymentSession["deployment"] | undefined {
    return this.#session?.deployment;
  }

  /** The checks that have failed without stopping it. */
  get openFailures(): OpenFailureRecord[] {
    return this.#judge?.openFailures.records ?? [];
  }

  /** The last schedule that has a stage, unless all have passed. */
  get unfinished(): string | undefined {
    if (this.deployment?.state === "committed") return undefined;
    return this.#steps.findLast(({ entry: { state } }) => state === "staged")?.plan.name;
  }

  /** Rejects with `DeploymentCollision` and `Overtaken`. */
  async run(): Promise<Result> {
    const [context, steps, { signer, secrets }] = [this.#context, this.#steps, this.#compared];
    if (!steps.some(hasWork) && secrets?.isUnchanged !== false) return await this.#resend();
    const changing = new Set(steps.flatMap(({ members }) => members.due));
    const plans = steps.map(({ plan }) => plan);
    const [known, foreignSecrets, oldFailures] = await Promise.all([
      readOpenDeployments(context, { all: true }),
      readForeignSecrets(context, this.#compared),
      listOldFailures(context, this.#compared),
    ]);
    this.#foreignSecrets = foreignSecrets;
    const deployment = makeDeployment(context, this.#compared, {
      plans,
      changing,
      known,
      oldFailures,
    });
    this.#history = known.map((view) => view.deployment);
    const { forces, keepsCanary } = context.settings;
    const victims = forces && !keepsCanary ? [] : listVictims(this.#history, deployment);
    const lost = listLostVictims(
      victims,
      this.#compared.facts.members,
      steps.map(({ preview }) => preview),
    );
    if (lost.length > 0) {
      context.printError(`gcheck: ${printable(describeLostVictims(lost, context))}\n`);
      return "incomplete";
    }
    await using session = new DeploymentSession(context, signer, deployment);
    this.#session = session;
    const judge = new DeploymentJudge(session, () => this.#listOpenSteps());
    this.#judge = judge;
    const rollCall = new RollCall(context, this.#compared);
    const running = { session, steps, judge, rollCall, history: this.#history, victims };
    await this.#begin(session);
    try {
      await storeVersions(session, { ...this.#compared, plans }, known[0]?.deployment);
      await this.#takeOver(running);
      await running.judge.prepare([...changing]);
      await keepVersions(running);
      await secrets?.set();
      if (!await this.#runSteps(running)) {
        await this.#end(running, { from: this.#turn, cause: "no member could test a schedule" });
        return "incomplete";
      }
      running.judge.requireOwn(await session.read());
      const commitEnd = deployment.isRollback ? UNVERIFIED : undefined;
      await session.write({ state: "committed", turn: steps.length, commitEnd });
    } catch (error) {
      await this.#fail(running, error);
      return error instanceof DeploymentUnverified ? "incomplete" : "failed";
    }
    this.#noteUnfixed(judge.unfixed);
    const result = await this.#commit(running).catch((error) => this.#report(error));
    const commitEnd = summarizeCommit(result, this.records);
    if (commitEnd || deployment.isRollback) await session.write({ commitEnd });
    return result;
  }

  /** Without any work there is no deployment. Sending the schedules again finds the members that lack them. */
  async #resend(): Promise<Result> {
    await this.#compared.secrets?.set();
    const storeAll = async () => {
      // No schedule changes, so their order does not matter.
      const ends = await Promise.allSettled(this.#steps.map(({ entry }) => entry.store()));
      for (const [index, end] of ends.entries()) {
        this.#turn = index;
        if (end.status === "rejected") throw end.reason;
        this.#pass(this.#steps[index]!);
      }
    };
    try {
      // All share one round trip.
      const [known] = await Promise.all([
        this.#steps.length > 0 ? readOpenDeployments(this.#context, { all: true }) : [],
        storeAll(),
      ]);
      this.#history = known.map((view) => view.deployment);
    } catch (error) {
      return this.#report(error);
    }
    return this.#conclude(this.#steps.map(({ preview }) => preview));
  }

  /** Of two clients that begin at once, at least one sees the record of the other. */
  async #begin(session: DeploymentSession): Promise<void> {
    await session.write();
    const names = this.#steps.map(({ plan }) => plan.name);
    const views = await readOpenDeployments(this.#context);
    if (!findRunning(views, names, session.deployment.id)) return;
    await this.#recordRefusal(session, "another deploy came first", { hasGivenWay: true });
    throw new DeploymentCollision();
  }

  /** Ends a deployment that has changed no schedule, so that it does not count as interrupted. */
  async #recordRefusal(
    session: DeploymentSession,
    cause: string,
    more: { readonly hasGivenWay?: true } = {},
  ): Promise<void> {
    const { steps } = session.deployment;
    await session.write({
      ...more,
      state: "aborted",
      cause: truncateUtf8(cause, CAUSE_MAX_BYTES).text,
      // A stage is noted before it is sent.
      steps: steps.map((step) => ({ ...step, stages: undefined })),
      rolledBack: steps.map(({ schedule }) => schedule),
    });
  }

  async #takeOver(running: RunningDeployment): Promise<void> {
    const { context, signer, deployment: { continues } } = running.session;
    const earlier = continues.length > 0 ? await readOpenDeployments(context) : [];
    for (const step of this.#steps) await step.holders.adopt(running);
    for (const { deployment, entries } of earlier) {
      const isTaken = continues.includes(deployment.id) &&
        entries.every(({ schedule, hasStage }) =>
          !hasStage || this.#steps.some(({ plan }) => plan.name === schedule)
        );
      if (!isTaken) continue;
      const verified = await verifyRecord(context, deployment);
      await writeDeployment(context, { ...verified, state: "continued" }, signer);
    }
  }

  /** Resolves with false if it has stopped at a new version that no member could test. */
  async #runSteps(running: RunningDeployment): Promise<boolean> {
    const steps = this.#steps;
    do {
      if (!await this.#takeTurns(running)) return false;
      await this.#inspectAll(running);
      await running.rollCall.take(running);
    } while (steps.some(({ isPostponed }) => isPostponed));
    return true;
  }

  /** As `#runSteps`, until no step has a member that is due. */
  async #takeTurns(running: RunningDeployment): Promise<boolean> {
    const steps = this.#steps;
    for (let index = 0; index < steps.length;) {
      const step = steps[index]!;
      if (!this.#isDone(step) && !await this.#runStep(running, index)) return false;
      const postponed = steps.findIndex(({ isPostponed }) => isPostponed);
      const goesBack = postponed >= 0 &&
        index >= Math.max(steps[postponed]!.awaitedStep, running.judge.findAwaitedStep(index));
      index = goesBack ? postponed : index + 1;
    }
    return true;
  }

  /** Judges what the stages have put off. */
  async #inspectAll({ judge }: RunningDeployment): Promise<void> {
    const steps = this.#steps;
    this.#turn = Math.max(0, steps.findLastIndex(({ record }) => record.reached.length > 0));
    const end = { step: this.#turn, ends: "deployment" } as const;
    if (judge.needsLastInspection) {
      await judge.inspect({ ...end, nodes: [] }, { withWarnings: true });
    }
    for (const step of steps) await step.finishWatch(end);
    const unjudged = await judge.awaitChanged(this.#turn);
    for (const step of steps) step.leaveOutUnjudged(unjudged);
  }

  /** The new versions that some members are still to get. */
  #listOpenSteps(): LaterStep[] {
    return this.#steps.flatMap((step, index) => {
      const { plan, preview } = step;
      // Before its first stage, the step in progress is still to come for a repeated inspection of an earlier one.
      const isOpen = index === this.#turn || !this.#isDone(step);
      const isTested = hasNewDefinition(plan) && preview.hasStages;
      if (!isOpen || !isTested) return [];
      return {
        ...describeLaterStep(index, preview),
        reached: new Set([...step.record.reached, ...step.holders.changed]),
      };
    });
  }

  #isDone(step: ScheduleStep): boolean {
    return this.#begun.has(step) && !step.isPostponed;
  }

  /** Records the members that a rollback has gone past. */
  #noteUnfixed(failures: readonly DeployFailure[]): void {
    const findStep = ({ schedule }: DeployFailure) =>
      this.#steps.find(({ plan }) => plan.name === schedule) ?? this.#steps[this.#turn]!;
    for (const [step, own] of Map.groupBy(failures, findStep)) {
      const records = toFailureRecords(own, step.plan.name);
      step.outcome = { ...step.outcome, failures: [...step.outcome.failures, ...records] };
      printFailures(this.#context, "not recovered", records);
    }
  }

  /** As `#runSteps`, for one step. */
  async #runStep(running: RunningDeployment, index: number): Promise<boolean> {
    const context = this.#context;
    const steps = this.#steps;
    const step = steps[index]!;
    this.#turn = index;
    if (hasWork(step) && !this.#begun.has(step)) await this.#beginStep(running, index);
    this.#begun.add(step);
    const hasPassed = await step.run(running);
    if (step.isPostponed) return true;
    const { hasStages, targeted } = step.preview;
    const needsTest = hasNewDefinition(step.plan) && hasStages && targeted.length > 0;
    if (needsTest && !hasPassed && !context.settings.forces) {
      printProgress(context, describeResult(step.record)!);
      return false;
    }
    if (step.entry.state === "unsent") await this.#sendUntested(running, index);
    // The stage that it has taken over may have another version.
    else if (step.entry.state === "staged" && !hasPassed) await step.stageForCommit(running);
    if (step.entry.state !== "unsent") this.#pass(step);
    return true;
  }

  async #sendUntested(running: RunningDeployment, index: number): Promise<void> {
    const step = this.#steps[index]!;
    const later = this.#steps.slice(index + 1).map(({ preview }) => preview);
    if (canAwaitCommit(step.preview, later)) return await step.stageForCommit(running);
    // A removal, and a version that names a staged secret, wait for the commit unless a later step needs them.
    const awaitsCommit = step.preview.draft
      ? running.session.deployment.steps[index]!.secrets.length > 0
      : later.every(({ draft }) => !draft);
    if (awaitsCommit) return;
    await step.entry.store();
    running.judge.entries.delete(step.plan.name);
  }

  /** Plans a step again, since earlier changes may affect it, and records which steps have passed. */
  async #beginStep({ session, judge }: RunningDeployment, index: number): Promise<void> {
    const step = this.#steps[index]!;
    const earlier = this.#steps.slice(0, index);
    const hasChanged = this.#compared.secrets?.isUnchanged === false ||
      earlier.some(({ outcome }) => outcome.result !== "unchanged");
    if (hasChanged && step.preview.results.size > 0) {
      const part = { ...this.#compared, edits: [this.#compared.edits[index]!] };
      step.replan((await previewAgain(this.#context, part, { hasSecrets: false }))[0]!);
    }
    const successor = findFirstSuccessor(this.#steps.map(({ preview }) => preview));
    const turn = Math.min(judge.findTurn(index), successor);
    if (session.deployment.turn >= turn || earlier.some(({ isPostponed }) => isPostponed)) return;
    judge.requireOwn(await session.read());
    await session.write({ turn });
  }

  #pass(step: ScheduleStep): void {
    const { plan: { change, next }, record: { reached } } = step;
    const isIdle = change.change === "unchanged" && reached.length === 0;
    step.outcome = {
      result: !next.present ? "removed" : isIdle ? "unchanged" : "deployed",
      failures: [],
    };
    const line = describeResult(step.record);
    if (line !== undefined) printProgress(this.#context, line);
  }

  async #commit(running: RunningDeployment): Promise<Result> {
    const context = this.#context;
    const steps = this.#steps;
    const { secrets } = this.#compared;
    running.judge.entries.clear();
    await this.#resetFailures(running.session);
    await this.#store(steps);
    await secrets?.promote();
    await secrets?.prune();
    await this.#awaitFinalRuns(running.session);
    await printNextRuns(context, steps.map(({ plan }) => plan.change));
    const planAgain = () => makeFinalPlan(context, this.#compared, steps);
    const previews = await planAgain();
    if (!previews.some(hasFilesToPurge)) return this.#conclude(previews);
    // Only now does no schedule manage these files any more.
    for (const [index, step] of steps.entries()) {
      if (!hasFilesToPurge(previews[index]!)) continue;
      this.#turn = index;
      await step.runAgain(running, previews[index]!.steps);
      this.#pass(step);
    }
    return this.#conclude(await planAgain());
  }

  async #resetFailures(session: DeploymentSession): Promise<void> {
    for (const { entry: { replacesFailure }, plan, preview } of this.#steps) {
      if (replacesFailure && isDeployed(session.deployment, plan.name)) {
        await resetFailures(session, preview);
      }
    }
  }

  async #store(steps: readonly ScheduleStep[]): Promise<void> {
    for (const step of steps.filter(({ entry: { state } }) => state !== "stored")) {
      this.#turn = this.#steps.indexOf(step);
      await step.entry.store();
      if (step.outcome.result === "skipped") this.#pass(step);
    }
  }

  /** Also waits for the members that have joined too late for a stage, and get the version now. */
  async #awaitFinalRuns(session: DeploymentSession): Promise<void> {
    const members = await untilAnswered(this.#context, () => apiOf(this.#context).members());
    for (const { entry: { hasWritten }, preview: { draft, state }, record } of this.#steps) {
      if (!hasWritten || state || draft === undefined) continue;
      const targeted = selectMembers(members, draft.target).map(({ name }) => name);
      const nodes = targeted.filter((node) => !record.left_out.includes(node));
      await awaitFinalRun(session, record.schedule, nodes);
    }
  }

  async #conclude(previews: readonly SchedulePreview[]): Promise<Result> {
    // An outage that the deployment has neither caused nor touched does not fail its changes.
    const ignoresDrift = this.deployment !== undefined && hasChanges(this.deployment);
    const foreign = await listForeignSteps(this.#context, previews, this.#foreignSecrets);
    const records = this.#steps.map((step, at) =>
      withFinalPlan(step, previews[at]!, [...ignoresDrift ? step.drift : [], ...foreign[at]!])
    );
    for (const [at, record] of records.entries()) {
      const line = describeRepairs(record, previews[at]!);
      if (line !== undefined) printProgress(this.#context, line);
    }
    this.#finalRecords = await withLastingDamage(this.#context, this.#compared, {
      records,
      history: this.#history,
    });
    if (this.deployment !== undefined) await this.#compared.secrets?.refresh();
    return findResult(this.#finalRecords, this.#compared);
  }

  /** Records and prints the failures of the step in progress. Raises any other error. */
  #report(error: unknown): "failed" {
    if (!(error instanceof DeploymentFailed)) throw error;
    const step = this.#steps[this.#turn]!;
    step.outcome = { result: "failed", failures: toFailureRecords(error.failures, step.plan.name) };
    printFailures(this.#context, "failed", step.outcome.failures);
    return "failed";
  }

  async #fail(running: RunningDeployment, error: unknown): Promise<void> {
    if (error instanceof DeploymentFailed) {
      this.#report(error);
      const failing = new Set(error.failures.map(({ node }) => node));
      this.#noteUnfixed(running.judge.unfixed.filter(({ node }) => !failing.has(node)));
      return await this.#end(running, { ...error, cause: describeCause(error.failures) });
    }
    if (!(error instanceof EndedElsewhere || (error instanceof Overtaken && !error.isPaused))) {
      const isIdle = running.session.deployment.state === "running" &&
        !this.#steps.some(({ hasStarted }) => hasStarted);
      if (isIdle && isRefusal(error)) {
        // The record may be refused for the same reason, which is the one to report.
        await this.#recordRefusal(running.session, error.message).catch(() => {});
      }
      throw error;
    }
    this.#context.printError(`gcheck: ${printable(error.message)}\n`);
    if (running.session.deployment.state === "continued") return;
    await this.#end(running, { from: this.#turn, cause: error.message });
  }

  async #end(running: RunningDeployment, order: AbortOrder): Promise<void> {
    const unwound = await unwind({ ...running, turn: this.#turn }, order);
    const store = (steps: readonly ScheduleStep[]) => this.#store(steps);
    await finish({ ...running, secrets: this.#compared.secrets, store }, unwound);
    await this.#resetFailures(running.session);
    await this.#awaitFinalRuns(running.session);
  }
}

function isRefusal(error: unknown): error is Error {
  return error instanceof UsageError || error instanceof Forbidden || error instanceof Overtaken;
}

function hasWork({ plan, preview }: ScheduleStep): boolean {
  return plan.change.change !== "unchanged" || preview.steps.length > 0;
}
