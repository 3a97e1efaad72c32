/**
 * The calls that read the measured values of a member, and the member's end of them.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  boolean,
  checked,
  count,
  type Decoded,
  list,
  malformed,
  number,
  oneOf,
  optional,
  row,
  text,
  trailing,
} from "../../../base/msgpack_codec.ts";
import { serveAsDelegate } from "../../../gossip/transport/delegated_calls.ts";
import type { Method, PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import type { Gauge } from "../../../model/gauge.ts";
import { SCHEDULE_NAME } from "../../../model/schedule_codec.ts";
import { computeMargin, type ValueThreshold } from "../../../model/thresholds.ts";
import { RETENTION_MS } from "./graph_clock.ts";
import { MARK_KINDS, MARKS_MAX, type TimeMark } from "./marks.ts";
import { listSegments, type Sample, type Segment } from "./samples.ts";
import { DAY_MS } from "./time_series.ts";
import { LONG_SAMPLES_MAX, type ValueArchive } from "./value_archive.ts";
import { encodeValueName, type GraphedCheck, type ValueName, VALUES_MAX } from "./value_index.ts";
import { LABEL_MAX_BYTES, type StoredValue, type ValueStore } from "./value_store.ts";

/** Maximum number of values whose samples one call reads. */
export const GRAPHS_PER_PAGE = 12;
/** Maximum number of thresholds of a value. */
export const THRESHOLDS_MAX = 8;
/** Maximum size of the description of a value. */
export const DESCRIPTION_MAX_BYTES = 255;

/** How far a request reaches back. */
export interface GraphSpan {
  /** Default: 24 hours. */
  readonly spanMs?: number | undefined;
}

/** Asks about one check. */
export interface GraphedCheckSpan extends GraphedCheck, GraphSpan {}

/** What the definition of a check says about one of its values. */
export interface ValueMeaning {
  readonly thresholds: readonly ValueThreshold[];
  readonly description?: string | undefined;
  readonly gauge?: Gauge | undefined;
}

/** A `TimeMark` with ages in place of times. */
export interface AgedMark extends Pick<TimeMark, "kind" | "schedule" | "count"> {
  readonly fromAgeMs: number;
  readonly toAgeMs: number;
}

const CHECK = { schedule: SCHEDULE_NAME, check: text({ max: CHECK_NAME_MAX_BYTES }) };
const SPAN = { spanMs: trailing(count(RETENTION_MS)) };
const NAME = { label: text({ max: LABEL_MAX_BYTES }), unit: text({ max: LABEL_MAX_BYTES }) };
const AGE = count(2 ** 32);
/** The encoding of a threshold. */
export const THRESHOLD = row<ValueThreshold>({
  level: oneOf(["warning", "critical"]),
  low: optional(number),
  high: optional(number),
  isInverted: optional(boolean),
});
const SEGMENT = checked(
  row<Segment>({ agesMs: list(AGE, LONG_SAMPLES_MAX), values: list(number, LONG_SAMPLES_MAX) }),
  (segment, at) => {
    if (segment.values.length > 0 && segment.values.length === segment.agesMs.length) {
      return segment;
    }
    throw malformed(at, "samples with one age each");
  },
);

/** How near a check is to failing on a member. */
export type FailureMargin = Decoded<typeof FAILURE_MARGIN>;
const FAILURE_MARGIN = row({
  hasValues: boolean,
  /** As in `MeasuredCheck`. */
  isFull: boolean,
  /** Of its last outcome; higher is worse. */
  severity: count(),
  /** The lowest `computeMargin` of its current values. */
  margin: optional(number),
  /** Its first current value, which ranks the members of a check without thresholds. */
  latest: optional(number),
  /** As in `MeasuredCheck`. */
  hasLongLabel: trailing(boolean),
});

/** Reads how near a member is to failing. All members of a schedule are asked, so the response is small. */
export const MARGIN: Method<GraphedCheckSpan, FailureMargin> = {
  name: "fleet.margin",
  request: row<GraphedCheckSpan>({ ...CHECK, ...SPAN }),
  response: FAILURE_MARGIN,
};

/** Asks for the values of a check, with the samples of those in `sampled`. */
export type ValuesRequest = Decoded<typeof VALUES_REQUEST>;
const VALUES_REQUEST = row({
  ...CHECK,
  sampled: list(row<ValueName>(NAME), GRAPHS_PER_PAGE),
  ...SPAN,
});

/** One value on one member. */
export type MemberValue = Decoded<typeof MEMBER_VALUE>;
const MEMBER_VALUE = row({
  ...NAME,
  /** Whether the last run has measured it. */
  isCurrent: boolean,
  thresholds: list(THRESHOLD, THRESHOLDS_MAX),
  /** Empty unless they were asked for. */
  segments: list(SEGMENT, LONG_SAMPLES_MAX),
  description: trailing(text({ max: DESCRIPTION_MAX_BYTES })),
});

/** Reads the values of a check on a member. */
export const VALUES: Method<ValuesRequest, readonly MemberValue[]> = {
  name: "fleet.values",
  request: VALUES_REQUEST,
  response: list(
    MEMBER_VALUE,
    VALUES_MAX,
  ),
};

