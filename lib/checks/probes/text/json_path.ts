/**
 * Finds a value in a JSON document by a path in the syntax of gjson, which Goss uses:
 *
 * - `a.b`: the key `b` of the value at `a`; `*` and `?` are wildcards, a backslash makes the next
 *   character an ordinary one
 * - `list.0`, `list.#`: an element of a list, and its length
 * - `list.#.name`: a list of the `name` of each element that has one
 * - `list.#(name=="x").id`, `list.#(size>5)#.id`: the first element, and all elements, for which a
 *   comparison holds (`==`, `!=`, `<`, `<=`, `>`, `>=`, `%` and `!%` for patterns)
 * - `@this`, `@keys`, `@values`, `@reverse`, `@flatten`: the value itself, or what is made of it
 *
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { isPattern, matchesPattern } from "../../../model/node_patterns.ts";
import { UsageError } from "../../../base/errors.ts";
import { JSON_PATH_MAX_LENGTH } from "../../../base/limits.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import {
  compareNumbers,
  isLongInteger,
  parseExactJson,
} from "../../../base/data_formats/numbers.ts";

/** Finds a value; `undefined` if there is none at the path. */
export type JsonPath = (root: FieldValue) => FieldValue | undefined;

type Comparison = (one: FieldValue, other: FieldValue) => boolean;

const QUERY = /^#\((.+)\)(#?)$/s;
const OPERATOR = /==|!=|<=|>=|!%|[=<>%]/;

const MODIFIERS: Readonly<Record<string, (value: FieldValue) => FieldValue>> = {
  "@this": (value) => value,
  "@keys": (value) => isObject(value) ? Object.keys(value) : [],
  "@values": (value) => isObject(value) ? Object.values(value) : value,
  "@reverse": (value) => Array.isArray(value) ? value.toReversed() : value,
  "@flatten": (value) => Array.isArray(value) ? value.flat() as FieldValue[] : value,
};

/** Compiles a path. Raises `UsageError` for syntax that is not supported. */
export function compileJsonPath(path: string): JsonPath {
  if (path === "" || path.length > JSON_PATH_MAX_LENGTH) {
    throw new UsageError(
      `a path has ${path.length} characters; expected 1 to ${JSON_PATH_MAX_LENGTH}`,
    );
  }
  const steps = partsOf(path);
  return steps.reduceRight<JsonPath>(
    (rest, step, index) => stepOf(step, { rest, path, isLast: index === steps.length - 1 }),
    (value) => value,
  );
}

/** The keys of a path that names one place; undefined if it has a wildcard, a query or a modifier. */
export function splitPlainPath(path: string): string[] | undefined {
  const steps = partsOf(path);
  const isSpecial = (step: string) => /^(?:#$|#\(|@)|[*?]/.test(step.replaceAll(/\\./gs, "_"));
  return steps.some(isSpecial) ? undefined : steps.map((step) => step.replaceAll(/\\(.)/gs, "$1"));
}

/** Splits a path at each dot or bar that is not escaped or inside parentheses. */
function partsOf(path: string): string[] {
  const parts = [""];
  let depth = 0;
  for (const [token] of path.matchAll(/\\.|"(?:[^"\\]|\\.)*"|./gs)) {
    if (token === "(") depth++;
    if (token === ")") depth--;
    if (depth === 0 && (token === "." || token === "|")) parts.push("");
    else parts.push((parts.pop() ?? "") + token);
  }
  return parts;
}

/** What comes after a step, and where it is. */
interface StepContext {
  readonly rest: JsonPath;
  readonly path: string;
  readonly isLast: boolean;
}

