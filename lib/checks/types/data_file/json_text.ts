/**
 * Changes one place of a JSON text, and keeps all other characters. New values follow the layout around them.
 * `modify` of jsonc-parser would reformat the neighbouring lines.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import type { Node } from "../../../base/npm/jsonc.ts";

/** Writes a value as JSON. `unit` is one level of indentation; if it is empty, the result is one line. */
export type Stringify = (value: FieldValue, unit: string) => string;

/** A valid JSON text. Each method takes a node of its tree, and returns the new text. */
export class JsonText {
  readonly #text: string;
  readonly #stringify: Stringify;
  readonly #lineEnd: string;
  readonly #unit: string;

  constructor(text: string, stringify: Stringify) {
    this.#text = text;
    this.#stringify = stringify;
    this.#lineEnd = text.includes("\r\n") ? "\r\n" : "\n";
    this.#unit = /\n([ \t]+)\S/.exec(text)?.[1] ?? "  ";
  }

  replace(node: Node, value: FieldValue): string {
    const indent = this.#findIndent(node.parent?.type === "property" ? node.parent : node);
    return this.#splice(node.offset, findEnd(node), this.#format(value, indent));
  }

  /** Adds a value at the end of a list, or with a key at the end of an object. */
  append(container: Node, value: FieldValue, key?: string): string {
    const last = container.children!.at(-1);
    if (last === undefined) {
      return this.replace(container, key === undefined ? [value] : { [key]: value });
    }
    const indent = this.#findIndent(last);
    const blank = /[:,] /.test(this.#text.slice(container.offset, findEnd(container))) ? " " : "";
    const gap = indent === undefined ? blank : this.#lineEnd + indent;
    const name = key === undefined ? "" : `${this.#stringify(key, "")}:${blank}`;
    return this.#splice(
      findEnd(last),
      findEnd(last),
      `,${gap}${name}${this.#format(value, indent)}`,
    );
  }

  /** Removes a property with its comma. */
  remove(property: Node): string {
    const object = property.parent!;
    const at = object.children!.indexOf(property);
    const previous = object.children![at - 1];
    const next = object.children![at + 1];
    if (previous !== undefined) return this.#splice(findEnd(previous), findEnd(property), "");
    if (next !== undefined) return this.#splice(property.offset, next.offset, "");
    return this.replace(object, {});
  }

  /** The indentation of a node; undefined if it does not begin its line. */
  #findIndent({ offset }: Node): string | undefined {
    const before = this.#text.slice(this.#text.lastIndexOf("\n", offset) + 1, offset);
    return before.trim() === "" ? before : undefined;
  }

  #format(value: FieldValue, indent: string | undefined): string {
    if (indent === undefined) return this.#stringify(value, "");
    return this.#stringify(value, this.#unit).replaceAll("\n", this.#lineEnd + indent);
  }

  #splice(start: number, end: number, text: string): string {
    return this.#text.slice(0, start) + text + this.#text.slice(end);
  }
}

function findEnd({ offset, length }: Node): number {
  return offset + length;
}
