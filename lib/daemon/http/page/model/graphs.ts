/**
 * What a graph shows: its ranges, its thresholds, the samples under the pointer, and the notes about its members.
 * @module
 */
import { COUNTER_UNIT } from "../../../../model/performance.ts";
import type {
  GraphLineRecord,
  GraphRecord,
  GraphsRecord,
  ThresholdRecord,
} from "../../../../model/views/records/graph_records.ts";
import { counted, formatExponent, isScaled, listText, needsExponent, valueText } from "./words.ts";

/** A threshold is inside the axis if it is at most this many times the largest value away from the values. */
const THRESHOLD_REACH = 4;
/** A sample this near to the pointer is preferred to the time under the pointer, so that a peak is easy to hit. */
const SNAP_PX = 12;
/** From within a gap, a sample is selected only at this distance. */
const TOUCH_PX = 6;
const EXACT_DIGITS = 15;
/** The times of samples are rounded, so a rate has few exact digits. */
const RATE_DIGITS = 3;
const RATE_UNIT = "/s";
const EXACT_FORMAT = new Intl.NumberFormat("en", { maximumSignificantDigits: EXACT_DIGITS });

/** One measurement. */
export interface GraphSample {
  readonly node: string;
  readonly atMs: number;
  readonly value: number;
}

/** The lowest and the highest value of an axis. */
export type AxisRange = [number, number];

/** The vertical axis of a graph. */
export interface ValueAxis {
  /** Values are divided by this before they are drawn, because uPlot cannot draw extreme numbers. Usually 1. */
  readonly scale: number;
  /** In multiples of `scale`. */
  readonly range: AxisRange;
}

/** A threshold of a graph, and the members that have it. */
export interface SharedThreshold extends ThresholdRecord {
  readonly nodes: readonly string[];
}

/** The graph as it is drawn. A counter becomes its rate between two samples, to which no threshold applies. */
export function toDrawnGraph(graph: GraphRecord): GraphRecord {
  if (graph.unit !== COUNTER_UNIT) return graph;
  const lines = graph.lines.map((line) => ({
    ...line,
    thresholds: [],
    segments: line.segments.flatMap(({ times_ms, values }) => {
      const rates: { times_ms: number[]; values: number[] }[] = [];
      values.forEach((value, index) => {
        const seconds = (times_ms[index]! - times_ms[index - 1]!) / 1_000;
        const rate = (value - values[index - 1]!) / seconds;
        // A counter that was reset has no rate.
        if (!(rate >= 0 && rate < Infinity)) return void rates.push({ times_ms: [], values: [] });
        rates.at(-1)!.times_ms.push(times_ms[index]!);
        rates.at(-1)!.values.push(Number(rate.toPrecision(RATE_DIGITS)));
      });
      return rates.filter(({ values }) => values.length > 0);
    }),
  }));
  return { ...graph, unit: RATE_UNIT, lines: lines.filter(({ segments }) => segments.length > 0) };
}

/** The samples of a line from `fromMs` to `toMs`, the oldest first. */
export function listSamples(
  { node, segments }: GraphLineRecord,
  [fromMs, toMs]: AxisRange = [-Infinity, Infinity],
): GraphSample[] {
  return segments.flatMap(({ times_ms, values }) => {
    const samples: GraphSample[] = [];
    for (let at = findIndex(times_ms, fromMs); (times_ms[at] ?? NaN) <= toMs; at++) {
      samples.push({ node, atMs: times_ms[at]!, value: values[at]! });
    }
    return samples;
  });
}

