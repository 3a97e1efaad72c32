/**
 * Generates the JSON Schema of check files from the definitions of check types and matchers. Editors use it
 * for completion and validation.
 * @module
 */
import type { CheckType } from "../check_type.ts";
import { COMMON_FIELDS } from "../fields/fields.ts";
import { ITEMS, type JsonSchema } from "../fields/kinds.ts";
import { MATCHERS } from "../matching/matchers/registry.ts";
import { CHECK_TYPES } from "../registry.ts";

/** The schema, draft 2020-12. */
export function checkFileSchema(): JsonSchema {
  return {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: "gossipcheck check file",
    type: "object",
    minProperties: 1,
    properties: {
      $schema: { type: "string" },
      include: {
        description:
          "Other check files to include. Paths are relative to this file, and may contain shell wildcards.",
        anyOf: [
          { type: "string" },
          { type: "array", items: { anyOf: [{ type: "string" }, { $ref: "#/$defs/include" }] } },
          { $ref: "#/$defs/include" },
          { $ref: "#/$defs/check" },
        ],
      },
      defaults: {
        description:
          "Default values of variables. They apply if neither the user nor an include sets the variable.",
        anyOf: [
          { type: ["object", "null"], properties: { type: false } },
          { $ref: "#/$defs/check" },
        ],
      },
    },
    additionalProperties: { $ref: "#/$defs/check" },
    $defs: {
      check: {
        type: "object",
        required: ["type"],
        properties: { type: { enum: CHECK_TYPES.map(({ name }) => name) } },
        allOf: CHECK_TYPES.map(({ name }) => ({
          if: { properties: { type: { const: name } }, required: ["type"] },
          then: { $ref: `#/$defs/${name}` },
        })),
      },
      condition: {
        $ref: "#/$defs/check",
        propertyNames: {
          not: { enum: Object.keys(COMMON_FIELDS).filter((name) => name !== "type") },
        },
      },
      include: {
        type: "object",
        required: ["file"],
        properties: {
          file: { type: "string" },
          with: {
            description: "Parameters of the included file. They override all other variables.",
            type: "object",
          },
          for: { description: "A list. The file is included once for each item.", ...ITEMS.schema },
          name: {
            description:
              "A name for the include. A check that depends on this name waits for all the included checks.",
            type: "string",
          },
          ...Object.fromEntries(
            (["only_if", "depends_on", "after"] as const).map((field) => [field, {
              description: "Works as in a check, and applies to every check of the included file.",
              ...orTemplate(COMMON_FIELDS[field].kind.schema),
            }]),
          ),
        },
        additionalProperties: false,
      },
      matcher: matcherSchema(),
      template: { type: "string", pattern: "\\{\\{" },
      ...Object.fromEntries(CHECK_TYPES.map((type) => [type.name, typeSchema(type)])),
    },
  };
}

function typeSchema({ summary, fields, atLeastOneOf }: CheckType): JsonSchema {
  const all = { ...COMMON_FIELDS, ...fields };
  const properties = Object.entries(all).map(([name, field]) => {
    const { kind, summary: description, default: absent } = field as CheckType["fields"][string];
    return [name, {
      ...orTemplate(kind.schema),
      description,
      ...(absent !== undefined && { default: absent }),
    }];
  });
  const required = Object.entries(all).filter(([, field]) => field.required).map(([name]) => name);
  return {
    description: summary,
    type: "object",
    required,
    properties: Object.fromEntries(properties),
    additionalProperties: false,
    ...(atLeastOneOf && { anyOf: atLeastOneOf.map((name) => ({ required: [name] })) }),
  };
}

/** Extends a schema so that it also accepts a string with references in double braces. */
function orTemplate(schema: JsonSchema): JsonSchema {
  const own = withInnerTemplates(schema);
  if (takesAnyText(schema)) return own;
  return { anyOf: [...partsOf(own) ?? [own], { $ref: "#/$defs/template" }] };
}

function withInnerTemplates(schema: JsonSchema): JsonSchema {
  const { items, properties, additionalProperties: others } = schema;
  return {
    ...schema,
    ...(isSchema(items) && { items: orTemplate(items) }),
    ...(isSchema(others) && { additionalProperties: orTemplate(others) }),
    ...(isSchema(properties) && {
      properties: Object.fromEntries(
        Object.entries(properties).map(([name, each]) => [name, orTemplate(each as JsonSchema)]),
      ),
    }),
    ...(partsOf(schema) && { anyOf: partsOf(schema)?.map(withInnerTemplates) }),
  };
}

function takesAnyText(schema: JsonSchema): boolean {
  if (schema.$ref === "#/$defs/matcher" || partsOf(schema)?.some(takesAnyText)) return true;
  const isText = [schema.type].flat().includes("string");
  return isText && schema.pattern === undefined && schema.enum === undefined;
}

function partsOf({ anyOf }: JsonSchema): readonly JsonSchema[] | undefined {
  return anyOf as readonly JsonSchema[] | undefined;
}

function isSchema(value: unknown): value is JsonSchema {
  return typeof value === "object" && value !== null;
}

/** The schema of a matcher: a plain value, a list, or an object whose key is the name of a matcher. */
function matcherSchema(): JsonSchema {
  const named = MATCHERS.map(({ name, summary }) => [name, { description: summary }]);
  return {
    anyOf: [
      { type: ["string", "number", "boolean", "array"] },
      {
        type: "object",
        properties: Object.fromEntries(named),
        additionalProperties: false,
        minProperties: 1,
        maxProperties: 1,
      },
    ],
  };
}
