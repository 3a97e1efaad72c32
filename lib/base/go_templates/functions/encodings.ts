/** The functions of Sprig for JSON, Base64, Base32 and checksums. @module */
import { createHash } from "node:crypto";
import { UsageError } from "../../errors.ts";
import { quote } from "../../quote.ts";
import { encodeUtf8 } from "../../utf8.ts";
import { define, type FunctionTable, withMust } from "../define.ts";
import { joinTexts } from "../limits.ts";
import { entriesOf, isList, isMap, SpelledNumber, Struct, toValue, type Value } from "../values.ts";

const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/**
 * Serializes a value as JSON. If `indent` is given, the output has several lines, and `indent` starts each
 * line of this level.
 */
function jsonOf(value: Value, indent?: string): string {
  const inner = indent === undefined ? undefined : `${indent}  `;
  const enclose = <T>([open, close]: string, items: readonly T[], toText: (item: T) => string) => {
    const text = joinTexts(items, (item) => `${inner ?? ""}${toText(item)}`, ",");
    return `${open}${text}${items.length > 0 ? indent ?? "" : ""}${close}`;
  };
  if (isList(value)) return enclose("[]", value, (each) => jsonOf(each, inner));
  if (isMap(value)) {
    const colon = indent === undefined ? ":" : ": ";
    return enclose(
      "{}",
      entriesOf(value),
      ([key, each]) => jsonOf(key) + colon + jsonOf(each, inner),
    );
  }
  if (value instanceof SpelledNumber && !value.isSize) return value.text;
  if (typeof value !== "string" && !(value instanceof Struct)) return String(value ?? null);
  return withEscapes(JSON.stringify(value), /[\u2028\u2029]/g);
}

function withEscapes(json: string, escaped = /[<>&]/g): string {
  return json.replaceAll(
    escaped,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Parses JSON. Returns nil if it is invalid. */
function parseJson(text: string): Value {
  try {
    return toValue(JSON.parse(text), { areFloats: true });
  } catch {
    return undefined;
  }
}

function mustParseJson(text: string): Value {
  const value = parseJson(text);
  if (value !== undefined || text.trim() === "null") return value;
  throw new UsageError(`${quote(text)} is not valid JSON`);
}

/** Regroups the bits of numbers of `from` bits into numbers of `to` bits; the last is padded. */
function regroup(numbers: Iterable<number>, from: number, to: number): number[] {
  const bits = Array.from(numbers, (each) => each.toString(2).padStart(from, "0")).join("");
  const groups = bits.match(new RegExp(`.{1,${to}}`, "g")) ?? [];
  return groups.map((group) => parseInt(group.padEnd(to, "0"), 2));
}

function encodeBase32(text: string): string {
  const digits = regroup(encodeUtf8(text), 8, 5).map((digit) => BASE32[digit]).join("");
  return digits.padEnd(Math.ceil(digits.length / 8) * 8, "=");
}

function decodeBase32(text: string): Uint8Array | undefined {
  const [, digits] = /^([A-Z2-7]*)(?:={6}|={3,4}|=)?$/.exec(text) ?? [];
  if (digits === undefined || text.length % 8 !== 0) return undefined;
  const bytes = regroup(Array.from(digits, (digit) => BASE32.indexOf(digit)), 5, 8);
  return Uint8Array.from(bytes.slice(0, Math.floor(digits.length * 5 / 8)));
}

function decodeBase64(text: string): Uint8Array | undefined {
  const isValid = text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text);
  return isValid ? Uint8Array.fromBase64(text) : undefined;
}

/**
 * Defines a decoding function. For invalid input it raises an error, whereas Sprig returns the error message
 * as the result.
 */
function decoder(encoding: string, decode: (text: string) => Uint8Array | undefined) {
  return define(["text"], (text) => {
    const bytes = decode(text.replaceAll(/[\r\n]/g, ""));
    if (bytes === undefined) throw new UsageError(`${quote(text)} is not valid ${encoding}`);
    return new TextDecoder().decode(bytes);
  });
}

function checksum(algorithm: string) {
  return define(["text"], (text) => createHash(algorithm).update(text).digest("hex"));
}

/** Adler-32 of RFC 1950, in decimal digits. */
function adler32(text: string): string {
  let low = 1;
  let high = 0;
  for (const byte of encodeUtf8(text)) {
    low = (low + byte) % 65_521;
    high = (high + low) % 65_521;
  }
  return String(high * 65_536 + low);
}

/** The functions by name. */
export const ENCODINGS: FunctionTable = {
  ...withMust({
    toJson: define(["any"], (value) => withEscapes(jsonOf(value))),
    toPrettyJson: define(["any"], (value) => withEscapes(jsonOf(value, "\n"))),
    toRawJson: define(["any"], (value) => jsonOf(value)),
  }),
  fromJson: define(["text"], parseJson),
  mustFromJson: define(["text"], mustParseJson),
  b64enc: define(["text"], (text) => encodeUtf8(text).toBase64()),
  b64dec: decoder("Base64", decodeBase64),
  b32enc: define(["text"], encodeBase32),
  b32dec: decoder("Base32", decodeBase32),
  sha1sum: checksum("sha1"),
  sha256sum: checksum("sha256"),
  sha512sum: checksum("sha512"),
  adler32sum: define(["text"], adler32),
};
