/**
 * The field `warn`: a second set of the thresholds of a check.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { describe, isObject } from "../../base/data_formats/json_values.ts";
import type { Kind } from "./kinds.ts";
import type { Quantity } from "./quantity.ts";

type Fields = Readonly<Record<string, { readonly kind: Kind<unknown> }>>;
type Thresholds = Readonly<Record<string, Quantity>>;

/** The main threshold of a field that is given only in `warn`: it accepts every value. */
const ANY: Quantity = { expected: "", matches: () => true };

/** The fields of a type, with `warn` if any of them is a comparison. */
export function withWarnField<F extends Fields>(fields: F): F {
  const names = Object.keys(fields).filter((name) => fields[name]!.kind.name === "comparison");
  if (names.length === 0) return fields;
  const expected = `expected ${names.join(", ")}`;
  const warn = {
    required: false,
    summary: `Warning thresholds for ${names.join(", ")}. The outcome is warning if a value ` +
      "misses its threshold here, but the check would otherwise pass.",
    kind: {
      name: "object of comparison",
      isNumeric: true,
      schema: {
        type: "object",
        properties: Object.fromEntries(names.map((name) => [name, fields[name]!.kind.schema])),
        additionalProperties: false,
        minProperties: 1,
      },
      read(value) {
        if (!isObject(value)) {
          throw new UsageError(
            `must be an object with ${names.join(", ")}, not ${describe(value)}`,
          );
        }
        if (Object.keys(value).length === 0) throw new UsageError(`is empty; ${expected}`);
        const read = Object.entries(value).map(([name, each]) => {
          if (!names.includes(name)) throw new UsageError(`has ${quote(name)}; ${expected}`);
          try {
            return [name, fields[name]!.kind.read(each)];
          } catch (error) {
            throw error instanceof UsageError ? new UsageError(`${name} ${error.message}`) : error;
          }
        });
        return Object.fromEntries(read);
      },
    } satisfies Kind<Thresholds>,
  };
  return { ...fields, warn };
}

/** Attaches each threshold of `warn` to the parsed field of the same name. */
export function withWarnThresholds<F extends Readonly<Record<string, unknown>>>(read: F): F {
  if (read.warn === undefined) return read;
  const both = Object.entries(read.warn as Thresholds)
    .map(([name, warn]) => [name, { ...read[name] ?? ANY, warn }]);
  return { ...read, ...Object.fromEntries(both) };
}
