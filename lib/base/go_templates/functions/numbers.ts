/** The functions of Sprig for integers, floats and random values. @module */
import { randomBytes, randomInt } from "node:crypto";
import { UsageError } from "../../errors.ts";
import { ANY, define, type FunctionTable } from "../define.ts";
import { checkListLength, checkTextLength, joinTexts } from "../limits.ts";
import { integerOf, textOf, type Value } from "../values.ts";

const SOME = { fixed: ["any"], rest: "any" } as const;
/** Decimals of a quotient. */
const QUOTIENT_SCALE = 10n ** 16n;

/** Converts to an integer, or 0. */
export function wholeOf(value: Value): bigint {
  if (typeof value === "bigint") return value;
  if (typeof value === "string") return integerOf(value.replace(/\.0+$/, "")) ?? 0n;
  if (typeof value === "number") return Number.isFinite(value) ? BigInt(Math.trunc(value)) : 0n;
  return value === true ? 1n : 0n;
}

/** Converts to a float, or 0. */
function floatOf(value: Value): number {
  if (typeof value !== "string") return typeof value === "object" ? 0 : Number(value ?? 0);
  return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(value) ? Number(value) : 0;
}

/** Parses a decimal integer, and clamps it to 64 bits. */
function decimalOf(text: string): bigint {
  if (!/^[+-]?\d+$/.test(text)) return 0n;
  const value = BigInt(text);
  const maximum = 2n ** 63n - 1n;
  return value > maximum ? maximum : value < ~maximum ? ~maximum : value;
}

/** Computes with integers of 64 bits. */
function compute(values: readonly Value[], step: (a: bigint, b: bigint) => bigint): bigint {
  return values.map(wholeOf).reduce((a, b) => BigInt.asIntN(64, step(a, b)));
}

function divisor(value: bigint): bigint {
  if (value === 0n) throw new UsageError("cannot divide by zero");
  return value;
}

/** An exact number, whose denominator is a power of ten. */
type Fraction = readonly [numerator: bigint, denominator: bigint];

function fractionOf(value: Value): Fraction {
  const float = floatOf(value);
  if (!Number.isFinite(float)) throw new UsageError(`cannot compute with ${textOf(float)}`);
  const [, whole, decimals = "", power] = /^(-?\d)\.?(\d*)e(.*)$/.exec(float.toExponential())!;
  const digits = BigInt(whole + decimals);
  const exponent = BigInt(Number(power) - decimals.length);
  return exponent < 0 ? [digits, 10n ** -exponent] : [digits * 10n ** exponent, 1n];
}

/** Computes with decimal numbers, as Sprig does: 0.1 + 0.2 is 0.3. */
function computeExactly(values: readonly Value[], step: (a: Fraction, b: Fraction) => Fraction) {
  const [numerator, denominator] = values.map(fractionOf).reduce(step);
  return Number(`${numerator}e-${String(denominator).length - 1}`);
}

function sum([a, b]: Fraction, [c, d]: Fraction): Fraction {
  return [a * d + c * b, b * d];
}

/** Rounds a half away from zero. */
function quotient([a, b]: Fraction, [c, d]: Fraction): Fraction {
  const doubled = 2n * a * d * QUOTIENT_SCALE / divisor(b * c);
  return [(doubled + (doubled < 0 ? -1n : 1n)) / 2n, QUOTIENT_SCALE];
}

function round(value: Value, decimals: number, threshold: Value = 0.5): number {
  const scale = 10 ** decimals;
  const scaled = floatOf(value) * scale;
  return (scaled % 1 >= floatOf(threshold) ? Math.ceil(scaled) : Math.floor(scaled)) / scale;
}

function until(start: number, stop: number, step: number): bigint[] {
  const length = step === 0 ? 0 : Math.max(0, Math.ceil((stop - start) / step));
  checkListLength(length);
  return Array.from({ length }, (_, index) => BigInt(start + index * step));
}

