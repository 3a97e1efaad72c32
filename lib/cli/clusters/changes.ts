/**
 * The order of a change on several clusters. It is first rehearsed on all, so that a usage error or a
 * role that is too low on one sends nothing to any. Then it goes to all at once, or, if it has stages, to
 * one after the other.
 * @module
 */
import { type Caller, roleRefusal } from "../../access/caller.ts";
import { denial } from "../../api/authorization.ts";
import type { RequestSource } from "../../api/client.ts";
import type { Request } from "../../api/protocol.ts";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { pause } from "../../runtime/on_abort.ts";
import {
  type ClusterPart,
  describeGap,
  listClusters,
  sharedLines,
} from "../../status/clusters/cluster_part.ts";
import type { Verdict } from "../../status/verdict.ts";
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
import { identifyClusters, type Identity, readCaller } from "./identity.ts";

/** The requests that a rehearsal sends. It ends at the first other one, except for uploads. */
const QUESTIONS: ReadonlySet<Request["type"]> = new Set(
  ["members", "schedules", "status", "entry", "compare_hidden"] as const,
);

/** A rehearsal has come to its first change. The message, if any, says why the daemon would refuse it. */
class Rehearsed extends Error {}

/** A change on several clusters. */
export interface ClustersChange<T> {
  readonly sites: readonly Site[];
  readonly dispatch: Dispatch;
  /** Makes the change on one cluster. */
  readonly change: (site: Site) => Promise<ClusterPart<T>>;
  /** The clusters that an earlier question has not reached. */
  readonly unreached?: readonly ClusterPart<unknown>[];
  /** Compares the target with a cluster that is back by its turn. Raises what `attempt` makes a gap. */
  readonly selectLate?: (site: Site) => Promise<Site>;
  /** Present if the change has stages. */
  readonly stages?: {
    /** The time between two clusters. */
    readonly delayMs: number;
    /** Whether the change has failed on a cluster, so that no further one starts. */
    readonly hasFailed: (report: T) => boolean;
  } | undefined;
}

/** Makes the change. Raises `UsageError` before anything is sent, and `Interrupted`. */
export async function changeClusters<T extends { readonly verdict: Verdict }>(
  context: CommandContext,
  options: ClustersChange<T>,
): Promise<ClusterPart<T>[]> {
  const { sites, dispatch, change, stages, unreached = [] } = options;
  const findLost = (site: Site) => unreached.find(({ cluster }) => cluster === site.cluster);
  const identities = await identifyClusters(
    sites.map((site) => findLost(site) ? { cluster: site.cluster } : site),
  );
  const rehearsals = await allClusters(sites.map(async (site, index) => {
    const { report, ...part } = identities[index]!;
    if (report === undefined) return { ...findLost(site) ?? part, lines: [] };
    return await rehearse(site, dispatch, report);
  }));
  printShared(context, rehearsals.filter(({ gap, lines }) => !gap || lines.length > 0));
  requireNoRefusal(rehearsals);
  const ready = sites.map((site, index) => withoutRepeats(site, rehearsals[index]!.lines));
  const parts: ClusterPart<T>[] = [];
  if (stages === undefined) {
    return await allClusters(ready.map(async (site, index) => {
      const { cluster, gap } = rehearsals[index]!;
      return parts[index] = gap ? { cluster, gap } : await change(site);
    })).catch((error) => {
      throw error instanceof Interrupted ? namingOthers(error, parts.filter(Boolean), []) : error;
    });
  }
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
        const isLate = rehearsals[index]!.gap !== undefined;
        const others = sites.filter((_, other) => other < index || !rehearsals[other]!.gap);
        parts.push(await (isLate ? changeLate(site, others, options) : change(site)));
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error;
        throw namingOthers(error, parts, sites.slice(index + 1).filter(({ context }) => context));
      }
      const { gap, report } = parts.at(-1)!;
      if (gap ? gap.state !== "not_selected" : stages.hasFailed(report!)) failed = cluster;
    }
  }
  return parts;
}

/** Changes a cluster that was not reached at first, if it is back and is none of the `others`. */
async function changeLate<T>(
  site: Site,
  others: readonly Site[],
  { change, selectLate }: ClustersChange<T>,
): Promise<ClusterPart<T>> {
  const { cluster } = site;
  const { report: own, gap } = await attempt(site, async () => {
    const { gap } = (await identifyClusters([...others, site])).at(-1)!;
    // Without its identity, it may be a cluster that has had the change.
    if (gap !== undefined) throw new UnreachableError(gap.reason!);
    return await selectLate?.(site) ?? site;
  });
  if (own?.context !== undefined) return await change(own);
  return { cluster, gap: gap ?? { state: "not_selected" } };
}

/** Why the daemon would refuse a change. One that is signed on its way is judged by its command. */
function findDenial(caller: Caller, request: RequestSource, command: string): string | undefined {
  return typeof request === "function"
    ? roleRefusal(caller, command === "check" ? "check" : "admin")
    : denial(caller, request, () => ({}));
}

/** Runs the command up to its first change, and keeps its messages. */
async function rehearse(
  site: Site,
  dispatch: Dispatch,
  identity: Identity,
): Promise<ClusterPart<unknown> & { readonly lines: readonly string[] }> {
  let text = "";
  const part = await attempt(site, async (context) => {
    const caller = await readCaller(identity);
    const client: Requester = {
      async *request(request, options) {
        const type = typeof request === "function" ? "check" : request.type;
        if (QUESTIONS.has(type)) return yield* context.client.request(request, options);
        const denied = findDenial(caller, request, context.settings.command);
        // A large input is stored before the command line is compared with the cluster.
        if (!["put_input", "offer_pieces"].includes(type) || denied) throw new Rehearsed(denied);
        yield type === "put_input" ? { type: "done" } : { type: "lacking_pieces", places: [] };
      },
    };
    const printError = (more: string) => void (text += more);
    await dispatch(deriveContext(context, { client, print() {}, printError, live: false }))
      .catch((error) => {
        if (error instanceof Interrupted) throw new Interrupted("interrupted; nothing was sent");
        if (!(error instanceof Rehearsed)) throw error;
        if (error.message) throw new UsageError(`refused: ${error.message}; nothing was sent`);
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

/** The interruption, between the verdicts of the clusters that have ended and those not started. */
function namingOthers(
  { message }: Interrupted,
  ended: readonly ClusterPart<{ readonly verdict: Verdict }>[],
  rest: readonly Site[],
): Interrupted {
  const lines = [
    ...sharedLines(ended.map(({ cluster, gap, report }) => (
      { cluster, lines: [gap ? describeGap(gap) : `done: ${report!.verdict.toUpperCase()}`] }
    ))),
    message,
    rest.length > 0 && `${listClusters(rest)}: not started`,
  ];
  return new Interrupted(lines.filter(Boolean).join("\ngcheck: "));
}
