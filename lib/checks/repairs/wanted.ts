/**
 * Validates the fields of a check with a repair. A check can use matchers, but a repair needs single values.
 * @module
 */
import { literalPath, trimDirectorySuffix } from "../../base/paths.ts";
import { quoteWord } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import type { FieldValues } from "../check_type.ts";
import type { FieldProblem } from "../fields/fields.ts";
import { shown } from "../matching/matcher.ts";
import { sha256Of } from "../probes/command_input.ts";
import type { ManagedPath, OwedAction } from "./repair.ts";

/** In the line for a policy, a longer value is replaced with its digest. */
const LINE_VALUE_MAX_LENGTH = 200;

/** The values of a field that a repair can set. */
export interface ValueRule {
  /** Follows the word "needs": `one name`. */
  readonly expected: string;
  accepts(value: FieldValue): boolean;
}

/** A rule for texts. */
export function textRule(expected: string, pattern: RegExp): ValueRule {
  return { expected, accepts: (value) => typeof value === "string" && pattern.test(value) };
}

/** An account name that `useradd` and related tools cannot mistake for an option or an id. */
export const ACCOUNT_NAME: ValueRule = textRule(
  'one name of letters, digits, ".", "_", "@" and "-" that is no number and does not begin with "-"',
  /^(?!\d+$)\w[\w.@-]*\$?$/,
);

/** One such name, or a list of them. */
export const ACCOUNT_NAMES: ValueRule = {
  expected: 'a list of names, such as ["adm"]',
  accepts: (value) => [value].flat().every(ACCOUNT_NAME.accepts),
};

/** The id of a user or group; 2^32 - 1 means none. */
export const ACCOUNT_ID: ValueRule = {
  expected: "one id, such as 1500",
  accepts: (value) =>
    typeof value !== "object" && /^(?:0|[1-9]\d*)$/.test(String(value)) &&
    Number(value) < 2 ** 32 - 1,
};

/** The fields whose values a repair cannot set. */
export function valueProblems(
  fields: FieldValues,
  rules: Readonly<Record<string, ValueRule>>,
): FieldProblem[] {
  return Object.entries(rules).flatMap(([field, { expected, accepts }]) => {
    const value = fields[field];
    if (value === undefined || accepts(value)) return [];
    return [{ field, message: `is ${shown(value)}; "repair" needs ${expected}` }];
  });
}

/** One problem for each field of `names` that is given, since no repair can change what it checks. */
export function unrepairable(given: ReadonlySet<string>, names: readonly string[]): FieldProblem[] {
  const message = "cannot be repaired; move it to a second check that depends on this one";
  return names.filter((name) => given.has(name)).map((field) => ({ field, message }));
}

/** The value of a field that has passed its rule, as text. */
export function wantedText(value: FieldValue | undefined): string | undefined {
  return value === undefined ? undefined : String(value);
}

/** The values of a field that has passed `ACCOUNT_NAMES`. */
export function wantedNames(value: FieldValue | undefined): string[] {
  return [...new Set([value ?? []].flat().map(String))];
}

/** The default `owes`: the pending action belongs to the desired state that all fields describe together. */
export const OWES_AFTER_CHANGE: (fields: FieldValues) => OwedAction = (fields) => ({
  wanted: JSON.stringify(Object.keys(fields).sort().map((name) => [name, fields[name]])),
  done: "was repaired",
});

/** The `manages` of a repair that manages the field `path`. The field may be invalid. */
export function managedAt(
  { path }: FieldValues,
  how: Omit<ManagedPath, "path">,
): ManagedPath | undefined {
  const isAbsolute = typeof path === "string" && path.startsWith("/");
  return isAbsolute ? { path: trimDirectorySuffix(literalPath(path)), ...how } : undefined;
}

/**
 * The default line of a repair for a policy. It lists only the desired state, so it is the same on every
 * host.
 */
export function defaultLine(type: string, fields: FieldValues): string {
  const words = Object.keys(fields).filter((name) => name !== "repair").sort().map((name) => {
    const value = fields[name];
    const text = typeof value === "string" ? value : JSON.stringify(value);
    const isShort = text.length <= LINE_VALUE_MAX_LENGTH && !/\p{Cc}/u.test(text);
    return isShort ? `${name}=${quoteWord(text)}` : `${name}:${sha256Of(text)}`;
  });
  return [`builtin:${type}`, ...words].join(" ");
}
