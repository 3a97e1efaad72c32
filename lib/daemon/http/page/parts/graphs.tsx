/**
 * The card with the graphs of a check.
 * @module
 */
import { Fragment, h, useState, type VNode } from "../../../../base/npm/preact.ts";
import type { GraphsRecord } from "../../../../model/views/records/graph_records.ts";
import { type ApiResource, useResource } from "../data/resource.ts";
import { withQuery } from "../data/route.ts";
import { type AxisRange, findStartMs, listGraphNotes } from "../model/graphs.ts";
import { clockText, numberText } from "../model/words.ts";
import { Graph } from "./graph.tsx";
import { Card, Loaded } from "./layout.tsx";

/** The pause between two requests, for a check with graphs and for one without. */
const POLL_MS = 10_000;
const POLL_IF_EMPTY_MS = 30_000;
/** A request queries every member, so the pause is at least this long for each. */
const POLL_MS_PER_MEMBER = 50;
const HOUR_MS = 3_600_000;
/** The shortest time axis. */
const SPAN_MIN_MS = 60_000;

interface CheckQuery {
  readonly schedule: string;
  readonly check: string;
}

function useGraphs(query: CheckQuery, offset: number): ApiResource<GraphsRecord> {
  const path = withQuery("graphs", { ...query, offset: offset === 0 ? undefined : `${offset}` });
  return useResource<GraphsRecord>(path, ["schedules"], (record) => {
    const { total, left_out, no_values, too_old } = record;
    const members = left_out + no_values.length + too_old.length;
    return Math.max(total > 0 ? POLL_MS : POLL_IF_EMPTY_MS, members * POLL_MS_PER_MEMBER);
  });
}

/** Shows nothing for a check that measures nothing. `isMeasuring`: whether the status has a value of the check. */
export function Graphs(
  { isMeasuring, ...query }: CheckQuery & { isMeasuring: boolean },
): VNode | null {
  const resource = useGraphs(query, 0);
  const [isZoomed, setZoomed] = useState(false);
  const { data } = resource;
  if (!data?.total && !isMeasuring) return null;
  const toMs = Date.parse(data?.at ?? "");
  const startMs = findStartMs(data?.graphs.flatMap(({ lines }) => lines) ?? []);
  const fromMs = Math.max(Math.min(startMs, toMs - SPAN_MIN_MS), isZoomed ? toMs - HOUR_MS : 0);
  const aside = startMs < Infinity && (
    <span class="inline muted">
      Values since {clockText(startMs, toMs)}
      {toMs - startMs > HOUR_MS && (
        <button
          type="button"
          class="link"
          onClick={() => setZoomed(!isZoomed)}
        >
          {isZoomed ? "Show all" : "Show the last hour"}
        </button>
      )}
    </span>
  );
  return (
    <Card title="Measured values" aside={aside}>
      <Loaded resource={resource}>
        {(record) => {
          const notes = listGraphNotes(record);
          return (
            <div class="rows">
              {notes.length > 0 && <p class="muted">{notes.join(" ")}</p>}
              <GraphPage {...{ query, record }} offset={0} times={[fromMs, toMs]} />
            </div>
          );
        }}
      </Loaded>
    </Card>
  );
}

interface PageInput {
  readonly query: CheckQuery;
  readonly offset: number;
  readonly times: AxisRange;
}

/** The graphs of one response, and a button that loads the next ones. */
function GraphPage({ record, query, offset, times }: PageInput & { record: GraphsRecord }): VNode {
  const [isContinued, setContinued] = useState(false);
  const next = offset + record.graphs.length;
  const rest = record.graphs.length === 0 ? 0 : record.total - next;
  return (
    <>
      {record.graphs.filter(({ lines }) => lines.length > 0).map((graph) => (
        <Graph key={`${graph.label} ${graph.unit}`} {...{ graph, times }} nodes={record.nodes} />
      ))}
      {rest > 0 && isContinued && <NextPage {...{ query, times }} offset={next} />}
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
  const resource = useGraphs(input.query, input.offset);
  if (resource.data !== undefined) return <GraphPage {...input} record={resource.data} />;
  return <Loaded resource={resource}>{() => null}</Loaded>;
}
