/**
 * The environment of actions, and of the commands of checks.
 * @module
 */
import type { Check } from "../model/check.ts";

/** The check and the batch that a command runs for. */
export interface Purpose {
  readonly check: Pick<Check, "name">;
  /** Why the check failed; absent while the check is still running. */
  readonly message?: string;
  /** Both are empty without a daemon. */
  readonly options: { readonly node: string; readonly batchId: string };
}

/** The `GOSSIPCHECK_*` environment variables of a command or an action. */
export function environmentOf(
  { check, message, options }: Purpose,
): Readonly<Record<string, string>> {
  const entries = {
    GOSSIPCHECK_NODE: options.node,
    GOSSIPCHECK_BATCH: options.batchId,
    GOSSIPCHECK_CHECK: check.name,
    ...(message !== undefined && { GOSSIPCHECK_MESSAGE: message }),
  };
  // Names from other nodes may contain NUL, which an environment variable cannot contain.
  return Object.fromEntries(
    Object.entries(entries).map(([key, value]) => [key, value.replaceAll("\0", "")]),
  );
}
