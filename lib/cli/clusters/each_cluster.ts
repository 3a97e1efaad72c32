/**
 * Runs a command on each of several clusters. Each cluster gets its own context, with its own client and
 * with its name before each message. In that context, the command works as it does on a single cluster.
 *
 * Invariants:
 * - Only the client knows of several clusters. No daemon is told about another cluster.
 * - A cluster without a result appears in the output as a "gap" with its reason, and is never just
 *   omitted.
 * - A change is planned on all reachable clusters before it is sent to any (`changes.ts`).
 * - Two cluster files that lead to the same cluster are an error, so no change is made twice
 *   (`identity.ts`).
 * - Each input, such as stdin or a check file, is read once and shared by all clusters.
 * @module
 */
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { withoutTokens } from "../../base/secret_paths.ts";
import type { LoadOptions } from "../../checks/language/files/load.ts";
import { isPattern } from "../../model/node_patterns.ts";
import {
  type ClusterPart,
  listClusters,
  qualifyName,
  sharedLines,
} from "../../model/views/clusters/cluster_part.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf, Forbidden } from "../commands/daemon_replies.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { completeHints } from "../hints.ts";
import { Interrupted } from "../commands/interrupted.ts";
import { requireKnownNames } from "../commands/members/list_members.ts";
import { reviewTarget, type TargetReview } from "../../model/views/target_review.ts";

/** One of several clusters. */
export interface Site {
  readonly cluster: string;
  /** Absent if the target selects none of its members. */
  readonly context?: CommandContext;
}

/** A context that reads each input once, since stdin or a FIFO cannot be read for each cluster. */
export function readingOnce(context: CommandContext): CommandContext {
  const once = <A extends unknown[], R>(read: (...args: A) => R) => {
    const results = new Map<string, R>();
    return (...args: A): R => {
      const key = JSON.stringify(args, (_, value) => value instanceof Map ? [...value] : value);
      if (!results.has(key)) results.set(key, read(...args));
      return results.get(key)!;
    };
  };
  const load = once(async (options: LoadOptions) => {
    // What the loader reports to its caller is repeated for each cluster.
    const calls: ((to: LoadOptions) => void)[] = [];
    const checks = await context.loadChecks({
      ...options,
      onVariables: (each) => void calls.push((to) => to.onVariables?.(each)),
      ...options.onMistake &&
        { onMistake: (each) => void calls.push((to) => to.onMistake?.(each)) },
      ...options.sharedVariables && {
        sharedVariables: {
          add: (names, used) => void calls.push((to) => to.sharedVariables?.add(names, used)),
        },
      },
    });
    return { checks, calls };
  });
  return deriveContext(context, {
    async loadChecks(options) {
      const { checks, calls } = await load(options);
      for (const call of calls) call(options);
      return checks;
    },
    readInput: once(context.readInput),
    readSecret: once(context.readSecret),
    checkFile: { ...context.checkFile, read: once((path) => context.checkFile.read(path)) },
  });
}

/** The clusters of a context. In `-nodes`, `eu/web-1` is a member of the cluster `eu` alone. */
export function listSites(context: CommandContext): Site[] {
  const { clusters = [], print, printError } = context;
  const names = clusters.map(({ settings }) => settings.cluster!);
  return clusters.map(({ settings, client, agent, findServer }) => {
    const cluster = settings.cluster!;
    const nodes = settings.target.nodes?.flatMap((name) => {
      const owner = names.find((each) => name.startsWith(qualifyName(each, "")));
      return owner === undefined ? name : owner === cluster ? name.slice(owner.length + 1) : [];
    });
    if (nodes?.length === 0) return { cluster };
    const own = deriveContext(context, {
      settings: { ...settings, target: { ...settings.target, ...nodes && { nodes } } },
      client,
      agent,
      findServer,
      clusters: undefined,
      collector: { results() {}, report() {}, output() {} },
      print: (text) => print(text.replace(/^(?=.)/gm, `${cluster}: `)),
      completeHints: context.terminal ? (text) => completeHints(settings, text) : undefined,
      printError: (text) => printError(withClusterName(cluster, text)),
    });
    return { cluster, context: own };
  });
}

/** A message to stderr with the name of its cluster. A progress line stays as it is. */
function withClusterName(cluster: string, text: string): string {
  return text.startsWith("\r") ? text : text.replace(/^(gcheck: )?(?=.)/gm, `$1${cluster}: `);
}

/**
 * Runs `work` on one cluster. An `UnreachableError` or a `UsageError` is returned as the cluster's `gap`,
 * the reason why it has no report. Raises `Interrupted`, with the name of the cluster in its message.
 */
