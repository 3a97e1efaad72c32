/** Functions of templates, and the types of their arguments. @module */
import { UsageError } from "../errors.ts";
import { checkListLength, checkTextLength } from "./limits.ts";
import { isList, isMap, typeOf, unspelled, type Value } from "./values.ts";

/** The parameter types that a function can declare. */
export interface Kinds {
  readonly any: Value;
  readonly text: string;
  /** An integer. */
  readonly count: number;
  readonly boolean: boolean;
  readonly list: readonly Value[];
  readonly map: Map<string, Value>;
}

/** The name of such a type. */
export type ParameterKind = keyof Kinds;

/** The types of arguments. */
export interface Parameters<Fixed extends readonly ParameterKind[], Rest extends ParameterKind> {
  readonly fixed: Fixed;
  /** The type of further arguments, if there can be some. */
  readonly rest: Rest;
}

/** The arguments as the function gets them. */
export type Arguments<Fixed extends readonly ParameterKind[], Rest extends ParameterKind> = [
  ...{ -readonly [Index in keyof Fixed]: Kinds[Fixed[Index]] },
  ...Kinds[Rest][],
];

/**
 * A template function. It receives its own name for error messages. Raises `UsageError` for invalid
 * arguments.
 */
export type TemplateFunction = (name: string, values: readonly Value[]) => Value;

/** Functions by name. */
export type FunctionTable = Readonly<Record<string, TemplateFunction>>;

/** Any number of arguments of any type. */
export const ANY = { fixed: [], rest: "any" } as const;

const CHECKS: { readonly [K in ParameterKind]: readonly [string, (value: Value) => boolean] } = {
  any: ["a value", () => true],
  text: ["a string", (value) => typeof value === "string"],
  count: ["an integer", (value) => typeof value === "bigint"],
  boolean: ["a boolean", (value) => typeof value === "boolean"],
  list: ["a list", isList],
  map: ["a map", isMap],
};

/** Defines a function, with a check of the number and the types of its arguments. */
export function define<
  const Fixed extends readonly ParameterKind[],
  Rest extends ParameterKind = never,
>(
  parameters: Fixed | Parameters<Fixed, Rest>,
  run: (...values: Arguments<Fixed, Rest>) => Value,
): TemplateFunction {
  const { fixed, rest } = "fixed" in parameters
    ? parameters
    : { fixed: parameters, rest: undefined };
  return (name, values) => {
    if (values.length < fixed.length || (rest === undefined && values.length > fixed.length)) {
      const expected = `${rest === undefined ? "" : "at least "}${fixed.length}`;
      throw new UsageError(`${name} has ${values.length} arguments; expected ${expected}`);
    }
    const converted = values.map((given, index) => {
      const kind = fixed[index] ?? rest!;
      const value = kind === "any" ? given : unspelled(given);
      // Go passes nil as an empty map.
      if (kind === "map" && value === undefined) return new Map();
      const [expected, isValid] = CHECKS[kind];
      if (!isValid(value)) throw new UsageError(`${name} needs ${expected}, not ${typeOf(value)}`);
      return kind === "count" ? Number(value) : value;
    });
    // deno-lint-ignore no-explicit-any -- the checks above have the types
    const result = run(...converted as any);
    if (typeof result === "string") checkTextLength(result.length);
    else if (isList(result)) checkListLength(result.length);
    return result;
  };
}

/** Calls a method by its name. Raises `UsageError`. */
export function callMethod(methods: FunctionTable, name: string, values: readonly Value[]): Value {
  if (Object.hasOwn(methods, name)) return methods[name]!(name, values);
  const names = Object.keys(methods).join(", ");
  throw new UsageError(`there is no method ${name}; expected one of ${names}`);
}

/**
 * Also registers each function under the name of Sprig's variant that reports errors, such as `mustFirst`.
 */
export function withMust(functions: FunctionTable): FunctionTable {
  return Object.fromEntries(
    Object.entries(functions).flatMap(([name, run]) => [
      [name, run],
      [`must${name[0]!.toUpperCase()}${name.slice(1)}`, run],
    ]),
  );
}
