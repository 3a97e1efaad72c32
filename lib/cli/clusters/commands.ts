/**
 * The code of each command on several clusters, which is loaded when the command runs.
 * @module
 */
import type { CommandContext } from "../commands/context.ts";
import type { ChangePlanner } from "../commands/planned_change.ts";
import { readingOnce } from "./each_cluster.ts";

type Run = (context: CommandContext, planner: ChangePlanner) => Promise<number>;

const send: Run = async (...args) => (await import("./batches.ts")).sendToClusters(...args);
const deploy: Run = async (...args) => (await import("./apply.ts")).deployToClusters(...args);
const lists = () => import("./lists.ts");

/** Must have an entry for each command that sets `onClusters`, itself or in a subcommand. */
const CODE: Readonly<Record<string, Run>> = {
  status: async (context) => (await import("./status.ts")).showClustersStatus(context),
  history: async (context) => (await lists()).showClustersHistory(context),
  "list-members": async (context) => (await lists()).listClustersMembers(context),
  facts: async (context) => (await lists()).showClustersFacts(context),
  schedule: async (context) => (await lists()).listClustersSchedules(context),
  run: send,
  check: send,
  copy: send,
  reboot: send,
  patch: send,
  fetch: async (...args) => (await import("./fetch.ts")).fetchFromClusters(...args),
  silence: async (context) => (await import("./silences.ts")).silenceClusters(context),
  apply: async (...args) => (await import("./apply.ts")).applyToClusters(...args),
  plan: deploy,
  deploy,
};

/** Runs the command on all of `context.clusters`, with its planner if it has one. Returns the exit code. */
export function runOnClusters(
  context: CommandContext,
  planner: ChangePlanner | undefined,
): Promise<number> {
  return CODE[context.settings.command]!(readingOnce(context), planner!);
}
