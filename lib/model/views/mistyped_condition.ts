/**
 * Finds a condition of a target that is valid, but probably mistyped.
 * @module
 */
import {
  parseExpression,
  type TargetCondition,
  type TargetExpression,
} from "../target_expression.ts";
import { findFact } from "../facts.ts";
import { nearWord } from "../../base/near_word.ts";
import { isTargeted } from "./member_selection.ts";
import type { MemberInfo } from "./read_model.ts";

/** Characters that suggest a wildcard, alternatives, a second condition or a comment. */
const NO_SINGLE_VALUE = /[*?|;=~<>#]/;

/**
 * Returns a message about the first condition that is probably mistyped, or undefined. A condition is suspect
 * if it:
 * - names a tag or fact that no member has;
 * - excludes a value that no member has but that resembles an existing value, such as `role!=bd`;
 * - excludes something that is not a single value, such as `role!=` or `role!=db*`.
 */
export function mistypedCondition(
  where: string,
  members: readonly Pick<MemberInfo, "tags" | "facts">[],
  subject = "flag -target",
): string | undefined {
  const misread = findMisreadFact(where, members) ?? findContradiction(parseExpression(where));
  if (misread !== undefined) return `${subject}: ${misread}`;
  const known = valuesByName(members);
  for (const [{ name, operator, value }, isNegated] of conditionsOf(parseExpression(where))) {
    const values = known.get(name);
    if (values === undefined) {
      const nearest = nearWord(name, [...known.keys()]);
      const hint = nearest === undefined
        ? '"gcheck list-members" and "gcheck facts" show all'
        : `the nearest known one is ${JSON.stringify(nearest)}`;
      return `${subject}: no member has a tag or fact ${JSON.stringify(name)}: ${hint}`;
    }
    const excludes = operator === (isNegated ? "=" : "!=");
    if (!excludes || values.has(value)) continue;
    const excludesNone = `${subject}: no member has the value ${JSON.stringify(value)} of ` +
      `${JSON.stringify(name)}, so none is excluded`;
    if (value === "") return `${excludesNone}: write a value after ${operator}`;
    if (NO_SINGLE_VALUE.test(value) || values.has(value.split(/\s/, 1)[0]!)) {
      return `${excludesNone}: put a comma between conditions, or use !~ with a regular expression`;
    }
    const nearest = nearValue(value, values);
    if (nearest === undefined) continue;
    return `${excludesNone}: the nearest known one is ${JSON.stringify(nearest)}`;
  }
  return undefined;
}

/**
 * Returns a message about a fact that lacks the prefix `facts.`, or an address that is compared with a
 * network. With `!=`, such a condition would select every member.
 */
export function findMisreadFact(
  where: string,
  members: readonly Pick<MemberInfo, "tags" | "facts">[],
): string | undefined {
  const known = valuesByName(members);
  for (const [{ name, operator, value }] of conditionsOf(parseExpression(where))) {
    if (!known.has(name) && known.has(`facts.${name}`)) {
      return `no member has a tag or fact ${
        JSON.stringify(name)
      }: the nearest known one is "facts.${name}"`;
    }
    if (name === "facts.default_address" && operator.endsWith("=") && value.includes("/")) {
      return `${name} is compared as a string, not with a network: use ~ or !~ with a regular ` +
        "expression, such as ^10[.]8[.]";
    }
  }
  return undefined;
}

/** Names two conditions that no member can meet together, as in `role=db,role=web`. */
function findContradiction(expression: TargetExpression): string | undefined {
  if (expression.type !== "all") return undefined;
  const required = new Map<string, string>();
  for (const part of expression.of) {
    if (part.type !== "condition" || part.operator !== "=") continue;
    const { name, value } = part;
    const other = required.get(name) ?? value;
    if (other !== value) {
      return `no member can have both ${name}=${other} and ${name}=${value}, and a comma or a list ` +
        'means "and": to select both groups, put "or" between the conditions';
    }
    required.set(name, value);
  }
  return undefined;
}

/** Returns a message about the first tag, fact or value that no member has, if a similar one exists. */
export function findNearMiss(
  where: string,
  members: readonly Pick<MemberInfo, "tags" | "facts">[],
): string | undefined {
  const known = valuesByName(members);
  for (const [{ name, operator, value }] of conditionsOf(parseExpression(where))) {
    const values = known.get(name);
    const testsEquality = operator === "=" || operator === "!=";
    if (values && (values.has(value) || !testsEquality)) continue;
    const nearest = values ? nearValue(value, values) : nearWord(name, [...known.keys()]);
    if (nearest === undefined) continue;
    const what = values ? `the value ${JSON.stringify(value)} of` : "a tag or fact";
    return `no member has ${what} ${JSON.stringify(name)}: the nearest known one is ` +
      JSON.stringify(nearest);
  }
  return undefined;
}

/**
 * If conditions select no member, names a value that resembles theirs, such as `web` for `role=wbe`. This is only
 * a hint: such a member may still join.
 */
export function explainEmptyTarget(
  where: string,
  members: readonly MemberInfo[],
): string | undefined {
  if (members.some((member) => isTargeted(member, { where }))) return undefined;
  const nearMiss = findNearMiss(where, members);
  return nearMiss && `flag -target: ${nearMiss}`;
}

/** The most similar known value. Values that differ only in digits, such as eu-3 and eu-1, are not typos. */
function nearValue(value: string, values: ReadonlySet<string>): string | undefined {
  return nearWord(
    value,
    [...values].filter((each) => withoutDigits(each) !== withoutDigits(value)),
  );
}

/** The values that members have, by each name that a condition can use. */
function valuesByName(
  members: readonly Pick<MemberInfo, "tags" | "facts">[],
): ReadonlyMap<string, ReadonlySet<string>> {
  const known = new Map<string, Set<string>>();
  const add = (name: string, value: string) =>
    known.set(name, (known.get(name) ?? new Set<string>()).add(value));
  for (const { tags, facts = {} } of members) {
    for (const [name, value] of Object.entries(tags)) add(name, value);
    for (const [name, value] of Object.entries(facts)) {
      if (findFact(name)) add(name, value);
      add(`facts.${name}`, value);
    }
  }
  return known;
}

/** Each condition, and whether an odd number of `not` applies to it. */
function conditionsOf(
  expression: TargetExpression,
  isNegated = false,
): (readonly [TargetCondition, boolean])[] {
  if (expression.type === "condition") return [[expression, isNegated]];
  if (expression.type === "not") return conditionsOf(expression.of, !isNegated);
  return expression.of.flatMap((part) => conditionsOf(part, isNegated));
}

function withoutDigits(text: string): string {
  return text.replace(/\d+/g, "");
}
