/**
 * Detects two cluster files that lead to the same cluster, and finds the permissions of each token.
 * @module
 */
import type { Caller } from "../../operations/security/tokens/caller.ts";
import { UsageError } from "../../base/errors.ts";
import type { ClusterPart } from "../../model/views/clusters/cluster_part.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { allClusters, askAll, attempt, type Site } from "./each_cluster.ts";

/** What a daemon says about its cluster and the client. */
export interface Identity {
  readonly context: CommandContext;
  readonly sessions: ReadonlySet<string>;
  readonly caller: Caller;
}

/** Asks each daemon for its identity. Raises `UsageError` if two are of one cluster. */
export async function identifyClusters(sites: readonly Site[]): Promise<ClusterPart<Identity>[]> {
  const parts = await allClusters(sites.map((site) => attempt(site, readIdentity)));
  const known = parts.flatMap(({ report }) => report ?? []);
  const pairs = known.flatMap((b, index) => known.slice(0, index).map((a) => [a, b] as const));
  const twins = pairs.find(([a, b]) => !a.sessions.isDisjointFrom(b.sessions));
  if (twins === undefined) return parts;
  const [a, b] = twins.map(({ context }) => `${context.settings.cluster}.yaml`);
  throw new UsageError(
    `the cluster files ${a} and ${b} reach the same cluster: select only one of them`,
  );
}

/** Like `askAll`, but also identifies the clusters. Raises `UsageError` if two of them are the same. */
export async function askDistinct<T>(
  sites: readonly Site[],
  work: (context: CommandContext) => Promise<T>,
): Promise<ClusterPart<T>[]> {
  return (await Promise.all([askAll(sites, work), identifyClusters(sites)]))[0];
}

/** Asks a daemon what it says about its cluster and the client. */
export async function readIdentity(context: CommandContext): Promise<Identity> {
  const { sessions, token, role } = await apiOf(context).ask({ type: "identity" });
  return { context, sessions: new Set(sessions), caller: { role, ...token && { token } } };
}
