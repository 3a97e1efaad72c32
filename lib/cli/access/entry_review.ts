/**
 * Shows a stored entry to the operator who is about to sign it, and asks. Nobody has verified the entry, so
 * nothing that it runs is hidden or shortened, and no value can pose as another line.
 * @module
 */
import { Buffer, isUtf8 } from "node:buffer";
import { UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import {
  type FileTemplate,
  isPackedTemplate,
  unpackTemplate,
} from "../../checks/templates/packed.ts";
import type { Check, FieldValue } from "../../model/check.ts";
import { type Deployment, shortenId } from "../../operations/deployments/record.ts";
import { VERSIONS } from "../../operations/deployments/versions.ts";
import { type Definition, DEFINITIONS } from "../../operations/schedules/definition.ts";
import { checkValues, settingValues, writtenValue } from "../../operations/schedules/difference.ts";
import type { DefinitionVersions } from "../../operations/schedules/versions.ts";

/** A part of an entry that gets a question of its own. */
export interface ReviewedPart {
  /** Such as `schedule web`. */
  readonly title: string;
  /** Its content, in printable lines. */
  readonly text: string;
}

/** The decoded entry of a schedule. */
type StoredSchedule = Omit<DefinitionVersions, "previous"> & { readonly previous?: Definition };

/**
 * Splits the decoded value of an entry into its parts. Each version of a schedule is a part, since a rollback
 * runs an old version that the present one may not resemble.
 */
export function listParts(collection: string, title: string, value: unknown): ReviewedPart[] {
  const part = (title: string, lines: readonly string[]) => ({
    title: printable(title),
    text: lines.map((line) => `  ${printable(line)}\n`).join(""),
  });
  if (value === null) return [part(title, [])];
  if (collection === VERSIONS) return [part(title, formatDefinition(value as Definition))];
  if (collection !== DEFINITIONS) return [part(title, formatFields(toPlain(value) as object))];
  const { present, stage, previous } = value as StoredSchedule;
  const staged = stage ? [stage, ...stage.kept ?? []] : [];
  return [
    ...present ? [part(title, formatDefinition(present))] : [],
    ...staged.map(({ definition, nodes }) =>
      part(`staged version of ${title}`, [
        ...formatField("runs on", nodes),
        ...formatDefinition(definition),
      ])
    ),
    ...previous ? [part(`old version of ${title}`, formatDefinition(previous))] : [],
  ];
}

/** A deployment in one line, with all that its record decides. Its versions are entries of their own. */
export function summarizeDeployment(
  { id, state, steps, secrets, rolledBack }: Deployment,
): ReviewedPart {
  const effects = [
    ...steps.map(({ schedule, to, isChanged }) =>
      `${to === undefined ? "removes" : isChanged ? "changes" : "keeps"} schedule ${schedule}` +
      (rolledBack.includes(schedule) ? " (rolled back)" : "")
    ),
    ...secrets.map(({ name }) => `sets secret ${name}`),
  ];
  return {
    title: printable(`deployment ${shortenId(id)}, ${state}: ${effects.join(", ")}`),
    text: "",
  };
}

/** A part below its title. */
export function formatPart({ title, text }: ReviewedPart): string {
  return text === "" ? `${title}\n` : `${title}:\n${text}`;
}

/** The settings and the checks, under the names that a plan shows. */
function formatDefinition(definition: Definition): string[] {
  const { checks, restoration, secrets, overrides = [] } = definition;
  return [
    ...[...settingValues(definition)].map(([name, value]) => `${name}: ${value}`),
    ...secrets?.length ? formatField("secrets", toPlain(secrets)) : [],
    ...overrides.flatMap(({ name, value }) => formatField(`-var ${name}`, value)),
    ...checks.flatMap((check) => formatCheck("check", check)),
    ...(restoration?.checks ?? []).flatMap((check) => formatCheck("restoring check", check)),
  ];
}

/** The fields of the type are listed apart from the common ones, so that neither can hide the other. */
function formatCheck(head: string, check: Check): string[] {
  const [type, ...common] = [...checkValues({ ...check, fields: {} })].flatMap(([name, value]) => {
    const written = writtenValue(name, value);
    if (written === undefined) return [];
    return name === "action" ? formatField(name, check.action) : `${name}: ${written}`;
  });
  const lines = [type!, ...formatFields(toPlain(check.fields) as object), ...common];
  return [`${head} ${check.name}`, ...indent(lines)];
}

function formatFields(fields: object): string[] {
  return Object.entries(fields).flatMap(([name, value]) => formatField(name, value));
}

/** Each line of a string with several lines begins with a bar. */
function formatField(name: string, value: unknown): string[] {
  if (value === undefined) return [];
  if (typeof value === "string" && value.includes("\n")) {
    return [`${name}:`, ...indent(value.replace(/\n$/, "").split("\n").map((line) => `| ${line}`))];
  }
  if (typeof value === "string" && value !== "") return [`${name}: ${value}`];
  if (typeof value === "number" && /^atMs$|AtMs$/.test(name) && value > 0) {
    return [`${name.slice(0, -2)}: ${new Date(value).toJSON() ?? value}`];
  }
  const isNested = typeof value === "object" && value !== null &&
    (Array.isArray(value) ? value.some((each) => typeof each === "object") : true);
  const lines = isNested ? formatFields(value) : [];
  return lines.length > 0 ? [`${name}:`, ...indent(lines)] : [`${name}: ${JSON.stringify(value)}`];
}

function indent(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

/** A decoded value as plain data. Bytes become text, or else hexadecimal. */
function toPlain(value: unknown): unknown {
  if (value instanceof Uint8Array) {
    return isUtf8(value) ? Buffer.from(value).toString() : value.toHex();
  }
  if (value instanceof Map) return toPlain(Object.fromEntries(value));
  if (Array.isArray(value)) return value.map(toPlain);
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries({ ...value, ...showTemplate(value as FieldValue) });
  return Object.fromEntries(fields.map(([name, each]) => [name, toPlain(each)]));
}

/** A template is stored in base64, which nobody can review. A member refuses a malformed one. */
function showTemplate(value: FieldValue): { readonly template: FileTemplate } | undefined {
  if (!isPackedTemplate(value)) return undefined;
  try {
    return { template: unpackTemplate(value) };
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}
