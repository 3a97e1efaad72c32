/**
 * What the client knows of the deployment of one file. `story.ts` runs it.
 * @module
 */
import type {
  DeployedScheduleRecord,
  OpenFailureRecord,
} from "../../model/views/records/plan_records.ts";
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import type { Deployment } from "../../operations/deployments/record.ts";
import type { ContextWith } from "../commands/context.ts";
import type { DeployedFile } from "./closing.ts";
import { describeResult, printFailures, printProgress } from "./deploy_output.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SecretVersions } from "./foreign_secrets.ts";
import { DeploymentFailed } from "./judge.ts";
import type { SchedulePreview } from "./preview.ts";
import { type RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { toFailureRecords } from "./verified_rollback.ts";

/** The deployment of one file. */
export class DeployTransaction implements DeployedFile {
  readonly context: ContextWith<"forces" | "keepsCanary">;
  readonly compared: FileComparison;
  readonly steps: readonly ScheduleStep[];
  /** The index of the step in progress. */
  turn = 0;
  /** Absent if there was nothing to do. */
  running: RunningDeployment | undefined;
  /** The earlier deployments, the newest first. */
  history: readonly Deployment[] = [];
  /** As `readForeignSecrets` has found them at the start. */
  foreignSecrets: SecretVersions = new Map();
  /** Present after the final plan. */
  finalRecords: DeployedScheduleRecord[] | undefined;

  constructor(
    context: ContextWith<"forces" | "keepsCanary">,
    compared: FileComparison,
    previews: readonly SchedulePreview[],
  ) {
    this.context = context;
    this.compared = compared;
    this.steps = previews.map((it, index) => new ScheduleStep(index, it, compared.signer));
  }

  get secrets(): DeployedFile["secrets"] {
    return this.compared.secrets;
  }

  /** Whether a schedule, a secret or a host differs from the file. */
  get hasWork(): boolean {
    return this.steps.some(({ hasWork }) => hasWork) || this.secrets?.isUnchanged === false;
  }

  /** What has happened to each schedule. */
  get records(): DeployedScheduleRecord[] {
    return this.finalRecords ?? this.steps.map(({ record }) => record);
  }

  /** Its record; undefined if there was nothing to do. */
  get deployment(): Deployment | undefined {
    return this.running?.session.deployment;
  }

  /** The checks that have failed without stopping it. */
  get openFailures(): OpenFailureRecord[] {
    return this.running?.judge.openFailures.records ?? [];
  }

  /** The last schedule that has a stage, unless all have passed. */
  get unfinished(): string | undefined {
    if (this.deployment?.state === "committed") return undefined;
    return this.steps.findLast(({ entry: { state } }) => state === "staged")?.plan.name;
  }

  /** After an abort, a stage stays as it is: its placeholders protect the files of the schedules that roll back. */
  async store(schedule: string): Promise<boolean> {
    const step = this.steps.find(({ plan }) => plan.name === schedule)!;
    if (step.entry.state === "staged" && this.deployment!.state !== "committed") return false;
    if (step.entry.state === "stored") return true;
    this.turn = this.steps.indexOf(step);
    await step.entry.store();
    if (step.outcome.result === "skipped") this.pass(step);
    return true;
  }

  /** Records and prints that a step has passed. */
  pass(step: ScheduleStep): void {
    const { plan: { change, next }, record: { reached } } = step;
    const isIdle = change.change === "unchanged" && reached.length === 0;
    step.outcome = {
      result: !next.present ? "removed" : isIdle ? "unchanged" : "deployed",
      failures: [],
    };
    const line = describeResult(step.record);
    if (line !== undefined) printProgress(this.context, line);
  }

  /** Records and prints the failures of the step in progress. Raises any other error. */
  report(error: unknown): "failed" {
    if (!(error instanceof DeploymentFailed)) throw error;
    const step = this.steps[this.turn]!;
    step.outcome = { result: "failed", failures: toFailureRecords(error.failures, step.plan.name) };
    printFailures(this.context, "failed", step.outcome.failures);
    return "failed";
  }

  /** Records and prints the members that a rollback has gone past. */
  noteUnfixed(failures: readonly DeployFailure[]): void {
    const findStep = ({ schedule }: DeployFailure) =>
      this.steps.find(({ plan }) => plan.name === schedule) ?? this.steps[this.turn]!;
    for (const [step, own] of Map.groupBy(failures, findStep)) {
      const records = toFailureRecords(own, step.plan.name);
      step.outcome = { ...step.outcome, failures: [...step.outcome.failures, ...records] };
      printFailures(this.context, "not recovered", records);
    }
  }
}
