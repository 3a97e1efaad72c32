/**
 * Rolls back a failed deployment as far as `widen` says: it writes the withdrawal into the record, waits for the
 * members, inspects them, and asks again.
 * @module
 */
import { truncateUtf8 } from "../../base/utf8.ts";
import { listFailing, quoteCulprit } from "../../operations/deployments/cause.ts";
import type { DeployFailure, FixedMembers } from "../../operations/deployments/judge/situation.ts";
import {
  CAUSE_MAX_BYTES,
  isStopped,
  type PartialAbort,
} from "../../operations/deployments/record.ts";
import {
  listFixHolders,
  widen,
  type Withdrawal,
  type WithdrawalFacts,
} from "../../operations/deployments/withdrawal.ts";
import { printProgress } from "./deploy_output.ts";
import { abortDeployment } from "./ending.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { findUnrecovered, type Recoveries, withUnrecovered } from "./verified_rollback.ts";

/** Why a deployment has failed. */
export interface AbortOrder {
  /** The index of the first step to roll back. */
  readonly from: number;
  readonly cause: string;
  readonly failures?: readonly DeployFailure[];
  readonly fixed?: FixedMembers | undefined;
}

/** How the rollback has ended. */
export interface UnwoundDeployment {
  readonly recoveries: Recoveries;
  /** What the last inspection has found. */
  readonly unrecovered?: readonly DeployFailure[];
  /** As `listFixHolders`. */
  readonly fixHolders: readonly (readonly string[])[];
}

/** Resolves when the record says that the deployment is aborted or stopped. `turn` is the step in progress. */
export async function unwind(
  running: RunningDeployment & { readonly turn: number },
  order: AbortOrder,
): Promise<UnwoundDeployment> {
  const { session, judge, steps, turn } = running;
  const { from, failures: causes = [], fixed: keepers } = order;
  const quotes = quoteCulprit(causes);
  for (const line of quotes.log ?? []) printProgress(session.context, `  | ${line}`);
  const stages = steps.map(({ holders: { changed, inherited, fixed }, hasFixed }) => (
    { changed, inherited, fixed, hasFixed }
  ));
  const mark = (all: readonly DeployFailure[]) =>
    all.map((it) => ({ ...it, isOld: judge.hasFailedAtStart(it) }));
  let facts: WithdrawalFacts = {
    stages,
    from,
    causes,
    keepers,
    failures: mark(causes),
    passing: [],
  };
  const { deployment } = await session.read();
  // Only the members that have stopped it know their keepers.
  if (isStopped(deployment) && causes.length === 0) {
    const fixHolders = stages.map(({ fixed }) => fixed);
    return { recoveries: await awaitWithdrawal(running), fixHolders };
  }

  let [whole, recoveries]: [Recoveries | undefined, Recoveries] = [undefined, new Map()];
  let failures: readonly DeployFailure[] = [];
  while (true) {
    const isUnawaited = session.deployment.state !== "running" && whole === undefined;
    const next: Withdrawal | undefined = isUnawaited
      ? { type: "all", from }
      : widen(session.deployment, facts);
    if (next === undefined) break;
    const reached = steps.flatMap(({ record }) => record.reached);
    const changed = next.type === "all" ? reached : next.nodes;
    {
      using _lookout = judge.startLookout(changed);
      if (next.type === "all") {
        const abort = { ...order, ...next, quotes, failing: listFailing(causes) };
        whole = await abortDeployment(session, abort, whole);
      } else await recordStop(running, order, facts, next);
      recoveries = whole ?? await awaitWithdrawal(running);
    }
    failures = await findUnrecovered(running, recoveries, {
      step: turn,
      changed,
      wait: "watch",
    });
    recoveries = withUnrecovered(recoveries, failures);
    const hasRecovered = recoveries.values().every(({ failures }) => failures.length === 0);
    // An inspection does not report a check that has failed from the start.
    const isProven = (node: string) =>
      !session.deployment.open?.some((it) => judge.hasFailedAtStart({ ...it, node }));
    const passing = hasRecovered ? changed.filter(isProven) : [];
    facts = { ...facts, failures: mark(failures), passing };
  }
  if (whole === undefined) await recordStop(running, order, facts);
  return {
    recoveries,
    unrecovered: failures,
    fixHolders: listFixHolders(session.deployment, facts),
  };
}

/** Writes into the record that the deployment has failed, and stays unfinished. */
async function recordStop(
  { session }: RunningDeployment,
  { cause, from }: AbortOrder,
  facts: WithdrawalFacts,
  wider?: PartialAbort,
): Promise<void> {
  const { deployment, deployment: { endedAtMs = session.context.clock.wallMs() } } = session;
  const { log, errorLine } = quoteCulprit(facts.causes);
  const partialAbort = wider
    ? { schedules: wider.schedules, nodes: wider.nodes }
    : deployment.partialAbort;
  const hasReturned = listFixHolders(deployment, facts).flat().length === 0;
  await session.write({
    cause: truncateUtf8(cause, CAUSE_MAX_BYTES).text,
    endedAtMs: Math.floor(endedAtMs),
    failing: listFailing(facts.causes),
    turn: Math.min(deployment.turn, from),
    ...{ log, errorLine, partialAbort, hasReturned },
  });
}

/** Waits for the members of the record's `partialAbort`. */
async function awaitWithdrawal(running: RunningDeployment): Promise<Recoveries> {
  const recoveries = [];
  for (const { plan, holders } of running.steps) {
    const recovery = await holders.awaitWithdrawal(running);
    if (recovery) recoveries.push([plan.name, recovery] as const);
  }
  return new Map(recoveries);
}
