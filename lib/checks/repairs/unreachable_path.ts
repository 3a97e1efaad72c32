/**
 * Refuses a repair that would change a file which its check cannot see. The writer creates missing parents, so it
 * reaches a file at `missing/../file`, where a check finds nothing.
 * @module
 */
import { resolve } from "@std/path";
import { splitAtLastParent } from "../../base/paths.ts";
import type { ProbeContext } from "../check_type.ts";
import { RepairRefusal } from "./repair.ts";

/** Rejects with `RepairRefusal` if `path`, which a repair manages, is such a path. */
export async function refuseUnreachablePath(path: string, context: ProbeContext): Promise<void> {
  const exists = async (each: string) =>
    await context.host.fileStatus(each, { ...context, follow: false }) !== undefined;
  const parts = splitAtLastParent(path);
  if (parts === undefined || await exists(path)) return;
  if (!await exists(`${parts.before}/`) && await exists(resolve(path))) {
    throw new RepairRefusal(`${path} has no directory before ".."; write the path without ".."`);
  }
}
