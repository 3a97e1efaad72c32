/**
 * Divides the target of a change among several clusters.
 * @module
 */
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { isPattern, matchesPattern } from "../../model/node_patterns.ts";
import { isTargeted, unknownName } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { unjoinedLines } from "../../model/views/text/batch_status.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { refuseOrWarnOfTarget } from "../safety_checks.ts";
import type { ClustersChange } from "./changes.ts";
import { askAll, requireKnownMembers, reviewInClusters, type Site } from "./each_cluster.ts";

/** The members of a cluster, and whether the target selects one of them. */
interface Selection {
  readonly members: MemberInfo[];
  readonly isSelected: boolean;
}

/**
 * Restricts `-nodes` for each cluster to that cluster's own members, and skips the clusters in which the
 * target selects no member. With `dividesPatterns`, a cluster also does not get a pattern that matches
 * only in other clusters. Raises `UsageError` if the target selects no member at all, or is probably
 * mistyped.
 */
export async function selectSites(
  context: CommandContext,
  all: readonly Site[],
  { dividesPatterns = false }: { readonly dividesPatterns?: boolean } = {},
): Promise<Pick<ClustersChange<unknown>, "sites" | "unreached" | "selectLate">> {
  const { where, nodes } = context.settings.target;
  if ((where ?? nodes) === undefined) return { sites: all };
  const parts = await askAll(all, readSelection);
  const members = parts.map((part) => ({ ...part, report: part.report?.members }));
  const unreached = parts.filter(({ gap }) => gap?.state === "unreached");
  const selectsAny = parts.some(({ report }) => report?.isSelected);
  const checkTarget = (checksConditions: boolean) => {
    requireKnownMembers(context, members);
    if (checksConditions) refuseOrWarnOfTarget(context, reviewInClusters(context, members));
  };
  // A target that selects no member so far may be meant for a cluster that is unreachable.
  checkTarget(selectsAny || unreached.length === 0);
  if (unreached.length === 0 && !selectsAny) {
    throw new UsageError("the target names no member of any cluster; list-members shows them all");
  }
  const everyone = members.flatMap(({ report = [] }) => report);
  return {
    sites: all.map((site, index) =>
      withSelection(site, parts[index]!.report, dividesPatterns ? everyone : [])
    ),
    unreached,
    async selectLate(site) {
      const { cluster } = site;
      const selection = await readSelection(site.context!);
      const index = members.findIndex((each) => each.cluster === cluster);
      members[index] = { cluster, report: selection.members };
      checkTarget(selection.isSelected && !selectsAny);
      return withSelection(site, selection, []);
    },
  };
}

/**
 * Raises `UnreachableError` if the daemon has not joined its cluster, and so may not know the targeted
 * members.
 */
async function readSelection(context: CommandContext): Promise<Selection> {
  const api = apiOf(context);
  const { target } = context.settings;
  const members = await api.members();
  const isSelected = members.some((each) => each.runsGossipcheck && isTargeted(each, target));
  // A daemon that knows a second member has joined.
  if (!isSelected || (members.length === 1 && unknownName(target, members) !== undefined)) {
    const [unjoined] = unjoinedLines((await api.status(target)).unjoinedPeers);
    if (unjoined !== undefined) throw new UnreachableError(unjoined);
  }
  return { members, isSelected };
}

/**
 * The site with `-nodes` reduced to its own members, if those are known. A pattern is kept, except if it
 * matches members in `everyone` but none in this cluster.
 */
function withSelection(
  site: Site,
  selection: Selection | undefined,
  everyone: readonly MemberInfo[],
): Site {
  const { cluster, context } = site;
  if (selection?.isSelected === false) return { cluster };
  if (selection === undefined || context?.settings.target.nodes === undefined) return site;
  const { settings } = context;
  const known = new Set(selection.members.map(({ name }) => name));
  const matches = (pattern: string, members: readonly MemberInfo[]) =>
    members.some(({ name }) => matchesPattern(pattern, name));
  const nodes = settings.target.nodes!.filter((name) =>
    isPattern(name) ? !matches(name, everyone) || matches(name, selection.members) : known.has(name)
  );
  const target = { ...settings.target, nodes };
  return { cluster, context: deriveContext(context, { settings: { ...settings, target } }) };
}

/** A site whose `-nodes` has only the patterns, and the names of these members. */
export function withOwnNames(site: Site, members: MemberInfo[]): Site {
  return withSelection(site, { members, isSelected: true }, []);
}
