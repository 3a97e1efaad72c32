/**
 * Splits a command line that is being typed into words, and quotes text for its end. Nothing in the
 * line is expanded.
 * @module
 */

/** The quote that is open at the end of a line; empty if none is. */
export type OpenQuote = "" | "'" | '"';

/** A command line up to the cursor. */
export interface PartialLine {
  /** Its words without their quotes. The last one is being typed, and may be empty. */
  readonly words: readonly string[];
  readonly quote: OpenQuote;
  /** How many characters of the last word Bash keeps: it replaces only what follows a break. */
  readonly keptLength: number;
}

/** Splits a line. `breaks` is Bash's `COMP_WORDBREAKS`. */
export function splitLine(line: string, breaks = ""): PartialLine {
  const words: string[] = [];
  let word: string | undefined;
  let quote: OpenQuote = "";
  let afterBreak = 0;
  let afterQuote = 0;
  for (let at = 0; at < line.length; at++) {
    const character = line.charAt(at);
    const next = line.charAt(at + 1);
    if (quote === "" && /\s/.test(character)) {
      if (word !== undefined) words.push(word);
      word = undefined;
      afterBreak = 0;
      continue;
    }
    word ??= "";
    if (character === "\\" && (quote === "" || (quote === '"' && /["$`\\]/.test(next)))) {
      word += next;
      at++;
    } else if (character === quote) quote = "";
    else if (quote === "" && (character === "'" || character === '"')) {
      quote = character;
      afterQuote = word.length;
    } else {
      word += character;
      // Readline counts an @ as a part of the text that follows it.
      if (quote === "" && breaks.includes(character)) {
        afterBreak = word.length - (character === "@" ? 1 : 0);
      }
    }
  }
  return { words: [...words, word ?? ""], quote, keptLength: quote ? afterQuote : afterBreak };
}

/** Quotes a text so that Bash reads it literally after an open `quote`. */
export function quoteForBash(text: string, quote: OpenQuote): string {
  if (quote === "'") return text.replaceAll("'", "'\\''");
  if (quote === '"') return text.replace(/["$`\\]/g, "\\$&").replaceAll("!", '"\\!"');
  return text.replace(/[^\w%+,./:=\x80-\uffff-]/g, "\\$&");
}
