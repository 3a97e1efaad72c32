/**
 * Carries out the steps of `close`, for the client of a deployment and for any later one.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { WrittenEntry } from "../../daemon/api/entry_changes.ts";
import { close, type EntryStep } from "../../operations/deployments/close.ts";
import { type Deployment, isWithdrawnFrom } from "../../operations/deployments/record.ts";
import { withPartialAbort } from "../../operations/schedules/kept_versions.ts";
import {
  type DefinitionVersions,
  withoutStage,
  withStageAsPresent,
} from "../../operations/schedules/versions.ts";
import { writeVersions } from "../commands/schedules/schedule_entry.ts";
import type { Stored } from "../commands/schedules/schedule_plan.ts";
import type { FleetSecrets } from "../commands/secrets/fleet_secrets.ts";
import { endStagedSecret } from "../commands/secrets/value_sender.ts";
import { printProgress } from "./deploy_output.ts";
import { readStaged } from "./ending.ts";
import { closeHalt } from "./halts.ts";
import type { DeploymentSession } from "./session.ts";

/** What only the client with the file has: the values of the secrets, and the versions that are in no stage. */
export interface DeployedFile {
  readonly secrets: FleetSecrets | undefined;
  /** Writes the final version of a schedule. Resolves with false if that is the version in its stage. */
  store(schedule: string): Promise<boolean>;
}

/** Closes a deployment that has ended or stopped. Resolves with the entries that it has written from their stages. */
export async function closeDeployment(
  session: DeploymentSession,
  file?: DeployedFile,
): Promise<Map<string, WrittenEntry>> {
  const { context, signer } = session;
  const written = new Map<string, WrittenEntry>();
  let staged: Stored[] | undefined;
  // A schedule that somebody else has written has no such stage any more, and is left alone.
  const findStaged = async (schedule: string) => {
    staged ??= await readStaged(session);
    return staged.find(({ name }) => name === schedule);
  };
  for (const step of close(session.deployment)) {
    switch (step.type) {
      case "end halt":
      case "name halt":
      case "reset failures":
        if (await findStaged(step.schedule)) await closeHalt(session, step.schedule, step.type);
        break;
      case "drop":
      case "promote": {
        const isPromoted = step.type === "promote";
        await file?.secrets?.[step.type](step.secrets.map(({ name }) => name));
        for (const secret of file ? [] : step.secrets) {
          if (!await endStagedSecret(context, secret, { isPromoted, signer })) continue;
          const fate = isPromoted ? "has its new" : "keeps its old";
          printProgress(context, `secret ${secret.name} ${fate} value`);
        }
        break;
      }
      default: {
        const isFinal = step.type === "keep" || step.type === "remove";
        if (isFinal && await file?.store(step.schedule)) break;
        const stored = await findStaged(step.schedule);
        const entry = stored && await closeStage(session, stored, step.type);
        if (entry) written.set(step.schedule, entry);
      }
    }
  }
  return written;
}

async function closeStage(
  session: DeploymentSession,
  stored: Stored,
  type: EntryStep,
): Promise<WrittenEntry | undefined> {
  const next = applyStep(session.deployment, stored, type);
  try {
    return next && await writeVersions(session.context, stored, next, session.signer);
  } catch (error) {
    // Another client may be closing the same deployment.
    if (error instanceof UsageError && !(await readStaged(session, [stored.name])).length) return;
    throw error;
  }
}

/** The versions after a step; undefined if the entry has them. */
function applyStep(
  deployment: Deployment,
  { name, versions }: Stored,
  type: EntryStep,
): DefinitionVersions | undefined {
  if (type === "remove") return {};
  if (type === "keep") return withStageAsPresent(versions);
  if (type === "restore") return withoutStage(versions);
  const nodes = versions.stage!.nodes.filter((node) => isWithdrawnFrom(deployment, name, node));
  const stage = withPartialAbort(versions.stage!, nodes, deployment);
  return stage === versions.stage ? undefined : { ...versions, stage };
}
