/**
 * The result of translating a Goss resource: a check in the form that a check file would have.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import type { SourceNode } from "../../../base/data_formats/source.ts";
import type { Placed, Resource, Truths } from "./resource.ts";

/** Fields by name. A field whose value is undefined is omitted. */
export type NativeFields = Readonly<Record<string, Placed | FieldValue | undefined>>;

/** A check without its name. */
export interface NativeCheck {
  readonly type: string;
  readonly fields: NativeFields;
}

/** The check for a resource that passes on any machine. */
export const ALWAYS: NativeCheck = { type: "matching", fields: { content: true, matches: true } };

/** Translates the resources of one type. */
export interface GossType {
  /** The key in a Goss file. */
  readonly name: string;
  /** Raises `AttributeError`. */
  translate(resource: Resource): NativeCheck;
}

/** Creates the check for a resource that may or may not exist. The `attributes` apply only if it exists. */
export function existing(
  type: string,
  { truths: { yes, no }, identity, attributes = {} }: {
    readonly truths: Truths;
    /** The fields that identify the resource. */
    readonly identity: NativeFields;
    readonly attributes?: NativeFields;
  },
): NativeCheck {
  if (!yes) return { type, fields: { ...identity, absent: true } };
  const fields = { ...identity, ...attributes };
  if (!no) return { type, fields };
  return { type, fields: { ...fields, only_if: { type, ...valuesOf(identity) } } };
}

/** The values of the fields that are present. */
export function valuesOf(fields: NativeFields): Readonly<Record<string, FieldValue>> {
  const values: Record<string, FieldValue> = {};
  for (const name in fields) if (fields[name] !== undefined) values[name] = valueOf(fields[name]);
  return values;
}

/** The offset of a field in the Goss file; `undefined` if it does not come from an attribute. */
export function offsetOf(field: NativeFields[string]): number | undefined {
  return isPlaced(field) ? field.offset : undefined;
}

/** Converts a check to a property of a check file. The nodes have their offsets in the Goss file. */
export function propertyOf(
  name: string,
  { check: { type, fields }, offset }: { readonly check: NativeCheck; readonly offset: number },
): SourceNode {
  const children = [property("type", { value: nodeOf(type, offset), offset })];
  for (const key in fields) {
    const field = fields[key];
    if (field === undefined) continue;
    const at = offsetOf(field) ?? offset;
    children.push(property(key, { value: nodeOf(valueOf(field), at), offset: at }));
  }
  return property(name, { value: { type: "object", offset, children }, offset });
}

function property(
  name: string,
  { value, offset }: { readonly value: SourceNode; readonly offset: number },
): SourceNode {
  return { type: "property", offset, children: [{ type: "string", value: name, offset }, value] };
}

function isPlaced(field: NativeFields[string]): field is Placed {
  return typeof field === "object" && field !== null && "offset" in field;
}

function valueOf(field: NativeFields[string]): FieldValue {
  return isPlaced(field) ? field.value : field ?? null;
}

function nodeOf(value: FieldValue, offset: number): SourceNode {
  if (value === null) return { type: "null", offset };
  if (Array.isArray(value)) {
    return { type: "array", offset, children: value.map((each) => nodeOf(each, offset)) };
  }
  if (typeof value === "object") {
    const children = Object.entries(value)
      .map(([name, each]) => property(name, { value: nodeOf(each, offset), offset }));
    return { type: "object", offset, children };
  }
  return { type: typeof value as "string" | "number" | "boolean", value, offset };
}
