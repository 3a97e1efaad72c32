/**
 * `-batch-size` of `apply`, `schedule add` and `schedule rollback`: runs the change of one schedule as a deployment,
 * and reports it like any other change of a schedule.
 *
 * Unlike `deploy`, it shows no plan, asks nothing, and takes the schedule over from a deployment that is running.
 * Other schedules only warn, since a later one of the same file may be what ends their failures.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { EVERY_MAX_MS } from "../../../base/limits.ts";
import { runsAtOnce } from "../../../operations/schedules/timing.ts";
import { isAtMostWarning } from "../../../model/check.ts";
import { findingsOf } from "../../../model/views/outcomes.ts";
import type { DeployedScheduleRecord } from "../../../model/views/records/plan_records.ts";
import { stageNotes } from "../../../model/views/records/schedule_records.ts";
import { isStagedVersion } from "../../../model/views/schedule_model.ts";
import { failureText, printFailures } from "../../deploy/deploy_output.ts";
import type { FileComparison } from "../../deploy/file_comparison.ts";
import { endUnfinished } from "../../deploy/other_deployments.ts";
import { listNames } from "../../deploy/plan_output.ts";
import { previewSchedules } from "../../deploy/preview.ts";
import { readState } from "../../deploy/role_file.ts";
import { EndedElsewhere, Overtaken, readOpenDeployments } from "../../deploy/session.ts";
import { explainSlowRequests } from "../../deploy/slow_requests.ts";
import { DeployTransaction } from "../../deploy/transaction.ts";
import { warn } from "../../safety_checks.ts";
import { printDifference, type ScheduleChange } from "../../schedule_output.ts";
import type { Signer } from "../../signed_submission.ts";
import { apiOf } from "../daemon_replies.ts";
import { deriveContext } from "../derived_context.ts";
import { askReceipts } from "../entries.ts";
import { ifInterrupted } from "../interrupted.ts";
import type { FileOrigin } from "./origins.ts";
import {
  type Draft,
  type Plan,
  readFacts,
  readStored,
  warnOfDropped,
  writePlan,
} from "./schedule_plan.ts";

/** How a change is sent. */
export interface SendingOptions {
  /** As `needsStages` returns it. */
  readonly isStaged: boolean;
  readonly signer: Signer | undefined;
  /** The file or the command that `gcheck deployments` names. */
  readonly source: string;
  readonly origin?: FileOrigin | undefined;
}

/** Writes a change, at once or in stages. Raises `UsageError` if someone else changes the schedule meanwhile. */
export async function carryOut(plan: Plan, options: SendingOptions): Promise<ScheduleChange> {
  if (!options.isStaged || plan.context.settings.dryRun) return writePlan(plan, options.signer);
  printDifference(plan.context, plan.change);
  const hint = `the roll-out of ${plan.name} has not ended: repeat the command, or run ` +
    `"gcheck schedule rollback ${plan.name}"`;
  return await ifInterrupted(deployChange(plan, options), hint);
}

async function deployChange(given: Plan, options: SendingOptions): Promise<ScheduleChange> {
  const settings = {
    ...given.context.settings,
    argument: options.source,
    isConfirmed: true,
    judgesAll: false,
    ignored: await listOldFailures(given),
  };
  const context = explainSlowRequests(deriveContext(given.context, { settings }));
  const plan = await endLeftover({ ...given, context }, options.signer);
  const compared = await compare(plan, options);
  const previews = await previewSchedules(context, compared.edits, compared.facts);
  const transaction = new DeployTransaction(context, compared, previews);
  const result = await transaction.run().catch((error) => {
    const isForeign = error instanceof Overtaken || error instanceof EndedElsewhere;
    throw isForeign ? new UsageError(error.message) : error;
  });
  const record = transaction.records[0]!;
  const isCommitted = transaction.deployment?.state === "committed";
  if (!isCommitted && result === "failed" && record.failures.length === 0) {
    throw new UsageError(
      `the roll-out of ${plan.name} has stopped: see "gcheck history ${plan.name}"`,
    );
  }
  if (!isCommitted) return await reportFailure(plan, record, previews[0]!.targeted);
  warnOfDropped(plan);
  const silenced = previews[0]!.silenced.filter((node) => record.left_out.includes(node));
  if (silenced.length > 0) {
    const names = listNames(silenced, context);
    warn(context, `silenced members have got the new version of ${plan.name} untested: ${names}`);
  }
  const { failures } = record;
  const { entry } = (await readStored(context, plan.name)).current;
  return {
    ...plan.change,
    version: record.version!,
    receipts: await askReceipts(context, entry!) ?? [],
    isDifferenceShown: true,
    ...failures.length > 0 && { failures },
  };
}

