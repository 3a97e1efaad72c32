/**
 * Escapes text from other nodes and from actions (names, reasons, output) before it is shown, so
 * that it cannot move a terminal's cursor, change its colors or reverse the reading direction.
 * @module
 */

/**
 * A fast path, since most text is plain ASCII. Compiling an expression with Unicode categories takes a
 * millisecond.
 */
const NOT_VISIBLE_ASCII = /[^ -~]/;

/** Whether a text has a character of the category "other": control, format, private use, unassigned. */
export function hasInvisible(text: string): boolean {
  return NOT_VISIBLE_ASCII.test(text) && /\p{C}/u.test(text);
}

/**
 * Escapes a text as one line of visible characters: control and format characters become `\n`,
 * `\r`, `\x1b`, `\u{202e}`, a tab becomes a space. It cannot be reversed: a backslash is not
 * escaped.
 */
export function printable(text: string): string {
  if (!NOT_VISIBLE_ASCII.test(text)) return text;
  // Control, format, surrogate, line separator, paragraph separator.
  return text.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, (character) => {
    if (character === "\t") return " ";
    if (character === "\n") return "\\n";
    if (character === "\r") return "\\r";
    const code = character.codePointAt(0)!;
    const hex = code.toString(16);
    return code < 0x100 ? `\\x${hex.padStart(2, "0")}` : `\\u{${hex}}`;
  });
}

/** Encodes a value as JSON with the same characters escaped; a parser reads the value unchanged. */
export function jsonText(value: unknown, options: { indent?: number } = {}): string {
  const text = JSON.stringify(value, null, options.indent);
  if (!NOT_VISIBLE_ASCII.test(text)) return text;
  // `JSON.stringify` has escaped the others.
  return text.replace(
    /[\x7f-\x9f\p{Cf}\p{Zl}\p{Zp}]/gu,
    (character) =>
      character.split("").map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
        .join(""),
  );
}
