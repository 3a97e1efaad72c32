/**
 * Reads the conditions of `only_if`: a target, a check, true or false, or a list of these.
 * @module
 */
import type { Condition, FieldValue } from "../../model/check.ts";

/**
 * A condition. `templates` lists the fields of its check that each member substitutes, as in `only_if.path`.
 */
export interface FilledCondition {
  readonly onlyIf: Condition;
  readonly templates: readonly string[];
}

/** One item of `only_if`. A boolean is decided by the client. */
export type Clause = boolean | FilledCondition;

/**
 * Reads a value of `only_if` as a boolean. Returns undefined for a target, a check or a list. The strings
 * `"false"` and `"not false"` count as booleans too, because `-var` only produces strings.
 */
export function readBoolean(value: FieldValue): boolean | undefined {
  if (typeof value === "boolean") return value;
  const [, not, word] = (typeof value === "string" && /^(not +)?(true|false)$/.exec(value)) || [];
  return word === undefined ? undefined : (word === "true") === (not === undefined);
}

/**
 * Whether `only_if` is a list or a boolean. Members can evaluate only a single target or check, so the client
 * must reduce such a value first.
 */
export function isCompound(value: FieldValue | undefined): boolean {
  return value !== undefined && (Array.isArray(value) || readBoolean(value) !== undefined);
}

/** The expression of a clause that is a target. */
export function findTargetText(clause: Clause): string | undefined {
  if (typeof clause === "boolean" || clause.onlyIf.type !== "target") return undefined;
  return clause.onlyIf.target.where;
}

/** The clause for a target expression. */
export function targetClause(where: string): FilledCondition {
  return { onlyIf: { type: "target", target: { where } }, templates: [] };
}
