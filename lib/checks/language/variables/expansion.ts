/**
 * Expands `for` and variables in a check file. The size of the result is computed before any check is
 * created, because a small file can describe millions of checks, or gigabytes of text.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { UsageError } from "../../../base/errors.ts";
import { CHECKS_MAX_LENGTH } from "../../../base/limits.ts";
import { asWritten, type SourceNode, type Written } from "../../../base/data_formats/source.ts";
import { ITEMS } from "../../fields/kinds.ts";
import { fillForms } from "./by_target.ts";
import { fillIn, type Names } from "../../variables/fill.ts";
import { clientNames, type Scope, valueAt } from "../../variables/names.ts";
import { makeReference, readReference } from "../../variables/secret_reference.ts";
import { sectionsOf } from "../../variables/sections.ts";

/**
 * Matches the references that the client substitutes. It also matches outside of braces, which is harmless.
 */
const CLIENT_NAME = /\b(?:vars\.|item\b)[^\s|{}"']*/g;

const NO_VALUE: Written<FieldValue> = { value: null, written: null };

/** The items of a `for`. In `written`, numbers have their original spelling. */
export type Items = Written<readonly FieldValue[]>;

/** Reads the lists of `for` and measures checks, for the files of one batch. */
export class Expansion {
  /** Caches, so that a long value that many checks refer to is split and measured only once. */
  readonly #items = new Map<FieldValue, readonly FieldValue[]>();
  readonly #lengths = new WeakMap<object, number>();
  /** Total length of the values that `fill` has produced. */
  #filledLength = 0;

  /** The items of the value of a `for`; none if `omit` leaves it out. Raises `UsageError`. */
  items(loop: SourceNode, scope: Scope): Items {
    const { value, written } = this.#fill(loop, scope) ?? { value: [], written: [] };
    refuseReference(value);
    return { value: this.#split(value), written: this.#split(written) };
  }

  /** Substitutes a value that the client needs before it creates the checks. Raises `UsageError`. */
  fill(node: SourceNode, scope: Scope): Written<FieldValue> {
    const filled = this.#fill(node, scope) ?? NO_VALUE;
    refuseReference(filled.value);
    return filled;
  }

  /**
   * Like `fill`, but returns one form for `DEFAULT_KEY` and one for each section of the value's variables. A
   * form is undefined if `omit` leaves it out, and null if a variable has no value in that section.
   */
  fillByTarget(node: SourceNode, scope: Scope): Map<string, Written<FieldValue> | undefined> {
    const { forms, isComplete } = fillForms((narrow) => this.#fill(node, scope, narrow));
    if (!isComplete) {
      throw new UsageError(
        "has variables with values for different targets; pass each one separately",
      );
    }
    const errors = [...forms.values()].filter((form) => form instanceof UsageError);
    if (errors.length === forms.size) throw errors[0];
    return new Map(
      forms.entries().map(([key, form]) => [key, form instanceof UsageError ? NO_VALUE : form]),
    );
  }

  /**
   * If a value consists only of a reference that members resolve, returns that reference. Raises
   * `UsageError`.
   */
  findNodeName({ value }: SourceNode, scope: Scope): string | undefined {
    const [, name] = (typeof value === "string" && /^\{\{\s*([^\s|{}"']+)\s*\}\}$/.exec(value)) ||
      [];
    const meaning = name === undefined ? undefined : clientNames(scope)(name);
    return meaning?.type === "later" && !meaning.values ? meaning.name ?? name : undefined;
  }

  #fill(
    node: SourceNode,
    { variables, item }: Scope,
    narrow = (names: Names) => names,
  ): Written<FieldValue> | undefined {
    const isOneName = typeof node.value === "string" && /^\{\{[^{}]*\}\}$/.test(node.value);
    const items = item && { value: [item.value], written: [item.written] };
    if (!isOneName) this.#filledLength += this.lengthOf(node, { variables }, items);
    if (this.#filledLength > CHECKS_MAX_LENGTH) {
      throw new UsageError(
        `makes the files ${this.#filledLength} characters long; maximum ${CHECKS_MAX_LENGTH}`,
      );
    }
    const known = narrow(clientNames({ variables, item }));
    const names: Names = (name, values) => {
      const meaning = known(name, values);
      if (meaning.type !== "later") return meaning;
      const value = meaning.values ? undefined : makeReference(meaning.name ?? name);
      if (value !== undefined) return { type: "value", value };
      throw new UsageError(
        meaning.values === undefined
          ? `has {{${name}}}, which is resolved on each member`
          : `has {{${name}}}, which has values by target, but this must be the same on all members; ` +
            "use such a variable in a field of the check",
      );
    };
    const texts: Names = (name, values) => {
      const meaning = names(name, values);
      if (meaning.type !== "value") return meaning;
      return { type: "value", value: meaning.written ?? meaning.value };
    };
    const { value, written } = asWritten(node);
    const filled = fillIn(value, { names, keepsReferences: true });
    if (filled.isOmitted) return undefined;
    return {
      value: filled.value,
      written: fillIn(written, { names: texts, keepsReferences: true }).value,
    };
  }

  /** Computes the length of a value after substitution. With `items`, returns the total for all items. */
  lengthOf(node: SourceNode, scope: Scope, items?: Items): number {
    const counts = new Map<string, number>();
    let each = ownLength(node, counts);
    const times = items?.written.length ?? 1;
    if (counts.size === 0) return each * times;
    let ofItems = 0;
    const paths = new Map<string, number>();
    for (const [name, count] of counts) {
      const path = name.slice("vars.".length);
      if (name.startsWith("item")) paths.set(path, count);
      else each += count * this.#variableLength(scope, path);
    }
    // If the maximum is already exceeded, skip the loop over the items, which may take long.
    if (each * times > CHECKS_MAX_LENGTH) return each * times;
    for (const [path, count] of paths) {
      for (const item of items?.written ?? []) {
        ofItems += count * this.#valueLength(path === "" ? item : valueAt(item, path));
      }
    }
    return each * times + ofItems;
  }

  #split(value: FieldValue): readonly FieldValue[] {
    const items = this.#items.get(value) ?? ITEMS.read(value);
    this.#items.set(value, items);
    return items;
  }

  /** The length of a variable, including all its values by target, since these are sent together. */
  #variableLength({ variables: { written } }: Scope, path: string): number {
    return sectionsOf(written, path).reduce(
      (sum, [key, values]) => sum + key.length + this.#valueLength(valueAt(values, path)),
      this.#valueLength(valueAt(written, path)),
    );
  }

  #valueLength(value: FieldValue | undefined): number {
    if (typeof value !== "object" || value === null) return String(value ?? "").length;
    const length = this.#lengths.get(value) ?? Object.entries(value)
      .reduce((sum, [key, each]) => sum + key.length + this.#valueLength(each), 0);
    this.#lengths.set(value, length);
    return length;
  }
}

/** Raises `UsageError` if a value that the client needs is a secret. */
function refuseReference(value: FieldValue): void {
  const name = readReference(value);
  if (name !== undefined) throw new UsageError(`has {{${name}}}, which is resolved on each member`);
}

/** Returns the length of a value as it is written, excluding its `for`. Adds its references to `counts`. */
function ownLength(node: SourceNode, counts: Map<string, number>): number {
  const { type, value, children } = node;
  if (type === "property" && children?.[0]?.value === "for" && children[1]?.type !== "object") {
    return 0;
  }
  if (typeof value !== "string") {
    let length = 1;
    for (let at = 0; at < (children?.length ?? 0); at++) {
      length += ownLength(children![at]!, counts);
    }
    return length;
  }
  if (!value.includes("{{")) return value.length;
  for (const [name] of value.matchAll(CLIENT_NAME)) counts.set(name, (counts.get(name) ?? 0) + 1);
  return value.length;
}
