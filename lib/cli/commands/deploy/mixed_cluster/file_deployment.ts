/**
 * Deploys a file without the feature `deployments`: in a cluster with members that lack it, and to continue
 * what an older client has left unfinished. The client then predicts what the members change, has them make
 * backups, and writes the rollback as checks. All code for that is in this folder.
 * @module
 */
import { mayUseSecret } from "../../../../checks/secrets/named.ts";
import type {
  DeployedScheduleRecord,
  DeployRecord,
} from "../../../../status/records/plan_records.ts";
import type { CommandContext } from "../../context.ts";
import { printNextRuns } from "../../schedules/schedule_add.ts";
import { readStored } from "../../schedules/schedule_plan.ts";
import { describeResult, printFailures, printProgress } from "../deploy_output.ts";
import { Overtaken } from "../session.ts";
import { type FileComparison, previewAgain } from "../file_comparison.ts";
import type { ScheduleEdit, SchedulePreview } from "../preview.ts";
import { ScheduleDeployment } from "./schedule_deployment.ts";
import { supports } from "../../../../base/features.ts";
import { findVersion } from "../../../../model/secret_versions.ts";
import { findResult, hasFilesToPurge, withFinalPlan } from "../final_plan.ts";
import { hasNewDefinition } from "../planned_versions.ts";

/** Whether a file must be deployed by `FileDeployment`. */
export function needsClientRollback(
  { edits, facts: { members, secrets } }: FileComparison,
): boolean {
  // An interrupted older client leaves a stage without a deployment, or a version that names a staged secret.
  const isUnfinished = edits.some(({ plan: { versions: { present, stage } } }) =>
    stage
      ? stage.deployment === undefined
      : secrets.some(({ secret }) =>
        secret.stagedVersion !== undefined &&
        findVersion(present?.secrets, secret.name) === secret.stagedVersion
      )
  );
  return isUnfinished ||
    members.some((member) =>
      member.runsGossipcheck && !(member.state === "left" && member.ephemeral) &&
      !supports(member, "deployments")
    );
}

/** The deployment of all schedules and secrets of a file. */
export class FileDeployment {
  readonly #context: CommandContext;
  readonly #compared: FileComparison;
  /** The schedules, in the order of the file. An element is replaced when its schedule is planned again. */
  readonly #schedules: ScheduleDeployment[];
  /** By schedule: findings of the final plan that override fields of the schedule's record. */
  readonly #corrections = new Map<string, Partial<DeployedScheduleRecord>>();

  constructor(
    context: CommandContext,
    compared: FileComparison,
    previews: readonly SchedulePreview[],
  ) {
    this.#context = context;
    this.#compared = compared;
    this.#schedules = previews.map((preview) => new ScheduleDeployment(preview, compared.signer));
  }

