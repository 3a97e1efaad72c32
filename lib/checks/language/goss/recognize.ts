/**
 * Distinguishes Goss files from check files, even before their templates are rendered. A template is no valid
 * YAML yet, so this reads only the keys of the two outer levels, line by line:
 *
 *     service:              service:
 *       nginx:                type: service
 *         running: true       name: nginx
 *
 * The left file has the Goss section `service`. The right one has a check with that name, as its `type` shows.
 * @module
 */

/** The keys of a Goss file. */
export const SECTIONS: readonly string[] = [
  "file",
  "gossfile",
  "package",
  "addr",
  "port",
  "service",
  "user",
  "group",
  "command",
  "dns",
  "process",
  "kernel-param",
  "mount",
  "interface",
  "http",
  "matching",
];

/** The first key of a JSON file if its value contains objects, as in `{"file": {"/etc/hosts": {`. */
const JSON_SECTION = /^\s*\{\s*"([a-z-]+)"\s*:\s*\{\s*(?:\}|"(?:[^"\\]|\\.)*"\s*:\s*\{)/;
/** A line of YAML with a key, such as `  "port": 80`. The groups are the indentation, the key and the value. */
const YAML_KEY = /^( *)["']?([^\s#].*?)["']?:(?:\s+([^\s#].*)?|$)/;
/** The field `type` of a check on one line of YAML, as in `{ path: /etc, type: file_exists }`. */
const INLINE_TYPE = /[{,]\s*["']?type["']?\s*:\s*[^\s{]/;
/** The field `type` of a check in TOML: `type = "service"`. */
const TOML_TYPE = /^type[ \t]*=[ \t]*["']/m;

/** A key of YAML at the top level, or one level below. */
interface OuterKey {
  readonly isTop: boolean;
  readonly key: string;
  /** The rest of its line; undefined if the value begins on the next line. */
  readonly value: string | undefined;
}

/**
 * Whether a YAML or JSON text is a Goss file: it must have a Goss section, and no check. A check may have the
 * same name as a section. Other keys are allowed, because Goss ignores them.
 */
export function isGossFile(written: string): boolean {
  const text = withoutComments(written);
  if (/^\s*\{\s*"/.test(text)) return isGossJson(text);
  const keys = listOuterKeys(text);
  return keys.some(isSection) && !keys.some(isOfCheckFile) && !TOML_TYPE.test(text);
}

function listOuterKeys(text: string): OuterKey[] {
  const keys: OuterKey[] = [];
  let topIndent: number | undefined;
  /** The indentation of the first key below the latest top-level key. */
  let innerIndent: number | undefined;
  for (const line of text.split(/[\r\n]/)) {
    // Most lines are deeper, and need no match.
    if (innerIndent !== undefined && line.search(/[^ ]/) > innerIndent) continue;
    const [, indent, key = "", value] = YAML_KEY.exec(line) ?? [];
    if (indent === undefined) continue;
    topIndent ??= indent.length;
    const isTop = indent.length <= topIndent;
    innerIndent = isTop ? undefined : innerIndent ?? indent.length;
    if (isTop || indent.length === innerIndent) keys.push({ isTop, key, value });
  }
  return keys;
}

/** The value of a section is a map, which may have an anchor or be an alias. */
function isSection({ isTop, key, value }: OuterKey): boolean {
  return isTop && SECTIONS.includes(key) && (value === undefined || /^[{&*]/.test(value));
}

/** Whether a key is an `include`, a check on one line, or the `type` of a check. */
function isOfCheckFile({ isTop, key, value }: OuterKey): boolean {
  if (isTop) return key === "include" || INLINE_TYPE.test(withoutInnerMaps(value ?? ""));
  // A Goss resource with this name would have a map of attributes, not a scalar.
  return key === "type" && value !== undefined && !value.startsWith("{");
}

/** Reduces each nested map to its opening brace: `{ a: { type: b }, c: d }` gives `{ a: {}, c: d }`. */
function withoutInnerMaps(line: string): string {
  let depth = 0;
  return line.replaceAll(/[{}]|[^{}]+/g, (part) => {
    if (part === "{") depth++;
    if (part === "}") depth--;
    return depth <= 1 || part === "{" ? part : "";
  });
}

function isGossJson(text: string): boolean {
  try {
    const file: Record<string, { readonly type?: unknown } | null> = JSON.parse(text);
    return Object.keys(file).some((key) => SECTIONS.includes(key)) && !("include" in file) &&
      Object.values(file).every((each) => typeof each?.type !== "string");
  } catch {
    // The text is not plain JSON: it is a template, or has comments.
    return SECTIONS.includes(JSON_SECTION.exec(text)?.[1] ?? "");
  }
}

/** Removes template comments, whose lines may look like keys. */
function withoutComments(text: string): string {
  return text.replaceAll(/\{\{(?:- )?\/\*[^]*?(?:\*\/|$)/g, "");
}
