/**
 * Reads one check of a file: its name, its type, its fields and its condition.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import { nearWord } from "../../base/near_word.ts";
import { quote } from "../../base/quote.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { Check, Condition, FieldValue } from "../../model/check.ts";
import type { CheckType, FieldValues } from "../check_type.ts";
import { commonOf } from "./common.ts";
import { type Clause, isCompound, readBoolean } from "./conditions.ts";
import { COMMON_FIELDS, type FieldProblem, fieldProblems, valueProblem } from "../fields/fields.ts";
import { fieldValueOf, listLongIntegers } from "./files/field_value.ts";
import { reviewFields } from "./files/review.ts";
import {
  adviseOnField,
  adviseOnSection,
  adviseOnValue,
  findJinja,
  mayBeTemplate,
  warnOfOperator,
} from "./files/ansible_habits.ts";
import { adviseOnColon, findJoinedField } from "./files/yaml_layout.ts";
import { propertyNamed, type SourceNode as Node } from "../../base/data_formats/source.ts";
import { NAME, TEXT } from "../fields/kinds.ts";
import { checkType } from "../registry.ts";
import { suggestType } from "../type_hints.ts";
import { NO_COMMAND } from "../repairs/repair.ts";
import { fillFields } from "./variables/fields.ts";
import { fillIn, hasBraces, type Names } from "../variables/fill.ts";
import type { Scope } from "../variables/names.ts";
import type { CheckSource } from "./check_source.ts";
import type { ProblemList } from "./problems.ts";
import { findUserProgram } from "../probe_runs.ts";

/** A valid check, before the rules of its includes apply. */
export interface ValidCheck {
  readonly check: Check;
  /** Its `only_if`, if that is a list or a boolean. */
  readonly clauses: readonly Clause[];
  readonly found: FoundCheck;
}

/** Where a check was defined. */
type Place = { readonly key: Node; readonly source: CheckSource };

/** A field in the file. */
interface FoundField {
  readonly value: FieldValue;
  /** Whether validation skips the value, because members substitute it or because it already has an error. */
  readonly isOpen?: boolean;
  readonly keyOffset: number;
  readonly valueOffset: number;
}

/** A check in the file, before validation. */
export interface FoundCheck {
  readonly name: string;
  readonly keyOffset: number;
  readonly fields: ReadonlyMap<string, FoundField>;
  /** The fields that members substitute. A field of the check in `only_if` is listed as in `only_if.path`. */
  readonly templates: readonly string[];
  readonly source: CheckSource;
}

/** A single check: either a definition without `for`, or one item of a definition with `for`. */
export interface CheckInstance {
  readonly source: CheckSource;
  readonly property: Node;
  /** Absent if double braces have no meaning in the file. */
  readonly names: Names | undefined;
  readonly item?: Scope["item"];
}

const EXPECTED_TYPE = 'expected a type such as "command"; "gcheck help types" lists all';
const ACTION_AS_ROOT = 'runs as root, since "user" applies only to the command; add action_user';

const NAME_THE_CHECK = 'the check needs a name above its fields, as in {"my-check": {"type": …}}';

/** Reads the checks of one file one by one, and remembers their names. */
export class CheckReader {
  readonly #problems: ProblemList;
  readonly #places = new Map<string, Place>();
  readonly #found: FoundCheck[] = [];

  constructor(problems: ProblemList) {
    this.#problems = problems;
  }

