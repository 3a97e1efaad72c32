/**
 * Fills in the checks of a batch on a node, with what only the node knows.
 * @module
 */
import { quote } from "../../base/quote.ts";
import {
  type Check,
  type Condition,
  type FieldValue,
  listReferencedNames,
} from "../../model/check.ts";
import type { TargetedMember } from "../../model/target.ts";
import { UsageError } from "../../base/errors.ts";
import {
  REASON_MAX_BYTES,
  TEMPLATE_EXPRESSIONS_MAX,
  TEMPLATE_VALUES_MAX_LENGTH,
} from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { CheckType, FieldValues } from "../check_type.ts";
import { COMMON_FIELDS, valueProblem } from "../fields/fields.ts";
import { hasFileTemplate } from "../templates/packed.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import { messageOf } from "../outcomes.ts";
import { checkType } from "../registry.ts";
import { fillIn, type Names } from "./fill.ts";
import { type NodeSource, splitName } from "./names.ts";
import { describeEmptyName, REPAIRED_PATH_FIELDS } from "./path_text.ts";
import { UnfitValue } from "./segments.ts";
import { pickValue } from "./sections.ts";

/** What a node knows of itself, by what a name begins with; only a daemon knows all. */
export type NodeValues = { readonly [S in NodeSource]?: ReadonlyMap<string, string> };

/** The node as the sections of variables see it. Without a daemon it has only facts. */
export function asMember({ node, tags = new Map(), facts }: NodeValues): TargetedMember {
  return { name: node?.get("name") ?? "", tags, facts };
}

/** Why a name has no value here, and what to do. */
const MISSING: { readonly [S in NodeSource]: (name: string, secretsDirectory?: string) => string } =
  {
    node: () => "which this member does not know",
    tags: (name) => `but this node has no tag ${name}; give it one with -tags of its daemon`,
    facts: (name) => `but this node could not find out its ${name}`,
    env: (name) => `but its daemon has no variable ${name}, or -check-env does not name it`,
    secrets: (name, secretsDirectory = "-secrets-dir") =>
      `but this node has no such secret, and no file ${name} in ${secretsDirectory}; give it one by ` +
      `"gcheck secret set ${name}", and see "gcheck secret list"`,
  };

/** What follows a name that has no value on this node, in a message. */
export function whyMissing(
  values: NodeValues,
  source: NodeSource,
  rest: string,
  secretsDirectory?: string,
): string {
  const reason = values[source] === undefined
    ? "which only the daemon of a node knows"
    : MISSING[source](rest, secretsDirectory);
  // Do not suggest a default for a secret: that would put a password into the check file.
  if (source === "secrets") return reason;
  return `${reason}; or write a default, {{${source}.${rest} | default "x"}}`;
}

interface FillOptions extends Partial<Pick<Filling, "validates" | "unquoted">> {
  /** Where the file of a secret belongs, for the message about a missing one. */
  readonly secretsDirectory?: string | undefined;
}

/**
 * Fills in the node's values in each check. A check gets a `problem` if a name has no value here, or if a
 * value is invalid for its field. Secrets and file templates are filled in later by the runner, from
 * `source`.
 */
export function fillChecks(
  checks: readonly Check[],
  values: NodeValues,
  { validates = true, unquoted, secretsDirectory }: FillOptions = {},
): readonly Check[] {
  const names = new NodeNames(values, secretsDirectory);
  const open = new NodeNames({ node: values.node, tags: values.tags, facts: values.facts });
  return checks.map((check) => {
    if (hasFileTemplate(check)) return { ...check, source: { check, values } };
    if (check.templates === undefined) return check;
    const isPrivate =
      listReferencedNames(check, "secrets").length + listReferencedNames(check, "env").length > 0;
    if (check.confinedTo !== undefined) {
      const problem = "the role check cannot use {{secrets.NAME}} or {{env.NAME}}";
      return isPrivate ? { ...check, problem } : fillCheck(check, { names: open, validates });
    }
    const filled = fillCheck(check, { names, validates, unquoted });
    return isPrivate ? { ...filled, source: { check, values } } : filled;
  });
}

/**
 * Fills in each field that needs no secret and no file template, such as a path. The result tells what a check
 * manages, and is not for running it.
 */
export function fillPlainFields(check: Check, values: NodeValues): Check {
  const how = { names: new NodeNames(values), validates: true };
  return (check.templates ?? []).reduce((known, field) => {
    const filled = fillCheck({ ...known, templates: [field] }, how);
    return filled.problem === undefined ? filled : known;
  }, check);
}

