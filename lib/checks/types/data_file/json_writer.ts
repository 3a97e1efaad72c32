/**
 * Sets and removes values in a JSON file by their paths.
 * @module
 */
import { isObject } from "../../../base/data_formats/json_values.ts";
import type { FieldValue, LongIntegers } from "../../../model/check.ts";
import { ROOT_PATH, splitWritablePath } from "./json_settings.ts";
import { isIndex, type JsonEntry, type JsonTree } from "./json_tree.ts";
import { hasQuotedInteger, withOwnTypes, withTypeOf } from "./json_types.ts";

/** Stops an edit. The message has no value of the file. */
export class JsonObstacle extends Error {}

/** The deepest entry that a path reaches, and the keys that are missing below it. */
interface Location {
  readonly entry: JsonEntry;
  readonly parent?: JsonEntry | undefined;
  readonly missing: readonly string[];
  /** Whether the file has a key of the path twice. */
  readonly isRepeated: boolean;
}

/** Edits a tree. The paths must be plain. Its methods raise `JsonObstacle`. */
export class JsonWriter {
  readonly #tree: JsonTree;
  readonly #longIntegers: LongIntegers;

  constructor(tree: JsonTree, longIntegers: LongIntegers) {
    this.#tree = tree;
    this.#longIntegers = longIntegers;
  }

  /** Whether a value that `equal` matches has an integer beyond 2^53 in quotes, and must not. */
  hasWrongType(path: string, notation: FieldValue | undefined): boolean {
    if (notation === undefined || !isObject(notation)) return false;
    const { entry, missing } = this.#locate(path);
    return missing.length === 0 &&
      hasQuotedInteger(entry.value, notation.equal!, this.#longIntegers);
  }

  remove(path: string): void {
    const { entry, parent } = this.#locateOnce(path);
    if (entry.key !== undefined) return this.#tree.remove(parent!, entry);
    throw new JsonObstacle(`the next element would take its place; ${this.#adviseOnList(parent!)}`);
  }

  /** Sets a value. A plain list adds its elements to a list that exists. */
  set(path: string, notation: FieldValue): void {
    const tree = this.#tree;
    const longIntegers = this.#longIntegers;
    const { entry, missing } = this.#locateOnce(path);
    const value = isObject(notation) ? notation.equal! : notation;
    if (missing.length > 0) {
      return this.#add(entry, missing, withOwnTypes(undefined, value, longIntegers));
    }
    if (isObject(notation) || entry.value.type === "null") {
      return tree.replace(entry, withOwnTypes(entry.value, value, longIntegers));
    }
    if (!Array.isArray(value)) {
      return tree.replace(entry, withTypeOf(entry.value, value, longIntegers));
    }
    if (entry.value.type !== "array") {
      throw new JsonObstacle(
        "its present value is not a list; to replace it, write { equal: LIST }",
      );
    }
    for (const element of value) {
      tree.append(entry, withTypeOf(entry.value.entries.at(-1)?.value, element, longIntegers));
    }
  }

  #add(entry: JsonEntry, missing: readonly string[], value: FieldValue): void {
    const { type } = entry.value;
    if (type === "array") {
      throw new JsonObstacle(`its list has no such element; ${this.#adviseOnList(entry)}`);
    }
    if (type !== "object" && type !== "null") {
      throw new JsonObstacle(`a part of that path is a ${type}, expected an object`);
    }
    const created = type === "null" ? missing : missing.slice(1);
    if (created.some(isIndex)) {
      throw new JsonObstacle(
        "its parent is missing, and could be a list or an object; set the parent with { equal: VALUE }",
      );
    }
    const nested = created.reduceRight<FieldValue>((inner, key) => ({ [key]: inner }), value);
    if (type === "null") this.#tree.replace(entry, nested);
    else this.#tree.append(entry, nested, missing[0]);
  }

  #adviseOnList(list: JsonEntry): string {
    const value = list === this.#tree.root ? `"${ROOT_PATH}": { equal: LIST }` : "{ equal: LIST }";
    return `set the whole list with ${value}`;
  }

  #locateOnce(path: string): Location {
    const location = this.#locate(path);
    // Programs disagree on which of the two counts.
    if (location.isRepeated) {
      throw new JsonObstacle("the file has a key of that path twice; remove one");
    }
    return location;
  }

  #locate(path: string): Location {
    const keys = splitWritablePath(path)!;
    let entry = this.#tree.root;
    let parent: JsonEntry | undefined;
    let isRepeated = false;
    for (const [at, key] of keys.entries()) {
      const [child, twin] = entry.value.find(key);
      if (child === undefined) return { entry, parent, missing: keys.slice(at), isRepeated };
      isRepeated ||= twin !== undefined;
      parent = entry;
      entry = child;
    }
    return { entry, parent, missing: [], isRepeated };
  }
}
