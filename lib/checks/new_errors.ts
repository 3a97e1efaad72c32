/**
 * Marks the errors that only a newer release gives for a check that has passed (see `corrections.ts`).
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { Release } from "../base/features.ts";
import { errorOutcome } from "./outcomes.ts";
import type { ProbeOutcome } from "./probe_context.ts";

/**
 * Turns the error of a probe into an outcome with `correctedIn`, if `findRelease` names a release before which the
 * check passed. Otherwise it rejects with that error.
 */
export async function markNewError(
  error: unknown,
  findRelease: () => Promise<Release | undefined>,
): Promise<ProbeOutcome> {
  const correctedIn = error instanceof HostError ? await findRelease() : undefined;
  if (correctedIn === undefined) throw error;
  return { ...errorOutcome(error), correctedIn };
}
