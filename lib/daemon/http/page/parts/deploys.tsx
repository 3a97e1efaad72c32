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
import { describeProgress, findDeployEnd, listDeployed, nameStage } from "../model/deploys.ts";
import { counted } from "../model/words.ts";
import { Card } from "./layout.tsx";
import { Badge, Mark, Shares } from "./marks.tsx";
import { Tiles } from "./tiles.tsx";
import {
  findRunningStage,
  hasDeploymentEnded,
  labelDeployedSchedule,
  labelDeployment,
  selectNoteworthy,
} from "../../../../model/views/deployment_story.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
  DeploymentsRecord,
  DeploymentStageRecord,
} from "../../../../model/views/records/deployment_records.ts";
import { useShell } from "../data/shell.ts";
import { DeploymentCard } from "./deployment_summary.tsx";

/** Reading the history queries every member, so it is done at most this often. */
const PAUSE_MS = 30_000;
/** With more stages, only the number of the running one is shown. */
const STAGES_SHOWN_MAX = 12;

/**
 * One card for each deployment that needs attention, or `only` for those of one schedule. Then one for each
 * schedule that is rolled out without a deployment. A card shows the result until the user leaves the view.
 */
export function Deploys(
  { schedules, only }: { schedules: readonly ScheduleRecord[]; only?: string },
): VNode | null {
  const { all, noteworthy } = useDeployments(only);
  const followed = useRef(new Set<string>()).current;
  const rolledOut = useRef(new Set<string>()).current;
  if (all === undefined) return null;
  const staged = schedules.filter(({ staged_nodes }) => staged_nodes);
  const unfinished = noteworthy.filter((record) => !hasDeploymentEnded(record));
  const shown = all.filter((record) =>
    noteworthy.includes(record)
      ? !isPast(record)
      : followed.has(record.id) && record.outcome === "deployed"
  );
  const findOwner = (name: string) => unfinished.find((record) => hasSchedule(record, name));
  for (const { id } of unfinished) followed.add(id);
  for (const { name } of staged) rolledOut.add(name);
  const hasCard = (name: string) =>
    staged.some((each) => each.name === name)
      ? findOwner(name) !== undefined
      : all.some((record) => followed.has(record.id) && hasSchedule(record, name));
  return (
    <>
      {shown.map((record) => (
        <DeploymentCard key={record.id} record={record}>
          {unfinished.includes(record) && record.outcome !== "aborted" && (
            <Steps
              record={record}
              staged={staged.filter(({ name }) => findOwner(name) === record)}
            />
          )}
        </DeploymentCard>
      ))}
      {[...rolledOut].filter((name) => !hasCard(name)).map((name) => {
        const schedule = staged.find((each) => each.name === name);
        if (schedule === undefined) return <Ended key={name} name={name} />;
        return (
          <Card
            key={name}
            title={<Title name={name} />}
            aside={<Badge tone="busy" label="in progress" />}
          >
            <Progress schedule={schedule} />
          </Card>
        );
      })}
    </>
  );
}

/** A card for each failed deployment whose members have recovered. These belong below the current failures. */
export function PastDeploys({ only }: { only?: string }): VNode {
  const shown = useDeployments(only).noteworthy.filter(isPast);
  return <>{shown.map((record) => <DeploymentCard key={record.id} record={record} />)}</>;
}

/** The badge of a schedule of which only some members have the new version. */
export function StagedBadge({ name }: { name: string }): VNode {
  const owner = useDeployments(name).all?.find((record) =>
    !hasDeploymentEnded(record) && hasSchedule(record, name)
  );
  if (owner?.outcome !== "abandoned") return <Badge tone="busy" label="deploying" />;
  const { tone, label } = labelDeployment(owner);
  return <Badge tone={tone} label={`deploy ${label}`} />;
}

