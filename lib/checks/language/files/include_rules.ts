/**
 * Applies the conditions and dependencies of includes to the included checks. A member can evaluate only one
 * condition for each check, so lists of conditions are reduced here:
 *
 * - Adjacent targets are joined into one expression.
 * - `false` becomes `skip`.
 * - Each further condition becomes a _gate_: an extra check that has only this condition, and that the real
 *   check depends on.
 *
 * The gate of an include is evaluated once, so one included check cannot change the result for the others.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { ACTION_TIMEOUT_DEFAULT_MS, CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { findChangeGroups, findWaiting } from "../../../model/change_groups.ts";
import type { Check, Condition } from "../../../model/check.ts";
import { dependencyOrder, listAwaited } from "../../../model/dependencies.ts";
import { mustCompile } from "../../../model/target.ts";
import { describeCycle, expandDependencies, explainUnknown } from "../common.ts";
import { type Clause, type FilledCondition, findTargetText, targetClause } from "../conditions.ts";
import type { FieldProblem } from "../../fields/fields.ts";

/** The type and the fields of a check that always passes. */
export const ALWAYS_PASSES = {
  type: "matching",
  fields: { content: true, matches: true },
} as const;

/** An include or a check that has conditions. */
export interface RuleOwner {
  /** Its gates are named after it. */
  readonly name: string;
  readonly clauses: readonly Clause[];
  /** Reports an error at the owner's position in the file. */
  refuse(problem: FieldProblem): void;
  /** Called with each gate that is created for the owner. */
  onGate(gate: Check): void;
}

/** One use of an include that has a name, conditions or dependencies. */
export interface IncludeRules extends RuleOwner, Pick<Check, "dependsOn" | "after"> {}

/** A check of a file. If its `only_if` is a list or a boolean, `clauses` contains the conditions. */
export interface IncludedCheck extends Omit<RuleOwner, "name"> {
  readonly check: Check;
  /**
   * One entry for each time that the check was included. Each lists the enclosing includes, the outermost
   * first.
   */
  readonly uses: readonly (readonly IncludeRules[])[];
  /**
   * Whether the check represents the innermost include itself, and therefore depends on all checks of that
   * include.
   */
  readonly isInclude: boolean;
}

/** A check as it is sent. */
export interface RuledCheck {
  readonly check: Check;
  /** The last of the gates on which it depends. */
  readonly gate: string | undefined;
  /** The gates that were first created for this check. */
  readonly newGates: readonly Check[];
}

/** A condition, and where it was written. */
interface OwnedClause {
  readonly owner: RuleOwner;
  readonly clause: Clause;
}

const ORDER_FIELDS = { dependsOn: "depends_on", after: "after" } as const;
/** Bytes that are reserved for the suffix of a gate's name. */
const SUFFIX_BYTES = 24;
const DIFFERING_CONDITIONS = "comes from several includes that have different checks in only_if; " +
  "move it to a file of its own, or use targets as conditions";

/**
 * Applies the rules of the includes to the checks, and returns them in the same order. See
 * `expandDependencies` for `unmade`.
 */
export function applyIncludeRules(
  all: readonly IncludedCheck[],
  unmade: readonly string[],
): RuledCheck[] {
  const isPlain = ({ clauses, uses }: IncludedCheck) => clauses.length + uses.flat().length === 0;
  if (all.every(isPlain)) return all.map(({ check }) => ({ check, gate: undefined, newGates: [] }));
  return new RuleApplier(all, unmade).apply();
}

class RuleApplier {
  readonly #all: readonly IncludedCheck[];
  readonly #names: Set<string>;
  /** The names of the checks of each include. */
  readonly #members = new Map<RuleOwner, Set<string>>();
  /** The dependencies of each include, with patterns expanded. */
  readonly #orders = new Map<RuleOwner, Record<keyof typeof ORDER_FIELDS, readonly string[]>>();
  /** For each owner, the names of its gates. The key consists of the condition and the preceding gate. */
  readonly #gates = new Map<RuleOwner, Map<string, string>>();
  /** The checks, with the dependencies of their includes added. */
  #ordered: readonly Check[] = [];

