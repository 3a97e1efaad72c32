/**
 * Tells the internal batches of `plan` and `deploy` from those that an operator has sent.
 * @module
 */
import type { BatchRecord } from "./json_types.ts";

/** Only a dry run counts, so that no sender can hide a change. */
export function isPlanStep({ dry_run: isDryRun, sender }: BatchRecord): boolean {
  return isDryRun === true && sender?.plan === true;
}
