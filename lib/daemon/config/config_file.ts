/**
 * Reads a configuration file in YAML, TOML or JSON: its keys are the names of flags.
 * @module
 */
import { dirname, isAbsolute, join } from "@std/path";
import { formatOfPath, formatOfText, parseSource } from "../../base/data_formats/formats.ts";
import { mistakesIn } from "../../checks/language/files/mistakes.ts";
import { type SourceNode, SourceText, valueOf } from "../../base/data_formats/source.ts";
import { CheckFileError, UsageError } from "../../base/errors.ts";
import { FileLine, LineError } from "../../base/flag_errors.ts";
import { nearWord } from "../../base/near_word.ts";
import { contentLines } from "../../base/text_encoding.ts";
import type { Flag, FlagTable } from "../../base/flags/flag_table.ts";
import {
  type Given,
  takesList,
  warnOfBlank,
  type WarnOfSetting,
} from "../../base/flags/sources.ts";

/** Editors find the JSON Schema by this key. */
const SCHEMA_KEY = "$schema";
/** The error for an unknown key lists all valid keys if there are at most this many. */
const LISTED_KEYS_MAX = 8;
const LOST = 'loses a value to a repeated key, a "!" or a "#": begin each item with "-", and put ' +
  "strings in quotes";

/**
 * Parses a configuration file. Relative paths are resolved from the file's directory. Rejects with a
 * `UsageError` that names the file and the line.
 */
export async function parseConfigFile(
  path: string,
  text: string,
  table: FlagTable,
  warn: WarnOfSetting,
): Promise<Given[]> {
  if (contentLines(text).length === 0) return [];
  const source = new SourceText(text);
  const root = await parseDocument(path, source);
  if (root.type === "null") return [];
  if (root.type !== "object") {
    const place = new FileLine(path, source.line(root.offset));
    throw new LineError(place, 'expected settings by name, such as "peers: [web-1]"');
  }
  return settingsIn(root, { path, source, table, warn })
    .map(({ place: _, ...given }) => given);
}

/** A file, and the settings that it may have. */
export interface SettingsFile {
  readonly path: string;
  readonly source: SourceText;
  readonly table: FlagTable;
  readonly warn: WarnOfSetting;
  /**
   * Set if the settings are flags of `gcheck`. A blank value is then an error, and list items may have
   * commas.
   */
  readonly areFlags?: true;
}

/** A setting in a file. */
export interface PlacedSetting extends Given {
  readonly place: FileLine;
}

/** The settings in an object of a file. Raises `LineError`. */
export function settingsIn(object: SourceNode, file: SettingsFile): PlacedSetting[] {
  const { path, source, table, warn, areFlags } = file;
  const place = ({ offset }: SourceNode) => new FileLine(path, source.line(offset));
  const found = new Map<string, PlacedSetting>();
  for (const { children: [key, value] = [] } of object.children ?? []) {
    const name = String(key?.value);
    if (key === undefined || name === SCHEMA_KEY) continue;
    const flag = Object.hasOwn(table, name) ? table[name] : undefined;
    if (flag === undefined) throw new LineError(place(key), unknownSetting(name, file));
    const at = place(key).of(name);
    if (flag.only !== undefined) throw new LineError(at, `give it as the flag -${name}`);
    if (found.has(name)) throw new LineError(at, "it is set twice; remove one");
    if (value === undefined || value.type === "null") {
      if (areFlags) {
        throw new LineError(place(key), `${name} has no value: give it one, or remove it`);
      }
      warnOfBlank(String(at), flag, warn);
      continue;
    }
    const [mistake] = mistakesIn(value);
    // The parser's message quotes the value, so it must not be shown for a secret.
    const isSecret = "value" in flag && flag.value.isSecret;
    if (mistake && areFlags && !mistake.isWarning) {
      throw new LineError(place(key), `${name} ${mistake.message}`);
    }
    if (mistake) {
      warn(`${path}:${source.line(mistake.offset)}: ${name} ${isSecret ? LOST : mistake.message}`);
    }
    const items = isJson(flag) && areFlags && value.children
      ? [flowText(value)]
      : textsOf(value, flag, at);
    const withComma = value.children && !areFlags && !isJson(flag) &&
      items.find((text) => text.includes(","));
    if (withComma) {
      throw new LineError(at, `${JSON.stringify(withComma)} has a comma; expected one entry`);
    }
    const texts = items.map((text) => withFolder(text, flag, dirname(path)));
    found.set(name, {
      name,
      texts: texts.length === 0 ? [""] : texts,
      source: String(at),
      place: at,
    });
  }
  return [...found.values()];
}

