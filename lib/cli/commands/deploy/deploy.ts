/**
 * The command `deploy`: shows the plan, deploys the schedules of a file one after another, and rolls back
 * what fails.
 *
 * Invariants:
 * - No schedule or secret is changed before the plan has been made. On a terminal without `-yes`, the user
 *   must also confirm the plan.
 * - Schedules are deployed in the order of the file. After a failure, no later schedule is sent.
 * - Progress is stored only in the cluster, as the stage in a schedule's entry, so repeating an
 *   interrupted command continues it.
 * - If someone else changes the schedule meanwhile, `deploy` stops without overwriting that change or
 *   rolling it back (`Overtaken`).
 * - A secret's new value is only staged at first. It becomes current only if all schedules of the file that
 *   use it stay deployed. If no member can compare the value with the current one, it is set at once.
 * - After any change, the result is `deployed` only if a new plan finds nothing left to do.
 * @module
 */
import { roleRefusal } from "../../../access/caller.ts";
import { EXIT_STATUS, UnreachableError, UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { mayUseSecret } from "../../../checks/secrets/named.ts";
import { SCHEDULE_MAX_BYTES } from "../../../schedules/definition.ts";
import { runsAtOnce } from "../../../schedules/timing.ts";
import type { DeployedScheduleRecord, DeployRecord } from "../../../status/records/plan_records.ts";
import { printOutput } from "../../output.ts";
import { invalidChecks } from "../check_file.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, Forbidden } from "../daemon_replies.ts";
import { Interrupted } from "../interrupted.ts";
import { type PlannedChange, planNothing } from "../planned_change.ts";
import { printNextRuns } from "../schedules/schedule_add.ts";
import { readStored } from "../schedules/schedule_plan.ts";
import { encodeStage } from "../schedules/schedule_rollout.ts";
import { describeResult, endText, failureText } from "./deploy_output.ts";
import { Overtaken } from "./member_results.ts";
import { compareFile, type FileComparison, previewFile } from "./file_comparison.ts";
import { planRecord, planText } from "./plan_output.ts";
import { previewSchedules, type ScheduleEdit, type SchedulePreview } from "./preview.ts";
import { findRefusal } from "./refusals.ts";
import { hasNewDefinition, printProgress, ScheduleDeployment } from "./schedule_deployment.ts";
import { isChange } from "./steps.ts";

const EXIT_STATUSES: Readonly<Record<DeployRecord["result"], number>> = {
  deployed: EXIT_STATUS.ok,
  refused: EXIT_STATUS.failed,
  failed: EXIT_STATUS.failed,
  incomplete: EXIT_STATUS.unanswered,
};

/** Plans the command. Raises each usage error before anything is sent. */
export async function planDeploy(context: CommandContext): Promise<PlannedChange> {
  const compared = await compareFile(context);
  if (compared === undefined) return planNothing(invalidChecks(context));
  compared.edits.forEach(requireStages);
  return { needs: "admin", send: () => deploy(context, compared) };
}

/**
 * Raises `UsageError` if the old and the new version together are too large. A stage stores both in one
 * entry.
 */
function requireStages({ plan, draft }: ScheduleEdit): void {
  if (!hasNewDefinition(plan) || !runsAtOnce(draft)) return;
  try {
    encodeStage(plan, { definition: plan.next.present!, nodes: plan.change.runsOn ?? [] });
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new UsageError(
      `schedule ${plan.name} is too large for a canary: its old and new version may have ` +
        `${SCHEDULE_MAX_BYTES} bytes together; split its checks among several schedules, or use "gcheck apply"`,
      { cause },
    );
  }
}

async function deploy(context: CommandContext, compared: FileComparison): Promise<number> {
  const refusal = roleRefusal(compared.caller, "admin");
  if (refusal !== undefined) throw new Forbidden(refusal, { reason: "unauthorised" });
  const previews = await previewFile(context, compared);
  const plan = planRecord(compared, previews);
  const { output, forces, isConfirmed } = context.settings;
  const asks = context.interactive && !isConfirmed && !plan.empty;
  if (output === "text") context.print(planText(compared, previews, context));
  else if (asks) context.printError(planText(compared, previews, context));
  const objection = forces ? undefined : findRefusal(previews, compared.facts.members);
  const deployment = new FileDeployment(context, compared, previews);
  let result: DeployRecord["result"] = "refused";
  if (objection !== undefined) {
    context.printError(
      `gcheck: ${printable(objection)}, so nothing was sent: correct it, or give -force\n`,
    );
  } else if (asks && !await context.confirm!("Deploy this plan?")) {
    if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was sent");
    context.printError("gcheck: nothing was sent\n");
  } else result = await deployment.run({ isStale: asks });
  const record: DeployRecord = {
    result,
    plan,
    schedules: deployment.records,
    ...compared.secrets && { secrets: compared.secrets.records },
  };
  printOutput(context, { text: (options) => endText(record, options), document: record });
  return EXIT_STATUSES[result];
}

function hasFilesToPurge({ draft, steps, state }: SchedulePreview): boolean {
  const names = draft?.checks.filter(({ fields }) => "purge" in fields).map(({ name }) => name);
  return !state && steps.some((step) => isChange(step) && names?.includes(step.check));
}

/** The deployment of all schedules and secrets of a file. */
class FileDeployment {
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

  /** `isStale`: whether time has passed since the plan. */
  async run({ isStale }: { readonly isStale: boolean }): Promise<DeployRecord["result"]> {
    try {
      const result = await this.#run(isStale);
      await Promise.all(this.#schedules.map((schedule) => schedule.discardBackups()));
      return result;
    } catch (error) {
      if (error instanceof Overtaken) {
        this.#context.printError(`gcheck: ${error.message}\n`);
        return "failed";
      }
      if (error instanceof UnreachableError) error.message += "; repeat the command to continue";
      if (!(error instanceof Interrupted)) throw error;
      const done = this.records.filter(({ result }) => result === "deployed");
      const open = this.#schedules.find(({ hasWritten, record }) =>
        hasWritten && ["skipped", "failed"].includes(record.result)
      )?.record.schedule;
      throw new Interrupted([
        "interrupted",
        ...done.length > 0 ? [`deployed: ${done.map(({ schedule }) => schedule).join(", ")}`] : [],
        `repeat the command to continue${
          open ? `, or run "gcheck schedule rollback ${open}"` : ""
        }`,
      ].join("; "));
    }
  }

  async #run(isStale: boolean): Promise<DeployRecord["result"]> {
    const context = this.#context;
    const { secrets, signer, edits } = this.#compared;
    await secrets?.set();
    let hasChanged = secrets?.isUnchanged === false;
    for (const [index, edit] of edits.entries()) {
      const { steps, results } = this.#schedules[index]!.preview;
      const hasWork = edit.plan.change.change !== "unchanged" || steps.length > 0;
      // Plan this schedule again: earlier changes, or the time since the plan, may affect what it would
      // change.
      if ((hasChanged || isStale) && hasWork && results.size > 0) {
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
      throw new Overtaken(
        `schedule ${plan.name} was changed meanwhile: see "gcheck history ${plan.name}"`,
      );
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
      if (context.settings.output === "text") {
        context.print(failureText("failed", failures, context));
      }
      return false;
    }
    const line = describeResult(record, schedule.preview);
    if (line !== undefined) printProgress(context, line);
    return true;
  }

  /** Plans schedules again. `hasSecrets`: whether all members use the new values of the secrets. */
  async #preview(
    edits: readonly ScheduleEdit[],
    { hasSecrets }: { readonly hasSecrets: boolean },
  ): Promise<SchedulePreview[]> {
    const api = apiOf(this.#context);
    const [members, schedules, silences] = await Promise.all(
      [api.members(), api.schedules(), api.silences()],
    );
    const { facts } = this.#compared;
    const now = { ...facts, members, schedules, silences, ...hasSecrets && { secrets: [] } };
    return await previewSchedules(this.#context, edits, now);
  }

  /** Stops the deployment at a schedule that has failed, or that no member could test, and rolls back. */
  async #stop(last: ScheduleDeployment): Promise<DeployRecord["result"]> {
    const context = this.#context;
    const { record } = last;
    const isFailure = record.result === "failed";
    if (isFailure && context.settings.output === "text") {
      context.print(failureText("failed", record.failures, context));
    }
    if (!isFailure) printProgress(context, describeResult(record, last.preview)!);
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
    const context = this.#context;
    for (const [index, { plan, steps, unreached, silenced, state }] of previews.entries()) {
      const { record, preview: before } = this.#schedules[index]!;
      const open = steps.filter((step) => !state && (isChange(step) || step.kind === "impossible"));
      // A member that was left out, or has joined meanwhile, gets the version by itself.
      const isLate = (node: string) =>
        record.left_out.includes(node) || !before.targeted.includes(node);
      const late = open.map(({ node }) => node).filter(isLate);
      const failures = open.filter(({ node }) => !isLate(node)).map((
        { node, check, kind, description },
      ) => (
        { node, check, reason: isChange({ kind }) ? `it would still ${description}` : description }
      ));
      const leftOut = [...new Set([...record.left_out, ...unreached, ...silenced, ...late])];
      this.#corrections.set(plan.name, {
        left_out: leftOut,
        failures,
        ...state && { state },
        ...failures.length > 0 && { result: "failed" },
      });
      if (context.settings.output === "text") {
        context.print(failureText(`schedule ${plan.name} still differs`, failures, context));
      }
    }
    const { records } = this;
    const statuses = this.#compared.secrets?.statuses ?? [];
    if (
      records.some(({ result }) => result === "failed") || statuses.includes(EXIT_STATUS.failed)
    ) {
      return "failed";
    }
    const isWhole = records.every(({ left_out: leftOut, state }) => leftOut.length === 0 && !state);
    return isWhole && !statuses.includes(EXIT_STATUS.unanswered) ? "deployed" : "incomplete";
  }
}
