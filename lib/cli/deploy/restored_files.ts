/**
 * Plans how `rollback` restores the files that only the newer versions of a schedule manage
 * (`lib/operations/schedules/restoration.ts`).
 * @module
 */
import { makeRestoringChecks } from "../../checks/repairs/restoring_checks.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import { type Deployment, isDeployed } from "../../operations/deployments/record.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { runsAtOnce } from "../../operations/schedules/timing.ts";
import { warn } from "../safety_checks.ts";
import type { CommandContext } from "../commands/context.ts";
import type { Draft, Stored } from "../commands/schedules/schedule_plan.ts";
import { readVersion } from "./stored_versions.ts";

/**
 * The parts of the draft that returns to the version `old`, which is stored under `key`. They also cover the
 * versions that earlier rollbacks have rolled back, since a member may have missed those rollbacks.
 */
export async function planRestoration(
  context: CommandContext,
  stored: Stored,
  { key, old, all }: {
    readonly key: string;
    readonly old: Definition;
    readonly all: readonly Deployment[];
  },
): Promise<Pick<Draft, "restoration" | "takenBack">> {
  const { name: schedule, current, versions: { present, stage } } = stored;
  const steps = all.filter((it) => isDeployed(it, schedule)).map((it) => findStep(it, schedule)!);
  const index = steps.findIndex(({ oldKey, newKey }) => oldKey === key || newKey === key);
  const keys = steps.flatMap(({ newKey, oldKey }) => [newKey, oldKey]);
  const laterKeys = new Set(keys.slice(0, Math.max(0, keys.indexOf(key))));
  const between = await Promise.all(
    [...laterKeys].flatMap((each) => each ? readVersion(context, stored, { key: each, all }) : []),
  );
  if (between.includes(undefined)) {
    warn(
      context,
      `a later version of schedule ${schedule} is gone, so what only it has changed stays`,
    );
  }
  const newer = [stage?.definition, present, ...between].flatMap((it) => it ? [it.checks] : []);
  const from = current.entry?.counter ?? 0;
  const to = steps[index]?.counter ?? from;
  const checks = runsAtOnce(old)
    ? makeRestoringChecks({ schedule, version: to, old: old.checks, newer })
    : [];
  return {
    restoration: checks.length > 0 ? { from, to, checks } : undefined,
    takenBack: newer.flat(),
  };
}
