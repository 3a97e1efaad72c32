/**
 * Detects characters that are hard to see, and that get into a file when it is pasted from a web page or a
 * chat.
 * @module
 */

const INVISIBLE = /[\u00a0\u202f\u200b\u2060\ufeff]/;

/** Describes the first no-break or zero-width space in a string. Returns `undefined` if there is none. */
export function invisibleIn(text: string): string | undefined {
  const [found] = INVISIBLE.exec(text) ?? [];
  if (found === undefined) return undefined;
  const code = found.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
  return `a ${/[\u00a0\u202f]/.test(found) ? "no-break" : "zero-width"} space (U+${code})`;
}

/** Returns the likely cause of a syntax error at an offset. The caller puts "it has" before it. */
export function pastedCause(text: string, offset: number): string | undefined {
  if (/^\s*```/.test(text) || /^```/m.test(text)) return "the ``` of Markdown around it";
  // A parser may notice the error one line later.
  const near = text.slice(Math.max(0, offset - 100), offset + 100);
  if (/\r(?=[^\n])/.test(near)) return "CR alone as a line end";
  const isTypographic = [..."“”„‘’"].includes(text.charAt(offset));
  return isTypographic ? "typographic quotes" : invisibleIn(near);
}