/** The numbers that seq(1) prints, with spaces between them. */
function sequence(...given: number[]): string {
  if (given.length === 0 || given.length > 3) return "";
  const first = given.length === 1 ? 1 : given[0]!;
  const last = given.at(-1)!;
  const direction = last < first ? -1 : 1;
  const step = given.length === 3 ? given[1]! : direction;
  return joinTexts(until(first, last + direction, step), String, " ");
}

const MAX = define(SOME, (...values) => compute(values, (a, b) => a > b ? a : b));

/** The functions by name. */
export const NUMBERS: FunctionTable = {
  int: define(["any"], wholeOf),
  int64: define(["any"], wholeOf),
  float64: define(["any"], floatOf),
  atoi: define(["text"], decimalOf),
  toDecimal: define(["any"], (value) => {
    const [, sign, digits] = /^([+-]?)([0-7]+)$/.exec(textOf(value)) ?? [];
    return digits === undefined ? 0n : integerOf(`${sign}0o${digits}`) ?? 0n;
  }),
  add1: define(["any"], (value) => wholeOf(value) + 1n),
  add: define(ANY, (...values) => compute([0n, ...values], (a, b) => a + b)),
  sub: define(["any", "any"], (...values) => compute(values, (a, b) => a - b)),
  mul: define(SOME, (...values) => compute(values, (a, b) => a * b)),
  div: define(["any", "any"], (...values) => compute(values, (a, b) => a / divisor(b))),
  mod: define(["any", "any"], (...values) => compute(values, (a, b) => a % divisor(b))),
  max: MAX,
  biggest: MAX,
  min: define(SOME, (...values) => compute(values, (a, b) => a < b ? a : b)),
  add1f: define(["any"], (value) => computeExactly([value, 1n], sum)),
  addf: define(ANY, (...values) => computeExactly([0n, ...values], sum)),
  subf: define(SOME, (...values) => computeExactly(values, (a, [c, d]) => sum(a, [-c, d]))),
  mulf: define(SOME, (...values) => computeExactly(values, ([a, b], [c, d]) => [a * c, b * d])),
  divf: define(SOME, (...values) => computeExactly(values, quotient)),
  maxf: define(SOME, (...values) => Math.max(...values.map(floatOf))),
  minf: define(SOME, (...values) => Math.min(...values.map(floatOf))),
  ceil: define(["any"], (value) => Math.ceil(floatOf(value))),
  floor: define(["any"], (value) => Math.floor(floatOf(value))),
  round: define(
    { fixed: ["any", "count"], rest: "any" },
    (value, decimals, threshold) => round(value, decimals, threshold),
  ),
  until: define(["count"], (stop) => until(0, stop, stop < 0 ? -1 : 1)),
  untilStep: define(["count", "count", "count"], until),
  seq: define({ fixed: [], rest: "count" }, sequence),
};

/** The printable characters of ASCII. */
const ASCII = Array.from({ length: 95 }, (_, index) => String.fromCharCode(32 + index));

function randomText(allowed: RegExp) {
  const characters = ASCII.filter((each) => allowed.test(each));
  return define(["count"], (length) => {
    checkTextLength(length);
    return Array.from({ length }, () => characters[randomInt(characters.length)]).join("");
  });
}

function shuffle(text: string): string {
  const keyed = Array.from(text, (character) => ({ character, key: Math.random() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ character }) => character).join("");
}

/** The functions for random values. All nodes get the same value, since the client renders the template. */
export const RANDOM: FunctionTable = {
  randAlpha: randomText(/[a-z]/i),
  randAlphaNum: randomText(/[a-z\d]/i),
  randNumeric: randomText(/\d/),
  randAscii: randomText(/./),
  randInt: define(["count", "count"], (least, limit) => {
    if (least < limit) return BigInt(least + Math.floor(Math.random() * (limit - least)));
    throw new UsageError(`randInt needs a second number above ${least}, not ${limit}`);
  }),
  randBytes: define(["count"], (length) => {
    if (length < 0) throw new UsageError(`cannot make ${length} random bytes`);
    checkTextLength(length);
    return randomBytes(length).toString("base64");
  }),
  shuffle: define(["text"], shuffle),
  uuidv4: define([], () => crypto.randomUUID()),
};
