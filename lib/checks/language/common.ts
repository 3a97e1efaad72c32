/**
 * Reads the fields that all check types have in common, and validates the dependencies between checks.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { Check, FieldValue } from "../../model/check.ts";
import { isPattern, matchesPattern } from "../../model/node_patterns.ts";
import { dependencyOrder, type Dependent } from "../../model/dependencies.ts";
import { CHECK_NAME_MAX_BYTES, CHECK_PROBLEMS_MAX } from "../../base/limits.ts";
import { nearWord } from "../../base/near_word.ts";
import { type FieldValues, readFields } from "../check_type.ts";
import { COMMON_FIELDS, valueProblem } from "../fields/fields.ts";

/** Converts the common fields to the properties of a `Check`. The fields must already be validated. */
export function commonOf(fields: FieldValues): Omit<Check, "name" | "type" | "fields"> {
  const read = readFields(COMMON_FIELDS, fields);
  const { action, serial, detach, retry, severity, skip, title, description } = read;
  const has = (field: string) => Object.hasOwn(fields, field);
  return {
    ...(action !== undefined && { action, recheckMs: read.recheck }),
    ...(read.action_user !== undefined && { actionUser: read.action_user }),
    actionTimeoutMs: read.action_timeout,
    ...(serial !== undefined && { serial }),
    ...(detach && { detach }),
    ...(has("timeout") && { timeoutMs: read.timeout }),
    ...(retry !== undefined && { retry }),
    ...(has("severity") && { severity }),
    ...(read.only_if !== undefined && { onlyIf: read.only_if }),
    ...(skip && { skip }),
    ...(title !== undefined && { title }),
    ...(description !== undefined && { description }),
    ...(read.depends_on !== undefined && { dependsOn: read.depends_on }),
    ...(read.after !== undefined && { after: read.after }),
  };
}

/** The fields that list the checks which must run first. */
const ORDER_FIELDS = ["depends_on", "after"] as const;

/** An error in the `depends_on` or `after` of the check at `index`. */
export interface DependencyProblem {
  readonly index: number;
  readonly field: typeof ORDER_FIELDS[number];
  /** The caller puts the name of the field before it. */
  readonly message: string;
}

/** Finds dependencies on checks that do not exist, and dependency cycles. */
export function dependencyProblems<T extends { readonly name: string }>(
  checks: readonly T[],
  valueOf: (check: T, field: string) => FieldValue | undefined,
  unmade: readonly string[],
): readonly DependencyProblem[] {
  const hasOrder = (check: T) => ORDER_FIELDS.some((field) => valueOf(check, field) !== undefined);
  if (!checks.some(hasOrder)) return [];
  const names = checks.map(({ name }) => name);
  const known = new Set(names);
  const read = (check: T, field: DependencyProblem["field"]) => {
    const [{ kind }, value] = [COMMON_FIELDS[field], valueOf(check, field)];
    const isValid = value !== undefined && valueProblem(kind, value) === undefined;
    const given = { name: check.name, dependsOn: isValid ? kind.read(value) : [] };
    return expandDependencies(given, names, unmade);
  };
  const dependents = checks.map((check) => ({
    name: check.name,
    dependsOn: read(check, "depends_on"),
    after: read(check, "after"),
  }));
  const unknown = dependents
    .flatMap(({ dependsOn, after }, index) =>
      ORDER_FIELDS.flatMap((field) =>
        (field === "after" ? after : dependsOn).filter((name) => !known.has(name))
          .map((name) => ({ index, field, name }))
      )
    )
    // Limit the list first: searching for a similar name is slow, and further problems are not shown anyway.
    .slice(0, CHECK_PROBLEMS_MAX + 1)
    .map(({ index, field, name }) => ({ index, field, message: explainUnknown(name, names) }));
  const { cycle } = dependencyOrder(dependents);
  if (cycle === undefined) return unknown;
  const index = names.indexOf(cycle[0] ?? "");
  const field = dependents[index]!.dependsOn.includes(cycle[1]!) ? "depends_on" : "after";
  return [...unknown, { index, field, message: describeCycle(cycle) }];
}

/** The message for a name or pattern in `depends_on` or `after` that matches no check. */
export function explainUnknown(name: string, names: readonly string[]): string {
  if (isPattern(name)) return `has the pattern ${quote(name)}, which matches no other check`;
  const nearest = nearWord(name, names);
  const hint = nearest === undefined
    ? "expected the name of another check"
    : `the nearest is ${quote(nearest)}`;
  return `names ${quote(name)}, but no check has that name; ${hint}`;
}

/** The message for a dependency cycle. */
export function describeCycle(cycle: readonly string[]): string {
  return `forms a dependency cycle: ${cycle.map(quote).join(" depends on ")}; remove one of them`;
}

/**
 * Expands each pattern in the dependencies of a check to the names of the other checks that it matches. An
 * entry is left unchanged if it is the exact name of a check, or if it matches nothing.
 *
 * `unmade` lists the names, as written, of checks whose `for` is empty. A pattern that could match such a
 * name may expand to nothing.
 */
export function expandDependencies(
  { name, dependsOn = [] }: Dependent,
  names: readonly string[],
  unmade: readonly string[],
): readonly string[] {
  const expanded = dependsOn.flatMap((pattern) => {
    if (!isPattern(pattern) || names.includes(pattern)) return pattern;
    const matching = names.filter((other) => other !== name && matchesPattern(pattern, other));
    const isEmpty = () => unmade.some((other) => canMatch(pattern, other));
    return matching.length > 0 || isEmpty() ? matching : pattern;
  });
  return [...new Set(expanded)];
}

/** Whether a pattern could match a name with `{{…}}` expressions, for some values of these. */
export function canMatch(pattern: string, name: string): boolean {
  const other = name.replace(/\{\{[^{}]*\}\}/g, "*").slice(0, CHECK_NAME_MAX_BYTES);
  // `row[to]` says whether some string matches both the first `at` characters of `pattern` and the first `to`
  // characters of `other`.
  let row: boolean[] = [];
  for (let at = 0; at <= pattern.length; at++) {
    const next: boolean[] = [];
    for (let to = 0; to <= other.length; to++) {
      const own = pattern[at - 1];
      const theirs = other[to - 1];
      const isStart = at === 0 && to === 0;
      const starTakesOwn = !!row[to] && (own === "*" || other[to] === "*");
      const starTakesTheirs = !!next[to - 1] && (theirs === "*" || pattern[at] === "*");
      const bothAdvance = !!row[to - 1] && (own === theirs || own === "?");
      next[to] = isStart || starTakesOwn || starTakesTheirs || bothAdvance;
    }
    row = next;
  }
  return row[other.length]!;
}
