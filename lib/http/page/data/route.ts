/**
 * The URLs of the views, in the fragment: `#/grid?target=role%3Dweb`, `#/members/web-1`.
 * @module
 */

/** The parameters of a URL. */
export type Query = Readonly<Record<string, string | undefined>>;

/** What a URL shows. */
export interface Route {
  /** The first part of its path; empty for the overview. */
  readonly view: string;
  /** The member, schedule or batch. */
  readonly name?: string | undefined;
  readonly query: Query;
}

/** The route of a fragment. */
export function parseRoute(hash: string): Route {
  const [, view = "", name = "", query] = /^#?\/?([^/?]*)\/?([^?]*)\??(.*)$/.exec(hash) ?? [];
  return {
    view,
    // Unlike `decodeURIComponent`, it accepts a stray percent sign.
    name: new URLSearchParams(`name=${name}`).get("name") || undefined,
    query: Object.fromEntries(new URLSearchParams(query)),
  };
}

/** The fragment of a route. */
export function href({ view, name, query = {} }: Partial<Route>): string {
  return withQuery(`#/${view ?? ""}${name ? `/${encodeURIComponent(name)}` : ""}`, query);
}

/** A path with those parameters that are not empty. */
export function withQuery(path: string, query: Query): string {
  const pairs = Object.entries(query).flatMap(([key, value]) => value ? [[key, value]] : []);
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs)}`;
}

/** The fragment of a route with some of its parameters changed. */
export function hrefWith(route: Route, changes: Query): string {
  return href({ ...route, query: { ...route.query, ...changes } });
}
