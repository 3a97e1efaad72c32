/** The functions of Sprig that test values and their types. @module */
import { ANY, define, type FunctionTable } from "../define.ts";
import { goTypeOf, identityOf, isList, isMap, isTrue, Struct, type Value } from "../values.ts";

/** The name of a value's `reflect.Kind`. */
function kindOf(value: Value): string {
  if (value === undefined) return "invalid";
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