function stepOf(step: string, { rest, path, isLast }: StepContext): JsonPath {
  if (step === "#") {
    return (value) => {
      if (!Array.isArray(value)) return undefined;
      return isLast ? value.length : value.map(rest).filter((each) => each !== undefined);
    };
  }
  if (step.startsWith("#(")) return queryOf(step, { rest, path });
  if (step.startsWith("@")) {
    const modifier = MODIFIERS[step];
    if (modifier === undefined) throw unsupported(path, step);
    return (value) => rest(modifier(value));
  }
  const key = keyPattern(step);
  const [exact] = splitPlainPath(step) ?? [];
  return (value) => {
    if (value === null || typeof value !== "object") return undefined;
    // An object may have many keys, and a check many paths. The `length` of a list is not enumerable.
    if (exact !== undefined) {
      const isPresent = Object.prototype.propertyIsEnumerable.call(value, exact);
      return isPresent ? rest((value as Readonly<Record<string, FieldValue>>)[exact]!) : undefined;
    }
    const found = Object.entries(value).find(([name]) => key(name));
    return found && rest(found[1]);
  };
}

function queryOf(step: string, { rest, path }: { rest: JsonPath; path: string }): JsonPath {
  const [, query = "", sign] = step.match(QUERY) ?? [];
  const [operator = ""] = query.match(OPERATOR) ?? [];
  const keyEnd = operator === "" ? query.length : query.indexOf(operator);
  const key = query.slice(0, keyEnd).trim();
  if (operator === "" && (key === "" || key.includes('"'))) throw unsupported(path, step);
  const literal = query.slice(keyEnd + operator.length);
  const select = key === "" ? (value: FieldValue) => value : compileJsonPath(key);
  const holds = operator === "" ? () => true : comparisonOf(operator);
  const wanted = operator === "" ? "" : literalOf(literal, { path, step });
  const matches = (element: FieldValue) => {
    const value = select(element);
    return value !== undefined && holds(value, wanted);
  };
  const all = sign === "#";
  return (value) => {
    if (!Array.isArray(value)) return undefined;
    if (all) return value.filter(matches).map(rest).filter((each) => each !== undefined);
    const found = value.find(matches);
    return found === undefined ? undefined : rest(found);
  };
}

function literalOf(text: string, where: { path: string; step: string }): FieldValue {
  try {
    return parseExactJson(text);
  } catch {
    throw unsupported(where.path, where.step);
  }
}

function comparisonOf(operator: string): Comparison {
  const sameKind = (holds: Comparison): Comparison => (one, other) =>
    isNumber(one) && isNumber(other)
      ? holds(compareNumbers(one, other), 0)
      : typeof one === typeof other && holds(one, other);
  const like: Comparison = (one, other) => keyPattern(String(other))(String(one));
  const comparisons: Readonly<Record<string, Comparison>> = {
    "==": (one, other) => one === other,
    "=": (one, other) => one === other,
    "!=": (one, other) => one !== other,
    "<": sameKind((one, other) => one! < other!),
    "<=": sameKind((one, other) => one! <= other!),
    ">": sameKind((one, other) => one! > other!),
    ">=": sameKind((one, other) => one! >= other!),
    "%": like,
    "!%": (one, other) => !like(one, other),
  };
  return comparisons[operator] ?? (() => false);
}

/** Compares a name with one that may have wildcards. */
function keyPattern(pattern: string): (name: string) => boolean {
  // Wildcards after a backslash stand for themselves: in both texts they become other characters.
  const literal = pattern.replaceAll(/\\(.)/gs, (_, character) => withoutWildcards(character));
  if (!isPattern(literal)) {
    const expected = pattern.replaceAll(/\\(.)/gs, "$1");
    return (name) => name === expected;
  }
  return (name) => matchesPattern(literal, withoutWildcards(name));
}

function withoutWildcards(text: string): string {
  return text.replaceAll("*", "\x00").replaceAll("?", "\x01");
}

function isNumber(value: FieldValue): value is number | string {
  return typeof value === "number" || isLongInteger(value);
}

function unsupported(path: string, step: string): UsageError {
  return new UsageError(
    `the path ${JSON.stringify(path)} is not supported at ${
      JSON.stringify(step)
    }; expected keys, ` +
      `numbers, #, #(KEY==VALUE), ${Object.keys(MODIFIERS).join(", ")}, separated by dots` +
      (step.startsWith("@") ? "; if a key begins with @, write a backslash before it" : ""),
  );
}
