/**
 * The filter box: how its input is interpreted, and what a plain search matches.
 * @module
 */
import { isPattern, matchesPattern, parseNodePatterns } from "../../../../model/node_patterns.ts";
import type {
  HistoryEventRecord,
  MemberStatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { PageQuery } from "../data/route.ts";
import { eventLabel } from "./events.ts";

/**
 * Converts the filter's input to parameters: conditions as in `-target`, member names as in `-nodes`, or a
 * search string. A string in double quotes is always searched for, and so is a part of a current reason.
 */
export function filterQuery(text: string, members: readonly MemberStatusRecord[]): PageQuery {
  const none = { target: undefined, nodes: undefined, text: undefined };
  const quoted = /^"([^"]+)"$/.exec(text)?.[1];
  if (quoted !== undefined) return { ...none, text: quoted };
  if (/[=<>~]/.test(text)) return { ...none, [isReason(text, members) ? "text" : "target"]: text };
  return { ...none, [namesMember(text, members) ? "nodes" : "text"]: text };
}

/** A URL names at most this many members. */
const LISTED_MEMBERS_MAX = 100;

/**
 * The parameter `nodes` for the members of a target, since only the daemon knows whom an edit or a batch has
 * affected. Undefined if they are too many.
 */
export function listSelected(names: ReadonlySet<string> | undefined): string | undefined {
  return names && names.size <= LISTED_MEMBERS_MAX ? [...names].join(",") : undefined;
}

/** The parameters with which the daemon selects the same members as a filter; undefined if there are none such. */
export function queryMembers(
  { target, nodes }: PageQuery,
  { all, selected }: Record<"all" | "selected", readonly MemberStatusRecord[]>,
): PageQuery | undefined {
  if (selected.length === all.length) return { target, nodes };
  const listed = listSelected(new Set(selected.map(({ node }) => node)));
  return listed ? { nodes: listed } : undefined;
}

/** The input of the filter for the parameters of a URL. */
export function formatFilter({ target, nodes, text = "" }: PageQuery): string {
  return target ?? nodes ?? (/^[^"]*[=<>~][^"]*$/.test(text) ? `"${text}"` : text);
}

function isReason(text: string, members: readonly MemberStatusRecord[]): boolean {
  const key = /[\w.-]*/.exec(text)![0];
  return !members.some(({ tags }) => Object.hasOwn(tags, key)) &&
    members.some(({ results }) => results.some(({ reason }) => reason?.includes(text)));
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

/** Whether a search string occurs in an event, in its label, or in the name of its author. */
export function findsEvent(text: string | undefined, event: HistoryEventRecord): boolean {
  const { author, signer, file } = event;
  return finds(text, event) ||
    [eventLabel(event).label, author?.token, author?.user, author?.comment, signer, file]
      .some((title) => title !== undefined && finds(text, { title }));
}