/** The marks of the graphs of one check on one member. */
export type MemberMarks = Decoded<typeof MEMBER_MARKS>;
const MEMBER_MARKS = row({
  /** Whether the member keeps samples for more than 24 hours. */
  isStored: boolean,
  marks: list(
    row<AgedMark>({
      kind: oneOf(MARK_KINDS),
      fromAgeMs: AGE,
      toAgeMs: AGE,
      schedule: optional(SCHEDULE_NAME),
      count: trailing(count()),
    }),
    MARK_KINDS.length * MARKS_MAX,
  ),
  /** The latest crash events on the member. */
  crashes: trailing(
    list(row({ ...CHECK, fromAgeMs: AGE, toAgeMs: AGE, count: count() }), MARKS_MAX),
  ),
});

/** Reads the marks of the graphs of a check on a member. */
export const MARKS: Method<GraphedCheckSpan, MemberMarks> = {
  name: "fleet.marks",
  request: row<GraphedCheckSpan>({ ...CHECK, ...SPAN }),
  response: MEMBER_MARKS,
};

/** A check that has measured something on a member. */
export type MeasuringCheck = Decoded<typeof MEASURING_CHECK>;
const MEASURING_CHECK = row({
  ...CHECK,
  /** The number of its values. */
  values: count(VALUES_MAX),
});

/** Lists the checks that have graphs on a member. */
export const MEASURING: Method<GraphSpan, readonly MeasuringCheck[]> = {
  name: "fleet.measuring",
  request: row<GraphSpan>(SPAN),
  response: list(MEASURING_CHECK, VALUES_MAX),
};

/** What a member answers from. */
export interface ServedValues {
  readonly store: ValueStore;
  readonly archive: Pick<ValueArchive, "isStored" | "listSamples">;
  /** The checks that may have graphs on this member, in their order. */
  readonly listChecks: () => readonly GraphedCheck[];
  /** The crash events of the history, in the order of their last crashes, with the ages of their times. */
  readonly listCrashes?: () => NonNullable<MemberMarks["crashes"]>;
  /** Returns the function that explains the values of a check; undefined if it may have no graphs. */
  readonly findMeanings: (
    check: GraphedCheck,
  ) => ((value: StoredValue) => ValueMeaning) | undefined;
}

/** The part of a `FailureMargin` that follows from the values of a check. */
export function computeFailureMargin(
  values: readonly Pick<StoredValue, "latest" | "thresholds">[],
): Pick<FailureMargin, "hasValues" | "margin" | "latest"> {
  const current = values.filter(({ latest }) => latest !== undefined);
  const margins = current.flatMap(({ latest, thresholds }) =>
    computeMargin(latest!, thresholds) ?? []
  );
  return {
    hasValues: values.length > 0,
    margin: margins.length > 0 ? Math.min(...margins) : undefined,
    latest: current[0]?.latest,
  };
}

/** Answers other members. */
export function serveValues(
  calls: PeerCalls,
  { store, archive, listChecks, listCrashes, findMeanings }: ServedValues,
): void {
  const findStartMs = ({ spanMs = DAY_MS }: GraphSpan) => store.clock.findStartMs(spanMs);
  const read = (request: GraphedCheckSpan) => {
    const explain = findMeanings(request);
    const stored = explain && store.read(request, findStartMs(request));
    return { ...stored, values: stored?.values.map((it) => ({ ...it, ...explain!(it) })) ?? [] };
  };
  const listAged = (samples: readonly Sample[]) => {
    const nowMs = store.clock.correct(store.clock.read());
    return listSegments(
      samples.map((it) => ({ ...it, atMs: store.clock.correct(it.atMs) })),
      nowMs,
    );
  };
  calls.serve(MARGIN, (request) => {
    const { severity = 0, values, isFull = false, hasLongLabel } = read(request);
    return { ...computeFailureMargin(values), isFull, severity, hasLongLabel };
  });
  serveAsDelegate(calls, MARGIN);
  calls.serve(VALUES, (request) => {
    const sampled = new Set(request.sampled.map(encodeValueName));
    return read(request).values.map((value) => ({
      label: value.label,
      unit: value.unit,
      isCurrent: value.latest !== undefined,
      thresholds: value.thresholds.slice(0, THRESHOLDS_MAX),
      segments: sampled.has(encodeValueName(value))
        ? listAged(archive.listSamples(value, request.spanMs ?? DAY_MS))
        : [],
      description: value.description,
    }));
  });
  calls.serve(MARKS, (request) => {
    const startMs = findStartMs(request);
    // Read first, so that the end of an ongoing failure has an age of exactly 0.
    const nowMs = store.clock.correct(store.clock.read());
    const marks = findMeanings(request) ? store.listMarks(request, startMs) : [];
    const findAge = (timeMs: number) =>
      Math.max(0, Math.floor(nowMs - store.clock.correct(Math.max(startMs, timeMs))));
    const { spanMs = DAY_MS } = request;
    const crashes = listCrashes?.().filter(({ toAgeMs }) => toAgeMs <= spanMs).slice(-MARKS_MAX)
      .map((crash) => ({ ...crash, fromAgeMs: Math.min(spanMs, crash.fromAgeMs) }));
    return {
      isStored: archive.isStored,
      crashes,
      marks: marks.map(({ fromMs, toMs, ...mark }) => (
        { ...mark, fromAgeMs: findAge(fromMs), toAgeMs: findAge(toMs) }
      )),
    };
  });
  calls.serve(MEASURING, (request) => {
    const startMs = findStartMs(request);
    return listChecks()
      .map((check) => ({ ...check, values: store.read(check, startMs)?.values.length ?? 0 }))
      .filter(({ values }) => values > 0);
  });
}