export async function attempt<T>(
  { cluster, context }: Site,
  work: (context: CommandContext) => Promise<T>,
): Promise<ClusterPart<T>> {
  if (context === undefined) return { cluster, gap: { state: "not_selected" } };
  try {
    return { cluster, report: await work(context) };
  } catch (error) {
    if (error instanceof Interrupted && error.message !== "") {
      throw new Interrupted(`${cluster}: ${error.message}`);
    }
    if (!(error instanceof UnreachableError || error instanceof UsageError)) throw error;
    const state = error instanceof UsageError || error instanceof Forbidden
      ? "refused"
      : "unreached";
    const reason = withoutTokens(error instanceof UnreachableError ? error.problem : error.message);
    return { cluster, gap: { state, reason } };
  }
}

/**
 * Like `Promise.all`, but lets all work settle, so that after Control-C each cluster says what still runs.
 */
export async function allClusters<T>(work: readonly Promise<T>[]): Promise<T[]> {
  const ends = await Promise.allSettled(work);
  const errors = ends.flatMap((end) => end.status === "rejected" ? [end.reason] : []);
  if (errors.length === 0) return await Promise.all(work);
  throw errors.find((error) => !(error instanceof Interrupted)) ??
    new Interrupted(errors.map(({ message }) => message).filter(Boolean).join("\ngcheck: "));
}

/** Queries all clusters at once. Raises `UsageError` if every queried cluster has refused. */
export async function askAll<T>(
  sites: readonly Site[],
  work: (context: CommandContext) => Promise<T>,
): Promise<ClusterPart<T>[]> {
  const parts = await allClusters(sites.map((site) => attempt(site, work)));
  if (parts.every(({ gap }) => gap?.state === "refused" || gap?.state === "not_selected")) {
    requireNoRefusal(parts);
  }
  return parts;
}

/** Raises `UsageError` if a cluster has refused the command. If only some refused, the error names them. */
export function requireNoRefusal(parts: readonly ClusterPart<unknown>[]): void {
  const refused = parts.filter(({ gap }) => gap?.state === "refused");
  if (refused.length === 0) return;
  const reason = refused[0]!.gap!.reason!;
  const same = refused.filter(({ gap }) => gap!.reason === reason);
  throw new UsageError(same.length === parts.length ? reason : `${listClusters(same)}: ${reason}`);
}

/** Prints each distinct message of the clusters to stderr. A message that all clusters have gets no names. */
export function printShared(
  { printError }: CommandContext,
  all: readonly { readonly cluster: string; readonly lines: readonly string[] }[],
): void {
  const common = new Set(
    all[0]?.lines.filter((line) => all.every(({ lines }) => lines.includes(line))),
  );
  const own = all.map(({ cluster, lines }) => ({
    cluster,
    lines: lines.filter((line) => !common.has(line)).map((line) => line.replace(/^gcheck: /, "")),
  }));
  for (const line of [...common, ...sharedLines(own).map((line) => `gcheck: ${line}`)]) {
    printError(`${printable(line)}\n`);
  }
}

/** The members of all clusters. */
export function askMembers(sites: readonly Site[]): Promise<ClusterPart<MemberInfo[]>[]> {
  return askAll(sites, (context) => apiOf(context).members());
}

/** Reviews the conditions of the target, based on the members of all clusters that have answered. */
export function reviewInClusters(
  { settings: { target: { where } } }: CommandContext,
  parts: readonly ClusterPart<MemberInfo[]>[],
): Pick<TargetReview, "refusal" | "warnings"> {
  const members = parts.flatMap(({ report }) => report ?? []);
  if (members.length === 0) return { refusal: undefined, warnings: [] };
  const { mistake, refusal, warnings } = reviewTarget({ where }, members);
  const unreached = parts.filter(({ gap }) => gap?.state === "unreached");
  if (unreached.length === 0) return { refusal, warnings };
  // A value that no member has is probably meant for the missing clusters.
  const note = (message: string) => `${message} (without ${listClusters(unreached)}: not reached)`;
  return { refusal: refusal && note(refusal), warnings: mistake ? [note(mistake)] : [] };
}

/** Whether `-nodes` has a name without wildcards. */
export function namesMembers({ settings }: CommandContext): boolean {
  return settings.target.nodes?.some((name) => !isPattern(name)) ?? false;
}

/**
 * Raises `UsageError` for a name in `-nodes` that no cluster has. A name is not checked if it could belong
 * to a cluster that has not answered.
 */
export function requireKnownMembers(
  context: CommandContext,
  parts: readonly ClusterPart<readonly Pick<MemberInfo, "name">[]>[],
): void {
  if (!namesMembers(context)) return;
  const isOf = (name: string, cluster: string) => name.startsWith(qualifyName(cluster, ""));
  const unanswered = parts.filter(({ gap }) => gap && gap.state !== "not_selected");
  const nodes = context.settings.target.nodes!.filter((name) => {
    const owner = parts.find(({ cluster }) => isOf(name, cluster));
    return owner ? !unanswered.includes(owner) : unanswered.length === 0;
  });
  const members = parts.flatMap(({ cluster, report = [] }) =>
    report.flatMap(({ name }) => [{ name }, { name: qualifyName(cluster, name) }])
  );
  requireKnownNames({ nodes }, members as MemberInfo[]);
}
