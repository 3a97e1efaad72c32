/**
 * Substitutes the references that the client can resolve in the fields of a check.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { UsageError, type Warning } from "../../../base/errors.ts";
import { isDefined } from "../files/ansible_habits.ts";
import { quote } from "../../../base/quote.ts";
import { DEFAULT_KEY, listForms } from "../../../model/member_values.ts";
import { type Kind, MATCHER } from "../../fields/kinds.ts";
import type { CheckType } from "../../check_type.ts";
import { COMMON_FIELDS, type FieldProblem, valueProblem } from "../../fields/fields.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { checkType } from "../../registry.ts";
import { fillForms } from "./by_target.ts";
import { fillIn, type Names } from "../../variables/fill.ts";
import { describeEmptyName, REPAIRED_PATH_FIELDS } from "../../variables/path_text.ts";

/** Type-specific fields that the client itself uses, so they cannot have references that members resolve. */
const CLIENT_FIELDS = ["source", "template", "exclude", "delete", "repair", "secret", "same"];

/** The fields on which the substitution of the others depends. The last one is substituted first. */
const DECIDING_FIELDS = ["repair", "type"];

/** The value of a field after substitution. */
interface FilledField {
  /** Undefined if `omit` leaves the field out. */
  readonly value: FieldValue | undefined;
  /** As in `FilledFields`. */
  readonly templates: readonly string[];
  readonly warnings: readonly Warning[];
}

/** The fields of a check after substitution. */
export interface FilledFields {
  /** Without the fields that `omit` leaves out. */
  readonly values: ReadonlyMap<string, FieldValue>;
  /**
   * The fields that still have references for members to resolve. A field of the check in `only_if` is listed
   * as in `only_if.path`.
   */
  readonly templates: readonly string[];
  readonly problems: readonly FieldProblem[];
  readonly warnings: readonly Warning[];
}

/** Substitutes all fields of a check. The check's type determines the kind of each field. */
export function fillFields(
  fields: ReadonlyMap<string, FieldValue>,
  names: Names | undefined,
): FilledFields {
  const values = new Map<string, FieldValue>();
  const templates: string[] = [];
  const problems: FieldProblem[] = [];
  const warnings: Warning[] = [];
  let definitions: CheckType["fields"] = COMMON_FIELDS;
  const rank = (field: string) => DECIDING_FIELDS.indexOf(field);
  for (const [field, value] of [...fields].toSorted(([a], [b]) => rank(b) - rank(a))) {
    try {
      const filled = fillField(value, {
        field,
        definitions,
        names,
        repairs: values.get("repair") === true,
      });
      if (filled.value !== undefined) values.set(field, filled.value);
      templates.push(...filled.templates);
      warnings.push(...filled.warnings.map((warning) => ({ ...warning, field })));
      if (field === "type") {
        definitions = { ...checkType(String(filled.value))?.fields, ...COMMON_FIELDS };
      }
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      values.set(field, value);
      problems.push({ field, message: error.message });
    }
  }
  return { values, templates, problems, warnings };
}

function fillField(
  value: FieldValue,
  { field, definitions, names, repairs }: {
    readonly repairs: boolean;
    readonly field: string;
    readonly definitions: CheckType["fields"];
    readonly names: Names | undefined;
  },
): FilledField {
  if (field === "only_if" && isObject(value)) return fillCondition(value, names);
  const definition = Object.hasOwn(definitions, field) ? definitions[field] : undefined;
  const warnings: Warning[] = [];
  // Braces may be a placeholder in a command, in what is only searched for, and beside the variable itself.
  const isMissed = (name: string) =>
    !definition?.kind.isShell && (repairs || !definition?.kind.isSearched) &&
    isDefined(name, names!) &&
    !JSON.stringify(value).includes(name);
  const warn = (message: string, meant?: string) =>
    warnings.push({ message, isCertain: meant !== undefined && isMissed(meant) });
  const filled = fillIn(value, { names, kind: definition?.kind, warn });
  if (filled.isOmitted) return { value: undefined, templates: [], warnings };
  if (filled.emptyName !== undefined && REPAIRED_PATH_FIELDS.includes(field)) {
    warnings.push({ message: describeEmptyName(filled.emptyName), isCertain: repairs });
  }
  if (filled.later === undefined) return { value: filled.value, templates: [], warnings };
  const isForNodes = field === "action" || !Object.hasOwn(COMMON_FIELDS, field);
  if (!listForms(filled.value).next().done) {
    // In a `mount` check, `source` is a matcher and not a local file.
    const isForClient = CLIENT_FIELDS.includes(field) && definition?.kind !== MATCHER;
    if (!isForNodes || isForClient) {
      throw new UsageError(
        `has ${filled.later}, which has values by target, but this field must be the same on all ` +
          "members; write a check for each value, with only_if",
      );
    }
    if (definition !== undefined) validateForms(value, names!, definition.kind);
  }
  if (field === "action" && String(filled.value).endsWith("| omit}}")) {
    throw new UsageError(
      `has ${filled.later}, but a member cannot omit the action; write default ":"`,
    );
  }
  if (isForNodes) return { value: filled.value, templates: [field], warnings };
  throw new UsageError(
    `has ${filled.later}, which is resolved on each member; expected vars or item: such a reference ` +
      "is allowed only in the action and in the fields of the check's type",
  );
}

/**
 * Raises `UsageError` if one of the values by target is invalid for the field. A missing value is not an
 * error here: the member reports it.
 */
function validateForms(value: FieldValue, names: Names, kind: Kind<unknown>): void {
  const { forms } = fillForms((narrow) => fillIn(value, { names: narrow(names), kind }));
  for (const [key, form] of forms) {
    if (form instanceof UsageError || form.isOmitted || form.later !== undefined) continue;
    const problem = valueProblem(kind, form.value);
    if (problem === undefined) continue;
    throw new UsageError(key === DEFAULT_KEY ? problem : `for ${quote(key)} ${problem}`);
  }
}

function fillCondition(
  fields: Readonly<Record<string, FieldValue>>,
  names: Names | undefined,
): FilledField {
  const given = new Map(Object.entries(fields));
  const { values, templates, problems, warnings } = fillFields(given, names);
  const [problem] = problems;
  if (problem !== undefined) {
    throw new UsageError(`is not valid: ${problem.field} ${problem.message}`);
  }
  return {
    value: Object.fromEntries(values),
    templates: templates.map((name) => `only_if.${name}`),
    warnings: warnings.map(({ field, message, isCertain }) => ({
      message: `${field} ${message}`,
      isCertain,
    })),
  };
}
