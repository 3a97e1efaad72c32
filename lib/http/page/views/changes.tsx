/**
 * What has changed in the fleet.
 * @module
 */
import { Fragment, h, type VNode } from "../../../std/preact.ts";
import type { Route } from "../data/route.ts";
import { useStatus } from "../data/status.tsx";
import { Changes } from "../parts/changes.tsx";
import { Filter } from "../parts/controls.tsx";
import { Range, Selection } from "../parts/history.tsx";
import { Heading, Loaded } from "../parts/layout.tsx";

/** The view `#/changes`. */
export function ChangesView({ route }: { route: Route }): VNode {
  const { target, nodes, check, text, until } = route.query;
  return (
    <>
      <Heading title="What has changed" kind={(until || check) && <Selection route={route} />}>
        <Range route={route} />
        <Filter route={route} />
      </Heading>
      <Loaded resource={useStatus({ target })}>
        {(status) => {
          const names = new Set(status.nodes.map(({ node }) => node));
          // Only the daemon knows the members that have run a batch.
          const query = names.has(text ?? "") ? { nodes: text, check } : { nodes, check, text };
          return (
            <div class="card">
              <Changes route={route} query={query} only={target ? names : undefined} first={50} />
            </div>
          );
        }}
      </Loaded>
    </>
  );
}
