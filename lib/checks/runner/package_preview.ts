/**
 * In a dry run, asks the package manager's resolver what a plan would install or remove.
 * @module
 */
import { ACTION_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { environmentOf } from "../environment.ts";
import { messageOf } from "../outcomes.ts";
import { REFUSED_STATUS } from "../packages/resolver.ts";
import { withDependencies, withVersions } from "../packages/transaction.ts";
import type { Probe } from "../probe.ts";
import type { Projection } from "../repairs/projection.ts";
import { findSharedCall, type RepairPlan } from "../repairs/repair.ts";
import { endText } from "../../model/check.ts";
import type { Task } from "./task.ts";

const RESOLVER_TIMEOUT_MS = 120_000;

/**
 * Resolves with the plan and its package dependencies, or with why a real run would be refused. Never
 * rejects.
 */
export async function resolvePlan(
  { pipeline: { host }, check, share, stopping }: Task,
  { options, slot }: Probe,
  { plan, before }: { readonly plan: RepairPlan; readonly before: Projection },
): Promise<RepairPlan | string> {
  const call = findSharedCall(plan);
  if (call === undefined || share === undefined) return plan;
  if (plan.notInLists) {
    // An earlier change may add a repository.
    const mayChange = before.isOpen || before.expected.length > 0;
    return (!mayChange && plan.notInLists.refusal) || plan;
  }
  const unresolved = (why: string): RepairPlan => ({
    ...plan,
    operations: [{ ...call, words: `${call.words} (its dependencies are not known: ${why})` }],
  });
  slot.release();
  try {
    const { result, own, dependencies, isShared } = await share.run(
      call,
      (shell) =>
        host.runShell(shell, {
          id: crypto.randomUUID(),
          environment: environmentOf({ check, options }),
          timeoutMs: RESOLVER_TIMEOUT_MS,
          outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
          signal: stopping,
        }),
    );
    const { end, output } = result;
    if (end.type !== "exited") return unresolved(endText(end));
    const lastLine = output.trimEnd().split("\n").at(-1)!;
    if (end.code !== 0) return end.code === REFUSED_STATUS ? lastLine : unresolved(lastLine);
    return {
      ...plan,
      operations: [withDependencies(withVersions(call, own), dependencies, isShared)],
      ...dependencies.length > 0 && { details: [...own, ...dependencies].join("\n") },
    };
  } catch (error) {
    return unresolved(messageOf(error));
  }
}
