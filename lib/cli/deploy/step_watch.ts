/**
 * Decides when the stages of one step are watched. A watch must not prolong an outage, so it is put off while
 * broken members wait for a proven fix, or while the system is down until a later step. Members that the deployment
 * has locked out with a new secret do wait for the canary: a rollback ends their failure too.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { printable } from "../../base/printable.ts";
import { findSecretSpan } from "../../operations/deployments/judge/failure_spans.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import type { FailingMembers, StepFacts } from "./failing_members.ts";
import type { JudgedStage, PassedStage } from "./judge.ts";
import { listNames } from "./member_names.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import { listJudged, watchStage } from "./stage_watch.ts";

type Running = Pick<StepFacts, "session" | "judge">;

/** What a stage needs beside an inspection. */
export interface WatchOrder {
  /** Whether it is a canary. */
  readonly isFirst: boolean;
  readonly watchMs: number;
  /** The members of the later stages. */
  readonly waiting: readonly string[];
}

/** The watches of one step. Its methods reject as those of `DeploymentJudge` do. */
export class StepWatch {
  readonly #running: Running;
  readonly #plan: Plan;
  readonly #failing: FailingMembers;
  readonly #hasLaterFix: (node: string) => boolean;
  /** A watch that was put off. Its time runs on beside the later stages and steps. */
  #open: { readonly nodes: readonly string[]; readonly endMs: number } | undefined;
  /** The length of a watch that moves to the next stage. */
  #owedMs = 0;
  /** Whether a stage has been watched to the end. */
  #hasWatched = false;

  /** `hasLaterFix` says whether a later step has proven to fix a member, which must get this step first. */
  constructor(
    running: Running,
    plan: Plan,
    failing: FailingMembers,
    hasLaterFix: (node: string) => boolean,
  ) {
    this.#hasLaterFix = hasLaterFix;
    this.#running = running;
    this.#plan = plan;
    this.#failing = failing;
  }

  /** Inspects and watches a stage, and asks about a canary. Resolves with the last inspection. */
  async judge(stage: JudgedStage, order: WatchOrder): Promise<PassedStage> {
    const { judge } = this.#running;
    const { context, name } = this.#plan;
    const first = await judge.inspect(stage, { withWarnings: order.isFirst });
    if (listJudged(stage, first).length === 0) return first;
    const passed = await this.#watch(stage, order, first);
    const judged = listJudged(stage, passed);
    if (!order.isFirst || !context.settings.confirmsCanary || judged.length === 0) return passed;
    const names = printable(listNames(judged, context));
    const question =
      `Schedule ${name} has passed on ${names}. Continue? Otherwise it is rolled back.`;
    const reason = "the operator has rejected it";
    const failures = judged.map((node) => ({ node, reason, summary: reason }));
    return await judge.confirm(question, stage, failures);
  }

  /** Makes up for what is left of a watch. Resolves with false if none of its members could be judged to the end. */
  async finish(now: Omit<JudgedStage, "nodes">): Promise<boolean> {
    if (this.#open === undefined || this.#listAwaitingFix(now).length > 0) return true;
    const { nodes, endMs } = this.#open;
    this.#open = undefined;
    const seconds = Math.ceil((endMs - this.#plan.context.clock.nowMs()) / 1_000);
    const stage = { ...now, nodes, watched: this.#plan.name };
    const passed = await this.#watchFor(stage, seconds * 1_000);
    const isJudged = passed === undefined || listJudged(stage, passed).length > 0;
    this.#hasWatched ||= isJudged;
    return isJudged;
  }

  async #watch(stage: JudgedStage, order: WatchOrder, first: PassedStage): Promise<PassedStage> {
    const { context } = this.#plan;
    const watchMs = Math.max(order.watchMs, this.#owedMs);
    const endMs = context.clock.nowMs() + watchMs;
    const isPutOff = (last: PassedStage) => {
      this.#failing.noteRecoveries(last);
      return this.#findHurry(stage, order, last) !== undefined;
    };
    const isDue = !isPutOff(first) && watchMs > 0;
    if (isDue && stage.ends === "step" && hasNewDefinition(this.#plan)) this.#announceServing();
    const passed = isDue ? await this.#watchFor(stage, watchMs, isPutOff) ?? first : first;
    const hurry = watchMs > 0 ? this.#findHurry(stage, order, passed) : undefined;
    if (hurry !== undefined) this.#open = { nodes: stage.nodes, endMs };
    else this.#hasWatched ||= listJudged(stage, passed).length > 0;
    this.#owedMs = hurry === "proven fix" || hurry === "not fixed" ? watchMs : 0;
    if (hurry === "proven fix") {
      const names = listNames(this.#listAwaitingFix(stage), context);
      const stillFails = passed.members.some(({ node, report }) =>
        stage.nodes.includes(node) &&
        report?.regressions.some((it) => it.schedule === this.#plan.name)
      );
      const verdict = stillFails ? "its checks still fail" : "the fix works";
      this.#running.session.announce(
        `  ${verdict}; going on at once, because the failure lasts on ${names}`,
      );
    }
    return passed;
  }

  #watchFor(
    stage: JudgedStage,
    durationMs: number,
    isCutShort?: (passed: PassedStage) => boolean,
  ): Promise<PassedStage | undefined> {
    const { watchMs, command } = this.#plan.context.settings;
    const isOfCanary = watchMs === undefined && ["deploy", "rollback"].includes(command);
    const flag = isOfCanary ? "-canary-watch" : "-stage-delay";
    return watchStage(this.#running, stage, { durationMs, flag }, isCutShort);
  }

  /** The release is out now, and the last watch can only take it back. */
  #announceServing(): void {
    const { session } = this.#running;
    const tookMs = session.context.clock.wallMs() - session.deployment.author.atMs;
    const took = formatDuration(Math.max(1, Math.round(tookMs / 1_000)) * 1_000);
    session.announce(`  the last member serves the new version after ${took}`);
  }

  #listAwaitingFix({ step, pending = [] }: Pick<JudgedStage, "step" | "pending">): string[] {
    const { since = step } = findSecretSpan(this.#running.session.deployment, step) ?? {};
    const awaitsCanary = since < step && !this.#hasWatched;
    return pending.filter((node) =>
      this.#hasLaterFix(node) ||
      (awaitsCanary ? this.#failing.hasOldFailureFixed(node) : this.#failing.hasProvenFix(node))
    );
  }

  /** The reason to go on without a watch, if there is one. */
  #findHurry(
    stage: JudgedStage,
    { waiting }: WatchOrder,
    { unfixed, deferred }: PassedStage,
  ): "proven fix" | "not fixed" | "later step" | undefined {
    const { step, ends, nodes } = stage;
    const isFutile = nodes.every((node) => unfixed.some((failure) => failure.node === node));
    if (this.#listAwaitingFix(stage).length > 0) return "proven fix";
    if (isFutile && waiting.length > 0) return "not fixed";
    if (deferred.length > 0) return "later step";
    if (ends === "step" && this.#running.judge.findAwaitedStep(step) > step) return "later step";
    return undefined;
  }
}
