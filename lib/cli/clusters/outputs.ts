/**
 * Joins the outputs that are no reports, such as those of `apply` and `-no-wait`.
 * @module
 */
import { EXIT_STATUS } from "../../base/errors.ts";
import { type ClusterPart, gapLines, listClusters } from "../../status/clusters/cluster_part.ts";
import {
  type ClusterJson,
  clustersLines,
  clustersRecord,
} from "../../status/clusters/cluster_records.ts";
import type { CommandContext } from "../commands/context.ts";
import { type Output, printOutput } from "../output.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { attempt, type Dispatch, type Site } from "./each_cluster.ts";

/** What a command has put out on one cluster. */
export interface ClusterOutput extends ClusterJson {
  /** The text that is not printed yet. */
  readonly text: string;
}

/** Runs the command on a cluster, and keeps its output. With `isLive`, it prints the text as it comes. */
export async function collectOutput(
  site: Site,
  dispatch: Dispatch,
  { isLive = false }: { readonly isLive?: boolean } = {},
): Promise<ClusterPart<ClusterOutput>> {
  let text = "";
  let last: Output | undefined;
  const part = await attempt(site, async (context): Promise<ClusterOutput> => {
    const print = isLive ? context.print : (more: string) => void (text += more);
    const output = (output: Output) => {
      last = output;
      if (context.settings.output === "text") print(output.text(context));
    };
    const collector = { results() {}, report() {}, output };
    const status = await dispatch(deriveContext(context, { print, collector }));
    return {
      verdict: status === EXIT_STATUS.ok
        ? "pass"
        : status === EXIT_STATUS.unanswered
        ? "incomplete"
        : "fail",
      text,
      document: last?.document ?? {},
      lines: last?.lines as readonly object[] | undefined,
    };
  });
  if (part.report !== undefined || text === "") return part;
  // What was changed before the daemon was lost must still be shown.
  return { ...part, report: { verdict: "incomplete", text, document: {}, lines: [] } };
}

/** Prints the outputs of all clusters, equal texts once as `layOut` says. Returns the exit status. */
export function printOutputs(
  context: CommandContext,
  parts: readonly ClusterPart<ClusterOutput>[],
  layOut: (clusters: string, text: string) => string,
): number {
  const byText = Map.groupBy(parts, ({ report }) => report?.text ?? "");
  const text = Array.from(byText, ([text, same]) => text && layOut(listClusters(same), text));
  return printClusters(context, parts, () => text.join(""));
}

/**
 * Prints the text on all clusters and then their gaps, or their records. Returns the exit status.
 * `lines` replaces those of the clusters in `-output jsonl`.
 */
export function printClusters(
  context: CommandContext,
  parts: readonly ClusterPart<ClusterJson>[],
  text: Output["text"],
  lines: readonly object[] = clustersLines(parts),
): number {
  const document = clustersRecord(parts);
  const gaps = gapLines(parts).map((line) => `${line}\n`).join("");
  printOutput(context, { text: (options) => text(options) + gaps, document, lines });
  return document.exit_status;
}
