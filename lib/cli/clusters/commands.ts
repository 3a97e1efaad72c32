/**
 * The commands on several clusters.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { CommandContext } from "../commands/context.ts";

/** Runs the command on all of `context.clusters`. `dispatch` runs it on one. Returns the exit status. */
export function runOnClusters(
  _context: CommandContext,
  _dispatch: (context: CommandContext) => Promise<number>,
): Promise<number> {
  throw new UsageError("flag -cluster: name one cluster");
}
