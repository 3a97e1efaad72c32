/**
 * The functions of Sprig and Goss that cut, join and quote strings, and change their case.
 * @module
 */
import { UsageError } from "../../errors.ts";
import { encodeUtf8 } from "../../utf8.ts";
import { ANY, define, type FunctionTable } from "../define.ts";
import { quoteText } from "../format.ts";
import { checkTextLength, joinTexts } from "../limits.ts";
import { TextMap, textOf, textsOf } from "../values.ts";

/** Runs `change` on a string that has one character for each UTF-8 byte, since Go counts bytes. */
function onBytes(text: string, change: (bytes: string) => string): string {
  if (/^\p{ASCII}*$/u.test(text)) return change(text);
  const changed = change(asBytes(text));
  return new TextDecoder().decode(Uint8Array.from(changed, (byte) => byte.charCodeAt(0)));
}

function asBytes(text: string): string {
  return Array.from(encodeUtf8(text), (byte) => String.fromCharCode(byte)).join("");
}

function repeat(count: number, text: string): string {
  if (count < 0) throw new UsageError(`cannot repeat a string ${count} times`);
  checkTextLength(count * text.length);
  return text.repeat(count);
}

/** Splits a string into at most `count` parts. A negative `count` means no limit. */
function split(separator: string, text: string, count = -1): string[] {
  const parts = separator === "" ? [...text] : text.split(separator);
  if (count < 0 || parts.length <= count) return parts;
  return count === 0 ? [] : [...parts.slice(0, count - 1), parts.slice(count - 1).join(separator)];
}

function numbered(parts: readonly string[]): TextMap {
  return new TextMap(parts.map((part, index) => [`_${index}`, part]));
}

function replace(from: string, to: string, text: string): string {
  return joinTexts(from === "" ? ["", ...text, ""] : text.split(from), String, to);
}

function indent(spaces: number, text: string): string {
  const pad = repeat(spaces, " ");
  return pad + replace("\n", `\n${pad}`, text);
}

function trimAll(characters: string, text: string): string {
  const dropped = new Set(characters);
  const all = [...text];
  let start = 0;
  let end = all.length;
  while (start < end && dropped.has(all[start]!)) start++;
  while (end > start && dropped.has(all[end - 1]!)) end--;
  return all.slice(start, end).join("");
}

function substring(start: number, end: number, bytes: string): string {
  const from = Math.max(start, 0);
  const to = start >= 0 && (end < 0 || end > bytes.length) ? bytes.length : end;
  if (from <= to && to <= bytes.length) return bytes.slice(from, to);
  throw new UsageError(`substr ${start} ${end} is out of range; there are ${bytes.length} bytes`);
}

/** At most `width` bytes around the one at `offset`, with `...` for what is left out. */
function abbreviate(bytes: string, offset: number, width: number): string {
  if (bytes.length <= width) return bytes;
  const kept = width - 3;
  const start = Math.min(offset, bytes.length - kept);
  if (start <= 4) return `${bytes.slice(0, kept)}...`;
  return `...${abbreviate(bytes.slice(start), 0, kept)}`;
}

/** Breaks lines at spaces, and within long words if `breaksWords`. */
function wrap(bytes: string, width: number, breaksWords: boolean): string[] {
  const lines: string[] = [];
  let start = 0;
  while (bytes.length - start > width) {
    const space = bytes.slice(start, start + width + 1).lastIndexOf(" ");
    if (bytes[start] === " ") start++;
    else if (space === -1 && breaksWords) {
      lines.push(bytes.slice(start, start + width));
      start += width;
    } else {
      const end = space === -1 ? bytes.indexOf(" ", start + width) : start + space;
      if (end === -1) break;
      lines.push(bytes.slice(start, end));
      start = end + 1;
    }
  }
  return [...lines, bytes.slice(start)];
}

