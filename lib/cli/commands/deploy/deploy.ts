/**
 * The command `deploy`: waits for other deployments of the same schedules, shows the plan, and runs the
 * deployment. No schedule or secret is changed before the plan has been made. On a terminal without `-yes`,
 * the user must also confirm the plan.
 * @module
 */
import { roleRefusal } from "../../../operations/security/tokens/caller.ts";
import { EXIT_CODE, UnreachableError, UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type {
  DeployedScheduleRecord,
  DeployRecord,
} from "../../../model/views/records/plan_records.ts";
import { printOutput } from "../../output.ts";
import { invalidChecks } from "../check_file.ts";
import type { CommandContext, ContextOf, ContextWith } from "../context.ts";
import { Forbidden } from "../daemon_replies.ts";
import { Interrupted } from "../interrupted.ts";
import { type PlannedChange, planNothing } from "../planned_change.ts";
import { endText } from "../../deploy/deploy_output.ts";
import {
  compareAgain,
  compareFile,
  type FileComparison,
  previewFile,
  requireStages,
} from "../../deploy/file_comparison.ts";
import { planRecord } from "../../deploy/plan_output.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { checkIgnored } from "../../deploy/new_record.ts";
import { awaitOtherClients, endUnfinished, hasLeftSecret } from "../../deploy/other_deployments.ts";
import { closeDeployment } from "../../deploy/closing.ts";
import { verifyRecord } from "../../deploy/verified_record.ts";
import { hasNewDefinition } from "../../deploy/planned_versions.ts";
import {
  DeploymentSession,
  EndedElsewhere,
  Overtaken,
  readOpenDeployments,
  writeDeployment,
  WrittenElsewhere,
} from "../../deploy/session.ts";
import { summarizeCommit } from "../../../operations/deployments/commit_end.ts";
import { DeploymentCollision } from "../../deploy/opening.ts";
import { runDeployment } from "../../deploy/story.ts";
import { DeployTransaction } from "../../deploy/transaction.ts";
import { agreeOnPlan } from "../../deploy/approval.ts";
import { deriveContext } from "../derived_context.ts";
import { awaitDeployed } from "../schedules/first_results.ts";
import type { FleetFile } from "../schedules/fleet_reader.ts";
import { recordOrigins } from "../schedules/origins.ts";
import { explainSlowRequests } from "../../deploy/slow_requests.ts";
import { judgeRollback } from "../../../operations/deployments/outcome.ts";
import { isStopped, shortenId } from "../../../operations/deployments/record.ts";
import { completeRollbacks } from "../../deploy/rollback_repeat.ts";

/** Two clients that have begun at once try again within this time. */
const COLLISION_MS = 5_000;

const EXIT_CODES: Readonly<Record<DeployRecord["result"], number>> = {
  deployed: EXIT_CODE.ok,
  refused: EXIT_CODE.failed,
  failed: EXIT_CODE.failed,
  incomplete: EXIT_CODE.unanswered,
};

/** Plans the command. Raises each usage error before anything is sent. */
export async function planDeploy(given: ContextOf<"deploy">): Promise<PlannedChange> {
  const context = explainSlowRequests(given);
  const compared = await compareFile(context);
  if (compared === undefined) return planNothing(invalidChecks(context));
  return planCompared(context, compared);
}

/** Plans `deploy -yes` of a file that `apply` or `schedule` has read. Raises `UsageError`. */
export async function planInStages(
  given: ContextWith<"awaitsResults">,
  file: FleetFile,
  source: string,
): Promise<PlannedChange> {
  const settings = { ...given.settings, argument: source, isConfirmed: true };
  const context = explainSlowRequests(deriveContext(given, { settings }));
  const { client, print, printError } = context;
  const wanted = file.wanted.map((each) => (
    { ...each, context: deriveContext(each.context, { client, print, printError }) }
  ));
  const compared = await compareAgain(context, { file: { ...file, wanted } });
  const planned = planCompared(context, compared);
  if (!settings.awaitsResults) return planned;
  const plans = compared.edits.map(({ plan }) => plan);
  return { ...planned, send: async () => await planned.send() || await awaitDeployed(plans) };
}

/** Plans to deploy what was compared. Raises `UsageError`. */
export function planCompared(
  context: ContextWith<"confirmsCanary">,
  compared: FileComparison,
): PlannedChange {
  requireStages(compared);
  checkIgnored(context, compared);
  if (context.settings.confirmsCanary && !context.interactive) {
    throw new UsageError("flag -confirm-canary needs a terminal: in a script, use -stage-delay");
  }
  return { needs: "admin", send: () => deploy(context, compared) };
}

async function deploy(context: CommandContext, first: FileComparison): Promise<number> {
  const refusal = roleRefusal(first.caller, "admin");
  if (refusal !== undefined) throw new Forbidden(refusal, { reason: "unauthorised" });
  for (let compared = first;; compared = await compareAgain(context, compared)) {
    const names = compared.edits.map(({ plan }) => plan.name);
    const { hasWaited, open } = await awaitOtherClients(context, names);
    if (hasWaited) continue;
    const hasLeftovers = open.some(({ entries }) => entries.some(({ hasStage }) => hasStage)) ||
      compared.facts.secrets.some(({ secret }) => secret.stagedVersion !== undefined);
    try {
      const record = await planAndRun(context, compared, { hasLeftovers });
      printOutput(context, {
        text: (options) => endText(record, options, compared.file),
        document: record,
      });
      return EXIT_CODES[record.result];
    } catch (error) {
      if (!(error instanceof DeploymentCollision)) throw error;
      await pause(COLLISION_MS * context.random.next(), context.timers, context.interrupted);
    }
  }
}

async function planAndRun(
  context: CommandContext,
  shown: FileComparison,
  { hasLeftovers }: { readonly hasLeftovers: boolean },
): Promise<DeployRecord> {
  const { previews, isApproved } = await agreeOnPlan(context, shown);
  const plan = planRecord(shown, previews);
  const left = isApproved && hasLeftovers ? await endLeftovers(context, shown) : undefined;
  const ended = left?.records ?? [];
  const compared = ended.length > 0 || left?.hasPromoted
    ? await compareAgain(context, shown)
    : shown;
  const deployment = new DeployTransaction(
    context,
    compared,
    compared === shown ? previews : await previewFile(context, compared),
  );
  const ownResult = isApproved ? await carryOut(context, deployment) : "refused";
  // If the command has only withdrawn an unfinished deployment, it has failed unless that has helped.
  const isUnrecovered = deployment.records.every(({ result }) => result === "unchanged") &&
    ended.some(hasFailingCheck);
  const result = isUnrecovered ? "failed" : ownResult;
  const schedules = plan.schedules.map(({ schedule }) => {
    const [own, earlier] = [deployment.records, ended].map((all) =>
      all.find((each) => each.schedule === schedule)
    );
    const isIdle = own === undefined || own.result === "unchanged";
    if (!earlier || !isIdle) return own!;
    const result = isUnrecovered && hasFailingCheck(earlier) ? "failed" : earlier.result;
    return { ...earlier, result, left_out: own?.left_out ?? [] };
  });
  const plans = compared.edits.map((it) => it.plan).filter(({ name }) =>
    schedules.some((it) => it.schedule === name && ["deployed", "unchanged"].includes(it.result))
  );
  await recordOrigins(context, compared.file, {
    plans,
    cluster: compared.facts,
    signer: compared.signer,
  });
  if (result === "deployed") await completeRollbacks(context, compared);
  const { deployment: stored, openFailures } = deployment;
  if (isUnrecovered && stored?.state === "committed") {
    const commitEnd = summarizeCommit(result, schedules);
    await writeDeployment(context, { ...stored, commitEnd }, compared.signer);
  }
  return {
    result,
    ...stored && { deployment: shortenId(stored.id), ending: judgeRollback(stored) },
    ...stored && isStopped(stored) && { stopped: true },
    duration_ms: stored && Math.max(0, Math.round(context.clock.wallMs() - stored.author.atMs)),
    plan,
    schedules,
    ...compared.secrets && { secrets: compared.secrets.records },
    ...openFailures.length > 0 && { failed_meanwhile: openFailures },
  };
}

/**
 * Ends the unfinished deployments that this one does not continue: those that are aborted or committed, and
 * those whose old files are being deployed. Resolves with a record for each schedule that this has written, and
 * with whether a secret was all that one had left.
 */
async function endLeftovers(
  context: CommandContext,
  { edits, signer, facts }: FileComparison,
): Promise<{ records: DeployedScheduleRecord[]; hasPromoted: boolean }> {
  const plans = edits.map(({ plan }) => plan);
  const records: DeployedScheduleRecord[] = [];
  let hasPromoted = false;
  for (const view of await readOpenDeployments(context, { all: true })) {
    const { deployment, isLive, entries } = view;
    if (hasLeftSecret(view, facts.secrets)) {
      const verified = await verifyRecord(context, deployment);
      await using session = new DeploymentSession(context, signer, verified);
      await closeDeployment(session);
      hasPromoted = true;
    }
    const staged = entries.filter(({ hasStage }) => hasStage).map(({ schedule }) => schedule);
    // A commit may have left only a removal, whose schedule is in no plan.
    const isCommitted = deployment.state === "committed" && staged.length > 0;
    const names = isCommitted ? entries.map(({ schedule }) => schedule) : staged;
    const own = plans.filter(({ name }) => names.includes(name));
    const withdrawn = own.filter((plan) => !hasNewDefinition(plan)).map(({ name }) => name);
    if (own.length > 0 && isLive) throw new DeploymentCollision();
    if (own.length === 0 || (withdrawn.length === 0 && deployment.state === "running")) continue;
    const { written, recoveries } = await endUnfinished(context, deployment, { withdrawn, signer })
      .catch((error) => {
        throw error instanceof WrittenElsewhere ? new DeploymentCollision() : error;
      });
    for (const [schedule, { entry: { value, counter: version } }] of written) {
      const { failures = [] } = recoveries.get(schedule) ?? {};
      const result = value ? "deployed" : "removed";
      records.push({ schedule, result, version, reached: [], left_out: [], failures });
    }
  }
  return { records, hasPromoted };
}

/** A failure without a check is a member that is down, which is reported as left out. */
function hasFailingCheck({ failures }: DeployedScheduleRecord): boolean {
  return failures.some(({ check }) => check !== undefined);
}

async function carryOut(
  context: CommandContext,
  deployment: DeployTransaction,
): Promise<DeployRecord["result"]> {
  try {
    return await runDeployment(deployment);
  } catch (error) {
    if (error instanceof Overtaken || error instanceof EndedElsewhere) {
      context.printError(`gcheck: ${printable(error.message)}\n`);
      return "failed";
    }
    if (!(error instanceof Interrupted || error instanceof UnreachableError)) throw error;
    const { records, unfinished } = deployment;
    const done = records.filter(({ result }) => result === "deployed");
    const rollbackHint = unfinished ? `, or run "gcheck schedule rollback ${unfinished}"` : "";
    const rest = [
      ...done.length > 0 ? [`deployed: ${done.map(({ schedule }) => schedule).join(", ")}`] : [],
      `repeat the command to continue${rollbackHint}`,
    ].join("; ");
    if (error instanceof Interrupted) throw new Interrupted(`interrupted; ${rest}`);
    if (unfinished) error.message += `; members may still have the new version of ${unfinished}`;
    error.message += `; ${rest}`;
    throw error;
  }
}
