/**
 * Loads the variables of check files: those of files, and those of the command line.
 * @module
 */
import { CheckFileError } from "../../errors.ts";
import { shownPath } from "../../paths.ts";
import type { Language } from "../files/format_names.ts";
import { formatOfPath, formatOfText, parseSource } from "../files/formats.ts";
import { mistakesIn } from "../files/mistakes.ts";
import type { FileAccess } from "../files/paths.ts";
import { asWritten, SourceText, type Written } from "../files/source.ts";
import { NO_VARIABLES, type Variables } from "./names.ts";

/** Where variables come from. */
export interface VariableSources {
  /** Files in JSON, YAML or TOML; `-` is stdin. */
  readonly variableFiles?: readonly string[];
  /** Objects in JSON or YAML, whose variables replace those of files. */
  readonly inlineVariables?: readonly string[];
  /** Those of `-var`, which replace all others. */
  readonly variables?: Variables;
}

/**
 * Loads all variables; a later file replaces those of an earlier one. Rejects with `CheckFileError` that
 * names the file, and with `UsageError` for a file that cannot be read.
 */
export async function loadVariables(
  { variableFiles = [], inlineVariables = [], variables = {} }: VariableSources,
  access: Pick<FileAccess, "read">,
): Promise<Written<Variables>> {
  const found: Written<Variables>[] = [];
  for (const path of variableFiles) {
    const content = await access.read(path);
    found.push(
      await variablesIn(shownPath(path), () => SourceText.decode(content), formatOfPath(path)),
    );
  }
  for (const text of inlineVariables) {
    // JSON is YAML too, and scripts for Goss rely on what only YAML allows.
    found.push(await variablesIn("-vars-inline", () => new SourceText(text), "yaml"));
  }
  found.push({ value: variables, written: variables });
  const merged = (form: "value" | "written") =>
    Object.fromEntries(found.flatMap((each) => Object.entries(each[form])));
  return { value: merged("value"), written: merged("written") };
}

/** Parses variables, and names `file` in each error. */
async function variablesIn(
  file: string,
  decode: () => SourceText,
  format: Language | undefined,
): Promise<Written<Variables>> {
  try {
    return await parseVariables(decode(), format);
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const problems = error.problems.map((problem) => ({ file, ...problem }));
    throw new CheckFileError("the variables have errors", { problems });
  }
}

async function parseVariables(
  source: SourceText,
  format: Language | undefined,
): Promise<Written<Variables>> {
  if (source.text.trim() === "") return NO_VARIABLES;
  const root = await parseSource(source, format ?? formatOfText(source.text));
  if (root.type === "null") return NO_VARIABLES;
  if (root.type !== "object") {
    throw source.refusal(`is no object; expected variables by name, such as "port: 80"`);
  }
  const names = new Set<unknown>();
  for (const { offset, children: [key] = [] } of root.children ?? []) {
    if (names.has(key?.value)) throw source.refusal(`has ${key?.value} twice; remove one`, offset);
    names.add(key?.value);
  }
  const mistake = mistakesIn(root).find(({ isWarning }) => !isWarning);
  if (mistake !== undefined) throw source.refusal(mistake.message, mistake.offset);
  return asWritten(root) as Written<Variables>;
}
