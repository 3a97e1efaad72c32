/**
 * The notes that `gcheck patch` adds to its outcome: old kernels, and services that still run old code.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { findStaleUnits, nameUnit } from "../probes/stale_code.ts";
import type { PackageManager } from "./manager.ts";

/** The default limit of dnf; apt and zypper keep no more. */
const KERNELS_MAX = 3;

/** Lines about old kernels and replaced code. What the host cannot say is left out. */
export async function findNotes(manager: PackageManager, context: ProbeContext): Promise<string[]> {
  const [kernels, stale] = await Promise.all([
    manager.kernels?.list(context).catch(nothingKnown) ?? [],
    context.precedesRestart ? [] : findStaleUnits(context).catch(nothingKnown),
  ]);
  const notes = kernels.length > KERNELS_MAX
    ? [`${kernels.length} kernels are installed; ${manager.kernels!.advice}`]
    : [];
  for (const [needsReboot, cure] of [[false, "restart"], [true, "reboot"]] as const) {
    const names = stale.filter((each) => each.needsReboot === needsReboot).map(nameUnit);
    if (names.length > 0) notes.push(`old code runs until a ${cure}: ${names.join(", ")}`);
  }
  return notes;
}

function nothingKnown(error: unknown): never[] {
  if (error instanceof HostError) return [];
  throw error;
}
