/**
 * Judges the repeat of a rollback that was committed, but has not reached its goal. Its versions are stored
 * already, so the failures that it has left would otherwise pass for old ones.
 * @module
 */
import type { CommitEnd } from "../../operations/deployments/commit_end.ts";
import { type Deployment, isIgnored } from "../../operations/deployments/record.ts";
import { isAtMostWarning } from "../../model/check.ts";
import type { DeployedScheduleRecord } from "../../model/views/records/plan_records.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { covers, withEffect } from "../../model/views/silence_model.ts";
import type { ContextWith } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { printFailures } from "./deploy_output.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { writeDeployment } from "./session.ts";

/** Adds the failures of the repeated rollbacks that still last, according to the final `previews` and the status. */
export async function withUnmetGoals(
  context: ContextWith<"ignored">,
  { file: { repeats = [] }, facts }: FileComparison,
  { records, previews }: {
    readonly records: DeployedScheduleRecord[];
    readonly previews: readonly SchedulePreview[];
  },
): Promise<DeployedScheduleRecord[]> {
  const remarks = repeats.flatMap(({ commitEnd }) => commitEnd!.failures);
  if (remarks.length === 0 || records.some(({ result }) => result === "failed")) return records;
  const { members } = await apiOf(context).status();
  const acceptances = withEffect(facts.silences, "accept");
  const unmet: StageFailureRecord[] = [];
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
      unmet.push({ node, schedule, check, reason: result.outcome.reason ?? "it still fails" });
    }
  }
  printFailures(context, "not recovered", unmet);
  const byIndex = Map.groupBy(
    unmet,
    ({ schedule }) => Math.max(0, records.findIndex((it) => it.schedule === schedule)),
  );
  return records.map((record, index) => {
    const failures = byIndex.get(index);
    return failures ? { ...record, result: "failed", failures } : record;
  });
}

/** Records that the repeated rollbacks have reached their goals, so that the next one goes further back. */
export async function completeRollbacks(
  context: ContextWith<"ignored">,
  { file: { repeats = [], wanted }, signer }: FileComparison,
): Promise<void> {
  const isRepeated = (name: string) => wanted.some(({ draft }) => draft.name === name);
  for (const deployment of repeats) {
    if (!deployment.steps.every((step) => !step.isChanged || isRepeated(step.schedule))) continue;
    await writeDeployment(context, { ...deployment, commitEnd: keepLasting(deployment) }, signer);
  }
}

function keepLasting({ commitEnd }: Deployment): CommitEnd | undefined {
  const { lasting } = commitEnd!;
  return lasting.length > 0
    ? { result: "deployed", failures: [], leftOut: [], lasting }
    : undefined;
}