  constructor(all: readonly IncludedCheck[], unmade: readonly string[]) {
    this.#all = all;
    this.#names = new Set(all.map(({ check }) => check.name));
    for (const { check, uses } of all) {
      for (const include of uses.flat()) {
        this.#members.set(include, (this.#members.get(include) ?? new Set()).add(check.name));
      }
    }
    for (const include of new Set(all.flatMap(({ uses }) => uses.flat()))) {
      const outside = [...this.#names.difference(this.#members.get(include)!)];
      const expand = (key: keyof typeof ORDER_FIELDS) =>
        expandDependencies({ name: "", dependsOn: include[key] }, outside, unmade).filter(
          (name) => {
            if (this.#names.has(name)) return true;
            include.refuse({ field: ORDER_FIELDS[key], message: explainUnknown(name, outside) });
            return false;
          },
        );
      this.#orders.set(include, { dependsOn: expand("dependsOn"), after: expand("after") });
    }
  }

  apply(): RuledCheck[] {
    this.#ordered = this.#all.map((each) => this.#withOrder(each));
    const { cycle } = dependencyOrder(this.#ordered);
    if (cycle !== undefined) {
      this.#all.find(({ check }) => check.name === cycle[0])!
        .refuse({ field: "depends_on", message: describeCycle(cycle) });
    } else for (const index of this.#all.keys()) this.#orderSharedCheck(index);
    const ruled = this.#all.map((each, index) => this.#withConditions(each, this.#ordered[index]!));
    const isSkippable = new Set(
      ruled.flatMap(({ check, gate }) => check.onlyIf || check.skip || gate ? check.name : []),
    );
    const waiting = findWaiting(this.#ordered, isSkippable, { inGroups: false });
    return ruled.map((each, index) => {
      const { check } = each;
      // Set `ignoresSkips` only if a dependency can be skipped, so that other checks keep their digests.
      const needsMark = this.#all[index]!.isInclude &&
        check.dependsOn?.some((name) => isSkippable.has(name) || waiting.has(name));
      return needsMark ? { ...each, check: { ...check, ignoresSkips: true } } : each;
    });
  }

  /** The dependencies of all includes of one use. */
  #listOrder(use: readonly RuleOwner[], key: keyof typeof ORDER_FIELDS): Set<string> {
    return new Set(use.flatMap((include) => this.#orders.get(include)?.[key] ?? []));
  }

  /** Adds the dependencies that all uses of the check have in common. */
  #withOrder({ check, uses, isInclude }: IncludedCheck): Check {
    const common = (key: keyof typeof ORDER_FIELDS) =>
      uses.map((use) => this.#listOrder(use, key)).reduce((one, other) => one.intersection(other));
    const parts = isInclude ? uses.flatMap((use) => [...this.#members.get(use.at(-1)!)!]) : [];
    const ordered = addOrder(check, "dependsOn", [...common("dependsOn"), ...parts]);
    return addOrder(ordered, "after", [...common("after")]);
  }

  /**
   * Orders a check that several includes share. It runs after the dependencies of each of these includes,
   * except for dependencies that themselves wait for this check.
   */
  #orderSharedCheck(index: number): void {
    const { uses } = this.#all[index]!;
    if (uses.length === 1) return;
    const check = this.#ordered[index]!;
    const wanted = this.#listOrder(uses.flat(), "dependsOn")
      .union(this.#listOrder(uses.flat(), "after")).difference(new Set(listAwaited(check)));
    if (wanted.size === 0) return;
    const before = wanted.difference(findWaiting(this.#ordered, [check.name]));
    this.#ordered = this.#ordered.with(index, addOrder(check, "after", [...before]));
  }

  #withConditions(included: IncludedCheck, ordered: Check): RuledCheck {
    const { onlyIf, templates = [], ...bare } = ordered;
    const self: RuleOwner = { ...included, name: ordered.name };
    const inherited = this.#inheritClauses(included, self);
    if (inherited.length + included.clauses.length === 0) {
      return { check: ordered, gate: undefined, newGates: [] };
    }
    const isOfCondition = (field: string) => field.startsWith("only_if.");
    const own = onlyIf
      ? [{ onlyIf, templates: templates.filter(isOfCondition) }]
      : included.clauses;
    const clauses = [...inherited, ...own.map((clause) => ({ owner: self, clause }))];
    if (clauses.some(({ clause }) => clause === false)) {
      return { check: { ...ordered, skip: true }, gate: undefined, newGates: [] };
    }
    const steps = joinTargets(clauses);
    const isOwnStep = steps.at(-1)?.owner === self || steps.at(-1)?.clause.onlyIf.type === "target";
    const last = isOwnStep ? steps.pop()!.clause : undefined;
    const newGates: Check[] = [];
    let gate: string | undefined;
    for (const { owner, clause } of steps) {
      const known = this.#gates.get(owner) ?? new Map<string, string>();
      this.#gates.set(owner, known);
      const key = JSON.stringify([gate, clause]);
      if (!known.has(key)) {
        const made = this.#makeGate(owner, clause, { previous: gate, included, ordered });
        known.set(key, made.name);
        newGates.push(made);
        owner.onGate(made);
      }
      gate = known.get(key);
    }
    const filled = [
      ...templates.filter((field) => !isOfCondition(field)),
      ...last?.templates ?? [],
    ];
    const check = {
      ...bare,
      ...last && { onlyIf: last.onlyIf },
      ...filled.length > 0 && { templates: filled },
    };
    return { check: addOrder(check, "dependsOn", gate ? [gate] : []), gate, newGates };
  }

  /** The conditions of the includes around a check. A shared check runs if any of its includes does. */
  #inheritClauses({ uses }: IncludedCheck, self: RuleOwner): OwnedClause[] {
    const all = uses.map((use) =>
      use.flatMap((owner) => owner.clauses.map((clause) => ({ owner, clause })))
        .filter(({ clause }) => clause !== true)
    );
    const possible = all.filter((each) => each.every(({ clause }) => clause !== false));
    if (possible.length <= 1) return possible[0] ?? all[0]!;
    const isSame = (one: OwnedClause, other: OwnedClause) =>
      JSON.stringify(one.clause) === JSON.stringify(other.clause);
    const common = possible[0]!.filter((one) =>
      possible.every((each) => each.some((other) => isSame(one, other)))
    );
    const rests = possible.map((each) =>
      each.filter((one) => !common.some((other) => isSame(one, other)))
        .map(({ clause }) => findTargetText(clause))
    );
    if (rests.some((rest) => rest.length === 0)) return common;
    if (rests.flat().includes(undefined)) {
      self.refuse({ message: DIFFERING_CONDITIONS });
      return common;
    }
    const where = [...new Set(rests.map((rest) => `(${rest.join(", ")})`))].join(" or ");
    return [...common, { owner: self, clause: targetClause(where) }];
  }

  /** Creates a gate. Like a single condition, a gate is evaluated at the time when its owner could start. */
  #makeGate(
    owner: RuleOwner,
    { onlyIf, templates }: FilledCondition,
    { previous, included, ordered }: {
      readonly previous: string | undefined;
      readonly included: IncludedCheck;
      readonly ordered: Check;
    },
  ): Check {
    const members = this.#members.get(owner);
    const use = included.uses.find((each) => each.includes(owner as IncludeRules));
    const around = use?.slice(0, use.indexOf(owner as IncludeRules) + 1) ?? [];
    const awaited = members
      ? [...this.#listOrder(around, "dependsOn"), ...this.#listOrder(around, "after")]
      : listAwaited(ordered);
    // No check can run in the middle of a service's change, so the gate cannot wait for a part of that
    // change.
    const guarded = members ?? new Set([ordered.name]);
    const together = findChangeGroups(this.#ordered)
      .filter((group) => !group.members.isDisjointFrom(guarded));
    const after = awaited.filter((name) =>
      !guarded.has(name) && !together.some((group) => group.members.has(name))
    );
    const gate: Check = {
      name: this.#nameGate(owner),
      ...ALWAYS_PASSES,
      actionTimeoutMs: ACTION_TIMEOUT_DEFAULT_MS,
      ...!members && ordered.timeoutMs !== undefined && { timeoutMs: ordered.timeoutMs },
      onlyIf,
      ...previous !== undefined && { dependsOn: [previous] },
      ...templates.length > 0 && { templates },
    };
    return addOrder(gate, "after", after);
  }

  #nameGate(owner: RuleOwner): string {
    const { text } = truncateUtf8(owner.name, CHECK_NAME_MAX_BYTES - SUFFIX_BYTES);
    for (let number = 1;; number++) {
      const name = `${text}: condition ${number}`;
      if (this.#names.has(name)) continue;
      this.#names.add(name);
      return name;
    }
  }
}

function addOrder(check: Check, key: keyof typeof ORDER_FIELDS, names: readonly string[]): Check {
  const added = names.filter((name) => name !== check.name);
  if (added.length === 0) return check;
  return { ...check, [key]: [...new Set([...check[key] ?? [], ...added])] };
}

/**
 * Returns the conditions in order. Booleans are removed, and adjacent targets are joined into one expression.
 */
function joinTargets(
  clauses: readonly OwnedClause[],
): { readonly owner: RuleOwner; readonly clause: FilledCondition }[] {
  const steps: ReturnType<typeof joinTargets> = [];
  for (const { owner, clause } of clauses) {
    if (typeof clause === "boolean") continue;
    const text = findTargetText(clause);
    const before = text && steps.length > 0 && findTargetText(steps.at(-1)!.clause);
    if (before) steps.pop();
    const where = before && before !== text ? `${before}, ${text}` : text;
    steps.push({ owner, clause: where === undefined ? clause : targetClause(where) });
    try {
      if (where !== undefined) mustCompile({ where });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      owner.refuse({
        field: "only_if",
        message: `is too long when combined with the other conditions: ${error.message}`,
      });
    }
  }
  return steps;
}

/** The `only_if` of a check, and those of the `checks` on which it depends, such as its gates. */
export function listConditions(check: Check, checks: readonly Check[]): Condition[] {
  const reached = new Set([check]);
  for (const { dependsOn = [] } of reached) {
    for (const each of checks) if (dependsOn.includes(each.name)) reached.add(each);
  }
  return [...reached].flatMap(({ onlyIf }) => onlyIf ?? []);
}
