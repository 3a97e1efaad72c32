/**
 * The command `schedule rollback`: ends an unfinished roll-out or deployment, or else restores the previous version.
 * With `-batch-size`, it deploys that version as `deploy -yes` does.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { findVersion } from "../../../model/secret_versions.ts";
import {
  decodeDefinition,
  type Definition,
  hasNamedVoters,
} from "../../../operations/schedules/definition.ts";
import { printChange } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { readCurrentVersions } from "../secrets/secret_requests.ts";
import { unknownSchedule } from "../../../monitoring/collectors/selection.ts";
import type { FleetFile } from "./fleet_reader.ts";
import { resumeAfterRollback } from "./rollback_halt.ts";
import { AUTO } from "./schedule_voters.ts";
import {
  type ClusterFacts,
  type Plan,
  planOf,
  planToEndStage,
  readFacts,
  type Stored,
  warnOfForeignVersion,
  writePlan,
} from "./schedule_plan.ts";
import { diffDefinitions } from "../../../operations/schedules/difference.ts";
import { warn } from "../../safety_checks.ts";
import { ADVICE_IF_UNRECOVERED } from "../../deploy/advice.ts";
import { endUnfinished } from "../../deploy/other_deployments.ts";
import { readOpenDeployments } from "../../deploy/session.ts";

/** Rolls the schedule `name` back. Returns the exit code. */
export async function rollBack(context: ContextOf<"schedule">, name: string): Promise<number> {
  const { rollout } = context.settings;
  const staging = rollout && await import("../deploy/deploy.ts");
  const signer = await signerOf(context);
  const facts = await readFacts(context, name);
  const endsStage = facts.versions.stage && !(rollout && isStagedRollback(facts));
  if (endsStage && rollout) {
    warn(
      context,
      `the roll-out of ${name} has not ended, so its members are all rolled back at once`,
    );
  }
  const plan = endsStage ? planToEndStage(context, facts) : restoring(context, facts);
  if (staging && !endsStage) {
    const file = await toRestoredFile(plan);
    return await (await staging.planInStages(context, file, file.rollback!)).send();
  }
  warnOfForeignVersion(plan, signer);
  const id = endsStage && !context.settings.dryRun ? facts.versions.stage!.deployment : undefined;
  const view = id && (await readOpenDeployments(context)).find((it) => it.deployment.id === id);
  if (view) {
    const ended = await endUnfinished(context, view.deployment, { withdrawn: [name], signer });
    if (ended.isCompleted) return await rollBack(context, name);
    const status = printChange(context, {
      ...plan.change,
      receipts: ended.written.get(name)?.receipts ?? [],
    });
    const isIncomplete = ended.recoveries.values().some(({ failures }) => failures.length > 0);
    const advice = isIncomplete
      ? ADVICE_IF_UNRECOVERED
      : 'next: see what is missing with "gcheck status"';
    if (isIncomplete || status !== EXIT_CODE.ok) context.printError(`${advice}\n`);
    return status || (isIncomplete ? EXIT_CODE.failed : EXIT_CODE.ok);
  }
  const { present: definition } = plan.next;
  if (definition && plan.change.change !== "unchanged") {
    await warnOfChangedSecrets(context, { name, definition });
  }
  const change = await writePlan(plan, signer);
  const status = printChange(context, change);
  const isStored = change.change !== "unchanged" && !context.settings.dryRun;
  if (isStored) await resumeAfterRollback(plan, change, signer);
  return status;
}

/** The version that a plan restores, as a file to deploy. Warns of the secrets that stay. */
async function toRestoredFile({ context, name, next }: Plan): Promise<FleetFile> {
  const { secrets: _secrets, restoration: _files, ...definition } = next.present!;
  await warnOfChangedSecrets(context, { name, definition: next.present! });
  const draft = { ...definition, name, restores: next.present! };
  const rollback = `schedule rollback ${name}`;
  const wanted = [{ context, place: `schedule ${name}`, draft }];
  return { wanted, listsAllSchedules: false, rollback };
}

/**
 * Warns if a secret has changed. A rollback keeps secrets, so it may pair an old certificate with a new
 * key.
 */
export async function warnOfChangedSecrets(
  context: CommandContext,
  { name, definition: present }: { readonly name: string; readonly definition: Definition },
): Promise<void> {
  if (present.secrets === undefined) return;
  const names = present.secrets.map((each) => each.name);
  for (const { name: secret, version } of await readCurrentVersions(context, names)) {
    const sent = findVersion(present.secrets, secret);
    if (sent === version) continue;
    warn(
      context,
      `secret ${secret} stays at version ${version}, but the restored schedule ${name} was sent with ` +
        `version ${sent}; if it needs the previous value, run "gcheck secret rollback ${secret}"`,
    );
  }
}

/** Whether the unfinished roll-out is that of an interrupted `schedule rollback -batch-size`. */
function isStagedRollback({ versions: { stage, previous } }: Stored): boolean {
  if (stage === undefined || previous === undefined) return false;
  return diffDefinitions(decodeDefinition(previous), stage.definition)
    .every(({ check, name }) => check === undefined && name === "arbiters");
}

/** Plans to restore the previous version. */
function restoring(context: CommandContext, facts: ClusterFacts & Stored): Plan {
  const { name, versions: { present, previous, previousNumber } } = facts;
  if (present === undefined) throw unknownSchedule(name, facts.schedules);
  if (previous === undefined) {
    throw new UsageError(
      `schedule ${name} has no earlier version: it is new, was written by an older gcheck, or is ` +
        'too large; "gcheck deploy" replaces it',
    );
  }
  const definition = decodeDefinition(previous);
  const arbiters = chooseVoters(definition, present);
  const settings = { ...context.settings, arbiters };
  const plan = planOf(
    { ...context, settings },
    { ...definition, name, restores: definition },
    facts,
  );
  if (plan.change.change === "unchanged") return plan;
  const change = { ...plan.change, change: "rolled_back", restores: previousNumber } as const;
  return { ...plan, change, next: { ...plan.next, isRollback: true } };
}

/** The value of `-arbiters` for a restored version. Automatic voters stay, since the old ones may be gone. */
export function chooseVoters(
  restored: Definition,
  present: Definition,
): readonly string[] | undefined {
  if (hasNamedVoters(restored)) return restored.brakes.arbiters;
  return hasNamedVoters(present) ? [AUTO] : undefined;
}
