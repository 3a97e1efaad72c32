/**
 * Counts the bytes that the functions of a template read or build.
 *
 * A list or a map can contain one value many times. `$s = list $s $s` thus doubles its size in each step, but takes
 * almost no memory, and only a function that traverses it would take too long. So the size counts each occurrence.
 * @module
 */
import { UsageError } from "../errors.ts";
import { TEMPLATE_MAX_WORK } from "../limits.ts";
import { isList, isMap, type Value } from "./values.ts";

/** Functions whose cost does not depend on the size of their arguments. */
const LOOKUPS = new Set("index len first last get set unset hasKey dig default empty".split(" "));

/** Functions that move or test the items of their arguments, and read nothing inside them. */
const SHALLOW = new Set(
  ("list tuple mkSlice concat rest initial append push prepend reverse compact slice chunk " +
    "dict keys values pluck pick omit coalesce ternary not all any eq ne " +
    "typeOf typeIs typeIsLike kindOf kindIs").split(" "),
);

const LIST_ITEM_BYTES = 16;
const MAP_ENTRY_BYTES = 64;
/** What a list or a map adds to the size of the one that contains it, beside its items. */
const NESTING_BYTES = 256;

/** The sizes of lists and maps, with all that they contain. */
type Sizes = WeakMap<object, number>;

/** The work of one run of a template. */
export class WorkMeter {
  /** `set` can make these stale, so a function that traverses a value has it measured anew. */
  readonly #builtSizes: Sizes = new WeakMap();
  #bytes = 0;

  /** Counts a call of the function `name`, and returns its result. Raises `UsageError` above the limit. */
  count(name: string, values: readonly Value[], result: Value): Value {
    const plainName = name.replace(/^must(\w)/, (_, first: string) => first.toLowerCase());
    if (LOOKUPS.has(plainName)) return result;
    const read = SHALLOW.has(plainName)
      ? values.map(measureShallow)
      : values.map((value) => measureDeep(value, new WeakMap()));
    this.#bytes += Math.max(measureShallow(result), ...read);
    if (this.#bytes > TEMPLATE_MAX_WORK) {
      throw new UsageError(
        `the functions of the template handle over ${TEMPLATE_MAX_WORK} bytes in all`,
      );
    }
    if (measureDeep(result, this.#builtSizes) <= TEMPLATE_MAX_WORK) return result;
    throw new UsageError(
      `${name} makes a value of over ${TEMPLATE_MAX_WORK} bytes, with each repeated item counted`,
    );
  }
}

/** Estimates the size of a value in bytes, excluding nested values. */
function measureShallow(value: Value): number {
  if (typeof value === "string") return value.length;
  if (isList(value)) return LIST_ITEM_BYTES * value.length;
  return isMap(value) ? MAP_ENTRY_BYTES * value.size : 0;
}

/** Estimates the size of a value with all that it contains. It visits each list and map once. */
function measureDeep(value: Value, known: Sizes): number {
  if (!isList(value) && !isMap(value)) return measureShallow(value);
  let bytes = known.get(value);
  if (bytes !== undefined) return bytes;
  bytes = measureShallow(value);
  // A map can contain itself.
  known.set(value, bytes);
  for (const item of value.values()) {
    bytes += measureDeep(item, known) + (isList(item) || isMap(item) ? NESTING_BYTES : 0);
  }
  known.set(value, bytes);
  return bytes;
}
