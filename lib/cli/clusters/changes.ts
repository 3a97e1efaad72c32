/**
 * The order of a change on several clusters. It is first rehearsed on all, so that a usage error on one
 * sends nothing to any. Then it goes to all at once, or, if it has stages, to one after the other.
 * @module
 */
import type { Request } from "../../api/protocol.ts";
import { pause } from "../../runtime/on_abort.ts";
import { type ClusterPart, listClusters } from "../../status/clusters/cluster_part.ts";
import type { CommandContext, Requester } from "../commands/context.ts";
import { Interrupted } from "../commands/interrupted.ts";
import { deriveContext } from "../commands/derived_context.ts";
import {
  allClusters,
  attempt,
  type Dispatch,
  printShared,
  requireNoRefusal,
  type Site,
} from "./each_cluster.ts";

/** The requests that a rehearsal sends. It ends at the first other one. */
const QUESTIONS: ReadonlySet<Request["type"]> = new Set(
  ["members", "schedules", "status", "entry", "compare_hidden"] as const,
);

/** A rehearsal has come to its first change. */
class Rehearsed extends Error {}

/** A change on several clusters. */
export interface ClustersChange<T> {
  readonly sites: readonly Site[];
  readonly dispatch: Dispatch;
  /** Makes the change on one cluster. */
  readonly change: (site: Site) => Promise<ClusterPart<T>>;
  /** The clusters that an earlier question has not reached. */
  readonly unreached?: readonly ClusterPart<unknown>[];
  /** Present if the change has stages. */
  readonly stages?: {
    /** The time between two clusters. */
    readonly delayMs: number;
    /** Whether the change has failed on a cluster, so that no further one starts. */
    readonly hasFailed: (report: T) => boolean;
  } | undefined;
}

/** Makes the change. Raises `UsageError` before anything is sent, and `Interrupted`. */
export async function changeClusters<T>(
  context: CommandContext,
  { sites, dispatch, change, stages, unreached = [] }: ClustersChange<T>,
): Promise<ClusterPart<T>[]> {
  const rehearsals = await allClusters(sites.map(async (site) => {
    const lost = unreached.find(({ cluster }) => cluster === site.cluster);
    return lost ? { ...lost, lines: [] } : await rehearse(site, dispatch);
  }));
  printShared(context, rehearsals.filter(({ gap, lines }) => !gap || lines.length > 0));
  requireNoRefusal(rehearsals);
  const ready = sites.map((site, index) => withoutRepeats(site, rehearsals[index]!.lines));
  if (stages === undefined) {
    return await allClusters(ready.map((site, index) => {
      const { cluster, gap } = rehearsals[index]!;
      return gap ? Promise.resolve({ cluster, gap }) : change(site);
    }));
  }
  const parts: ClusterPart<T>[] = [];
  let failed: string | undefined;
  for (const [index, site] of ready.entries()) {
    const { cluster } = site;
    if (site.context === undefined) parts.push({ cluster, gap: { state: "not_selected" } });
    else if (failed !== undefined) {
      const reason = `the roll-out stopped at ${failed}`;
      parts.push({ cluster, gap: { state: "not_started", reason } });
    } else {
      try {
        if (stages.delayMs > 0 && parts.some(({ gap }) => gap === undefined)) {
          await pause(stages.delayMs, context.timers, context.interrupted);
          if (context.interrupted.aborted) throw new Interrupted(`interrupted before ${cluster}`);
        }
        // A cluster that was not reached at first may be back by its turn.
        parts.push(await change(site));
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error;
        const done = parts.filter(({ gap }) => gap === undefined);
        throw namingOthers(error, done, sites.slice(index + 1).filter(({ context }) => context));
      }
      const { gap, report } = parts.at(-1)!;
      if (gap ? gap.state !== "not_selected" : stages.hasFailed(report!)) failed = cluster;
    }
  }
  return parts;
}

/** Runs the command up to its first change, and keeps its messages. */
async function rehearse(
  site: Site,
  dispatch: Dispatch,
): Promise<ClusterPart<unknown> & { readonly lines: readonly string[] }> {
  let text = "";
  const part = await attempt(site, async (context) => {
    const client: Requester = {
      async *request(request, options) {
        if (typeof request === "function" || !QUESTIONS.has(request.type)) throw new Rehearsed();
        yield* context.client.request(request, options);
      },
    };
    const printError = (more: string) => void (text += more);
    await dispatch(deriveContext(context, { client, print() {}, printError, live: false }))
      .catch((error) => {
        if (error instanceof Interrupted) throw new Interrupted("interrupted; nothing was sent");
        if (!(error instanceof Rehearsed)) throw error;
      });
  });
  return { ...part, lines: text.split("\n").filter(Boolean) };
}

/** A cluster that does not print the messages of its rehearsal again. */
function withoutRepeats(site: Site, shown: readonly string[]): Site {
  const { context } = site;
  if (context === undefined) return site;
  const printError = (text: string) => {
    if (!shown.includes(text.trimEnd())) context.printError(text);
  };
  return { ...site, context: deriveContext(context, { printError }) };
}

function namingOthers(
  { message }: Interrupted,
  done: readonly Site[],
  rest: readonly Site[],
): Interrupted {
  const lines = [
    done.length > 0 && `${listClusters(done)}: done`,
    message,
    rest.length > 0 && `${listClusters(rest)}: not started`,
  ];
  return new Interrupted(lines.filter(Boolean).join("\ngcheck: "));
}
