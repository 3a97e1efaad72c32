/**
 * Writes checks to files: either a new YAML file, or one more check at the end of an existing file in any
 * format. Appending leaves the rest of the file unchanged.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { wideEncodingOf } from "../../base/text_encoding.ts";
import type { FieldValues } from "../../checks/check_type.ts";
import { readCheckSources } from "../parse.ts";
import type { Language } from "../../model/format_names.ts";
import { parseSource } from "../../data_formats/formats.ts";
import { SourceText } from "../../data_formats/source.ts";

/** A check in the form in which it is written in a file. */
export interface WrittenCheck {
  readonly name: string;
  /** All fields, `type` first. */
  readonly fields: FieldValues;
}

/** Appends a check to the text of a file, which must not have a check of that name. */
type Extend = (text: string, check: WrittenCheck) => string | Promise<string>;

const EXTENDERS: Readonly<Record<Language, Extend>> = {
  json: extendJson,
  jsonc: extendJson,
  yaml: async (text, check) => withLineEnd(text) + await yamlOf([check]),
  toml: (text, { name, fields }) => {
    // TOML writes strings, numbers, booleans and lists of them in the same way as JSON.
    const lines = Object.entries(fields).map(([field, value]) =>
      `${field} = ${JSON.stringify(value)}\n`
    );
    const gap = isBlank(text) ? "" : "\n";
    return `${withLineEnd(text)}${gap}[${JSON.stringify(name)}]\n${lines.join("")}`;
  },
};

/** The text of a check file in YAML with these checks. */
export async function yamlOf(checks: readonly WrittenCheck[]): Promise<string> {
  const { writeYaml } = await import("../../data_formats/yaml.ts");
  return writeYaml(new Map(checks.map(({ name, fields }) => [name, fields])));
}

/**
 * Decodes a file to which checks will be appended, preserving its line endings. Raises `CheckFileError` if
 * the file is not UTF-8, or is too long.
 */
export function textToExtend(content: Uint8Array): string {
  const source = SourceText.decode(content);
  const encoding = wideEncodingOf(content);
  if (encoding === undefined) return new TextDecoder().decode(content);
  throw source.refusal(`is ${encoding}; save it as UTF-8 to add checks to it`);
}

/**
 * Appends a check to the text of a file. Rejects with `CheckFileError` if the text or the check is invalid.
 * Rejects with `UsageError` if the name is already used, or if the layout of the file does not allow
 * appending.
 */
export async function extendedText(
  text: string,
  { check, format }: { readonly check: WrittenCheck; readonly format: Language },
): Promise<string> {
  const { name } = check;
  const alone = new SourceText(await EXTENDERS[format]("", check));
  readCheckSources([{ root: await parseSource(alone, format), positions: alone }]);
  const before = isBlank(text) ? [] : await namesIn(text, format);
  if (before.includes(name)) {
    throw new UsageError(`it has a check named ${quote(name)} already: remove or rename that one`);
  }
  const added = await EXTENDERS[format](text, check);
  const hasOnlyCrlf = text.includes("\r\n") && !/(?<!\r)\n/.test(text);
  const extended = hasOnlyCrlf ? added.replace(/(?<!\r)\n/g, "\r\n") : added;
  const names = await namesIn(extended, format).catch(() => []);
  if (JSON.stringify(names) === JSON.stringify([...before, name])) return extended;
  throw new UsageError(
    "a check cannot be appended to it: rewrite it with each check on lines of its own",
  );
}

async function namesIn(text: string, format: Language): Promise<readonly unknown[]> {
  const { children = [] } = await parseSource(new SourceText(text), format);
  return children.map(({ children: [key] = [] }) => key?.value);
}

/** Whether a text has nothing but comments. */
function isBlank(text: string): boolean {
  return text.split("\n").every((line) => /^\s*(#|\/\/|$)/.test(line));
}

function withLineEnd(text: string): string {
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

async function extendJson(text: string, { name, fields }: WrittenCheck): Promise<string> {
  const value = JSON.stringify(fields, null, 2).replaceAll("\n", "\n  ");
  const property = `\n  ${JSON.stringify(name)}: ${value}`;
  if (isBlank(text)) return `${withLineEnd(text)}{${property}\n}\n`;
  const { modify } = await import("../../std/jsonc.ts");
  // `modify` is only used to find the position. If it did the insertion, it would reformat the previous
  // check.
  const [edit] = modify(text, [name], null, {});
  if (edit === undefined) return text;
  const { offset, content } = edit;
  const added = content.startsWith(",") ? `,${property}` : `${property}\n`;
  return text.slice(0, offset) + added + text.slice(offset);
}
