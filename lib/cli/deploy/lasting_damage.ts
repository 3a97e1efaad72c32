/**
 * Fails a command that has nothing left to send while the damage of an earlier one lasts: the repeat of a rollback
 * that has not reached its goal, or a deploy of the files from before a failed one. Those failures would otherwise
 * pass for old ones. Damage that has ended is recorded as such, so that a later failure is not blamed on it.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { isAtMostWarning } from "../../model/check.ts";
import type { DeploymentRemarkRecord } from "../../model/views/records/deployment_records.ts";
import type { DeployedScheduleRecord } from "../../model/views/records/plan_records.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { covers, withEffect } from "../../model/views/silence_model.ts";
import {
  bringsNothingNew,
  listDamage,
  listLasting,
  listRevertedTries,
} from "../../operations/deployments/failed_tries.ts";
import { type Deployment, isIgnored, shortenId } from "../../operations/deployments/record.ts";
import type { CommandContext, ContextWith } from "../commands/context.ts";
import { apiOf, Forbidden } from "../commands/daemon_replies.ts";
import { printFailures } from "./deploy_output.ts";
import { type FileComparison, previewAgain } from "./file_comparison.ts";
import { describeChange } from "./new_record.ts";
import { writeDeployment } from "./session.ts";
import { verifyRecord } from "./verified_record.ts";
import { warn } from "../safety_checks.ts";

/** The state of one check of a remark on one member. */
interface Recheck {
  /** Whether a current result shows that it passes. */
  readonly passes: boolean;
  /** Present if it fails, and is neither ignored nor accepted. */
  readonly failure?: StageFailureRecord;
}

/** Adds the failures that still last to the final `records`, with the changes that have stayed behind. */
export async function withLastingDamage(
  context: CommandContext,
  compared: FileComparison,
  { records, history }: {
    readonly records: DeployedScheduleRecord[];
    readonly history: readonly Deployment[];
  },
): Promise<DeployedScheduleRecord[]> {
  if (records.some(({ result }) => result === "failed")) return records;
  const { file: { repeats = [], rollback, omitted }, edits, secrets } = compared;
  const changes = edits.map(({ plan }) => describeChange(plan));
  const tries = rollback === undefined && secrets?.isUnchanged !== false
    ? listRevertedTries(history, changes, { isWholeFile: !omitted?.length })
    : [];
  const unreached = repeats.flatMap(({ commitEnd }) => commitEnd!.failures);
  const remarks = [...unreached, ...tries.flatMap(listDamage)];
  if (remarks.length === 0) return records;
  const recheck = await recheckRemarks(context, compared, remarks);
  const ended = tries.filter((it) => listDamage(it).flatMap(recheck).every(({ passes }) => passes));
  for (const tried of ended) await recordEnd(context, compared, tried);
  const reverted = tries.find((it) => !ended.includes(it) && bringsNothingNew(changes, it));
  const failures = [...unreached, ...listDamage(reverted)].flatMap(recheck)
    .flatMap(({ failure }) => failure ?? []);
  if (failures.length === 0) return records;
  printFailures(context, "not recovered", failures);
  const findOwner = ({ schedule }: StageFailureRecord) =>
    Math.max(0, records.findIndex((it) => it.schedule === schedule));
  const failuresByOwner = Map.groupBy(failures, findOwner);
  const lastingByOwner = Map.groupBy(listLasting(reverted), findOwner);
  return records.map((record, index) => {
    const own = failuresByOwner.get(index);
    const lasting = lastingByOwner.get(index);
    return {
      ...record,
      ...own && { result: "failed", failures: own },
      ...lasting && { not_rolled_back: lasting },
    };
  });
}

/** The command has done its own work, so a refused write only warns. The next deploy tries again. */
async function recordEnd(
  context: CommandContext,
  { signer }: FileComparison,
  tried: Deployment,
): Promise<void> {
  const recoveredAtMs = Math.floor(context.clock.wallMs());
  try {
    const verified = await verifyRecord(context, tried);
    await writeDeployment(context, { ...verified, recoveredAtMs }, signer);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof Forbidden)) throw error;
    const subject = `the recovery from deployment ${shortenId(tried.id)}`;
    warn(context, `cannot record ${subject}: ${error.message}`);
  }
}

/**
 * Runs the checks of the file again, and takes those of other schedules from the status. Resolves with a function
 * that returns the state of one of the remarks on each of its members.
 */
async function recheckRemarks(
  context: ContextWith<"ignored">,
  compared: FileComparison,
  remarks: readonly DeploymentRemarkRecord[],
): Promise<(remark: DeploymentRemarkRecord) => Recheck[]> {
  const edits = compared.edits.filter(({ plan }) =>
    remarks.some((it) => it.schedule === plan.name)
  );
  const previews = await previewAgain(context, { ...compared, edits }, { hasSecrets: true });
  const { members } = await apiOf(context).status();
  const acceptances = withEffect(compared.facts.silences, "accept");
  return ({ schedule, check, nodes, count }) => {
    const planned = previews.find(({ plan }) => plan.name === schedule)?.results;
    // A remark names only its first members.
    const named = members.filter(({ name }) => nodes.includes(name) || count > nodes.length);
    return named.map(({ name: node, runs, stale, schedules }): Recheck => {
      // Without a check, the remark says that the member was down.
      if (check === undefined) return { passes: !stale };
      const reported = runs.find((run) => run.schedule === schedule)?.checks.map((it) => it.result);
      const fresh = planned?.get(node)?.get(check);
      const result = fresh ?? reported?.find((it) => it.check === check);
      if (result === undefined || isAtMostWarning(result.outcome)) {
        const isKnown = !stale && (reported !== undefined || !schedules.includes(schedule));
        return { passes: fresh !== undefined || isKnown };
      }
      const isAccepted = acceptances.some((each) => covers(each, { node, schedule, check }));
      if (isAccepted || isIgnored(context.settings, schedule, check)) return { passes: false };
      const reason = result.outcome.reason ?? "it still fails";
      return { passes: false, failure: { node, schedule, check, reason } };
    });
  };
}
