/**
 * Targets: the members that a batch is for. Every node decides by itself whether a target matches it.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { type Facts, findFact } from "./facts.ts";
import { NAME_MAX_BYTES, TARGET_MAX_BYTES, TARGET_MAX_NODES } from "../base/limits.ts";
import {
  checked,
  type Codec,
  list,
  malformed,
  optional,
  record,
  text,
} from "../base/msgpack_codec.ts";
import { expressionOf } from "../base/regular_expression.ts";
import { isPattern, matchesNames } from "./node_patterns.ts";
import {
  type Operator,
  parseExpression,
  type TargetCondition,
  type TargetExpression,
} from "./target_expression.ts";
import { compareValues } from "./target_values.ts";
import { open, type Visibility } from "./visibility.ts";

/** The members that a batch is for. An absent field does not restrict. If both are given, both must match. */
export interface Target {
  /** Conditions on tags and facts, as `parseExpression` reads them. */
  readonly where?: string;
  /** Node names with `*` and `?` as wildcards; one match suffices. */
  readonly nodes?: readonly string[];
}

/** The fields of a member that a target is matched against. */
export interface TargetedMember {
  readonly name: string;
  readonly tags: ReadonlyMap<string, string>;
  /** What is known of its machine. Default: nothing. */
  readonly facts?: Facts;
}

/** The node names of a target, as they travel. */
export const NODE_PATTERNS: Codec<readonly string[]> = list(
  text({ min: 1, max: NAME_MAX_BYTES }),
  TARGET_MAX_NODES,
);

/** A target as it travels in a batch and in a request. */
export const TARGET = record<Target, Visibility>({
  where: open(optional(checked(text({ min: 1, max: TARGET_MAX_BYTES }), (where, at) => {
    try {
      parseExpression(where);
      return where;
    } catch (error) {
      throw error instanceof UsageError ? malformed(at, `conditions: ${error.message}`) : error;
    }
  }))),
  nodes: open(optional(NODE_PATTERNS)),
});

/** Whether the target matches this member. Conditions that cannot be compiled match no member. */
export function matchesTarget(target: Target, member: TargetedMember): boolean {
  const { nodes = [] } = target;
  if (nodes.length > 0 && !matchesNames(nodes, member.name)) return false;
  return conditionsOf(target).match?.(member) ?? false;
}

/**
 * Raises `UsageError` if the conditions of a target cannot be compiled. Unlike `parseExpression`, this also
 * compiles the regular expressions.
 */
export function mustCompile(target: Target): void {
  const { problem } = conditionsOf(target);
  if (problem !== undefined) throw problem;
}

/** Whether a member meets one condition. Raises `UsageError` if that cannot be compiled. */
export function matchesCondition(condition: TargetCondition, member: TargetedMember): boolean {
  return compileCondition(condition)(member);
}

/** The compiled conditions of a target, or why they cannot be compiled. */
interface Conditions {
  readonly match?: Predicate;
  readonly problem?: UsageError;
}

type Predicate = (member: TargetedMember) => boolean;

/** The conditions of each target, compiled once: an origin compares them with each member. */
const COMPILED = new WeakMap<Target, Conditions>();

function conditionsOf(target: Target): Conditions {
  const known = COMPILED.get(target);
  if (known !== undefined) return known;
  const compiled = compileConditions(target);
  COMPILED.set(target, compiled);
  return compiled;
}

function compileConditions({ where }: Target): Conditions {
  if (where === undefined) return { match: () => true };
  try {
    return { match: compile(parseExpression(where)) };
  } catch (error) {
    if (error instanceof UsageError) return { problem: error };
    throw error;
  }
}

function compile(expression: TargetExpression): Predicate {
  if (expression.type === "condition") return compileCondition(expression);
  if (expression.type === "not") {
    const match = compile(expression.of);
    return (member) => !match(member);
  }
  const parts = expression.of.map(compile);
  return expression.type === "all"
    ? (member) => parts.every((match) => match(member))
    : (member) => parts.some((match) => match(member));
}

/** If a member lacks the tag or fact, only the negated operators `!=` and `!~` match. */
function compileCondition({ name, operator, value }: TargetCondition): Predicate {
  const holds = comparison(operator, value);
  const isNegated = operator.startsWith("!");
  return (member) => {
    const actual = valueOf(member, name);
    return (actual !== undefined && holds(actual)) !== isNegated;
  };
}

/** The comparison of an operator without its negation. */
function comparison(operator: Operator, value: string): (actual: string) => boolean {
  switch (operator) {
    case "=":
    case "!=":
      return (actual) => actual === value;
    case "~":
    case "!~":
      return expressionOf(value);
    case "<":
      return (actual) => (compareValues(actual, value) ?? 0) < 0;
    case "<=":
      return (actual) => (compareValues(actual, value) ?? 1) <= 0;
    case ">":
      return (actual) => (compareValues(actual, value) ?? 0) > 0;
    case ">=":
      return (actual) => (compareValues(actual, value) ?? -1) >= 0;
    default:
      return operator satisfies never;
  }
}

/**
 * Looks up a tag or a fact. A tag hides the fact with the same name, which is then available as `facts.NAME`.
 */
function valueOf({ tags, facts }: TargetedMember, name: string): string | undefined {
  return tags.get(name) ?? facts?.get(findFact(name) ?? "");
}

/** Whether a target lists all its members by name, so that it cannot match a member that joins later. */
export function namesAll({ nodes = [] }: Target): boolean {
  return nodes.length > 0 && !nodes.some(isPattern);
}
