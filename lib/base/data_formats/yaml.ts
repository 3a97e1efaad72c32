/**
 * Parses files in YAML 1.2, with anchors, aliases and merge keys (`<<`).
 * @module
 */
import { CHECK_FILE_MAX_DEPTH, CHECK_FILE_MAX_VALUES, CHECKS_MAX_LENGTH } from "../limits.ts";
import { quote } from "../quote.ts";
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
} from "../npm/yaml.ts";
import { numberNode, type SourceNode, type SourceText, valueOf } from "./source.ts";

/**
 * Parses a file with one document. Additional empty documents are ignored. Raises `CheckFileError` with the
 * position of the first error. With `isPrivate`, the error does not quote any value.
 */
export function parseYaml(source: SourceText, { isPrivate = false } = {}): SourceNode {
  const [first, second] = new Reader(source, { isData: false, isPrivate }).documents();
  if (second === undefined) return first;
  throw source.refusal("has several YAML documents; expected one", second.offset);
}

/**
 * Parses a data file of another program, and returns its non-empty documents. Any tags and keys are accepted.
 * Raises `CheckFileError`.
 */
export function parseYamlData(source: SourceText): readonly SourceNode[] {
  return new Reader(source, { isData: true, isPrivate: true }).documents();
}

const UNQUOTED_VARIABLE = 'has a value that begins with "{{"; put the whole value in quotes';
const NOT_INDENTED =
  "is not YAML: a bracket or quote is still open at this line; close it before, or indent the line further than its key";
