/**
 * Which members have which version of one schedule: the new one, that of an unfinished deployment, or neither.
 * @module
 */
import type { StagedVersion } from "../../operations/schedules/versions.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { waive, warn } from "../safety_checks.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import { findOldFailures } from "./canary.ts";
import type { DeploymentJudge } from "./judge.ts";
import { listNames } from "./member_names.ts";
import type { SchedulePreview } from "./preview.ts";
import type { DeploymentSession } from "./session.ts";
import { needsUnfinishedVersion, repeats } from "../../operations/deployments/failed_tries.ts";
import { type Deployment, isWithdrawnFrom } from "../../operations/deployments/record.ts";
import { AdoptedStage, takeOverStage } from "./adopted_stage.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import { awaitRollback } from "./ending.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { withPartialAbort } from "../../operations/schedules/kept_versions.ts";
import { fitsStage } from "./untested_steps.ts";
import type { StepEntry } from "./step_entry.ts";

/** What the holders need of their deployment. */
interface Running {
  readonly session: DeploymentSession;
  readonly judge: DeploymentJudge;
  /** The earlier deployments, the newest first. */
  readonly history: readonly Deployment[];
}

/** The step whose versions they have. */
interface HeldStep {
  readonly plan: Plan;
  readonly preview: SchedulePreview;
  readonly entry: StepEntry;
}

/** The members in the stage of one step. */
export class StepHolders {
  readonly #index: number;
  readonly #step: HeldStep;
  /** The members that have answered the first plan. */
  readonly #present: ReadonlySet<string>;
  #adopted = new AdoptedStage(undefined, undefined);
  /** What `drop` could not roll back. */
  #lasting: Recovery["lasting"] = [];

  /** The members with the new version. */
  staged: Set<string> = new Set();
  /** The members of the first stage, if they have this very version from an interrupted command. */
  resumed: readonly string[] = [];

  constructor(index: number, step: HeldStep) {
    this.#index = index;
    this.#step = step;
    this.#present = new Set(step.preview.results.keys());
  }

  /** The members that have an earlier fix, to which they return if this version is withdrawn. */
  get fixed(): string[] {
    return this.#adopted.fixed;
  }

