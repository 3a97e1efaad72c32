/** The functions of Sprig and Goss for lists. @module */
import { UsageError } from "../../errors.ts";
import { ANY, define, type FunctionTable, withMust } from "../define.ts";
import { checkListLength, checkTextLength } from "../limits.ts";
import {
  compareTexts,
  identityOf,
  isList,
  isTrue,
  textOf,
  textsOf,
  typeOf,
  unspelled,
  type Value,
} from "../values.ts";
import { wholeOf } from "./numbers.ts";

/** Applies `identityOf` to the items of a list. Raises `UsageError` if the total length exceeds the limit. */
function identitiesOf(list: readonly Value[]): string[] {
  let length = 0;
  return list.map((item) => {
    const identity = identityOf(item);
    if (typeof item !== "bigint") length += identity.length;
    checkTextLength(length);
    return identity;
  });
}

function unique(list: readonly Value[]): Value {
  const seen = new Set<string>();
  const identities = identitiesOf(list);
  return list.filter((_, at) => !seen.has(identities[at]!) && seen.add(identities[at]!));
}

function without(list: readonly Value[], ...others: Value[]): Value {
  const dropped = new Set(identitiesOf(others));
  const identities = identitiesOf(list);
  return list.filter((_, at) => !dropped.has(identities[at]!));
}

function has(value: Value, list: Value): boolean {
  if (list === undefined) return false;
  if (!isList(list)) throw new UsageError(`has needs a list, not ${typeOf(list)}`);
  if (typeof value !== "object") return list.some((each) => unspelled(each) === value);
  return identitiesOf(list).includes(identityOf(value));
}

function slice(list: readonly Value[], ...indexes: Value[]): Value {
  if (list.length === 0) return undefined;
  const [start = 0, end = list.length] = indexes.map((index) => Number(wholeOf(index)));
  if (start >= 0 && start <= end && end <= list.length) return list.slice(start, end);
  throw new UsageError(`slice ${start} ${end} is out of range; there are ${list.length} items`);
}

function chunk(size: number, list: readonly Value[]): Value {
  if (size < 1) throw new UsageError(`chunk needs a size of at least 1, not ${size}`);
  const length = Math.ceil(list.length / size);
  return Array.from({ length }, (_, index) => list.slice(index * size, (index + 1) * size));
}

function concat(...lists: (readonly Value[])[]): Value {
  checkListLength(lists.reduce((length, list) => length + list.length, 0));
  return lists.flat();
}

const LIST = define(ANY, (...values) => values);
const APPEND = define(["list", "any"], (list, value) => [...list, value]);

/** The functions by name. */
export const LISTS: FunctionTable = {
  list: LIST,
  tuple: LIST,
  mkSlice: LIST,
  concat: define({ fixed: [], rest: "list" }, concat),
  sortAlpha: define(
    ["any"],
    (value) => isList(value) ? textsOf(value).sort(compareTexts) : [textOf(value)],
  ),
  ...withMust({
    first: define(["list"], (list) => list[0]),
    last: define(["list"], (list) => list.at(-1)),
    rest: define(["list"], (list) => list.slice(1)),
    initial: define(["list"], (list) => list.slice(0, -1)),
    append: APPEND,
    push: APPEND,
    prepend: define(["list", "any"], (list, value) => [value, ...list]),
    reverse: define(["list"], (list) => list.toReversed()),
    compact: define(["list"], (list) => list.filter(isTrue)),
    uniq: define(["list"], unique),
    without: define({ fixed: ["list"], rest: "any" }, without),
    has: define(["any", "any"], has),
    slice: define({ fixed: ["list"], rest: "any" }, slice),
    chunk: define(["count", "list"], chunk),
  }),
};
