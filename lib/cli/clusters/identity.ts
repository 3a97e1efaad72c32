/**
 * Detects two cluster files that lead to the same cluster, and finds the permissions of each token.
 * @module
 */
import { type Caller, OWNER, ROLES } from "../../access/caller.ts";
import { formatAddress } from "../../base/address.ts";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import type { ClusterGap, ClusterPart } from "../../status/clusters/cluster_part.ts";
import { isUp } from "../../status/read_model.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf, describeServer, Forbidden, repliesIfKnown } from "../commands/daemon_replies.ts";
import { allClusters, askAll, attempt, type Site } from "./each_cluster.ts";
import { readRefusedCaller } from "../../model/reason_patterns.ts";

/** The newest events of a member that are compared. */
const COMPARED_EVENTS = 20;

/** What a daemon says about its cluster and the client. */
export interface Identity {
  readonly context: CommandContext;
  /** Absent, like `caller`, if the daemon's release does not support the request `identity`. */
  readonly sessions?: ReadonlySet<string>;
  readonly caller?: Caller;
  /**
   * Set if the daemon failed to answer during the comparison, so that its cluster could not be identified.
   */
  gap?: ClusterGap;
}

/** Asks each daemon for its identity. Raises `UsageError` if two are of one cluster. */
export async function identifyClusters(sites: readonly Site[]): Promise<ClusterPart<Identity>[]> {
  const parts = await allClusters(sites.map((site) => attempt(site, readIdentity)));
  const known = parts.flatMap(({ report }) => report ?? []);
  const [members, made] = [cached(readMembers), cached(readMade)];
  const events = cached((identity: Identity) =>
    cached((node: string) => readEvents(identity, node))
  );
  const compare = async (a: Identity, b: Identity) => {
    if (serverOf(a) === serverOf(b)) return true;
    // Two clusters may have the same member names and private addresses, so compare their histories too.
    const [ofA, ofB] = await Promise.all([members(a), members(b)]);
    const node = ofA.keys().find((name) => ofA.get(name) === ofB.get(name));
    if (node === undefined) return false;
    const [first, second, madeInA, madeInB] = await Promise.all(
      [events(a)(node), events(b)(node), made(a), made(b)],
    );
    return madeInA.some((each) => madeInB.includes(each)) || hasNewest(first, second) ||
      hasNewest(second, first);
  };
  const pairs = known.flatMap((b, index) => known.slice(0, index).map((a) => [a, b] as const));
  const areSame = await allClusters(
    pairs.map(async ([a, b]) =>
      a.sessions && b.sessions ? !a.sessions.isDisjointFrom(b.sessions) : await compare(a, b)
    ),
  );
  const twins = pairs[areSame.indexOf(true)];
  if (twins === undefined) {
    return parts.map((part) =>
      part.report?.gap ? { cluster: part.cluster, gap: part.report.gap } : part
    );
  }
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

/** The token and its role. An older daemon names them only when it refuses a request. */
export async function readCaller({ context, caller }: Identity): Promise<Caller> {
  try {
    if (caller === undefined) await repliesIfKnown(context, { type: "tokens" });
    return caller ?? OWNER;
  } catch (error) {
    if (!(error instanceof Forbidden)) throw error;
    const { token, role: name } = readRefusedCaller(error.message);
    const role = ROLES.find((each) => each === name);
    if (role === undefined) throw error;
    return { token: token!, role };
  }
}

/** Asks a daemon what it says about its cluster and the client. */
export async function readIdentity(context: CommandContext): Promise<Identity> {
  const [reply] = await repliesIfKnown(context, { type: "identity" }) ?? [];
  if (reply?.type !== "identity") return { context };
  const { sessions, token, role } = reply;
  return { context, sessions: new Set(sessions), caller: { role, ...token && { token } } };
}

function serverOf({ context }: Identity): string {
  return describeServer(context);
}

/** The addresses of the live members, by their sorted names. */
async function readMembers(identity: Identity): Promise<Map<string, string>> {
  const members = await ask(identity, (context) => apiOf(context).members()) ?? [];
  return new Map(
    members.filter((each) => isUp(each) && each.runsGossipcheck)
      .sort((a, b) => a.name < b.name ? -1 : 1)
      .map(({ name, address }) => [name, formatAddress(address)]),
  );
}

async function readEvents(identity: Identity, node: string): Promise<string[]> {
  const query = { sinceMs: 0, nodes: [node] };
  const history = await ask(identity, (context) => apiOf(context).history(query));
  // Compare only what any daemon and any token would report alike: observers and results may differ.
  return (history?.events ?? [])
    .filter((event) => event.type !== "member" || event.seenBy.includes(node))
    .map(({ type, atMs }) => `${type} ${atMs}`);
}

/**
 * The batches and (for an admin) the tokens. They identify a cluster without schedules, which has no
 * events.
 */
async function readMade(identity: Identity): Promise<string[]> {
  const [batches, tokens] = await Promise.all([
    ask(identity, (context) => apiOf(context).ask({ type: "batches" })),
    ask(identity, (context) => apiOf(context).ask({ type: "tokens" })),
  ]);
  return [
    ...batches?.batches.map(({ batchId }) => batchId) ?? [],
    ...tokens?.tokens.map(({ name, createdAtMs }) => `${name} ${createdAtMs}`) ?? [],
  ];
}

/** Resolves with undefined if the daemon does not know the question, refuses it, or is not reached. */
async function ask<T>(
  identity: Identity,
  work: (context: CommandContext) => Promise<T>,
): Promise<T | undefined> {
  const { context } = identity;
  const { report, gap } = await attempt(
    { cluster: context.settings.cluster!, context },
    () =>
      work(context).catch((error) => {
        if (error instanceof UnreachableError && error.reason === "version") return undefined;
        throw error;
      }),
  );
  if (gap?.state === "unreached") identity.gap ??= gap;
  return report;
}

function hasNewest(events: readonly string[], of: readonly string[]): boolean {
  return of.length > 0 && of.slice(-COMPARED_EVENTS).every((event) => events.includes(event));
}

function cached<K, V>(make: (key: K) => V): (key: K) => V {
  const values = new Map<K, V>();
  return (key) => values.get(key) ?? values.set(key, make(key)).get(key)!;
}
