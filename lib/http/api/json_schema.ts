/**
 * Builds JSON Schemas. The schema of an object lists the properties of its TypeScript type, so that a
 * new or a renamed property fails the type check until the OpenAPI document has it.
 * @module
 */

/** A JSON Schema of the draft 2020-12. */
export type Schema = Readonly<Record<string, unknown>>;

/** The schema of a property that may be absent. */
export interface Optional {
  readonly optional: Schema;
}

/** The schemas of the properties of a type. */
export type Properties<T> = {
  readonly [K in keyof Required<T>]: undefined extends T[K] ? Optional
    : Schema & { readonly optional?: never };
};

/** Any text. */
export const TEXT: Schema = { type: "string" };
/** A time in ISO 8601. */
export const TIME: Schema = { type: "string", format: "date-time" };
/** A whole number. */
export const INTEGER: Schema = { type: "integer" };
/** Any number. */
export const NUMBER: Schema = { type: "number" };
/** True or false. */
export const BOOLEAN: Schema = { type: "boolean" };

/** Marks a property as one that may be absent. */
export function optional(schema: Schema): Optional {
  return { optional: schema };
}

/** An array. */
export function list(items: Schema): Schema {
  return { type: "array", items };
}

/** An object with any names. */
export function dictionary(values: Schema): Schema {
  return { type: "object", additionalProperties: values };
}

/** One of some texts. */
export function oneOf(...choices: readonly string[]): Schema {
  return { type: "string", enum: choices };
}

/** A schema of the document's components. */
export function named(name: string): Schema {
  return { $ref: `#/components/schemas/${name}` };
}

/** An object of a type. Later releases may add properties. */
export function object<T>(properties: Properties<T>): Schema {
  const all = Object.entries<Schema | Optional>(properties);
  return {
    type: "object",
    properties: Object.fromEntries(all.map(([name, schema]) => [name, schema.optional ?? schema])),
    required: all.filter(([, schema]) => !schema.optional).map(([name]) => name),
  };
}
