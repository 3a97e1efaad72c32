/**
 * Fails a command that has nothing left to send while the damage of an earlier one lasts: the repeat of a rollback
 * that has not reached its goal, or a deploy of the files from before a failed one. Those failures would otherwise
 * pass for old ones.
 * @module
 */
import { isAtMostWarning } from "../../model/check.ts";
import type { DeploymentRemarkRecord } from "../../model/views/records/deployment_records.ts";
import type { DeployedScheduleRecord } from "../../model/views/records/plan_records.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { covers, withEffect } from "../../model/views/silence_model.ts";
import { findRevertedTry, listLasting } from "../../operations/deployments/failed_tries.ts";
import { type Deployment, isIgnored } from "../../operations/deployments/record.ts";
import type { CommandContext, ContextWith } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { printFailures } from "./deploy_output.ts";
import { type FileComparison, previewAgain } from "./file_comparison.ts";
import { describeChange } from "./new_record.ts";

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
  const { repeats = [] } = compared.file;
  const reverted = findReverted(history, compared);
  const remarks = [
    ...repeats.flatMap(({ commitEnd }) => commitEnd!.failures),
    ...reverted?.rollbackEnd?.failures ?? [],
  ];
  const failures = await listStillFailing(context, compared, remarks);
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

function findReverted(
  history: readonly Deployment[],
  { file, edits, secrets }: FileComparison,
): Deployment | undefined {
  if (file.rollback !== undefined || secrets?.isUnchanged === false) return undefined;
  const changes = edits.map(({ plan }) => describeChange(plan));
  return findRevertedTry(history, changes, { isWholeFile: !file.omitted?.length });
}

/** Runs the checks of the file again, and takes those of other schedules from the status. */
async function listStillFailing(
  context: ContextWith<"ignored">,
  compared: FileComparison,
  remarks: readonly DeploymentRemarkRecord[],
): Promise<StageFailureRecord[]> {
  if (remarks.length === 0) return [];
  const edits = compared.edits.filter(({ plan }) =>
    remarks.some((it) => it.schedule === plan.name)
  );
  const previews = await previewAgain(context, { ...compared, edits }, { hasSecrets: true });
  const { members } = await apiOf(context).status();
  const acceptances = withEffect(compared.facts.silences, "accept");
  const failing: StageFailureRecord[] = [];
  for (const { schedule, check, nodes, count } of remarks) {
    if (check === undefined || isIgnored(context.settings, schedule, check)) continue;
    const planned = previews.find(({ plan }) => plan.name === schedule)?.results;
    // A remark names only its first members.
    const named = members.filter(({ name }) => nodes.includes(name) || count > nodes.length);
    for (const { name: node, runs } of named) {
      if (acceptances.some((each) => covers(each, { node, schedule, check }))) continue;
      const reported = runs.find((run) => run.schedule === schedule)?.checks.map((it) => it.result);
      const result = planned?.get(node)?.get(check) ?? reported?.find((it) => it.check === check);
      if (result === undefined || isAtMostWarning(result.outcome)) continue;
      failing.push({ node, schedule, check, reason: result.outcome.reason ?? "it still fails" });
    }
  }
  return failing;
}