  get records(): DeployedScheduleRecord[] {
    return this.#schedules.map(({ record }) => ({
      ...record,
      ...this.#corrections.get(record.schedule),
    }));
  }

  /** Deploys the schedules in order. */
  async run(): Promise<DeployRecord["result"]> {
    const result = await this.#run();
    await Promise.all(this.#schedules.map((schedule) => schedule.discardBackups()));
    return result;
  }

  /** The schedule that has a stage. */
  get unfinished(): string | undefined {
    return this.#schedules.find(({ hasWritten, record }) =>
      hasWritten && ["skipped", "failed"].includes(record.result)
    )?.record.schedule;
  }

  async #run(): Promise<DeployRecord["result"]> {
    const context = this.#context;
    const { secrets, signer, edits } = this.#compared;
    await secrets?.set();
    let hasChanged = secrets?.isUnchanged === false;
    for (const [index, edit] of edits.entries()) {
      const { steps, results } = this.#schedules[index]!.preview;
      const hasWork = edit.plan.change.change !== "unchanged" || steps.length > 0;
      // Earlier changes may affect what this schedule changes.
      if (hasChanged && hasWork && results.size > 0) {
        const [preview] = await this.#preview([edit], { hasSecrets: false });
        this.#schedules[index] = new ScheduleDeployment(preview!, signer);
      }
      const schedule = this.#schedules[index]!;
      await schedule.run({ isForced: context.settings.forces === true });
      const { record } = schedule;
      hasChanged ||= record.result !== "unchanged";
      if (record.result === "failed" || record.result === "skipped") {
        return await this.#stop(schedule);
      }
      const line = describeResult(record, schedule.preview);
      if (line !== undefined) printProgress(context, line);
    }
    for (const schedule of this.#schedules) await schedule.dropPlaceholders();
    await secrets?.promote();
    await secrets?.prune();
    await printNextRuns(context, edits.map(({ plan }) => plan.change));
    if (!hasChanged) return this.#judge(this.#schedules.map(({ preview }) => preview));
    const planAgain = () => this.#preview(edits, { hasSecrets: true });
    const previews = await planAgain();
    const purging = [...previews.keys()].filter((index) => hasFilesToPurge(previews[index]!));
    for (const index of purging) if (!await this.#purge(index)) return "failed";
    return this.#judge(purging.length > 0 ? await planAgain() : previews);
  }

  /**
   * Runs a deployed schedule again, to purge a file that another schedule no longer manages. Resolves with
   * whether that succeeded.
   */
  async #purge(index: number): Promise<boolean> {
    const context = this.#context;
    const { plan, draft } = this.#compared.edits[index]!;
    const stored = await readStored(context, plan.name);
    const earlier = this.#schedules[index]!;
    if (stored.current.entry?.hash !== earlier.entryHash) {
      throw new Overtaken(plan.name);
    }
    const change = { ...plan.change, change: "unchanged", differences: [] } as const;
    const unchanged = { ...stored, context: plan.context, change, next: stored.versions };
    const [preview] = await this.#preview([{ plan: unchanged, draft, placeholders: [] }], {
      hasSecrets: true,
    });
    const schedule = new ScheduleDeployment(preview!, this.#compared.signer);
    await schedule.run({ isForced: false });
    if (earlier.record.result === "unchanged") this.#schedules[index] = schedule;
    const { record, record: { result, failures } } = schedule;
    if (result === "failed") {
      this.#corrections.set(plan.name, { result, failures });
      printFailures(context, "failed", failures);
      return false;
    }
    const line = describeResult(record, schedule.preview);
    if (line !== undefined) printProgress(context, line);
    return true;
  }

  #preview(
    edits: readonly ScheduleEdit[],
    options: { readonly hasSecrets: boolean },
  ): Promise<SchedulePreview[]> {
    return previewAgain(this.#context, { ...this.#compared, edits }, options);
  }

  /** Stops the deployment at a schedule that has failed, or that no member could test, and rolls back. */
  async #stop(last: ScheduleDeployment): Promise<DeployRecord["result"]> {
    const context = this.#context;
    const { record } = last;
    const isFailure = record.result === "failed";
    if (isFailure) printFailures(context, "failed", record.failures);
    else printProgress(context, describeResult(record, last.preview)!);
    const { together, secrets } = this.#findTogether(last);
    const current = this.#compared.facts.secrets.map(({ secret }) => secret)
      .filter(({ name }) => secrets.includes(name));
    for (const schedule of together) await schedule.rollBack(current);
    await this.#compared.secrets?.drop(secrets);
    await this.#compared.secrets?.promote();
    return isFailure ? "failed" : "incomplete";
  }

  /**
   * The schedules to roll back together with `last`, and the secrets whose new values are dropped.
   * Schedules may share a password, so a new value is kept only if all schedules in the file that use it
   * stay deployed.
   */
  #findTogether(last: ScheduleDeployment): { together: ScheduleDeployment[]; secrets: string[] } {
    const uses = ({ preview: { draft } }: ScheduleDeployment, secret: string) =>
      draft !== undefined && mayUseSecret(draft, secret);
    const changed = this.#compared.facts.secrets.filter(({ change }) => change === "changed")
      .map(({ secret }) => secret.name);
    const undone = new Set(this.#schedules.slice(this.#schedules.indexOf(last)));
    // A secret that no schedule in the file uses would have become current only at the end, so it is dropped.
    const secrets = new Set(
      changed.filter((name) => !this.#schedules.some((it) => uses(it, name))),
    );
    // The loop also visits the schedules that it adds.
    for (const schedule of undone) {
      for (const name of changed.filter((each) => uses(schedule, each))) {
        secrets.add(name);
        for (const other of this.#schedules) if (uses(other, name)) undone.add(other);
      }
    }
    const together = this.#schedules.filter((each) =>
      undone.has(each) && each.hasWritten && hasNewDefinition(each.preview.plan)
    );
    return { together, secrets: [...secrets] };
  }

  /** Determines the result from a plan that was made after the deployment. That plan must be empty. */
  #judge(previews: readonly SchedulePreview[]): DeployRecord["result"] {
    for (const [index, preview] of previews.entries()) {
      this.#corrections.set(preview.plan.name, withFinalPlan(this.#schedules[index]!, preview));
    }
    return findResult(this.records, this.#compared);
  }
}
