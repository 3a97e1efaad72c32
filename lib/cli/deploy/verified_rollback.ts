/**
 * Finds out whether a rollback has helped, and writes the answer into the record.
 * @module
 */
import { printable } from "../../base/printable.ts";
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { RECOVERY_MS } from "../../operations/deployments/next.ts";
import { type Recovery, summarizeRecoveries } from "../../operations/deployments/recovery.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { pollUntil } from "../poll.ts";
import { DeploymentFailed, type DeploymentJudge, RETRY_MS } from "./judge.ts";
import { EXPLAIN_MS } from "./member_poll.ts";
import type { DeploymentSession } from "./session.ts";

/** By schedule. */
export type Recoveries = ReadonlyMap<string, Recovery>;

/**
 * The checks that passed in the baseline, and still fail although all members have rolled back. `changed` are the
 * members that the deployment had reached by `step`.
 */
export async function findUnrecovered(
  { session, judge }: { readonly session: DeploymentSession; readonly judge: DeploymentJudge },
  recoveries: Recoveries,
  { step, changed, timeoutMs = RECOVERY_MS }: {
    readonly step: number;
    readonly changed: readonly string[];
    readonly timeoutMs?: number;
  },
): Promise<readonly DeployFailure[]> {
  const hasFailed = recoveries.values().some(({ failures }) => failures.length > 0);
  if (recoveries.size === 0 || hasFailed) return [];
  for (const node of changed) judge.changed.set(node, step);
  const { context, context: { clock } } = session;
  let explainAtMs = clock.nowMs() + EXPLAIN_MS;
  const read = async () => {
    const failures = await inspect(judge, step);
    if (failures.length === 0 || clock.nowMs() < explainAtMs) return failures;
    explainAtMs = Infinity;
    const { node, schedule, check } = failures[0]!;
    const wait = `  waiting for ${node}: ${schedule}/${check} still fails`;
    context.printError(`${printable(wait)}\n`);
    return failures;
  };
  const isDone = (failures: readonly DeployFailure[]) => failures.length === 0;
  return await pollUntil(context, { read, isDone, timeoutMs, intervalMs: RETRY_MS });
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

async function inspect(judge: DeploymentJudge, step: number): Promise<readonly DeployFailure[]> {
  try {
    await judge.inspect({ step, nodes: [], ends: "rollback" });
    return [];
  } catch (error) {
    if (!(error instanceof DeploymentFailed)) throw error;
    return error.failures;
  }
}