/** The index of the first of some ordered times that is not before `timeMs`, by binary search. */
function findIndex(timesMs: readonly number[], timeMs: number): number {
  let [low, high] = [0, timesMs.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timesMs[middle]! < timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The time of the oldest sample; `Infinity` if there is none. */
export function findStartMs(graphs: readonly GraphRecord[]): number {
  const lines = graphs.flatMap(({ lines }) => lines);
  return Math.min(...lines.map(({ segments }) => segments[0]!.times_ms[0]!));
}

/** The distinct thresholds of a graph, the warnings first. */
export function listThresholds({ lines }: GraphRecord): SharedThreshold[] {
  const all = lines.flatMap(({ node, thresholds }) => thresholds.map((each) => ({ node, each })));
  return [...Map.groupBy(all, ({ each }) => JSON.stringify(each)).values()]
    .map((same) => ({ ...same[0]!.each, nodes: same.map(({ node }) => node) }))
    .sort((a, b) => Number(a.level === "critical") - Number(b.level === "critical"));
}

/** The values at which a threshold is drawn. */
export function listBounds({ low, high }: ThresholdRecord): number[] {
  return [low, high].filter((bound) => bound !== undefined);
}

/** `critical above 90 %`. */
export function describeThreshold(threshold: ThresholdRecord, unit: string): string {
  const { level, low, high, inverted } = threshold;
  const bounds = [...new Set(listBounds(threshold))].map((bound) => formatValue(bound, unit));
  if (low === high) return `${level} ${inverted ? "at" : "unless"} ${bounds[0]}`;
  if (low !== undefined && high !== undefined) {
    return `${level} ${inverted ? "from" : "outside"} ${bounds.join(" to ")}`;
  }
  return `${level} ${(low === undefined) === !inverted ? "above" : "below"} ${bounds[0]}`;
}

/** The vertical axis. It leaves out a threshold that is so far away that the lines would be flat. */
export function findValueAxis(graph: GraphRecord): ValueAxis {
  const values = graph.lines.flatMap(({ segments }) => segments.flatMap(({ values }) => values));
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const reach = THRESHOLD_REACH * Math.max(Math.abs(least), Math.abs(most)) || Infinity;
  const bounds = listThresholds(graph).flatMap(listBounds)
    .filter((bound) => bound >= least - reach && bound <= most + reach);
  const ends = [Math.min(least, ...bounds), Math.max(most, ...bounds)];
  const size = Math.max(...ends.map(Math.abs));
  const scale = needsExponent(size) ? Number(`1e${Math.floor(Math.log10(size))}`) || size : 1;
  const [low, high] = ends.map((end) => end / scale) as AxisRange;
  const padding = Math.max((high - low) / 10, Math.abs(high) / 50) || 1;
  return { scale, range: [low >= 0 ? Math.max(0, low - padding) : low - padding, high + padding] };
}

/** The sample of a line that is nearest to a time. */
export function findNearestSample(line: GraphLineRecord, timeMs: number): GraphSample | undefined {
  const neighbours = line.segments.flatMap(({ times_ms, values }) => {
    const next = findIndex(times_ms, timeMs);
    return [next - 1, next].filter((at) => at in values)
      .map((at) => ({ node: line.node, atMs: times_ms[at]!, value: values[at]! }));
  });
  return findLowest(neighbours, ({ atMs }) => Math.abs(atMs - timeMs));
}

/**
 * As `findNearestSample`, but undefined in a gap, which begins half an interval beyond the end of a segment. The
 * last sample of a current line also lasts until its next run is late, because members run at different times.
 */
export function findSampleAt(line: GraphLineRecord, timeMs: number): GraphSample | undefined {
  const segments = line.segments.filter(({ times_ms }, index) => {
    const [first, last] = [times_ms[0]!, times_ms.at(-1)!];
    const [second, beforeLast] = [times_ms[1] ?? first, times_ms.at(-2) ?? last];
    const intervals = line.current && index === line.segments.length - 1 ? 1.5 : 0.5;
    return first - (second - first) / 2 <= timeMs &&
      timeMs <= last + (last - beforeLast) * intervals;
  });
  return findNearestSample({ ...line, segments }, timeMs);
}

/** The sample that a pointer selects; undefined in a gap, unless the pointer touches the sample. */
export function pickSample(
  { lines }: GraphRecord,
  pointer: { timeMs: number; value: number; msPerPx: number; valuePerPx: number },
): GraphSample | undefined {
  const { timeMs, value, msPerPx, valuePerPx } = pointer;
  const slackMs = SNAP_PX * msPerPx;
  const measurePx = (each: GraphSample) =>
    Math.hypot((each.atMs - timeMs) / msPerPx, (each.value - value) / valuePerPx);
  const near = lines.flatMap((line) => {
    const around = listSamples(line, [timeMs - slackMs, timeMs + slackMs]);
    const under = findSampleAt(line, timeMs);
    return under ? [...around, under] : around.filter((each) => measurePx(each) <= TOUCH_PX);
  });
  return findLowest(near, measurePx);
}

function findLowest<T>(items: readonly T[], measure: (item: T) => number): T | undefined {
  return items.reduce<T | undefined>(
    (best, item) => best === undefined || measure(item) < measure(best) ? item : best,
    undefined,
  );
}

/** A value in a unit that is easy to read: `12 ms`, `1.5 GiB`. Only large sizes and times are rounded. */
export function formatValue(value: number, unit: string): string {
  if (isScaled(value, unit)) return valueText({ label: "", value, unit });
  const isShort = unit === "s" && value !== 0 && Math.abs(value) < 1;
  return isShort ? formatExactly(value * 1_000, "ms") : formatExactly(value, unit);
}

/** The labels of a vertical axis. Sizes get as many digits as make their labels differ. */
export function labelValues(values: readonly number[], unit: string): string[] {
  const isDistinct = (labels: string[]) => new Set(labels).size === labels.length;
  const rounded = values.map((value) => formatValue(value, unit));
  if (isDistinct(rounded)) return rounded;
  const sizes = unit === "B"
    ? [2, 3].map((digits) => values.map((value) => valueText({ label: "", value, unit }, digits)))
    : [];
  return sizes.find(isDistinct) ?? values.map((value) => formatExactly(value, unit));
}

/** As `formatValue`, followed by the exact value if that was rounded: `1.5 GiB (1,610,612,737 B)`. */
export function describeValue(value: number, unit: string): string {
  const exact = isScaled(value, unit) ? ` (${formatExactly(value, unit)})` : "";
  return formatValue(value, unit) + exact;
}

function formatExactly(value: number, unit: string): string {
  const number = needsExponent(value)
    ? formatExponent(value, EXACT_DIGITS)
    : EXACT_FORMAT.format(value);
  return `${number} ${unit}`.trim();
}

/** Says what the graphs lack of the members that have answered, and why. `isLong`: they span more than a day. */
export function listGraphNotes(record: GraphsRecord, { isLong }: { isLong: boolean }): string[] {
  const { nodes, left_out, too_old, no_values, full, long_labels, not_stored } = record;
  const name = (names: readonly string[], head: string) =>
    names.length === 0 ? [] : [`${head}: ${listText(names)}.`];
  const all = counted(nodes.length + left_out, "member");
  return [
    ...left_out > 0 ? [`Showing the ${nodes.length} of ${all} that are nearest to failing.`] : [],
    ...name(too_old, "Too old for these graphs, upgrade"),
    ...name(no_values, "No values"),
    ...name(full, "No room for some values"),
    ...name(long_labels, "Values with a label of more than 255 bytes are left out"),
    ...name(isLong ? not_stored : [], "Not stored on disk, so at most 24 hours"),
  ];
}
