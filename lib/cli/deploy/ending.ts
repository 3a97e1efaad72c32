/**
 * Aborts a deployment, and waits for its members. A failure, `schedule rollback` and a deploy of the old files all
 * do that here, with nothing but its record and the stored entries. The members then roll back their own changes.
 * @module
 */
import type { Recovery } from "../../operations/deployments/recovery.ts";
import {
  describeRollbackWait,
  readRecovery,
} from "../../operations/deployments/rollback_reports.ts";
import { CAUSE_MAX_BYTES, listRolledBack } from "../../operations/deployments/record.ts";
import { findProgress } from "../../operations/deployments/report.ts";
import { runsAtOnce } from "../../operations/schedules/timing.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { readStored, type Stored } from "../commands/schedules/schedule_plan.ts";
import { selectMembers } from "../commands/secrets/secret_plan.ts";
import { printProgress } from "./deploy_output.ts";
import { assignPart, awaitEach } from "./member_poll.ts";
import { type DeploymentSession, untilAnswered } from "./session.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { ServiceQuotes } from "../../operations/deployments/cause.ts";
import { warn } from "../safety_checks.ts";
import type { DeployedScheduleRecord } from "../../model/views/records/plan_records.ts";
import type { SchedulePreview } from "./preview.ts";
import type { StepEntry } from "./step_entry.ts";

/** The most paths in one line. */
const PATHS_MAX = 10;

/**
 * Withdraws the stages from the step `from` on, and waits for their members. Resolves with the result for
 * each schedule that had a stage, except for those in `known`.
 */
export async function abortDeployment(
  session: DeploymentSession,
  { from, cause, failing, quotes }: {
    from: number;
    cause: string;
    failing?: readonly string[];
    quotes?: ServiceQuotes;
  },
  known: ReadonlyMap<string, Recovery> = new Map(),
): Promise<Map<string, Recovery>> {
  const { deployment } = await session.read();
  const rolledBack = listRolledBack(deployment, from);
  const staged = await readStaged(session, rolledBack.filter((name) => !known.has(name)));
  const isRepeated = rolledBack.length === deployment.rolledBack.length;
  const { log, errorLine } = deployment.cause === undefined && quotes ? quotes : deployment;
  await session.write({
    state: "aborted",
    cause: truncateUtf8(deployment.cause ?? cause, CAUSE_MAX_BYTES).text,
    log,
    errorLine,
    failing: deployment.failing ?? failing,
    rolledBack,
    hasReturned: undefined,
    rollbackEnd: isRepeated ? deployment.rollbackEnd : undefined,
  });
  const recoveries = new Map(known);
  for (const stored of staged) recoveries.set(stored.name, await awaitRollback(session, stored));
  return recoveries;
}

/**
 * Waits until the members have run the entries that these steps have written, so that `status` is complete afterwards.
 * That includes the members that have joined too late for a stage.
 */
export async function awaitFinalRuns(
  session: DeploymentSession,
  steps: readonly { entry: StepEntry; preview: SchedulePreview; record: DeployedScheduleRecord }[],
): Promise<void> {
  const { context, context: { clock, settings } } = session;
  const members = await untilAnswered(context, () => apiOf(context).members());
  for (const { entry, preview: { draft, state }, record: { schedule, left_out } } of steps) {
    if (!entry.hasWritten || state || draft === undefined) continue;
    const { current, versions: { present: definition } } = await readStored(context, schedule);
    if (!runsAtOnce(definition)) continue;
    const targeted = selectMembers(members, draft.target).map(({ name }) => name);
    const parts = assignPart(targeted.filter((node) => !left_out.includes(node)), "changed");
    const deadlineMs = clock.nowMs() + settings.timeoutMs;
    await awaitEach(session, { parts, query: { schedule }, definition }, (member) => {
      const { entry, phase, isRepairing, activity } = findProgress(member, schedule)!;
      const isOpen = entry !== current.entry!.hash || phase === "running" || phase === "waiting";
      const isAwaited = isOpen && (isRepairing || clock.nowMs() < deadlineMs);
      return isAwaited ? activity ?? "it runs the checks" : undefined;
    });
  }
}

/** The entries that have a stage of the deployment, or that its commit has removed; by default of all schedules. */
export async function readStaged(
  session: DeploymentSession,
  names?: readonly string[],
): Promise<Stored[]> {
  const { entries } = await session.read();
  const staged: Stored[] = [];
  for (const { schedule, hash, hasStage } of entries) {
    if (!hasStage || names?.includes(schedule) === false) continue;
    const stored = await readStored(session.context, schedule);
    const isOwn = stored.versions.stage?.deployment === session.deployment.id;
    if (isOwn || stored.current.entry?.hash === hash) staged.push(stored);
  }
  return staged;
}

/** Waits until the members of a withdrawn stage have rolled back. `returning` go back to a kept version. */
export async function awaitRollback(
  session: DeploymentSession,
  { name: schedule, versions: { present, stage } }: Pick<Stored, "name" | "versions">,
  returning?: {
    readonly nodes: readonly string[];
    readonly isPaused: boolean;
  },
): Promise<Recovery> {
  const { context } = session;
  session.announce(`rolling back schedule ${schedule}`);
  const parts = assignPart(stage!.nodes, "stage");
  const definition = present ?? stage!.definition;
  const order = { parts, query: { schedule }, definition, isRollingBack: true };
  // A paused schedule does not run, and only an abort makes a member report that.
  const old = (version: typeof present) => returning?.isPaused ? undefined : version;
  const members = await awaitEach(session, order, (member) => {
    const progress = findProgress(member, schedule)!;
    if (!returning?.nodes.includes(member.node)) {
      return describeRollbackWait(progress, old(present));
    }
    const isStaged = !member.report!.isAborted;
    return describeRollbackWait({ ...progress, isStaged }, old(definition));
  });
  for (const verb of ["restored", "removed"] as const) {
    const all = members.flatMap((each) => findProgress(each, schedule)?.rollback?.[verb] ?? []);
    const paths = [...new Set(all)];
    const more = paths.length > PATHS_MAX ? " and more" : "";
    if (all.length > 0) {
      printProgress(context, `  ${verb} ${paths.slice(0, PATHS_MAX).join(", ")}${more}`);
    }
  }
  for (const member of members) {
    for (const text of findProgress(member, schedule)?.rollback?.edited ?? []) {
      warn(context, `on ${member.node}, ${text}`);
    }
  }
  return readRecovery(members, schedule);
}
