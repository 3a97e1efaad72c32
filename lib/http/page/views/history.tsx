/**
 * The history of the fleet.
 * @module
 */
import { Fragment, h, type VNode } from "../../../std/preact.ts";
import { useStatus } from "../data/resource.ts";
import type { Route } from "../data/route.ts";
import { Filter } from "../parts/controls.tsx";
import { Events, Gaps, Range, useHistory } from "../parts/history.tsx";
import { Heading, Loaded } from "../parts/layout.tsx";

/** The view `#/history`. */
export function HistoryView({ route }: { route: Route }): VNode {
  return (
    <>
      <Heading title="History">
        <Range route={route} />
        <Filter route={route} />
      </Heading>
      {route.query.target ? <OfTarget route={route} /> : <List route={route} />}
    </>
  );
}

/** A history selects members only by their names, so the status finds those of the target. */
function OfTarget({ route }: { route: Route }): VNode {
  return (
    <Loaded resource={useStatus(route.query)}>
      {({ nodes }) => <List route={route} only={new Set(nodes.map(({ node }) => node))} />}
    </Loaded>
  );
}

function List({ route, only }: { route: Route; only?: ReadonlySet<string> }): VNode {
  const isShown = (node: string) => only?.has(node) ?? true;
  return (
    <Loaded resource={useHistory(route, { nodes: route.query.nodes })}>
      {(history) => (
        <>
          <Gaps history={history} only={only} />
          <div class="card">
            <Events events={history.events.filter(({ node }) => isShown(node))} first={100} />
          </div>
        </>
      )}
    </Loaded>
  );
}
