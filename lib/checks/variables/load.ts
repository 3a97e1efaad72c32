/**
 * Loads the variables of check files: those of files, and those of the command line.
 * @module
 */
import { CheckFileError } from "../../errors.ts";
import { shownPath } from "../../paths.ts";
import { formatOfPath, formatOfText, parseSource } from "../files/formats.ts";
import { mistakesIn } from "../files/mistakes.ts";
import type { FileAccess } from "../files/paths.ts";
import { asWritten, SourceText, type Written } from "../files/source.ts";
import { NO_VARIABLES, type Variables } from "./names.ts";

/** Where variables come from. */
export interface VariableSources {
  /** Files in JSON, YAML or TOML; `-` is stdin. */
  readonly variableFiles?: readonly string[];
  /** Those of the command line, which replace those of files. */
  readonly variables?: Variables;
}

/**
 * Loads all variables; a later file replaces those of an earlier one. Rejects with `CheckFileError` that
 * names the file, and with `UsageError` for a file that cannot be read.
 */
export async function loadVariables(
  { variableFiles = [], variables = {} }: VariableSources,
  access: Pick<FileAccess, "read">,
): Promise<Written<Variables>> {
  const found: Written<Variables>[] = [];
  for (const path of variableFiles) {
    const content = await access.read(path);
    try {
      found.push(await parseVariables(content, path));
    } catch (error) {
      if (!(error instanceof CheckFileError)) throw error;
      const file = shownPath(path);
      const problems = error.problems.map((problem) => ({ file, ...problem }));
      throw new CheckFileError("the variables have errors", { problems });
    }
  }
  found.push({ value: variables, written: variables });
  const merged = (form: "value" | "written") =>
    Object.fromEntries(found.flatMap((each) => Object.entries(each[form])));
  return { value: merged("value"), written: merged("written") };
}

async function parseVariables(content: Uint8Array, path: string): Promise<Written<Variables>> {
  const source = SourceText.decode(content);
  if (source.text.trim() === "") return NO_VARIABLES;
  const root = await parseSource(source, formatOfPath(path) ?? formatOfText(source.text));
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
