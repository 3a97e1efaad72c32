/** The functions of Sprig and Goss that change the case of letters and words. @module */
import { define, type FunctionTable } from "../define.ts";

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
 * `HTTPServer` becomes `http_server`. A number belongs to the small letters after it (`http_2xx`),
 * or else to the word before it (`http2_server`).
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
