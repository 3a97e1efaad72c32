/**
 * The calls that read the measured values of a member, and the member's end of them.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  boolean,
  checked,
  count,
  list,
  malformed,
  number,
  oneOf,
  optional,
  row,
  text,
} from "../../../base/msgpack_codec.ts";
import { serveAsDelegate } from "../../../gossip/transport/delegated_calls.ts";
import type { Method, PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { SCHEDULE_NAME } from "../../../model/schedule_codec.ts";
import { computeMargin, type ValueThreshold } from "../../../model/thresholds.ts";
import { SAMPLES_MAX, type Segment } from "./time_series.ts";
import {
  encodeValueName,
  LABEL_MAX_BYTES,
  type MeasuredCheck,
  type ValueName,
  VALUES_MAX,
} from "./value_store.ts";

/** Maximum number of values whose samples one call reads. */
export const GRAPHS_PER_PAGE = 12;
/** Maximum number of thresholds of a value. */
const THRESHOLDS_MAX = 8;
/** How bad an outcome is. All others count as 0. */
const SEVERITIES: Readonly<Record<string, number>> = { warning: 1, error: 2, fail: 3 };

/** One check of a schedule. */
export interface GraphedCheck {
  readonly schedule: string;
  readonly check: string;
}

/** How near a check is to failing on a member. */
export interface FailureMargin {
  readonly hasValues: boolean;
  /** As in `MeasuredCheck`. */
  readonly isFull: boolean;
  /** Of its last outcome; higher is worse. */
  readonly severity: number;
  /** The lowest `computeMargin` of its current values. */
  readonly margin?: number | undefined;
  /** Its first current value, which ranks the members of a check without thresholds. */
  readonly latest?: number | undefined;
}

/** Asks for the values of a check, with the samples of those in `sampled`. */
export interface ValuesRequest extends GraphedCheck {
  readonly sampled: readonly ValueName[];
}

/** One value on one member. */
export interface MemberValue extends ValueName {
  /** Whether the last run has measured it. */
  readonly isCurrent: boolean;
  readonly thresholds: readonly ValueThreshold[];
  /** Empty unless they were asked for. */
  readonly segments: readonly Segment[];
}

const CHECK = { schedule: SCHEDULE_NAME, check: text({ max: CHECK_NAME_MAX_BYTES }) };
const NAME = { label: text({ max: LABEL_MAX_BYTES }), unit: text({ max: LABEL_MAX_BYTES }) };
const THRESHOLD = row<ValueThreshold>({
  level: oneOf(["warning", "critical"]),
  low: optional(number),
  high: optional(number),
  isInverted: optional(boolean),
});
const SEGMENT = checked(
  row<Segment>({ agesMs: list(count(2 ** 32), SAMPLES_MAX), values: list(number, SAMPLES_MAX) }),
  (segment, at) => {
    if (segment.values.length > 0 && segment.values.length === segment.agesMs.length) {
      return segment;
    }
    throw malformed(at, "samples with one age each");
  },
);

/** Reads how near a member is to failing. All members of a schedule are asked, so the response is small. */
export const MARGIN: Method<GraphedCheck, FailureMargin> = {
  name: "fleet.margin",
  request: row<GraphedCheck>(CHECK),
  response: row<FailureMargin>({
    hasValues: boolean,
    isFull: boolean,
    severity: count(),
    margin: optional(number),
    latest: optional(number),
  }),
};

/** Reads the values of a check on a member. */
export const VALUES: Method<ValuesRequest, readonly MemberValue[]> = {
  name: "fleet.values",
  request: row<ValuesRequest>({ ...CHECK, sampled: list(row<ValueName>(NAME), GRAPHS_PER_PAGE) }),
  response: list(
    row<MemberValue>({
      ...NAME,
      isCurrent: boolean,
      thresholds: list(THRESHOLD, THRESHOLDS_MAX),
      segments: list(SEGMENT, SAMPLES_MAX),
    }),
    VALUES_MAX,
  ),
};

/** Answers other members. `read` gives the values of a check with all their thresholds. */
export function serveValues(
  calls: PeerCalls,
  read: (check: GraphedCheck) => MeasuredCheck | undefined,
): void {
  calls.serve(MARGIN, (request) => {
    const { status = "pass", values = [], isFull = false } = read(request) ?? {};
    const current = values.filter(({ latest }) => latest !== undefined);
    const margins = current.flatMap(({ latest, thresholds }) =>
      computeMargin(latest!, thresholds) ?? []
    );
    return {
      hasValues: values.length > 0,
      isFull,
      severity: SEVERITIES[status] ?? 0,
      margin: margins.length > 0 ? Math.min(...margins) : undefined,
      latest: current[0]?.latest,
    };
  });
  serveAsDelegate(calls, MARGIN);
  calls.serve(VALUES, (request) => {
    const sampled = new Set(request.sampled.map(encodeValueName));
    return (read(request)?.values ?? []).map((value) => ({
      label: value.label,
      unit: value.unit,
      isCurrent: value.latest !== undefined,
      thresholds: value.thresholds.slice(0, THRESHOLDS_MAX),
      segments: sampled.has(encodeValueName(value)) ? value.listSegments() : [],
    }));
  });
}
