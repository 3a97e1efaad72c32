/**
 * The code of each command on several clusters, which is loaded when the command runs.
 * @module
 */
import type { CLUSTERS_COMMANDS } from "../access/clusters.ts";
import type { CommandContext } from "../commands/context.ts";
import { type Dispatch, readingOnce } from "./each_cluster.ts";

type Run = (context: CommandContext, dispatch: Dispatch) => Promise<number>;

const send: Run = async (...args) => (await import("./batches.ts")).sendToClusters(...args);

const CODE: Readonly<Record<string, Run>> = {
  status: async (context) => (await import("./status.ts")).showClustersStatus(context),
  history: async (context) => (await import("./lists.ts")).showClustersHistory(context),
  "list-members": async (context) => (await import("./lists.ts")).listClustersMembers(context),
  run: send,
  check: send,
  patch: send,
  apply: async (...args) => (await import("./apply.ts")).applyToClusters(...args),
} satisfies Record<typeof CLUSTERS_COMMANDS[number], Run>;

/** Runs the command on all of `context.clusters`; `dispatch` runs it on one. Returns the exit status. */
export function runOnClusters(context: CommandContext, dispatch: Dispatch): Promise<number> {
  return CODE[context.settings.command]!(readingOnce(context), dispatch);
}
