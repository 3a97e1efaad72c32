/**
 * Ends a deployment. A failure, `schedule rollback` and a deploy of the old files all abort it here, with
 * nothing but its record and the stored entries. The members then roll back their own changes.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import {
  describeRollbackWait,
  readRecovery,
} from "../../operations/deployments/rollback_reports.ts";
import {
  CAUSE_MAX_BYTES,
  type Deployment,
  isWithdrawnFrom,
  listRolledBack,
  promotesSecret,
} from "../../operations/deployments/record.ts";
import { findProgress } from "../../operations/deployments/report.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import { runsAtOnce } from "../../operations/schedules/timing.ts";
import {
  type DefinitionVersions,
  withoutStage,
  withStageAsPresent,
} from "../../operations/schedules/versions.ts";
import type { WrittenEntry } from "../../daemon/api/entry_changes.ts";
import { writeVersions } from "../commands/schedules/schedule_entry.ts";
import { readStored, type Stored } from "../commands/schedules/schedule_plan.ts";
import { endStagedSecret } from "../commands/secrets/value_sender.ts";
import { printProgress } from "./deploy_output.ts";
import { assignPart, awaitEach } from "./member_poll.ts";
import type { DeploymentSession } from "./session.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { ServiceQuotes } from "../../operations/deployments/cause.ts";
import { warn } from "../safety_checks.ts";
import { withPartialAbort } from "../../operations/schedules/kept_versions.ts";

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
 * Writes what the record of an ended or stopped deployment says into the entries that still have its stages. Resolves
 * with those entries, by schedule.
 */
export async function closeStages(session: DeploymentSession): Promise<Map<string, WrittenEntry>> {
  const { context, signer, deployment, deployment: { steps } } = session;
  const written = new Map<string, WrittenEntry>();
  for (const stored of await readStaged(session, steps.map(({ schedule }) => schedule))) {
    const { name } = stored;
    const next = applyVerdict(deployment, stored);
    if (next === undefined) continue;
    try {
      written.set(name, await writeVersions(context, stored, next, signer));
    } catch (error) {
      // Another client may be ending the same deployment.
      const isClosed = error instanceof UsageError && !(await readStaged(session, [name])).length;
      if (!isClosed) throw error;
    }
  }
  return written;
}

/** Promotes or drops the staged secrets of an ended deployment, without their values. */
export async function closeSecrets(
  { context, signer, deployment }: Pick<DeploymentSession, "context" | "signer" | "deployment">,
): Promise<void> {
  for (const secret of deployment.secrets) {
    const isPromoted = promotesSecret(deployment, secret.name);
    if (!await endStagedSecret(context, secret, { isPromoted, signer })) continue;
    printProgress(
      context,
      `secret ${secret.name} ${isPromoted ? "has its new" : "keeps its old"} value`,
    );
  }
}

/** Waits until members have run the current entry of a schedule, so that `status` is complete afterwards. */
export async function awaitFinalRun(
  session: DeploymentSession,
  schedule: string,
  nodes: Iterable<string>,
): Promise<void> {
  const { current, versions: { present: definition } } = await readStored(
    session.context,
    schedule,
  );
  if (!runsAtOnce(definition)) return;
  const { clock, settings } = session.context;
  const deadlineMs = clock.nowMs() + settings.timeoutMs;
  const order = { parts: assignPart(nodes, "changed"), query: { schedule }, definition };
  await awaitEach(session, order, (member) => {
    const { entry, phase, isRepairing, activity } = findProgress(member, schedule)!;
    const isOpen = entry !== current.entry!.hash || phase === "running" || phase === "waiting";
    const isAwaited = isOpen && (isRepairing || clock.nowMs() < deadlineMs);
    return isAwaited ? activity ?? "it runs the checks" : undefined;
  });
}

/** The members in the stages of the deployment, including withdrawn stages. */
export async function listStagedMembers(session: DeploymentSession): Promise<string[]> {
  const staged = await readStaged(session, session.deployment.steps.map((it) => it.schedule));
  return staged.flatMap(({ versions }) => versions.stage?.nodes ?? []);
}

/** The entries of those schedules that have a stage of the deployment, or that its commit has removed. */
async function readStaged(session: DeploymentSession, names: readonly string[]): Promise<Stored[]> {
  const { entries } = await session.read();
  const staged: Stored[] = [];
  for (const { schedule, hash, hasStage } of entries) {
    if (!hasStage || !names.includes(schedule)) continue;
    const stored = await readStored(session.context, schedule);
    const isOwn = stored.versions.stage?.deployment === session.deployment.id;
    if (isOwn || stored.current.entry?.hash === hash) staged.push(stored);
  }
  return staged;
}

/** The versions that the record of an ended or stopped deployment leaves of a schedule; undefined if it has them. */
function applyVerdict(
  deployment: Deployment,
  { name, versions }: Stored,
): DefinitionVersions | undefined {
  if (deployment.state === "running") {
    const nodes = versions.stage!.nodes.filter((node) => isWithdrawnFrom(deployment, name, node));
    const stage = withPartialAbort(versions.stage!, nodes, deployment);
    return stage === versions.stage ? undefined : { ...versions, stage };
  }
  if (deployment.rolledBack.includes(name)) return withoutStage(versions);
  return findStep(deployment, name)!.to === undefined ? {} : withStageAsPresent(versions);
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
