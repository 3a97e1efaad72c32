/**
 * A report: all results of one node for one batch. The node encodes it once; these bytes are
 * journalled, sent to the origin and handed to clients, which decode them.
 * @module
 */
import {
  ACTION_OUTPUT_MAX_BYTES,
  CHECKS_MAX,
  PERFORMANCE_MAX_BYTES,
  REASON_MAX_BYTES,
  REPORT_BODY_MAX_BYTES,
  REPORT_NOTES_MAX,
  RESULTS_OUTPUT_MAX_BYTES,
  RESULTS_REASONS_MAX_BYTES,
} from "../base/limits.ts";
import {
  type Codec,
  decodeMessage,
  encodeMessage,
  list,
  optional,
  row,
  taggedRow,
  text,
  tolerant,
} from "../base/msgpack_codec.ts";
import { shortenOutput } from "./long_output.ts";
import { truncatePerformance } from "./performance.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import {
  type ActionEnd,
  type ActionResult,
  type CheckResult,
  isAtMostWarning,
  type Outcome,
} from "./check.ts";
import { CHECK_RESULT, OUTCOME } from "./check_codec.ts";
import { FINGERPRINT, type KeyListing, KEYS_LISTED_MAX } from "./key_operation.ts";
import { cutAction } from "./action_line.ts";
import { open, type Visibility } from "./visibility.ts";

/**
 * What a node reports:
 * - `checks`: one result for each check, in the order of the batch.
 * - `keys`: the outcome of a key operation, with the node's keys if it was asked to list them.
 * - `batch`: one outcome for the whole batch, if the node could not read it.
 */
export type Report =
  | {
    readonly type: "checks";
    readonly results: readonly CheckResult[];
    /** A line for each earlier batch that the node skipped, and for each silence that it acted under. */
    readonly notes?: readonly string[];
  }
  | { readonly type: "keys"; readonly outcome: Outcome; readonly listing?: KeyListing }
  | { readonly type: "batch"; readonly outcome: Outcome };

/** Maximum length of a note of a report. */
export const NOTE_MAX_BYTES = 256;

/** A report as it travels. */
export const REPORT: Codec<Report, Visibility> = tolerant(
  taggedRow<Report, "type", Visibility>("type", {
    checks: {
      results: list(CHECK_RESULT, CHECKS_MAX),
      notes: open(optional(list(text({ max: NOTE_MAX_BYTES }), REPORT_NOTES_MAX))),
    },
    keys: {
      outcome: OUTCOME,
      listing: optional(row<KeyListing, Visibility>({
        primary: open(FINGERPRINT),
        held: open(list(FINGERPRINT, KEYS_LISTED_MAX)),
      })),
    },
    batch: { outcome: OUTCOME },
  }),
  (name) => {
    const text = `unsupported report ${name}: use a later version`;
    return { type: "batch", outcome: { status: "error", reason: text } };
  },
);

/** Whether nothing is worse than a warning, so that a roll-out continues. */
export function reportPassed(report: Report): boolean {
  const outcomes = report.type === "checks"
    ? report.results.map(({ outcome }) => outcome)
    : [report.outcome];
  return outcomes.every(isAtMostWarning);
}

/**
 * Encodes a report in at most `REPORT_BODY_MAX_BYTES`. If all outputs and performance data together exceed
 * `RESULTS_OUTPUT_MAX_BYTES`, each is cut to an equal share, and the bytes cut from an output are added to
 * its `droppedBytes`. The reasons are cut in the same way if they exceed `RESULTS_REASONS_MAX_BYTES`.
 */
export function encodeReport(report: Report): Uint8Array<ArrayBuffer> {
  return encodeMessage(REPORT, bounded(report));
}

/** Reads a report. Raises `WireError`. */
export function decodeReport(bytes: Uint8Array): Report {
  return decodeMessage(bytes, { codec: REPORT, what: "a report", maxBytes: REPORT_BODY_MAX_BYTES });
}

/** One check's result, for the journal of a batch that still runs. */
export function encodeResult(result: CheckResult): Uint8Array<ArrayBuffer> {
  const shares = { outputMaxBytes: ACTION_OUTPUT_MAX_BYTES, reasonMaxBytes: REASON_MAX_BYTES };
  return encodeMessage(CHECK_RESULT, boundedResult(result, shares));
}

/** Reads what `encodeResult` wrote. Raises `WireError`. */
export function decodeResult(bytes: Uint8Array): CheckResult {
  return decodeMessage(bytes, { codec: CHECK_RESULT, what: "a result" });
}

/** The maximum size of one output, and of one reason. */
interface Shares {
  readonly outputMaxBytes: number;
  readonly reasonMaxBytes: number;
}

function bounded(report: Report): Report {
  if (report.type !== "checks") {
    return { ...report, outcome: boundedOutcome(report.outcome, REASON_MAX_BYTES) };
  }
  const { results } = report;
  const outputs = results.flatMap(({ action, performance, output, validateOutput }) =>
    [action, performance, output, output?.binary, validateOutput].filter((each) =>
      each !== undefined
    )
  );
  const reasons = results.flatMap(({ outcome, action }) =>
    [outcome.reason, action].filter((each) => each !== undefined)
  );
  const share = (total: number, { length }: readonly unknown[]) =>
    Math.floor(total / Math.max(1, length));
  const shares = {
    outputMaxBytes: Math.min(ACTION_OUTPUT_MAX_BYTES, share(RESULTS_OUTPUT_MAX_BYTES, outputs)),
    reasonMaxBytes: Math.min(REASON_MAX_BYTES, share(RESULTS_REASONS_MAX_BYTES, reasons)),
  };
  return { ...report, results: results.map((result) => boundedResult(result, shares)) };
}

function boundedResult(result: CheckResult, shares: Shares): CheckResult {
  const { outputMaxBytes, reasonMaxBytes } = shares;
  const { outcome, action, performance, output, validateOutput } = result;
  const maxBytes = Math.min(outputMaxBytes, PERFORMANCE_MAX_BYTES);
  return {
    ...result,
    outcome: boundedOutcome(outcome, reasonMaxBytes),
    ...(action === undefined ? {} : { action: boundedAction(action, shares) }),
    ...(output && { output: shortenOutput(output, outputMaxBytes) }),
    ...(performance && { performance: truncatePerformance(performance, maxBytes) }),
    ...(validateOutput && { validateOutput: truncateUtf8(validateOutput, outputMaxBytes).text }),
  };
}

function boundedOutcome(outcome: Outcome, maxBytes: number): Outcome {
  if (outcome.reason === undefined) return outcome;
  return { ...outcome, reason: truncateUtf8(outcome.reason, maxBytes).text };
}

function boundedAction(
  action: ActionResult,
  { outputMaxBytes, reasonMaxBytes }: Shares,
): ActionResult {
  return { ...cutAction(action, outputMaxBytes), end: boundedEnd(action.end, reasonMaxBytes) };
}

function boundedEnd(end: ActionEnd, maxBytes: number): ActionEnd {
  const short = (text: string) => truncateUtf8(text, maxBytes).text;
  if (end.type === "would_run") {
    if (end.words === undefined) return { ...end, command: short(end.command) };
    // In a large report, the command and its description share the space of one reason.
    const half = maxBytes < REASON_MAX_BYTES ? maxBytes >> 1 : maxBytes;
    const command = truncateUtf8(end.command, half);
    const words = truncateUtf8(end.words, half);
    return { ...end, command: command.text, words: words.text };
  }
  return end.type === "refused" ? { ...end, reason: short(end.reason) } : end;
}
