/**
 * Patterns for the paths in a folder. In a name, `*` stands for any characters, `?` for one, `[a-z]`
 * and `[!a-z]` for one of a set, and a backslash makes the next character an ordinary one. The name `**`
 * stands for any number of folders. No pattern takes more than quadratic time.
 * @module
 */

const TOKENS = /\\.|\[[!^]?\]?[^\]]*\]|./gsu;

/** Whether a name matches a pattern without a slash. */
export function matchesName(pattern: string, name: string): boolean {
  return matchesAll(pattern.match(TOKENS) ?? [], [...name], "*", matchesCharacter);
}

/** Whether a text has a wildcard. */
export function hasWildcard(text: string): boolean {
  return (text.match(TOKENS) ?? []).some((token) => /^(?:[*?]|\[.+)$/su.test(token));
}

/**
 * Returns the test whether a path from the top of a folder is excluded. As in `.gitignore`, a pattern
 * with a slash at its start or in its middle begins at the top, and any other one matches a name at any
 * depth. The caller does not look into an excluded folder.
 */
export function compileExclusions(patterns: readonly string[]): (path: string) => boolean {
  const compiled = patterns.map((pattern) => {
    const names = pattern.split("/").filter((name) => name !== "" && name !== ".");
    return /\/[^/]/.test(pattern) ? names : ["**", ...names];
  });
  return (path) => compiled.some((names) => matchesAll(names, path.split("/"), "**", matchesName));
}

function matchesCharacter(token: string, character: string): boolean {
  if (token === "?") return true;
  if (token.length > 1 && token[0] === "\\") return token.slice(1) === character;
  if (token.length === 1 || token[0] !== "[") return token === character;
  const isNegated = /^\[[!^]./su.test(token) && token.length > 3;
  const ranges = token.slice(isNegated ? 2 : 1, -1).matchAll(/(.)(?:-(.))?/gsu);
  return isNegated !== ranges.some(([, from, to = from]) => from! <= character && character <= to!);
}

/** Matches items against tokens, of which `star` takes any number of items. */
function matchesAll(
  tokens: readonly string[],
  items: readonly string[],
  star: string,
  matches: (token: string, item: string) => boolean,
): boolean {
  let [token, item, starAt, starItem] = [0, 0, -1, 0];
  while (item < items.length) {
    if (tokens[token] === star) [starAt, starItem] = [token++, item];
    else if (token < tokens.length && matches(tokens[token]!, items[item]!)) {
      [token, item] = [token + 1, item + 1];
    } else if (starAt === -1) return false;
    else [token, item] = [starAt + 1, ++starItem];
  }
  return tokens.slice(token).every((each) => each === star);
}
