/**
 * `apply`, `plan` and `deploy` on several clusters.
 * @module
 */
import type { ContextOf } from "../commands/context.ts";
import { isStaged } from "../commands/schedules/apply.ts";
import { listFleet, readSource } from "../commands/schedules/fleet_reader.ts";
import type { ChangePlanner } from "../commands/planned_change.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { listSites } from "./each_cluster.ts";
import { changeWithOutputs, indentBelow, printWithVerdict } from "./outputs.ts";

/** Applies the file to each cluster. Returns the exit code. */
export async function applyToClusters(
  context: ContextOf<"apply">,
  planner: ChangePlanner,
): Promise<number> {
  const { argument = "" } = context.settings;
  const shown = new Set<string>();
  const printError = (text: string) => {
    if (!shown.has(text)) context.printError(text);
    shown.add(text);
  };
  const once = deriveContext(context, { printError });
  const listing = await listFleet(once, argument, await readSource(context, argument));
  const parts = await changeWithOutputs(once, {
    sites: listSites(context),
    planner,
    // Only a failure stops the later clusters. A member that is down just gets the change when it returns.
    stopsAt: isStaged(context, listing) ? ({ verdict }) => verdict === "fail" : undefined,
  }, indentBelow);
  return printWithVerdict(context, parts);
}

/** Plans the file on all clusters at once, or deploys it to one after the other. Returns the exit code. */
export async function deployToClusters(
  context: ContextOf<"plan" | "deploy">,
  planner: ChangePlanner,
): Promise<number> {
  const isInTurn = context.settings.command === "deploy";
  const parts = await changeWithOutputs(context, {
    sites: listSites(context),
    planner,
    stopsAt: isInTurn ? ({ verdict }) => verdict === "fail" : undefined,
  }, indentBelow);
  return printWithVerdict(context, parts);
}