/** Matches a line whose value needs quotes to be read as a string: `free: >10%`, `command: echo a: b`. */
const NEEDS_QUOTES = /^\s*(?:-|[\w -]+:)\s+([>|]\S*[^\s+-]|[@%`*!].*|\{\{.*|\w.*:\s.*)/;

/** The types that are tried, in this order, for a scalar without quotes and without a tag. */
const PLAIN = [nullCoreTag, boolCoreTag, intCoreTag, floatCoreTag, strTag];
const SCALAR_TAGS: ReadonlyMap<string, readonly ScalarTagDefinition[]> = new Map([
  ["!", [strTag]],
  ["!!str", [strTag]],
  ["!!null", [nullCoreTag]],
  ["!!bool", [boolCoreTag]],
  ["!!int", [intCoreTag]],
  ["!!float", [floatCoreTag]],
]);

/** Reads values from the parser's list of events, in which each collection ends with `POP`. */
class Reader {
  readonly #source: SourceText;
  readonly #events: readonly Event[];
  /** Maps the event index of each alias to the event index of its anchored value. */
  readonly #anchored = new Map<number, number>();
  /** The values that have an anchor, by their index. */
  readonly #values = new Map<number, SourceNode>();
  readonly #isData: boolean;
  readonly #isPrivate: boolean;
  #next = 0;

  constructor(
    source: SourceText,
    { isData, isPrivate }: { readonly isData: boolean; readonly isPrivate: boolean },
  ) {
    this.#source = source;
    this.#isData = isData;
    this.#isPrivate = isPrivate;
    this.#events = this.#parse();
    this.#findAnchors();
    this.#checkSize();
  }

  documents(): readonly [SourceNode, ...SourceNode[]] {
    const documents: SourceNode[] = [];
    while (this.#next < this.#events.length) {
      const start = this.#events[this.#next++]!;
      const directives = start.type === EVENT_ID.DOCUMENT ? start.directives : [];
      if (!this.#isData && directives.some(({ kind }) => kind === "tag")) {
        throw this.#source.refusal("has a %TAG directive; expected none", 0);
      }
      documents.push(...this.#items(0).filter(({ type }) => type !== "null"));
    }
    const [first = { type: "null", offset: 0 }, ...further] = documents;
    return [first, ...further];
  }

  #checkSize(): void {
    const { values, length, depth } = expandedSize(this.#events, this.#anchored);
    if (depth > CHECK_FILE_MAX_DEPTH + 1) throw this.#source.tooDeep(0);
    const expanded = this.#anchored.size === 0 ? "" : " with its aliases expanded";
    if (values > CHECK_FILE_MAX_VALUES) {
      throw this.#source.refusal(
        `has ${values} values${expanded}; maximum ${CHECK_FILE_MAX_VALUES}`,
      );
    }
    if (length > CHECKS_MAX_LENGTH) {
      throw this.#source.refusal(
        `is ${length} characters long${expanded}; maximum ${CHECKS_MAX_LENGTH}`,
      );
    }
  }

  /**
   * Creates a syntax error, with a hint if the line may only lack quotes. Errors in data files quote nothing.
   */
  #refusal(message: string, offset = 0): Error {
    const { text } = this.#source;
    const [line = ""] = text.slice(text.lastIndexOf("\n", offset - 1) + 1).split("\n", 1);
    const value = this.#isData ? undefined : NEEDS_QUOTES.exec(line.slice(0, 200))?.[1];
    const hint = value === undefined
      ? ""
      : `; if ${
        this.#isPrivate ? "the value" : quote(value.trimEnd())
      } is a string, put it in quotes`;
    return this.#source.syntaxError(message + hint, offset);
  }

  #parse(): readonly Event[] {
    try {
      // Add 2: the parser counts the document as a level, and refuses a depth that equals the maximum.
      return parseEvents(this.#source.text, { maxDepth: CHECK_FILE_MAX_DEPTH + 2 });
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      const offset = error.mark?.position ?? 0;
      if (error.reason.includes("maxDepth")) throw this.#source.tooDeep(offset);
      if (error.reason === "deficient indentation") throw this.#refusal(NOT_INDENTED, offset);
      // Remove the tag or name that the parser quotes. It comes in quotes or after a colon.
      const reason = this.#isPrivate ? error.reason.replace(/(?: "|: )[^]*/, "") : error.reason;
      throw this.#refusal(`is not YAML: ${reason}`, offset);
    }
  }

  #findAnchors(): void {
    const anchors = new Map<string, number>();
    for (let index = 0; index < this.#events.length; index++) {
      const event = this.#events[index]!;
      if (!("anchorStart" in event) || event.anchorStart < 0) continue;
      const name = this.#source.text.slice(event.anchorStart, event.anchorEnd);
      if (event.type !== EVENT_ID.ALIAS) {
        anchors.set(name, index);
        continue;
      }
      const anchored = anchors.get(name);
      if (anchored === undefined) {
        const message = `has no anchor ${this.#isPrivate ? "" : `&${name} `}before this alias`;
        throw this.#refusal(message, offsetOf(event));
      }
      this.#anchored.set(index, anchored);
    }
  }

  /** Reads the next value. An empty value has no offset, so it gets `outer`, the offset of its container. */
  #value(outer: number): SourceNode {
    const index = this.#next++;
    const event = this.#events[index]!;
    if (event.type === EVENT_ID.ALIAS) return this.#values.get(this.#anchored.get(index)!)!;
    const value = this.#read(event, offsetOf(event) ?? outer);
    if ("anchorStart" in event && event.anchorStart >= 0) this.#values.set(index, value);
    return value;
  }

  #read(event: Event, offset: number): SourceNode {
    if (event.type === EVENT_ID.SCALAR) return { offset, ...this.#scalar(event) };
    if (event.type === EVENT_ID.MAPPING) {
      const dropped = this.#expectTag(event, "!!map");
      return { type: "object", offset, children: this.#properties(offset), ...dropped };
    }
    const dropped = this.#expectTag(event as SequenceEvent, "!!seq");
    return { type: "array", offset, children: this.#items(offset), ...dropped };
  }

  /** Whether the collection that is being read has no more entries. */
  #ends(): boolean {
    if (this.#events[this.#next]?.type !== EVENT_ID.POP) return false;
    this.#next++;
    return true;
  }

  #items(outer: number): SourceNode[] {
    const items: SourceNode[] = [];
    while (!this.#ends()) items.push(this.#value(outer));
    return items;
  }

  #properties(outer: number): SourceNode[] {
    const own: SourceNode[] = [];
    const merged: SourceNode[] = [];
    while (!this.#ends()) {
      const key = this.#events[this.#next]!;
      const offset = offsetOf(key) ?? outer;
      const name = this.#key(key, offset);
      const value = this.#value(offset);
      if (name === "<<" && key.type === EVENT_ID.SCALAR && key.style === SCALAR_STYLE.PLAIN) {
        for (const map of value.type === "array" ? value.children ?? [] : [value]) merged.push(map);
      } else {
        const children = [{ type: "string", value: name, offset } as const, value];
        own.push({ type: "property", offset, children });
      }
    }
    return merged.length === 0 ? own : [...own, ...this.#inherited(merged, own)];
  }

  #key(event: Event, offset: number): string {
    if (event.type === EVENT_ID.SCALAR) {
      if (event.anchorStart >= 0) this.#value(offset);
      else this.#next++;
      return getScalarValue(this.#source.text, event);
    }
    if (!this.#isData) {
      // YAML reads `{{name}}` as a map whose key is a map.
      const isVariable = this.#source.text.startsWith("{{", offset - 1);
      const message = isVariable
        ? UNQUOTED_VARIABLE
        : "has a key that is not a string; write it in quotes";
      throw this.#source.refusal(message, offset);
    }
    const key = valueOf(this.#value(offset));
    return typeof key === "string" ? key : JSON.stringify(key);
  }

  /**
   * The properties that a map inherits by `<<`. Its own properties win, and then those of earlier merged
   * maps.
   */
  #inherited(merged: readonly SourceNode[], own: readonly SourceNode[]): SourceNode[] {
    const known = new Set(own.map(nameOf));
    return merged.flatMap((map) => {
      if (map.type !== "object") {
        throw this.#source.refusal("merges a value that is not a map", map.offset);
      }
      return (map.children ?? []).filter((property) => {
        const name = nameOf(property);
        return !known.has(name) && known.add(name);
      });
    });
  }

  #scalar(event: ScalarEvent): Omit<SourceNode, "offset"> {
    const text = getScalarValue(this.#source.text, event);
    const tag = this.#tagOf(event);
    const isPlain = event.style === SCALAR_STYLE.PLAIN;
    const types = tag === undefined ? isPlain ? PLAIN : [strTag] : SCALAR_TAGS.get(tag);
    for (const type of types ?? []) {
      const value = type.resolve(text, tag !== undefined, type.tagName);
      if (value === NOT_RESOLVED) continue;
      const lost = tag === "!"
        ? negation(text, isPlain)
        : isPlain
        ? this.#cutComment(event)
        : undefined;
      return lost === undefined ? typed(value, text) : { ...typed(value, text), lost };
    }
    if (this.#isData) return { type: "string", value: text };
    throw this.#wrongTag(event);
  }

  /**
   * Returns the comment after a plain scalar if the comment begins inside quotes, as in `grep " #x" file`.
   */
  #cutComment({ valueStart, valueEnd }: ScalarEvent): string | undefined {
    const { text } = this.#source;
    if (!text.startsWith(" #", valueEnd)) return undefined;
    const [comment = ""] = text.slice(valueEnd + 1).split("\n", 1);
    const value = text.slice(valueStart, valueEnd);
    const isOpen = (mark: string) => value.split(mark).length % 2 === 0 && comment.includes(mark);
    return isOpen('"') || isOpen("'") ? comment : undefined;
  }

  #tagOf({ tagStart, tagEnd }: ScalarEvent | MappingEvent | SequenceEvent): string | undefined {
    return tagStart < 0 ? undefined : this.#source.text.slice(tagStart, tagEnd);
  }

  #expectTag(event: MappingEvent | SequenceEvent, expected: string): Pick<SourceNode, "lost"> {
    const tag = this.#tagOf(event);
    // YAML reads the shell test `! [ -e /x ]` as a list with the tag `!`.
    if (tag === "!") return event.type === EVENT_ID.SEQUENCE ? { lost: tag } : {};
    if (tag === undefined || tag === expected || this.#isData) return {};
    throw this.#wrongTag(event);
  }

  #wrongTag(event: ScalarEvent | MappingEvent | SequenceEvent): Error {
    const tag = this.#isPrivate ? "a tag" : `the tag ${this.#tagOf(event)}`;
    const message = `has ${tag}, which does not fit its value or is unknown`;
    return this.#refusal(message, event.tagStart);
  }
}

