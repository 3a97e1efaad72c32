/**
 * `silence` on several clusters. A new silence has the same id on all, so one command removes it.
 * @module
 */
import { newSilenceId } from "../../daemon/api/silence_changes.ts";
import { EXIT_CODE } from "../../base/errors.ts";
import type { ClusterPart } from "../../model/views/clusters/cluster_part.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import type { ContextOf } from "../commands/context.ts";
import type { ChangePlanner } from "../commands/planned_change.ts";
import {
  findSilence,
  listSilences,
  planRemoval,
  planSilence,
  silencesOutput,
} from "../commands/watch/silence.ts";
import { printOutput } from "../output.ts";
import { listSites } from "./each_cluster.ts";
import { askDistinct } from "./identity.ts";
import {
  changeWithOutputs,
  indentBelow,
  passingParts,
  printClusters,
  printWithVerdict,
} from "./outputs.ts";
import { selectSites } from "./selection.ts";

/** Runs the subcommand. Returns the exit code. */
export async function silenceClusters(context: ContextOf<"silence">): Promise<number> {
  const { argument: step, secondArgument: start = "" } = context.settings;
  const sites = listSites(context);
  if (step === "add") {
    const id = newSilenceId(context.random);
    const selection = await selectSites(context, sites, { dividesPatterns: true });
    const planner: ChangePlanner = (own) => planSilence(own, id);
    const parts = await changeWithOutputs(context, { ...selection, planner }, indentBelow);
    return printWithVerdict(context, parts);
  }
  const lists = await askDistinct(sites, listSilences);
  const all = lists.flatMap(({ cluster, report = [] }) =>
    report.map((each) => ({ ...each, cluster }))
  );
  if (step === "list") {
    const parts = passingParts(lists, (silences) => silencesOutput(context, silences));
    return printClusters(context, parts, silencesOutput(context, all).text);
  }
  const unreached = lists.filter(({ gap }) => gap !== undefined);
  // The silence may be in a cluster that is not reached.
  const isUnknown = unreached.length > 0 && !all.some(({ id }) => id.startsWith(start));
  const planner = removalPlanner(lists, isUnknown ? undefined : findSilence(all, start).id);
  const parts = await changeWithOutputs(context, { sites, unreached, planner }, indentBelow);
  return printWithVerdict(context, parts);
}

function removalPlanner(
  lists: readonly ClusterPart<SilenceInfo[]>[],
  id: string | undefined,
): ChangePlanner {
  return (own) => {
    const silence = lists.find(({ cluster }) => cluster === own.settings.cluster)
      ?.report?.find((each) => each.id === id);
    if (silence !== undefined) return planRemoval(own, silence);
    const send = () => {
      printOutput(own, { text: () => "no such silence\n", document: {}, lines: [] });
      return Promise.resolve(EXIT_CODE.ok);
    };
    return Promise.resolve({ isUnchanged: true, send });
  };
}
