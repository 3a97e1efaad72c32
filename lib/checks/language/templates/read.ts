/**
 * Reads the template of a file on the client. A trial run finds its mistakes before anything is sent.
 * @module
 */
import { CheckFileError, UsageError, type Warning } from "../../../base/errors.ts";
import { TEMPLATE_FILE_MAX_BYTES } from "../../../base/limits.ts";
import { findJinja } from "../files/ansible_habits.ts";
import { SourceText } from "../../../base/data_formats/source.ts";
import type { FieldValue } from "../../../model/check.ts";
import { clientNames, type Scope, type Variables } from "../../variables/names.ts";
import { readSections } from "../../variables/sections.ts";
import { renameVariables } from "../../templates/language.ts";
import type { FileTemplate } from "../../templates/packed.ts";
import { markNumbers } from "../../templates/spelling.ts";
import { runTrial, type Trial } from "./trial.ts";

/** A template, and the variables that it refers to. */
export interface ReadTemplate {
  readonly template: FileTemplate;
  readonly variableNames: ReadonlySet<string>;
  /** Probable mistakes, each with its position in the template. */
  readonly warnings: readonly Warning[];
}

/**
 * Reads a template. `path` is its name in messages, and `destination` the path of the file that it writes. Raises `UsageError`, or `CheckFileError` with the
 * position of the first error in the template.
 */
export function readTemplate(
  path: string,
  bytes: Uint8Array,
  scope: Scope,
  destination?: FieldValue,
): ReadTemplate {
  let text = decodeTemplate(path, bytes);
  const source = new SourceText(text);
  const place = ({ offset, message, isCertain }: Trial["warnings"][number]) => ({
    file: path,
    ...source.position(offset),
    message: `the template ${message}`,
    ...isCertain && { isCertain },
  });
  const jinja = [findJinja(text, clientNames(scope), destination) ?? []].flat().map(place);
  const file = path.slice(path.lastIndexOf("/") + 1);
  const item = scope.item && { item: scope.item.written, itemNumbers: markNumbers(scope.item) };
  let trial: Trial;
  const aliased = new Set<string>();
  try {
    const { aliases } = scope.variables;
    if (aliases?.size) {
      text = renameVariables(text, (name) => {
        if (aliases.has(name)) aliased.add(name);
        return aliases.get(name);
      });
    }
    trial = runTrial({ file, text, variables: listVariables(scope), ...item });
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const problems = error.problems.map((problem) => ({ file: path, ...problem }));
    throw new CheckFileError(error.message, { problems: [...problems, ...jinja] });
  }
  const paths = [...trial.names].map((name) => name.split("."));
  const named = new Set(paths.flatMap(([source, name = ""]) => source === "vars" ? name : []));
  // Every member receives these values, so send only the variables that the template refers to.
  const variables = listVariables(scope, named);
  return {
    template: { file, text, variables, ...paths.some(([source]) => source === "item") && item },
    variableNames: named.union(aliased),
    warnings: [...jinja, ...trial.warnings.map(place)],
  };
}

/**
 * Lists the values for all members, followed by the values of each section. `names` restricts the variables.
 */
function listVariables(
  { variables }: Scope,
  names?: ReadonlySet<string>,
): FileTemplate["variables"] {
  const withSections = (values: Variables) => [{ target: {}, values }, ...readSections(values)];
  const numeric = withSections(variables.value);
  return withSections(variables.written).flatMap(({ target, values: all }, index) => {
    const pick = (values: Variables) =>
      names
        ? Object.fromEntries(Object.entries(values).filter(([name]) => names.has(name)))
        : values;
    const values = pick(all);
    if (Object.keys(values).length === 0) return [];
    const numbers = markNumbers({ value: pick(numeric[index]!.values), written: values });
    return { target, values, ...numbers !== undefined && { numbers } };
  });
}

/**
 * Decodes a template. A byte order mark and the line endings are preserved, since they belong in the rendered
 * file.
 */
function decodeTemplate(path: string, bytes: Uint8Array): string {
  if (bytes.length > TEMPLATE_FILE_MAX_BYTES) {
    throw new UsageError(
      `the template ${path} is ${bytes.length} bytes long; maximum ${TEMPLATE_FILE_MAX_BYTES}`,
    );
  }
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const line = text.split("\n").findIndex((each) => /[\0\ufffd]/.test(each)) + 1;
  if (line === 0) return text;
  throw new UsageError(
    `line ${line} of the template ${path} is not text in UTF-8; save it as UTF-8`,
  );
}
