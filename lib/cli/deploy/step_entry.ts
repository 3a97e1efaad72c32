/**
 * Writes the entry of one schedule during a deployment, unless someone else has changed it meanwhile.
 * @module
 */
import type { MemberReceipt } from "../../daemon/api/message_parts.ts";
import {
  type DefinitionVersions,
  type StagedVersion,
  withoutStage,
} from "../../operations/schedules/versions.ts";
import type { Signer } from "../signed_submission.ts";
import { askReceipts } from "../commands/entries.ts";
import { awaitCopies } from "../commands/schedules/artifact_copies.ts";
import { writeVersions } from "../commands/schedules/schedule_entry.ts";
import { type Plan, readStored, writePlan } from "../commands/schedules/schedule_plan.ts";
import { listRefusals, withStage } from "../commands/schedules/schedule_rollout.ts";
import { printProgress } from "./deploy_output.ts";
import { DeploymentFailed, type DeploymentJudge } from "./judge.ts";
import { hasNewDefinition, withPlaceholders } from "./planned_versions.ts";
import type { SchedulePreview } from "./preview.ts";
import { type DeploymentSession, Overtaken } from "./session.ts";
import type { ContextWith } from "../commands/context.ts";

/** The step to which an entry belongs. */
interface EntryOwner {
  readonly plan: Plan;
  readonly preview: SchedulePreview;
}

/** The entry of one step. Its methods reject with `Overtaken` and `DeploymentFailed`. */
export class StepEntry {
  readonly #index: number;
  readonly #step: EntryOwner;
  readonly #signer: Signer | undefined;

  /** The entry as this client has last seen or written it. */
  current: Plan["current"];
  /** `staged`: its entry has a stage of the deployment. `stored`: its final entry is written. */
  state: "unsent" | "staged" | "stored" = "unsent";
  /** Whether its new version replaces one that has broken a member, or has halted the repairs. */
  replacesFailure = false;

  constructor(index: number, step: EntryOwner, signer: Signer | undefined) {
    this.#index = index;
    this.#step = step;
    this.#signer = signer;
    this.current = step.plan.current;
  }

  /** Whether it has changed the entry of the schedule. */
  get hasWritten(): boolean {
    return this.current.entry?.hash !== this.#step.plan.current.entry?.hash;
  }

  /** Whether it has a version to send. */
  get isNew(): boolean {
    return hasNewDefinition(this.#step.plan) && this.state !== "stored";
  }

  /** The new version, as the members of a stage get it. */
  get definition(): StagedVersion["definition"] {
    return withPlaceholders(this.#step.plan, this.#step.preview).next.present!;
  }

  /** Gives the final version to all members. */
  async store(): Promise<void> {
    if (!this.hasWritten) await this.#step.preview.recordOrigin?.();
    const isKept = this.#step.plan.change.change === "unchanged";
    // Receipts also prove that nobody has replaced the entry.
    const receipts = isKept
      ? await askReceipts(this.#step.plan.context, this.current.entry!)
      : undefined;
    const current = receipts ? this.current : await this.requireOwn();
    const plan = { ...this.#step.plan, current, receipts, isLeftBehindShown: true };
    const change = await writePlan(plan, this.#signer);
    if (!receipts) this.current = (await readStored(plan.context, plan.name)).current;
    this.state = "stored";
    if (this.hasWritten) await awaitCopies(plan, change);
    this.#failIfRefused(change.receipts ?? []);
  }

  /** Restores the old version of a schedule that was stored without stages, unless someone has changed it. */
  async restore(): Promise<boolean> {
    const { context, name, versions } = this.#step.plan;
    const { current } = await readStored(context, name);
    if (current.entry?.hash !== this.current.entry?.hash) return false;
    printProgress(context, `rolling back schedule ${name}`);
    await this.#write(withoutStage(versions));
    return true;
  }

  /** Gives a stage to the members. With `mayFail`, it rejects if one of them refuses the entry. */
  async writeStage(
    { session, judge }: { readonly session: DeploymentSession; readonly judge: DeploymentJudge },
    stage: StagedVersion,
    { mayFail = true } = {},
  ): Promise<void> {
    if (!this.hasWritten) await this.#step.preview.recordOrigin?.();
    const { id: deployment, isRollback } = session.deployment;
    const isFix = this.replacesFailure || isRollback;
    const receipts = await this.#write(withStage(this.#step.plan, { ...stage, deployment, isFix }));
    this.state = "staged";
    judge.entries.set(this.#step.plan.name, this.current.entry!.hash);
    if (mayFail) this.#failIfRefused(receipts);
  }

  async #write(versions: DefinitionVersions): Promise<readonly MemberReceipt[]> {
    const [{ context, name }, current] = [this.#step.plan, await this.requireOwn()];
    const { entry, receipts } = await writeVersions(
      context,
      { name, current },
      versions,
      this.#signer,
    );
    this.current = { ...current, entry };
    return receipts;
  }

  #failIfRefused(receipts: readonly MemberReceipt[]): void {
    const { targeted, targetedBefore } = this.#step.preview;
    const context: ContextWith<"forces"> = this.#step.plan.context;
    const refusals = listRefusals(receipts);
    const failures = refusals
      .filter(({ node }) =>
        !context.settings.forces || targeted.includes(node) || targetedBefore.has(node)
      );
    // The plan has named the members outside the target that refuse the key.
    if (failures.length < refusals.length) context.onWaived?.();
    if (failures.length > 0) throw new DeploymentFailed({ failures, from: this.#index });
  }

  /** Resolves with the stored entry, which must be the one that this client knows. */
  async requireOwn(): Promise<Plan["current"]> {
    const { current } = await readStored(this.#step.plan.context, this.#step.plan.name);
    if (current.entry?.hash === this.current.entry?.hash) return current;
    throw new Overtaken(this.#step.plan.name);
  }
}