  /** The names that have been read, in order. */
  get names(): string[] {
    return [...this.#places.keys()];
  }

  /** The checks that have been read, including those with errors. */
  get found(): readonly FoundCheck[] {
    return this.#found;
  }

  /** Returns a check, or records its errors and returns undefined. */
  read({ source, property, names }: CheckInstance): ValidCheck | undefined {
    const { entry } = source;
    const key = property.children?.[0];
    const body = property.children?.[1];
    if (key === undefined || body === undefined) return undefined;
    const before = this.#problems.count;
    const name = this.#readName(source, key, names);
    const isListed = entry?.isNamed !== false && !this.#checkName(source, key, name);
    if (body.type !== "object") {
      const message = `must be an object with at least a "type", not ${describeNodeType(body)}`;
      const advice = adviseOnBody(name, body);
      this.#problems.add(source, body.offset, {
        check: name,
        message: advice ? `${message}; ${advice}` : message,
      });
      return undefined;
    }
    const { filled, clauses } = this.#fillWithClauses({
      name,
      keyOffset: key.offset,
      fields: this.#readFields(source, body, name),
      templates: [],
      source,
    }, names);
    const found = this.#withRepair(filled);
    // `applyIncludeRules` validates the order of an include.
    if (isListed) this.#found.push(entry ? { ...found, fields: new Map() } : found);
    const type = this.#readType(found);
    const { ownFields, commonFields } = splitFields(found);
    if (Object.keys(commonFields).length > 0) this.#checkCommonFields(found);
    if (type !== undefined) {
      for (const problem of fieldProblems(type, ownFields)) {
        const { field = "" } = problem;
        const isOpen = Object.hasOwn(type.fields, field) && found.fields.get(field)?.isOpen;
        if (!isOpen) this.#problems.addAtField(found, withRemedy(problem, type, ownFields[field]));
      }
    }
    if (type === undefined || this.#problems.count > before) return undefined;
    const { onlyIf, ...settings } = commonOf(commonFields);
    const message = COMMON_FIELDS.action.kind.warning?.(settings.action ?? "", "action");
    if (message !== undefined) this.#problems.warnAtField(found, { field: "action", message });
    if (findUserProgram(type)?.findUser?.(ownFields) && settings.action && !settings.actionUser) {
      this.#problems.warnAtField(found, { field: "action", message: ACTION_AS_ROOT });
    }
    const ofSetup = settings.action && type.warnOfAction?.(ownFields, settings.action);
    if (ofSetup) this.#problems.warnAtField(found, { field: "action", message: ofSetup });
    const check = {
      name,
      type: type.name,
      fields: reviewFields(ownFields, {
        type,
        isTemplate: (field) => found.templates.includes(field),
        warn: (warning) => this.#problems.warnAtField(found, warning),
        refuse: (problem) => this.#refuseReviewed(found, problem),
      }),
      ...settings,
      ...(onlyIf !== undefined && { onlyIf: this.#reviewCondition(onlyIf, found) }),
      ...(found.templates.length > 0 && { templates: found.templates }),
      ...(ownFields.repair === true && readLongIntegers(propertyNamed("values", body))),
    };
    return { check, clauses, found };
  }

  /**
   * Substitutes the references in a check. An `only_if` that is a list or a boolean is converted to clauses.
   */
  #fillWithClauses(
    found: FoundCheck,
    names: Names | undefined,
  ): { readonly filled: FoundCheck; readonly clauses: readonly Clause[] } {
    const without = (each: FoundCheck) => ({
      ...each,
      fields: new Map(each.fields.entries().filter(([field]) => field !== "only_if")),
    });
    const written = found.fields.get("only_if");
    if (written && isCompound(written.value)) {
      const clauses = this.#readClauses(found, written.value, names);
      return { filled: this.#fill(without(found), names), clauses };
    }
    const filled = this.#fill(found, names);
    const value = filled.fields.get("only_if")?.value;
    if (!isCompound(value)) return { filled, clauses: [] };
    return { filled: without(filled), clauses: this.#readClauses(found, value!, undefined) };
  }

  /**
   * Reads each condition as if it were the only one. If `names` is absent, the value is already substituted.
   */
  #readClauses(found: FoundCheck, value: FieldValue, names: Names | undefined): Clause[] {
    if (Array.isArray(value)) return value.flatMap((each) => this.#readClauses(found, each, names));
    const fields = new Map([["only_if", { ...found.fields.get("only_if")!, value }]]);
    const before = this.#problems.count;
    const one = this.#fill({ ...found, fields }, names);
    const filled = one.fields.get("only_if")?.value;
    if (filled === undefined || this.#problems.count > before) return [];
    if (Array.isArray(filled)) return this.#readClauses(found, filled, undefined);
    const decided = readBoolean(filled);
    if (decided !== undefined) return [decided];
    this.#checkCommonFields(one);
    if (this.#problems.count > before) return [];
    const onlyIf = this.#reviewCondition(COMMON_FIELDS.only_if.kind.read(filled), one);
    return [{ onlyIf, templates: one.templates }];
  }

  /** Gives a check with `repair: true` an action, even if no command follows the repair. */
  #withRepair(found: FoundCheck): FoundCheck {
    const { fields } = found;
    const type = fields.get("type")?.value;
    const repair = fields.get("repair");
    const refuse = (field: string, message: string) =>
      this.#problems.addAtField(found, { field, message });
    const { repair: definition, fields: own = {} } = checkType(String(type)) ?? {};
    if (repair === undefined) {
      for (const field of definition?.ownFields?.filter((field) => fields.has(field)) ?? []) {
        refuse(field, "has no effect without a repair; add repair: true or remove it");
      }
    }
    if (repair?.value !== true || definition === undefined) return found;
    const given = [...fields].filter(([field]) => Object.hasOwn(own, field));
    const known = given.filter(([field, { value, isOpen }]) =>
      !isOpen && valueProblem(own[field]!.kind, value) === undefined
    );
    const values = Object.fromEntries(known.map(([field, { value }]) => [field, value]));
    const problems = definition.problems?.(values, new Set(given.map(([field]) => field)));
    for (const problem of problems ?? []) this.#problems.addAtField(found, problem);
    const detach = fields.get("detach")?.value;
    const isAlways = definition.detach === "always";
    if (detach === false && isAlways) refuse("detach", 'must be true with "repair"');
    if (detach === true && !definition.detach) refuse("detach", 'cannot be given with "repair"');
    const defaults = {
      action: NO_COMMAND,
      ...(isAlways && { detach: true }),
      ...definition.defaults,
    };
    const added = Object.entries(defaults).filter(([field]) => !fields.has(field))
      .map(([field, value]) => [field, { ...repair, value }] as const);
    return { ...found, fields: new Map([...fields, ...added]) };
  }

  #reviewCondition(condition: Condition, found: FoundCheck): Condition {
    if (condition.type !== "check") {
      const message = warnOfOperator(condition.target.where ?? "");
      if (message !== undefined) {
        this.#problems.warnAtField(found, { field: "only_if", message, isCertain: true });
      }
      return condition;
    }
    const { type } = condition.check;
    const fields = reviewFields(condition.check.fields, {
      type: checkType(type)!,
      isCondition: true,
      isTemplate: (field) => found.templates.includes(`only_if.${field}`),
      warn: ({ field, message, isCertain }) =>
        this.#problems.warnAtField(found, {
          field: "only_if",
          message: `${field} ${message}`,
          isCertain,
        }),
      refuse: ({ field, message }) =>
        this.#refuseReviewed(found, { field: "only_if", message: `${field} ${message}` }),
    });
    return { type: "check", check: { type, fields } };
  }

  /**
   * Reports a problem that the review has found. For a translated file (which has `amend`) it is only a
   * warning, so that the outcomes stay the same as in the original program.
   */
  #refuseReviewed(found: FoundCheck, problem: FieldProblem): void {
    if (found.source.amend === undefined) this.#problems.addAtField(found, problem);
    else this.#problems.warnAtField(found, problem);
  }

  /** Substitutes the references whose values the client knows. */
  #fill(found: FoundCheck, names: Names | undefined): FoundCheck {
    const content = found.fields.get("content")?.value;
    const path = found.fields.get("path")?.value;
    const jinja = names && typeof content === "string" && findJinja(content, names, path);
    if (jinja) {
      const { message, isCertain } = jinja;
      this.#problems.warnAtField(found, { field: "content", message, isCertain });
    }
    if (!found.fields.values().some(({ value }) => hasBraces(value))) return found;
    const raw = new Map([...found.fields].map(([field, { value }]) => [field, value]));
    const { values, templates, problems, warnings } = fillFields(raw, names);
    for (const { isCertain, ...warning } of warnings) {
      this.#problems.warnAtField(found, {
        ...warning,
        isCertain: isCertain && !mayBeTemplate(path),
      });
    }
    for (const problem of problems) this.#problems.addAtField(found, problem);
    const open = new Set([...templates, ...problems.map(({ field }) => field)]);
    const fields = new Map<string, FoundField>();
    for (const [field, each] of found.fields) {
      if (!values.has(field)) continue;
      const value = values.get(field) ?? each.value;
      fields.set(field, { ...each, value, isOpen: open.has(field) });
    }
    return { ...found, templates, fields };
  }

  #readName(source: CheckSource, key: Node, names: Names | undefined): string {
    const name = String(key.value);
    if (!hasBraces(name)) return name;
    try {
      const { value, later, isOmitted } = fillIn(name, { names, kind: NAME });
      if (isOmitted) throw new UsageError("has omit in its name; write skip to leave out a check");
      if (later === undefined) return String(value);
      throw new UsageError(`has ${later} in its name, which must be the same on every node`);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#problems.add(source, key.offset, { check: name, message: error.message });
      return name;
    }
  }

  #checkCommonFields(found: FoundCheck): void {
    for (const [field, { kind }] of Object.entries(COMMON_FIELDS)) {
      const { value, isOpen = false } = found.fields.get(field) ?? {};
      const message = value === undefined || isOpen ? undefined : valueProblem(kind, value);
      // #readType reports errors of the type, in more detail.
      if (message !== undefined && field !== "type") {
        this.#problems.addAtField(found, { field, message });
      }
    }
    this.#checkCondition(found);
    const action = found.fields.get("action")?.value;
    if (action !== undefined && action !== NO_COMMAND) return;
    const message = "has no effect without an action; add an action or remove it";
    for (const field of ["action_user", ...action ? [] : ["recheck", "serial", "detach"]]) {
      if (found.fields.has(field)) this.#problems.addAtField(found, { field, message });
    }
  }

  #checkCondition(found: FoundCheck): void {
    const value = found.fields.get("only_if")?.value;
    const { kind } = COMMON_FIELDS.only_if;
    if (value === undefined || valueProblem(kind, value) !== undefined) return;
    const condition = kind.read(value);
    if (condition.type !== "check") return;
    const { type: name, fields } = condition.check;
    const type = checkType(name);
    const problems = type === undefined
      ? [{ field: "type", message: unknownType(name) }]
      : fieldProblems(type, fields);
    for (const { field, message } of problems) {
      const isKnown = type !== undefined && Object.hasOwn(type.fields, field ?? "");
      if (isKnown && found.templates.includes(`only_if.${field}`)) continue;
      const what = field === undefined ? message : `field ${quote(field)} ${message}`;
      this.#problems.addAtField(found, { field: "only_if", message: `is not valid: ${what}` });
    }
  }

  /** Validates a name. Returns whether another include of the same file has already produced this check. */
  #checkName(source: CheckSource, key: Node, name: string): boolean {
    const first = this.#places.get(name);
    if (first === undefined) {
      this.#places.set(name, { key, source });
    } else if (first.key === key) {
      if (first.source !== source) return true;
      const message = `has a "for" and one name for several items; put {{item}} into its name`;
      this.#problems.add(source, key.offset, { check: name, message });
    } else {
      const where = first.source.file === source.file ? "" : ` of ${first.source.file}`;
      const line = first.source.positions.line(first.key.offset);
      const message = `appears twice, first on line ${line}${where}; rename one`;
      this.#problems.add(source, key.offset, { check: name, message });
    }
    const message = nameProblem(name);
    if (message !== undefined) this.#problems.add(source, key.offset, { check: name, message });
    return false;
  }

  #readFields(source: CheckSource, body: Node, check: string): Map<string, FoundField> {
    const found = new Map<string, FoundField>();
    for (const property of body.children ?? []) {
      const key = property.children?.[0];
      const value = property.children?.[1];
      if (key === undefined || value === undefined) continue;
      const field = String(key.value);
      if (field === "for") continue;
      const joined = value.type === "null" ? findJoinedField(key) : undefined;
      if (joined !== undefined) {
        const message = `is joined to its value; ${adviseOnColon(joined, key)}`;
        this.#problems.add(source, key.offset, { check, field: joined, message });
        // The field counts as given, so that it is not also reported as missing.
        const offsets = { keyOffset: key.offset, valueOffset: key.offset };
        found.set(joined, { value: "", isOpen: true, ...offsets });
      } else if (found.has(field)) {
        this.#problems.add(source, key.offset, {
          check,
          field,
          message: "appears twice; remove one",
        });
      } else {
        const warn = (message: string) =>
          this.#problems.warn(source, value.offset, { check, field, message });
        found.set(field, {
          value: fieldValueOf(value, { field, warn }),
          keyOffset: key.offset,
          valueOffset: value.offset,
        });
      }
    }
    return found;
  }

  #readType(found: FoundCheck): CheckType | undefined {
    const { value, isOpen } = found.fields.get("type") ?? {};
    if (isOpen) return undefined;
    const type = typeof value === "string" ? checkType(value) : undefined;
    if (type !== undefined) return type;
    let message = `is missing; ${adviseOnSection(found.name) ?? EXPECTED_TYPE}`;
    if (value !== undefined) {
      message = valueProblem(TEXT, value) ?? unknownType(String(value));
    }
    if (found.name === "defaults") {
      message += "; with a type, defaults is a check: rename that variable";
    }
    this.#problems.addAtField(found, { field: "type", message });
    return undefined;
  }
}

