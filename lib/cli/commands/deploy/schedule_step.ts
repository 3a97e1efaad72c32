/**
 * One step of a deployment: gives a schedule's new version to a canary, and then to the other members in
 * stages. If the definition is unchanged, it runs the schedule on the members that have drifted.
 * @module
 */
import type { MemberReceipt } from "../../../api/message_parts.ts";
import { formatDuration } from "../../../base/duration.ts";
import { findProgress } from "../../../deployments/report.ts";
import { resolveAmount } from "../../../model/amount.ts";
import { pause } from "../../../runtime/on_abort.ts";
import { diffDefinitions } from "../../../schedules/difference.ts";
import { runsAtOnce } from "../../../schedules/timing.ts";
import {
  type DefinitionVersions,
  type StagedVersion,
  withoutStage,
} from "../../../schedules/versions.ts";
import { sortNames } from "../../../status/name_list.ts";
import { isUp, type MemberInfo } from "../../../status/read_model.ts";
import type { DeployedScheduleRecord } from "../../../status/records/plan_records.ts";
import { CANARY_WATCH_MS, DEPLOY_STAGES } from "../../definitions/deploy.ts";
import { warn } from "../../safety_checks.ts";
import type { Signer } from "../../signed_submission.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";
import { awaitCopies } from "../schedules/content_copies.ts";
import { writeVersions } from "../schedules/schedule_entry.ts";
import {
  type Plan,
  readStored,
  warnOfForeignVersion,
  writePlan,
} from "../schedules/schedule_plan.ts";
import { listRefusals, withStage } from "../schedules/schedule_rollout.ts";
import { type MemberStage, runStages } from "../schedules/stage_loop.ts";
import { findOldFailures, orderMembers } from "./canary.ts";
import { printOriginals, printProgress, showProgress } from "./deploy_output.ts";
import { DeploymentFailed, type DeploymentJudge, type JudgedStage } from "./judge.ts";
import { listNames } from "./plan_output.ts";
import { hasNewDefinition, withPlaceholders, withStagedMark } from "./planned_versions.ts";
import type { SchedulePreview } from "./preview.ts";
import { type DeploymentSession, Overtaken } from "./session.ts";
import { isChange, isSilenced } from "./steps.ts";
import { isTargeted } from "../../../status/member_selection.ts";
import { Interrupted } from "../interrupted.ts";
import { printable } from "../../../base/printable.ts";

/** The pause between two inspections of a watched stage. */
const WATCH_INTERVAL_MS = 10_000;

/** A deployment in progress. */
export interface RunningDeployment {
  readonly session: DeploymentSession;
  readonly judge: DeploymentJudge;
  readonly steps: readonly ScheduleStep[];
}

/** The step of one schedule. Its methods reject as those of `DeploymentJudge` do. */
export class ScheduleStep {
  readonly #index: number;
  readonly #signer: Signer | undefined;
  /**
   * The members that have answered the first plan. Others come last: their baselines are taken late, and
   * excuse what an earlier step has broken.
   */
  readonly #present: ReadonlySet<string>;
  /** The entry as this client has last seen or written it. */
  #current: Plan["current"];
  /** The members in the stage of the entry. */
  #staged = new Set<string>();
  /** The members that were given the change, in that order. */
  readonly #reached = new Set<string>();
  readonly #leftOut = new Set<string>();
  /**
   * A watch that goes on beside the later steps. The system may be down until those have run, and the
   * schedule has no further member that waiting would protect.
   */
  #openWatch: { readonly nodes: readonly string[]; readonly endMs: number } | undefined;

  readonly plan: Plan;
  /** The newest plan of what the step does to the members. */
  preview: SchedulePreview;
  /** `staged`: its entry has a stage of the deployment. `stored`: its final entry is written. */
  state: "unsent" | "staged" | "stored" = "unsent";
  outcome: Omit<DeployedScheduleRecord, "schedule" | "reached" | "left_out"> = {
    result: "skipped",
    failures: [],
  };

