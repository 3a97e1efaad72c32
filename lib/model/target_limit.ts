/**
 * Compares a target with a _limit_: the conditions of `-target` that confine a signing key to some members.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { matchesCondition, mustCompile, type Target } from "./target.ts";
import { parseExpression, type TargetExpression } from "./target_expression.ts";

/**
 * Whether the conditions of a target imply a limit, whatever members exist. So all members get the same answer.
 * Names imply nothing, and a doubt counts as no.
 *
 * @example
 * isWithinLimit({ where: "role=web" }, "role!=db"); // true
 * isWithinLimit({ nodes: ["web-1"] }, "role!=db"); // false
 */
export function isWithinLimit({ where }: Target, limit: string): boolean {
  if (where === undefined || !isValid(where) || !isValid(limit)) return false;
  return implies(parseExpression(where), parseExpression(limit), new Map());
}

/** A quote that ends the option and begins another, as in `target="a!=b" target="c!=d"`. */
const FURTHER_OPTION = /^[^"]*[^"=~<>\s]\s*"/;

/** Whether a string can be a limit in a line of the trusted keys. */
export function isLimit(text: string): boolean {
  return !/[\p{C}\p{Zl}\p{Zp}]|ssh-ed25519/u.test(text) && !FURTHER_OPTION.test(text) &&
    isValid(text);
}

/** The limit that allows only what all of some limits allow; undefined if there are none. */
export function joinLimits(limits: readonly (string | undefined)[]): string | undefined {
  const joined = [...new Set(limits.flatMap((limit) => limit ?? []))].sort().join(", ");
  if (joined === "") return undefined;
  return isValid(joined) ? joined : "limit=none, limit!=none";
}

function isValid(where: string): boolean {
  try {
    mustCompile({ where });
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

type Answers = Map<TargetExpression, Map<TargetExpression, boolean>>;

/** `answers` keeps the work quadratic for nested expressions. */
function implies(given: TargetExpression, wanted: TargetExpression, answers: Answers): boolean {
  const known = answers.get(given) ?? new Map<TargetExpression, boolean>();
  answers.set(given, known);
  if (!known.has(wanted)) known.set(wanted, derive(given, wanted, answers));
  return known.get(wanted)!;
}

function derive(given: TargetExpression, wanted: TargetExpression, answers: Answers): boolean {
  if (wanted.type === "all") return wanted.of.every((part) => implies(given, part, answers));
  if (given.type === "any") return given.of.every((part) => implies(part, wanted, answers));
  if (given.type === "all" && given.of.some((part) => implies(part, wanted, answers))) return true;
  if (wanted.type === "any") return wanted.of.some((part) => implies(given, part, answers));
  if (JSON.stringify(given) === JSON.stringify(wanted)) return true;
  if (given.type !== "condition" || given.operator !== "=") return false;
  // `given` fixes the one value that `wanted` reads.
  const tested = wanted.type === "not" ? wanted.of : wanted;
  if (tested.type !== "condition" || tested.name !== given.name) return false;
  const member = { name: "", tags: new Map([[given.name, given.value]]) };
  return matchesCondition(tested, member) !== (wanted.type === "not");
}
