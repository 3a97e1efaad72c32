/**
 * The cards with which a running `gcheck deploy` can be followed.
 * @module
 */
import type { HistoryRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { Fragment, h, useRef, type VNode } from "../../../../base/npm/preact.ts";
import { useResource } from "../data/resource.ts";
import { href, withQuery } from "../data/route.ts";
import { useStatus } from "../data/status.tsx";
import { findDeployEnd, listDeployed } from "../model/deploys.ts";
import { counted, numberText } from "../model/words.ts";
import { Card } from "./layout.tsx";
import { Badge, Shares } from "./marks.tsx";
import { Tiles } from "./tiles.tsx";
import { labelDeployment, selectNoteworthy } from "../../../../model/views/deployment_story.ts";
import type {
  DeploymentRecord,
  DeploymentsRecord,
} from "../../../../model/views/records/deployment_records.ts";
import { useShell } from "../data/shell.ts";
import { DeploymentCard } from "./deployment_summary.tsx";

/** Reading the history queries every member, so it is done at most this often. */
const PAUSE_MS = 30_000;

/**
 * A card for each deployment that needs attention, or `only` for those of one schedule. Then a card for each schedule
 * that is being rolled out, which shows the result until the user leaves the view.
 */
export function Deploys(
  { schedules, only }: { schedules: readonly ScheduleRecord[]; only?: string },
): VNode {
  const shown = useNoteworthy(only);
  const seen = useRef(new Set<string>()).current;
  const running = new Map(
    schedules.flatMap((each) => each.staged_nodes ? [[each.name, each]] : []),
  );
  for (const name of running.keys()) seen.add(name);
  return (
    <>
      {shown.filter((record) => !isPast(record)).map((record) => (
        <DeploymentCard key={record.id} record={record} />
      ))}
      {Array.from(seen, (name) => {
        const schedule = running.get(name);
        const record = shown.find((each) => hasSchedule(each, name));
        if (schedule) return <Running key={name} schedule={schedule} record={record} />;
        return !record && <Ended key={name} name={name} />;
      })}
    </>
  );
}

/** A card for each failed deployment whose members have recovered. These belong below the current failures. */
export function PastDeploys({ only }: { only?: string }): VNode {
  const shown = useNoteworthy(only).filter(isPast);
  return <>{shown.map((record) => <DeploymentCard key={record.id} record={record} />)}</>;
}

function useNoteworthy(only: string | undefined): DeploymentRecord[] {
  const { deployments = [] } = useResource<DeploymentsRecord>("deployments", ["schedules"]).data ??
    {};
  return selectNoteworthy(deployments, useShell().connection.now())
    .filter((record) => only === undefined || hasSchedule(record, only));
}

function isPast({ ending, rollback }: DeploymentRecord): boolean {
  return !rollback && (ending === "recovered" || ending === "changes_stay");
}

function hasSchedule({ schedules }: DeploymentRecord, name: string): boolean {
  return schedules.some(({ schedule }) => schedule === name);
}

function Title({ name }: { name: string }): VNode {
  return (
    <>
      Deploy of <a href={href({ view: "schedules", name })}>{name}</a>
    </>
  );
}

function Running(
  { schedule, record }: { schedule: ScheduleRecord; record: DeploymentRecord | undefined },
): VNode {
  const state = record?.outcome === "abandoned"
    ? labelDeployment(record)
    : { tone: "busy", label: "in progress" } as const;
  const { where, nodes } = schedule.target;
  const targeted = useStatus({ target: where, nodes: nodes?.join() }).data?.nodes ?? [];
  const members = useStatus({}).data?.nodes ?? [];
  const tiles = listDeployed(schedule, members, new Set(targeted.map(({ node }) => node)));
  const reached = tiles.filter(({ name }) => schedule.staged_nodes!.includes(name)).length;
  return (
    <Card title={<Title name={schedule.name} />} aside={<Badge {...state} />}>
      <div class="lines padded progress">
        <p>
          The new version is on {numberText(reached)} of {counted(tiles.length, "member")}.{" "}
          <span class="muted">
            If the deploy was interrupted, run it again, or run{" "}
            <code>gcheck schedule rollback {schedule.name}</code>.
          </span>
        </p>
        <Shares
          tones={tiles.map(({ tone }) => tone)}
        />
      </div>
      <Tiles tiles={tiles} total={tiles.length} />
    </Card>
  );
}

function Ended({ name }: { name: string }): VNode {
  const path = withQuery("history", { check: name, timeline: "true", since: "1h" });
  const { events = [] } = useResource<HistoryRecord>(path, ["schedules"], PAUSE_MS).data ?? {};
  const end = findDeployEnd(name, events) ?? { tone: "unknown", label: "ended" };
  return (
    <Card title={<Title name={name} />} aside={<Badge {...end} />}>
      <p class="padded">
        <a href={href({ view: "changes", query: { check: name, since: "1h" } })}>See its changes</a>
        {" · "}
        <a href={href({ view: "history", query: { check: name, since: "1h" } })}>
          See all its events
        </a>
      </p>
    </Card>
  );
}
