/**
 * The built-in functions of Go templates, and the Sprig functions that test values and types.
 * @module
 */
import { UsageError } from "../../errors.ts";
import { encodeUtf8, utf8Length } from "../../utf8.ts";
import { ANY, define, type FunctionTable } from "../define.ts";
import { formatText } from "../format.ts";
import { joinTexts } from "../limits.ts";
import {
  compareTexts,
  goTypeOf,
  identityOf,
  isList,
  isMap,
  isTrue,
  Struct,
  TextMap,
  textOf,
  typeOf,
  unspelled,
  type Value,
} from "../values.ts";
import { percentEncoded } from "./paths.ts";

/** Compares two values. Raises `UsageError` if they have no order. */
function compare(a: Value, b: Value): number {
  if (typeof a === "string" && typeof b === "string") return compareTexts(a, b);
  if (typeof a === "bigint" && typeof b === "bigint") return a < b ? -1 : Number(a > b);
  if (typeof a === "number" && typeof b === "number") return a < b ? -1 : Number(a !== b);
  throw new UsageError(`cannot compare ${typeOf(a)} with ${typeOf(b)}`);
}

function isEqual(a: Value, others: readonly Value[]): boolean {
  if (others.length === 0) throw new UsageError("eq needs a second value");
  return others.some((b) => {
    if (a === undefined || b === undefined) return a === b;
    if (typeof a === typeof b && typeof a !== "object") return a === b;
    throw new UsageError(`cannot compare ${typeOf(a)} with ${typeOf(b)}`);
  });
}

function index(value: Value, keys: readonly Value[]): Value {
  if (value === undefined) throw new UsageError("index needs a list or a map, not nil");
  let found: Value = value;
  for (const key of keys) found = itemOf(found, unspelled(key));
  return found;
}

function itemOf(value: Value, key: Value): Value {
  if (isMap(value)) {
    if (typeof key !== "string") throw new UsageError(`index needs a string, not ${typeOf(key)}`);
    return value.get(key) ?? (value instanceof TextMap ? "" : undefined);
  }
  if (!isList(value) && typeof value !== "string") {
    throw new UsageError(`index needs a list or a map, not ${typeOf(value)}`);
  }
  if (typeof key !== "bigint") throw new UsageError(`index needs an integer, not ${typeOf(key)}`);
  const items = isList(value) ? value : Array.from(encodeUtf8(value), BigInt);
  if (key >= 0 && key < items.length) return items[Number(key)];
  throw new UsageError(`the index ${key} is out of range; there are ${items.length} items`);
}

function lengthOf(value: Value): bigint {
  if (typeof value === "string") return BigInt(utf8Length(value));
  if (isList(value)) return BigInt(value.length);
  if (isMap(value)) return BigInt(value.size);
  throw new UsageError(`len needs a list, a map or a string, not ${typeOf(value)}`);
}

/** Joins values like Go's `Sprint`, which puts a space between two operands if neither is a string. */
function print(values: readonly Value[]): string {
  return joinTexts(values.entries(), ([at, value]) => {
    const isApart = at > 0 && typeof value !== "string" && typeof values[at - 1] !== "string";
    return (isApart ? " " : "") + textOf(value);
  });
}

const HTML: Readonly<Record<string, string>> = {
  '"': "&#34;",
  "'": "&#39;",
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
};

function escapeScript(text: string): string {
  return text.replaceAll(/[\\'"]/g, "\\$&").replaceAll(
    /[<>&=]|[^\p{L}\p{M}\p{N}\p{P}\p{S} \x7f]/gu,
    (each) => `\\u${each.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`,
  );
}

function escapeQuery(text: string): string {
  return percentEncoded(text, /[^\w.~ -]/gu).replaceAll(" ", "+");
}

/** The functions by name. The renderer itself evaluates `and` and `or`, because they short-circuit. */
export const BUILTINS: FunctionTable = {
  and: define({ fixed: ["any"], rest: "any" }, (value) => value),
  or: define({ fixed: ["any"], rest: "any" }, (value) => value),
  not: define(["any"], (value) => !isTrue(value)),
  eq: define({ fixed: ["any"], rest: "any" }, (a, ...others) => isEqual(a, others)),
  ne: define(["any", "any"], (a, b) => !isEqual(a, [b])),
  lt: define(["any", "any"], (a, b) => compare(a, b) < 0),
  le: define(["any", "any"], (a, b) => compare(a, b) <= 0),
  gt: define(["any", "any"], (a, b) => compare(a, b) > 0),
  ge: define(["any", "any"], (a, b) => compare(a, b) >= 0),
  index: define({ fixed: ["any"], rest: "any" }, (value, ...keys) => index(value, keys)),
  len: define(["any"], (value) => lengthOf(unspelled(value))),
  print: define(ANY, (...values) => print(values.map(unspelled))),
  println: define(ANY, (...values) => joinTexts(values, textOf, " ") + "\n"),
  printf: define(
    { fixed: ["text"], rest: "any" },
    (pattern, ...values) => formatText(pattern, values),
  ),
  html: define(ANY, (...values) => print(values).replaceAll(/["'&<>]/g, (each) => HTML[each]!)),
  js: define(ANY, (...values) => escapeScript(print(values))),
  urlquery: define(ANY, (...values) => escapeQuery(print(values))),
};

/** The name of a value's `reflect.Kind`. */
function kindOf(value: Value): string {
  if (value === undefined) return "invalid";
  if (typeof unspelled(value) === "string") return "string";
  if (value instanceof Struct) return value.goType.startsWith("*") ? "ptr" : "struct";
  return isList(value) ? "slice" : isMap(value) ? "map" : goTypeOf(value);
}

/** The functions by name. */
export const TYPES: FunctionTable = {
  default: define(
    { fixed: ["any"], rest: "any" },
    (other, ...given) => isTrue(given[0]) ? given[0] : other,
  ),
  empty: define(["any"], (value) => !isTrue(value)),
  coalesce: define(ANY, (...values) => values.find(isTrue)),
  all: define(ANY, (...values) => values.every(isTrue)),
  any: define(ANY, (...values) => values.some(isTrue)),
  ternary: define(["any", "any", "boolean"], (yes, no, condition) => condition ? yes : no),
  deepEqual: define(["any", "any"], (a, b) => identityOf(a) === identityOf(b)),
  typeOf: define(["any"], goTypeOf),
  typeIs: define(["text", "any"], (name, value) => goTypeOf(value) === name),
  typeIsLike: define(
    ["text", "any"],
    (name, value) => [name, `*${name}`].includes(goTypeOf(value)),
  ),
  kindOf: define(["any"], kindOf),
  kindIs: define(["text", "any"], (name, value) => kindOf(value) === name),
};