/** Advice for a check that is not an object. */
function adviseOnBody(name: string, body: Node): string | undefined {
  if (name === "type") return NAME_THE_CHECK;
  const joined = findJoinedField(body);
  return joined === undefined ? adviseOnSection(name) : adviseOnColon(joined, body);
}

function unknownType(name: string): string {
  return `is unknown: ${quote(name)}; ${suggestType(name) ?? EXPECTED_TYPE}`;
}

/**
 * Adds advice to a message: the correct form of a known mistake, or else the field that is most similar to an
 * unknown field.
 */
function withRemedy(problem: FieldProblem, type: CheckType, value?: FieldValue): FieldProblem {
  const { field } = problem;
  const known = [...Object.keys(type.fields), ...Object.keys(COMMON_FIELDS)];
  if (field === undefined) return problem;
  const advice = (known.includes(field) ? adviseOnValue : adviseOnField)(field, value, type);
  if (advice !== undefined) return { field, message: `${problem.message}; ${advice}` };
  if (known.includes(field)) return problem;
  const nearest = nearWord(field, known);
  const all = known.join(", ");
  const hint = nearest === undefined
    ? `expected one of ${all}`
    : `the nearest known field is "${nearest}" (all: ${all})`;
  return { field, message: `${problem.message}; ${hint}` };
}

