/**
 * Keeps an upgrade from turning a passing check into an error, as when a new release cannot read a file that the
 * old one ignored. Such an error gets `correctedIn`, by which `corrections.ts` may reduce it to a warning.
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { Release } from "../base/features.ts";
import { errorOutcome } from "./outcomes.ts";
import type { ProbeOutcome } from "./probe_context.ts";

/**
 * Handles an error that a probe has thrown. `findRelease` resolves with the release that introduced the error, if
 * the check passed before it. The result is then an `error` outcome with `correctedIn`. In all other cases, and
 * for anything but a `HostError`, the error is thrown again.
 */
export async function markNewError(
  error: unknown,
  findRelease: () => Promise<Release | undefined>,
): Promise<ProbeOutcome> {
  const correctedIn = error instanceof HostError ? await findRelease() : undefined;
  if (correctedIn === undefined) throw error;
  return { ...errorOutcome(error), correctedIn };
}
