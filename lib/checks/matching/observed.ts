/**
 * Compares what a check observed of one thing (a file, a user, a mount) with what the check expects.
 * @module
 */
import type { CheckResult, FieldValue, Outcome } from "../../model/check.ts";
import { formatPerformance, type PerformanceValue } from "../../model/performance.ts";
import { bytesText } from "../../base/byte_size.ts";
import { HostError } from "../../base/errors.ts";
import { HIDDEN } from "../../model/passwords.ts";
import { currentProbe } from "../check_type.ts";
import { compare } from "./comparison.ts";
import { type Matcher, shown } from "./matcher.ts";
import type { Measured, Quantity } from "../fields/quantity.ts";
import type { CodeData, OutcomeCode, PrivateSpan } from "../../model/outcome_code.ts";
import { ReasonError } from "../../model/private_span.ts";

/** One attribute of a thing: its name in the check file, what is expected of it, and how to read it. */
export interface Attribute {
  readonly name: string;
  /** Absent if the check does not mention it; it is not read then. */
  readonly expected: Matcher | undefined;
  /** The warning threshold: a value that does not match it causes a warning. */
  readonly warn?: Matcher | undefined;
  /** Reads it, or returns what was read before. Rejects with `HostError`. */
  read(): FieldValue | Promise<FieldValue>;
  /** Shows what was read; default: as JSON. */
  text?(actual: FieldValue): string;
  /** The code of a difference, if it has one. */
  code?(actual: FieldValue): CodeData | undefined;
  /** Whether messages show neither what was read nor what is expected. Default false. */
  readonly secret?: boolean;
  /** Whether what was read is hidden. Default: if the field of this name has a secret. */
  readonly isHidden?: boolean | undefined;
  /** Whether the value is a file's content, whose quote is the private span. At most one attribute has it. */
  readonly isContent?: boolean;
  /** Whether only `admin` may read the value in a reason. Default: `isContent`. */
  readonly isPrivate?: boolean;
  /**
   * Set if the value is a `Measured` for the performance data: only if the check has a threshold, or always.
   */
  readonly reported?: "expected" | "always";
}

/** What was measured of one attribute. */
export interface Measurement {
  readonly expected: Quantity | undefined;
  /** Measures it in every unit in which it can be compared. */
  read(): Measured | Promise<Measured>;
  /** Shows it: `1.2G (12%)`. */
  text(actual: Measured): string;
  /** Whether it is in the performance data even if the check does not mention it. Default false. */
  readonly isAlwaysReported?: boolean;
}

/** An attribute that is a number with a unit. */
export function measured(
  name: string,
  { expected, read, text, isAlwaysReported }: Measurement,
): Attribute {
  const matcherOf = (quantity: Quantity | undefined): Matcher | undefined =>
    quantity &&
    { expected: quantity.expected, matches: (actual) => quantity.matches(actual as Measured) };
  return {
    name,
    reported: isAlwaysReported ? "always" : "expected",
    expected: matcherOf(expected),
    warn: matcherOf(expected?.warn),
    read: async () => ({ ...await read() }),
    text: (actual) => text(actual as Measured),
  };
}

/** The `code` of a boolean attribute. `note` is the exact state, as the message shows it. */
export function flagCode(
  subject: string,
  attribute: string,
  note?: string,
): (actual: FieldValue) => CodeData {
  return (actual) => ({ type: "flag", subject, attribute, value: !!actual, ...note && { note } });
}

/** An attribute that is a size: `size is 1.2G`. */
export function sized(
  name: string,
  { expected, bytes }: { readonly expected: Quantity | undefined; readonly bytes: number },
): Attribute {
  return measured(name, { expected, read: () => ({ bytes }), text: () => bytesText(bytes) });
}

/** An attribute that is a part of a size: `free is 1.2G (12%)`. */
export function partOfSize(
  name: string,
  { expected, part, whole }: {
    readonly expected: Quantity | undefined;
    readonly part: number;
    readonly whole: number;
  },
): Attribute {
  const percent = percentOf(part, whole);
  return measured(name, {
    expected,
    read: () => ({ bytes: part, percent }),
    text: () => `${bytesText(part)} (${tenths(percent)}%)`,
  });
}

/** `part` as a percentage of `whole`; 0 if `whole` is 0. */
export function percentOf(part: number, whole: number): number {
  return whole === 0 ? 0 : 100 * part / whole;
}

/** A number with one decimal place at most. */
export function tenths(value: number): number {
  return Math.round(10 * value) / 10;
}

/** What was observed. */
export interface ObservedValues {
  /** The thing, to begin a message: `/etc/passwd`, `user "www-data"`. */
  readonly subject: string;
  readonly exists: boolean;
  /** Whether the check passes only if the thing does not exist. Default false. */
  readonly absent?: boolean | undefined;
  readonly attributes?: readonly Attribute[] | undefined;
}