  /** The members that had a version of an unfinished deployment, which is theirs again if this one fails. */
  get inherited(): string[] {
    return sortNames([...this.#adopted.keepers, ...this.#adopted.adopted]);
  }

  /** The members that keep such a version until their turn, and could do without it. */
  get waiting(): string[] {
    return this.#adopted.keepers.filter((node) => this.isWaiting(node));
  }

  /** The members that have its version from this deployment, or from one that this one repeats. */
  get changed(): string[] {
    const nodes = [...this.staged].filter((node) => !this.isAdopted(node));
    return this.#step.entry.state === "staged" ? nodes : [];
  }

  /** What stays on the members that have left its stage, and so report nothing of an abort. */
  get leftBehind(): Recovery["lasting"] {
    return this.#lasting.filter(({ node }) => !this.isKeeping(node) && !this.staged.has(node));
  }

  /** Whether a member has its very version from another deployment, and keeps it if this one fails. */
  isAdopted(node: string): boolean {
    return this.#adopted.adopted.includes(node);
  }

  /** Whether a member still has another version of an unfinished deployment, even one that it needs. */
  isKeeping(node: string): boolean {
    return this.#adopted.keepers.includes(node) && !this.staged.has(node);
  }

  /** Whether a member is one of `waiting`. */
  isWaiting(node: string): boolean {
    return this.#adopted.mayRelease(node) && !this.staged.has(node);
  }

  /** Takes over the stage that an interrupted command has left, so that an abort withdraws it too. */
  async adopt(running: Running): Promise<void> {
    const { name, context, versions: { stage: left } } = this.#step.plan;
    if (left === undefined || !this.#step.entry.isNew) return;
    const earlier = running.history.find(({ id }) => id === left.deployment);
    const withdrawn = left.nodes.filter((node) => earlier && isWithdrawnFrom(earlier, name, node));
    const isRepeat = earlier === undefined || repeats(running.session.deployment, earlier);
    const stage = takeOverStage(withPartialAbort(left, withdrawn, earlier ?? {}), { isRepeat });
    await this.#step.entry.writeStage(running, stage);
    this.#adopted = new AdoptedStage(stage, this.#step.entry.definition);
    this.resumed = this.#adopted.resumed;
    this.staged = new Set(this.resumed);
    const { changed, inherited } = running.judge;
    // This version may be why one of its members is down. A corrected version must not wait for that member.
    const isSuspect = (node: string) =>
      this.#step.preview.targeted.includes(node) &&
      !waive(context, `${node} has got this version of ${name}, and is down`);
    for (const node of this.resumed) {
      if (this.#present.has(node) || isSuspect(node)) changed.set(node, this.#index);
    }
    if (earlier) this.#warnOfLostSecrets(earlier, running.session.deployment);
    if (left.deployment !== undefined) return;
    const everywhere = [...findOldFailures(this.#step.preview)];
    const failures = new Map(everywhere.filter(([node]) => stage.nodes.includes(node)));
    inherited.set(name, failures);
    const checks = new Set(failures.values().flatMap((names) => names));
    if (checks.size > 0) await running.session.noteOldFailures(this.#index, [...checks]);
  }

  /** Finds the members that an adopted stage has fixed, and makes room for the new version. Needs the baselines. */
  async keepVersions(running: Running): Promise<void> {
    const { context, name } = this.#step.plan;
    const adopted = this.#adopted;
    if (adopted.keepers.length === 0) return;
    const isNeeded = needsUnfinishedVersion(running.history, running.session.deployment, name);
    adopted.noteFixed(isNeeded ? adopted.keepers : running.judge.listFixed(name, adopted.keepers));
    for (const node of this.#present.intersection(new Set(adopted.fixed))) {
      running.judge.changed.set(node, this.#index);
    }
    const largest = { definition: this.#step.entry.definition, nodes: this.#step.preview.targeted };
    if (fitsStage(this.#step.plan, adopted.makeStage(largest))) return;
    const { waiting, fixed } = this;
    const tell = (nodes: readonly string[], fate: string) => {
      const names = listNames(nodes, context);
      warn(context, `schedule ${name} is too large for three versions: ${names} ${fate}`);
    };
    await running.judge.forbidReturn();
    if (waiting.length > 0) tell(waiting, "return to the old one until their turn");
    adopted.release(adopted.keepers.filter((node) => !fixed.includes(node)));
    if (fitsStage(this.#step.plan, adopted.makeStage(largest))) return;
    adopted.release(fixed);
    this.resumed = [...new Set([...this.resumed, ...fixed])];
    if (fixed.length > 0) tell(fixed, "get this one together");
  }

  /** As `AdoptedStage.listUsers`. */
  listUsers(secrets: Deployment["secrets"]): string[] {
    return this.#adopted.listUsers(secrets);
  }

  /** To be called before the first stage. */
  begin(): void {
    if (this.#step.entry.state === "stored") this.resumed = [];
    this.staged = new Set(this.resumed);
  }

  /** The stage in which `nodes` have a version, and the other members keep theirs. */
  makeStage(
    nodes: Iterable<string>,
    definition: StagedVersion["definition"] = this.#step.entry.definition,
  ): StagedVersion {
    return this.#adopted.makeStage({ definition, nodes: [...nodes] });
  }

  /** The members that have this deployment's version, and that of an unfinished one, after the record's withdrawal. */
  listRemaining(deployment: Deployment): Record<"changed" | "inherited", string[]> {
    const { changed, fixed } = this;
    const isWithdrawn = (node: string) => isWithdrawnFrom(deployment, this.#step.plan.name, node);
    return {
      changed: changed.filter((node) => !isWithdrawn(node)),
      inherited: this.inherited.filter((node) =>
        isWithdrawn(node) ? deployment.mayReturn || fixed.includes(node) : !changed.includes(node)
      ),
    };
  }

  /** Waits for the members that lose a version by the record's withdrawal. Resolves with undefined if there are none. */
  async awaitWithdrawal(running: Running): Promise<Recovery | undefined> {
    const { changed, inherited } = this.listRemaining(running.session.deployment);
    const nodes = new Set([
      ...this.changed.filter((node) => !changed.includes(node)),
      ...this.inherited.filter((node) => !changed.includes(node) && !inherited.includes(node)),
    ]);
    return nodes.size > 0 ? await this.#awaitRollback(running, [...nodes], inherited) : undefined;
  }

  /** Returns members from the version of an unfinished deployment to the current one, if they have any. */
  async drop(running: Running, members: readonly string[]): Promise<Recovery | undefined> {
    const nodes = members.filter((node) => this.isKeeping(node));
    if (nodes.length === 0) return undefined;
    this.#adopted.release(nodes);
    const stage = { ...this.makeStage(this.staged), returned: nodes };
    await this.#step.entry.writeStage(running, stage, { mayFail: false });
    const recovery = await this.#awaitRollback(running, nodes, []);
    this.#lasting = [...this.#lasting, ...recovery.lasting];
    return recovery;
  }

  /** A secret has only one staged value. */
  #warnOfLostSecrets(earlier: Deployment, { secrets: staged }: Deployment): void {
    const { context, name: schedule } = this.#step.plan;
    const { keepers } = this.#adopted;
    for (const { name, version } of keepers.length > 0 ? earlier.secrets : []) {
      const isKept = staged.some((it) => it.name === name && it.version === version);
      if (isKept || !findStep(earlier, schedule)?.secrets.includes(name)) continue;
      const names = listNames(keepers, context);
      warn(
        context,
        `the staged value of secret ${name} is replaced, so repairs of schedule ${schedule} that need it wait on ${names} until their turn`,
      );
    }
  }

  /** Waits until `nodes` have rolled back. Those that are `returning` get a kept version, and the others the current one. */
  async #awaitRollback(
    { session }: Running,
    nodes: readonly string[],
    returning: readonly string[],
  ): Promise<Recovery> {
    const { plan: { name, versions }, entry: { definition } } = this.#step;
    const { isPaused } = (await session.read()).entries[this.#index]!;
    const withdrawn = { name, versions: { ...versions, stage: { definition, nodes } } };
    return await awaitRollback(session, withdrawn, { nodes: returning, isPaused });
  }
}
