/**
 * Turns a stored version into the schedule that `rollback` deploys, with its target and its stages.
 * @module
 */
import { shownAction } from "../../checks/repairs/traits.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import type { Deployment } from "../../operations/deployments/record.ts";
import type { RollbackGoal } from "../../operations/deployments/rollback_choice.ts";
import { findWaiting } from "../../model/change_groups.ts";
import type { Target } from "../../model/target.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { diffDefinitions } from "../../operations/schedules/difference.ts";
import { chooseWatchSettings, type SettingsFor, type WatchSetting } from "../client_flags.ts";
import { rolloutOptions } from "../flag_values.ts";
import { warn } from "../safety_checks.ts";
import type { CommandContext, ContextOf } from "../commands/context.ts";
import { deriveContext } from "../commands/derived_context.ts";
import type { Wanted } from "../commands/schedules/schedule_reader.ts";
import { type ClusterFacts, readStored, type Stored } from "../commands/schedules/schedule_plan.ts";
import { chooseVoters, warnOfChangedSecrets } from "../commands/schedules/schedule_rollback.ts";
import { printProgress } from "./deploy_output.ts";
import { findKey, readVersion, requireVersion } from "./stored_versions.ts";
import { planRestoration } from "./restored_files.ts";

/** Reads the version of a goal, and warns of what it will not restore. Raises `UsageError`. */
export async function restoreSchedule(
  context: ContextOf<"rollback">,
  goal: RollbackGoal,
  { cluster, all }: { readonly cluster: ClusterFacts; readonly all: readonly Deployment[] },
): Promise<Wanted> {
  const { schedule: name, version, later } = goal;
  const stored = await readStored(context, name, cluster);
  const definitions = await Promise.all(
    [version, ...later].map(({ key }) => readVersion(context, stored, { key, all })),
  );
  const original = await requireVersion(context, name, definitions[0]);
  const target = findKeptTarget(stored, goal, definitions) ?? original.target;
  const definition = { ...original, target };
  const keepsTarget = findKey(stored, definition) !== version.key;
  if (keepsTarget) printProgress(context, `schedule ${name} keeps the target that it got later`);
  const { present = definition } = stored.versions;
  await warnOfChangedSecrets(context, { name, definition });
  warnOfActions(context, name, { from: present, to: definition });
  const settings = {
    ...context.settings,
    ...chooseStages(context.settings, goal),
    target,
    arbiters: chooseVoters(definition, present),
  };
  const files = await planRestoration(context, stored, { key: version.key, old: definition, all });
  const { secrets: _, ...draft } = definition;
  return {
    context: deriveContext(context, { settings }),
    place: `schedule ${name}`,
    draft: { ...draft, ...files, name, restores: definition },
    restoredKey: keepsTarget ? version.key : undefined,
  };
}

/**
 * The target of the last deployment that has changed nothing else, if the rollback goes past it for the sake of
 * another change. An added member has the bad release, so it must get the good one too. `definitions` are those
 * of the goal's version and the later ones.
 */
function findKeptTarget(
  stored: Stored,
  { later }: RollbackGoal,
  definitions: readonly (Definition | undefined)[],
): Target | undefined {
  let kept: Target | undefined;
  let hasOtherChange = false;
  for (const [index, { key, originalKey }] of later.entries()) {
    const before = definitions[index];
    const target = definitions[index + 1]?.target;
    const isOfTarget = before && target && findKey(stored, { ...before, target }) === key;
    const wasKept = originalKey !== undefined;
    if (isOfTarget || wasKept) kept = target;
    if (!isOfTarget) hasOtherChange = true;
  }
  return hasOtherChange ? kept : undefined;
}

/** The flags that are given, or else those of the last deployment that is rolled back and has changed the checks. */
function chooseStages(
  given: SettingsFor<"rollback">,
  { schedule, version, later }: RollbackGoal,
): Pick<SettingsFor<"rollback">, "rollout" | WatchSetting> {
  const steps = later.flatMap(({ deployment }) =>
    (deployment && findStep(deployment, schedule)) || []
  );
  // `apply` leaves no record, so the stages of the restored version are the best that is known.
  const step = steps.findLast(({ from, to }) => from !== to) ?? steps.at(-1) ??
    (version.deployment && findStep(version.deployment, schedule));
  const { batchSizes = [], stageDelayMs: watchMs, canaryWatchMs } = step ?? {};
  const recorded = batchSizes.length > 0 ? rolloutOptions(batchSizes, 0, undefined) : undefined;
  return {
    rollout: given.rollout ?? recorded,
    ...chooseWatchSettings(given, { watchMs, canaryWatchMs }),
  };
}

function warnOfActions(
  context: CommandContext,
  name: string,
  { from, to }: Record<"from" | "to", Definition>,
): void {
  const changed = new Set(diffDefinitions(from, to).map(({ check }) => check));
  const affected = findWaiting(from.checks, changed.values().filter((it) => it !== undefined));
  // The action after a built-in repair runs only if that check's own subject has changed.
  const acting = from.checks.filter((it) =>
    (changed.has(it.name) || (affected.has(it.name) && it.fields.repair !== true)) &&
    shownAction(it) !== undefined
  );
  if (acting.length === 0) return;
  const restored = new Set(
    to.checks.filter((it) => shownAction(it) !== undefined).map((it) => it.name),
  );
  const names = acting.map((it) =>
    restored.has(it.name) ? `${it.name} (unless its old action reverts it)` : it.name
  );
  warn(
    context,
    `schedule ${name}: what the actions of these checks have done stays: ${names.join(", ")}`,
  );
}
