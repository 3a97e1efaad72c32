/**
 * Coordinates a change on several clusters. The change is first planned on all of them, so that nothing is
 * sent if any cluster has a usage error or a token with too few permissions. It is then sent to all
 * clusters at once or, if it has stages, to one cluster after another.
 * @module
 */
import { roleRefusal } from "../../operations/security/tokens/caller.ts";
import { denial } from "../../daemon/api/authorization.ts";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { pause } from "../../base/platform/on_abort.ts";
import {
  type ClusterPart,
  describeGap,
  listClusters,
  sharedLines,
} from "../../model/views/clusters/cluster_part.ts";
import type { Verdict } from "../../model/views/verdict.ts";
import type { CommandContext } from "../commands/context.ts";
import { ifInterrupted, Interrupted } from "../commands/interrupted.ts";
import { deriveContext } from "../commands/derived_context.ts";
import type { ChangePlanner, PlannedChange } from "../commands/planned_change.ts";
import { allClusters, attempt, printShared, requireNoRefusal, type Site } from "./each_cluster.ts";
import { identifyClusters, type Identity } from "./identity.ts";

/** Collects the output of a change on one cluster. */
export interface ChangeCollector<T> {
  /** The context in which the change is planned and sent. */
  readonly context: CommandContext;
  /** Builds the cluster's result from the exit code of the change, or from the reason why there is none. */
  finish(sent: ClusterPart<number>): ClusterPart<T>;
}

/** A change on several clusters. */
export interface ClustersChange<T> {
  readonly sites: readonly Site[];
  readonly planner: ChangePlanner;
  /** Called for each plan, with the context of its cluster. */
  readonly collect: (context: CommandContext) => ChangeCollector<T>;
  /** The clusters that were unreachable for an earlier request of this command. */
  readonly unreached?: readonly ClusterPart<unknown>[];
  /**
   * Resolves the target on a cluster that was unreachable at first, but is back when its turn comes. May
   * raise the errors that `attempt` catches.
   */
  readonly selectLate?: (site: Site) => Promise<Site>;
  /**
   * Present if the change has stages. Says whether it has failed on a cluster, which stops the later
   * clusters.
   */
  readonly stopsAt?: ((report: T) => boolean) | undefined;
}

/** The plan for one cluster. */
interface SitePlan<T> extends Omit<PlannedChange, "send"> {
  send(): Promise<ClusterPart<T>>;
}

/** What the first planning has found on a cluster. */
interface FirstPlan<T> extends ClusterPart<SitePlan<T>> {
  /** Its messages. A later plan does not print them again. */
  readonly lines: readonly string[];
}

/** Makes the change. Raises `UsageError` before anything is sent, and `Interrupted`. */
export async function changeClusters<T extends { readonly verdict: Verdict }>(
  context: CommandContext,
  change: ClustersChange<T>,
): Promise<ClusterPart<T>[]> {
  const plans = await ifInterrupted(planAll(change), "interrupted; nothing was sent");
  printShared(context, plans.filter(({ gap, lines }) => !gap || lines.length > 0));
  requireNoRefusal(plans);
  if (change.stopsAt !== undefined) return await sendInTurn(context, change, plans);
  const parts: ClusterPart<T>[] = [];
  return await allClusters(plans.map(async ({ cluster, gap, report }, index) => {
    parts[index] = report ? await report.send() : { cluster, gap };
    return parts[index];
  })).catch((error) => {
    throw error instanceof Interrupted ? namingOthers(error, parts.filter(Boolean), []) : error;
  });
}

async function planAll<T>(change: ClustersChange<T>): Promise<FirstPlan<T>[]> {
  const { sites, unreached = [] } = change;
  const findLost = (site: Site) => unreached.find(({ cluster }) => cluster === site.cluster);
  const identities = await identifyClusters(
    sites.map((site) => findLost(site) ? { cluster: site.cluster } : site),
  );
  return await allClusters(sites.map(async (site, index): Promise<FirstPlan<T>> => {
    const { cluster, report: identity, gap } = identities[index]!;
    if (identity === undefined) return { cluster, gap: findLost(site)?.gap ?? gap, lines: [] };
    let text = "";
    let printError = (more: string): void => {
      text += more;
    };
    const part = await attempt(site, async (context) => {
      const own = deriveContext(context, { printError: (more) => printError(more) });
      const plan = await planSite(cluster, own, change);
      requireRole(identity, plan.needs);
      printError = context.printError;
      return plan;
    });
    return { ...part, lines: text.split("\n").filter(Boolean) };
  }));
}

