/**
 * Distinguishes Goss files from check files, even before their templates are rendered.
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

/** Matches the first key of a JSON file if its value contains objects, as a Goss section does. */
const JSON_SECTION = /^\s*\{\s*"([a-z-]+)"\s*:\s*\{\s*(?:\}|"(?:[^"\\]|\\.)*"\s*:\s*\{)/;
/** A line of YAML with a key: its indentation, the key, and what follows on the line. */
const YAML_KEY = /^( *)["']?([^\s#].*?)["']?:(?:\s+([^\s#].*)?|$)/;
/** The field `type` of a check on one line of YAML, or in TOML. */
const TYPE = /[{,]\s*["']?type["']?\s*:\s*[^\s{]|^type\s*=\s*["']/;

/**
 * Whether a YAML or JSON text is a Goss file: it must have a Goss section, and no check. A check may have the
 * same name as a section. Other keys are allowed, because Goss ignores them.
 */
export function isGossFile(written: string): boolean {
  const text = withoutComments(written);
  if (/^\s*\{\s*"/.test(text)) return isGossJson(text);
  let hasSection = false;
  let outermost: number | undefined;
  /** The indentation of the keys one level below the most recent top-level key. */
  let inner: number | undefined;
  for (const line of text.split("\n")) {
    if (line.startsWith("type") && TYPE.test(line)) return false;
    // Only the two outer levels count.
    if (inner !== undefined && line.search(/[^ ]/) > inner) continue;
    const [, indent, key = "", value] = YAML_KEY.exec(line) ?? [];
    if (indent === undefined) continue;
    outermost ??= indent.length;
    if (indent.length <= outermost) {
      if (key === "include" || TYPE.test(withoutInnerMaps(value ?? ""))) return false;
      hasSection ||= SECTIONS.includes(key) && /^[{&*]/.test(value ?? "{");
      inner = undefined;
    } else {
      inner ??= indent.length;
      // A Goss resource with this name would have a map of attributes, not a scalar.
      const isScalar = value !== undefined && !value.startsWith("{");
      if (indent.length === inner && key === "type" && isScalar) return false;
    }
  }
  return hasSection;
}

/** Reduces each map that is nested in a one-line map to its opening brace. */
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
