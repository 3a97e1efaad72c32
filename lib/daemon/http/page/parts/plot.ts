/**
 * Draws the lines, the axes and the thresholds of a graph with uPlot.
 * @module
 */
import { UPlot } from "../../../../base/npm/uplot.ts";
import type {
  GraphLineRecord,
  GraphRecord,
} from "../../../../model/views/records/graph_records.ts";
import {
  type AxisRange,
  findValueAxis,
  formatValue,
  listBounds,
  listThresholds,
  type ValueAxis,
} from "../model/graphs.ts";
import { escaped } from "../model/words.ts";

/** The colours of the members. They suit both themes, and differ from those of the thresholds. */
const LINE_COLORS = [
  "#3b82f6",
  "#1f9d63",
  "#a855f7",
  "#12b0c9",
  "#e361b0",
  "#8a9a1b",
  "#a9744f",
  "#8790a0",
  "#6558e8",
  "#5fc9a0",
];
const THRESHOLD_COLORS = { warning: "#f0a51a", critical: "#e03e45" };
/** The mode of `UPlot.join` in which a gap lasts until the line's own next sample, and not another line's. */
const EXPAND_GAPS = 2;
const GRID = { stroke: "#8790a033", width: 1 };
const FONT = "11px Inter, system-ui, sans-serif";
/** The steps of an axis of sizes, and of times from one hour on. */
const BYTE_STEPS = Array.from({ length: 60 }, (_, power) => 2 ** power);
const TIME_STEPS = [1, 2, 5, 10, 30, 60, 120, 360, 720].map((minutes) => 60 * minutes)
  .concat([1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 10_000].map((days) => 86_400 * days));

/** A graph, with what it shares with the other graphs of its check. */
export interface PlotInput {
  readonly graph: GraphRecord;
  /** The members of all graphs. A member's position decides its colour. */
  readonly nodes: readonly string[];
  /** In Unix milliseconds. */
  readonly times: AxisRange;
}

/** The colour of a member's line. */
export function findLineColor(nodes: readonly string[], node: string): string {
  return LINE_COLORS[nodes.indexOf(node)]!;
}

/** Draws a graph that fills an element, with labels in that element's colour. The caller must destroy it. */
export function drawPlot(element: HTMLElement, { graph, nodes, times }: PlotInput): UPlot {
  const { scale, range } = findValueAxis(graph, times[0]);
  const columns = graph.lines.map((line) => toColumns(line, scale));
  const data = UPlot.join(columns, graph.lines.map(() => [0, EXPAND_GAPS]));
  const label = (value: number) =>
    Number.isFinite(value) ? escaped(formatValue(value, graph.unit)) : "";
  const axis = { stroke: getComputedStyle(element).color, font: FONT, grid: GRID, ticks: GRID };
  const isSize = graph.unit === "B" && scale === 1;
  const isLong = graph.unit === "s" && range[1] >= 3_600;
  return new UPlot(
    {
      width: element.clientWidth,
      height: element.clientHeight,
      ms: 1,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: { x: { range: times }, y: { range } },
      axes: [
        { ...axis, size: 30, space: 70, values: (_, splits) => labelTimes(splits) },
        {
          ...axis,
          size: (_, labels) => 20 + 6.5 * Math.max(5, ...(labels ?? []).map((it) => it.length)),
          values: (_, splits) => splits.map((split) => label(split * scale)),
          ...isSize && { incrs: BYTE_STEPS },
          ...isLong && { incrs: TIME_STEPS },
        },
      ],
      series: [
        {},
        ...graph.lines.map((line): UPlot.Series => {
          const stroke = findLineColor(nodes, line.node);
          // A sample between two gaps has no line, so it is drawn as a dot.
          const single = line.segments.filter(({ values }) => values.length === 1)
            .map(({ times_ms }) => data[0].indexOf(times_ms[0]!));
          const points = { show: false, filter: single, size: 5, fill: stroke };
          return { stroke, width: 1.5, points };
        }),
      ],
      hooks: { drawAxes: [(plot) => drawThresholds(plot, graph, { scale, range })] },
    },
    data,
    element,
  );
}

/** The times and the values of a line. uPlot draws a gap at `null`. */
function toColumns({ segments }: GraphLineRecord, scale: number): UPlot.AlignedData {
  const last = segments.length - 1;
  return [
    segments.flatMap(({ times_ms }, at) =>
      at < last ? [...times_ms, times_ms.at(-1)! + 1] : times_ms
    ),
    segments.flatMap<number | null>(({ values }, at) => at < last ? [...values, null] : values).map(
      (value) => value === null ? null : value / scale,
    ),
  ];
}

/** `14:05` in the local zone, with seconds if the labels need them. */
function labelTimes(timesMs: readonly number[]): string[] {
  const length = timesMs.some((timeMs) => timeMs % 60_000 !== 0) ? 8 : 5;
  return timesMs.map((timeMs) => new Date(timeMs).toTimeString().slice(0, length));
}

function drawThresholds(
  plot: UPlot,
  graph: GraphRecord,
  { scale, range: [low, high] }: ValueAxis,
): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.lineWidth = 1.5 * devicePixelRatio;
  ctx.setLineDash([6 * devicePixelRatio, 4 * devicePixelRatio]);
  for (const threshold of listThresholds(graph)) {
    ctx.strokeStyle = THRESHOLD_COLORS[threshold.level];
    const bounds = listBounds(threshold).map((bound) => bound / scale);
    for (const bound of bounds.filter((each) => each >= low && each <= high)) {
      const y = plot.valToPos(bound, "y", true);
      ctx.beginPath();
      ctx.moveTo(bbox.left, y);
      ctx.lineTo(bbox.left + bbox.width, y);
      ctx.stroke();
    }
  }
  ctx.restore();
}
