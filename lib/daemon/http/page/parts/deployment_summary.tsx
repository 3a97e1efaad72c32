/**
 * A deployment in a few lines, for the overview and for the list of deployments.
 * @module
 */
import {
  labelDeployment,
  listAftermath,
  nameDeployer,
} from "../../../../model/views/deployment_story.ts";
import type { DeploymentRecord } from "../../../../model/views/records/deployment_records.ts";
import { lengthText } from "../../../../model/views/text/times.ts";
import { type ComponentChildren, Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { href } from "../data/route.ts";
import { Card } from "./layout.tsx";
import { Badge } from "./marks.tsx";
import { Clock, Elapsed } from "./time.tsx";

/** How long a deployment has taken; undefined until it has ended. */
export function describeDuration({ started_at, ended_at }: DeploymentRecord): string | undefined {
  return ended_at && lengthText(Date.parse(ended_at) - Date.parse(started_at));
}

/** Who has deployed what, why it has failed, and what it has left. */
export function DeploymentSummary({ record }: { record: DeploymentRecord }): VNode {
  const { id, comment, source, commit, cause, schedules } = record;
  const duration = describeDuration(record);
  const facts = [
    duration && `took ${duration}`,
    nameDeployer(record),
    comment && source,
    commit,
    schedules.map((it) => it.schedule).join(", "),
  ];
  return (
    <>
      <p class="muted">
        <code>{id}</code> · <Clock at={record.started_at} />, <Elapsed at={record.started_at} />
        {" "}
        ago · {facts.filter(Boolean).join(" · ")}
      </p>
      {cause && <p>{cause}</p>}
      {listAftermath(record).map((line) => <p key={line}>{line}</p>)}
    </>
  );
}

/** The card of a deployment. Its children show the progress. */
export function DeploymentCard(
  { record, children }: { record: DeploymentRecord; children?: ComponentChildren },
): VNode {
  const { id, comment, source, outcome } = record;
  const title = `${outcome === "aborted" ? "Failed deployment" : "Deployment"}: ${
    comment ?? source
  }`;
  return (
    <Card title={title} aside={<Badge {...labelDeployment(record)} />}>
      <div class="lines padded">
        <DeploymentSummary record={record} />
        <p>
          <a href={href({ view: "deployments", name: id })}>See its details</a>
        </p>
      </div>
      {children}
    </Card>
  );
}