function fillCheck({ templates = [], ...check }: Check, how: Omit<Filling, "templates">): Check {
  const { type, fields, action, onlyIf } = check;
  const filling = { templates, ...how };
  try {
    return {
      ...check,
      fields: fillFields(fields, { ...filling, definitions: checkType(type)?.fields }),
      ...(action !== undefined &&
        fillFields({ action }, { ...filling, definitions: COMMON_FIELDS })),
      ...(onlyIf?.type === "check" && { onlyIf: fillCondition(onlyIf, filling) }),
    };
  } catch (error) {
    const problem = error instanceof UsageError
      ? error.message
      : how.unquoted === undefined
      ? `internal error: ${messageOf(error)}`
      : `a field ${how.unquoted}`;
    return { ...check, problem: truncateUtf8(problem, REASON_MAX_BYTES).text };
  }
}

/** The templates of a check, and what they are filled in with. */
interface Filling {
  readonly templates: readonly string[];
  readonly names: NodeNames;
  /** Whether a value that its field does not take is a problem. */
  readonly validates: boolean;
  /** Replaces each message that may quote a part of a value, as that of a regular expression does. */
  readonly unquoted?: string | undefined;
}

function fillCondition(
  { check, ...condition }: Extract<Condition, { readonly type: "check" }>,
  filling: Filling,
): Condition {
  const definitions = checkType(check.type)?.fields;
  const fields = fillFields(check.fields, { ...filling, definitions, prefix: "only_if." });
  return { ...condition, check: { ...check, fields } };
}

/** Raises `UsageError` that names the field. */
function fillFields<F extends FieldValues>(
  fields: F,
  { templates, names, validates, unquoted, definitions = {}, prefix = "" }: Filling & {
    /** Absent if this version does not know the type. */
    readonly definitions: CheckType["fields"] | undefined;
    readonly prefix?: string;
  },
): F {
  const contentType = contentTypeOf(fields);
  const filled = Object.entries(fields).flatMap(([field, value]) => {
    if (!templates.includes(`${prefix}${field}`)) return [[field, value]];
    const kind = Object.hasOwn(definitions, field) ? definitions[field]?.kind : undefined;
    try {
      names.count(value);
      const filledAs = kind?.isBody && !validates ? { ...kind, isBody: false } : kind;
      const { value: found, isOmitted, emptyName } = fillIn(value, {
        names: names.find,
        kind: filledAs,
        contentType,
      });
      if (isOmitted) return [];
      const isRepaired = fields.repair === true && REPAIRED_PATH_FIELDS.includes(field);
      if (emptyName && isRepaired && validates) throw new UnfitValue(describeEmptyName(emptyName));
      const problem = validates ? kind && valueProblem(kind, found) : undefined;
      if (problem === undefined) return [[field, found]];
      throw new UsageError(problem);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const message = error instanceof UnfitValue ? error.message : unquoted ?? error.message;
      throw new UsageError(`field ${prefix}${field} ${message}`);
    }
  });
  return Object.fromEntries(filled);
}

function contentTypeOf({ request_headers: headers = null }: FieldValues): string | undefined {
  const entries = isObject(headers) ? Object.entries(headers) : [];
  return entries.find(([name]) => name.toLowerCase() === "content-type")?.[1]?.toString();
}

/** Resolves names on this node, and limits the number and the total length of the values in one batch. */
class NodeNames {
  readonly #values: NodeValues;
  readonly #secretsDirectory: string | undefined;
  #expressions = 0;
  #length = 0;

  constructor(values: NodeValues, secretsDirectory?: string) {
    this.#values = values;
    this.#secretsDirectory = secretsDirectory;
  }

  /** To be called before a value is filled in. Raises `UsageError` if the batch has too much to fill in. */
  count(value: FieldValue): void {
    if (typeof value === "string") this.#expressions += value.split("{{").length - 1;
    else if (value !== null && typeof value === "object") {
      Object.values(value).forEach((each) => this.count(each));
    }
    if (this.#expressions <= TEMPLATE_EXPRESSIONS_MAX) return;
    throw new UsageError(`is one of over ${TEMPLATE_EXPRESSIONS_MAX} expressions in this batch`);
  }

  readonly find: Names = (name, values) => {
    const { source, rest } = splitName(name);
    if (values !== undefined) {
      const value = pickValue(values, asMember(this.#values));
      if (value !== null) return { type: "value", value };
      return {
        type: "none",
        reason: "which has no value for this member; give it a default for all members",
      };
    }
    if (source === "vars" || source === "item") {
      return { type: "none", reason: "which the client should have filled in" };
    }
    const value = this.#values[source]?.get(rest);
    this.#length += value?.length ?? 0;
    if (this.#length > TEMPLATE_VALUES_MAX_LENGTH) {
      throw new UsageError(
        `has ${quote(name)}: the values in this batch are over ${TEMPLATE_VALUES_MAX_LENGTH} ` +
          "characters long",
      );
    }
    if (value !== undefined) return { type: "value", value, isSecret: source === "secrets" };
    return { type: "none", reason: whyMissing(this.#values, source, rest, this.#secretsDirectory) };
  };
}
