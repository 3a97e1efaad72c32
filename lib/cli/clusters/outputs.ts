/**
 * Joins the outputs of several clusters that are not check reports, such as those of `apply` and
 * `-no-wait`.
 * @module
 */
import { EXIT_CODE } from "../../base/errors.ts";
import {
  type ClusterPart,
  countClusters,
  gapLines,
  listClusters,
} from "../../model/views/clusters/cluster_part.ts";
import {
  type ClusterJson,
  clustersLines,
  clustersRecord,
} from "../../model/views/clusters/cluster_records.ts";
import { verdictCell } from "../../model/views/text/summary.ts";
import { paint } from "../../model/views/text/table.ts";
import type { CommandContext } from "../commands/context.ts";
import { type Output, printOutput } from "../output.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { Interrupted } from "../commands/interrupted.ts";
import { RedrawnLines } from "../redrawn_lines.ts";
import { changeClusters, type ChangeCollector, type ClustersChange } from "./changes.ts";

/** The output of a command on one cluster. */
export interface ClusterOutput extends ClusterJson {
  /** The text that is not printed yet. */
  readonly text: string;
}

/** Puts the names of some clusters before their text. */
export type LayOut = (clusters: string, text: string) => string;

/** The text below the names, and indented. */
export function indentBelow(clusters: string, text: string): string {
  return `${clusters}:\n${text.replace(/^(?=.)/gm, "  ")}`;
}

/**
 * Makes a change, and collects the output of each cluster. A change in stages prints its text as it is
 * produced. After Control-C, the text that was collected so far is printed.
 */
export async function changeWithOutputs(
  context: CommandContext,
  change: Omit<ClustersChange<ClusterOutput>, "collect">,
  layOut: LayOut,
): Promise<ClusterPart<ClusterOutput>[]> {
  const isInTurn = change.stopsAt !== undefined;
  const texts = new Map(change.sites.map(({ cluster }) => [cluster, ""]));
  const transfers = new Map<string, () => string>();
  const progress = new RedrawnLines({
    live: context.live,
    timers: context.timers,
    columns: context.columns,
    write: context.printError,
    lines: () => Array.from(transfers, ([cluster, describe]) => `${cluster}: ${describe()}`),
  });
  function collect(own: CommandContext): ChangeCollector<ClusterOutput> {
    const cluster = own.settings.cluster!;
    let last: Output | undefined;
    const print = isInTurn
      ? own.print
      : (more: string) => void texts.set(cluster, texts.get(cluster) + more);
    const collector = {
      results() {},
      report() {},
      output(output: Output) {
        last = output;
        if (own.settings.output === "text") print(output.text(own));
      },
      progress(describe: () => string) {
        if (transfers.set(cluster, describe).size === 1) progress.start();
      },
    };
    return {
      context: deriveContext(own, { print, collector, live: own.live && isInTurn }),
      finish: (sent) => outputPart(sent, texts.get(cluster)!, last),
    };
  }
  try {
    return await changeClusters(context, { ...change, collect }).finally(() => progress.stop());
  } catch (error) {
    if (error instanceof Interrupted) {
      context.print(joinTexts(Array.from(texts, ([cluster, text]) => ({ cluster, text })), layOut));
    }
    throw error;
  }
}

function outputPart(
  { report: status, ...part }: ClusterPart<number>,
  text: string,
  last: Output | undefined,
): ClusterPart<ClusterOutput> {
  if (status === undefined) {
    // What was changed before the daemon was lost must still be shown.
    if (text === "") return part;
    return { ...part, report: { verdict: "incomplete", text, document: {}, lines: [] } };
  }
  const verdict = status === EXIT_CODE.ok
    ? "pass"
    : status === EXIT_CODE.unanswered
    ? "incomplete"
    : "fail";
  const lines = last?.lines as readonly object[] | undefined;
  return { ...part, report: { verdict, text, document: last?.document ?? {}, lines } };
}

/** Joins the texts of the clusters. Clusters with the same text share one copy. */
export function joinTexts(
  all: readonly { readonly cluster: string; readonly text: string }[],
  layOut: LayOut,
): string {
  const byText = Map.groupBy(all, ({ text }) => text);
  return Array.from(byText, ([text, same]) => text && layOut(listClusters(same), text)).join("");
}

/** Prints the outputs below their clusters, and for text a line with the verdict. Returns the exit code. */
export function printWithVerdict(
  context: CommandContext,
  parts: readonly ClusterPart<ClusterOutput>[],
): number {
  const exitCode = printOutputs(context, parts, indentBelow);
  if (context.settings.output !== "text") return exitCode;
  const { text, style } = verdictCell(clustersRecord(parts));
  context.print(`${paint(text, { style, color: context.color })}  ${countClusters(parts)}\n`);
  return exitCode;
}

/** Prints the outputs of all clusters, equal texts once as `layOut` says. Returns the exit code. */
export function printOutputs(
  context: CommandContext,
  parts: readonly ClusterPart<ClusterOutput>[],
  layOut: LayOut,
): number {
  const texts = parts.map(({ cluster, report }) => ({ cluster, text: report?.text ?? "" }));
  return printClusters(context, parts, () => joinTexts(texts, layOut));
}

/** Converts each cluster's answer to a read-only request into its JSON output, with the verdict `pass`. */
export function passingParts<T>(
  parts: readonly ClusterPart<T>[],
  makeOutput: (answer: T) => Output,
): ClusterPart<ClusterJson>[] {
  return parts.map(({ report, ...part }) => {
    if (report === undefined) return part;
    const { document, lines } = makeOutput(report);
    return { ...part, report: { verdict: "pass", document, lines } as ClusterJson };
  });
}

/**
 * Prints the joined text, followed by the clusters that have no result, or else the JSON records. With
 * `-output jsonl`, it prints `lines`. Returns the exit code.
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
