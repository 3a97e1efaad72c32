/**
 * The URLs of the views, in the fragment: `#/grid?target=role%3Dweb`, `#/check/web/nginx`.
 * @module
 */

/** The parameters of a URL. */
export type PageQuery = Readonly<Record<string, string | undefined>>;

/** What a URL shows. */
export interface Route {
  /** The first part of its path; empty for the overview. */
  readonly view: string;
  /** The member, schedule or batch. */
  readonly name?: string | undefined;
  /** A check of that schedule. */
  readonly check?: string | undefined;
  readonly query: PageQuery;
}

/** The route of a fragment. */
export function parseRoute(hash: string): Route {
  const [, view = "", name, check, query] =
    /^#?\/?([^/?]*)\/?([^/?]*)\/?([^?]*)\??(.*)$/.exec(hash) ?? [];
  // Unlike `decodeURIComponent`, it accepts a stray percent sign.
  const decode = (part = "") =>
    new URLSearchParams(`part=${part.replace(/[+&]/g, encodeURIComponent)}`).get("part") ||
    undefined;
  return {
    view,
    name: decode(name),
    check: decode(check),
    query: Object.fromEntries(new URLSearchParams(query)),
  };
}

/** The fragment of a route. */
export function href({ view = "", name, check, query = {} }: Partial<Route>): string {
  const parts = [name, check].map((part) => part ? `/${encodeURIComponent(part)}` : "");
  return withQuery(`#/${view}${parts.join("")}`, query);
}

/** A path with those parameters that are not empty. */
export function withQuery(path: string, query: PageQuery): string {
  const pairs = Object.entries(query).flatMap(([key, value]) => value ? [[key, value]] : []);
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs)}`;
}

/** A link with the time range of the view at `hash`, unless it has its own, or leaves the web UI. */
export function withRange(link: string, hash: string): string {
  if (!link.startsWith("#/") || !hash.includes("since=")) return link;
  const route = parseRoute(link);
  return hrefWith(route, { since: route.query.since ?? parseRoute(hash).query.since });
}

/** The fragment of a route with some of its parameters changed. */
export function hrefWith(route: Route, changes: PageQuery): string {
  return href({ ...route, query: { ...route.query, ...changes } });
}
