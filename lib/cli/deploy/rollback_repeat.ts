/**
 * Completes the record of a rollback that was committed, and has reached its goal only when it was repeated.
 * @module
 */
import type { CommitEnd } from "../../operations/deployments/commit_end.ts";
import type { Deployment } from "../../operations/deployments/record.ts";
import type { ContextWith } from "../commands/context.ts";
import type { FileComparison } from "./file_comparison.ts";
import { writeDeployment } from "./session.ts";
import { verifyRecord } from "./verified_record.ts";

/** Records that the repeated rollbacks have reached their goals, so that the next one goes further back. */
export async function completeRollbacks(
  context: ContextWith<"ignored">,
  { file: { repeats = [], wanted }, signer }: FileComparison,
): Promise<void> {
  const isRepeated = (name: string) => wanted.some(({ draft }) => draft.name === name);
  for (const deployment of repeats) {
    if (!deployment.steps.every((step) => !step.isChanged || isRepeated(step.schedule))) continue;
    const verified = await verifyRecord(context, deployment);
    await writeDeployment(context, { ...verified, commitEnd: keepLasting(deployment) }, signer);
  }
}

function keepLasting({ commitEnd }: Deployment): CommitEnd | undefined {
  const { lasting } = commitEnd!;
  return lasting.length > 0
    ? { result: "deployed", failures: [], leftOut: [], lasting }
    : undefined;
}
