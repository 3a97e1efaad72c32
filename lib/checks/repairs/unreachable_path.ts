/**
 * Refuses a repair that would change a file which its check cannot see. The writer ignores a trailing slash and
 * creates missing parents, so it reaches a file at `file/` or `missing/../file`, where a check finds nothing.
 * @module
 */
import { resolve } from "@std/path";
import { needsLookup, splitAtLastParent, trimDirectorySuffix } from "../../base/paths.ts";
import type { ProbeContext } from "../check_type.ts";
import { type RepairPlan, RepairRefusal } from "./repair.ts";

/** Rejects with `RepairRefusal` if `path`, which the plan manages, is such a path. */
export async function refuseUnreachablePath(
  path: string,
  { operations }: RepairPlan,
  context: ProbeContext,
): Promise<void> {
  const exists = async (each: string) =>
    await context.host.fileStatus(each, { ...context, follow: false }) !== undefined;
  if (!needsLookup(path) || await exists(path)) return;
  const named = trimDirectorySuffix(path);
  if (named !== path && (operations.some(({ kind }) => kind === "write") || await exists(named))) {
    throw new RepairRefusal(`${path} is not a directory; remove the trailing slash`);
  }
  const parts = splitAtLastParent(path);
  if (parts && !await exists(`${parts.before}/`) && await exists(resolve(path))) {
    throw new RepairRefusal(`${path} has no directory before ".."; write the path without ".."`);
  }
}
