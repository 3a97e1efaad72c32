/**
 * The grid of members by checks.
 * @module
 */
import type { StatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { Fragment, h, useMemo, type VNode } from "../../../../base/npm/preact.ts";
import { useStatus } from "../data/status.tsx";
import type { Route } from "../data/route.ts";
import { columnsOf } from "../model/cells.ts";
import { selectStatus } from "../model/selection.ts";
import { compareTones, memberTone, succeeded } from "../model/tones.ts";
import { compareNaturally } from "../model/words.ts";
import { CellGrid } from "../parts/cell_grid.tsx";
import { Choice, Filter } from "../parts/controls.tsx";
import { Empty, Heading, Loaded } from "../parts/layout.tsx";
import { FirstSchedule } from "./schedules.tsx";

const ORDERS = [["", "problems first"], ["name", "by name"]] as const;

/** The view `#/grid`. */
export function GridView({ route }: { route: Route }): VNode {
  const resource = useStatus(route.query);
  const { schedule = "", order = "", text = "" } = route.query;
  const names = new Set(["", ...resource.data?.schedules.map(({ name }) => name) ?? [], schedule]);
  const options = Array.from(names, (name) => [name, name || "all"] as const);
  return (
    <>
      <Heading title="Grid">
        <Choice route={route} name="schedule" label="Schedule" value={schedule} options={options} />
        <Choice route={route} name="order" label="Order" value={order} options={ORDERS} />
        <Filter route={route} />
      </Heading>
      <Loaded resource={resource}>
        {(status) => (
          <Grid status={status} schedule={schedule} text={text} byName={order === "name"} />
        )}
      </Loaded>
    </>
  );
}

function Grid(
  { status, schedule, text, byName }: {
    status: StatusRecord;
    schedule: string;
    text: string;
    byName: boolean;
  },
): VNode {
  const { columns, members } = useMemo(() => {
    const { nodes, schedules } = selectStatus(status, { schedule, text });
    const troubled = new Set(
      nodes.flatMap(({ results }) => results.filter((each) => !succeeded(each)))
        .map((each) => each.schedule),
    );
    // Schedules with problems come first, smallest first, so that a large audit does not hide the others.
    const rank = ({ name, checks }: ScheduleRecord) =>
      troubled.has(name) ? checks.length : Number.MAX_SAFE_INTEGER;
    const columns = columnsOf(byName ? schedules : schedules.toSorted((a, b) => rank(a) - rank(b)));
    const members = nodes
      .map((member) => ({ member, tone: byName ? "pass" : memberTone(member) }))
      .sort((a, b) =>
        compareTones(a.tone, b.tone) || compareNaturally(a.member.node, b.member.node)
      )
      .map(({ member }) => member);
    return { columns, members };
  }, [status, schedule, text, byName]);
  if (status.schedules.length === 0) return <FirstSchedule />;
  if (members.length === 0 || columns.length === 0) return <Empty>No member is selected.</Empty>;
  return <CellGrid members={members} columns={columns} />;
}