/**
 * Compares all attributes, and returns the outcome with the measurements as performance data.
 *
 * A `fail` lists every difference, as in `/etc/shadow: mode is "0644", expected "0640"; group is "root",
 * expected "shadow"`. If only `warn` thresholds are missed, the outcome is `warning`. Rejects with
 * `HostError` if an attribute cannot be read or compared, and no other attribute has failed.
 */
export async function judge(
  observation: ObservedValues,
): Promise<Outcome & Pick<CheckResult, "performance">> {
  const { subject, exists, absent = false, attributes = [] } = observation;
  if (absent) return exists ? { status: "fail", reason: `${subject} exists` } : { status: "pass" };
  if (!exists) return { status: "fail", reason: `${subject} does not exist` };
  const differences: Difference[] = [];
  const warnings: string[] = [];
  const codes: OutcomeCode[] = [];
  const values: PerformanceValue[] = [];
  let privateSpan: PrivateSpan | undefined;
  for (const attribute of attributes) {
    const { name, expected, warn, read, secret, isContent, reported } = attribute;
    if (expected === undefined && reported !== "always") continue;
    // Hide a value that is compared with a secret: it is often the previous secret, or another password.
    const isHidden = attribute.isHidden ?? currentProbe()?.hasSecret?.(name);
    const text = isHidden ? () => HIDDEN : attribute.text ?? shown;
    let actual: FieldValue | undefined;
    try {
      actual = await read();
      if (reported !== undefined && !isHidden) {
        values.push(...performanceOf(name, actual as Measured));
      }
      if (expected === undefined || await compare(expected, actual)) {
        if (warn === undefined || await compare(warn, actual)) continue;
        const missed = secret ? "not as expected" : `${text(actual)}, expected ${warn.expected}`;
        warnings.push(`${name} is ${missed}`);
        continue;
      }
      const difference = secret
        ? "not as expected"
        : `${text(actual)}, expected ${expected.expected}`;
      const data = secret || isHidden ? undefined : attribute.code?.(actual);
      const head = differences.some((each) => typeof each === "string") ? "" : `${subject}: `;
      const label = `${name} is `;
      if (data) codes.push({ ...data, text: head + label + difference });
      if ((attribute.isPrivate ?? isContent) && !secret && !isHidden) {
        const after = outcomeOf(subject, [...differences, label]).reason!;
        privateSpan = { after, length: text(actual).length };
      }
      differences.push(label + difference);
    } catch (error) {
      // Any error of a parser may quote what it has read.
      if (secret || (isHidden && actual !== undefined)) {
        differences.push(new HostError(`${subject}: ${name} cannot be compared`));
      } else if (!(error instanceof HostError)) throw error;
      else if (isContent && actual !== undefined) {
        const after = `${subject}: ${name} cannot be compared: `;
        const facts = { privateSpan: { after, length: error.message.length } };
        differences.push(new ReasonError(after + error.message, facts));
      } else differences.push(error);
    }
  }
  const data = values.length === 0 ? {} : { performance: formatPerformance(values) };
  const outcome = outcomeOf(subject, differences);
  if (outcome.status !== "pass" || warnings.length === 0) {
    return {
      ...outcome,
      ...codes.length > 0 && { codes },
      ...privateSpan && { privateSpan },
      ...data,
    };
  }
  return { status: "warning", reason: `${subject}: ${warnings.join("; ")}`, ...data };
}

/** A value for each unit: `free=1024B free_percent=12.5%`. Times are in seconds. */
function performanceOf(name: string, { number, bytes, ms, percent }: Measured): PerformanceValue[] {
  const values: PerformanceValue[] = [
    { label: name, value: number ?? NaN },
    { label: name, value: bytes ?? NaN, unit: "B" },
    { label: name, value: (ms ?? NaN) / 1_000, unit: "s" },
    {
      label: `${name}_percent`,
      value: tenths(percent ?? NaN),
      unit: "%",
      minimum: 0,
      maximum: 100,
    },
  ];
  return values.filter(({ value }) => Number.isFinite(value));
}

/** How an attribute differs from what is expected, or why that is unknown; `undefined` if it does not. */
export type Difference = string | HostError | undefined;

/** `fail` if an attribute differs, else `pass`. Raises the first `HostError` if none differs. */
export function outcomeOf(subject: string, differences: readonly Difference[]): Outcome {
  const wrong = differences.filter((each) => typeof each === "string");
  if (wrong.length > 0) return { status: "fail", reason: `${subject}: ${wrong.join("; ")}` };
  const undecided = differences.find((each) => each instanceof HostError);
  if (undecided !== undefined) throw undecided;
  return { status: "pass" };
}
