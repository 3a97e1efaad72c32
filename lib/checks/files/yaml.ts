/**
 * Parses files in YAML 1.2. Anchors, aliases and merge keys (`<<`) are expanded, up to
 * `CHECK_FILE_MAX_VALUES` values: a small file can describe billions.
 * @module
 */
import { CHECK_FILE_MAX_DEPTH, CHECK_FILE_MAX_VALUES } from "../../limits.ts";
import {
  boolCoreTag,
  dump,
  DUMP_SCHEMA,
  type Event,
  EVENT_ID,
  floatCoreTag,
  getScalarValue,
  intCoreTag,
  type MappingEvent,
  NOT_RESOLVED,
  nullCoreTag,
  parseEvents,
  realMapTag,
  SCALAR_STYLE,
  type ScalarEvent,
  type ScalarTagDefinition,
  type SequenceEvent,
  strTag,
  YAMLException,
} from "../../std/yaml.ts";
import type { SourceNode, SourceText } from "./source.ts";

/** Parses one document. Raises `CheckFileError` with the position of the first error. */
export function parseYaml(source: SourceText): SourceNode {
  return new Reader(source).document();
}

/** What a text without quotes and without a tag may be, in this order. */
const PLAIN = [nullCoreTag, boolCoreTag, intCoreTag, floatCoreTag, strTag];
const SCALAR_TAGS: ReadonlyMap<string, readonly ScalarTagDefinition[]> = new Map([
  ["!", [strTag]],
  ["!!str", [strTag]],
  ["!!null", [nullCoreTag]],
  ["!!bool", [boolCoreTag]],
  ["!!int", [intCoreTag]],
  ["!!float", [floatCoreTag]],
]);

/** Where a value stands. */
interface Place {
  readonly depth: number;
  /** Of what holds it: an empty value has no offset of its own. */
  readonly offset: number;
}

/** Reads values from the parser's list of events, in which each collection ends with `POP`. */
class Reader {
  readonly #source: SourceText;
  readonly #events: readonly Event[];
  /** The index of what each alias stands for, by the index of the alias. */
  readonly #anchored = new Map<number, number>();
  #next = 0;
  #count = 0;

  constructor(source: SourceText) {
    this.#source = source;
    this.#events = this.#parse();
    this.#findAnchors();
  }

  document(): SourceNode {
    const start = this.#events[this.#next++];
    if (start === undefined) return { type: "null", offset: 0 };
    if (start.type === EVENT_ID.DOCUMENT && start.directives.some(({ kind }) => kind === "tag")) {
      throw this.#source.refusal("has a %TAG directive; expected none", 0);
    }
    const value = this.#value({ depth: 0, offset: 0 });
    const second = this.#events.slice(this.#next + 1);
    if (second.length === 0) return value;
    const offset = second.map(offsetOf).find((each) => each !== undefined);
    throw this.#source.refusal("has several YAML documents; expected one", offset);
  }

  #parse(): readonly Event[] {
    try {
      // The parser counts the document as a level, and refuses what is as deep as the maximum.
      return parseEvents(this.#source.text, { maxDepth: CHECK_FILE_MAX_DEPTH + 2 });
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      const offset = error.mark?.position ?? 0;
      if (error.reason.includes("maxDepth")) throw this.#source.tooDeep(offset);
      throw this.#source.refusal(`is not YAML: ${error.reason}`, offset);
    }
  }

