/**
 * Finds the variables that a deployment changes. Those of the old version are stored with it.
 * @module
 */
import type { VariableValue } from "../../model/variable_values.ts";
import { diffVariables } from "../../model/views/variable_changes.ts";
import type { VariableChangeRecord } from "../../model/views/records/plan_records.ts";
import {
  makeVersionKey,
  readStoredVariables,
  VERSIONS,
} from "../../operations/deployments/versions.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import type { FleetFile } from "../commands/schedules/fleet_reader.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";

/** The variables of the new version of a schedule. */
export interface PlannedVariables {
  readonly values: readonly VariableValue[] | undefined;
  /** Absent if there are none, or if the variables of one version are unknown, as after `schedule add`. */
  readonly changes?: readonly VariableChangeRecord[] | undefined;
}

/** By schedule. It needs `admin` permissions. */
export async function compareVariables(
  context: CommandContext,
  { wanted }: FleetFile,
  plans: readonly Plan[],
): Promise<Map<string, PlannedVariables>> {
  const read = async (key: string) =>
    readStoredVariables((await apiOf(context).entry(VERSIONS, key)).entry);
  const compare = async (plan: Plan): Promise<PlannedVariables> => {
    const { name, versions: { present: old }, next: { present } } = plan;
    const removals = plan.current.entry?.removals ?? 0;
    const own = wanted.find(({ draft }) => draft.name === name);
    const values = own?.draft.restores && present
      ? await read(own.restoredKey ?? makeVersionKey(name, removals, present))
      : own?.variables?.listValues();
    if (!values?.length || old === undefined || old === present) return { values };
    const before = await read(makeVersionKey(name, removals, old));
    const changes = before && diffVariables(before, values);
    return { values, changes: changes?.length ? changes : undefined };
  };
  return new Map(await Promise.all(plans.map(async (it) => [it.name, await compare(it)] as const)));
}
