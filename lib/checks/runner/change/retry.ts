/**
 * Decides whether a blocked change is tried again. If the check that caused the rollback also fails with the
 * old files, the change may not have been at fault.
 * @module
 */
import { pause } from "../../../base/platform/on_abort.ts";
import type { Task } from "../task.ts";
import type { BlockRetry } from "../types.ts";
import { SETTLE_MS } from "./units.ts";
import type { Verification } from "./verification.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";

/**
 * Runs that check with the old files, and resolves with whether to retry. `members` are the tasks of the
 * group. Never rejects.
 */
export async function isRetryDue(
  { check, ifFails, ifPasses }: BlockRetry,
  members: readonly Task[],
  verification: Verification,
): Promise<boolean> {
  const { pipeline: { timers }, run, stopping } = members[0]!;
  const services = members.filter((task) => findServiceTraits(task.check) && !task.check.isFollowed)
    .map((task) => task.check.name);
  const failing = await verification.listFailingNow();
  if (!failing.includes(check)) return ifPasses;
  if (!ifFails || run.isAccepted?.(check) || stopping.aborted) return false;
  // A service that is down first gets its own repair.
  const isDown = (name: string) => failing.includes(name) && !run.limits?.hasFailedRepair(name);
  if (services.some(isDown)) return false;
  // A single failure may be transient.
  await pause(SETTLE_MS, timers, stopping);
  return (await verification.listFailingNow()).includes(check) && !stopping.aborted;
}