/** Ends the deployment of the schedule's stage if its client has left it in a rollback or a commit. */
async function endLeftover(plan: Plan, signer: Signer | undefined): Promise<Plan> {
  const { context, name, versions: { stage } } = plan;
  const open = stage?.deployment === undefined ? [] : await readOpenDeployments(context);
  const { deployment } = open.find((it) => it.deployment.id === stage?.deployment) ?? {};
  if (deployment === undefined || deployment.state === "running") return plan;
  await endUnfinished(context, deployment, { withdrawn: [], signer });
  return { ...plan, ...await readStored(context, name) };
}

async function compare(
  plan: Plan,
  { signer, source, origin }: SendingOptions,
): Promise<FileComparison> {
  const { context, name, next: { present, isRollback } } = plan;
  const { cluster, caller, silences } = await readState(context, [name]);
  const { restoration: _, ...definition } = present!;
  const draft: Draft = {
    ...definition,
    name,
    ...isRollback && { restores: present! },
    // `deploy` gives stages only to what runs at once. In a stage, a job and a cron schedule do.
    ...!runsAtOnce(present) && { timing: { type: "every", everyMs: EVERY_MAX_MS }, job: false },
  };
  const wanted = [{ context, place: source, draft }];
  return {
    file: {
      wanted,
      listsAllSchedules: false,
      ...origin && { origin },
      ...isRollback && { rollback: source },
    },
    edits: [{ plan, draft, placeholders: [], adopted: [] }],
    facts: { ...cluster, silences, secrets: [], signer, access: "admin" },
    ...{ caller, signer, secrets: undefined, unlisted: [], mistakes: [] },
    restoredAuthors: new Map(),
    variables: new Map(),
    isWithoutPlan: true,
  };
}

/** Members take no baseline of a job or a cron schedule, so its unchanged checks that fail now are ignored. */
async function listOldFailures({ context, name, change, versions }: Plan): Promise<string[]> {
  if (versions.present === undefined || runsAtOnce(versions.present)) return [];
  const { members, schedules } = await apiOf(context).status();
  const info = schedules.find((each) => each.name === name);
  const failing = members.flatMap(({ runs }) => runs)
    .filter(({ schedule, version }) => schedule === name && !isStagedVersion(version))
    .flatMap((run) => findingsOf(run, info).findings)
    .filter(({ outcome }) => !isAtMostWarning(outcome));
  const changed = new Set(change.differences?.map(({ check }) => check));
  const unchanged = new Set(failing.map(({ check }) => check)).difference(changed);
  return Array.from(unchanged, (check) => `${name}/${check}`);
}

/** Prints what a deployment that was not committed has left behind, and returns that as a change. */
async function reportFailure(
  plan: Plan,
  record: DeployedScheduleRecord,
  targeted: readonly string[],
): Promise<ScheduleChange> {
  const { context, name } = plan;
  const reason = "no member could try the new version";
  const untried = record.failures.length > 0 ? [] : targeted.map((node) => ({ node, reason }));
  printFailures(context, "failed", untried);
  const print = context.settings.output === "text" ? context.print : context.printError;
  print(
    failureText("not recovered", record.rollback_failures ?? [], context) +
      failureText("not rolled back", record.not_rolled_back ?? [], context),
  );
  const { schedules, current: { entry }, versions: { stage } } = await readFacts(context, name);
  for (const note of schedules.filter((it) => it.name === name).flatMap(stageNotes)) {
    warn(context, note);
  }
  if (plan.next.isRollback && stage === undefined) {
    warn(
      context,
      `the previous version has failed, so all members keep the current version of ${name}`,
    );
  }
  const isWritten = entry?.hash !== plan.current.entry?.hash;
  return {
    ...plan.change,
    change: !isWritten ? "unchanged" : entry!.value ? "rolled_back" : "removed",
    version: entry?.counter ?? 0,
    receipts: (entry && await askReceipts(context, entry)) ?? [],
    isDifferenceShown: true,
    failures: [...record.failures, ...untried],
  };
}
