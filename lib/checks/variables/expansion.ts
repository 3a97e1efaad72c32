/**
 * What `for` and variables make of a check file. The size of the result is known before any check is
 * made: a small file can describe millions of checks, or gigabytes of text.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { UsageError } from "../../base/errors.ts";
import { CHECKS_MAX_LENGTH } from "../../base/limits.ts";
import { asWritten, type SourceNode, type Written } from "../files/source.ts";
import { ITEMS } from "../kinds.ts";
import { fillIn } from "./fill.ts";
import { clientNames, type Scope, valueAt } from "./names.ts";

/** The names that the client fills in. One outside of braces counts too, which is harmless. */
const CLIENT_NAME = /\b(?:vars\.|item\b)[^\s|{}"']*/g;

/** The items of a `for`, and the same with each number as it was written. */
export type Items = Written<readonly FieldValue[]>;

/** Reads the lists of `for` and measures checks, for the files of one batch. */
export class Expansion {
  /** Many checks may name one long value: it is split and measured once. */
  readonly #items = new Map<FieldValue, readonly FieldValue[]>();
  readonly #lengths = new WeakMap<object, number>();
  /** Characters of the values that were put together by `fill`. */
  #filledLength = 0;

  /** The items of the value of a `for`. Raises `UsageError`. */
  items(loop: SourceNode, scope: Scope): Items {
    const { value, written } = this.fill(loop, scope);
    return { value: this.#split(value), written: this.#split(written) };
  }

  /** Fills in a value that the client needs before the checks are made. Raises `UsageError`. */
  fill(node: SourceNode, { variables }: Scope): Written<FieldValue> {
    const isOneName = typeof node.value === "string" && /^\{\{[^{}]*\}\}$/.test(node.value);
    if (!isOneName) this.#filledLength += this.lengthOf(node, { variables });
    if (this.#filledLength > CHECKS_MAX_LENGTH) {
      throw new UsageError(
        `makes the files ${this.#filledLength} characters long; maximum ${CHECKS_MAX_LENGTH}`,
      );
    }
    const filled = (value: FieldValue, scope: Scope) => {
      const { value: found, later } = fillIn(value, { names: clientNames(scope) });
      if (later === undefined) return found;
      throw new UsageError(`has ${later}, which only each node knows`);
    };
    const { value, written } = asWritten(node);
    const texts = { value: variables.written, written: variables.written };
    return { value: filled(value, { variables }), written: filled(written, { variables: texts }) };
  }

  /** How many characters a value has when it is filled in: once, or once for each item. */
  lengthOf(node: SourceNode, scope: Scope, items?: Items): number {
    const counts = new Map<string, number>();
    let each = ownLength(node, counts);
    let ofItems = 0;
    const paths = new Map<string, number>();
    for (const [name, count] of counts) {
      const path = name.slice("vars.".length);
      if (name.startsWith("item")) paths.set(path, count);
      else each += count * this.#valueLength(valueAt(scope.variables.written, path));
    }
    // Over the maximum the items need not be looked at, which may take long.
    const times = items?.written.length ?? 1;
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

  #valueLength(value: FieldValue | undefined): number {
    if (typeof value !== "object" || value === null) return String(value ?? "").length;
    const length = this.#lengths.get(value) ?? Object.entries(value)
      .reduce((sum, [key, each]) => sum + key.length + this.#valueLength(each), 0);
    this.#lengths.set(value, length);
    return length;
  }
}

/** The characters of a value as it is written, without a `for`; counts the names in it. */
function ownLength(node: SourceNode, counts: Map<string, number>): number {
  const { type, value, children = [] } = node;
  if (type === "property" && children[0]?.value === "for" && children[1]?.type !== "object") {
    return 0;
  }
  if (typeof value !== "string") {
    return children.reduce((sum, child) => sum + ownLength(child, counts), 1);
  }
  if (!value.includes("{{")) return value.length;
  for (const [name] of value.matchAll(CLIENT_NAME)) counts.set(name, (counts.get(name) ?? 0) + 1);
  return value.length;
}
