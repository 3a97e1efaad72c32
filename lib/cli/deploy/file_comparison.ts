/**
 * The part that `plan` and `deploy` share: compares a file with the definitions, and then with the hosts.
 * @module
 */
import type { Caller } from "../../operations/security/tokens/caller.ts";
import { runsAtOnce } from "../../operations/schedules/timing.ts";
import { refuseMistakes, warn } from "../safety_checks.ts";
import { warnOfCaveats } from "../commands/batches/caveats.ts";
import { warnOfSkippedChecks } from "../commands/batches/skipped_checks.ts";
import type { CommandContext, ContextWith } from "../commands/context.ts";
import { compareFleet, type FleetChange } from "../commands/schedules/fleet_comparison.ts";
import type { FleetFile } from "../commands/schedules/fleet_reader.ts";
import { uploadArtifacts } from "../commands/upload.ts";
import { listAdoptedFiles, listPlaceholders } from "./moved_files.ts";
import {
  type PreviewFacts,
  previewSchedules,
  type ScheduleEdit,
  type SchedulePreview,
} from "./preview.ts";
import { type DeployInput, readState, readWanted } from "./role_file.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { requireRoom } from "../commands/schedules/schedule_size.ts";
import { withStage } from "../commands/schedules/schedule_rollout.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import { requireSharers } from "./part_of_file.ts";
import type { Author } from "../../model/sender.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import { isDeployed } from "../../operations/deployments/record.ts";
import { digestVersion } from "../../operations/schedules/version_digest.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import { refreshSchedule } from "../commands/schedules/schedule_reader.ts";
import { describeOtherOrigins } from "../commands/schedules/origins.ts";
import { compareVariables, type PlannedVariables } from "./changed_variables.ts";

/** `-force` also accepts the mistakes that only a dry run shows, and an invalid file gets none. */
const BEFORE_DRY_RUN = '; "gcheck plan -force" shows whether the members find more';

/** A file, compared with the definitions of a cluster. */
export interface FileComparison
  extends Pick<FleetChange, "secrets" | "signer" | "unlisted" | "untouched" | "mistakes"> {
  /** In the order in which they are sent. */
  readonly edits: readonly ScheduleEdit[];
  readonly file: FleetFile;
  readonly caller: Caller;
  readonly facts: PreviewFacts;
  /** By schedule whose entry a rollback has written: who has deployed the restored version, if that is known. */
  readonly restoredAuthors: ReadonlyMap<string, Author>;
  /** By schedule. Empty without `admin` permissions. */
  readonly variables: ReadonlyMap<string, PlannedVariables>;
}

/**
 * Reads the file of the argument, and compares it with the cluster. Returns undefined after it has
 * printed the errors of check files. Raises `UsageError`.
 */
export async function compareFile(context: CommandContext): Promise<FileComparison | undefined> {
  const read = await readWanted(context);
  return read && await compareInput(context, read);
}

/** Compares a file that was read before with the cluster as it is now. Raises `UsageError`. */
export async function compareAgain(
  context: CommandContext,
  { file }: Pick<FileComparison, "file">,
): Promise<FileComparison> {
  const names = file.wanted.map(({ draft }) => draft.name);
  const state = await readState(context, names);
  const wanted = [];
  for (const each of file.wanted) wanted.push(await refreshSchedule(each, state.cluster));
  return await compareInput(context, { file: { ...file, wanted }, ...state });
}

