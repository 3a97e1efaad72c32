/**
 * The overview: is anything wrong; what, where and since when; what was done about it.
 * @module
 */
import { mergeMeasurements } from "../../../../model/views/display_patterns.ts";
import type {
  MemberStatusRecord,
  StatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { BatchesRecord } from "../../../../model/views/records/json_types.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { NAMED_MEMBERS_MAX, statusHeadline } from "../../../../model/views/fleet/headline.ts";
import { receiverProblems } from "../../../../model/views/receiver_model.ts";
import { Fragment, h, useMemo, useState, type VNode } from "../../../../base/npm/preact.ts";
import { describeError } from "../data/request.ts";
import { useResource } from "../data/resource.ts";
import { href, type PageQuery, type Route } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { useStatus } from "../data/status.tsx";
import { flappingTexts, type Section, sectionsOf } from "../model/overview.ts";
import { describeLongDown } from "../../../../model/views/long_down.ts";
import { describeExpired } from "../../../../model/views/view/expired.ts";
import {
  absences,
  describeAbsence,
  type FailingCheck,
  listStarts,
  openAbsences,
} from "../model/problems.ts";
import { checksOf } from "../model/cells.ts";
import { queryMembers } from "../model/search.ts";
import { listFoundSilences, type SelectedStatus, selectStatus } from "../model/selection.ts";
import { memberLabel, memberTone, type Tone, TONES } from "../model/tones.ts";
import { counted, groupsOf, timingText } from "../model/words.ts";
import { Bar, Legend, type ShownAvailability, useAvailability } from "../parts/availability.tsx";
import { LatestChanges } from "../parts/changes.tsx";
import { Deploys, PastDeploys } from "../parts/deploys.tsx";
import { Filter } from "../parts/controls.tsx";
import { FailureStarts, Range } from "../parts/history.tsx";
import { JobRuns } from "../parts/jobs.tsx";
import {
  Card,
  Caution,
  CheckLink,
  Empty,
  Heading,
  Loaded,
  Members,
  Some,
} from "../parts/layout.tsx";
import { Badge, Counts, Mark, Shares } from "../parts/marks.tsx";
import { Receivers } from "../parts/receivers.tsx";
import { Reason, Remedies } from "../parts/results.tsx";
import {
  Acknowledge,
  AcknowledgeAbsence,
  REQUEST_MEMBERS_MAX,
  Silence,
  SilenceBadges,
  Silences,
} from "../parts/silences.tsx";
import { memberTile, type Tile, Tiles } from "../parts/tiles.tsx";
import { Since } from "../parts/time.tsx";
import { Rollouts } from "./batches.tsx";
import { FirstSchedule, RunNow, ScheduleNotice } from "./schedules.tsx";
import { describeDegradations } from "../../../../model/views/degradation.ts";
import { describeNotice } from "../../../../model/views/view/notices.ts";

/** The availability of the selected members, with what is needed to ask for that of one check. */
interface SelectedPast extends ShownAvailability {
  readonly route: Route;
  /** The parameters that name the selected members; undefined if they are too many. */
  readonly members: PageQuery | undefined;
}

/** The view `#/`. */
export function Overview({ route }: { route: Route }): VNode {
  const resource = useStatus(route.query);
  const { target, nodes: names, text } = route.query;
  const { data } = resource;
  const selected = useMemo(
    () => data && selectStatus(data, { target, nodes: names, text }),
    [data, target, names, text],
  );
  const members = selected &&
    queryMembers(route.query, { all: data!.nodes, selected: selected.nodes });
  const past = useAvailability(route, text ? members : { target, nodes: names });
  const { batches = [] } = useResource<BatchesRecord>("batches", ["batches"]).data ?? {};
  // The list of batches does not say on which members each has run.
  const isFiltered = Boolean(target || names || text);
  return (
    <>
      <Heading title="Overview">
        <Range route={route} />
        <Filter route={route} />
      </Heading>
      <Loaded resource={resource}>
        {(status) => {
          const { schedules, problems } = status;
          const shown = selected!;
          const silences = listFoundSilences(shown, text);
          const inMaintenance = silences.filter(({ kind, active }) =>
            kind === "maintenance" && active
          );
          return (
            <>
              {/* A verdict on the checks that a search has found would read as one on all. */}
              {text ? <Found status={shown} /> : <Headline status={shown} stale={resource.stale} />}
              {schedules.length === 0
                ? <FirstSchedule />
                : problems.map((line) => <Caution key={line}>Incomplete: {line}.</Caution>)}
              {[
                ...describeLongDown(status.nodes.flatMap((it) => it.long_down ? it.node : [])),
                ...describeExpired(status.expired_members),
              ].map((line) => <Caution key={line}>Members {line}.</Caution>)}
              {status.notices?.map(describeNotice).map((line) => (
                <Caution key={line}>Setup: {line}.</Caution>
              ))}
              <div class="columns">
                <Sections status={shown} all={schedules} past={{ ...past, route, members }} />
                <div class="stack">
                  <Rollouts batches={batches} />
                  <Drained status={{ ...status, nodes: shown.nodes }} />
                  <PastDeploys />
                  <LatestChanges
                    members={shown.nodes}
                    batches={isFiltered ? [] : batches}
                    query={route.query}
                  />
                  <Silences title="In maintenance" silences={inMaintenance} />
                  <Silences silences={silences.filter((each) => !inMaintenance.includes(each))} />
                  {schedules.length > 0 && <Receivers />}
                </div>
              </div>
            </>
          );
        }}
      </Loaded>
    </>
  );
}

/** How much a search has selected, and the state of that. */
function Found({ status: { nodes, schedules } }: { status: StatusRecord }): VNode {
  const checks = schedules.flatMap(checksOf).length;
  if (nodes.length + checks === 0) {
    return <Empty>No check, state, reason or member matches this filter.</Empty>;
  }
  return (
    <p class="inline found">
      <b>The filter selects {counted(checks, "check")} on {counted(nodes.length, "member")}.</b>
      <Counts tones={nodes.map(memberTone)} labels={{ skipped: "without a schedule" }} />
    </p>
  );
}

function Headline({ status, stale }: { status: StatusRecord; stale: boolean }): VNode {
  const { tone, text } = stale
    ? { tone: "unknown" as const, text: "The current state is unknown" }
    : statusHeadline(status);
  const tones = status.nodes.map(memberTone);
  return (
    <section class={`card headline ${tone}`}>
      <Mark tone={tone} />
      <h2 aria-live="polite">{text.replaceAll(/(?<=^|\s)([\d,]+) /g, "$1\u00a0")}</h2>
      {tone !== "pass" && status.schedules.length > 0 && (
        <div class="lines">
          <Shares tones={tones} />
          <Counts tones={tones} unit="member" labels={{ skipped: "without a schedule" }} />
        </div>
      )}
    </section>
  );
}

/**
 * The main column. Unacknowledged absences and failures come first, then other problems of members, then the
 * remaining schedules. The deployments follow the last failure, and so precede schedules that only warn.
 */
function Sections(
  { status, all, past }: {
    status: SelectedStatus;
    /** The schedules of the cluster. */
    all: readonly ScheduleRecord[];
    past: SelectedPast;
  },
): VNode {
  const { connection } = useShell();
  const sections = useMemo(() => sectionsOf(status, connection.now()), [status]);
  const { nodes: members, named, partial } = status;
  const { text } = past.route.query;
  const urgent = sections.filter(({ failing }) => failing[0]?.isKnown === false).length;
  const cards = sections.map((each) => (
    <Schedule
      key={each.schedule.name}
      section={each}
      members={members}
      past={past}
      isPartial={partial.has(each.schedule.name)}
      isFound={!!text}
    />
  ));
  const open = openAbsences(members, status.silences);
  const absent = <Absences key="/absences" members={members} open={open} />;
  const ordered = cards.toSpliced(urgent, 0, <Troubles key="/troubles" members={members} />)
    .toSpliced(open.length > 0 ? 0 : urgent, 0, absent);
  const failed = cards.filter((_, index) =>
    sections[index]!.failing.some(({ tone }) => tone === "fail" || tone === "error")
  );
  if (open.length > 0) failed.push(absent);
  const deploysAt = ordered.findLastIndex((card) => failed.includes(card)) + 1;
  return (
    <div class="stack">
      {named.length > 0 && (
        <Card title="Members">
          <Tiles tiles={named.map(memberTile)} total={named.length} />
        </Card>
      )}
      {ordered.toSpliced(
        deploysAt,
        0,
        <Deploys key="/deploys" schedules={text ? all : status.schedules} />,
      )}
      {sections.length > 0 && <Legend of={past} />}
    </div>
  );
}

function Schedule(
  { section, members, past, isFound, isPartial }: {
    section: Section;
    members: readonly MemberStatusRecord[];
    past: SelectedPast;
    isFound: boolean;
    /** Whether only some of the schedule's checks are selected. */
    isPartial: boolean;
  },
): VNode {
  const { schedule, tone, tones, failing, listed, accepted, tolerated, others, waiting } = section;
  const { name, checks } = schedule;
  const [isOpen, setOpen] = useState(false);
  const isAudit = listed.length < failing.length;
  const rest = failing.filter((each) => !listed.includes(each));
  const row = (each: FailingCheck) => <Check key={`${each.check} ${each.tone}`} failing={each} />;
  return (
    <section class="card rows">
      <div class="summary">
        <div class="item">
          <Mark tone={tone} label={TONES[tone]} />
          <div class="lines">
            <div class="inline">
              <h2>
                <a href={href({ view: "schedules", name })}>{name}</a>
              </h2>
              <span class="muted">
                {schedule.job && "job, "}
                {counted(checks.length, "check")} on {counted(tones.length, "member")},{" "}
                {timingText(schedule)}
                {accepted > 0 && `, ${counted(accepted, "check")} accepted`}
                {tolerated > 0 && `, ${counted(tolerated, "check")} tolerated`}
              </span>
            </div>
            {failing.length === 0 && tone !== "pass" && <Counts tones={tones} unit="member" />}
            {(failing.length === 0 || isFound) && others.length > 0 && (
              <span class="chips checks">
                <Some of={others} first={6}>
                  {({ name: check }) => <CheckLink key={check} schedule={name} check={check} />}
                </Some>
              </span>
            )}
          </div>
        </div>
        {schedule.job
          ? <JobRuns job={schedule} members={members} />
          : isPartial
          ? checks.length === 1 && (
            <CheckBar {...{ past, members }} schedule={name} check={checks[0]!.name} />
          )
          : <Bar of={past} members={members} schedule={name} />}
      </div>
      <ScheduleNotice schedule={schedule} />
      {waiting > 0 && (
        <div class="item repair-limit">
          <Mark tone="unknown" />
          <p class="lines">Waiting for a run on {counted(waiting, "member")}.</p>
          <RunNow name={name} members={tones.length} />
        </div>
      )}
      {listed.map(row)}
      {isAudit && (
        <div class="inline audit">
          <b>{counted(rest.length, listed.length > 0 ? "other finding" : "finding")}</b>
          <Counts
            tones={rest.map(({ tone, isKnown }): Tone =>
              isKnown && tone !== "skipped" ? "paused" : tone
            )}
            unit="check"
            labels={{ paused: "silenced" }}
          />
          <button
            type="button"
            class="link"
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            {isOpen ? "Hide" : "Show"}
          </button>
        </div>
      )}
      {isOpen && <Some of={rest} first={20}>{row}</Some>}
    </section>
  );
}

/** The bar of a schedule would include checks that are not selected. */
function CheckBar(
  { past, members, schedule, check }: {
    past: SelectedPast;
    members: readonly MemberStatusRecord[];
    schedule: string;
    check: string;
  },
): VNode {
  const own = useAvailability(past.route, past.members && { ...past.members, schedule, check });
  return <Bar of={own} {...{ members, schedule, check }} />;
}

function Check({ failing }: { failing: FailingCheck }): VNode {
  const { schedule, check, tone, failures, causes } = failing;
  const starts = listStarts(failures);
  const { title } = failures[0]!.result;
  return (
    <div class="item problem">
      <div class="lines">
        <div class="inline">
          <Mark tone={tone} label={TONES[tone]} />
          <h3>
            <CheckLink schedule={schedule} check={check} />
          </h3>
          {title && <span class="muted">{title}</span>}
          <SilenceBadges failures={failures} />
        </div>
        <p class="muted">
          On {counted(failures.length, "member")} <Since starts={starts} />
        </p>
        <FailureStarts starts={starts} />
      </div>
      <Acknowledge failures={failures} />
      <div class="causes">
        <Some of={causes} first={3}>
          {(cause) => (
            <div class={`cause ${tone}`} key={cause[0]!.result.reason}>
              <div class="inline">
                <Reason
                  of={{
                    ...cause[0]!.result,
                    reason: mergeMeasurements(cause.flatMap(({ result }) => result.reason ?? [])),
                  }}
                />
                <Members names={cause.map(({ node }) => node)} />
              </div>
              <Remedies failures={cause} />
            </div>
          )}
        </Some>
      </div>
    </div>
  );
}

function Absences(
  { members, open }: { members: readonly MemberStatusRecord[]; open: readonly string[] },
): VNode | null {
  const nowMs = useShell().connection.now();
  const groups = absences(members);
  if (groups.length === 0) return null;
  return (
    <Card title="Members without current results">
      <div class="rows">
        <Some of={groups} first={10}>
          {(same) => {
            const [first] = same;
            const nodes = same.map(({ node }) => node);
            const unseen = nodes.filter((node) => open.includes(node));
            const isFailing = first.standing === "failing";
            const isNamed = nodes.length <= NAMED_MEMBERS_MAX;
            return (
              <div class="item" key={first.node}>
                <div class="lines">
                  <div class="inline">
                    {(isNamed ? nodes : []).map((name) => (
                      <h3 key={name} class="absent">
                        <a href={href({ view: "members", name })}>{name}</a>
                      </h3>
                    ))}
                    {!isNamed && <h3 class="absent">{counted(same.length, "member")}</h3>}
                    <Badge
                      tone={isFailing ? "unknown" : memberTone(first)}
                      label={isFailing ? "incomplete" : memberLabel(first)}
                    />
                  </div>
                  <p class="muted">{first.reason && describeError(first.reason)}</p>
                  <Some of={same.filter(({ stale, down_since }) => stale || down_since)} first={5}>
                    {(member) => <p key={member.node}>{describeAbsence(member, nowMs)}</p>}
                  </Some>
                  {!isNamed && <Members names={nodes} />}
                </div>
                {unseen.length > 0
                  ? <AcknowledgeAbsence nodes={unseen} />
                  : nodes.length <= REQUEST_MEMBERS_MAX && <Silence scope={{ nodes }} />}
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}

/** The members that a roll-out has taken out of their load balancers, unless the card of a deploy shows them. */
function Drained({ status: { nodes, schedules } }: { status: StatusRecord }): VNode | null {
  const staged = new Set(schedules.flatMap(({ staged_nodes = [] }) => staged_nodes));
  const drained = nodes.filter(({ node, drain }) =>
    drain === "failed" || (drain && !staged.has(node))
  );
  const tiles = drained.map(({ node: name, drain }): Tile =>
    drain === "failed"
      ? { name, tone: "down", label: "stays drained" }
      : { name, tone: "busy", label: "changing" }
  );
  if (tiles.length === 0) return null;
  return (
    <Card title="Drained by a roll-out">
      <Tiles tiles={tiles} total={tiles.length} />
    </Card>
  );
}

/** Problems that do not change the headline: degraded daemons, checks that flap, and receivers that are down. */
function Troubles({ members }: { members: readonly MemberStatusRecord[] }): VNode | null {
  const all = members.filter(({ stale }) => !stale).flatMap((
    { node, results, receivers, daemon_degraded: degraded, daemon_slow: isSlow },
  ) =>
    [
      ...describeDegradations({ degraded, isSlow }).map((text) => `The ${text}`),
      ...flappingTexts(results),
      ...receivers.flatMap(receiverProblems).map((text) => `The ${text}`),
    ].map((text) => ({ node, text }))
  );
  if (all.length === 0) return null;
  return (
    <Card title="Warnings">
      <div class="rows">
        <Some of={groupsOf(all, ({ text }) => [text])} first={5}>
          {(same) => (
            <div class="item" key={same[0].text}>
              <Mark tone="warning" />
              <div class="lines">
                <p>{same[0].text}</p>
                <Members names={same.map(({ node }) => node)} />
              </div>
            </div>
          )}
        </Some>
      </div>
    </Card>
  );
}
