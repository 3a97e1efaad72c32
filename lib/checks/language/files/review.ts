/**
 * The client's final pass over the fields of a check, after they were validated:
 * - It refuses patterns that never match and thresholds that never warn.
 * - It warns about values that are probably unintended.
 * - It moves the flags of a pattern into its expression, so that no variable's value can make it a plain string.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { FieldValue } from "../../../model/check.ts";
import type { CheckType, FieldValues } from "../../check_type.ts";
import type { FieldProblem } from "../../fields/fields.ts";
import { COMMAND } from "../../fields/kinds.ts";
import { canWarn, type Quantity, warnOfDirection } from "../../fields/quantity.ts";
import {
  everyLineProblem,
  lineMistake,
  lineProblem,
  lineWarning,
  patternWarning,
  soughtBy,
  type SoughtLine,
  withInlineFlags,
} from "../../probes/text/line_patterns.ts";

/**
 * The kinds of fields that describe the desired state of a resource, as opposed to identifying the resource.
 */
const ATTRIBUTE_KINDS = ["matcher", "list", "lines", "comparison", "mode", "boolean"];
const WITH_ABSENT = 'with "absent"';

export interface ReviewOptions {
  readonly type: CheckType;
  /** Whether a field is a template, which only the nodes can validate. */
  isTemplate(field: string): boolean;
  /** Whether the check is the `only_if` of another one. */
  readonly isCondition?: boolean;
  /** Gets each warning. */
  warn(warning: Warning): void;
  /** Called for each field that nodes would accept, but that would give a wrong outcome. */
  refuse(problem: FieldProblem): void;
}

/** The fields as they are sent: the same object if none is rewritten. */
export function reviewFields(fields: FieldValues, options: ReviewOptions): FieldValues {
  let reviewed = fields;
  for (const field in fields) {
    const value = reviewField(field, fields, options);
    if (value !== fields[field]) reviewed = { ...reviewed, [field]: value };
  }
  for (const warning of options.type.findWarnings?.(fields) ?? []) options.warn(warning);
  return reviewed;
}

function reviewField(field: string, fields: FieldValues, options: ReviewOptions): FieldValue {
  const value = fields[field]!;
  const { kind } = options.type.fields[field]!;
  const warn = (message: string | undefined, isCertain?: boolean) => {
    if (message !== undefined) options.warn({ field, message, isCertain });
  };
  const why = whyIgnored(field, fields, options.type);
  if (why !== undefined) warn(`has no effect ${why}; remove it`);
  const reviewLine = (sought: SoughtLine) => {
    const message = lineProblem(sought);
    if (message !== undefined) return options.refuse({ field, message });
    warn(lineMistake(sought), true);
    warn(lineWarning(sought));
  };
  if (kind.isLineExpression) {
    for (const expression of [value].flat().map(String)) {
      reviewLine({ expression });
      if (field === "except" && !options.isTemplate(field)) {
        warn(everyLineProblem(expression), true);
      }
    }
  }
  if (field === "warn" && !options.isTemplate(field)) {
    for (const name of Object.keys(value as FieldValues)) {
      const problem = whyNeverWarns(name, fields, options);
      if (problem !== undefined) options.refuse({ field, message: `${name} ${problem}` });
    }
    const inner = (each: Warning) => warn(`${each.field} ${each.message}`, each.isCertain);
    return reviewFields(value as FieldValues, { ...options, warn: inner });
  }
  if (typeof value === "object") {
    const review = (pattern: string) => {
      reviewLine(soughtBy(pattern));
      warn(patternWarning(pattern));
    };
    return withPatterns(value, { isPatterns: kind.name === "lines", review });
  }
  if (options.isTemplate(field)) return value;
  const message = kind.refusal?.(value);
  if (message !== undefined) options.refuse({ field, message });
  warn(kind.mistake?.(value, field), true);
  warn((kind.isShell && !kind.warning ? COMMAND : kind).warning?.(value, field));
  if (kind.name === "comparison" && !options.isCondition) {
    warn(warnOfDirection(field, kind.read(value) as Quantity));
  }
  return value;
}

/** Returns why a field has no effect, such as `with "absent"`; undefined if it has an effect. */
function whyIgnored(field: string, fields: FieldValues, type: CheckType): string | undefined {
  if (type.whyIgnored) return type.whyIgnored(field, fields);
  const { kind, required, default: absent } = type.fields[field]!;
  const isAttribute = !required && absent === undefined && ATTRIBUTE_KINDS.includes(kind.name);
  return isAttribute && fields.absent === true ? WITH_ABSENT : undefined;
}

/**
 * Returns why the `warn` threshold of a field can never trigger. The caller puts the name of the field before
 * it.
 */
function whyNeverWarns(
  field: string,
  fields: FieldValues,
  { type, isTemplate }: ReviewOptions,
): string | undefined {
  const why = whyIgnored(field, fields, type);
  if (why !== undefined) return `can never warn ${why}; remove it`;
  const { kind, default: absent } = type.fields[field]!;
  const read = (value: FieldValue) => kind.read(value) as Quantity;
  const warn = read((fields.warn as FieldValues)[field]!);
  const given = isTemplate(field) ? undefined : fields[field] ?? absent;
  const limit = given === undefined ? undefined : read(given);
  if (canWarn(field, warn, limit)) return undefined;
  const cause = limit
    ? `every value that violates it also violates ${quote(limit.expected)}, so the check fails`
    : "every value meets it";
  return `is ${
    quote(warn.expected)
  }, which can never warn: ${cause}; make it stricter, or remove it`;
}

/** Reviews each line pattern in a value, and moves its flags into the regular expression. */
function withPatterns(
  value: FieldValue,
  { isPatterns, review }: { isPatterns: boolean; review: (pattern: string) => void },
): FieldValue {
  if (value === null || typeof value !== "object") return value;
  const entries = Object.entries(value).map(([key, each]): [string, FieldValue] => {
    if (key === "equal") return [key, each];
    if (!isPatterns || !Array.isArray(value) || typeof each !== "string") {
      return [key, withPatterns(each, { isPatterns: key === "have-patterns", review })];
    }
    review(each);
    return [key, withInlineFlags(each)];
  });
  if (Object.values(value).every((each, index) => each === entries[index]![1])) return value;
  return Array.isArray(value) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
}
