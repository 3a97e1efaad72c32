/**
 * The values of templates, with the types that Go distinguishes, and their conversion to strings.
 * @module
 */
import { UsageError } from "../errors.ts";
import { quote } from "../quote.ts";
import { checkTextLength, joinTexts } from "./limits.ts";

/** A value: `undefined` is Go's nil, a bigint its int, a number its float64. */
export type Value =
  | undefined
  | boolean
  | bigint
  | number
  | string
  | Struct
  | readonly Value[]
  | ReadonlyMap<string, Value>;

/** A value with methods: a time or a version. */
export abstract class Struct {
  /** The name of its type in Go. */
  abstract readonly goType: string;
  /** Calls a method. Raises `UsageError` if there is none, or an argument is not valid. */
  abstract call(method: string, values: readonly Value[]): Value;
  /** Its text in the output. */
  abstract toString(): string;
  /** Its text in JSON. */
  abstract toJSON(): string;
}

/** A value that a trial run does not know. Conditions on it run both branches, and loops run once. */
export class UnknownValue extends Struct {
  readonly goType = "value";
  /** The item that a loop over this value receives. */
  readonly item: Value;
  /** The name that it stands for, such as `tags.tls`; absent if it was computed. */
  readonly name: string | undefined;

  constructor({ item, name }: { readonly item?: Value; readonly name?: string } = {}) {
    super();
    this.item = item ?? this;
    this.name = name;
  }

  call(): Value {
    return new UnknownValue();
  }

  toString(): string {
    return "";
  }

  toJSON(): string {
    return "";
  }
}

/**
 * A number that retains its spelling, such as `0.50` or `24G`. It does not occur in Goss files. Only the
 * functions of `lib/checks/templates/numbers.ts` treat it as a number; all others see a string.
 */
export class SpelledNumber extends Struct {
  readonly goType = "string";
  readonly text: string;
  readonly number: bigint | number;
  /** Whether it has a unit, and is therefore a string in JSON. */
  readonly isSize: boolean;

  constructor(text: string, number: bigint | number, { isSize = false } = {}) {
    super();
    this.text = text;
    this.number = number;
    this.isSize = isSize;
  }

  call(name: string): never {
    throw new UsageError(`a number has no field ${quote(name)}`);
  }

  toString(): string {
    return this.text;
  }

  toJSON(): string {
    return this.text;
  }
}

/** The value, or the text of a `SpelledNumber`. */
export function unspelled(value: Value): Value {
  return value instanceof SpelledNumber ? value.text : value;
}

/** A map of strings, in which a missing key yields the empty string. */
export class TextMap extends Map<string, string> {}

/** Whether it is a list. */
export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

/** Whether it is a map. */
export function isMap(value: Value): value is ReadonlyMap<string, Value> {
  return value instanceof Map;
}

/** How values are converted. */
export interface Conversion {
  /** Whether whole numbers are floats too, as in JSON that Go reads. */
  readonly areFloats?: boolean;
  /** The objects that were already converted. A YAML alias can make one object appear in several places. */
  readonly known?: Map<object, Value>;
}

/**
 * Converts a value from JSON, YAML or TOML. By default, a whole number becomes an integer, since JavaScript
 * does not distinguish 1 from 1.0.
 */
export function toValue(value: unknown, conversion: Conversion = {}): Value {
  const { areFloats = false, known = new Map<object, Value>() } = conversion;
  if (typeof value === "number") {
    return !areFloats && Number.isSafeInteger(value) ? BigInt(value) : value;
  }
  if (typeof value === "boolean" || typeof value === "bigint") return value;
  if (value === null || value === undefined) return undefined;
  if (typeof value !== "object" || value instanceof Date) return String(value);
  const converted = known.get(value);
  if (converted !== undefined) return converted;
  const inner = (each: unknown) => toValue(each, { areFloats, known });
  const made = Array.isArray(value)
    ? value.map(inner)
    : new Map(Object.entries(value).map(([key, each]) => [key, inner(each)]));
  known.set(value, made);
  return made;
}