/** Compares schedules with the cluster. Raises `UsageError`. */
export async function compareInput(
  context: ContextWith<"forces">,
  { file, cluster, caller, silences }: DeployInput,
): Promise<FileComparison> {
  const compared = await compareFleet(context, file, cluster, { isDeployed: true });
  const { secrets, signer, unlisted, untouched, mistakes, isInvalid } = compared;
  if (isInvalid && !context.settings.forces) refuseMistakes(context, mistakes, BEFORE_DRY_RUN);
  const steps = compared.steps.filter(({ name }) => !untouched.includes(name));
  await requireSharers(context, file, { secrets: secrets?.planned ?? [], cluster });
  const drafts = new Map(file.wanted.map(({ draft }) => [draft.name, draft]));
  const access = caller.role === "admin" || caller.role === "check" ? caller.role : "view";
  const plans = access === "admin" ? steps.map(({ plan }) => plan) : [];
  return {
    ...{ file, secrets, signer, unlisted, untouched, mistakes, caller },
    restoredAuthors: await findRestoredAuthors(context, plans),
    variables: await compareVariables(context, file, plans),
    edits: steps.map(({ name, plan, recordOrigin }, index) => ({
      plan,
      recordOrigin,
      draft: drafts.get(name),
      hasStages: runsAtOnce(drafts.get(name)) ||
        (hasNewDefinition(plan) && plan.context.settings.rollout !== undefined),
      placeholders: listPlaceholders(plan, steps.slice(index + 1).map((later) => later.plan)),
      adopted: listAdoptedFiles(plan, steps.slice(0, index).map((earlier) => earlier.plan)),
    })),
    facts: { ...cluster, silences, secrets: secrets?.planned ?? [], signer, access },
  };
}

async function findRestoredAuthors(
  context: CommandContext,
  plans: readonly Plan[],
): Promise<Map<string, Author>> {
  const restored = plans.filter(({ versions, change }) =>
    versions.isRollback && versions.present && change.change !== "unchanged"
  );
  if (restored.length === 0) return new Map();
  const replies = await apiOf(context).replies({ type: "open_deployments", all: true });
  const known = replies.flatMap((reply) => reply.type === "deployment" ? [reply.view] : []);
  return new Map(restored.flatMap(({ name, versions }) => {
    const digest = digestVersion(versions.present!);
    const { deployment } = known.find(({ deployment }) => {
      const { isChanged, to } = findStep(deployment, name) ?? {};
      return isChanged && to === digest && isDeployed(deployment, name);
    }) ?? {};
    return deployment ? [[name, deployment.author]] : [];
  }));
}

/**
 * Runs the dry runs for all schedules of the file. It first uploads the artifacts, which the members need.
 */
export async function previewFile(
  context: ContextWith<"dryRun">,
  { edits, facts }: FileComparison,
): Promise<SchedulePreview[]> {
  const checks = edits.flatMap(({ draft, hasStages }) =>
    draft && (hasStages || !context.settings.dryRun) ? draft.checks : []
  );
  await uploadArtifacts(context, facts.access === "admin" ? checks : []);
  const previews = await previewSchedules(context, edits, facts);
  const auditErrors = new Map(previews.flatMap((preview) => [...preview.auditErrors]));
  for (const [node, reason] of auditErrors) warn(context, `${node} is left out: ${reason}`);
  for (const { plan, draft, results } of previews) {
    const nodes = Array.from(results, ([node, own]) => (
      { node, state: "done", about: "checks", results: [...own.values()] } as const
    ));
    warnOfCaveats(context, nodes);
    const warning = draft && warnOfSkippedChecks(nodes, draft.checks);
    if (warning !== undefined) warn(context, `schedule ${plan.name}: ${warning}`);
  }
  return previews;
}

/** Plans schedules again. `hasSecrets`: whether all members use the new values of the secrets. */
export async function previewAgain(
  context: CommandContext,
  { edits, facts }: FileComparison,
  { hasSecrets }: { readonly hasSecrets: boolean },
): Promise<SchedulePreview[]> {
  const api = apiOf(context);
  const [members, schedules, silences] = await Promise.all([
    api.members(),
    api.schedules(),
    api.silences(),
  ]);
  const now = { ...facts, members, schedules, silences, ...hasSecrets && { secrets: [] } };
  return await previewSchedules(context, edits, now);
}

/** Raises `UsageError` if a schedule is too large for its stages, which store two versions in one entry. */
export function requireStages({ edits }: FileComparison): void {
  for (const { plan, hasStages } of edits) {
    if (!hasNewDefinition(plan) || !hasStages) continue;
    const stage = { definition: plan.next.present!, nodes: plan.change.runsOn ?? [] };
    requireRoom(plan.name, withStage(plan, stage));
  }
}

/** Warns of what the operator has probably not intended. */
export function warnOfMistakes(
  context: CommandContext,
  { file, edits, facts }: FileComparison,
): void {
  for (const each of describeOtherOrigins(file, edits.map(({ plan }) => plan), facts)) {
    warn(context, each);
  }
}