/** The functions by name. */
export const TEXTS: FunctionTable = {
  hello: define([], () => "Hello!"),
  trim: define(["text"], (text) => text.trim()),
  trimAll: define(["text", "text"], trimAll),
  trimall: define(["text", "text"], trimAll),
  trimPrefix: define(
    ["text", "text"],
    (prefix, text) => text.startsWith(prefix) ? text.slice(prefix.length) : text,
  ),
  trimSuffix: define(
    ["text", "text"],
    (suffix, text) => text.endsWith(suffix) ? text.slice(0, text.length - suffix.length) : text,
  ),
  nospace: define(["text"], (text) => text.replaceAll(/\s/g, "")),
  repeat: define(["count", "text"], repeat),
  replace: define(["text", "text", "text"], replace),
  contains: define(["text", "text"], (part, text) => text.includes(part)),
  hasPrefix: define(["text", "text"], (prefix, text) => text.startsWith(prefix)),
  hasSuffix: define(["text", "text"], (suffix, text) => text.endsWith(suffix)),
  quote: define(ANY, (...values) => joinTexts(textsOf(values), quoteText, " ")),
  squote: define(ANY, (...values) => joinTexts(textsOf(values), (text) => `'${text}'`, " ")),
  cat: define(ANY, (...values) => textsOf(values).join(" ")),
  indent: define(["count", "text"], indent),
  nindent: define(["count", "text"], (spaces, text) => `\n${indent(spaces, text)}`),
  toString: define(["any"], (value) => textOf(value)),
  toStrings: define(["any"], textsOf),
  splitList: define(["text", "text"], (separator, text) => split(separator, text)),
  split: define(["text", "text"], (separator, text) => numbered(split(separator, text))),
  splitn: define(
    ["text", "count", "text"],
    (separator, count, text) => numbered(split(separator, text, count)),
  ),
  join: define(["text", "any"], (separator, value) => joinTexts(textsOf(value), String, separator)),
  plural: define(["text", "text", "count"], (one, many, count) => count === 1 ? one : many),
  trunc: define(
    ["count", "text"],
    (count, text) =>
      onBytes(text, (bytes) => count < 0 ? bytes.slice(count) : bytes.slice(0, count)),
  ),
  substr: define(
    ["count", "count", "text"],
    (start, end, text) => onBytes(text, (bytes) => substring(start, end, bytes)),
  ),
  abbrev: define(
    ["count", "text"],
    (width, text) => width < 4 ? text : onBytes(text, (bytes) => abbreviate(bytes, 0, width)),
  ),
  abbrevboth: define(["count", "count", "text"], (offset, width, text) => {
    if (width < (offset > 0 ? 7 : 4)) return text;
    return onBytes(text, (bytes) => abbreviate(bytes, offset, width));
  }),
  wrap: define(
    ["count", "text"],
    (width, text) => onBytes(text, (bytes) => wrap(bytes, Math.max(width, 1), false).join("\n")),
  ),
  wrapWith: define(["count", "text", "text"], (width, separator, text) => {
    const lines = (bytes: string) => wrap(bytes, Math.max(width, 1), true).join("\0");
    return replace("\0", separator || "\n", onBytes(text, lines));
  }),
  fail: define(["text"], (message) => {
    throw new UsageError(message);
  }),
};

/** Go maps one letter to one letter: `ß` stays. */
function upper(text: string): string {
  return text.replaceAll(/\p{L}/gu, (letter) => {
    const changed = letter.toUpperCase();
    return changed.length === letter.length ? changed : letter;
  });
}

function lower(text: string): string {
  return text.replaceAll(/\p{L}/gu, (letter) => [...letter.toLowerCase()][0]!);
}

/** `http_server` becomes `HttpServer`. Of several separators only the last is dropped. */
function camelCase(text: string): string {
  return text.replaceAll(/([-_\s]*)([^-_\s]*)/g, (_all, gap: string, word: string, at: number) => {
    const changed = word.replace(
      /^(\p{Lu})(\p{Lu}*)|^./u,
      (all, first = all, capitals = "") => upper(first) + lower(capitals),
    );
    return (at === 0 || word === "" ? gap : gap.slice(0, -1)) + changed;
  });
}

const SMALL = String.raw`[^\P{L}\p{Lu}]`;
const WORD = new RegExp(
  [
    String.raw`(?<gap>[-_\s]+)`,
    String.raw`(?<mark>\p{P}+)`,
    String.raw`\p{Lu}{2,}(?!${SMALL})`,
    String.raw`\p{Lu}${SMALL}*`,
    `(?<small>${SMALL}+)`,
    String.raw`(?<number>\p{N}+)`,
    String.raw`[^\s\p{L}\p{N}\p{P}]+`,
  ].join("|"),
  "gu",
);

/**
 * `HTTPServer` becomes `http_server`. A number is joined to the lower-case letters after it (`http_2xx`), or
 * else to the word before it (`http2_server`).
 */
function separated(text: string, separator: string): string {
  const words = [...text.matchAll(WORD)];
  let followsNumber = false;
  return words.map(({ 0: word, groups: { gap, mark, small, number } = {} }, index) => {
    const before = words[index - 1]?.groups;
    const isJoined = before === undefined || before.gap || before.mark || gap || mark ||
      (followsNumber && (small || number)) || (number && !words[index + 1]?.groups?.small);
    followsNumber = number !== undefined || (followsNumber && small !== undefined);
    return (isJoined ? "" : separator) + (gap ? separator.repeat(gap.length) : lower(word));
  }).join("");
}

/** The functions by name. */
export const WORDS: FunctionTable = {
  upper: define(["text"], upper),
  toUpper: define(["text"], upper),
  lower: define(["text"], lower),
  toLower: define(["text"], lower),
  title: define(["text"], (text) => text.replaceAll(/(?<!\w|[^\p{ASCII}\s])\p{L}/gu, upper)),
  untitle: define(["text"], (text) => text.replaceAll(/(?<!\S)\p{L}/gu, lower)),
  initials: define(["text"], (text) => text.match(/(?<!\S)\S/gu)?.join("") ?? ""),
  swapcase: define(
    ["text"],
    (text) => text.replaceAll(/(\p{Lu})|\p{Ll}/gu, (each, big) => big ? lower(each) : upper(each)),
  ),
  camelcase: define(["text"], camelCase),
  snakecase: define(["text"], (text) => separated(text, "_")),
  kebabcase: define(["text"], (text) => separated(text, "-")),
};
