/**
 * The numeric functions of file templates. Sprig's versions treat an invalid number as 0, which would write a
 * wrong setting into the file. These versions raise an error instead.
 * @module
 */
import { parseSize } from "../../base/byte_size.ts";
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { FunctionTable, TemplateFunction } from "../../base/go_templates/define.ts";
import { PURE_FUNCTIONS } from "../../base/go_templates/functions.ts";
import {
  integerOf,
  SpelledNumber,
  textOf,
  typeOf,
  unspelled,
  type Value,
} from "../../base/go_templates/values.ts";

const DECIMAL = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
/** What Go's `Sprintf` writes in place of a value that does not fit its verb. */
const FORMAT_ERROR = /%!.?\(/gu;

/** The value of `facts.memory`: a text such as `24G` that counts as bytes. */
export function memoryValue(text: string): Value {
  const bytes = parseSize(text);
  if (bytes === undefined) return text;
  return new SpelledNumber(text, BigInt(Math.round(bytes)), { isSize: true });
}

/** The number that a value is or spells; undefined if there is none. */
function findNumber(value: Value): bigint | number | undefined {
  if (value instanceof SpelledNumber) return value.number;
  if (typeof value === "bigint" || typeof value === "number") return value;
  if (typeof value !== "string" || !DECIMAL.test(value)) return undefined;
  return /[.e]/i.test(value) ? Number(value) : BigInt(value);
}

function refuseOperand(name: string, value: Value, expected = "a number"): never {
  const text = unspelled(value);
  const found = typeof text === "string" ? `the string ${quote(text)}` : typeOf(value);
  throw new UsageError(`${name} needs ${expected}, not ${found}`);
}

function readFloat(name: string, value: Value): Value {
  return typeof value === "boolean" ? value : findNumber(value) ?? refuseOperand(name, value);
}

/** As in Go, a leading 0 is octal. */
function readWhole(name: string, value: Value): Value {
  if (typeof value !== "string") return readFloat(name, value);
  const whole = integerOf(value);
  if (whole !== undefined) return whole;
  if (!/^[+-]?\d+$/.test(value)) return readFloat(name, value);
  return refuseOperand(name, value, "an integer of 64 bits without a leading 0, which atoi drops");
}

/** Integer arithmetic drops fractions first: `mul 8 0.25` would be 0. */
const computeWhole: TemplateFunction = (name, values) => {
  const operands = values.map((value) => readWhole(name, value));
  const result = PURE_FUNCTIONS[name]!(name, operands);
  const exact = PURE_FUNCTIONS[`${name}f`];
  const hasFraction = operands.some((each) => typeof each === "number" && !Number.isInteger(each));
  if (!hasFraction || !exact || Math.trunc(Number(exact(name, operands))) === Number(result)) {
    return result;
  }
  throw new UsageError(`${name} would drop a fraction; write ${name}f, and "| int" at the end`);
};

const computeFloat: TemplateFunction = (name, values) =>
  PURE_FUNCTIONS[name]!(
    name,
    // The second argument of `round` is its count of decimals.
    values.map((value, at) => name === "round" && at === 1 ? value : readFloat(name, value)),
  );

function parsing(digits: RegExp, expected: string): TemplateFunction {
  return (name, values) => {
    const [value] = values;
    if (values.length === 1 && !digits.test(textOf(value))) refuseOperand(name, value, expected);
    return PURE_FUNCTIONS[name]!(name, values);
  };
}

/**
 * Compares two numbers by value, even if one of them is given as a string. Two strings are compared as
 * strings.
 */
const compare: TemplateFunction = (name, values) => {
  const isOrder = name !== "eq" && name !== "ne";
  const isBySize = isOrder && values.some((each) => each instanceof SpelledNumber && each.isSize);
  const numbers = values.map((value) =>
    isBySize && typeof value === "string" ? parseSize(value) : findNumber(value)
  );
  const hasNumberType = values.some((each) => typeof each !== "string" && typeof each !== "object");
  // Two spelled numbers, such as 1.10 and 1.1, are ordered by value, but equal only if their texts are.
  const ordersSpelled = isOrder && values.every((each) => each instanceof SpelledNumber);
  const wantsNumbers = isBySize || hasNumberType || ordersSpelled;
  const isByValue = wantsNumbers && !numbers.includes(undefined);
  if (!isByValue) return PURE_FUNCTIONS[name]!(name, values.map(unspelled));
  const areWhole = numbers.every((each) => typeof each === "bigint");
  return PURE_FUNCTIONS[name]!(name, areWhole ? numbers : numbers.map(Number));
};

const printf: TemplateFunction = (name, values) => {
  const countErrors = (value: Value) => textOf(value).match(FORMAT_ERROR)?.length ?? 0;
  const ownErrors = countErrors(values);
  const numbers = values.map((each) => each instanceof SpelledNumber ? each.number : each);
  for (const operands of [values, numbers]) {
    const text = PURE_FUNCTIONS.printf!(name, operands);
    if (countErrors(text) <= ownErrors) return text;
  }
  throw new UsageError(
    "printf has values that do not fit its pattern; write %v, or convert them with int or float64",
  );
};

function named(names: string, run: TemplateFunction): FunctionTable {
  return Object.fromEntries(names.split(" ").map((name) => [name, run]));
}

/** The functions by name; they replace those of Goss. */
export const STRICT_NUMBERS: FunctionTable = {
  ...named("int int64 add add1 sub mul div mod max min biggest", computeWhole),
  ...named("float64 addf add1f subf mulf divf maxf minf ceil floor round", computeFloat),
  ...named("eq ne lt le gt ge", compare),
  ...named(
    "slice mustSlice",
    (name, [list, ...indexes]) =>
      PURE_FUNCTIONS[name]!(name, [list, ...indexes.map((each) => readWhole(name, each))]),
  ),
  atoi: parsing(/^[+-]?\d+$/, "decimal digits"),
  toDecimal: parsing(/^[+-]?[0-7]+$/, "octal digits"),
  printf,
};
