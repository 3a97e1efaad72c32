/**
 * Formats values like Go's `Sprintf`. As in Go, errors are written into the result: `%!d(string=a)`.
 * @module
 */
import { UsageError } from "../errors.ts";
import { encodeUtf8 } from "../utf8.ts";
import { checkTextLength, joinTexts } from "./limits.ts";
import { entriesOf, goTypeOf, isList, isMap, Struct, textOf, type Value } from "./values.ts";

interface Verb {
  readonly letter: string;
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
}

/** Matches a verb. The groups are its flags, width, precision, argument index and letter. */
const VERB = /%([-+# 0]*)(\d+|\*)?(?:\.(\d*|\*)(?=.))?(?:\[(\d+)\])?(.?)/gsu;
/** The maximum number of decimals that JavaScript formats exactly. */
const FLOAT_MAX_PRECISION = 50;
/** The radix of each verb of integers, and the prefix that the flag `#` adds. */
const RADIXES: Readonly<Record<string, readonly [number, string]>> = {
  v: [10, ""],
  d: [10, ""],
  b: [2, "0b"],
  o: [8, "0"],
  x: [16, "0x"],
  X: [16, "0x"],
};

/** Implements `printf`. Raises `UsageError` if the result is too long. */
export function formatText(pattern: string, values: readonly Value[]): string {
  let next = 0;
  let isReordered = false;
  let length = 0;
  const numberOf = (written: string) => Number(written === "*" ? values[next++] : written) || 0;
  const fill = (
    [flags = "", width = "", precision, index, letter = ""]: (string | undefined)[],
  ) => {
    if (letter === "%") return "%";
    if (letter === "") return "%!(NOVERB)";
    const signedWidth = numberOf(width);
    const verb = {
      letter,
      flags: signedWidth < 0 ? `${flags}-` : flags,
      width: Math.abs(signedWidth),
      precision: precision === undefined ? undefined : Math.max(0, numberOf(precision)),
    };
    checkTextLength(Math.max(verb.width, verb.precision ?? 0));
    if (index !== undefined) {
      isReordered = true;
      if (Number(index) < 1 || Number(index) > values.length) return `%!${letter}(BADINDEX)`;
      next = Number(index) - 1;
    }
    return next < values.length ? formatValue(verb, values[next++]) : `%!${letter}(MISSING)`;
  };
  const text = pattern.replaceAll(VERB, (_written, ...groups) => {
    const filled = fill(groups);
    length += filled.length;
    checkTextLength(length);
    return filled;
  });
  if (isReordered || next >= values.length) return text;
  const extra = joinTexts(values.slice(next), (value) => withType(value, textOf(value)), ", ");
  return `${text}%!(EXTRA ${extra})`;
}

function withType(value: Value, text: string): string {
  return value === undefined ? "<nil>" : `${goTypeOf(value)}=${text}`;
}

function formatValue(verb: Verb, value: Value): string {
  if (verb.letter === "T") return formatValue({ ...verb, letter: "s" }, goTypeOf(value));
  if (verb.letter === "v" && verb.flags.includes("#") && typeof value === "object") {
    throw new UsageError("printf does not support %#v for lists and maps; use toJson");
  }
  const inner = (each: Value) => each === undefined ? "<nil>" : formatValue(verb, each);
  if (isList(value)) return `[${joinTexts(value, inner, " ")}]`;
  if (isMap(value)) {
    return `map[${joinTexts(entriesOf(value), (entry) => entry.map(inner).join(":"), " ")}]`;
  }
  const text = scalarText(verb, value instanceof Struct ? String(value) : value);
  if (text === undefined) {
    return `%!${verb.letter}(${withType(value, formatValue({ ...verb, letter: "v" }, value))})`;
  }
  const length = [...text].length;
  if (length >= verb.width) return text;
  const missing = verb.width - length;
  if (verb.flags.includes("-")) return text + " ".repeat(missing);
  const hasDigitCount = typeof value === "bigint" && verb.precision !== undefined;
  if (!verb.flags.includes("0") || hasDigitCount) return " ".repeat(missing) + text;
  const sign = typeof value !== "string" && /^[-+ ]/.test(text) ? 1 : 0;
  return text.slice(0, sign) + "0".repeat(missing) + text.slice(sign);
}

/** The text without padding; `undefined` if the verb does not take such a value. */
function scalarText(verb: Verb, value: Value): string | undefined {
  // With `v`, the plus asks for the names of fields and not for a sign.
  const flags = verb.letter === "v" ? verb.flags.replaceAll("+", "") : verb.flags;
  if (typeof value === "string") return stringText(verb, value);
  if (typeof value === "bigint") return integerText({ ...verb, flags }, value);
  if (typeof value === "number") {
    const text = floatText(verb, value);
    return text === undefined ? undefined : signed(text, flags);
  }
  const fits = verb.letter === "v" || (verb.letter === "t" && value !== undefined);
  return fits ? textOf(value) : undefined;
}

function stringText({ letter, flags, precision }: Verb, value: string): string | undefined {
  if (letter === "x" || letter === "X") {
    const prefix = flags.includes("#") && value !== "" ? "0x" : "";
    const hex = prefix + encodeUtf8(value).subarray(0, precision).toHex();
    return letter === "x" ? hex : hex.toUpperCase();
  }
  const text = precision === undefined ? value : [...value].slice(0, precision).join("");
  if (letter === "q" || (letter === "v" && flags.includes("#"))) return quoteText(text);
  return letter === "s" || letter === "v" ? text : undefined;
}

function integerText({ letter, flags, precision = 1 }: Verb, value: bigint): string | undefined {
  if (letter === "c" || letter === "q") {
    const character = String.fromCodePoint(value >= 0 && value < 0x110000 ? Number(value) : 0xfffd);
    const escaped = quoteText(character).slice(1, -1).replace('\\"', '"').replace("'", "\\'");
    return letter === "c" ? character : `'${escaped}'`;
  }
  const [radix, prefix] = RADIXES[letter] ?? [];
  if (radix === undefined) return undefined;
  const digits = (value < 0 ? -value : value).toString(radix).replace(/^0/, "");
  const sign = value < 0 ? "-" : "";
  const text = `${sign}${flags.includes("#") ? prefix : ""}${digits.padStart(precision, "0")}`;
  return signed(letter === "X" ? text.toUpperCase() : text, flags);
}

function floatText({ letter, precision }: Verb, value: number): string | undefined {
  if ("xXb".includes(letter)) throw new UsageError(`printf does not support %${letter} for floats`);
  if (!"vfFeEgG".includes(letter)) return undefined;
  if (!Number.isFinite(value)) return textOf(value);
  if ((precision ?? 0) > FLOAT_MAX_PRECISION) {
    throw new UsageError(
      `printf cannot show ${precision} decimals; maximum ${FLOAT_MAX_PRECISION}`,
    );
  }
  if (letter === "f" || letter === "F") return fixedText(value, precision ?? 6);
  const text = letter === "e" || letter === "E"
    ? withTwoDigitExponent(value.toExponential(precision ?? 6))
    : generalText(value, precision);
  return letter === "E" || letter === "G" ? text.toUpperCase() : text;
}

/** A float with at most this number of digits, and an exponent if it is large or small. */
function generalText(value: number, precision: number | undefined): string {
  if (precision === undefined) return textOf(value);
  const digits = Math.max(precision, 1);
  const rounded = Number(value.toPrecision(digits));
  const exponent = Number(rounded.toExponential().split("e")[1]);
  const isPlain = exponent >= -4 && exponent < digits;
  return isPlain ? String(rounded) : withTwoDigitExponent(rounded.toExponential());
}

function withTwoDigitExponent(text: string): string {
  return text.replace(/(?<=e[-+])\d$/, "0$&");
}

function signed(text: string, flags: string): string {
  if (/^[-+]/.test(text)) return text;
  return (flags.includes("+") ? "+" : flags.includes(" ") ? " " : "") + text;
}

/** Formats a float with this number of decimals. Like Go, it rounds a tie to the even digit. */
function fixedText(value: number, decimals: number): string {
  if (Math.abs(value) >= 1e21) return `${BigInt(value)}${(0).toFixed(decimals).slice(1)}`;
  const exact = value.toFixed(100);
  const cut = exact.length - 100 + decimals;
  const isTie = /^50*$/.test(exact.slice(cut));
  const lower = exact.slice(0, cut).replace(/\.$/, "");
  return isTie && /[02468]$/.test(lower) ? lower : value.toFixed(decimals);
}

/** Quotes a string as Go does. */
export function quoteText(text: string): string {
  const short: Readonly<Record<string, string>> = {
    "\x07": "\\a",
    "\b": "\\b",
    "\f": "\\f",
    "\n": "\\n",
    "\r": "\\r",
    "\t": "\\t",
    "\v": "\\v",
    "\\": "\\\\",
    '"': '\\"',
  };
  const quoted = text.replaceAll(/["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, (character) => {
    const code = character.codePointAt(0)!;
    const hex = (digits: number) => code.toString(16).padStart(digits, "0");
    if (short[character] !== undefined) return short[character];
    if (code < 0x80) return `\\x${hex(2)}`;
    return code < 0x10000 ? `\\u${hex(4)}` : `\\U${hex(8)}`;
  });
  return `"${quoted}"`;
}