  constructor(index: number, preview: SchedulePreview, signer: Signer | undefined) {
    this.#index = index;
    this.#signer = signer;
    this.#present = new Set(preview.results.keys());
    this.#current = preview.plan.current;
    this.plan = preview.steps.some(isChange) ? withStagedMark(preview.plan) : preview.plan;
    this.preview = preview;
  }

  /** What it has done so far. A stage is followed by one more version, which ends it. */
  get record(): DeployedScheduleRecord {
    const { preview: { unreached, silenced, state }, outcome: { result, ...rest } } = this;
    const version = (this.#current.entry?.counter ?? 0) + Number(this.state === "staged");
    return {
      schedule: this.plan.name,
      result,
      ...this.hasWritten && { version },
      reached: [...this.#reached],
      left_out: sortNames(new Set([...unreached, ...silenced, ...this.#leftOut])),
      ...state && { state },
      ...rest,
    };
  }

  /** Whether it has changed the entry of the schedule. */
  get hasWritten(): boolean {
    return this.#current.entry?.hash !== this.plan.current.entry?.hash;
  }

  /** The members that it is going to change, in the order of their stages. */
  get order(): string[] {
    const { preview, record: { left_out: leftOut } } = this;
    if (!runsAtOnce(preview.draft) || preview.state !== undefined) return [];
    const drifted = new Set(preview.steps.filter(isChange).map(({ node }) => node));
    return orderMembers(preview, findOldFailures(preview, new Map()))
      .filter((node) => !leftOut.includes(node) && (this.#isNew || drifted.has(node)))
      .sort((a, b) => Number(this.#present.has(b)) - Number(this.#present.has(a)));
  }

  get #isNew(): boolean {
    return hasNewDefinition(this.plan) && this.state !== "stored";
  }

  /** Takes over the stage that an abandoned deployment has left, so that an abort withdraws it too. */
  async adopt(running: RunningDeployment): Promise<void> {
    const { stage } = this.plan.versions;
    if (stage === undefined) return;
    await this.#writeStage(running, stage);
    for (const node of stage.nodes) running.judge.changed.add(node);
  }

  /** Runs the stages. Resolves with whether a member has passed them. */
  async run(running: RunningDeployment): Promise<boolean> {
    const { plan, order, plan: { context, name, versions: { stage }, next: { present } } } = this;
    if (order.length === 0) return false;
    const { failWhen } = present!;
    if (failWhen) running.judge.thresholds.set(name, resolveAmount(failWhen, order.length));
    if (this.#isNew) warnOfForeignVersion(plan, this.#signer);
    const isResumed = this.#isNew && stage &&
      !diffDefinitions(stage.definition, this.#definition).length;
    this.#staged = new Set(isResumed ? stage.nodes : []);
    await runStages({
      order,
      sizes: context.settings.rollout ?? DEPLOY_STAGES,
      resumed: [...this.#staged],
      select: (queue) => this.#dropAbsent(running, queue),
      run: (each) => this.#runStage(running, each),
    });
    return this.#reached.size > 0;
  }

  /** Watches the canary for what is left of its time. `step` is the last one that has changed a member. */
  async finishWatch(running: RunningDeployment, step: number): Promise<void> {
    if (this.#openWatch === undefined) return;
    const { nodes, endMs } = this.#openWatch;
    const seconds = Math.ceil((endMs - this.plan.context.clock.nowMs()) / 1_000);
    await this.#watch(running, { step, nodes, ends: "deployment" }, seconds * 1_000);
  }

  /** Gives the final version to all members. */
  async store(): Promise<void> {
    const plan = { ...this.plan, current: await this.#requireOwnEntry(), isLeftBehindShown: true };
    const change = await writePlan(plan, this.#signer);
    this.#current = (await readStored(plan.context, plan.name)).current;
    this.state = "stored";
    if (this.hasWritten) await awaitCopies(plan, change);
    this.#failIfRefused(change.receipts ?? []);
  }

  /** Restores the old version of a schedule that was stored without stages, unless someone has changed it. */
  async restore(): Promise<boolean> {
    const { context, name, versions } = this.plan;
    const { current } = await readStored(context, name);
    if (current.entry?.hash !== this.#current.entry?.hash) return false;
    printProgress(context, `rolling back schedule ${name}`);
    await this.#write(withoutStage(versions));
    return true;
  }

  get #definition(): StagedVersion["definition"] {
    return withPlaceholders(this.plan, this.preview).next.present!;
  }

  async #runStage(
    running: RunningDeployment,
    { number, added, isFirst, isLast }: MemberStage,
  ): Promise<"passed" | "untried"> {
    const [{ judge }, { context, name }] = [running, this.plan];
    for (const [node, why] of await judge.prepare(added)) this.#leaveOut(node, why);
    const able = added.filter((node) => !this.#leftOut.has(node));
    if (able.length === 0) return "untried";
    const title = isFirst && able.length === 1 ? "canary" : `stage ${number}`;
    running.session.announce(`${title} of ${name}: ${listNames(able, context)}`);
    await running.session.noteStage(this.#index, able);
    for (const node of able) this.#reached.add(node);
    const runsBefore = await this.#start(running, able, isLast);
    const ends = isLast ? "step" : "stage";
    const stage = { step: this.#index, nodes: able, definition: this.#definition, ends } as const;
    const awaited = { entry: this.#current.entry!.hash, runsBefore };
    const { untried, members } = await judge.awaitRepairs(stage, awaited);
    for (const member of members.filter(({ node }) => untried.includes(node))) {
      const [{ reason = "the schedule no longer targets it" } = {}] =
        findProgress(member, name)!.failures;
      this.#leaveOut(member.node, reason);
      for (const all of [this.#reached, this.#staged]) all.delete(member.node);
    }
    // Otherwise these members would apply the version as soon as they can, and nobody would judge them.
    if (untried.length > 0 && this.#isNew) await this.#start(running, [], false);
    const nodes = able.filter((node) => !untried.includes(node));
    if (nodes.length === 0) return "untried";
    for (const node of nodes) judge.changed.add(node);
    printOriginals(context, name, members);
    await judge.inspect({ ...stage, nodes });
    const hasRestarted = members.some((member) => findProgress(member, name)?.hasRestarted);
    const { watchMs = isFirst && hasRestarted ? CANARY_WATCH_MS : 0 } = context.settings;
    if (isFirst && isLast && judge.isInTransition) {
      this.#openWatch = { nodes, endMs: context.clock.nowMs() + watchMs };
    } else if (isFirst || !isLast) await this.#watch(running, { ...stage, nodes }, watchMs);
    if (isFirst && context.settings.confirmsCanary) await this.#confirm(judge, { ...stage, nodes });
    return "passed";
  }

  async #confirm(judge: DeploymentJudge, stage: JudgedStage): Promise<void> {
    const { context, name } = this.plan;
    const question = `Schedule ${name} has passed on ${
      printable(listNames(stage.nodes, context))
    }. Continue? Otherwise it is rolled back.`;
    // The canary may have failed while the question was waiting.
    if (await context.confirm!(question)) return await judge.inspect(stage);
    if (context.interrupted.aborted) throw new Interrupted();
    const reason = "the operator has rejected it";
    const failures = stage.nodes.map((node) => ({ node, reason, summary: reason }));
    throw new DeploymentFailed({ failures, from: this.#index });
  }

  /** Makes members run the version. Resolves with their earlier runs, if those have the same entry. */
  async #start(
    running: RunningDeployment,
    nodes: readonly string[],
    isLast: boolean,
  ): Promise<Map<string, number> | undefined> {
    const { context, name: schedule, leaving = [] } = this.plan;
    if (this.#isNew) {
      // The members that leave the target must stop now, since a later schedule may take over their files.
      for (const node of [...nodes, ...isLast ? leaving.map(({ name }) => name) : []]) {
        this.#staged.add(node);
      }
      await this.#writeStage(running, { definition: this.#definition, nodes: [...this.#staged] });
      return undefined;
    }
    running.judge.entries.set(schedule, this.#current.entry!.hash);
    const { answers, view } = await running.session.ask(nodes, { isChanged: true, schedule });
    running.judge.requireOwn(view);
    await writerOf(context, this.#signer).requestRun(schedule, {
      atMs: Math.floor(context.clock.wallMs()),
      target: { nodes },
      endsBackOff: true,
      skipsRepairs: false,
    });
    return new Map(answers.map((each) => [each.node, findProgress(each, schedule)?.runs ?? 0]));
  }

  async #watch(
    { judge, session }: RunningDeployment,
    stage: JudgedStage,
    durationMs: number,
  ): Promise<void> {
    if (durationMs <= 0) return;
    const { context, context: { clock, timers, interrupted } } = this.plan;
    const members = listNames(stage.nodes, context);
    printProgress(context, `  watching ${members} for ${formatDuration(durationMs)}`);
    const endMs = clock.nowMs() + durationMs;
    const leftMs = () => Math.max(0, endMs - clock.nowMs());
    while (leftMs() > 0) {
      {
        using _line = showProgress(
          context,
          () => `watching for ${Math.ceil(leftMs() / 1_000)}s more`,
        );
        await pause(Math.min(WATCH_INTERVAL_MS, leftMs()), timers, interrupted);
      }
      session.explainedAtMs = clock.nowMs();
      await judge.inspect(stage);
    }
  }

  /**
   * Leaves out the members that have gone down or were silenced since the plan, and those that have missed an
   * earlier step: a release must not start before its migration.
   */
  async #dropAbsent({ steps }: RunningDeployment, queue: readonly string[]): Promise<string[]> {
    const [api, schedule] = [apiOf(this.plan.context), this.plan.name];
    const [members, silences] = await Promise.all([api.members(), api.silences()]);
    const up = new Map(members.filter(isUp).map((member) => [member.name, member]));
    for (const node of queue) {
      const member = isSilenced(silences, { node, schedule }) ? undefined : up.get(node);
      const missed = member && steps.slice(0, this.#index).find((step) => step.#hasMissed(member));
      if (missed) this.#leaveOut(node, `it must first get schedule ${missed.plan.name}`);
      else if (member === undefined) this.#leftOut.add(node);
    }
    return queue.filter((node) => !this.#leftOut.has(node));
  }

  #hasMissed(member: MemberInfo): boolean {
    return this.state === "staged" && !this.#staged.has(member.name) &&
      isTargeted(member, this.#definition.target);
  }

  #leaveOut(node: string, why: string): void {
    this.#leftOut.add(node);
    warn(this.plan.context, `${node} is left out of schedule ${this.plan.name}: ${why}`);
  }

  async #writeStage({ session, judge }: RunningDeployment, stage: StagedVersion): Promise<void> {
    const deployment = session.deployment.id;
    const receipts = await this.#write(withStage(this.plan, { ...stage, deployment }));
    this.state = "staged";
    judge.entries.set(this.plan.name, this.#current.entry!.hash);
    this.#failIfRefused(receipts);
  }

  async #write(versions: DefinitionVersions): Promise<readonly MemberReceipt[]> {
    const [{ context, name }, current] = [this.plan, await this.#requireOwnEntry()];
    const { entry, receipts } = await writeVersions(
      context,
      { name, current },
      versions,
      this.#signer,
    );
    this.#current = { ...current, entry };
    return receipts;
  }

  #failIfRefused(receipts: readonly MemberReceipt[]): void {
    const failures = listRefusals(receipts);
    if (failures.length > 0) throw new DeploymentFailed({ failures, from: this.#index });
  }

  async #requireOwnEntry(): Promise<Plan["current"]> {
    const { current } = await readStored(this.plan.context, this.plan.name);
    if (current.entry?.hash === this.#current.entry?.hash) return current;
    throw new Overtaken(this.plan.name);
  }
}
