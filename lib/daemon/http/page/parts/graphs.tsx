/**
 * The card with the graphs of a check or of a member. All its graphs have one time axis and one cursor.
 * @module
 */
import {
  Fragment,
  h,
  useEffect,
  useMemo,
  useRef,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import type { GraphsRecord } from "../../../../model/views/records/graph_records.ts";
import { type ApiResource, useResource } from "../data/resource.ts";
import { href, type PageQuery, type Route, withQuery } from "../data/route.ts";
import type { LastResult } from "../model/cells.ts";
import type { ProblemSpan } from "../model/events.ts";
import {
  assignColors,
  describeMarks,
  MARK_LABELS,
  markOtherFailures,
  type ShownMark,
} from "../model/graph_marks.ts";
import { findStartMs, listGraphNotes, toDrawnGraph } from "../model/graphs.ts";
import { TONES } from "../model/tones.ts";
import { clockText, compareNaturally, numberText } from "../model/words.ts";
import { Graph, type SharedAxes } from "./graph.tsx";
import { Range, rangeOf } from "./history.tsx";
import { Card, Loaded, Some } from "./layout.tsx";
import { Mark } from "./marks.tsx";
import { Clock } from "./time.tsx";

/** The pause between two requests: for graphs of up to a day, for longer ones, and without graphs. */
const POLL_MS = 10_000;
const POLL_IF_LONG_MS = 60_000;
const POLL_IF_EMPTY_MS = 30_000;
/** A request queries every member, so the pause is at least this long for each. */
const POLL_MS_PER_MEMBER = 50;
/** The shortest time axis. */
const SPAN_MIN_MS = 60_000;
/** The labels of a vertical axis have room for at least this many characters. */
const LABEL_LENGTH_MIN = 6;
/** A member's view loads this many graphs without a click. */
const MEMBER_GRAPHS = 48;
/** The number of members without an answer that a card lists at first. */
const ABSENT_MAX = 5;

/** The route of the API that has the graphs, with its parameters. */
interface GraphsSource {
  readonly path: string;
  readonly query: PageQuery;
}

interface CardInput {
  readonly route: Route;
  /** The members that may have lines, each with its last result if there is one. */
  readonly members: ReadonlyMap<string, LastResult | undefined>;
  /** Those that have left the cluster, as for a reboot. The daemon does not ask them. */
  readonly left?: readonly string[];
  /** Whether the status has a value. */
  readonly isMeasuring: boolean;
  /** The problems in the history of a member. */
  readonly problems?: readonly ProblemSpan[] | undefined;
}

/** The graphs of a check. Shows nothing if it measures nothing. */
export function CheckGraphs(
  { schedule, check, ...input }: CardInput & { schedule: string; check: string },
): VNode {
  return <GraphsCard {...input} path="graphs" query={{ schedule, check }} ofMember={false} />;
}

/** The graphs of all checks of a member. Shows nothing if they measure nothing. */
export function MemberGraphs({ name, ...input }: CardInput & { name: string }): VNode {
  const path = `members/${encodeURIComponent(name)}/graphs`;
  return <GraphsCard {...input} path={path} query={{}} ofMember />;
}

function useGraphs({ path, query }: GraphsSource, offset: number): ApiResource<GraphsRecord> {
  const url = withQuery(path, { ...query, offset: offset === 0 ? undefined : `${offset}` });
  const findPollMs = (record: GraphsRecord) => {
    const { total, left_out, no_values, too_old, unanswered } = record;
    const members = left_out + no_values.length + too_old.length;
    const usualMs = total === 0 ? POLL_IF_EMPTY_MS : isLong(query) ? POLL_IF_LONG_MS : POLL_MS;
    return Math.max(unanswered.length > 0 ? POLL_MS : usualMs, members * POLL_MS_PER_MEMBER);
  };
  return useResource(url, ["schedules"], { findPollMs });
}

function isLong({ period }: PageQuery): boolean {
  return period === "week" || period === "month";
}

function GraphsCard(input: CardInput & GraphsSource & { ofMember: boolean }): VNode | null {
  const { route, members, left = [], isMeasuring, ofMember, problems } = input;
  const { period } = rangeOf(route);
  const source = { path: input.path, query: { ...input.query, period } };
  const resource = useGraphs(source, 0);
  const { data } = resource;
  const absent = [...new Set([...data?.unanswered ?? [], ...left])]
    .filter((node) => !data?.nodes.includes(node));
  const listed = absent.slice(0, ABSENT_MAX);
  const colors = useColors(data && [...data.nodes, ...listed], members);
  // The card must not vanish with its control when a period has no values.
  const isShown = useRef(false);
  const isUnknown = absent.length > 0 && data?.no_values.length === 0;
  isShown.current ||= isMeasuring || !!data?.total || isUnknown;
  if (!isShown.current) return null;
  return (
    <Card title="Measured values" aside={<Range route={route} label="Graphs of the last" />}>
      <Loaded resource={resource}>
        {(record) => (
          <div class="rows">
            <Some of={absent} first={ABSENT_MAX}>
              {(node) => (
                <Absent key={node} node={node} color={colors.get(node)} last={members.get(node)} />
              )}
            </Some>
            {record.last_known?.map(({ node, at }) => (
              <LastKnownLines key={node} {...{ node, at }} color={colors.get(node)} />
            ))}
            <Plots
              key={period}
              {...{ source, record, colors, ofMember, problems }}
              absent={listed}
            />
          </div>
        )}
      </Loaded>
    </Card>
  );
}

/** The colours of the members with lines, and of those without an answer. */
function useColors(
  shown: readonly string[] | undefined,
  members: CardInput["members"],
): ReadonlyMap<string, string> {
  const colors = useRef<ReadonlyMap<string, string>>(new Map());
  return useMemo(() => {
    if (shown === undefined) return colors.current;
    const all = [...new Set([...members.keys(), ...shown])].sort(compareNaturally);
    colors.current = assignColors(shown, all, colors.current);
    return colors.current;
  }, [JSON.stringify(shown)]);
}

/** A member that does not answer, and whose lines come from the copy of its last hour. */
function LastKnownLines(
  { node, at, color }: { node: string; at: string; color: string | undefined },
): VNode {
  return (
    <p class="no-answer">
      {color && <span class="swatch" style={{ "--tone": color }} />}{" "}
      <a href={href({ view: "members", name: node })}>{node}</a> <b>does not answer.</b>{" "}
      Its lines are last known: its last hour, until <Clock at={at} />.
    </p>
  );
}

/** A member that does not answer, and of which no copy has values for the period. */
function Absent(
  { node, color, last }: { node: string; color: string | undefined; last: LastResult | undefined },
): VNode {
  return (
    <p class="inline no-answer">
      <span>
        {color && <span class="swatch" style={{ "--tone": color }} />}{" "}
        <a href={href({ view: "members", name: node })}>{node}</a> <b>does not answer.</b>{" "}
        Its graphs return with it.
      </span>
      {last && (
        <span>
          Last result: <Mark tone={last.tone} /> {TONES[last.tone]}, at <Clock at={last.at} />
        </span>
      )}
    </p>
  );
}

interface PlotsInput extends Pick<CardInput, "problems"> {
  readonly source: GraphsSource;
  readonly colors: ReadonlyMap<string, string>;
  readonly absent: readonly string[];
  readonly ofMember: boolean;
}

/** The time axis begins with the oldest sample of all pages. */
function Plots(
  { record, ...input }: PlotsInput & { record: GraphsRecord },
): VNode {
  const [laterStartMs, setLaterStartMs] = useState<Record<number, number>>({});
  const [labelLength, setLabelLength] = useState(LABEL_LENGTH_MIN);
  const [cursorMs, setCursorMs] = useState<number>();
  const nowMs = Date.parse(record.at);
  // The last hour of a member that has been down for days would be too narrow to read.
  const toMs = Date.parse((input.ofMember && record.last_known?.[0]?.at) || record.at);
  const startMs = Math.min(findStartMs(record.graphs), ...Object.values(laterStartMs));
  const axes: SharedAxes = {
    times: [Math.min(startMs, toMs - SPAN_MIN_MS), toMs],
    nowMs,
    labelLength,
    fitLabels: (length) => setLabelLength((most) => Math.max(most, length)),
    cursorMs,
    moveCursor: setCursorMs,
  };
  const onStart = (offset: number, atMs: number) =>
    setLaterStartMs((all) => ({ ...all, [offset]: atMs }));
  const notes = [
    ...startMs < Infinity ? [`Values since ${clockText(startMs, nowMs)}.`] : [],
    ...listGraphNotes(record, { isLong: isLong(input.source.query) }),
  ];
  return (
    <>
      {notes.length > 0 && <p class="muted">{notes.join(" ")}</p>}
      <GraphPage {...input} {...{ record, axes, onStart }} offset={0} />
    </>
  );
}

interface PageInput extends PlotsInput {
  readonly offset: number;
  readonly axes: SharedAxes;
  /** Takes the time of the oldest sample of a further page. */
  readonly onStart: (offset: number, atMs: number) => void;
}

/** The graphs of one response with their marks, and a button that loads the next ones. */
function GraphPage({ record, ...input }: PageInput & { record: GraphsRecord }): VNode {
  const { offset, axes, colors, absent, ofMember, problems = [] } = input;
  const next = offset + record.graphs.length;
  const [isContinued, setContinued] = useState(ofMember && next < MEMBER_GRAPHS);
  const rest = record.graphs.length === 0 ? 0 : record.total - next;
  const graphs = useMemo(
    () => record.graphs.map(toDrawnGraph).filter(({ lines }) => lines.length > 0),
    [record],
  );
  const marks = useMemo(
    () => [...record.marks, ...markOtherFailures(problems, record.graphs, axes.times)],
    [record, JSON.stringify(problems), ...axes.times],
  );
  return (
    <>
      {(offset === 0 || ofMember) && <MarkList {...{ marks, axes }} onlyFailures={offset > 0} />}
      {graphs.map((graph) => (
        <Graph
          key={JSON.stringify([graph.schedule, graph.check, graph.label, graph.unit])}
          {...{ graph, marks, axes, colors, absent, ofMember }}
        />
      ))}
      {rest > 0 && isContinued && <NextPage {...input} offset={next} />}
      {rest > 0 && !isContinued && (
        <button
          type="button"
          class="link more"
          onClick={() => setContinued(true)}
        >
          {numberText(rest)} more
        </button>
      )}
    </>
  );
}

function NextPage(input: PageInput): VNode {
  const resource = useGraphs(input.source, input.offset);
  const { data } = resource;
  useEffect(() => data && input.onStart(input.offset, findStartMs(data.graphs)), [data]);
  if (data !== undefined) return <GraphPage {...input} record={data} />;
  return <Loaded resource={resource}>{() => null}</Loaded>;
}

/** The key to the marks, which opens to their list, the newest first. A member's later pages add only failures. */
function MarkList(
  { marks, onlyFailures, axes: { times: [fromMs], nowMs } }: {
    onlyFailures: boolean;
    marks: readonly ShownMark[];
    axes: SharedAxes;
  },
): VNode | null {
  return useMemo(() => {
    const shown = marks.filter(({ kind, to_ms }) =>
      to_ms >= fromMs && (kind === "failure" || !onlyFailures)
    )
      .sort((a, b) => b.from_ms - a.from_ms);
    if (shown.length === 0) return null;
    const kinds = new Set<string>(shown.map(({ kind }) => kind));
    return (
      <details class="graph-marks">
        <summary>
          Marks:
          {Object.entries(MARK_LABELS).filter(([kind]) => kinds.has(kind)).map(([kind, label]) => (
            <span key={kind}>
              <span class={`key key-${kind}`} /> {label}
            </span>
          ))}
        </summary>
        <div class="lines">
          <Some of={shown} first={10}>
            {(mark) => <p key={JSON.stringify(mark)}>{describeMarks([mark], nowMs)}</p>}
          </Some>
        </div>
      </details>
    );
  }, [marks, fromMs, nowMs]);
}
