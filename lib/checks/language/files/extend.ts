/**
 * Writes checks to files: either a new YAML file, or one more check at the end of an existing file in any
 * format. Appending leaves the rest of the file unchanged.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { findMarkedEncoding } from "../../../base/text_encoding.ts";
import type { FieldValue, LongIntegers } from "../../../model/check.ts";
import type { FieldValues } from "../../check_type.ts";
import { readCheckSources } from "../parse.ts";
import type { Language } from "../../../base/data_formats/format_names.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { parseSource } from "../../../base/data_formats/formats.ts";
import { SourceText, valueOf } from "../../../base/data_formats/source.ts";

/** A check in the form in which it is written in a file. */
export interface WrittenCheck {
  readonly name: string;
  /** All fields, `type` first. */
  readonly fields: FieldValues;
  readonly suggestion?: Suggestion;
  /** As in `Check`. Only `yamlOf` uses it. */
  readonly longIntegers?: LongIntegers;
}

/** Further fields and a further check, which are written as comments if the format has comments. */
export interface Suggestion {
  /** A sentence that says what the user should do with them. */
  readonly purpose: string;
  readonly fields: FieldValues;
  readonly check: WrittenCheck;
}

/** Appends a check to the text of a file, which must not have a check of that name. */
type Extend = (text: string, check: WrittenCheck) => string | Promise<string>;

const EXTENDERS: Readonly<Record<Language, Extend>> = {
  json: (text, { name, fields }) => extendJson(text, { name, fields }),
  jsonc: extendJson,
  async yaml(text, check) {
    const extended = withLineEnd(text) + await yamlOf([check]);
    if (check.suggestion === undefined) return extended;
    const { purpose, fields, check: other } = check.suggestion;
    return extended + prefixLines(`${purpose}\n${writeFields(fields, ": ")}`, "  # ") +
      prefixLines(await yamlOf([other]), "# ");
  },
  toml(text, check) {
    const extended = `${withLineEnd(text)}${isBlank(text) ? "" : "\n"}${writeTable(check)}`;
    if (check.suggestion === undefined) return extended;
    const { purpose, fields, check: other } = check.suggestion;
    return extended +
      prefixLines(`${purpose}\n${writeFields(fields, " = ")}${writeTable(other)}`, "# ");
  },
};

function writeTable({ name, fields }: WrittenCheck): string {
  return `[${JSON.stringify(name)}]\n${writeFields(fields, " = ")}`;
}

/** TOML and YAML read strings, numbers, booleans and lists of them as JSON writes them. */
function writeFields(fields: FieldValues, separator: string): string {
  return Object.entries(fields).map(([field, value]) =>
    `${field}${separator}${JSON.stringify(value)}\n`
  ).join("");
}

function prefixLines(text: string, prefix: string): string {
  return text.replace(/^(?=.)/gm, prefix);
}

/** The text of a check file in YAML with these checks. */
export async function yamlOf(checks: readonly WrittenCheck[]): Promise<string> {
  const { writeYaml } = await import("../../../base/data_formats/yaml.ts");
  const entries = checks.map(({ name, fields, longIntegers = {} }) =>
    [name, withBigInts(fields, longIntegers)] as const
  );
  return writeYaml(new Map(entries));
}

/** Turns the long integers that were written without quotes into numbers again. */
function withBigInts(value: FieldValue, longIntegers: LongIntegers): unknown {
  if (typeof value === "string") return longIntegers[value] === "number" ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map((each) => withBigInts(each, longIntegers));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, withBigInts(each, longIntegers)]),
  );
}

/**
 * Decodes a file to which checks will be appended, preserving its line endings. Raises `CheckFileError` if
 * the file is not UTF-8, or is too long.
 */
export function textToExtend(content: Uint8Array): string {
  const source = SourceText.decode(content);
  const encoding = findMarkedEncoding(content) ?? "UTF-8";
  if (encoding === "UTF-8") return new TextDecoder().decode(content);
  throw source.refusal(`is ${encoding}; save it as UTF-8 to add checks to it`);
}

/**
 * Appends checks to the text of a file. Rejects with `CheckFileError` if the text or a check is invalid.
 * Rejects with `UsageError` if the name is already used, or if the layout of the file does not allow
 * appending.
 */
export async function extendedText(
  text: string,
  { checks, format }: { readonly checks: readonly WrittenCheck[]; readonly format: Language },
): Promise<string> {
  const wanted = isBlank(text) ? [] : [...await namesIn(text, format)];
  let added = text;
  for (const check of checks) {
    // `after` names other checks, so it is not valid in a file with this check alone.
    const { name, fields: { after: _, ...fields } } = check;
    const alone = new SourceText(await EXTENDERS[format]("", { name, fields }));
    readCheckSources([{ root: await parseSource(alone, format), positions: alone }]);
    if (wanted.includes(name)) {
      throw new UsageError(
        `it has a check named ${quote(name)} already: remove or rename that one`,
      );
    }
    wanted.push(name);
    added = await EXTENDERS[format](added, check);
  }
  const hasOnlyCrlf = text.includes("\r\n") && !/(?<!\r)\n/.test(text);
  const extended = hasOnlyCrlf ? added.replace(/(?<!\r)\n/g, "\r\n") : added;
  const names = await namesIn(extended, format).catch(() => []);
  if (JSON.stringify(names) === JSON.stringify(wanted)) return extended;
  throw new UsageError(
    "a check cannot be appended to it: rewrite it with each check on lines of its own",
  );
}

/** Lists the objects at the top of a file, as they are written. Rejects with `CheckFileError`. */
export async function listWrittenChecks(text: string, format: Language): Promise<WrittenCheck[]> {
  const top = isBlank(text) ? {} : valueOf(await parseSource(new SourceText(text), format));
  return Object.entries(isObject(top) ? top : {}).flatMap(([name, fields]) =>
    isObject(fields) ? { name, fields } : []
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

/** Comments precede what they add to, so that the commas are right once they are uncommented. */
function writeProperty({ name, fields, suggestion }: WrittenCheck): string {
  const lines = `${JSON.stringify(name)}: ${JSON.stringify(fields, null, 2)}`.split("\n");
  if (suggestion !== undefined) {
    const { purpose, check } = suggestion;
    lines.splice(1, 0, `  // ${JSON.stringify(suggestion.fields).slice(1, -1)},`);
    lines.unshift(
      `// ${purpose}`,
      `// ${JSON.stringify(check.name)}: ${JSON.stringify(check.fields)},`,
    );
  }
  return lines.map((line) => `\n  ${line}`).join("");
}

async function extendJson(text: string, check: WrittenCheck): Promise<string> {
  const { name } = check;
  const property = writeProperty(check);
  if (isBlank(text)) return `${withLineEnd(text)}{${property}\n}\n`;
  const { modify } = await import("../../../base/npm/jsonc.ts");
  // `modify` is only used to find the position. If it did the insertion, it would reformat the previous
  // check.
  const [edit] = modify(text, [name], null, {});
  if (edit === undefined) return text;
  const { offset, content } = edit;
  const added = content.startsWith(",") ? `,${property}` : `${property}\n`;
  return text.slice(0, offset) + added + text.slice(offset);
}