  #findAnchors(): void {
    const anchors = new Map<string, number>();
    for (const [index, event] of this.#events.entries()) {
      if (!("anchorStart" in event) || event.anchorStart < 0) continue;
      const name = this.#source.text.slice(event.anchorStart, event.anchorEnd);
      if (event.type !== EVENT_ID.ALIAS) {
        anchors.set(name, index);
        continue;
      }
      const anchored = anchors.get(name);
      if (anchored === undefined) {
        const message = `has no anchor &${name} before this alias`;
        throw this.#source.refusal(message, offsetOf(event));
      }
      this.#anchored.set(index, anchored);
    }
  }

  #value(place: Place): SourceNode {
    const index = this.#next++;
    const event = this.#events[index]!;
    const { depth } = place;
    const offset = offsetOf(event) ?? place.offset;
    if (depth > CHECK_FILE_MAX_DEPTH) throw this.#source.tooDeep(offset);
    if (++this.#count > CHECK_FILE_MAX_VALUES) {
      const message = `has over ${CHECK_FILE_MAX_VALUES} values with those of its aliases`;
      throw this.#source.refusal(message, offset);
    }
    const inside = { depth: depth + 1, offset };
    switch (event.type) {
      case EVENT_ID.SCALAR:
        return { offset, ...this.#scalar(event) };
      case EVENT_ID.MAPPING:
        this.#expectTag(event, "!!map");
        return { type: "object", offset, children: this.#properties(inside) };
      case EVENT_ID.SEQUENCE:
        this.#expectTag(event, "!!seq");
        return { type: "array", offset, children: this.#items(inside) };
      default:
        return this.#anchoredValue(this.#anchored.get(index)!, inside);
    }
  }

  #anchoredValue(index: number, place: Place): SourceNode {
    const next = this.#next;
    this.#next = index;
    const value = this.#value(place);
    this.#next = next;
    return value;
  }

  /** Whether the collection that is being read has no more entries. */
  #ends(): boolean {
    if (this.#events[this.#next]?.type !== EVENT_ID.POP) return false;
    this.#next++;
    return true;
  }

  #items(place: Place): SourceNode[] {
    const items: SourceNode[] = [];
    while (!this.#ends()) items.push(this.#value(place));
    return items;
  }

  #properties(place: Place): SourceNode[] {
    const own: SourceNode[] = [];
    const merged: SourceNode[] = [];
    while (!this.#ends()) {
      const key = this.#events[this.#next++]!;
      const offset = offsetOf(key) ?? place.offset;
      if (key.type !== EVENT_ID.SCALAR) {
        throw this.#source.refusal("has a key that is no text; write it in quotes", offset);
      }
      const name = getScalarValue(this.#source.text, key);
      const value = this.#value({ ...place, offset });
      if (name === "<<" && key.style === SCALAR_STYLE.PLAIN) {
        merged.push(...(value.type === "array" ? value.children ?? [] : [value]));
      } else {
        const children = [{ type: "string", value: name, offset } as const, value];
        own.push({ type: "property", offset, children });
      }
    }
    return merged.length === 0 ? own : [...own, ...this.#inherited(merged, own)];
  }

  /** The properties of merged maps that neither the map itself nor an earlier one has. */
  #inherited(merged: readonly SourceNode[], own: readonly SourceNode[]): SourceNode[] {
    const known = new Set(own.map(nameOf));
    return merged.flatMap((map) => {
      if (map.type !== "object") {
        throw this.#source.refusal("merges a value that is no map", map.offset);
      }
      return (map.children ?? []).filter((property) => {
        const name = nameOf(property);
        return !known.has(name) && known.add(name);
      });
    });
  }

  #scalar(event: ScalarEvent): Pick<SourceNode, "type" | "value"> {
    const text = getScalarValue(this.#source.text, event);
    const tag = this.#tagOf(event);
    const isPlain = event.style === SCALAR_STYLE.PLAIN;
    const types = tag === undefined ? isPlain ? PLAIN : [strTag] : SCALAR_TAGS.get(tag);
    for (const type of types ?? []) {
      const value = type.resolve(text, tag !== undefined, type.tagName);
      if (value !== NOT_RESOLVED) return typed(value, text);
    }
    throw this.#wrongTag(event);
  }

  #tagOf({ tagStart, tagEnd }: ScalarEvent | MappingEvent | SequenceEvent): string | undefined {
    return tagStart < 0 ? undefined : this.#source.text.slice(tagStart, tagEnd);
  }

  #expectTag(event: MappingEvent | SequenceEvent, expected: string): void {
    if (![undefined, "!", expected].includes(this.#tagOf(event))) throw this.#wrongTag(event);
  }

  #wrongTag(event: ScalarEvent | MappingEvent | SequenceEvent): Error {
    const message = `has the tag ${this.#tagOf(event)}, which does not fit its value or is unknown`;
    return this.#source.refusal(message, event.tagStart);
  }
}

/** A number with a leading zero, such as a file's mode, stays a text; so does one that JSON lacks. */
function typed(value: unknown, text: string): Pick<SourceNode, "type" | "value"> {
  if (value === null) return { type: "null" };
  if (typeof value === "boolean") return { type: "boolean", value };
  const isNumber = typeof value === "number" && Number.isFinite(value) && !/^[+-]?0\d/.test(text);
  return isNumber ? { type: "number", value } : { type: "string", value: text };
}

function nameOf(property: SourceNode): unknown {
  return property.children?.[0]?.value;
}

/** The index of the first character of a value; `undefined` if it is empty. */
function offsetOf(event: Event): number | undefined {
  switch (event.type) {
    case EVENT_ID.MAPPING:
    case EVENT_ID.SEQUENCE:
      return event.start;
    case EVENT_ID.ALIAS:
      return event.anchorStart - 1;
    case EVENT_ID.SCALAR: {
      const isQuoted = event.style === SCALAR_STYLE.SINGLE_QUOTED ||
        event.style === SCALAR_STYLE.DOUBLE_QUOTED;
      return event.valueStart < 0 ? undefined : event.valueStart - (isQuoted ? 1 : 0);
    }
    default:
      return undefined;
  }
}

/** A value as YAML, without folded lines; the entries of a `Map` keep their order. */
export function writeYaml(value: unknown): string {
  const schema = DUMP_SCHEMA.withTags(realMapTag);
  return dump(value, { schema, lineWidth: -1, quoteStyle: "double" });
}