/** The size of a value, including everything nested in it. */
interface Size {
  /** Number of values. Keys are not counted. */
  values: number;
  /** Number of characters in all strings, including keys. */
  length: number;
  /** Levels of collections. */
  depth: number;
}

/** A collection whose end has not been read. */
interface Open {
  readonly index: number;
  readonly size: Size;
  entries: number;
}

/**
 * Computes the size that all documents would have with their aliases expanded. It does not expand them, since
 * a small file can describe billions of values. `anchored` maps the index of each alias to that of its value.
 */
function expandedSize(
  events: readonly Event[],
  anchored: ReadonlyMap<number, number>,
): Size {
  const total: Open = { index: -1, size: { values: 0, length: 0, depth: 0 }, entries: 0 };
  const open = [total];
  const sizes = new Map<number, Size>();
  const targets = new Set(anchored.values());
  const add = (index: number, size: Size) => {
    if (targets.has(index)) sizes.set(index, size);
    const outer = open.at(-1)!;
    const isKey = events[outer.index]?.type === EVENT_ID.MAPPING && outer.entries++ % 2 === 0;
    outer.size.values += size.values - (isKey ? 1 : 0);
    outer.size.length += size.length;
    outer.size.depth = Math.max(outer.size.depth, size.depth);
  };
  for (let index = 0; index < events.length; index++) {
    const event = events[index]!;
    if (event.type === EVENT_ID.SCALAR) {
      add(index, { values: 1, length: event.valueEnd - event.valueStart, depth: 0 });
    } else if (event.type === EVENT_ID.ALIAS) {
      // If the anchored value has no size yet, it is still open, so it contains its own alias.
      add(index, sizes.get(anchored.get(index)!) ?? { values: 1, length: 0, depth: Infinity });
    } else if (event.type === EVENT_ID.POP) {
      const { index: start, size } = open.pop()!;
      const own = events[start]?.type === EVENT_ID.DOCUMENT ? 0 : 1;
      add(start, { ...size, values: size.values + own, depth: size.depth + own });
    } else {
      open.push({ index, size: { values: 0, length: 0, depth: 0 }, entries: 0 });
    }
  }
  return total.size;
}

