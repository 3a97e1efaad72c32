/** Texts and numbers as a template of Go writes them. @module */
import { integerOf, type Value } from "./values.ts";

const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
  '"': '"',
  "'": "'",
};

/** The text of a quoted one; `undefined` if an escape is none of Go. */
export function unquote(written: string): string | undefined {
  const inner = written.slice(1, -1);
  if (written.startsWith("`")) return inner.replaceAll("\r", "");
  let isValid = true;
  const text = inner.replaceAll(
    /\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([0-7]{3})|(.))/gsu,
    (_all, byte, short, long, octal, single) => {
      if (single !== undefined) {
        isValid &&= Object.hasOwn(ESCAPES, single);
        return ESCAPES[single] ?? "";
      }
      const code = octal === undefined ? parseInt(byte ?? short ?? long, 16) : parseInt(octal, 8);
      // A byte of more than 7 bits is a part of a character.
      isValid &&= code < (short ?? long ? 0x110000 : 0x80);
      return isValid ? String.fromCodePoint(code) : "";
    },
  );
  return isValid ? text : undefined;
}

/** The value of a number or of a character in single quotes; `undefined` if it is not valid. */
export function numberOf(written: string): Value {
  if (written.startsWith("'")) {
    const [character, ...more] = unquote(written) ?? "";
    return character === undefined || more.length > 0
      ? undefined
      : BigInt(character.codePointAt(0)!);
  }
  if (/^[+-]?0[xb]/i.test(written) || !/[.e]/i.test(written)) return integerOf(written);
  return Number(written.replaceAll("_", ""));
}
