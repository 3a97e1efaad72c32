/**
 * Finds out whether a rollback has helped, and writes the answer into the record.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { pause } from "../../base/platform/on_abort.ts";
import { printable } from "../../base/printable.ts";
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { RECOVERY_MS } from "../../operations/deployments/next.ts";
import {
  type Recovery,
  ROLLBACK_WATCH_MS,
  summarizeRecoveries,
} from "../../operations/deployments/recovery.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { pollUntil } from "../poll.ts";
import { DeploymentFailed, type DeploymentJudge, RETRY_MS } from "./judge.ts";
import { EXPLAIN_MS } from "./member_poll.ts";
import type { DeploymentSession } from "./session.ts";

/** By schedule. */
export type Recoveries = ReadonlyMap<string, Recovery>;

/**
 * The checks that passed in the baseline, and still fail although all members have rolled back. `changed` are the
 * members that the deployment had reached by `step`. With `wait: "recovery"`, the checks have `RECOVERY_MS` to
 * pass. With `"watch"`, they must pass again once the restored services have run for `ROLLBACK_WATCH_MS`.
 */
export async function findUnrecovered(
  { session, judge }: { readonly session: DeploymentSession; readonly judge: DeploymentJudge },
  recoveries: Recoveries,
  { step, changed, wait }: {
    readonly step: number;
    readonly changed: readonly string[];
    readonly wait: "none" | "recovery" | "watch";
  },
): Promise<readonly DeployFailure[]> {
  const hasFailed = recoveries.values().some(({ failures }) => failures.length > 0);
  if (recoveries.size === 0 || hasFailed) return [];
  for (const node of changed) judge.changed.set(node, step);
  const { context, context: { clock } } = session;
  const watchEndMs = clock.nowMs() + ROLLBACK_WATCH_MS;
  let explainAtMs = clock.nowMs() + EXPLAIN_MS;
  let hasRestarted = false;
  const read = async () => {
    try {
      const { members } = await judge.inspect({ step, nodes: [], ends: "rollback" });
      hasRestarted = members.some(({ report }) => report?.schedules.some((it) => it.hasRestarted));
      return [];
    } catch (error) {
      if (!(error instanceof DeploymentFailed)) throw error;
      if (clock.nowMs() < explainAtMs) return error.failures;
      explainAtMs = Infinity;
      const { node, schedule, check } = error.failures[0]!;
      context.printError(
        `  ${printable(`waiting for ${node}: ${schedule}/${check} still fails`)}\n`,
      );
      return error.failures;
    }
  };
  const isDone = (failures: readonly DeployFailure[]) => failures.length === 0;
  const poll = { read, isDone, timeoutMs: wait === "none" ? 0 : RECOVERY_MS, intervalMs: RETRY_MS };
  const failures = await pollUntil(context, poll);
  const isDue = wait === "watch" && hasRestarted && isWatched(session);
  if (failures.length > 0 || !isDue) return failures;
  session.announce(`  verifying the rollback for ${formatDuration(ROLLBACK_WATCH_MS)}`);
  await pause(Math.max(0, watchEndMs - clock.nowMs()), context.timers, context.interrupted);
  return await read();
}

/**
 * Closing a deployment makes its members run the schedules, which starts a dead service once more. The status would
 * then pass until the next run. So if one of the `unrecovered` checks has a repair, the members are inspected again.
 */
export async function inspectAfterClose(
  { session, judge }: { readonly session: DeploymentSession; readonly judge: DeploymentJudge },
  unrecovered: readonly DeployFailure[],
): Promise<void> {
  if (!unrecovered.some(({ hasRepair }) => hasRepair) || !isWatched(session)) return;
  const { context: { timers, interrupted }, deployment: { turn: step } } = session;
  session.announce(`  verifying a further repair for ${formatDuration(ROLLBACK_WATCH_MS)}`);
  await pause(ROLLBACK_WATCH_MS, timers, interrupted);
  await judge.inspect({ step, nodes: [], ends: "rollback" }).catch((error) => {
    if (!(error instanceof DeploymentFailed)) throw error;
  });
}

/** False if the operator has turned off the watch of each schedule that had a stage. */
function isWatched({ deployment: { steps } }: DeploymentSession): boolean {
  return steps.some((it) => it.stages && (it.stageDelayMs ?? it.canaryWatchMs) !== 0);
}

/** Adds each failure to its schedule, or to the first one if its own was not rolled back. */
export function withUnrecovered(
  recoveries: Recoveries,
  unrecovered: readonly DeployFailure[],
): Map<string, Recovery> {
  const [first = ""] = recoveries.keys();
  const byOwner = Map.groupBy(
    unrecovered,
    ({ schedule = first }) => recoveries.has(schedule) ? schedule : first,
  );
  return new Map(Array.from(recoveries, ([name, recovery]) => {
    const added = toFailureRecords(byOwner.get(name) ?? [], name);
    return [name, { ...recovery, failures: [...recovery.failures, ...added] }];
  }));
}

/** Ends the record. To be called before the stages are closed: until then, the members can do it instead. */
export async function recordRecovery(
  session: DeploymentSession,
  recoveries: Recoveries,
): Promise<void> {
  if (recoveries.size === 0) return;
  const rollbackEnd = summarizeRecoveries(recoveries, session.context.clock.wallMs());
  await session.write({ rollbackEnd });
}

/** A failure names its schedule if that is not `own`. */
export function toFailureRecords(
  failures: readonly DeployFailure[],
  own: string,
): StageFailureRecord[] {
  return failures.map(({ node, schedule = own, check, reason }) => (
    { node, ...schedule !== own && { schedule }, ...check !== undefined && { check }, reason }
  ));
}
