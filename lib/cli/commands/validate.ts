/**
 * The command `validate`, of check files or of a fleet file.
 * @module
 */
import { EXIT_CODE, type Problem, UsageError } from "../../base/errors.ts";
import { shownPath } from "../../base/paths.ts";
import { type Output, printOutput } from "../output.ts";
import { findFleet, printWarning, readCheckFiles, validationOutput } from "./check_file.ts";
import type { ContextOf } from "./context.ts";
import { findSizeProblem } from "./schedules/schedule_size.ts";
import { SCHEDULE_MAX_BYTES } from "../../operations/schedules/definition.ts";
import type { Check } from "../../model/check.ts";

/** What was found in a file. `checks` and `schedules` are names. */
interface Validation {
  readonly file: string;
  readonly problems: readonly Problem[];
  readonly checks: readonly string[];
  readonly schedules?: readonly string[];
}

/** The command `validate`: shows every error in the files. Returns the exit code. */
export async function validate(context: ContextOf<"validate">): Promise<number> {
  const { words: paths = [] } = context.settings;
  const found = paths.length > 1
    ? await validateEach(context, paths)
    : [await validateFile(context)];
  const outputs = found.map(({ file, checks, problems, schedules }) =>
    validationOutput(file, problems.length > 0 ? [] : checks, problems, schedules)
  );
  const valid = found.every(({ problems }) => problems.length === 0);
  printOutput(context, outputs.length === 1 ? outputs[0]! : joinOutputs(outputs, valid));
  return valid ? EXIT_CODE.ok : EXIT_CODE.usage;
}

/**
 * Validates each file separately. Every problem names its file, and an error does not stop the later
 * files.
 */
async function validateEach(
  context: ContextOf<"validate">,
  paths: readonly string[],
): Promise<Validation[]> {
  const all: Validation[] = [];
  for (const path of paths) {
    const file = shownPath(path);
    const settings = { ...context.settings, files: [path] };
    const found = await validateFile({ ...context, settings }).catch((error): Validation => {
      if (!(error instanceof UsageError)) throw error;
      return { file, checks: [], problems: [{ message: error.message }] };
    });
    const problems = found.problems.map((each) => ({ ...each, file: each.file ?? file }));
    all.push({ ...found, problems });
  }
  return all;
}

function joinOutputs(outputs: readonly Output[], valid: boolean): Output {
  return {
    text: (options) => outputs.map((each) => each.text(options)).join(""),
    document: { valid, files: outputs.map(({ document }) => document) },
    lines: outputs.flatMap(({ lines = [] }) => lines),
  };
}

/** Validates the files of `-file` as one. Raises `UsageError`. */
async function validateFile(context: ContextOf<"validate">): Promise<Validation> {
  const { file, found = [], problems: errors } = await readCheckFiles(context, context.loadChecks);
  await warnOfSize(context, found);
  const source = await findFleet(context, errors);
  if (source !== undefined) {
    const { validateFleet } = await import("./validate_fleet.ts");
    return { file, ...await validateFleet(context, context.settings.files![0]!, source) };
  }
  // `convert` turns a broken resource of a Goss file into a check of type `invalid`. Report those as errors.
  const broken = found.filter(({ type, skip }) => type === "invalid" && !skip)
    .map(({ name, fields }) => ({ check: name, message: `is always an error: ${fields.reason}` }));
  return { file, problems: [...errors, ...broken], checks: found.map(({ name }) => name) };
}

/** Warns if checks fit in a batch, but not in a schedule, where more of their files become artifacts. */
async function warnOfSize(context: ContextOf<"validate">, checks: readonly Check[]): Promise<void> {
  if (findSizeProblem(checks) === undefined || context.settings.files!.includes("-")) return;
  const { file, found = [] } = await readCheckFiles(
    context,
    (options) => context.loadChecks({ ...options, inlineBytes: SCHEDULE_MAX_BYTES, warn() {} }),
  );
  const message = findSizeProblem(found);
  if (message !== undefined) printWarning(context, file, { message });
}
