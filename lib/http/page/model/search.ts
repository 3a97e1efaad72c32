/**
 * The filter: what a typed text means, and what a plain text finds.
 * @module
 */
import { isPattern, matchesPattern, parseNodePatterns } from "../../../model/node_patterns.ts";
import type { MemberStatusRecord } from "../../../status/records/fleet_records.ts";
import type { PageQuery } from "../data/route.ts";

/** The parameters for a filter: conditions as in `-target`, names of `members` as in `-nodes`, or a text. */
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
 * Whether a text, which may have `*` and `?`, is in a name, the title or the reason, in either case. No
 * text finds everything.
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

/** The members that a text finds by their names, or by one of their problems. */
export function foundMembers(
  text: string | undefined,
  members: readonly MemberStatusRecord[],
): MemberStatusRecord[] {
  return members.filter((member) =>
    finds(text, member) || member.results.some((result) => finds(text, result))
  );
}
