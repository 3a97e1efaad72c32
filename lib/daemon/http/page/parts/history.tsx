/**
 * The history as a list of events and as a timeline.
 * @module
 */
import { shortReasonText } from "../../../../model/views/cause.ts";
import { authorText } from "../../../../model/views/author.ts";
import type {
  HistoryEventRecord,
  HistoryRecord,
  MemberStatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { BatchesRecord } from "../../../../model/views/records/json_types.ts";
import { describeSilenceEdit } from "../../../../model/views/text/silence_edits.ts";
import {
  type ComponentChildren,
  Fragment,
  h,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import { type ApiResource, useResource } from "../data/resource.ts";
import { href, hrefWith, type PageQuery, type Route, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { titleBatch } from "../model/batches.ts";
import {
  eventLabel,
  type EventRow,
  eventRows,
  foldedRows,
  isChange,
  periodsOf,
  type ProblemSpan,
  readSilence,
} from "../model/events.ts";
import { findSpan, type MemberOccurrence } from "../model/occurrences.ts";
import { compareTones, TONES } from "../model/tones.ts";
import {
  clockText,
  compareNaturally,
  counted,
  describeRepair,
  describeWork,
  hasFurtherLines,
  listText,
} from "../model/words.ts";
import { Choice } from "./controls.tsx";
import { Caution, CheckName, Empty, Loaded, Members, Output, Some } from "./layout.tsx";
import { Badge } from "./marks.tsx";
import { Occurrences } from "./occurrences.tsx";
import { Causes, Reason } from "./results.tsx";
import { Clock } from "./time.tsx";

const HOUR_MS = 3_600_000;
/** The times that a history may reach back, by the value of the parameter `since`. */
const RANGES = [
  { since: "1h", label: "hour", durationMs: HOUR_MS, period: "hour" },
  { since: "24h", label: "24 hours", durationMs: 24 * HOUR_MS, period: "day" },
  { since: "7d", label: "7 days", durationMs: 7 * 24 * HOUR_MS, period: "week" },
  { since: "30d", label: "30 days", durationMs: 30 * 24 * HOUR_MS, period: "month" },
] as const;
/** Reading the history queries every selected member, so it is done at most this often. */
export const HISTORY_PAUSE_MS = 5_000;
/** The link "What changed before?" also includes events up to this long after the failure began. */
const AFTER_MS = 60_000;
/** The shortest time that a timeline shows. */
const AXIS_MIN_MS = 60_000;

/** The time that a route reaches back. */
export function rangeOf({ query }: Route): typeof RANGES[number] {
  return RANGES.find(({ since }) => since === query.since) ?? RANGES[1];
}

/** The parameters `since` and `until` for the range of a route. */
export function selectPeriod(route: Route): PageQuery {
  const { until } = route.query;
  const { since, durationMs } = rangeOf(route);
  return { since: new Date(Date.parse(until ?? "") - durationMs).toJSON() ?? since, until };
}

/** The check and the end that a route selects, with a link that drops both. */
export function Selection({ route }: { route: Route }): VNode {
  const { until, check } = route.query;
  return (
    <>
      {check} {until && !Number.isNaN(Date.parse(until)) && (
        <>
          until <Clock at={until} />
        </>
      )}
      {" · "}
      <a href={hrefWith(route, { until: undefined, check: undefined })}>See all up to now</a>
    </>
  );
}

/** The history in the range of a route; `query` has `nodes` or `check`. */
export function useHistory(route: Route, query: PageQuery): ApiResource<HistoryRecord> {
  const path = withQuery("history", {
    ...selectPeriod(route),
    timeline: "true",
    fold: "true",
    ...query,
  });
  return useResource(path, ["status", "batches"], { pauseMs: HISTORY_PAUSE_MS });
}

/** Chooses how far a history, the bars and the graphs reach back. */
export function Range({ route, label }: { route: Route; label?: string }): VNode {
  const options = RANGES.map(({ since, label }) => [since, label] as const);
  const value = rangeOf(route).since;
  return (
    <Choice
      route={route}
      name="since"
      label={label ?? (route.query.until ? "Over" : "Last")}
      value={value}
      options={options}
    />
  );
}

/**
 * Warnings about missing events. `only` restricts them to these members. `query` and `view` are for the link
 * to older events.
 */
export function Gaps(
  { history, query, only, view = "history" }: {
    history: HistoryRecord;
    query: PageQuery;
    only?: ReadonlySet<string> | undefined;
    view?: string;
  },
): VNode {
  const { unanswered = [], known = [] } = Object.groupBy(
    history.unanswered.filter((node) => only?.has(node) ?? true),
    (node) => history.last_known?.includes(node) ? "known" : "unanswered",
  );
  return (
    <>
      {known.length > 0 && (
        <Caution>Only the last hour is known of members that are down: {listText(known)}.</Caution>
      )}
      {unanswered.length > 0 && (
        <Caution>The events of members that are down are missing: {listText(unanswered)}.</Caution>
      )}
      {history.more && (
        <Caution>
          Only the newest events are shown.{" "}
          <a href={href({ view, query: { ...query, until: history.next_until } })}>
            See the older ones.
          </a>
        </Caution>
      )}
    </>
  );
}

/** Events, newest first. `ofOne` omits the member's name, for a view of a single member. */
export function Events(
  { events, first, ofOne }: {
    events: readonly HistoryEventRecord[];
    first: number;
    ofOne?: boolean;
  },
): VNode {
  if (events.length === 0) return <Empty>No events in this time range.</Empty>;
  return (
    <div class="rows">
      <Some of={foldedRows(eventRows(events))} first={first}>
        {(rows) =>
          rows.length === 1
            ? <Event key={keyOf(rows[0]!)} row={rows[0]!} ofOne={ofOne} />
            : <Folded key={keyOf(rows[0]!)} rows={rows} ofOne={ofOne} />}
      </Some>
    </div>
  );
}

function keyOf({ first: { at, node, event, schedule, check, name, batch } }: EventRow): string {
  return [at, node, event, schedule, check, name, batch].join();
}

/** One row of the history, with details as children. `hidesCause` omits the fault that a repair has fixed. */
export function Event(
  { row: { first: event, nodes }, ofOne, hidesCause, children }: {
    row: EventRow;
    hidesCause?: boolean;
    ofOne?: boolean;
    children?: ComponentChildren;
  },
): VNode {
  const nowMs = useShell().connection.now();
  const { action } = event;
  const isDone = event.status === "repaired" && action?.code === 0;
  const work = action &&
    (isDone && hidesCause ? describeRepair(event) : describeWork(event, action));
  return (
    <div class="event">
      <Clock at={event.at} />
      <span>
        <Badge {...eventLabel(event)} />
      </span>
      <div class="lines">
        <div class="inline">
          {event.schedule && event.subject !== "silence" && (
            <CheckName schedule={event.schedule} check={event.check} />
          )}
          {event.batch && (
            <a href={href({ view: "batches", name: event.batch })}>
              {event.file || event.reason || <BatchTitle id={event.batch} />}
            </a>
          )}
          {event.deployment && (
            <a href={href({ view: "deployments", name: event.deployment })}>
              deployment {event.deployment}
            </a>
          )}
          {isChange(event)
            ? <span class="muted">{originText(event)}</span>
            : !ofOne && <Members names={nodes} />}
        </div>
        {event.silence
          ? <p class="muted">{describeSilence(event, nowMs)}</p>
          : !event.batch && !isDone && (
            <div class="muted">
              <Reason of={event} />
            </div>
          )}
        <Causes of={event.causes} />
        {event.seen_by?.includes(event.node) === false && (
          <p class="muted">seen by {listText(event.seen_by)}</p>
        )}
        {action &&
          (!hasFurtherLines(action) ? <p class={isDone ? undefined : "muted"}>{work}</p> : (
            <details>
              <summary>{work}</summary>
              <Output text={action.output} />
            </details>
          ))}
        {event.log && (
          <details>
            <summary>Last lines</summary>
            <Output text={event.log} />
          </details>
        )}
        {isDone && !hidesCause && event.reason && (
          <p class="muted">Before: {shortReasonText(event)}</p>
        )}
        {children}
      </div>
    </div>
  );
}

/** The command or the files of a batch, whose pause or cancellation has only its id. */
function BatchTitle({ id }: { id: string }): VNode {
  const { batches } = useResource<BatchesRecord>("batches", []).data ?? {};
  return <>{titleBatch(batches?.find(({ batch }) => batch === id) ?? {}) || id}</>;
}

/** One line for the changes of many checks, until it is opened. */
function Folded({ rows, ofOne }: { rows: readonly EventRow[]; ofOne?: boolean }): VNode {
  const [isOpen, setOpen] = useState(false);
  const { first } = rows[0]!;
  if (isOpen) return <>{rows.map((row) => <Event key={keyOf(row)} row={row} ofOne={ofOne} />)}</>;
  return (
    <div class="event">
      <Clock at={first.at} />
      <span>
        <Badge {...eventLabel(first)} />
      </span>
      <div class="lines">
        <div class="inline">
          <CheckName schedule={first.schedule} check={undefined} />
          <button type="button" class="link" onClick={() => setOpen(true)}>
            {counted(new Set(rows.map(({ first }) => first.check)).size, "check")}
          </button>
          {!ofOne && <Members names={rows.flatMap(({ nodes }) => nodes)} />}
        </div>
      </div>
    </div>
  );
}

/**
 * The link to the history of all members up to the start of some failures. Nothing if one link cannot show the
 * starts of all.
 */
export function ChangesBefore({ starts }: { starts: readonly MemberOccurrence[] }): VNode | null {
  const [firstMs, lastMs] = findSpan(starts);
  if (starts.length === 0 || lastMs - firstMs > AFTER_MS) return null;
  const until = new Date(firstMs + AFTER_MS).toISOString();
  return <a href={href({ view: "history", query: { until } })}>What changed before?</a>;
}

/** The starts of some failures, if they differ, each with the link to its history. */
export function FailureStarts({ starts }: { starts: readonly MemberOccurrence[] }): VNode {
  return (
    <Occurrences of={starts} noun="failure" detail="began">
      {(each) => <ChangesBefore starts={[each]} />}
    </Occurrences>
  );
}

/** The change of a silence, with its period in local times. */
function describeSilence(
  event: HistoryEventRecord,
  nowMs: number,
): string {
  return describeSilenceEdit(
    readSilence(event)!,
    { change: event.change, comment: event.author?.comment },
    ({ fromMs, untilMs }) =>
      `${fromMs ? `from ${clockText(fromMs, nowMs)} ` : ""}until ${clockText(untilMs, nowMs)}`,
  );
}

/** Where a batch ran, who made a change, and through which member. */
export function originText({ event, author, signer, node, ran_on }: HistoryEventRecord): string {
  const who = authorText({ author: author && { ...author, atMs: 0 }, signer });
  return `${ran_on ? `on ${ran_on}, ` : ""}${event === "batch" ? "sent " : ""}${
    who && `by ${who} `
  }via ${node}`;
}

/** The timeline and the events of a schedule, or of one of its checks, across its members. */
export function CheckHistory(
  { route, schedule, check, members }: {
    route: Route;
    schedule: string;
    check?: string;
    members: readonly MemberStatusRecord[];
  },
): VNode {
  const query = { check: check === undefined ? schedule : `${schedule}/${check}` };
  return (
    <Loaded resource={useHistory(route, query)}>
      {(history) => {
        // The parameter also matches checks with this name in other schedules, and most silences, so filter
        // again.
        const events = history.events.filter((each) => each.schedule === schedule);
        const periods = periodsOf(events, members)
          .filter(({ subject }) => subject.startsWith(`${schedule}/`));
        const lanes = Array.from(Map.groupBy(periods, ({ node }) => node), ([node, periods]) => (
          { label: node, href: href({ view: "members", name: node }), periods }
        )).sort((a, b) => compareNaturally(a.label, b.label));
        const only = new Set(members.map(({ node }) => node));
        const [last] = periods.filter(({ fromMs, isDeploy }) => fromMs > -Infinity && !isDeploy)
          .sort((a, b) => b.fromMs - a.fromMs);
        return (
          <>
            <Gaps history={history} query={{ ...route.query, ...query }} only={only} />
            {last && periods.every(({ toMs }) => toMs < Infinity) && (
              <p class="padded muted">
                The last problem began at <Clock at={last.fromMs} />.{" "}
                <ChangesBefore starts={[{ node: last.node, fromMs: last.fromMs }]} />
              </p>
            )}
            <Timeline route={route} lanes={lanes} />
            <Events events={events} first={10} />
          </>
        );
      }}
    </Loaded>
  );
}

/** One line of a timeline. */
export interface Lane {
  readonly label: string;
  readonly href?: string;
  readonly periods: readonly ProblemSpan[];
}

/**
 * Draws lanes on a time axis that starts shortly before the first period. The time between periods has no
 * colour, because the history records only problems and does not prove that a check ran.
 */
export function Timeline({ route, lanes }: { route: Route; lanes: readonly Lane[] }): VNode | null {
  const nowMs = useShell().connection.now();
  if (lanes.length === 0) return null;
  const all = lanes.flatMap(({ periods }) => periods);
  const firstMs = all.reduce((least, { fromMs }) => Math.min(least, fromMs), nowMs);
  const spanMs = Math.min(
    rangeOf(route).durationMs,
    Math.max(AXIS_MIN_MS, (nowMs - firstMs) * 1.1),
  );
  const percent = (timeMs: number) =>
    Math.min(100, Math.max(0, 100 - 100 * (nowMs - timeMs) / spanMs));
  const describe = ({ subject, tone, fromMs, toMs }: ProblemSpan) =>
    `${subject} ${TONES[tone]}`.trim() +
    (fromMs === toMs ? " at " : " from ") +
    (fromMs === -Infinity ? "earlier" : clockText(fromMs, nowMs)) +
    (fromMs === toMs ? "" : ` to ${toMs === Infinity ? "now" : clockText(toMs, nowMs)}`);
  return (
    <div class="timeline">
      <Some of={lanes} first={12}>
        {({ label, href, periods }) => (
          <div class="lane" key={label}>
            {href ? <a href={href} title={label}>{label}</a> : <span title={label}>{label}</span>}
            <div
              class="track"
              role="img"
              aria-label={`${counted(periods.length, "period")}, the last: ${
                describe(periods.at(-1)!)
              }`}
            >
              {periods.toSorted((a, b) => compareTones(b.tone, a.tone)).map((period, index) => (
                <span
                  key={index}
                  class={period.tone}
                  title={describe(period)}
                  style={{
                    right: `${100 - percent(period.toMs)}%`,
                    width: `${percent(period.toMs) - percent(period.fromMs)}%`,
                  }}
                />
              ))}
            </div>
          </div>
        )}
      </Some>
      <div class="lane">
        <span />
        <div class="axis">
          {[1, 0.5, 0].map((share) => <Clock key={share} at={nowMs - share * spanMs} />)}
        </div>
      </div>
      <p class="counts">
        {[...new Set(all.map(({ tone }) => tone))].sort(compareTones).map((tone) => (
          <span key={tone}>
            <span class="track key">
              <span class={tone} />
            </span>
            {TONES[tone]}
          </span>
        ))}
      </p>
    </div>
  );
}
