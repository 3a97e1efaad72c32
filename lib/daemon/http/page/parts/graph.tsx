/**
 * The graph of one measured value, with its legend. The pointer, a finger or the arrow keys select a sample.
 * @module
 */
import {
  Fragment,
  h,
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import type { UPlot } from "../../../../base/npm/uplot.ts";
import type { GraphLineRecord } from "../../../../model/views/records/graph_records.ts";
import { href } from "../data/route.ts";
import { watchTheme } from "../data/theme.ts";
import { describeMarksAt, selectMarks } from "../model/graph_marks.ts";
import {
  describeThreshold,
  describeValue,
  findNearestSample,
  findSampleAt,
  findValueAxis,
  formatValue,
  type GraphSample,
  listSamples,
  listThresholds,
  pickSample,
} from "../model/graphs.ts";
import {
  clockText,
  compareNaturally,
  escaped,
  listText,
  valueName,
  widestPx,
} from "../model/words.ts";
import { CheckName } from "./layout.tsx";
import { drawPlot, type PlotInput } from "./plot.ts";

/** A mark this near to the selected time is described. */
const MARK_SLACK_PX = 14;
/** By how many samples each key moves. */
const KEY_STEPS = new Map(
  Object.entries({
    Home: -Infinity,
    PageUp: -10,
    ArrowLeft: -1,
    ArrowUp: 0,
    ArrowDown: 0,
    ArrowRight: 1,
    PageDown: 10,
    End: Infinity,
  }),
);
const UNIT_SUFFIXES = new Map([["%", " (%)"], ["/s", " per second"]]);

/** The selected time, and the sample at that time, unless all lines have a gap there. */
interface Selection {
  readonly atMs: number;
  readonly sample?: GraphSample | undefined;
}

/** What the graphs of a card have in common, so that they can be read together. */
export interface SharedAxes extends Pick<PlotInput, "times" | "labelLength" | "fitLabels"> {
  /** The time of the response. The axis of a member that is down ends earlier. */
  readonly nowMs: number;
  /** The time that is selected in any of them. */
  readonly cursorMs: number | undefined;
  readonly moveCursor: (atMs: number | undefined) => void;
}

interface GraphInput extends Pick<PlotInput, "graph" | "marks" | "colors"> {
  readonly axes: SharedAxes;
  /** The members that do not answer. */
  readonly absent: readonly string[];
  /** Whether it is among the graphs of one member, and must name its check. */
  readonly ofMember: boolean;
}

/** One graph. Its legend has the values at the selected time, or else those of the last run. */
export function Graph(
  { graph, marks: allMarks, colors, axes, absent, ofMember }: GraphInput,
): VNode {
  const { nowMs, cursorMs, moveCursor } = axes;
  const axis = useMemo(() => findValueAxis(graph), [graph]);
  const marks = useMemo(() => selectMarks(allMarks, graph), [graph, allMarks]);
  const input: PlotInput = { ...axes, graph, axis, marks, colors };
  const element = useRef<HTMLDivElement>(null);
  const plot = usePlot(element, input);
  const [own, setOwn] = useState<Selection>();
  const selected = own?.atMs === cursorMs ? own : undefined;
  const select = (selection: Selection | undefined) => {
    if (selection !== undefined || selected !== undefined) moveCursor(selection?.atMs);
    setOwn(selection);
  };
  // A disk has a graph of its free bytes too.
  const name = valueName(graph) + (UNIT_SUFFIXES.get(graph.unit) ?? "");
  const latest = graph.lines.map(({ segments }) =>
    formatValue(segments.at(-1)!.values.at(-1)!, graph.unit)
  );
  const point = (event: PointerEvent) => select(plot && selectAt(plot, input, event));
  const press = (event: KeyboardEvent) => {
    const sample = selectByKey(input, selected?.sample, event.key);
    if (sample === undefined) return;
    event.preventDefault();
    select({ atMs: sample.atMs, sample });
  };
  const readValue = (line: GraphLineRecord) => {
    if (cursorMs !== undefined) return findSampleAt(line, cursorMs);
    if (!line.current && !line.last_known) return undefined;
    return findSampleAt(line, line.segments.at(-1)!.times_ms.at(-1)!);
  };
  const entries = [
    ...graph.lines.map((line) => ({ node: line.node, sample: readValue(line), lack: "no value" })),
    ...absent.map((node) => ({ node, sample: undefined, lack: "no answer" })),
  ].sort((a, b) => compareNaturally(a.node, b.node));
  const lastKnown = graph.lines.filter((line) => line.last_known).map(({ node }) => node);
  const widths = [
    ...latest.map((text, index) => graph.lines[index]!.last_known ? `${text}, last known` : text),
    ...absent.length > 0 ? ["no answer"] : [],
  ];
  return (
    <figure class="graph">
      <figcaption class="inline">
        <div class="inline">
          <h3>
            {ofMember && (
              <>
                <CheckName schedule={graph.schedule} check={graph.check} />
                {": "}
              </>
            )}
            {name}
          </h3>
          {graph.description && <span class="muted">{graph.description}</span>}
        </div>
        <span class="counts">
          {listThresholds(graph).map((each, index) => (
            <span key={index} class={each.level === "warning" ? "warning" : "fail"}>
              <span class="dashes" />
              {describeThreshold(each, graph.unit)}
              {each.nodes.length < graph.lines.length && ` on ${listText(each.nodes)}`}
            </span>
          ))}
        </span>
      </figcaption>
      <div
        class={ofMember ? "plot low" : "plot"}
        role="application"
        aria-label={escaped(`Graph of ${name}; the arrow keys select a value`)}
        tabIndex={0}
        onPointerDown={point}
        onPointerMove={point}
        // The value under a finger can be read only after the finger is lifted.
        onPointerLeave={({ pointerType }) => pointerType === "mouse" && select(undefined)}
        onBlur={() => select(undefined)}
        onKeyDown={press}
      >
        <div ref={element} />
        <div role="status">
          {plot && cursorMs !== undefined && (
            <Cursor {...{ plot, input, selected, nowMs }} atMs={cursorMs} />
          )}
        </div>
      </div>
      <ul class="graph-legend" style={{ "--value-width": `${widestPx(widths)}px` }}>
        {entries.map(({ node, sample, lack }) => (
          <li key={node} title={sample && `At ${clockText(sample.atMs, nowMs)}`}>
            <span class="swatch" style={{ "--tone": colors.get(node) }} />
            <a class="one-line" href={href({ view: "members", name: node })}>
              {node}
            </a>
            <b>{sample ? formatValue(sample.value, graph.unit) : lack}</b>
            {lastKnown.includes(node) && <span class="muted one-line">last known</span>}
          </li>
        ))}
      </ul>
    </figure>
  );
}

/** Draws a graph into an element, and again whenever its data, its marks, its width or the theme changes. */
function usePlot(element: { current: HTMLElement | null }, input: PlotInput): UPlot | undefined {
  const [plot, setPlot] = useState<UPlot>();
  const [width, setWidth] = useState(0);
  const [themeChanges, setThemeChanges] = useState(0);
  useEffect(() => watchTheme(() => setThemeChanges((count) => count + 1)), []);
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry!.contentRect.width));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    if (width === 0) return undefined;
    const drawn = drawPlot(element.current!, input);
    // uPlot computes its scales in a microtask.
    queueMicrotask(() => setPlot(drawn));
    return () => drawn.destroy();
  }, [input.graph, input.marks, ...input.times, input.labelLength, width, themeChanges]);
  return plot;
}

