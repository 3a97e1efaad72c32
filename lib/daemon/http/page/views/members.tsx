/**
 * All members: as tiles that are grouped by a tag, or as a table.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { SilenceRecord } from "../../../../model/views/silence_model.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useStatus } from "../data/status.tsx";
import type { Route } from "../data/route.ts";
import { selectStatus } from "../model/selection.ts";
import { isInMaintenance } from "../model/silences.ts";
import { compareNaturally, groupsOf } from "../model/words.ts";
import { Choice, Filter } from "../parts/controls.tsx";
import { ExportHosts, HostTable } from "../parts/host_table.tsx";
import { Card, Empty, Heading, Loaded, Some } from "../parts/layout.tsx";
import { Counts } from "../parts/marks.tsx";
import { memberTile, Tiles } from "../parts/tiles.tsx";

/** The value of the parameter `by` for no grouping; no tag has this name. */
const NO_TAG = "=";
const LABELS = { skipped: "without a schedule" };
const FORMS = [["", "tiles"], ["table", "a table"]] as const;

/** The view `#/members`. */
export function MembersView({ route }: { route: Route }): VNode {
  const resource = useStatus(route.query);
  const keys = (resource.data?.nodes ?? []).flatMap(({ tags }) => Object.keys(tags));
  const tags = groupsOf(keys, (key) => [key]).map(([key]) => key);
  const by = route.query.by ?? (tags.includes("role") ? "role" : tags[0] ?? NO_TAG);
  const options = [...new Set([...tags, by, NO_TAG])]
    .map((tag) => [tag, tag === NO_TAG ? "nothing" : tag] as const);
  const { nodes: members = [], silences = [] } =
    (resource.data && selectStatus(resource.data, { text: route.query.text })) ?? {};
  const isTable = route.query.as === "table";
  return (
    <>
      <Heading title="Members">
        <Choice
          route={route}
          name="as"
          label="Show as"
          value={isTable ? "table" : ""}
          options={FORMS}
        />
        {!isTable && (
          <Choice route={route} name="by" label="Group by" value={by} options={options} />
        )}
        <ExportHosts route={route} members={members} silences={silences} />
        <Filter route={route} />
      </Heading>
      <Loaded resource={resource}>
        {() => {
          if (members.length === 0) return <Empty>No member is selected.</Empty>;
          return isTable
            ? <HostTable route={route} members={members} silences={silences} />
            : <Groups members={members} silences={silences} by={by} />;
        }}
      </Loaded>
    </>
  );
}

function Groups(
  { members, silences, by }: {
    members: readonly MemberStatusRecord[];
    silences: readonly SilenceRecord[];
    by: string;
  },
): VNode {
  const sorted = members.toSorted((a, b) => compareNaturally(a.node, b.node));
  const byValue = Map.groupBy(sorted, ({ tags }) => Object.hasOwn(tags, by) ? tags[by] : undefined);
  // `sort` puts undefined last.
  const values = [...byValue.keys()].sort((a, b) => compareNaturally(a!, b!));
  return (
    <Some of={values} first={100}>
      {(value) => {
        const tiles = byValue.get(value)!.map(memberTile).map((tile) =>
          isInMaintenance(silences, tile.name)
            ? { ...tile, label: `${tile.label}, in maintenance` }
            : tile
        );
        const title = value === undefined ? by === NO_TAG ? "All members" : `Without ${by}` : (
          <>
            <span class="muted">{by}=</span>
            {value}
          </>
        );
        const counts = (
          <Counts tones={tiles.map(({ tone }) => tone)} labels={LABELS} unit="member" />
        );
        return (
          <Card key={`${value}`} title={title} aside={counts}>
            <Tiles tiles={tiles} total={members.length} />
          </Card>
        );
      }}
    </Some>
  );
}
