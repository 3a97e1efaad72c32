/**
 * The list of deployments, and one deployment with its stages and its diff.
 * @module
 */
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
  DeploymentsRecord,
} from "../../../../model/views/records/deployment_records.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useResource } from "../data/resource.ts";
import { href } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import {
  describeReach,
  groupStagedMembers,
  labelDeployedSchedule,
  labelDeployment,
  listAftermath,
} from "../../../../model/views/deployment_story.ts";
import { nameStage } from "../model/deploys.ts";
import { DeploymentSummary, describeDuration } from "../parts/deployment_summary.tsx";
import { Card, Caution, Empty, Fields, Heading, Loaded, Members, Some } from "../parts/layout.tsx";
import { Badge } from "../parts/marks.tsx";
import { Difference } from "../parts/results.tsx";
import { Clock, Elapsed } from "../parts/time.tsx";

/** The view `#/deployments`. */
export function DeploymentsView(): VNode {
  return (
    <>
      <Heading title="Deployments" />
      <Loaded resource={useResource<DeploymentsRecord>("deployments", ["schedules"])}>
        {({ deployments }) =>
          deployments.length === 0
            ? (
              <Empty>
                No deployment yet. <code>gcheck deploy FILE</code> makes one.
              </Empty>
            )
            : (
              <div class="card rows">
                <Some of={deployments} first={50}>
                  {(each) => <Row key={each.id} record={each} />}
                </Some>
              </div>
            )}
      </Loaded>
    </>
  );
}

/** The view `#/deployments/ID`. */
export function DeploymentView({ id }: { id: string }): VNode {
  const resource = useResource<DeploymentRecord>(`deployments/${encodeURIComponent(id)}`, [
    "schedules",
  ]);
  const { comment, source } = resource.data ?? {};
  return (
    <>
      <Heading
        title={comment ?? source ?? id}
        kind={`Deployment ${id}`}
        badge={resource.data && <Badge {...labelDeployment(resource.data)} />}
      />
      <Loaded resource={resource}>
        {(record) => (
          <>
            {record.cause && (
              <Card title="Cause">
                <div class="lines padded">
                  <p>{record.cause}</p>
                  {record.error_line && <p>{record.error_line}</p>}
                  {record.log && <pre tabIndex={0}>{record.log.join("\n")}</pre>}
                </div>
              </Card>
            )}
            {listAftermath(record).map((line) => <Caution key={line}>{line}</Caution>)}
            <Fields
              of={{
                Source: record.source,
                Commit: record.commit,
                By: record.user,
                Token: record.token,
                "Signed by": record.signer,
                Started: (
                  <>
                    <Clock at={record.started_at} />{" "}
                    <span class="muted">
                      (<Elapsed at={record.started_at} /> ago)
                    </span>
                  </>
                ),
                Duration: describeDuration(record),
              }}
            />
            {record.schedules.map((each) => (
              <Step
                key={each.schedule}
                record={record}
                step={each}
              />
            ))}
          </>
        )}
      </Loaded>
    </>
  );
}

function Row({ record }: { record: DeploymentRecord }): VNode {
  const { id, comment, source } = record;
  return (
    <div class="summary">
      <div class="lines">
        <h2 class="one-line">
          <a href={href({ view: "deployments", name: id })}>{comment ?? source}</a>
        </h2>
        <DeploymentSummary record={record} />
      </div>
      <div class="inline">
        <Badge {...labelDeployment(record)} />
      </div>
    </div>
  );
}

function Step(
  { record, step }: { record: DeploymentRecord; step: DeploymentScheduleRecord },
): VNode {
  const { schedule, change, stages = [], diff } = step;
  const reach = describeReach(record, step);
  const isAdmin = useShell().session.role === "admin";
  const note = change === "removed"
    ? "This removes the schedule."
    : !isAdmin
    ? "Log in with an admin token to see the diff."
    : !diff && "This version is no longer stored.";
  return (
    <Card title={`Schedule ${schedule}`} aside={<Badge {...labelDeployedSchedule(record, step)} />}>
      <div class="lines padded">
        {reach && <p>{reach}</p>}
        {stages.map(({ count, nodes }, index) => (
          <p class="inline" key={index}>
            <span class="muted">
              {nameStage(index, count)}
            </span>
            {groupStagedMembers(record, step, index).map(({ nodes, ...state }) => (
              <Fragment key={state.label}>
                <Members names={nodes} />
                <Badge {...state} />
              </Fragment>
            ))}
            {count > nodes.length && <span class="muted">and {count - nodes.length} more</span>}
          </p>
        ))}
        {note ? <p class="muted">{note}</p> : diff!.length > 0 && <Difference lines={diff!} />}
      </div>
    </Card>
  );
}