/** A line at the selected time. The graph with the selection also has the exact value, and the marks there. */
function Cursor(
  { plot, input: { graph, axis: { scale }, marks, colors, times }, atMs, nowMs, selected }: {
    plot: UPlot;
    input: PlotInput;
    atMs: number;
    nowMs: number;
    selected: Selection | undefined;
  },
): VNode {
  const { sample } = selected ?? {};
  const [left, top, height, width] = (["left", "top", "height", "width"] as const)
    .map((side) => plot.bbox[side] / devicePixelRatio) as [number, number, number, number];
  const x = left + plot.valToPos(Math.max(times[0], atMs), "x");
  const slackMs = MARK_SLACK_PX * (times[1] - times[0]) / width;
  // The label moves from the right of the line to its left, so that it never leaves the graph.
  const shift = `${-100 * x / plot.width}%`;
  const readout = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (readout.current) keepBelowHeader(readout.current);
  });
  return (
    <div class="cursor" style={{ left: `${x}px`, top: `${top}px`, height: `${height}px` }}>
      {sample && (
        <span
          class="dot"
          style={{
            top: `${plot.valToPos(sample.value / scale, "y")}px`,
            "--tone": colors.get(sample.node),
          }}
        />
      )}
      {selected && (
        <div ref={readout} class="readout" style={{ translate: shift }}>
          <p>
            {sample && `${sample.node}: `}
            <b>{sample ? describeValue(sample.value, graph.unit) : "No value"}</b>{" "}
            <span class="muted">at {clockText(atMs, nowMs)}</span>
          </p>
          {describeMarksAt(marks, { atMs, slackMs, nowMs }).map((line) => <p key={line}>{line}</p>)}
        </div>
      )}
    </div>
  );
}

/** Moves a readout down by as much as the sticky header would hide. */
function keepBelowHeader(readout: HTMLElement): void {
  readout.style.marginBottom = "0";
  const { bottom } = document.querySelector("header")!.getBoundingClientRect();
  readout.style.marginBottom = `${Math.min(0, readout.getBoundingClientRect().top - bottom)}px`;
}

function selectAt(
  plot: UPlot,
  { graph, axis: { scale }, times }: PlotInput,
  event: PointerEvent,
): Selection {
  const { left, top, width } = plot.over.getBoundingClientRect();
  const timeMs = plot.posToVal(Math.min(width, Math.max(0, event.clientX - left)), "x");
  const sample = pickSample(graph, {
    timeMs,
    value: scale * plot.posToVal(event.clientY - top, "y"),
    msPerPx: (times[1] - times[0]) / width,
    valuePerPx: scale * (plot.posToVal(0, "y") - plot.posToVal(1, "y")),
  });
  return { atMs: sample?.atMs ?? timeMs, sample };
}

/** The keys of `KEY_STEPS` move along a line, and up and down to another line. Undefined for any other key. */
function selectByKey(
  { graph: { lines }, times }: PlotInput,
  current: GraphSample | undefined,
  key: string,
): GraphSample | undefined {
  const step = KEY_STEPS.get(key);
  if (step === undefined) return undefined;
  const index = lines.findIndex(({ node }) => node === current?.node);
  if (current === undefined || index === -1) {
    return listSamples(lines[0]!).at(key === "Home" ? 0 : -1);
  }
  const lineStep = Number(key === "ArrowDown") - Number(key === "ArrowUp");
  const line = lines.at((index + lineStep) % lines.length)!;
  const nearest = findNearestSample(line, current.atMs)!;
  const samples = listSamples(line, [times[0], Infinity]);
  const next = samples.findIndex(({ atMs }) => atMs === nearest.atMs) + step;
  return samples[Math.max(0, Math.min(samples.length - 1, next))] ?? nearest;
}
