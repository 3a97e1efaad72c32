/**
 * Glob patterns for the paths in a folder. Matching takes at most quadratic time.
 * - `*` matches any characters in a name, and `?` matches one.
 * - `[a-z]` and `[!a-z]` match one character that is in a set, or not in it.
 * - A backslash escapes the next character.
 * - The name `**` matches any number of folders.
 * @module
 */
import { literalPath } from "./paths.ts";

const TOKENS = /\\.|\[[!^]?\]?[^\]]*\]|./gsu;

/** Syntax from other tools that is not supported here, with advice. `\0` stands for an escaped character. */
const FOREIGN_SYNTAX: readonly (readonly [RegExp, string])[] = [
  [/[{}|]/, "has alternatives, which are not expanded: give each as a pattern of its own"],
  [/,/, "has a comma: write a list of patterns, or \\, for a comma in a name"],
  [/^!/, "is a negation, which is not supported: list only the paths to exclude"],
  [/^\^|\$$/, "looks like a regular expression: expected wildcards, such as *.log"],
  [/^~[\w.-]*(?:\/|$)|\$[\w(]/, "has a ~ or a variable, which is not expanded: write it out"],
  [/(?:^|\/)\.\.(?:\/|$)/, 'has "..": expected a path inside the folder, such as /uploads'],
  [/[^/]\*\*|\*\*[^/]/, "has ** inside a name: write it between slashes, as in media/**/*.jpg"],
  [/\\/, "has a backslash before no special character: write / between names"],
  [/^\s|\s$|\n/, "has a line break, or a space at one end: remove it, or write ? for it"],
];

/** Whether a name matches a pattern without a slash. */
export function matchesName(pattern: string, name: string): boolean {
  return matchesAll(pattern.match(TOKENS) ?? [], [...name], "*", matchesCharacter);
}

/** Whether a text has a wildcard. */
export function hasWildcard(text: string): boolean {
  return (text.match(TOKENS) ?? []).some((token) => /^(?:[*?]|\[.+)$/su.test(token));
}

/** Splits an absolute pattern into the folder before its first wildcard, and the names from there on. */
export function splitAtWildcard(pattern: string): { folder: string; names: string[] } {
  const names = pattern.split("/").filter(Boolean);
  const first = Math.max(0, names.findIndex(hasWildcard));
  return { folder: literalPath(`/${names.slice(0, first).join("/")}`), names: names.slice(first) };
}

/**
 * Returns a predicate that tests whether a relative path is excluded. As in `.gitignore`, a pattern with a
 * slash at its start or in its middle is anchored at the top of the folder. Any other pattern matches a name
 * at any depth. The caller must not descend into an excluded folder.
 */
export function compileExclusions(patterns: readonly string[]): (path: string) => boolean {
  if (patterns.length === 0) return () => false;
  const compiled = patterns.map((pattern) =>
    isAnchored(pattern) ? splitNames(pattern) : ["**", ...splitNames(pattern)]
  );
  return (path) => compiled.some((names) => matchesAll(names, path.split("/"), "**", matchesName));
}

/**
 * Returns a warning if a nested path is excluded only by a plain name such as `log`, which the user may have
 * meant for the top level. Names such as `.git` or `node_modules` are assumed to be meant for any depth.
 */
export function warnOfDeepMatch(patterns: readonly string[], path: string): string | undefined {
  const name = path.slice(path.lastIndexOf("/") + 1);
  if (name === path || /^[._]|^node_modules$/.test(name)) return undefined;
  const others = patterns.filter((pattern) => pattern !== name && pattern !== `${name}/`);
  return compileExclusions(others)(path)
    ? undefined
    : `exclude ${JSON.stringify(name)} leaves out ` +
      `${
        JSON.stringify(path)
      }; write /${name} for the top of the folder, or **/${name} for any depth`;
}

/** Splits a string at commas, except those that are escaped or inside brackets or braces. */
export function splitPatterns(text: string): string[] {
  return (text.match(/(?:\\.|\[[^\][]*\]|\{[^{}]*\}|[^,])+/gsu) ?? [])
    .map((pattern) => pattern.trim()).filter((pattern) => pattern !== "");
}

/**
 * Explains why an exclusion would not match what the user probably meant. The message begins with the
 * pattern. Returns undefined if all patterns are fine. `folders` are the absolute paths of the folder, such
 * as its source and destination.
 */
export function findExclusionProblem(
  patterns: readonly string[],
  folders: readonly string[] = [],
): string | undefined {
  for (const pattern of patterns) {
    const problem = findSyntaxProblem(pattern) ??
      folders.map((folder) => findFolderPrefix(pattern, splitNames(folder))).find(Boolean);
    if (problem !== undefined) return `${JSON.stringify(pattern)} ${problem}`;
  }
  return undefined;
}

function findSyntaxProblem(pattern: string): string | undefined {
  if (/\[:[a-z]+:\]/.test(pattern)) return "has a named class: write a range, such as [0-9]";
  const bare = pattern.replace(TOKENS, (token) => /^(?:\\[^\w/]|\[.)/su.test(token) ? "\0" : token);
  const foreign = FOREIGN_SYNTAX.find(([syntax]) => syntax.test(bare));
  if (foreign !== undefined) return foreign[1];
  const matchesEveryName = ["", "*"].includes(splitNames(bare).filter((n) => n !== "**").join("/"));
  return matchesEveryName ? "excludes everything: list only the paths to exclude" : undefined;
}

/**
 * Detects a pattern that begins with the path of the folder, or with the last components of that path. This
 * is ambiguous, since the folder may contain a path of the same name. The prefix `/./` says that the inner
 * path is meant.
 */
function findFolderPrefix(pattern: string, folder: readonly string[]): string | undefined {
  if (!isAnchored(pattern) || pattern.startsWith("/./")) return undefined;
  const names = splitNames(pattern);
  for (let count = names.length; count > 0; count--) {
    const start = names.slice(0, count);
    const rest = names.slice(count);
    const isWhole = matchesAll(start, folder, "**", matchesName);
    const isPrefix = start.some(hasWildcard)
      ? isWhole && rest.length > 0 && pattern.startsWith("/") && !hasWildcard(start[0]!)
      : isWhole || (rest.length > 0 && matchesAll(["**", ...start], folder, "**", matchesName));
    if (!isPrefix) continue;
    const inner = [...start.at(-1) === "**" ? ["**"] : [], ...rest].join("/") || "NAME";
    return `begins with the folder itself, but a pattern starts inside it: write /${inner}, ` +
      `or /./${names.join("/")} if the folder contains that path`;
  }
  return undefined;
}

function isAnchored(pattern: string): boolean {
  return /\/[^/]/.test(pattern);
}

function splitNames(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

function matchesCharacter(token: string, character: string): boolean {
  if (token === "?") return true;
  if (token.length > 1 && token[0] === "\\") return token.slice(1) === character;
  if (token.length === 1 || token[0] !== "[") return token === character;
  const isNegated = /^\[[!^]./su.test(token) && token.length > 3;
  const ranges = token.slice(isNegated ? 2 : 1, -1).matchAll(/(.)(?:-(.))?/gsu);
  return isNegated !== ranges.some(([, from, to = from]) => from! <= character && character <= to!);
}

/** Matches items against tokens. The token `star` matches any number of items. */
function matchesAll(
  tokens: readonly string[],
  items: readonly string[],
  star: string,
  matches: (token: string, item: string) => boolean,
): boolean {
  let token = 0;
  let item = 0;
  let starAt = -1;
  let starItem = 0;
  while (item < items.length) {
    if (tokens[token] === star) [starAt, starItem] = [token++, item];
    else if (token < tokens.length && matches(tokens[token]!, items[item]!)) {
      [token, item] = [token + 1, item + 1];
    } else if (starAt === -1) return false;
    else [token, item] = [starAt + 1, ++starItem];
  }
  return tokens.slice(token).every((each) => each === star);
}
