/**
 * The history of the fleet: failures, repairs, batches, and changes of schedules and silences.
 * @module
 */
import type { HistoryEventRecord } from "../../../../model/views/records/fleet_records.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useStatus } from "../data/status.tsx";
import type { Route } from "../data/route.ts";
import { isChange } from "../model/events.ts";
import { findsEvent, listSelected } from "../model/search.ts";
import { Choice, Filter } from "../parts/controls.tsx";
import { Events, Gaps, Range, Selection, useHistory } from "../parts/history.tsx";
import { Empty, Heading, Loaded } from "../parts/layout.tsx";

const KINDS = [["", "all events"], ["changes", "changes by operators"]] as const;

/** The view `#/history`. */
export function HistoryView({ route }: { route: Route }): VNode {
  const { until, check, show = "" } = route.query;
  const kind = (until || check) && <Selection route={route} />;
  return (
    <>
      <Heading title="History" kind={kind}>
        <Choice route={route} name="show" label="Show" value={show} options={KINDS} />
        <Range route={route} />
        <Filter route={route} />
      </Heading>
      {route.query.target ? <OfTarget route={route} /> : <List route={route} />}
    </>
  );
}

/** The history cannot be filtered by target, so this gets the target's members from the status. */
function OfTarget({ route }: { route: Route }): VNode {
  return (
    <Loaded resource={useStatus(route.query)}>
      {({ nodes }) =>
        nodes.length === 0
          ? <Empty>No member is selected.</Empty>
          : <List route={route} only={new Set(nodes.map(({ node }) => node))} />}
    </Loaded>
  );
}

function List({ route, only }: { route: Route; only?: ReadonlySet<string> }): VNode {
  const { check, show } = route.query;
  const members = useStatus({}).data?.nodes ?? [];
  // A batch's event names only its origin, so let the daemon filter by member.
  const isName = members.some(({ node }) => node === route.query.text);
  const { nodes, text } = isName ? { nodes: route.query.text, text: undefined } : route.query;
  const showsAllEvents = (node: string) => !show && (only?.has(node) ?? true);
  const isShown = (event: HistoryEventRecord) =>
    findsEvent(text, event) && (isChange(event) || showsAllEvents(event.node));
  return (
    <Loaded resource={useHistory(route, { nodes: nodes ?? listSelected(only), check })}>
      {(history) => (
        <>
          <Gaps history={history} query={route.query} only={only} />
          <div class="card">
            <Events events={history.events.filter(isShown)} first={100} />
          </div>
        </>
      )}
    </Loaded>
  );
}
