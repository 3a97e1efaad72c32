/**
 * Quotes values in messages, and words for a shell.
 * @module
 */

/** Maximum characters of a value that a message quotes. */
export const QUOTED_MAX_LENGTH = 80;

/** Quotes a text as JSON, truncated to `QUOTED_MAX_LENGTH` characters. */
export function quote(text: string): string {
  const short = text.length > QUOTED_MAX_LENGTH ? `${text.slice(0, QUOTED_MAX_LENGTH)}…` : text;
  return JSON.stringify(short);
}

/** A word that needs no quotes. */
const PLAIN_WORD = /^(?:--?[\w@%+=:,./-]+|[\w@%+:,./-]+)$/;

/** Quotes a string so that the shell reads it as one word. */
export function quoteWord(text: string): string {
  return PLAIN_WORD.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
