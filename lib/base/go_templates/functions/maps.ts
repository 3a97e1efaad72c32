/** The functions of Sprig for maps. `set`, `unset` and `merge` change their first argument. @module */
import { UsageError } from "../../errors.ts";
import { ANY, define, type FunctionTable, withMust } from "../define.ts";
import { checkListLength } from "../limits.ts";
import {
  entriesOf,
  isList,
  isMap,
  isTrue,
  TextMap,
  textOf,
  typeOf,
  unspelled,
  type Value,
} from "../values.ts";

type Dictionary = Map<string, Value>;

function makeMap(...values: Value[]): Value {
  const map: Dictionary = new Map();
  for (let index = 0; index < values.length; index += 2) {
    map.set(textOf(values[index]), index + 1 < values.length ? values[index + 1] : "");
  }
  return map;
}

/**
 * Raises `UsageError` if a value is too large to traverse. Shared parts can make a small value very large.
 */
function checkSize(value: Value): void {
  textOf(value);
}

function mergeInto(target: Dictionary, source: Dictionary, overwrites: boolean): void {
  for (const [key, value] of source) {
    const present = target.get(key);
    if (present instanceof Map && value instanceof Map) mergeInto(present, value, overwrites);
    else if (overwrites || (value !== undefined && !isTrue(present))) target.set(key, value);
  }
}

function merging(overwrites: boolean) {
  return define({ fixed: ["map"], rest: "map" }, (target, ...sources) => {
    checkSize(sources);
    for (const source of sources) mergeInto(target, source, overwrites);
    return target;
  });
}

function copyOf(value: Value): Value {
  if (isList(value)) return value.map(copyOf);
  if (value instanceof TextMap) return new TextMap(value);
  return isMap(value) ? new Map([...value].map(([key, each]) => [key, copyOf(each)])) : value;
}

/** `dig "a" "b" DEFAULT MAP`. */
function dig(...values: Value[]): Value {
  let found = values.at(-1);
  for (const key of values.slice(0, -2).map(unspelled)) {
    if (!isMap(found)) throw new UsageError(`dig needs a map, not ${typeOf(found)}`);
    if (typeof key !== "string") throw new UsageError(`dig needs a string, not ${typeOf(key)}`);
    if (!found.has(key)) return values.at(-2);
    found = found.get(key);
  }
  return found;
}

function keysOf(...maps: Dictionary[]): Value {
  checkListLength(maps.reduce((length, map) => length + map.size, 0));
  return maps.flatMap((map) => entriesOf(map).map(([key]) => key));
}

/** The functions by name. */
export const MAPS: FunctionTable = {
  dict: define(ANY, makeMap),
  get: define(["map", "text"], (map, key) => map.has(key) ? map.get(key) : ""),
  set: define(["map", "text", "any"], (map, key, value) => map.set(key, value)),
  unset: define(["map", "text"], (map, key) => {
    map.delete(key);
    return map;
  }),
  hasKey: define(["map", "text"], (map, key) => map.has(key)),
  keys: define({ fixed: [], rest: "map" }, keysOf),
  values: define(["map"], (map) => entriesOf(map).map(([, value]) => value)),
  pluck: define(
    { fixed: ["text"], rest: "map" },
    (key, ...maps) => maps.filter((map) => map.has(key)).map((map) => map.get(key)),
  ),
  pick: define(
    { fixed: ["map"], rest: "text" },
    (map, ...keys) => new Map([...map].filter(([key]) => keys.includes(key))),
  ),
  omit: define(
    { fixed: ["map"], rest: "text" },
    (map, ...keys) => new Map([...map].filter(([key]) => !keys.includes(key))),
  ),
  dig: define({ fixed: ["any", "any", "any"], rest: "any" }, dig),
  ...withMust({
    merge: merging(false),
    mergeOverwrite: merging(true),
    deepCopy: define(["any"], (value) => {
      checkSize(value);
      return copyOf(value);
    }),
  }),
};
