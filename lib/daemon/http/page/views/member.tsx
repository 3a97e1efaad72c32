/**
 * One member: its checks with their values and graphs, its facts, and its timeline.
 * @module
 */
import { findDrainingBatch } from "../../../../model/views/display_patterns.ts";
import type {
  CheckStateRecord,
  HistoryRecord,
  MemberStatusRecord,
  RunRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { MemberRecord } from "../../../../model/views/records/json_types.ts";
import { receiverProblems } from "../../../../model/views/receiver_model.ts";
import { coversMember, type SilenceRecord } from "../../../../model/views/silence_model.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { labelMemberState } from "../../../../model/views/view/labels.ts";
import type { MemberDetailRecord } from "../../api/types.ts";
import { describeError } from "../data/request.ts";
import { type ApiResource, useResource } from "../data/resource.ts";
import { href, type Route } from "../data/route.ts";
import { useHosts, useStatus } from "../data/status.tsx";
import { lacksRun } from "../model/cells.ts";
import { periodsOf } from "../model/events.ts";
import { describeSignatures, describeUpdates } from "../model/hosts.ts";
import { failingChecks, listStarts, type MemberFailure, openAbsences } from "../model/problems.ts";
import { describeMaintenanceEnd, isInMaintenance, silenceOf } from "../model/silences.ts";
import {
  compareTones,
  isRepairing,
  memberLabel,
  memberTone,
  outcomeTone,
  TONES,
} from "../model/tones.ts";
import { describeWork, spanText } from "../model/words.ts";
import { Action } from "../parts/actions.tsx";
import { Changes } from "../parts/changes.tsx";
import { MemberGraphs } from "../parts/graphs.tsx";
import { ChangesBefore, Events, Gaps, Range, Timeline, useHistory } from "../parts/history.tsx";
import { LastKnown } from "../parts/last_known.tsx";
import { JobRuns } from "../parts/jobs.tsx";
import {
  Card,
  Caution,
  CheckLink,
  Empty,
  Fields,
  Heading,
  Loaded,
  Output,
  Some,
} from "../parts/layout.tsx";
import { Badge, Mark } from "../parts/marks.tsx";
import { Reason, Remedies, Values } from "../parts/results.tsx";
import { AcknowledgeAbsence, Silence, Silences } from "../parts/silences.tsx";
import { Clock, Elapsed } from "../parts/time.tsx";

/** A run with more checks shows only the first few, so that it does not push the other runs out of view. */
const LISTED_MAX = 30;

/** The view `#/members/NAME`. */
export function MemberView({ name, route }: { name: string; route: Route }): VNode {
  const path = `members/${encodeURIComponent(name)}`;
  const resource = useResource<MemberDetailRecord>(path, ["status", "members"]);
  const history = useHistory(route, { nodes: name });
  const fleet = useStatus({}).data;
  const silences = fleet?.silences?.filter((each) => coversMember(each, name)) ?? [];
  const own = resource.data?.status?.schedules ?? [];
  const jobs = fleet?.schedules.filter((each) => each.job && own.includes(each.name)) ?? [];
  const current = resource.stale ? undefined : resource.data?.status;
  const inMaintenance = isInMaintenance(silences, name);
  const isUnseen = current?.drain === "failed"
    ? !silenceOf(silences, current)
    : openAbsences(current ? [current] : [], silences).length > 0;
  const ending = describeMaintenanceEnd(silences, { node: name, drain: current?.drain });
  const badge = current && (
    <>
      <Badge tone={memberTone(current)} label={memberLabel(current)} />
      {inMaintenance && <Badge tone="paused" label="in maintenance" />}
    </>
  );
  return (
    <>
      <Heading kind="Member" title={name} {...badge && { badge }}>
        {resource.data && (
          <>
            {current && <AcknowledgeAbsence nodes={isUnseen ? [name] : []} />}
            {ending && (
              <Action right="silence" path="maintenance/end" body={{ nodes: [name] }} {...ending} />
            )}
            {!inMaintenance && <Silence kind="maintenance" scope={{ nodes: [name] }} />}
            <Silence scope={{ nodes: [name] }} />
          </>
        )}
      </Heading>
      <Loaded resource={resource}>
        {({ member, status }) => (
          <>
            {cautionsOf(member, status).map((line) => <Caution key={line}>{line}</Caution>)}
            {status && <LastKnown member={status} />}
            {status?.drain && <Drain member={status} />}
            <div class="columns">
              <div class="stack">
                {status && <Runs member={status} silences={silences} />}
                {!status?.runs.length && (
                  <Card title="Checks">
                    <Empty>No schedule has results on this member.</Empty>
                  </Card>
                )}
                {status && (
                  <MemberGraphs
                    route={route}
                    name={name}
                    members={new Map()}
                    problems={history.data && periodsOf(history.data.events, [status])}
                    isMeasuring={status.results.some(({ performance }) => performance?.length)}
                  />
                )}
                {status && (
                  <Card title="Changes and commands" aside={<Range route={route} />}>
                    <Changes
                      route={{ ...route, query: { ...route.query, show: "commands" } }}
                      query={{ nodes: name }}
                      first={5}
                      ofOne
                    />
                  </Card>
                )}
                {status && <History member={status} route={route} resource={history} />}
              </div>
              <div class="stack">
                <Facts member={member} />
                {status &&
                  jobs.map((job) => (
                    <Card
                      key={job.name}
                      title={
                        <a href={href({ view: "schedules", name: job.name })}>Job {job.name}</a>
                      }
                    >
                      <div class="padded">
                        <JobRuns job={job} members={[status]} />
                      </div>
                    </Card>
                  ))}
                <Silences silences={silences} />
              </div>
            </div>
          </>
        )}
      </Loaded>
    </>
  );
}

/** Why a member is drained, with a link to the roll-out that has failed. */
function Drain({ member: { drain_reason: reason } }: { member: MemberStatusRecord }): VNode {
  const batch = findDrainingBatch(reason ?? "");
  return (
    <Caution>
      This member is drained: its health endpoints return 503. {reason && describeError(reason)}
      {" "}
      {batch && <a href={href({ view: "batches", name: batch })}>See the roll-out.</a>}
    </Caution>
  );
}

function cautionsOf(member: MemberRecord, status: MemberStatusRecord | undefined): string[] {
  return [
    status?.reason && `${status.stale ? "these are its last known results: " : ""}${status.reason}`,
    member.unsupported ?? (!member.gossipcheck && "it does not run gossipcheck"),
    member.degraded && `only ${member.degraded.toUpperCase()} reaches it`,
    member.indirect && "this daemon reaches it only through other members",
    member.unreachable && `no member reaches it at ${member.address}, although it reaches them`,
    member.name_conflict && `the daemon at ${member.name_conflict} has the same name`,
    ...status?.receivers.flatMap(receiverProblems).map((text) => `its ${text}`) ?? [],
  ].flatMap((line) => line ? [describeError(line)] : []);
}

/** The runs and their checks, the most urgent first. */
function Runs(
  { member, silences }: { member: MemberStatusRecord; silences: readonly SilenceRecord[] },
): VNode {
  const failures = failingChecks([member], silences).map(({ failures }) => failures[0]!);
  const urgent = failures.map(({ result }) => result);
  const others = member.results.toSorted((a, b) => compareTones(outcomeTone(a), outcomeTone(b)));
  const results = Map.groupBy(new Set([...urgent, ...others]), ({ schedule }) => schedule);
  const order = [...results.keys()];
  return (
    <>
      {member.runs.toSorted((a, b) => order.indexOf(a.schedule) - order.indexOf(b.schedule))
        .map((run) => (
          <Run
            key={run.schedule}
            member={member}
            run={run}
            results={results.get(run.schedule) ?? []}
            failures={failures}
          />
        ))}
    </>
  );
}

function Run(
  { member, run, results, failures }: {
    member: MemberStatusRecord;
    run: RunRecord;
    results: readonly CheckStateRecord[];
    failures: readonly MemberFailure[];
  },
): VNode {
  const title = <a href={href({ view: "schedules", name: run.schedule })}>{run.schedule}</a>;
  const isPaused = useStatus({}).data?.schedules
    .some(({ name, state }) => name === run.schedule && state === "paused");
  const isOutdated = isPaused || lacksRun(member, run.schedule);
  // The values of a member that is down come from a copy, which can be older than its results.
  const copiedAt = member.last_known?.copied_at;
  const ran = (
    <span class="muted">
      {isPaused && <Badge tone="paused" />} Ran <Elapsed at={run.ran_at} /> ago
    </span>
  );
  return (
    <Card title={title} aside={ran}>
      <div class="rows">
        <Some of={results} first={results.length > LISTED_MAX ? 5 : LISTED_MAX}>
          {(result) => {
            const { check, title, description, action, performance, since } = result;
            const failure = failures.find((each) => each.result === result);
            const output = action?.output || failure?.failedAction?.output;
            const tone = isRepairing(member, result) ? "busy" : outcomeTone(result);
            const isOld = member.stale || (tone === "pass" && isOutdated);
            const label = `${isOld ? "last known: " : ""}${TONES[tone]}`;
            return (
              <div class="item" key={check}>
                <Mark tone={isOld ? "unknown" : tone} />
                <div class="lines">
                  <div class="inline">
                    <h3>
                      <CheckLink schedule={run.schedule} check={check} />
                    </h3>
                    {title && <span class="muted">{title}</span>}
                    {result.flapping && <Badge tone="warning" label="flapping" />}
                  </div>
                  <Reason of={result} />
                  {description && <p class="muted">{description}</p>}
                  {copiedAt && !!performance?.length && (
                    <p class="muted">
                      Values as of <Clock at={copiedAt} />
                      {Date.parse(copiedAt) < Date.parse(run.ran_at) && ", before this result"}:
                    </p>
                  )}
                  <Values values={performance} />
                  {result.output && <Output text={result.output} />}
                  {failure
                    ? <Remedies failures={[failure]} />
                    : action && <p class="muted">{describeWork(result, action)}</p>}
                  {output && <Output text={output} />}
                  {failure && since && (
                    <p>
                      <ChangesBefore starts={listStarts([failure])} />
                    </p>
                  )}
                </div>
                <span class="muted side">
                  {label}
                  {since && !isOld && tone !== "repaired" && (
                    <>
                      {" "}for <Elapsed at={since} />
                    </>
                  )}
                </span>
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}

function Facts({ member }: { member: MemberRecord }): VNode {
  const { data } = useHosts({ nodes: member.name });
  const host = data?.hosts.find(({ name }) => name === member.name);
  const tags = Object.entries(member.tags).map(([key, value]) => {
    const target = [key, value].map((text) => /^[\w.-]+$/.test(text) ? text : quoted(text));
    const link = href({ view: "members", query: { target: target.join("=") } });
    return <a key={key} class="chip" href={link}>{key}={value}</a>;
  });
  return (
    <Card title="Facts">
      <Fields
        of={{
          Tags: tags.length > 0 && <span class="chips">{tags}</span>,
          Address: member.address,
          Membership: labelMemberState(member.state),
          Version: member.too_old ? `${member.version}, too old` : member.version,
          Signatures: describeSignatures(member),
          Uptime: host?.uptime_s !== undefined && spanText(1_000 * host.uptime_s),
          Updates: host && describeUpdates(host),
          ...member.facts,
        }}
      />
    </Card>
  );
}

/** Quotes a string for use in a target expression. */
function quoted(text: string): string {
  return text.includes('"') ? `'${text}'` : `"${text}"`;
}

function History(
  { member, route, resource }: {
    member: MemberStatusRecord;
    route: Route;
    resource: ApiResource<HistoryRecord>;
  },
): VNode {
  return (
    <Card title="Timeline">
      <Loaded resource={resource}>
        {(history) => {
          const periods = Map.groupBy(periodsOf(history.events, [member]), (each) => each.subject);
          const lanes = Array.from(periods, ([subject, periods]) => (
            { label: subject || "member", periods }
          ));
          return (
            <>
              <Gaps history={history} query={{ ...route.query, nodes: member.node }} />
              <Timeline route={route} lanes={lanes} />
              <Events events={history.events} first={10} ofOne />
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
