/**
 * Finds the packages that other checks of the same check file want absent on this node, so that an
 * installation does not pull them in.
 * @module
 */
import type { FieldValues } from "../check_type.ts";
import { runsCommand } from "../effects.ts";
import type { Probe } from "../probe.ts";
import { findType } from "../registry.ts";
import type { Check } from "../../model/check.ts";
import { unmetCondition } from "./preconditions.ts";
import type { Task } from "./task.ts";

/** Resolves with the fields of the checks that want packages absent and apply to this node. Never rejects. */
export async function listUnwantedPackages(task: Task, probe: Probe): Promise<FieldValues[]> {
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
    const isAbsence = findType(check)?.excludesPackages?.(check.fields);
    if (isAbsence && await applies(check)) found.push(check.fields);
  }
  return found;
}
