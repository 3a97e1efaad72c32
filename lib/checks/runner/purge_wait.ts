/**
 * Makes `purge` wait for the managed files of its directory. One of them may replace a file that the purge
 * would remove, so nothing is removed until all are in place.
 * @module
 */
import { dirname, join } from "@std/path";
import { quote } from "../../base/quote.ts";
import { findManagedPath, isPurging } from "../repairs/traits.ts";
import { findWaiting } from "../../model/change_groups.ts";
import { type Check, type CheckResult, isSettled } from "../../model/check.ts";
import { makePlan } from "./planning.ts";
import type { Dependencies } from "./preconditions.ts";
import { makeProbe, type Task } from "./task.ts";

/**
 * If the repair of a check would purge files, waits for the other checks of that directory. Resolves with the
 * reason if the repair must not start. The task must hold no lock. Never rejects.
 */
export async function awaitReplacements(
  task: Task,
  found: CheckResult,
  { checks, dependencies }: {
    readonly checks: readonly Check[];
    readonly dependencies: Dependencies;
  },
): Promise<string | undefined> {
  const files = isPurge(task.check) ? listManagedFiles(task.check, checks) : [];
  if (files.length === 0 || !await removesFiles(task, found)) return undefined;
  for (const { name } of files) {
    const outcome = await dependencies.awaitOutcome(name);
    if (outcome !== undefined && isSettled(outcome)) continue;
    return `purge removes nothing until ${quote(name)} is in place`;
  }
  return undefined;
}

function isPurge(check: Check): boolean {
  return isPurging(check) && findManagedPath(check) !== undefined;
}

/** Lists the checks that write into the directory. Those that wait for a purge would deadlock, and are left out. */
function listManagedFiles(purge: Check, checks: readonly Check[]): Check[] {
  const listBehind = (first: readonly Check[]) => {
    const waiting = findWaiting(checks, first.map(({ name }) => name));
    return [...first, ...checks.filter(({ name }) => waiting.has(name))];
  };
  const isSerial = ({ serial }: Check) => serial !== undefined;
  const behind = listBehind(checks.filter(isPurge));
  const later = new Set(
    behind.some(isSerial) ? listBehind([...behind, ...checks.filter(isSerial)]) : behind,
  );
  const directory = join(findManagedPath(purge)!.path, ".");
  return checks.filter((check) => {
    const managed = later.has(check) ? undefined : findManagedPath(check);
    return managed && managed.extent !== "absence" &&
      dirname(join(managed.path, ".")) === directory;
  });
}

/** A repair that removes nothing must not wait, because it may create the directory of those files. */
async function removesFiles(task: Task, found: CheckResult): Promise<boolean> {
  using slot = task.pipeline.checkSlots.slot(task.run);
  await slot.take(task.stopping);
  const { plan } = await makePlan(task, makeProbe(task, slot), { found });
  return plan?.operations.some(({ kind }) => kind === "remove") ?? true;
}