/** Parses a file by its extension or its content. Rejects as `parseConfigFile` does. */
export async function parseDocument(path: string, source: SourceText): Promise<SourceNode> {
  try {
    return await parseSource(source, formatOfPath(path) ?? formatOfText(source.text));
  } catch (cause) {
    if (!(cause instanceof CheckFileError)) throw cause;
    const { line, message } = cause.problems[0]!;
    throw line === undefined
      ? new UsageError(`${path}: ${message}`, { cause })
      : new LineError(new FileLine(path, line), message, { cause });
  }
}

function unknownSetting(name: string, { table, areFlags }: SettingsFile): string {
  const typed = name.toLowerCase().replaceAll("_", "-");
  const names = Object.keys(table);
  const nearest = names.find((each) => table[each]!.knownAs?.includes(typed)) ??
    nearWord(typed, names);
  const all = Object.keys(table).length > LISTED_KEYS_MAX && !areFlags
    ? "gossipcheckd -help shows all"
    : `expected ${Object.keys(table).join(", ")}`;
  const owner = names.find((each) => table[each]!.itemKeys?.includes(name));
  const other = owner === undefined ? all : `it belongs in an item of ${owner}, so move it there`;
  const hint = nearest === undefined ? other : `did you mean ${nearest}?`;
  return `unknown setting ${JSON.stringify(name)}: ${hint}`;
}

/** Converts a value to flag strings: one for each item of a list, and `key=value` for each entry of a map. */
function textsOf(node: SourceNode, flag: Flag, at: FileLine): string[] {
  const kind = "value" in flag ? flag.value : undefined;
  if (node.type !== "array" && node.type !== "object") return [scalarText(node, at)];
  if (isJson(flag)) return [JSON.stringify(valueOf(node))];
  if (node.type === "object" ? kind?.inFile !== "map" : !takesList(flag)) {
    const expected = takesList(flag) ? "a list" : "one value";
    throw new LineError(
      at,
      `found a ${node.type === "array" ? "list" : "map"}; expected ${expected}`,
    );
  }
  return (node.children ?? []).map((item) => {
    const parts = item.type === "property" ? item.children ?? [] : [item];
    return parts.map((part) => scalarText(part, at)).join("=");
  });
}

/** A value in the flow style of YAML, with each number as it was written: JSON would make 3.1 of 3.10. */
function flowText({ type, value = null, written, children = [] }: SourceNode): string {
  const parts = children.map(flowText);
  if (type === "property") return parts.join(": ");
  if (type === "object") return `{${parts.join(", ")}}`;
  return type === "array" ? `[${parts.join(", ")}]` : written ?? JSON.stringify(value);
}

function isJson(flag: Flag): boolean {
  return "value" in flag && flag.value.inFile === "json";
}

/** A string, number or boolean, exactly as it was written in the file. */
function scalarText(node: SourceNode, at: FileLine): string {
  if (node.children !== undefined) {
    throw new LineError(at, "expected a string, not a list or map");
  }
  if (node.lost?.startsWith("!")) {
    throw new LineError(at, 'YAML drops the "!"; quote the value');
  }
  return node.written ?? String(node.value ?? "");
}

function withFolder(text: string, flag: Flag, folder: string): string {
  const isPath = "value" in flag && flag.value.inFile === "path" && !["", "none"].includes(text);
  // A path that begins with ~ or $ is left as it is, so that the setting's parser rejects it as unexpanded.
  return isPath && !isAbsolute(text) && !/^[~$]/.test(text) ? join(folder, text) : text;
}
