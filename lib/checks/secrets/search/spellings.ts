/**
 * The ways in which programs print a character. Each spelling is a string of bytes, represented as Latin-1.
 * @module
 */
import { Buffer } from "node:buffer";
import { decodeLatin1 } from "../../../base/latin1.ts";
import { UNDECODED } from "../../../base/text_encoding.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";

/** No spelling of a character is longer, in bytes. */
export const SPELLING_MAX_BYTES = 20;
const ENTITIES: Readonly<Record<string, readonly string[]>> = {
  "&": ["&amp;"],
  "<": ["&lt;"],
  ">": ["&gt;"],
  '"': ["&quot;"],
  "'": ["&apos;", "'\\''", `'"'"'`],
  " ": ["+"],
  "\n": ["\r\n"],
};

const SPELLINGS = new Map<string, readonly string[]>();

/** A character in both letter cases, and escaped for the shell, JSON, URLs, HTML or as bytes. */
export function listSpellings(character: string): readonly string[] {
  const known = SPELLINGS.get(character);
  if (known !== undefined) return known;
  const spellings = [character, character.toLowerCase(), character.toUpperCase()];
  if (!/[a-z0-9]/i.test(character)) {
    const json = (text: string) => JSON.stringify(text).slice(1, -1);
    const percent = Buffer.from(character).toString("hex").replace(/../g, "%$&");
    const units = Buffer.from(character, "utf16le").swap16().toString("hex");
    const code = character.codePointAt(0)!;
    spellings.push(json(character), `\\${character}`, ...ENTITIES[character] ?? []);
    spellings.push(...listEscapes(Buffer.from(character)));
    // Python's `ascii()` escapes the code of such a character, and not its UTF-8.
    if (code <= 0xff) spellings.push(...listEscapes([code]));
    // A file or an output in Latin-1 loses such a character when it is decoded.
    if (code >= 0x80) spellings.push(UNDECODED);
    // A reason quotes a command, or an answer, as JSON.
    spellings.push(units.replace(/..../g, "\\u$&"), ...spellings.map(json));
    spellings.push(percent, percent.toUpperCase(), `&#${code};`, `&#x${code.toString(16)};`);
  }
  SPELLINGS.set(character, [...new Set(spellings.map(toBytes))]);
  return SPELLINGS.get(character)!;
}

/** Bytes as Python (`\xc3`), nginx (`\xC3`) and C (`\303`) escape them. */
function listEscapes(bytes: Iterable<number>): string[] {
  const hex = (byte: number) => byte.toString(16).padStart(2, "0");
  return [
    (byte: number) => `\\x${hex(byte)}`,
    (byte: number) => `\\x${hex(byte).toUpperCase()}`,
    (byte: number) => `\\${byte.toString(8).padStart(3, "0")}`,
  ].map((escape) => Array.from(bytes, escape).join(""));
}

/** A byte as it is, and in all spellings of its character in Latin-1. */
export function listByteSpellings(byte: string): readonly string[] {
  return [...new Set([byte, ...listSpellings(byte)])];
}

/** The UTF-8 of a text, with one character for each byte. */
export function toBytes(text: string): string {
  return /[\x80-\uffff]/.test(text) ? decodeLatin1(encodeUtf8(text)) : text;
}
