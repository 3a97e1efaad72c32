/**
 * The grid of members by checks.
 * @module
 */
import type { StatusRecord } from "../../../status/fleet_records.ts";
import { Fragment, h, useMemo, type VNode } from "../../../std/preact.ts";
import { useStatus } from "../data/resource.ts";
import type { Route } from "../data/route.ts";
import { columnsOf } from "../model/cells.ts";
import { compareTones, memberTone } from "../model/tones.ts";
import { compareNames } from "../model/words.ts";
import { CellGrid } from "../parts/cell_grid.tsx";
import { Choice, Filter } from "../parts/controls.tsx";
import { Empty, Heading, Loaded } from "../parts/layout.tsx";
import { FirstSchedule } from "./schedules.tsx";

const ORDERS = [["", "problems first"], ["name", "by name"]] as const;

/** The view `#/grid`. */
export function GridView({ route }: { route: Route }): VNode {
  const resource = useStatus(route.query);
  const { schedule = "", order = "" } = route.query;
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
        {(status) => <Grid status={status} schedule={schedule} byName={order === "name"} />}
      </Loaded>
    </>
  );
}

function Grid(
  { status, schedule, byName }: { status: StatusRecord; schedule: string; byName: boolean },
): VNode {
  const columns = useMemo(
    () => columnsOf(status.schedules.filter(({ name }) => schedule === "" || name === schedule)),
    [status, schedule],
  );
  const members = useMemo(
    () =>
      status.nodes.filter(({ schedules }) => schedule === "" || schedules.includes(schedule))
        .map((member) => ({ member, tone: byName ? "pass" : memberTone(member) }))
        .sort((a, b) => compareTones(a.tone, b.tone) || compareNames(a.member.node, b.member.node))
        .map(({ member }) => member),
    [status, schedule, byName],
  );
  if (status.schedules.length === 0) return <FirstSchedule />;
  if (members.length === 0 || columns.length === 0) return <Empty>No member is selected.</Empty>;
  return <CellGrid members={members} columns={columns} />;
}
