/**
 * Loads the variables of check files: those of files, and those of the command line.
 * @module
 */
import { CheckFileError, type Warning } from "../../../base/errors.ts";
import { CHECK_PROBLEMS_MAX } from "../../../base/limits.ts";
import { shownPath } from "../../../base/paths.ts";
import type { Language } from "../../../base/data_formats/format_names.ts";
import { formatOfPath, formatOfText, parseSource } from "../../../base/data_formats/formats.ts";
import { mistakesIn } from "../files/mistakes.ts";
import type { FileAccess } from "../files/paths.ts";
import {
  asWritten,
  type SourceNode,
  SourceText,
  type Written,
} from "../../../base/data_formats/source.ts";
import { mergeVariables } from "../../variables/sections.ts";
import {
  findNamesInValues,
  findSectionMistakes,
  listLoneNames,
  listPlainNames,
  type LoneName,
  warnOfNameInValue,
} from "./near_misses.ts";
import { NO_VARIABLES, type Variables } from "../../variables/names.ts";

/** Where variables come from. */
export interface VariableSources {
  /** Files in JSON, YAML or TOML; `-` is stdin. */
  readonly variableFiles?: readonly string[];
  /** Objects in JSON or YAML, whose variables replace those of files. */
  readonly inlineVariables?: readonly string[];
  /** The variables of `-var`, or of the key `var` of a fleet file, which replace those above. */
  readonly variables?: Variables;
  /** For a schedule: the variables of `-var`, which replace all others. */
  readonly overrides?: Variables;
  /** Called with all variables except the `overrides`, as they are written. */
  readonly onOwnValues?: (values: Variables) => void;
  /** Gets each warning as it is found, also if the files are then refused. */
  readonly warn?: (warning: Warning) => void;
  /** Called with the variables of each file that may be misspelled, for `warnOfLoneNames`. */
  readonly onLoneNames?: (names: readonly LoneName[]) => void;
  /** Called with the syntax tree of each file. */
  readonly onParsed?: (root: SourceNode) => void;
}

/**
 * Loads all variables. A later file overrides an earlier one. Rejects with a `CheckFileError` that names the
 * file, or with `UsageError` if a file cannot be read.
 */
export async function loadVariables(
  sources: VariableSources,
  access: Pick<FileAccess, "read">,
): Promise<Written<Variables>> {
  const { variableFiles = [], inlineVariables = [], variables = {}, overrides = {} } = sources;
  const { warn, onLoneNames, onParsed } = sources;
  const listeners = { warn, onLoneNames, onParsed };
  const found: Written<Variables>[] = [];
  for (const path of variableFiles) {
    const content = await access.read(path);
    const from = { file: shownPath(path), format: formatOfPath(path), ...listeners };
    found.push(await variablesIn(() => SourceText.decode(content), from));
  }
  for (const text of inlineVariables) {
    // Parse as YAML, which includes JSON. Scripts written for Goss rely on syntax that only YAML allows.
    found.push(
      await variablesIn(() => new SourceText(text), {
        file: "-vars-inline",
        format: "yaml",
        ...listeners,
      }),
    );
  }
  for (const [name, value] of Object.entries({ ...variables, ...overrides })) {
    const found = warnOfNameInValue(String(value), new Set(Object.keys(variables))) ??
      (/^\[\s*["'].*,.*\]$/.test(String(value))
        ? { message: 'is a string, not a list; for the items of "for" write a,b, or use -vars' }
        : undefined);
    if (found) warn?.({ ...found, file: "-var", message: `${name} ${found.message}` });
  }
  found.push({ value: variables, written: variables });
  const merged = (form: "value" | "written") => mergeVariables(found.map((each) => each[form]));
  sources.onOwnValues?.(merged("written"));
  found.push({ value: overrides, written: overrides });
  return { value: merged("value"), written: merged("written") };
}

/** One source of variables: a file or a `-vars-inline`. */
interface Origin {
  /** Its name in messages. */
  readonly file: string;
  readonly format: Language | undefined;
  readonly warn: VariableSources["warn"];
  readonly onLoneNames: VariableSources["onLoneNames"];
  readonly onParsed: VariableSources["onParsed"];
}

/** Parses variables, and names their file in each error. */
async function variablesIn(decode: () => SourceText, origin: Origin): Promise<Written<Variables>> {
  const { file } = origin;
  try {
    return await parseVariables(decode(), origin);
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const problems = error.problems.map((problem) => ({ file, ...problem }));
    throw new CheckFileError("the variables have errors", { problems });
  }
}

async function parseVariables(
  source: SourceText,
  { file, format, warn, onLoneNames, onParsed }: Origin,
): Promise<Written<Variables>> {
  if (source.text.trim() === "") return NO_VARIABLES;
  const root = await parseSource(source, format ?? formatOfText(source.text), { isPrivate: true });
  if (root.type === "null") return NO_VARIABLES;
  if (root.type !== "object") {
    throw source.refusal(`is not an object; expected variables by name, such as "port: 80"`);
  }
  const names = new Set<unknown>();
  for (const { offset, children: [key] = [] } of root.children ?? []) {
    if (names.has(key?.value)) throw source.refusal(`has ${key?.value} twice; remove one`, offset);
    names.add(key?.value);
  }
  let [warnings, certain] = [0, 0];
  const mistakes = [
    ...mistakesIn(root, { isPrivate: true }),
    ...findSectionMistakes(root),
    ...findNamesInValues(root, names),
  ];
  for (const { offset, message, isWarning, isCertain } of mistakes) {
    if (!isWarning) throw source.refusal(message, offset);
    if (++warnings > CHECK_PROBLEMS_MAX && (!isCertain || ++certain > CHECK_PROBLEMS_MAX)) continue;
    warn?.({ file, ...source.position(offset), message: `the file ${message}`, isCertain });
  }
  const placeOf = (offset: number) => ({ file, ...source.position(offset) });
  onLoneNames?.([...listPlainNames(root, placeOf), ...listLoneNames(root, placeOf)]);
  onParsed?.(root);
  return asWritten(root) as Written<Variables>;
}
