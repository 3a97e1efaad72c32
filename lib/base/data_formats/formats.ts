/**
 * The formats of check files. The parsers of YAML and TOML are loaded when a file needs one.
 * @module
 */
import type { Language } from "./format_names.ts";
import { parseJson, parseJsonc } from "./json.ts";
import type { SourceNode, SourceText } from "./source.ts";

export interface ParseOptions {
  /** Whether the values may be passwords. If so, error messages must not quote them. */
  readonly isPrivate?: boolean;
  /** Whether it is the file of another program. If so, its name does not decide its format. */
  readonly isData?: boolean;
}

/** Parses a file. Raises `CheckFileError`, or rejects with it. */
type Parse = (source: SourceText, options: ParseOptions) => SourceNode | Promise<SourceNode>;

const PARSERS: Readonly<Record<Language, Parse>> = {
  json: parseJson,
  jsonc: parseJsonc,
  yaml: async (source, options) => (await import("./yaml.ts")).parseYaml(source, options),
  toml: async (source) => (await import("./toml.ts")).parseToml(source),
};

const EXTENSIONS: Readonly<Record<string, Language>> = {
  json: "json",
  jsonc: "jsonc",
  yaml: "yaml",
  yml: "yaml",
  toml: "toml",
};

/** Parses a file in a format. Rejects with `CheckFileError`. */
export async function parseSource(
  source: SourceText,
  format: Language,
  options: ParseOptions = {},
): Promise<SourceNode> {
  return await PARSERS[format](source, options);
}

/** The format that the extension of a path stands for; `undefined` for an unknown extension. */
export function formatOfPath(path: string): Language | undefined {
  const extension = /\.([^./]+)$/.exec(path)?.[1]?.toLowerCase() ?? "";
  return Object.hasOwn(EXTENSIONS, extension) ? EXTENSIONS[extension] : undefined;
}

/**
 * Detects the format of a file without an extension, such as stdin, from its first line that is neither blank
 * nor a comment.
 */
export function formatOfText(text: string): Language {
  const lines = text.split("\n").map((line) => line.trim());
  const first = lines.find((line) => line !== "" && !line.startsWith("#"));
  if (first === undefined) return "json";
  const unquoted = first.replaceAll(/"[^"]*"|'[^']*'/g, "key");
  if (/^\[[\w .-]+\]\s*(#|$)|^[\w.-]+\s*=/.test(unquoted)) return "toml";
  return /^[{[]|^\/[/*]/.test(first) ? "json" : "yaml";
}
