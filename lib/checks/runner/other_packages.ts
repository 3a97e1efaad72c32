/**
 * Finds what the other checks of the same check file want of their packages on this node. An installation must
 * not pull in a package that they want absent, nor start a service that they keep from starting.
 * @module
 */
import type { FieldValues } from "../check_type.ts";
import { runsCommand } from "../effects.ts";
import type { Probe } from "../probe.ts";
import type { Check } from "../../model/check.ts";
import { unmetCondition } from "./preconditions.ts";
import type { Task } from "./task.ts";

/** Resolves with the selected fields of the checks of a task's type that apply to this node. Never rejects. */
export async function listOtherPackages(
  task: Task,
  probe: Probe,
  isSelected: (fields: FieldValues) => boolean,
): Promise<FieldValues[]> {
  const { prober, self } = task.pipeline;
  const checks = new Map(task.allChecks?.().map((check) => [check.name, check]));
  const decided = new Map<string, boolean>();
  const applies = async (check: Check | undefined): Promise<boolean> => {
    if (check === undefined || check.skip) return false;
    if (decided.has(check.name)) return decided.get(check.name)!;
    decided.set(check.name, false);
    // Do not evaluate a condition that runs a command: it must not run out of order.
    if (check.onlyIf?.type === "check" && runsCommand(check.onlyIf.check)) return false;
    const options = { ...probe.options, memory: undefined, keepSeen: undefined };
    if (await unmetCondition({ ...probe, check, options }, prober, self)) return false;
    for (const name of check.dependsOn ?? []) if (!await applies(checks.get(name))) return false;
    decided.set(check.name, true);
    return true;
  };
  const found: FieldValues[] = [];
  for (const check of checks.values()) {
    const isOther = check.type === task.check.type && check.name !== task.check.name;
    if (isOther && isSelected(check.fields) && await applies(check)) found.push(check.fields);
  }
  return found;
}
