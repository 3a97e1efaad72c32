/**
 * Decides the state of a deployment. Its record decides what is deployed, but its client may have died before it
 * has promoted the secrets, or has written the entries of the steps that have no stage.
 * @module
 */
import type { DeploymentRecord } from "../../model/views/records/deployment_records.ts";
import type { DeploymentHost } from "./member/host.ts";
import { type Deployment, type DeploymentStep, isDeployed, isStopped } from "./record.ts";
import type { DeployRecord } from "../../model/views/records/plan_records.ts";

/** If nobody has recorded the end of a rollback this long after its client has gone, nobody will. */
const UNRECORDED_MS = 50 * 60_000;

/** What the state depends on. */
export type OutcomeHost = Pick<DeploymentHost, "store" | "catalog" | "isSecretStaged">;

/** The state of a deployment. */
export function findOutcome(
  deployment: Deployment,
  host: OutcomeHost,
): Pick<DeploymentRecord, "outcome" | "ending"> {
  const { id, state, steps, secrets } = deployment;
  const open = host.store.isLive(id) ? "running" : "abandoned";
  switch (state) {
    case "continued":
      return { outcome: "continued" };
    case "aborted": {
      const ending = isRollingBack(deployment, host) ? "rolling_back" : judgeRollback(deployment);
      return { outcome: "aborted", ending };
    }
    case "committed": {
      const isPending = steps.some((step) => awaitsFinalEntry(deployment, step, host)) ||
        secrets.some(host.isSecretStaged);
      return { outcome: isPending ? open : "deployed" };
    }
    case "running": {
      const hasStages = steps.some(({ schedule }) => hasStage(deployment, schedule, host));
      if (open === "running" || hasStages) return { outcome: open };
      const isReplaced = steps.some((step) =>
        step.isChanged && step.stages && !isUntouched(step, host)
      );
      if (isReplaced) return { outcome: "continued", ending: "replaced" };
      return { outcome: "abandoned", ending: "interrupted" };
    }
  }
}

/** How a rollback has ended; undefined if that is not recorded. */
export function judgeRollback(deployment: Deployment): DeployRecord["ending"] {
  const { rollbackEnd, steps } = deployment;
  if (rollbackEnd === undefined) return undefined;
  if (rollbackEnd.failures.length > 0) return "not_recovered";
  const keepsStep = steps.some((step) => step.isChanged && isDeployed(deployment, step.schedule));
  const keepsFix = isStopped(deployment) && !deployment.hasReturned;
  return keepsStep || keepsFix || rollbackEnd.lasting.length > 0 ? "changes_stay" : "recovered";
}

/** Whether stages are withdrawn, and the end of their rollback is still to be recorded. */
export function isRollingBack(deployment: Deployment, host: OutcomeHost): boolean {
  const { id, rollbackEnd, rolledBack } = deployment;
  return rollbackEnd === undefined && host.store.silentForMs(id) < UNRECORDED_MS &&
    rolledBack.some((name) => hasStage(deployment, name, host));
}

/** Whether some member would still get the version from before a step. */
export function awaitsFinalEntry(
  deployment: Deployment,
  step: DeploymentStep,
  host: OutcomeHost,
): boolean {
  const stage = host.catalog.findStage(step.schedule);
  if (stage?.deployment !== deployment.id) return step.from !== step.to && isUntouched(step, host);
  return !stage.isCommitted;
}

function hasStage({ id }: Deployment, schedule: string, { catalog }: OutcomeHost): boolean {
  return catalog.findStage(schedule)?.deployment === id;
}

function isUntouched({ schedule, counter }: DeploymentStep, { catalog }: OutcomeHost): boolean {
  return catalog.entry(schedule)?.counter === counter;
}
