/**
 * The source of `copy -template`.
 * @module
 */
import { CheckFileError, UsageError, type Warning } from "../../../base/errors.ts";
import { CHECK_FILE_MAX_BYTES } from "../../../base/limits.ts";
import { shownPath } from "../../../base/paths.ts";
import { type PackedTemplate, packTemplate } from "../../../checks/templates/packed.ts";
import { readTemplate } from "../../../checks/language/templates/read.ts";
import { adviseForce, formatProblem } from "../../../checks/language/problems.ts";
import { loadVariables } from "../../../checks/language/variables/load.ts";
import type { FieldValue } from "../../../model/check.ts";
import { makeRefusal } from "../../safety_checks.ts";
import { printWarning } from "../check_file.ts";
import type { ContextOf } from "../context.ts";

/** The field `stdin` for a template, with the variables of the flags. Raises `UsageError`. */
export async function templateInput(
  context: ContextOf<"copy">,
  source: string,
  bytes: Uint8Array,
): Promise<FieldValue> {
  const { variables, variableFiles, inlineVariables, forces, secondArgument } = context.settings;
  const read = async (path: string) => (await context.readInput(path, CHECK_FILE_MAX_BYTES)).bytes;
  const warn = (warning: Warning) => {
    if (!warning.isCertain || forces) return printWarning(context, shownPath(source), warning);
    throw makeRefusal(adviseForce(`${warning.file}: ${formatProblem(warning)}`));
  };
  try {
    const loaded = await loadVariables(
      { variables, variableFiles, inlineVariables, warn },
      { read },
    );
    const { template, variableNames, warnings } = readTemplate(shownPath(source), bytes, {
      variables: loaded,
    }, secondArgument);
    warnings.forEach(warn);
    const unused = Object.keys(variables ?? {}).find((name) => !variableNames.has(name));
    if (unused === undefined) return packTemplate(template);
    throw new UsageError(
      `the template does not use vars.${unused}: leave out -var ${unused}, or correct it`,
    );
  } catch (cause) {
    if (!(cause instanceof CheckFileError)) throw cause;
    const problem = cause.problems[0]!;
    throw new UsageError(`${problem.file}: ${formatProblem(problem)}`, { cause });
  }
}

/** Splits a private template into the input that stays at the origin, and the field `stdin` that stands in for it. */
export function hideTemplate(packed: FieldValue): { stdin: FieldValue; input: Uint8Array } {
  const text = `{{fail "the template was not fetched from the origin"}}`;
  return {
    stdin: packTemplate({ file: "a private template", text, variables: [] }),
    input: Uint8Array.fromBase64((packed as PackedTemplate).template),
  };
}