/** Whether `if` treats a value as true. Nil, false, 0 and empty values are false. */
export function isTrue(value: Value): boolean {
  if (value instanceof SpelledNumber) return Boolean(value.number);
  if (isList(value)) return value.length > 0;
  return isMap(value) ? value.size > 0 : Boolean(value);
}

/**
 * Parses a Go integer: decimal, or with the prefix `0x`, `0b`, `0o` or `0`. Returns `undefined` if the string
 * is invalid, or the value exceeds 64 bits.
 */
export function integerOf(text: string): bigint | undefined {
  const [, sign, digits = ""] = text.replaceAll("_", "").match(/^([+-]?)(.+)$/) ?? [];
  const written = /^0\d/.test(digits) ? `0o${digits.slice(1)}` : digits;
  if (!/^(\d+|0x[\da-f]+|0b[01]+|0o[0-7]+)$/i.test(written)) return undefined;
  const value = sign === "-" ? -BigInt(written) : BigInt(written);
  return BigInt.asIntN(64, value) === value ? value : undefined;
}

/** Names the type of a value for an error message. */
export function typeOf(value: Value): string {
  if (value === undefined) return "nil";
  if (value instanceof Struct) return `a ${value.goType}`;
  if (isList(value)) return "a list";
  if (isMap(value)) return "a map";
  const names = {
    boolean: "a boolean",
    bigint: "an integer",
    number: "a float",
    string: "a string",
  };
  return names[typeof value as keyof typeof names];
}

/** The name of a value's type in Go, as `%T` shows it. All integers are `int`. */
export function goTypeOf(value: Value): string {
  if (value === undefined) return "<nil>";
  if (value instanceof Struct) return value.goType;
  if (isList(value)) return "[]interface {}";
  if (isMap(value)) return `map[string]${value instanceof TextMap ? "string" : "interface {}"}`;
  const names = { boolean: "bool", bigint: "int", number: "float64", string: "string" };
  return names[typeof value as keyof typeof names];
}

/** The text of a value, as `%v` of Go formats it. Raises `UsageError` if it is too long. */
export function textOf(value: Value): string {
  if (value === undefined) return "<nil>";
  if (isList(value)) return `[${joinTexts(value, textOf, " ")}]`;
  if (!isMap(value)) return typeof value === "number" ? floatText(value) : String(value);
  return `map[${joinTexts(entriesOf(value), ([key, each]) => `${key}:${textOf(each)}`, " ")}]`;
}

/**
 * Converts each item of a list to a string, and skips nils. Any other value is treated as a list of one item.
 */
export function textsOf(value: Value): string[] {
  let length = 0;
  return (isList(value) ? value : [value]).filter((each) => each !== undefined).map((each) => {
    const text = textOf(each);
    length += text.length;
    checkTextLength(length);
    return text;
  });
}

/**
 * Returns a key that is the same for two values if they are deeply equal. Raises `UsageError` if it is too
 * long.
 */
export function identityOf(value: Value): string {
  if (isList(value)) return `[${joinTexts(value, identityOf, ",")}]`;
  if (isMap(value)) return `{${joinTexts(entriesOf(value), identityOf, ",")}}`;
  if (typeof unspelled(value) === "string") return JSON.stringify(value);
  return `${goTypeOf(value)} ${value}`;
}

/** The entries of a map, sorted by their keys. */
export function entriesOf(map: ReadonlyMap<string, Value>): [string, Value][] {
  return [...map].sort(([a], [b]) => compareTexts(a, b));
}

/** Compares strings by code points, as Go does. The result is negative if `a` comes first. */
export function compareTexts(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

function floatText(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  const [digits = "", exponent = "0"] = value.toExponential().split("e");
  const power = Number(exponent);
  if (power >= -4 && power < 6) return Object.is(value, -0) ? "-0" : String(value);
  return `${digits}e${power < 0 ? "-" : "+"}${String(Math.abs(power)).padStart(2, "0")}`;
}
