/**
 * A JSON text as a tree that keeps every character, so that an edit changes only its own place. New values
 * follow the layout around them. `modify` of jsonc-parser would reformat the neighbouring lines, and parse the
 * text again for each value.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import type { Node } from "../../../base/npm/jsonc.ts";

const INDEX = /^(?:0|[1-9]\d*)$/;

/** Reads and writes JSON. */
export interface JsonSyntax {
  parse(text: string): Node;
  /** `unit` is one level of indentation; if it is empty, the result is one line. */
  stringify(value: FieldValue, unit: string): string;
}

/** An element of a list, a property of an object, or the whole document. */
export interface JsonEntry {
  /** The text between it and the previous entry or the opening bracket, with the comma. */
  lead: string;
  readonly key?: string | undefined;
  /** The text of the key, up to the value. Empty in a list. */
  readonly label: string;
  value: JsonValue;
}

/** Whether a key of a path can be the index of an element. */
export function isIndex(key: string): boolean {
  return INDEX.test(key);
}

/** A value. A list or an object is split into its entries only when they are needed. */
export class JsonValue {
  readonly #source: string;
  readonly #node: Node;
  #entries: JsonEntry[] | undefined;
  #byKey: Map<string | undefined, JsonEntry[]> | undefined;
  #hasBlanks: boolean | undefined;

  /** `node` is a node of the tree of `source`. */
  constructor(source: string, node: Node) {
    this.#source = source;
    this.#node = node;
  }

  get type(): Node["type"] {
    return this.#node.type;
  }

  /** The value of a string, number or boolean. */
  get scalar(): unknown {
    return this.#node.value;
  }

  get entries(): readonly JsonEntry[] {
    return this.#split();
  }

  /** Whether it has a blank after a colon or comma. */
  get hasBlanks(): boolean {
    this.#hasBlanks ??= /[:,] /.test(this.render());
    return this.#hasBlanks;
  }

  /** The entries with a key or an index. An object may have a key twice. */
  find(key: string): readonly JsonEntry[] {
    if (this.type === "array") return isIndex(key) ? this.entries.slice(+key, +key + 1) : [];
    this.#byKey ??= Map.groupBy(this.entries, (entry) => entry.key);
    return this.#byKey.get(key) ?? [];
  }

  /** Adds an entry behind an existing one. */
  append(entry: JsonEntry): void {
    this.#split().push(entry);
    this.#byKey?.set(entry.key, [entry]);
  }

  /** Removes one of several entries, with its comma. */
  remove(entry: JsonEntry): void {
    const entries = this.#split();
    const at = entries.indexOf(entry);
    entries.splice(at, 1);
    if (at === 0) entries[0]!.lead = entry.lead;
    this.#byKey?.delete(entry.key);
  }

  render(): string {
    const { offset, children = [] } = this.#node;
    const end = findEnd(this.#node);
    const last = children.at(-1);
    if (this.#entries === undefined || last === undefined) return this.#source.slice(offset, end);
    const inner = this.#entries.map(({ lead, label, value }) => lead + label + value.render());
    return this.#source[offset] + inner.join("") + this.#source.slice(findEnd(last), end);
  }

  #split(): JsonEntry[] {
    const source = this.#source;
    const { offset, children = [] } = this.#node;
    this.#entries ??= children.map((child, at) => {
      const [name, node = child] = child.type === "property" ? child.children! : [];
      return {
        lead: source.slice(at === 0 ? offset + 1 : findEnd(children[at - 1]!), child.offset),
        key: name?.value,
        label: source.slice(child.offset, node.offset),
        value: new JsonValue(source, node),
      };
    });
    return this.#entries;
  }
}

/** A valid JSON text while it is edited. */
export class JsonTree {
  readonly root: JsonEntry;
  readonly #syntax: JsonSyntax;
  readonly #tail: string;
  readonly #lineEnd: string;
  readonly #unit: string;

  constructor(text: string, syntax: JsonSyntax) {
    const node = syntax.parse(text);
    this.root = { lead: text.slice(0, node.offset), label: "", value: new JsonValue(text, node) };
    this.#syntax = syntax;
    this.#tail = text.slice(findEnd(node));
    this.#lineEnd = text.includes("\r\n") ? "\r\n" : "\n";
    this.#unit = /\n([ \t]+)\S/.exec(text)?.[1] ?? "  ";
  }

  replace(entry: JsonEntry, value: FieldValue): void {
    entry.value = this.#make(value, this.#findIndent(entry));
  }

  /** Adds a value at the end of a list, or with a key at the end of an object. */
  append(container: JsonEntry, value: FieldValue, key?: string): void {
    const last = container.value.entries.at(-1);
    if (last === undefined) {
      return this.replace(container, key === undefined ? [value] : { [key]: value });
    }
    const indent = this.#findIndent(last);
    const blank = container.value.hasBlanks ? " " : "";
    container.value.append({
      lead: `,${indent === undefined ? blank : this.#lineEnd + indent}`,
      key,
      label: key === undefined ? "" : `${this.#syntax.stringify(key, "")}:${blank}`,
      value: this.#make(value, indent),
    });
  }

  /** Removes a property of an object. */
  remove(object: JsonEntry, property: JsonEntry): void {
    if (object.value.entries.length === 1) this.replace(object, {});
    else object.value.remove(property);
  }

  render(): string {
    return this.root.lead + this.root.value.render() + this.#tail;
  }

  /** The indentation of an entry; undefined if it does not begin its line. */
  #findIndent(entry: JsonEntry): string | undefined {
    const lineStart = entry.lead.lastIndexOf("\n") + 1;
    const before = entry.lead.slice(lineStart);
    const beginsLine = lineStart > 0 || entry === this.root;
    return beginsLine && before.trim() === "" ? before : undefined;
  }

  #make(value: FieldValue, indent: string | undefined): JsonValue {
    const text = indent === undefined
      ? this.#syntax.stringify(value, "")
      : this.#syntax.stringify(value, this.#unit).replaceAll("\n", this.#lineEnd + indent);
    return new JsonValue(text, this.#syntax.parse(text));
  }
}

function findEnd({ offset, length }: Node): number {
  return offset + length;
}
