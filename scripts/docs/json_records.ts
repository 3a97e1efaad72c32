/**
 * Generates the JSON Schema and the OpenAPI schemas of the JSON records from their interfaces.
 * @module
 */
import { ROLES } from "../../lib/operations/security/tokens/caller.ts";
import { ROUTES } from "../../lib/daemon/http/api/routes.ts";
import { ROLE_OF } from "../../lib/daemon/http/api/writes.ts";
import { ERROR_STATUS } from "../../lib/daemon/http/errors.ts";
import { FETCH_STATUSES } from "../../lib/model/fetch.ts";
import { STANDINGS } from "../../lib/model/views/fleet_model.ts";
import { RECEIVER_KINDS } from "../../lib/model/views/receiver_model.ts";
import { HOLDS, SILENCE_KINDS } from "../../lib/model/views/silence_model.ts";
import { EXIT_CODE_BY_VERDICT } from "../../lib/model/views/verdict.ts";
import type { Declaration, DeclaredProperty } from "./declarations.ts";
import { interfacesIn } from "./references.ts";

/** The files that declare records. */
const SOURCES = [
  "lib/model/views/records/json_types.ts",
  "lib/base/errors.ts",
  "lib/model/views/records/fleet_records.ts",
  "lib/model/views/records/last_known_records.ts",
  "lib/model/views/records/fetch_records.ts",
  "lib/model/views/availability.ts",
  "lib/model/views/records/graph_records.ts",
  "lib/model/views/author.ts",
  "lib/model/views/records/schedule_records.ts",
  "lib/model/views/records/secret_records.ts",
  "lib/model/views/records/plan_records.ts",
  "lib/model/views/records/deployment_records.ts",
  "lib/model/views/silence_model.ts",
  "lib/model/views/view/notices.ts",
  "lib/model/views/receiver_model.ts",
  "lib/model/views/clusters/cluster_records.ts",
  "lib/daemon/http/api/types.ts",
  "lib/daemon/http/errors.ts",
];

/** The titles of the records whose interfaces are not named `…Record`. */
const TITLES: Readonly<Record<string, string>> = { Problem: "Problem", ReceiverState: "Receiver" };

/** The start of a reference to a record in the OpenAPI document. */
const OPENAPI_PREFIX = "#/components/schemas/";

/** The part of JSON Schema that the records need. */
interface Schema {
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly enum?: readonly unknown[];
  readonly $ref?: string;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema;
}

const SIMPLE_TYPES: Readonly<Record<string, Schema>> = {
  string: { type: "string" },
  number: { type: "number" },
  boolean: { type: "boolean" },
  true: { type: "boolean" },
  unknown: {},
  OutcomeCode: { type: "object", additionalProperties: {} },
  Integer: { type: "integer" },
  Time: { type: "string", format: "date-time" },
  "Time | null": { type: ["string", "null"], format: "date-time" },
  "number | null": { type: ["number", "null"] },
  Bar: { type: "array", items: { type: "array", items: { type: "integer" } } },
  "readonly [string, string]": { type: "array", items: { type: "string" } },
};

/** The values of the named unions. */
const CHOICES: Readonly<Record<string, readonly string[]>> = {
  Ability: Object.keys(ROLE_OF),
  FetchStatus: FETCH_STATUSES,
  Hold: HOLDS,
  HttpErrorCode: Object.keys(ERROR_STATUS),
  ReceiverKind: RECEIVER_KINDS,
  Role: ROLES,
  Severity: ["warning", "critical"],
  SilenceKind: SILENCE_KINDS,
  Standing: STANDINGS,
  Verdict: Object.keys(EXIT_CODE_BY_VERDICT),
};

/** One field of a record. */
export interface Field extends DeclaredProperty {
  /** The title of the record from which it is inherited. */
  readonly from?: string;
}

/** One record, with its inherited fields. */
export interface JsonRecord {
  readonly title: string;
  readonly comment: string;
  readonly fields: readonly Field[];
}

/** All records. */
export function jsonRecords(): JsonRecord[] {
  const declarations = SOURCES.flatMap(interfacesIn);
  return declarations.flatMap((declaration) => {
    const title = titleOf(declaration.name);
    if (title === undefined) return [];
    return { title, comment: declaration.comment, fields: fieldsOf(declaration, declarations) };
  });
}