function nameProblem(name: string): string | undefined {
  if (name.trim() === "") return "must have a name that is not blank";
  if (/\p{Cc}/u.test(name)) return "has a control character in its name";
  if (!name.isWellFormed()) return "has a lone surrogate in its name";
  const bytes = utf8Length(name);
  if (bytes <= CHECK_NAME_MAX_BYTES) return undefined;
  return `has a name of ${bytes} bytes; maximum ${CHECK_NAME_MAX_BYTES}`;
}

/** Separates the values of the `COMMON_FIELDS`, without `type`, from the others. */
function splitFields({ fields }: FoundCheck): Record<"ownFields" | "commonFields", FieldValues> {
  const own: [string, FieldValue][] = [];
  const common: [string, FieldValue][] = [];
  fields.forEach(({ value }, field) => {
    if (field !== "type") (Object.hasOwn(COMMON_FIELDS, field) ? common : own).push([field, value]);
  });
  return { ownFields: Object.fromEntries(own), commonFields: Object.fromEntries(common) };
}

/** The type of a value for messages, such as `an array`. */
export function describeNodeType(node: Node): string {
  if (node.type === "null") return "null";
  return `${/^[aeiou]/.test(node.type) ? "an" : "a"} ${node.type}`;
}

/** Records how the long integers are written in the values that a repair sets, if they have any. */
function readLongIntegers(node: Node | undefined): Pick<Check, "longIntegers"> {
  const longIntegers = node === undefined ? {} : listLongIntegers(node);
  return Object.keys(longIntegers).length === 0 ? {} : { longIntegers };
}
