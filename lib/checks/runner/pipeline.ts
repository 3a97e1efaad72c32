/**
 * The five steps that each check passes. Only the first two know its type.
 *
 * Steps 3 to 5 are a _change_. A service and the checks that it subscribes to take those steps together, in
 * `change/group.ts`. A simple check that passes may skip all steps (`shortcut.ts`).
 *
 * Invariants:
 * - An action starts only after its start is in the audit log and durable in the journal, if the run has
 *   them.
 * - An action runs at most once in a run. After a crash it is awaited or reported as interrupted, and that
 *   run never restarts it. A later run may run it again.
 * - Only the mode `repair` runs actions and built-in repairs. A dry run may refresh the package index.
 * - Locks are taken in one fixed order (`locks.ts`).
 * - Every result and audit entry passes the run's redactor before it is stored or leaves the member.
 * - An invalid check, or one whose probe the policy forbids, gets the outcome `error`, and does not abort the
 *   run. If only the action is forbidden, the probe runs and the action is `refused`.
 * @module
 */
import type { CheckResult } from "../../model/check.ts";
import { actAlone, planAlone, prepareAlone } from "./change/single.ts";
import { decide, type SharedByRun } from "./deciding.ts";
import { judge } from "./judging.ts";
import type { Task } from "./task.ts";

/**
 * Runs a check and, if needed, its repair. Resolves with the result; with `undefined` if the next session of the
 * daemon must decide it. Never rejects.
 */
export async function runPipeline(task: Task, run: SharedByRun): Promise<CheckResult | undefined> {
  // 1. Authorize and probe, after the dependencies and the `only_if`.
  const probed = await decide(task, run);
  if (probed.failure === undefined) return probed.result;

  // 2. Take the locks, derive the operations of the repair from what the probe saw, and fetch their artifacts.
  const planned = await planAlone(task, probed.failure);
  if (planned.result !== undefined) return planned.result;

  // 3. Prepare: wait for the repair limits and the drain.
  const prepared = await prepareAlone(task, planned);
  if (prepared.result !== undefined) return prepared.result;

  // 4. Act: record the start, and then run the plan and the action.
  const acted = await actAlone(task, prepared);
  if (acted === undefined) return undefined;

  // 5. Judge: probe again.
  return await judge(task, prepared.probe, acted);
}
