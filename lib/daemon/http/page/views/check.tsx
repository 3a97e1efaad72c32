/**
 * One check: what to do about it, where it fails and why, its output, its graphs, its definition and its past.
 * @module
 */
import type {
  MemberStatusRecord,
  StatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useResource } from "../data/resource.ts";
import { href, type Route } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { useCheckStatus } from "../data/status.tsx";
import { cellOf, checksOf, type GridCell } from "../model/cells.ts";
import { describeSpan, isSpread, listOccurrence } from "../model/occurrences.ts";
import { failingChecks, listStarts, type MemberFailure } from "../model/problems.ts";
import { silencesOf } from "../model/silences.ts";
import { compareTones, type Tone } from "../model/tones.ts";
import { counted, describeTarget, groupsOf, timingText } from "../model/words.ts";
import { Bar, Legend, useAvailability } from "../parts/availability.tsx";
import { LatestChanges } from "../parts/changes.tsx";
import { CheckGraphs } from "../parts/graphs.tsx";
import { ChangesBefore, CheckHistory, FailureStarts, Range } from "../parts/history.tsx";
import { JobRuns } from "../parts/jobs.tsx";
import { Card, Empty, Fields, Heading, Loaded, Members, Output, Some } from "../parts/layout.tsx";
import { Badge, Counts, Mark } from "../parts/marks.tsx";
import { Occurrences } from "../parts/occurrences.tsx";
import { Reason, Remedies, Values } from "../parts/results.tsx";
import {
  Acknowledge,
  REQUEST_MEMBERS_MAX,
  Silence,
  SilenceBadges,
  Silences,
} from "../parts/silences.tsx";
import { Since } from "../parts/time.tsx";
import { RunNow, ScheduleNotice } from "./schedules.tsx";

/** A longer value of a field gets lines of its own. */
const INLINE_MAX = 24;
/** The fields of a check that other parts of the view show, and the internal field `templates`. */
const LEFT_OUT = ["type", "title", "description", "severity", "templates"];

/** The check on one member. */
interface MemberCell extends GridCell {
  readonly member: MemberStatusRecord;
}

/** The view `#/check/SCHEDULE/CHECK`. */
export function CheckView(
  { name, check, route }: { name: string; check: string; route: Route },
): VNode {
  const resource = useCheckStatus(name, check);
  const past = useAvailability(route, { schedule: name, check });
  const { nodes = [], silences = [], schedules = [] }: Partial<StatusRecord> = resource.data ?? {};
  const schedule = schedules.find((each) => each.name === name);
  const { title, description } =
    (schedule && checksOf(schedule).find((each) => each.name === check)) ?? {};
  const cells = nodes.flatMap((member): MemberCell[] => {
    const cell = schedule && cellOf(member, { schedule, check });
    return cell ? [{ ...cell, member }] : [];
  }).sort((a, b) => compareTones(a.tone, b.tone));
  const failures = failingChecks(nodes, silences).filter((each) =>
    each.schedule === name && each.check === check
  ).flatMap(({ failures }) => failures);
  const failing = failures.map(({ node }) => node);
  const isNamed = failing.length > 0 && failing.length <= REQUEST_MEMBERS_MAX;
  const scope = { schedule: name, check, ...isNamed && { nodes: failing } };
  const kind = (
    <>
      Check of <a href={href({ view: "schedules", name })}>{name}</a>
      {title && " · "}
      {title}
    </>
  );
  const badge = !resource.stale && cells[0] && (
    <>
      <Badge tone={cells[0].tone} />
      <SilenceBadges failures={failures} />
    </>
  );
  return (
    <>
      <Heading kind={kind} title={check} badge={badge}>
        {schedule && (
          <>
            <Acknowledge failures={failures} />
            <Silence scope={scope} />
            {failures.length > 0 && <Silence kind="accept" scope={scope} />}
            <RunNow name={name} members={cells.length} />
          </>
        )}
      </Heading>
      <Loaded resource={resource}>
        {() =>
          schedule && (
            <div class="columns">
              <div class="stack">
                {description && <Description text={description} />}
                <MemberGroups cells={cells} failures={failures} />
                <ScheduleNotice schedule={schedule} />
                <CheckGraphs
                  route={route}
                  members={new Map(cells.map(({ member, last }) => [member.node, last]))}
                  left={cells.flatMap(({ member }) =>
                    member.standing === "left" ? member.node : []
                  )}
                  key={`${name}/${check}`}
                  schedule={name}
                  check={check}
                  isMeasuring={cells.some(({ result }) => result?.performance?.length)}
                />
                <Card title="History" aside={<Range route={route} />}>
                  <div class="lines padded large">
                    {schedule.job ? <JobRuns job={schedule} members={nodes} /> : (
                      <>
                        <Bar of={past} members={nodes} schedule={name} check={check} />
                        <Legend of={past} />
                      </>
                    )}
                  </div>
                  <CheckHistory route={route} schedule={name} check={check} members={nodes} />
                </Card>
              </div>
              <div class="stack">
                <Silences silences={silencesOf(silences, schedule, nodes, check)} />
                <LatestChanges members={nodes} query={{ check: `${name}/${check}` }} />
                <Definition schedule={schedule} check={check} />
              </div>
            </div>
          )}
      </Loaded>
    </>
  );
}