/** Creates the node of a scalar. A number with a leading zero, such as a file mode, stays a string. */
function typed(value: unknown, text: string): Omit<SourceNode, "offset"> {
  if (value === null) return { type: "null" };
  if (typeof value === "boolean") return { type: "boolean", value };
  const isNumber = typeof value === "number" && !/^[+-]?0\d/.test(text);
  return isNumber ? numberNode(value, text) : { type: "string", value: text };
}

/**
 * Returns `SourceNode.lost` for the tag `!`. Before a number, the tag is the usual way to force a string.
 * Before anything else, the author probably meant a negation.
 */
function negation(text: string, isPlain: boolean): string | undefined {
  if (/^[\d.]+$/.test(text)) return undefined;
  return isPlain ? "!" : '! "';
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

/**
 * Serializes a value as YAML, without folding lines.
 * The entries of a `Map` keep their order, and a `bigint` its digits.
 */
export function writeYaml(value: unknown): string {
  const integer = DUMP_SCHEMA.tags.find(({ tagName }) => tagName === intCoreTag.tagName)!;
  const identify = (each: unknown) => typeof each === "bigint" || integer.identify!(each);
  const schema = DUMP_SCHEMA.withTags(realMapTag, { ...integer, identify });
  return dump(value, { schema, lineWidth: -1, quoteStyle: "double" });
}