function titleOf(name: string): string | undefined {
  return TITLES[name] ?? /^(\w+)Record$/.exec(name)?.[1];
}

function fieldsOf(
  { name, base, properties: own }: Declaration,
  all: readonly Declaration[],
): Field[] {
  if (base === undefined) return [...own];
  const partial = /^Partial<(\w+)>$/.exec(base)?.[1];
  const parent = all.find((each) => each.name === (partial ?? base));
  if (parent === undefined) throw new Error(`${name} extends ${base}; expected X or Partial<X>`);
  const inherited = fieldsOf(parent, all)
    .filter((field) => !own.some((each) => each.name === field.name))
    .map((field) => {
      const isOptional = field.isOptional || partial !== undefined;
      return { ...field, isOptional, from: titleOf(parent.name) };
    });
  return [...inherited, ...own];
}

/** The schema of a type of TypeScript. Throws for a type that has none. */
function schemaOf(type: string): Schema {
  if (type in SIMPLE_TYPES) return SIMPLE_TYPES[type]!;
  const choices = CHOICES[type] ?? type.match(/(?<=")\w+(?=")/g);
  if (choices && !/[<[]/.test(type)) return { type: "string", enum: choices };
  const title = titleOf(type);
  if (title !== undefined) return { $ref: OPENAPI_PREFIX + title };
  const [, item] = /^readonly (.+)\[\]$/.exec(type) ?? [];
  if (item !== undefined) return { type: "array", items: schemaOf(item) };
  const [, key = "", value = ""] = /^Readonly<Record<(\w+), (.+)>>$/.exec(type) ?? [];
  if (key === "string") return { type: "object", additionalProperties: schemaOf(value) };
  const required = CHOICES[key];
  if (required === undefined) {
    throw new Error(`no schema for the type ${type}: see json_records.ts`);
  }
  const properties = Object.fromEntries(required.map((name) => [name, schemaOf(value)]));
  return { type: "object", properties, required };
}

/** The schema of a record. Later releases may add properties. */
function recordSchema({ comment, fields }: JsonRecord): object {
  const described = (text: string) => text.replace(/`(\w+)Record`/g, "$1") || undefined;
  const properties = fields.map((
    { name, type, comment },
  ) => [name, { ...schemaOf(type), description: described(comment) }]);
  return {
    type: "object",
    description: described(comment),
    required: fields.filter(({ isOptional }) => !isOptional)
      .map(({ name }) => name),
    properties: Object.fromEntries(properties),
  };
}

/** The schemas of the records that the HTTP API uses, as JSON with a line for each. */
export function apiSchemasText(): string {
  const records = jsonRecords();
  const ofRoutes = ROUTES.flatMap(({ body, response }) => body ? [body, response] : [response]);
  const titles = new Set([...ofRoutes, "Credential", "Error"]);
  const lines: string[] = [];
  // The loop also visits the titles that it adds.
  for (const title of titles) {
    const record = records.find((each) => each.title === title);
    if (record === undefined) throw new Error(`no interface is named ${title}Record`);
    const text = JSON.stringify(recordSchema(record));
    for (const [, used] of text.matchAll(/#\/components\/schemas\/(\w+)/g)) titles.add(used!);
    lines.push(`  "${title}": ${text}`);
  }
  return `{\n${lines.sort().join(",\n")}\n}\n`;
}

/** The JSON Schema that defines all records in `$defs`, in the order of their titles. */
export function outputSchema(): object {
  const records = jsonRecords().sort((a, b) => a.title < b.title ? -1 : 1);
  const definitions = Object.fromEntries(records.map((each) => [each.title, recordSchema(each)]));
  const text = JSON.stringify(definitions).replaceAll(OPENAPI_PREFIX, "#/$defs/");
  return {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: "The JSON output of gcheck and of the HTTP API",
    description: "Validate a document against its record, such as #/$defs/Report. " +
      "reference/output.md names the record of each command. Later releases may add fields.",
    $defs: JSON.parse(text),
  };
}
