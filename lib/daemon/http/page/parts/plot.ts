/**
 * Draws the lines, the axes, the thresholds and the marks of a graph with uPlot.
 * @module
 */
import { UPlot } from "../../../../base/npm/uplot.ts";
import type {
  GraphLineRecord,
  GraphRecord,
} from "../../../../model/views/records/graph_records.ts";
import {
  type AxisRange,
  labelValues,
  listBounds,
  listThresholds,
  type ValueAxis,
} from "../model/graphs.ts";
import { MARK_LABELS, type ShownMark } from "../model/graph_marks.ts";
import { escaped } from "../model/words.ts";

const THRESHOLD_COLORS = { warning: "#f0a51a", critical: "#e03e45" };
/** The key in `page.css` has the same styles. A narrow band is darker, so that a short failure is seen. */
const FAILURE_COLORS = { band: "#e03e4526", narrow: "#e03e4570", edge: "#e03e45" };
const FAILURE_NARROW_PX = 8;
/** Events are grey, so that they are not taken for the line of a member. */
const EVENT_STYLES = {
  crash: { width: 2, dashes: [8, 2] },
  reboot: { width: 1.5, dashes: [] },
  rollback: { width: 1.5, dashes: [1.5, 3] },
  deploy: { width: 1, dashes: [5, 4] },
} as const;
/** The room above the lines for the labels of marks. */
const TOP_PX = 16;
const FAILURE_MIN_PX = 3;
/** The mode of `UPlot.join` in which a gap lasts until the line's own next sample, and not another line's. */
const EXPAND_GAPS = 2;
const GRID = { stroke: "#8790a033", width: 1 };
const FONT = "11px Inter, system-ui, sans-serif";
/** The steps of an axis of sizes, and of times from one hour on. */
const BYTE_STEPS = Array.from({ length: 60 }, (_, power) => 2 ** power);
const TIME_STEPS = [1, 2, 5, 10, 30, 60, 120, 360, 720].map((minutes) => 60 * minutes)
  .concat([1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 10_000].map((days) => 86_400 * days));

/** A graph, with what it shares with the other graphs of its card. */
export interface PlotInput {
  readonly graph: GraphRecord;
  readonly axis: ValueAxis;
  readonly marks: readonly ShownMark[];
  /** By member. */
  readonly colors: ReadonlyMap<string, string>;
  /** In Unix milliseconds. */
  readonly times: AxisRange;
  /** The number of characters for which the vertical axis has room. */
  readonly labelLength: number;
  /** Takes the length of its longest label. */
  readonly fitLabels: (length: number) => void;
}