async function planSite<T>(
  cluster: string,
  given: CommandContext,
  { collect, planner }: ClustersChange<T>,
): Promise<SitePlan<T>> {
  const { context, finish } = collect(given);
  const plan = await planner(context);
  return { ...plan, send: async () => finish(await attempt({ cluster, context }, plan.send)) };
}

/** Raises `UsageError` if the token's permissions do not allow the change. */
function requireRole({ caller }: Identity, needs: PlannedChange["needs"]): void {
  if (needs === undefined) return;
  const denied = typeof needs === "object" && "type" in needs
    ? denial(caller, needs, () => ({}))
    : roleRefusal(caller, needs);
  if (denied !== undefined) throw new UsageError(`refused: ${denied}; nothing was sent`);
}

async function sendInTurn<T extends { readonly verdict: Verdict }>(
  context: CommandContext,
  change: ClustersChange<T>,
  plans: readonly FirstPlan<T>[],
): Promise<ClusterPart<T>[]> {
  const { sites, stopsAt } = change;
  const parts: ClusterPart<T>[] = [];
  let failed: string | undefined;
  /** The plan of the last cluster that was changed. */
  let last: SitePlan<T> | undefined;
  for (const [index, site] of sites.entries()) {
    const { cluster } = site;
    if (site.context === undefined) parts.push({ cluster, gap: { state: "not_selected" } });
    else if (failed !== undefined) {
      const reason = `the roll-out stopped at ${failed}`;
      parts.push({ cluster, gap: { state: "not_started", reason } });
    } else {
      try {
        const { report: plan, gap } = await ifInterrupted(
          planAtTurn(context, change, { plans, index, last }),
          `interrupted before ${cluster}`,
        );
        parts.push(plan ? await plan.send() : { cluster, gap });
        if (plan && !plan.isUnchanged) last = plan;
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error;
        throw namingOthers(error, parts, sites.slice(index + 1).filter(({ context }) => context));
      }
      const { gap, report } = parts.at(-1)!;
      if (gap ? gap.state !== "not_selected" : stopsAt!(report!)) failed = cluster;
    }
  }
  return parts;
}

/**
 * The plan to send when a cluster's turn has come. If an earlier cluster was changed (`last`), hours may
 * have passed, so the plan is made again. Before that, the stage delay of `last` is awaited, except if
 * there is nothing to change on this cluster.
 */
async function planAtTurn<T>(
  context: CommandContext,
  change: ClustersChange<T>,
  { plans, index, last }: {
    readonly plans: readonly FirstPlan<T>[];
    readonly index: number;
    readonly last: SitePlan<T> | undefined;
  },
): Promise<ClusterPart<SitePlan<T>>> {
  const first = plans[index]!;
  if (first.report && last === undefined) return first;
  if (first.report?.isUnchanged) {
    const again = await planAgain(change, plans, index);
    if (again.report?.isUnchanged !== false) return again;
  }
  if (last?.stageDelayMs) {
    await pause(last.stageDelayMs, context.timers, context.interrupted);
    if (context.interrupted.aborted) throw new Interrupted();
  }
  return await planAgain(change, plans, index);
}

async function planAgain<T>(
  change: ClustersChange<T>,
  plans: readonly FirstPlan<T>[],
  index: number,
): Promise<ClusterPart<SitePlan<T>>> {
  const { sites, selectLate } = change;
  const site = sites[index]!;
  const { cluster, gap, lines } = plans[index]!;
  const part = await attempt(site, async () => {
    let selected = site;
    // A cluster that was not reached at first may be back.
    if (gap !== undefined) {
      const others = sites.filter((_, other) => other < index || !plans[other]!.gap);
      const lost = (await identifyClusters([...others, site])).at(-1)!.gap;
      // If it cannot be identified, it may be the same cluster as one that has already been changed.
      if (lost !== undefined) throw new UnreachableError(lost.reason!);
      selected = await selectLate?.(site) ?? site;
    }
    return selected.context &&
      await planSite(cluster, withoutRepeats(selected.context, lines), change);
  });
  const { report } = part;
  return report ? { cluster, report } : { cluster, gap: part.gap ?? { state: "not_selected" } };
}

/** A context that does not print these messages again. */
function withoutRepeats(context: CommandContext, shown: readonly string[]): CommandContext {
  const printError = (text: string) => {
    if (!shown.includes(text.trimEnd())) context.printError(text);
  };
  return deriveContext(context, { printError });
}

/**
 * Extends the message of an interruption with the clusters that are done, and those that were not started.
 */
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