/** `all` is undefined while the list loads. */
function useDeployments(
  only: string | undefined,
): { all: readonly DeploymentRecord[] | undefined; noteworthy: DeploymentRecord[] } {
  const all = useResource<DeploymentsRecord>("deployments", ["schedules"]).data?.deployments;
  const noteworthy = selectNoteworthy(all ?? [], useShell().connection.now())
    .filter((record) => only === undefined || hasSchedule(record, only));
  return { all, noteworthy };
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
      Roll-out of <a href={href({ view: "schedules", name })}>{name}</a>
    </>
  );
}

/** The schedules of an unfinished deployment. Those in `staged` have their stages and their members. */
function Steps(
  { record: listed, staged }: { record: DeploymentRecord; staged: readonly ScheduleRecord[] },
): VNode {
  // Only the record of a single deployment has the stages.
  const record = useResource<DeploymentRecord>(`deployments/${listed.id}`, ["schedules"]).data ??
    listed;
  const isInterrupted = listed.outcome === "abandoned" && listed.cause === undefined;
  return (
    <>
      {record.schedules.map((step) => {
        const { schedule: name } = step;
        const schedule = staged.find((each) => each.name === name);
        return (
          <div key={name} class="deploy-step">
            <div class="lines padded">
              <div class="inline">
                <h3>
                  <a href={href({ view: "schedules", name })}>{name}</a>
                </h3>
                <Badge {...labelDeployedSchedule(record, step)} />
              </div>
              <Stages record={record} step={step} />
              {isInterrupted && schedule && (
                <p>
                  To roll it back instead, run <code>gcheck schedule rollback {name}</code>.
                </p>
              )}
            </div>
            {schedule && <Progress schedule={schedule} stage={findRunningStage(record, step)} />}
          </div>
        );
      })}
    </>
  );
}

/** The past, the running and the expected stages of the schedule that is being changed. */
function Stages(
  { record, step }: { record: DeploymentRecord; step: DeploymentScheduleRecord },
): VNode | null {
  if (findRunningStage(record, step) === undefined) return null;
  const { stages = [], next_stages = [] } = step;
  const sizes = [...stages.map(({ count }) => count), ...next_stages];
  if (sizes.length > STAGES_SHOWN_MAX) {
    return <b>Stage {stages.length}, and about {next_stages.length} to come</b>;
  }
  return (
    <ol class="stages" aria-label="Stages">
      {sizes.map((count, index) => {
        const isCurrent = index === stages.length - 1;
        return (
          <li
            key={index}
            class={isCurrent ? "busy" : index < stages.length ? "ended" : "ahead"}
            aria-current={isCurrent ? "step" : undefined}
          >
            {index < stages.length && <Mark tone={isCurrent ? "busy" : "pass"} />}
            {nameStage(index, count)}: {counted(count, "member")}
          </li>
        );
      })}
    </ol>
  );
}

/** The members of a schedule that is being rolled out. `stage` is the one in progress. */
function Progress(
  { schedule, stage }: { schedule: ScheduleRecord; stage?: DeploymentStageRecord },
): VNode {
  const { where, nodes } = schedule.target;
  const targeted = useStatus({ target: where, nodes: nodes?.join() }).data?.nodes ?? [];
  const members = useStatus({}).data?.nodes ?? [];
  const names = new Set(targeted.map(({ node }) => node));
  const tiles = listDeployed(schedule, members, names, stage?.count);
  return (
    <>
      <div class="lines padded progress">
        <p>{describeProgress(tiles)}</p>
        <Shares tones={tiles.map(({ tone }) => tone)} />
      </div>
      <Tiles tiles={tiles} total={tiles.length} />
    </>
  );
}

function Ended({ name }: { name: string }): VNode {
  const path = withQuery("history", { check: name, timeline: "true", since: "1h" });
  const { events = [] } =
    useResource<HistoryRecord>(path, ["schedules"], { pauseMs: PAUSE_MS }).data ?? {};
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
