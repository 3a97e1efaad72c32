/**
 * The structure of an INI file: its sections, and the lines that continue a value.
 *
 * Dialects differ. Python's configparser continues a value in lines that are indented further than its key.
 * systemd, Samba and Git ignore indentation, and continue a value after a backslash. A line that makes sense
 * both as a continuation and as a setting is _ambiguous_.
 * @module
 */

/** Matches a section header. An indented line such as `[::1]` or `[1, 2]` continues a value instead. */
export const HEADER: RegExp =
  /^(?:[ \t]+(?!\[[^\]]*(?:,|::)|\[ *[^[a-z_ ]))?\[(.+?)\][ \t]*(?:[#;].*)?$/i;
/** Also matches a header with other text behind it, which configparser and Git accept. */
export const LOOSE_HEADER: RegExp = /^\[[^\]]+\]/;
/** Matches a line that sets nothing. */
export const BLANK_OR_COMMENT: RegExp = /^[ \t]*(?:[#;]|$)/;
const SETTING = /^[ \t]*([\w.-][\w. \t*:-]*)=(?!=)/;
/** A key without a value, as in my.cnf, or a directive such as `!include`. */
const FLAG = /^[ \t]*(?:!|[a-z][\w-]*(?:[ \t]*$|: ))/i;

/** A setting with all lines of its value. */
export interface IniEntry<T> {
  readonly first: T;
  readonly continuations: T[];
  /** The first continuation that may also be a setting of its own. */
  ambiguous?: T;
}

/** The structure of a file whose lines have the type `T`. */
export interface IniLayout<T> {
  /** Maps each line of a setting, and each comment between these lines, to the setting. */
  readonly entries: ReadonlyMap<T, IniEntry<T>>;
  /** Maps each line to the header above it. */
  readonly headers: ReadonlyMap<T, T | undefined>;
}

/** Returns the key of a line of the form `key = value`. */
export function findIniKey(text: string): string | undefined {
  return SETTING.exec(text)?.[1]?.trim();
}

/** Counts the blanks at the start of a line. */
export function measureIndent(text: string): number {
  return text.length - text.trimStart().length;
}

/** Finds the settings and sections of a file. */
export function readIniLayout<T extends { readonly text: string }>(
  lines: readonly T[],
): IniLayout<T> {
  const entries = new Map<T, IniEntry<T>>();
  const headers = new Map<T, T | undefined>();
  const keyIndents = listKeyIndents(lines.map(({ text }) => text));
  let header: T | undefined;
  let open: IniEntry<T> | undefined;
  let gap: T[] = [];
  for (const line of lines) {
    if (HEADER.test(line.text)) [header, open] = [line, undefined];
    headers.set(line, header);
    if (line === header || BLANK_OR_COMMENT.test(line.text)) {
      gap.push(line);
      continue;
    }
    const last = gap.find(({ text }) => !text.trim()) ?? open?.continuations.at(-1) ?? open?.first;
    const role = open && classifyIniLine(line.text, open.first.text, last!.text, keyIndents);
    if (open === undefined || role === "setting") open = { first: line, continuations: [] };
    else {
      open.continuations.push(line);
      if (role === "ambiguous") open.ambiguous ??= line;
      for (const each of gap) entries.set(each, open);
    }
    entries.set(line, open);
    gap = [];
  }
  return { entries, headers };
}

/** Lists the indentations that keys have for certain: the first line of a section continues nothing. */
export function listKeyIndents(texts: readonly string[]): Set<number> {
  return new Set(
    texts.filter((text) => !BLANK_OR_COMMENT.test(text))
      .filter((_, at, all) => at === 0 || HEADER.test(all[at - 1]!)).map(measureIndent),
  );
}

/** Decides whether a line continues the setting whose lines so far range from `first` to `last`. */
export function classifyIniLine(
  text: string,
  first: string,
  last: string,
  keyIndents: ReadonlySet<number>,
): "setting" | "continuation" | "ambiguous" {
  const indent = measureIndent(text);
  const isDeeper = indent > measureIndent(first);
  const hasKey = SETTING.test(text);
  if (last.endsWith("\\")) return hasKey && !isDeeper ? "ambiguous" : "continuation";
  const valueColumn = /^[^=:]*[=:][ \t]*/.exec(first)?.[0].length;
  if (valueColumn === undefined) return "setting";
  if (/^[ \t]*[\]}]/.test(text)) return /[[{]/.test(first) ? "continuation" : "setting";
  if (!isDeeper) return "setting";
  if ((!hasKey && !FLAG.test(text)) || last.endsWith(",")) return "continuation";
  if (keyIndents.has(indent)) return "setting";
  const isListed = valueColumn === first.length || indent >= valueColumn;
  return isListed && !hasKey ? "continuation" : "ambiguous";
}
