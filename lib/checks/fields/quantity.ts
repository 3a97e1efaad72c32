/**
 * Comparisons with numbers that have a unit: `">10%"`, `"<= 2G"`, `">1h,<7d"`, `5`.
 * @module
 */
import { parseSize } from "../../base/byte_size.ts";
import { formatDuration, parseExactDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";

/** What a number counts. `bytes` and `ms` are the base units of sizes and durations. */
export type Unit = "number" | "percent" | "bytes" | "ms";

/** What was measured, in each unit in which it can be compared. */
export type Measured = Partial<Record<Unit, number>>;

/** One or more comparisons, all of which must be true. */
export interface Quantity {
  /** As in the check file, to follow the word "expected". */
  readonly expected: string;
  /** Whether what was measured is as expected. */
  matches(actual: Measured): boolean;
  /** Absent for a matcher. */
  readonly comparisons?: readonly Comparison[];
  /**
   * The warning threshold from the check's `warn`. If the field has only this threshold, `expected` is empty.
   */
  readonly warn?: Quantity | undefined;
}

/** One comparison. */
interface Comparison {
  /** Empty if none was written, which means `=`. */
  readonly operator: string;
  /** The text after the operator. */
  readonly amount: string;
  readonly unit: Unit;
  readonly bound: number;
}

const DAY_MS = 86_400_000;

/** The parser for each unit. It returns `undefined` if the text is not an amount in that unit. */
const AMOUNTS: Readonly<Record<Unit, (text: string) => number | undefined>> = {
  number: (text) => /^-?(?:\d+(?:\.\d+)?|\.\d+)$/.test(text) ? Number(text) : undefined,
  percent: (text) =>
    /^[^-].*%$/.test(text) ? AMOUNTS.number(text.slice(0, -1).trimEnd()) : undefined,
  bytes: parseSize,
  ms: parseExactDuration,
};

const EXAMPLES: Readonly<Record<Unit, string>> = {
  number: ">=5",
  percent: ">10%",
  bytes: ">=2G",
  ms: "<30s",
};

const OPERATORS: Readonly<Record<string, (one: number, other: number) => boolean>> = {
  "": (one, other) => one === other,
  "=": (one, other) => one === other,
  "==": (one, other) => one === other,
  "!=": (one, other) => one !== other,
  ">": (one, other) => one > other,
  ">=": (one, other) => one >= other,
  "<": (one, other) => one < other,
  "<=": (one, other) => one <= other,
};

/** The fields in which an amount without an operator was probably meant as a minimum, or as a maximum. */
const AT_LEAST = /free$|^available$|^days_left$|^uptime$/;
const AT_MOST = /used$|^load\d+$|^(?:latency|offset|list_age|age|pending|security|succeeded)$/;

/** Fields whose plain number need not be whole. */
const FRACTIONAL = /^(?:load\d+|value)$/;
/** The field whose number may be negative. */
const SIGNED = "value";

/**
 * Parses comma-separated comparisons. A number without a unit is rejected if it is ambiguous, such as `5` in
 * a field that takes both sizes and percentages. Raises `UsageError`.
 */
export function parseQuantity(text: string, units: readonly Unit[]): Quantity {
  const comparisons = comparisonsOf(text, units);
  return {
    expected: text,
    comparisons,
    matches: (actual) =>
      comparisons.every(({ unit, operator, bound }) => {
        const value = actual[unit];
        return value !== undefined && OPERATORS[operator]!(value, bound);
      }),
  };
}

/** Describes comparisons that no value meets. The text follows the name of the field. */
export function describeContradiction(
  text: string,
  { units, field }: { readonly units: readonly Unit[]; readonly field: string },
): string | undefined {
  const comparisons = comparisonsOf(text, units);
  return units.every((unit) =>
      isSatisfiable(comparisons.filter((each) => each.unit === unit), field)
    )
    ? undefined
    : `is ${quote(text)}, which no value meets: all comparisons between commas must be true`;
}

/** Warns of valid comparisons that are probably mistakes. The text follows the name of the field. */
export function quantityWarning(
  text: string,
  { units, field }: { readonly units: readonly Unit[]; readonly field: string },
): string | undefined {
  const comparisons = comparisonsOf(text, units);
  const [{ operator, amount, unit, bound }, second] = comparisons as [Comparison, Comparison?];
  if (operator !== "" || second !== undefined) return undefined;
  const remedies = [
    ...AT_MOST.test(field) ? [] : [`">=${amount}" for at least`],
    ...AT_LEAST.test(field) ? [] : [`"<=${amount}" for at most`],
  ];
  const isLimit = remedies.length === 1 || unit === "percent" || unit === "ms";
  if (!isLimit || (bound === 0 && !AT_LEAST.test(field))) return undefined;
  return `is ${amount}, which means exactly ${amount}; write ${remedies.join(", ")}, ` +
    `or "=${amount}" if that is meant`;
}

/** A warning about a comparison that says when to alert, as in Nagios, and not when to pass. */
export function warnOfDirection(
  field: string,
  { expected, comparisons = [] }: Quantity,
): string | undefined {
  const wrong = /free$|^available$|^days_left$/.test(field) ? "<" : /used$/.test(field) && ">";
  const [only, second] = comparisons;
  if (!only || second || only.bound === 0 || only.operator[0] !== wrong) return undefined;
  return `is ${
    quote(expected)
  }, but a comparison says when the check passes, not when it alerts; write ` +
    `"${wrong === "<" ? ">=" : "<="}${only.amount}", or give both bounds if that is meant`;
}

/**
 * Whether some value can satisfy `limit` but not `warn`, so that the warning can occur. True for a matcher.
 */
export function canWarn(field: string, warn: Quantity, limit: Quantity | undefined): boolean {
  return warn.comparisons?.some(({ unit, operator, bound }) => {
    const limits = limit?.comparisons?.filter((each) => each.unit === unit) ?? [];
    const isWhole = unit === "bytes" || (unit === "number" && !FRACTIONAL.test(field));
    const step = isWhole ? 1 : 1e-4;
    // The outcome changes only at a bound.
    return [bound, ...limits.map((each) => each.bound)]
      .map((each) => isWhole ? Math.round(each) : each)
      .flatMap((each) => [each - step, each, each + step])
      .filter((value) => (value >= 0 || field === SIGNED) && (unit !== "percent" || value <= 100))
      .some((value) =>
        !OPERATORS[operator]!(value, bound) &&
        limits.every((each) => OPERATORS[each.operator]!(value, each.bound))
      );
  }) ?? true;
}

function comparisonsOf(text: string, units: readonly Unit[]): Comparison[] {
  if (/\d,\d/.test(text)) {
    const meant = text.replace(/(?<=\d),(?=\d{3}(?!\d))/g, "").replace(/(?<=\d),(?=\d)/g, ".");
    throw new UsageError(
      `is ${quote(text)}, but a comma separates comparisons; write a number without one, such as ` +
        quote(meant),
    );
  }
  return text.split(",").map((part) => {
    const operator = /^(?:[<>=!]=|[<>=])?/.exec(part.trim())![0];
    const amount = part.trim().slice(operator.length).trimStart();
    const isAmbiguous = /\d$/.test(amount) && units.length > 1 && !units.includes("number");
    for (const unit of isAmbiguous ? [] : units) {
      const bound = AMOUNTS[unit](amount);
      if (bound !== undefined) return { operator, amount, unit, bound };
    }
    const examples = units.map((each) => `"${EXAMPLES[each]}"`).join(" or ");
    // YAML reads `>1` without quotes as the start of an empty block of text.
    const hint = text === "" ? ", in quotes" : "";
    throw new UsageError(`is ${quote(text)}; expected a comparison such as ${examples}${hint}`);
  });
}

/** Whether some number meets all comparisons; `!=` is left out. */
function isSatisfiable(comparisons: readonly Comparison[], field: string): boolean {
  const bounds = (operators: RegExp) =>
    comparisons.filter(({ operator }) => operators.test(operator)).map(({ bound }) => bound);
  const least = bounds(/^(?:>|=|$)/).reduce(
    (a, b) => Math.max(a, b),
    field === SIGNED ? -Infinity : 0,
  );
  const most = bounds(/^(?:<|=|$)/).reduce((a, b) => Math.min(a, b), Infinity);
  return least < most ||
    comparisons.every(({ operator, bound }) => OPERATORS[operator]!(least, bound));
}

/** Shows a time in whole seconds, from 2 days on in days: `1h5m`, `12.5d`. */
export function formatTimeSpan(ms: number): string {
  if (ms >= 2 * DAY_MS) return `${Math.round(10 * ms / DAY_MS) / 10}d`;
  return formatDuration(1_000 * Math.floor(ms / 1_000));
}
