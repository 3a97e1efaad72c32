/**
 * Compares values with matchers, and validates regular expressions, without blocking the event loop.
 * @module
 */
import type { Check, FieldValue } from "../../model/check.ts";
import { HostError } from "../../base/errors.ts";
import type { Computation, Host } from "../../base/platform/host.ts";
import {
  isValidated,
  recordValidity,
  searchSteps,
  type Validity,
  validityOf,
} from "../../base/regular_expression.ts";
import { currentProbe, type FieldValues } from "../check_type.ts";
import { expressionIn } from "../probes/text/line_patterns.ts";
import { type Matcher, NOTATIONS, toText } from "./matcher.ts";
import { compileMatcher } from "./matchers/registry.ts";

/** Steps of `Host.compute` for each character of a value, which a matcher may split or parse. */
const READ_STEPS = 20;
/** Further steps for each character and each value in the matcher. */
const VALUE_STEPS = 4;

/** The first compilation in a thread costs as much as a search in a text of this length. */
const COLD_START_LENGTH = 1_500;

/** The keys of matchers and fields whose values are regular expressions. */
const EXPRESSION_KEYS = ["match-regexp", "regex", "replaces", "before", "absent"];

/** Whether a value matches the matcher of a notation. */
export const MATCH: Computation<{ notation: FieldValue; actual: FieldValue }, boolean> = {
  name: "match",
  prepare: ({ notation, actual }) => () => compileMatcher(notation).matches(actual),
};

/** Validates a regular expression. */
export const VALIDATE_EXPRESSION: Computation<string, Validity> = {
  name: "validate_expression",
  prepare: (pattern) => () => validityOf(pattern),
};

/** Whether a value matches. In a probe, the host computes it. Raises or rejects with `HostError`. */
export function compare(matcher: Matcher, actual: FieldValue): boolean | Promise<boolean> {
  const notation = NOTATIONS.get(matcher);
  const context = notation === undefined ? undefined : currentProbe();
  if (notation === undefined || context === undefined) return matcher.matches(actual);
  const steps = comparisonSteps(notation, toText(actual).length);
  return context.host.compute(MATCH, { notation, actual }, steps, context);
}

/** The worst-case cost of comparing a value of `length` characters, in the steps of `Host.compute`. */
export function comparisonSteps(notation: FieldValue, length: number): number {
  return expressionsIn(notation).reduce(
    (sum, pattern) => sum + searchSteps(pattern, length),
    (length + 1) * (READ_STEPS + VALUE_STEPS * valueCount(notation)),
  );
}

/**
 * Validates the regular expressions of a check one by one through `Host.compute`, and caches the results.
 * Field validation cannot be interrupted, so it should not have to compile them. Never rejects with
 * `HostError`.
 */
export async function validateExpressions(
  { fields, onlyIf }: Check,
  host: Host,
  signal: AbortSignal,
): Promise<void> {
  const patterns = expressionsIn([fields, onlyIf?.type === "check" ? onlyIf.check.fields : null]);
  for (const pattern of patterns) {
    if (isValidated(pattern)) continue;
    try {
      const steps = searchSteps(pattern, COLD_START_LENGTH);
      recordValidity(pattern, await host.compute(VALIDATE_EXPRESSION, pattern, steps, { signal }));
    } catch (error) {
      // Give up: field validation then compiles the remaining expressions itself.
      if (error instanceof HostError) return;
      throw error;
    }
  }
}

/**
 * Collects the strings in fields or in a matcher that may be regular expressions. `key` is the value's key.
 */
function expressionsIn(value: FieldValue, key = "", found: string[] = []): string[] {
  const isExpression = EXPRESSION_KEYS.includes(key);
  if (typeof value === "string") {
    const expression = isExpression ? value : key === "[]" ? expressionIn(value) : undefined;
    if (expression !== undefined) found.push(expression);
  } else if (Array.isArray(value)) {
    for (const each of value) expressionsIn(each, isExpression ? key : "[]", found);
  } else if (typeof value === "object" && value !== null) {
    for (const name in value) expressionsIn((value as FieldValues)[name]!, name, found);
  }
  return found;
}

/**
 * The number of values in a matcher. An XPath expression counts as infinite, since its cost is not linear.
 */
function valueCount(value: FieldValue): number {
  if (value === null || typeof value !== "object") return 1;
  if ("xpath" in value) return Infinity;
  return Object.values(value).reduce((sum: number, each) => sum + valueCount(each), 1);
}