/** Draws a graph that fills an element, with labels in that element's colour. The caller must destroy it. */
export function drawPlot(element: HTMLElement, input: PlotInput): UPlot {
  const { graph, axis: { scale, range }, marks, colors, times, labelLength, fitLabels } = input;
  const columns = graph.lines.map((line) => toColumns(line, scale));
  const data = UPlot.join(columns, graph.lines.map(() => [0, EXPAND_GAPS]));
  const label = (values: number[]) =>
    labelValues(values, graph.unit).map((text, at) =>
      Number.isFinite(values[at]) ? escaped(text) : ""
    );
  const axis = { stroke: getComputedStyle(element).color, font: FONT, grid: GRID, ticks: GRID };
  const isSize = graph.unit === "B" && scale === 1;
  const isLong = graph.unit === "s" && range[1] >= 3_600;
  return new UPlot(
    {
      width: element.clientWidth,
      height: element.clientHeight,
      ms: 1,
      padding: [TOP_PX, 16, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: { x: { range: times }, y: { range } },
      axes: [
        { ...axis, size: 30, space: 70, values: (_, splits) => labelTimes(splits) },
        {
          ...axis,
          space: 22,
          size: (_, labels) => {
            const length = Math.max(labelLength, ...(labels ?? []).map((it) => it.length));
            if (length > labelLength) fitLabels(length);
            return 20 + 6.5 * length;
          },
          values: (_, splits) => label(splits.map((split) => split * scale)),
          ...isSize && { incrs: BYTE_STEPS },
          ...isLong && { incrs: TIME_STEPS },
        },
      ],
      series: [
        {},
        ...graph.lines.map((line): UPlot.Series => {
          const stroke = colors.get(line.node)!;
          // A sample between two gaps has no line, so it is drawn as a dot.
          const single = line.segments.filter(({ values }) => values.length === 1)
            .map(({ times_ms }) => data[0].indexOf(times_ms[0]!));
          const points = { show: false, filter: single, size: 5, fill: stroke };
          return { stroke, width: 1.5, points };
        }),
      ],
      hooks: {
        drawAxes: [(plot) => {
          const shown = marks.filter(({ to_ms }) => to_ms >= times[0]);
          drawFailures(plot, shown);
          drawEvents(plot, shown, axis.stroke);
          drawThresholds(plot, graph, { scale, range });
        }],
      },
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

/** `14:05` in the local zone, with seconds if the labels need them. Midnight is the date: `Jan 31`. */
function labelTimes(timesMs: readonly number[]): string[] {
  const length = timesMs.some((timeMs) => timeMs % 60_000 !== 0) ? 8 : 5;
  return timesMs.map((timeMs) => {
    const time = new Date(timeMs);
    const clock = time.toTimeString();
    return clock.startsWith("00:00:00") ? time.toDateString().slice(4, 10) : clock.slice(0, length);
  });
}

/** The place of a time on the canvas, within the axis. */
function findX(plot: UPlot, timeMs: number): number {
  const { left, width } = plot.bbox;
  return Math.min(left + width, Math.max(left, plot.valToPos(timeMs, "x", true)));
}

/**
 * A red band for each failure, of which another check's has only the edge. They are one path, so the bands of many
 * members are no darker than one.
 */
function drawFailures(plot: UPlot, marks: readonly ShownMark[]): void {
  const { ctx, bbox: { top, height } } = plot;
  const leastPx = FAILURE_MIN_PX * devicePixelRatio;
  const paths = { band: new Path2D(), narrow: new Path2D(), edge: new Path2D() };
  for (const { kind, from_ms, to_ms } of marks) {
    if (kind !== "failure" && kind !== "other") continue;
    const left = findX(plot, from_ms);
    const width = Math.max(leastPx, findX(plot, to_ms) - left);
    paths.edge.rect(left, top + height, width, leastPx);
    if (kind === "other") continue;
    paths[width < FAILURE_NARROW_PX * devicePixelRatio ? "narrow" : "band"].rect(
      left,
      top,
      width,
      height,
    );
  }
  ctx.save();
  for (const part of ["band", "narrow", "edge"] as const) {
    ctx.fillStyle = FAILURE_COLORS[part];
    ctx.fill(paths[part]);
  }
  ctx.restore();
}

/** A vertical line for each crash, reboot, rollback and deploy. They get labels in this order, while there is room. */
function drawEvents(plot: UPlot, marks: readonly ShownMark[], color: string): void {
  const { ctx, bbox: { top, height } } = plot;
  const labelled: AxisRange[] = [];
  ctx.save();
  ctx.strokeStyle = color;
  ctx.font = FONT.replace(/^\d+/, (size) => `${Number(size) * devicePixelRatio}`);
  ctx.textAlign = "left";
  ctx.textBaseline = "bottom";
  ctx.fillStyle = color;
  for (const kind of Object.keys(EVENT_STYLES) as (keyof typeof EVENT_STYLES)[]) {
    const style = EVENT_STYLES[kind];
    const { width } = ctx.measureText(`${MARK_LABELS[kind]} `);
    ctx.lineWidth = style.width * devicePixelRatio;
    ctx.setLineDash(style.dashes.map((px) => px * devicePixelRatio));
    ctx.beginPath();
    for (const { from_ms } of marks.filter((mark) => mark.kind === kind)) {
      const x = findX(plot, from_ms);
      ctx.moveTo(x, top);
      ctx.lineTo(x, top + height);
      const left = Math.min(x - width / 2, ctx.canvas.width - width);
      if (labelled.some(([start, end]) => left < end && start < left + width)) continue;
      labelled.push([left, left + width]);
      ctx.fillText(MARK_LABELS[kind], left, top - 2 * devicePixelRatio);
    }
    ctx.stroke();
  }
  ctx.restore();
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
