/**
 * Decides the result of the check that represented a change when the daemon went down.
 * @module
 */
import { findChangeGroups } from "../../../model/change_groups.ts";
import { type CheckResult, isSettled } from "../../../model/check.ts";
import { INTERRUPTED } from "../actions/acting.ts";
import { probeOnly } from "../deciding.ts";
import type { Task } from "../task.ts";
import { CRASH } from "./changes.ts";
import { makeEditReview } from "./edit_review.ts";
import { asRepaired, withCause } from "./results.ts";
import { describeUnended, findUnfinished, isPartOf } from "./unfinished.ts";
import { type RunChecks, Verification } from "./verification.ts";

/**
 * Attempts the rollback, and resolves with the result of the check. `run` has all checks of the check file.
 */
export async function decideInterrupted(
  task: Task,
  found: CheckResult,
  run: RunChecks,
): Promise<CheckResult> {
  const { pipeline: { changes }, check } = task;
  const own = changes.recovered.filter((each) => isPartOf(each, task));
  const group = findChangeGroups(run.checks).find(({ members }) => members.has(check.name));
  const members = await Promise.all([...group?.members ?? []].map(run.taskOf));
  const review = group && makeEditReview(group, members, new Verification(group, run, task));
  for (const change of own) await changes.resume(change, review);
  const action = INTERRUPTED;
  const unended = own.find(({ record }) => record.state !== "ended");
  if (unended) return { ...withCause(found, describeUnended(unended, task)), action };
  if (own.some(({ record }) => record.skipsRollback && record.cause)) {
    const reason = `the change stays, since a file was edited meanwhile: ${CRASH}`;
    return { ...withCause(found, { reason }), action };
  }
  if (isSettled(await probeOnly(task)) && !findUnfinished(task)) {
    return { ...asRepaired(found), action };
  }
  const causes = [CRASH, ...own.flatMap(({ notes }) => notes ?? [])];
  const reason = `the change was undone: ${causes.join("; ")}`;
  return { ...withCause(found, { reason }), action, isUndone: true };
}
