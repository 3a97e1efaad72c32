/**
 * The graph of one measured value, with its legend. The pointer, a finger or the arrow keys select a sample.
 * @module
 */
import {
  h,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
  type VNode,
} from "../../../../base/npm/preact.ts";
import type { UPlot } from "../../../../base/npm/uplot.ts";
import { href } from "../data/route.ts";
import { watchTheme } from "../data/theme.ts";
import {
  describeThreshold,
  describeValue,
  findSampleAt,
  findValueAxis,
  formatValue,
  type GraphSample,
  listSamples,
  listThresholds,
  pickSample,
} from "../model/graphs.ts";
import { clockText, escaped, listText, valueName, widestPx } from "../model/words.ts";
import { drawPlot, findLineColor, type PlotInput } from "./plot.ts";

/** The legend shows a member's value up to this share of the time axis beyond the end of its line. */
const SLACK_SHARE = 0.01;

/** The selected time, and the sample at that time, unless all lines have a gap there. */
interface Selection {
  readonly atMs: number;
  readonly sample?: GraphSample | undefined;
}

/** One graph. Its legend has the values at the selected time, or else those of the last run. */
export function Graph(input: PlotInput): VNode {
  const { graph, nodes, times: [fromMs, toMs] } = input;
  const element = useRef<HTMLDivElement>(null);
  const plot = usePlot(element, input);
  const [selected, setSelected] = useState<Selection>();
  // A disk has a graph of its free bytes too.
  const name = valueName(graph) + (graph.unit === "%" ? " (%)" : "");
  const latest = graph.lines.map(({ segments }) =>
    formatValue(segments.at(-1)!.values.at(-1)!, graph.unit)
  );
  const point = (event: PointerEvent) => setSelected(plot && selectAt(plot, input, event));
  const press = (event: KeyboardEvent) => {
    const sample = selectByKey(input, selected?.sample, event.key);
    if (sample === undefined) return;
    event.preventDefault();
    setSelected({ atMs: sample.atMs, sample });
  };
  return (
    <figure class="graph">
      <figcaption class="inline">
        <h3>{name}</h3>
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
        class="plot"
        role="application"
        aria-label={escaped(`Graph of ${name}; the arrow keys select a value`)}
        tabIndex={0}
        onPointerDown={point}
        onPointerMove={point}
        // The value under a finger can be read only after the finger is lifted.
        onPointerLeave={({ pointerType }) => pointerType === "mouse" && setSelected(undefined)}
        onBlur={() => setSelected(undefined)}
        onKeyDown={press}
      >
        <div ref={element} />
        <div role="status">{plot && selected && <Cursor {...{ plot, input, selected }} />}</div>
      </div>
      <ul class="graph-legend" style={{ "--value-width": `${widestPx(latest)}px` }}>
        {graph.lines.map((line) => {
          const { node } = line;
          const last = line.current ? listSamples(line).at(-1) : undefined;
          const sample = selected
            ? findSampleAt(line, selected.atMs, SLACK_SHARE * (toMs - fromMs))
            : last;
          return (
            <li key={node} title={sample && `At ${clockText(sample.atMs, toMs)}`}>
              <span class="swatch" style={{ "--tone": findLineColor(nodes, node) }} />
              <a class="one-line" href={href({ view: "members", name: node })}>{node}</a>
              <b>{sample ? formatValue(sample.value, graph.unit) : "no value"}</b>
            </li>
          );
        })}
      </ul>
    </figure>
  );
}

/** Draws a graph into an element, and again whenever its data, its width or the theme changes. */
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
  }, [input.graph, ...input.times, width, themeChanges]);
  return plot;
}

/** A line at the selected time, and the exact value of the selected sample. */
function Cursor(
  { plot, input: { graph, nodes, times }, selected: { atMs, sample } }: {
    plot: UPlot;
    input: PlotInput;
    selected: Selection;
  },
): VNode {
  const [left, top, height] = [plot.bbox.left, plot.bbox.top, plot.bbox.height]
    .map((px) => px / devicePixelRatio) as [number, number, number];
  const x = left + plot.valToPos(Math.max(times[0], atMs), "x");
  const { scale } = findValueAxis(graph, times[0]);
  const tone = sample && findLineColor(nodes, sample.node);
  // The label moves from the right of the line to its left, so that it never leaves the graph.
  const shift = `${-100 * x / plot.width}%`;
  return (
    <div class="cursor" style={{ left: `${x}px`, top: `${top}px`, height: `${height}px` }}>
      {sample && (
        <span
          class="dot"
          style={{ top: `${plot.valToPos(sample.value / scale, "y")}px`, "--tone": tone }}
        />
      )}
      <p class="readout" style={{ translate: shift }}>
        {sample && `${sample.node}: `}
        <b>{sample ? describeValue(sample.value, graph.unit) : "No value"}</b>{" "}
        <span class="muted">at {clockText(atMs, times[1])}</span>
      </p>
    </div>
  );
}

function selectAt(plot: UPlot, { graph, times }: PlotInput, event: PointerEvent): Selection {
  const { left, top, width } = plot.over.getBoundingClientRect();
  const timeMs = plot.posToVal(Math.min(width, Math.max(0, event.clientX - left)), "x");
  const { scale } = findValueAxis(graph, times[0]);
  const sample = pickSample(graph, {
    timeMs,
    value: scale * plot.posToVal(event.clientY - top, "y"),
    msPerPx: (times[1] - times[0]) / width,
    valuePerPx: scale * (plot.posToVal(0, "y") - plot.posToVal(1, "y")),
  });
  return { atMs: sample?.atMs ?? timeMs, sample };
}

/** Left and right move along a line, and up and down to another line. Undefined for any other key. */
function selectByKey(
  { graph: { lines }, times }: PlotInput,
  current: GraphSample | undefined,
  key: string,
): GraphSample | undefined {
  if (!key.startsWith("Arrow")) return undefined;
  const index = lines.findIndex(({ node }) => node === current?.node);
  if (current === undefined || index === -1) return listSamples(lines[0]!).at(-1);
  const lineStep = Number(key === "ArrowDown") - Number(key === "ArrowUp");
  const line = lines.at((index + lineStep) % lines.length)!;
  const nearest = findSampleAt(line, current.atMs, Infinity)!;
  const samples = listSamples(line);
  const step = Number(key === "ArrowRight") - Number(key === "ArrowLeft");
  const next = samples[samples.findIndex(({ atMs }) => atMs === nearest.atMs) + step];
  return next !== undefined && next.atMs >= times[0] ? next : nearest;
}
