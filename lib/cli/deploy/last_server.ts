/**
 * Keeps a change that cannot be rolled back from the last server, if a later step has to drain it. That step would
 * be refused, and a migration would stay without its release.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { pause } from "../../base/platform/on_abort.ts";
import { printable } from "../../base/printable.ts";
import { LOSS_MS } from "../../operations/deployments/absences.ts";
import { describeLaterStep } from "./later_step.ts";
import { REPEAT_MS } from "./member_poll.ts";
import { listNames } from "./member_names.ts";
import type { DeploymentSession } from "./session.ts";
import type { PlannedStep } from "./step_members.ts";

/** Each question makes the other servers run their health checks. */
const RETRY_MS = 5_000;

/** The members that a later step could not drain. */
export interface LastServers {
  readonly nodes: readonly string[];
  /** The index of that step. */
  readonly until: number;
  /** The reason to fail, if no other server returns. */
  readonly reason: string;
}

/** Finds the last servers among the members that are about to get a step. With `waits`, it gives others time to return. */
export async function findLastServers(
  { session, steps }: {
    readonly session: DeploymentSession;
    readonly steps: readonly PlannedStep[];
  },
  index: number,
  { nodes, waits }: { readonly nodes: readonly string[]; readonly waits: boolean },
): Promise<LastServers | undefined> {
  const { isNew, preview, preview: { plan } } = steps[index]!;
  const { isIrreversible, repaired } = isNew ? describeLaterStep(index, preview) : {};
  if (!isIrreversible) return undefined;
  for (const [until, later] of steps.entries()) {
    if (until <= index || !later.isNew || later.preview.draft?.guard === undefined) continue;
    const { name } = later.preview.plan;
    const drained = describeLaterStep(until, later.preview).repaired;
    const asked = nodes.filter((node) => repaired!.has(node) && drained.has(node));
    const reason = `it is the last server in service, so schedule ${name} could not ` +
      `drain it after ${plan.name}, which cannot be rolled back; bring another one back`;
    const others = later.preview.targeted.filter((node) => !asked.includes(node));
    const alone = await testDrains(session, name, { nodes: asked, others, reason, waits });
    if (alone.length === 0) continue;
    return {
      nodes: alone,
      until,
      reason: `not changed within ${formatDuration(LOSS_MS)}: ${reason}`,
    };
  }
  return undefined;
}

/** Those of `nodes` that cannot be drained for a schedule. */
async function testDrains(
  session: DeploymentSession,
  schedule: string,
  { nodes, others, reason, waits }: Pick<LastServers, "nodes" | "reason"> & {
    readonly others: readonly string[];
    readonly waits: boolean;
  },
): Promise<string[]> {
  if (nodes.length === 0) return [];
  const { context, context: { clock, timers, interrupted } } = session;
  const deadlineMs = clock.nowMs() + LOSS_MS;
  const query = { isChanged: true, schedule, withDrainTest: true };
  for (let saidAtMs = -Infinity;;) {
    const isAlone = await lacksWritableServer(session, others);
    const { answers } = await session.ask(nodes, { ...query, isAlone });
    const select = (...states: string[]) =>
      answers.filter(({ report }) => states.includes(report?.drainTest ?? "")).map((it) => it.node);
    const open = select("last server", "running");
    if (open.length === 0 || clock.nowMs() >= deadlineMs) return open;
    const alone = select("last server");
    if (alone.length > 0 && !waits) return alone;
    const isSilent = clock.nowMs() - session.explainedAtMs >= REPEAT_MS;
    if (isSilent || (alone.length > 0 && clock.nowMs() - saidAtMs >= REPEAT_MS)) {
      saidAtMs = clock.nowMs();
      session.explainedAtMs = saidAtMs;
      const why = alone.length > 0 ? reason : "it asks whether another server is healthy";
      context.printError(`  ${printable(`waiting for ${listNames(open, context)}: ${why}`)}\n`);
    }
    await pause(alone.length > 0 ? RETRY_MS : 0, timers, interrupted);
  }
}

/**
 * Whether none of these members can write its state. Such a server may still pass its health check, but cannot record
 * it for the next version of the schedule, and then does not run it.
 */
async function lacksWritableServer(
  session: DeploymentSession,
  nodes: readonly string[],
): Promise<boolean> {
  for (const node of nodes) {
    const { answers } = await session.ask([node], { isChanged: false, withDrainTest: true });
    if (answers.some(({ report }) => report && report.storeError === undefined)) return false;
  }
  return nodes.length > 0;
}
