/**
 * What has changed in the fleet.
 * @module
 */
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import type { Route } from "../data/route.ts";
import { useStatus } from "../data/status.tsx";
import { listSelected } from "../model/search.ts";
import { Changes } from "../parts/changes.tsx";
import { Choice, Filter } from "../parts/controls.tsx";
import { Range, Selection } from "../parts/history.tsx";
import { Empty, Heading, Loaded } from "../parts/layout.tsx";

const KINDS = [["", "changes"], ["commands", "changes and commands"]] as const;

/** The view `#/changes`. */
export function ChangesView({ route }: { route: Route }): VNode {
  const { target, nodes, check, text, until, show = "" } = route.query;
  return (
    <>
      <Heading title="Changes" kind={(until || check) && <Selection route={route} />}>
        <Choice route={route} name="show" label="Show" value={show} options={KINDS} />
        <Range route={route} />
        <Filter route={route} />
      </Heading>
      <Loaded resource={useStatus({ target })}>
        {(status) => {
          const names = new Set(status.nodes.map(({ node }) => node));
          // Pass a member name to the daemon as `nodes`, because only the daemon knows which members ran a
          // batch.
          const selected = nodes ?? listSelected(target ? names : undefined);
          const query = names.has(text ?? "")
            ? { nodes: text, check }
            : { nodes: selected, check, text };
          if (names.size === 0) return <Empty>No member is selected.</Empty>;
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
