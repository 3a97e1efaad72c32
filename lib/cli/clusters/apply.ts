/**
 * `apply` on several clusters.
 * @module
 */
import { clusterVerdict, countClusters, worstVerdict } from "../../status/clusters/cluster_part.ts";
import { verdictCell } from "../../status/text/summary.ts";
import { paint } from "../../status/text/table.ts";
import { invalidChecks } from "../commands/check_file.ts";
import type { CommandContext } from "../commands/context.ts";
import { readFleet, readSource } from "../commands/watch/apply.ts";
import { changeClusters } from "./changes.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { type Dispatch, listSites } from "./each_cluster.ts";
import { collectOutput, printOutputs } from "./outputs.ts";

/** Applies the file to each cluster. Returns the exit status. */
export async function applyToClusters(
  context: CommandContext,
  dispatch: Dispatch,
): Promise<number> {
  const { argument = "", dryRun } = context.settings;
  const shown = new Set<string>();
  const printError = (text: string) => {
    if (!shown.has(text)) context.printError(text);
    shown.add(text);
  };
  const once = deriveContext(context, { printError });
  const wanted = await readFleet(once, argument, await readSource(context, argument));
  if (wanted === undefined) return invalidChecks(context);
  const rollouts = dryRun ? [] : wanted.flatMap((each) => each.context.settings.rollout ?? []);
  const isStaged = rollouts.length > 0;
  const parts = await changeClusters(once, {
    sites: listSites(context),
    dispatch,
    change: (site) => collectOutput(site, dispatch, { isLive: isStaged }),
    stages: isStaged
      ? {
        delayMs: Math.max(...rollouts.map(({ delayMs }) => delayMs ?? 0)),
        // A member that is down gets the change when it returns, and stops no stage either.
        hasFailed: ({ verdict }) => verdict === "fail",
      }
      : undefined,
  });
  const indented = (clusters: string, text: string) =>
    `${clusters}:\n${text.replace(/^(?=.)/gm, "  ")}`;
  const exitStatus = printOutputs(context, parts, indented);
  if (context.settings.output !== "text") return exitStatus;
  const verdict = worstVerdict(
    parts.map(({ gap, report }) => clusterVerdict(gap, report?.verdict)),
  );
  const { text, style } = verdictCell({ verdict });
  context.print(`${paint(text, { style, color: context.color })}  ${countClusters(parts)}\n`);
  return exitStatus;
}
