/**
 * Finds the deployments that need an operator. `gcheck status` shows them, and they raise a warning.
 * @module
 */
import { toPublicCause } from "./cause.ts";
import { nameDeployer } from "../../model/views/deployment_story.ts";
import type { DeploymentWarning } from "../../model/views/schedule_model.ts";
import type { DeploymentHost } from "./member/host.ts";
import { type Deployment, DEPLOYMENT_LEASE_MS, isStopped } from "./record.ts";

/** The time in which an operator who has lost a connection can repeat the command without a warning. */
const GRACE_MS = 60_000;
/** How long an abort that has lost against the commit is reported. */
const OVERRULED_MS = 3_600_000;
/** The most members that a warning names. */
const WARNED_MEMBERS_MAX = 100;

/** By schedule. Each deployment has at most one warning, at the last schedule that it has reached. */
export function findWarnings(
  host: Pick<DeploymentHost, "store" | "catalog">,
): Map<string, DeploymentWarning> {
  const { store, catalog } = host;
  const warnings = new Map<string, DeploymentWarning>();
  for (const deployment of store.all().toReversed()) {
    const { id, steps } = deployment;
    const names = steps.map(({ schedule }) => schedule).filter((name) => catalog.get(name));
    if (deployment.state === "committed") { for (const name of names) warnings.delete(name); }
    const open = names.filter((name) => catalog.findStage(name)?.deployment === id);
    const staged = open.findLast((name) => catalog.findStage(name)!.nodes.length > 0) ?? open[0];
    const overruled = store.silentForMs(id) < OVERRULED_MS && store.findOverruledAbort(id);
    const isDue = deployment.state === "aborted" || isStopped(deployment)
      ? !store.isLive(id) || store.abandonedForMs(id) > DEPLOYMENT_LEASE_MS
      : store.abandonedForMs(id) > GRACE_MS;
    if (staged !== undefined && isDue) {
      const nodes = catalog.findStage(staged)!.nodes.slice(0, WARNED_MEMBERS_MAX);
      const reason = describeAbandoned(deployment, staged, nameDeployment(deployment, store));
      warnings.set(staged, { nodes, reason });
    } else if (overruled && names.length > 0) {
      const reason =
        `${nameDeployment(deployment, store)} was completed while a member was rolling it ` +
        `back, because ${
          toPublicCause(deployment, overruled.cause)
        }; all members have the new version`;
      warnings.set(names.at(-1)!, { nodes: [overruled.node], reason });
    }
  }
  return warnings;
}

function describeAbandoned(deployment: Deployment, schedule: string, name: string): string {
  const { state } = deployment;
  const cause = toPublicCause(deployment, deployment.cause);
  if (isStopped(deployment) && deployment.hasReturned) {
    return `${name} has failed because ${cause}; the members have the ` +
      "versions of the unfinished deploy before it: deploy a corrected version, or run " +
      `"gcheck schedule rollback ${schedule}"`;
  }
  if (isStopped(deployment)) {
    return `${name} has stopped because ${cause}; the members that it has ` +
      "fixed keep the new version: remove the cause, and repeat the command";
  }
  if (state === "committed") {
    return `${name} has lost its client after its commit: repeat the command to close it`;
  }
  const end = `run "gcheck schedule rollback ${schedule}"`;
  return `${name} has lost its client` +
    (state === "aborted"
      ? `, and was rolled back because ${cause}: deploy a corrected version, or ${end} to close it`
      : `: repeat the command, or ${end}`);
}

function nameDeployment(deployment: Deployment, store: DeploymentHost["store"]): string {
  const deployer = nameDeployer({ ...deployment.author, signer: store.findSigner(deployment) });
  return `the deploy of ${deployment.source}${deployer && ` by ${deployer}`}`;
}
