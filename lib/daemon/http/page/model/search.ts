/**
 * The filter box: how its input is interpreted, and what a plain search matches.
 * @module
 */
import { isPattern, matchesPattern, parseNodePatterns } from "../../../../model/node_patterns.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { PageQuery } from "../data/route.ts";

/**
 * Converts the filter's input to parameters: conditions as in `-target`, member names as in `-nodes`, or a
 * search string.
 */
export function filterQuery(
  text: string,
  members: readonly { readonly node: string }[],
): PageQuery {
  const isNames = /[*?,[]/.test(text) && namesMember(text, members);
  const name = /[=<>~]/.test(text) ? "target" : isNames ? "nodes" : "text";
  return { target: undefined, nodes: undefined, text: undefined, [name]: text };
}

function namesMember(text: string, members: readonly { readonly node: string }[]): boolean {
  try {
    return parseNodePatterns(text).some((each) =>
      members.some(({ node }) => matchesPattern(each, node))
    );
  } catch {
    return false;
  }
}

/** Something on a member, or a check. */
interface Findable {
  readonly node?: string;
  readonly schedule?: string;
  readonly check?: string;
  readonly title?: string;
  readonly reason?: string;
  readonly ran_on?: string;
}

/**
 * Whether a search string occurs in an item's names, title or reason. The search ignores case, and supports
 * `*` and `?`. An empty string matches everything.
 */
export function finds(text: string | undefined, item: Findable): boolean {
  if (!text) return true;
  const { node, schedule = "", check = "", title, reason, ran_on } = item;
  const sought = text.toLowerCase();
  return [node, ran_on, `${schedule}/${check}`, title, reason].some((part = "") =>
    isPattern(sought)
      ? matchesPattern(`*${sought}*`, part.toLowerCase())
      : part.toLowerCase().includes(sought)
  );
}

/** The members whose name, or one of whose problems, matches a search string. */
export function foundMembers(
  text: string | undefined,
  members: readonly MemberStatusRecord[],
): MemberStatusRecord[] {
  return members.filter((member) =>
    finds(text, member) || member.results.some((result) => finds(text, result))
  );
}