/** The description of a check. Its URLs are links. */
function Description({ text }: { text: string }): VNode {
  const parts = text.trim().split(/(https?:\/\/[!#-;=?-~]*[\w/=#-])/);
  return (
    <section class="card description" aria-label="Description" tabIndex={0}>
      <p class="kind">Description</p>
      {parts.map((part, index) =>
        index % 2 === 0 ? part : <a key={index} href={part} rel="noreferrer">{part}</a>
      )}
    </section>
  );
}

/** The members by state and reason, the worst first. */
function MemberGroups(
  { cells, failures }: { cells: readonly MemberCell[]; failures: readonly MemberFailure[] },
): VNode {
  const groups = groupsOf(cells, (cell) => [cell.label, reasonOf(cell)])
    .sort(([a], [b]) => compareTones(a.tone, b.tone));
  return (
    <Card
      title={describeReach(failures, cells.length)}
      aside={<Counts tones={cells.map(({ tone }): Tone => tone)} />}
    >
      {cells.length === 0 && <Empty>Its schedule applies to no member.</Empty>}
      <div class="rows">
        <Some of={groups} first={6}>
          {(same) => <Group key={same[0].member.node} cells={same} failures={failures} />}
        </Some>
      </div>
    </Card>
  );
}

/** `Fails on 1 and warns on 2 of 4 members`. */
function describeReach(failures: readonly MemberFailure[], members: number): string {
  const count = (...statuses: string[]) =>
    failures.filter(({ result }) => statuses.includes(result.status)).length;
  const text = Object.entries({ fails: count("fail", "error"), warns: count("warning") })
    .flatMap(([verb, count]) => count > 0 ? `${verb} on ${count}` : []).join(" and ");
  const all = counted(members, "member");
  return text === "" ? `On ${all}` : `${text[0]!.toUpperCase()}${text.slice(1)} of ${all}`;
}

function reasonOf({ tone, member, result }: MemberCell): string | undefined {
  return tone === "unknown" ? member.reason : result?.reason;
}

function Group(
  { cells, failures }: {
    cells: readonly [MemberCell, ...MemberCell[]];
    failures: readonly MemberFailure[];
  },
): VNode {
  const [{ tone, label }] = cells;
  const names = new Set(cells.map(({ member }) => member.node));
  const own = failures.filter(({ node }) => names.has(node));
  const starts = listStarts(own);
  const nowMs = useShell().connection.now();
  const reason = reasonOf(cells[0]);
  const lastResults = tone === "unknown" && starts.length === 0
    ? cells.flatMap(({ member, last }) => listOccurrence(member.node, last?.at))
    : [];
  const detailed = cells.filter(({ result }) => result?.output || result?.action?.output);
  const measured = cells.filter(({ result }) => result?.performance?.length);
  return (
    <div class="item">
      <Mark tone={tone} />
      <div class="lines">
        <div class={own.length > 0 ? "reason" : undefined}>
          <Reason of={tone === "unknown" ? { reason } : cells[0].result ?? {}} />
        </div>
        <div class="inline">
          <Members names={[...names]} />
          <span class="muted">
            {label} <Since starts={starts} />
            {lastResults.length > 0 && !isSpread(lastResults) && describeSpan(lastResults, nowMs)}
          </span>
          <ChangesBefore starts={starts} />
        </div>
        <FailureStarts starts={starts} />
        <Occurrences of={lastResults} noun="last result" />
        {tone === "unknown" && cells.length === 1 && <Reason of={cells[0].result ?? {}} />}
        <Remedies failures={own} />
        <Some of={measured} first={10}>
          {({ member: { node }, result }) => (
            <div class="inline" key={node}>
              {cells.length > 1 && <span>{node}</span>}
              <Values values={result!.performance} />
            </div>
          )}
        </Some>
        <Some of={detailed} first={own.length > 0 ? 3 : 1}>
          {({ member: { node }, result }) => (
            <details key={node} open={own.length > 0 && node === detailed[0]!.member.node}>
              <summary>
                Last output on {node}
                {result!.exit_status !== undefined && ` (exit ${result!.exit_status})`}
              </summary>
              <div class="lines">
                {result!.output && <Output text={result!.output} />}
                {result!.action?.output && (
                  <>
                    <p class="muted">Output of the repair</p>
                    <Output text={result!.action.output} />
                  </>
                )}
              </div>
            </details>
          )}
        </Some>
      </div>
    </div>
  );
}

/** What a check does. The daemon gives its fields only to a role that may read them. */
function Definition({ schedule, check }: { schedule: ScheduleRecord; check: string }): VNode {
  const path = `schedules/${encodeURIComponent(schedule.name)}`;
  const checks = checksOf(useResource<ScheduleRecord>(path, ["schedules"]).data ?? schedule);
  const isOld = schedule.staged_nodes && schedule.checks.length > 0;
  const { type, severity, has_action, values = {} } = checks.find(({ name }) => name === check) ??
    {};
  const fields = Object.entries(values).filter(([name]) => !LEFT_OUT.includes(name))
    .map((
      [name, value],
    ) => [
      name,
      value.length > INLINE_MAX
        ? <Output key={name} text={value} isExact />
        : <code key={name}>{value}</code>,
    ]);
  return (
    <Card title={isOld ? "Definition before the roll-out" : "Definition"}>
      <Fields
        of={{
          Type: type,
          Severity: severity,
          Runs: timingText(schedule),
          Target: describeTarget(schedule.target),
          Repair: !values.action && (has_action ? "yes" : "none"),
          ...Object.fromEntries(fields),
        }}
      />
    </Card>
  );
}
