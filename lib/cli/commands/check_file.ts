/**
 * Reads the check files of `-file`, and the commands `check` and `convert`. Files with
 * any error are refused with all errors.
 * @module
 */
import type { Check } from "../../model/check.ts";
import { checkType } from "../../checks/registry.ts";
import type { LoadOptions } from "../../checks/language/files/load.ts";
import type { SourceText } from "../../base/data_formats/source.ts";
import { formatProblem } from "../../checks/language/problems.ts";
import { CheckFileError, EXIT_CODE, type Problem, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import { shownPath } from "../../base/paths.ts";
import { problemRecord } from "../../model/views/records/json_records.ts";
import type { ValidationRecord } from "../../model/views/records/json_types.ts";
import { plural } from "../../model/views/text/counts.ts";
import { paint } from "../../model/views/text/table.ts";
import { type Output, printFailure } from "../output.ts";
import type { CommandContext, ContextOf, ContextWith } from "./context.ts";
import { deriveContext } from "./derived_context.ts";
import { type PlannedChange, planNothing } from "./planned_change.ts";
import { sameOf } from "../../model/same.ts";
import { type FileMistake, warn } from "../safety_checks.ts";
import { SCHEDULE_MAX_BYTES } from "../../operations/schedules/definition.ts";
import { proseText } from "../../model/views/text/wrap.ts";

const IS_CONFIGURATION = "this is a daemon's configuration, not a check file; " +
  'use it with "gossipcheckd -config"';

/**
 * Reads the checks of the files; if they have errors, prints all and returns undefined. Raises
 * `UsageError`.
 */
export async function readChecks(
  context: CommandContext,
): Promise<readonly Check[] | undefined> {
  const { file, found, problems } = await readCheckFiles(context, context.loadChecks);
  if (await findFleet(context, problems)) {
    throw new UsageError(`${file} is a fleet file, not a check file: use "gcheck deploy"`);
  }
  printProblems(context, { file, problems });
  return found;
}

/** A context whose `loadChecks` adds the known mistakes to `mistakes`, and leaves it to the caller to refuse them. */
export function collectingMistakes<Context extends CommandContext>(
  context: Context,
  mistakes: FileMistake[],
): Context {
  return deriveContext(context, {
    loadChecks(options) {
      const file = options.paths.map(shownPath).join(", ");
      const onMistake = (problem: Problem) => void mistakes.push(toFileMistake(file, problem));
      return context.loadChecks({ ...options, onMistake });
    },
  });
}

/** A mistake that is in `file` if it names none. */
export function toFileMistake(file: string, problem: Problem): FileMistake {
  return { message: `${problem.file ?? file}: ${formatProblem(problem)}`, check: problem.check };
}

/** The text of the one file of `-file`, if it has errors only because it is a fleet file. */
export async function findFleet(
  context: ContextWith<"files">,
  problems: readonly Problem[],
): Promise<SourceText | undefined> {
  const [path, other] = context.settings.files ?? [];
  if (other !== undefined || path === "-") return undefined;
  if (!problems.some(({ check }) => check === "schedules" || check === "secrets")) return undefined;
  return await (await import("./fleet_source.ts")).readIfFleet(context, path!);
}

/** Ends a command after `readChecks` has printed errors. Returns the exit code. */
export function invalidChecks(context: CommandContext): number {
  const message = 'the check files have errors: "gcheck validate" shows them';
  return printFailure(context, message, EXIT_CODE.usage);
}

/** Prints the errors of check files to stderr, a line for each. */
export function printProblems(
  { printError }: CommandContext,
  { file, problems }: { readonly file: string; readonly problems: readonly Problem[] },
): void {
  for (const problem of problems) {
    const line = printable(formatProblem(problem));
    printError(`gcheck: ${printable(problem.file ?? file)}: ${line}\n`);
  }
}

/** Prints a warning to stderr; it is about `file` if it names none. */
export function printWarning(context: CommandContext, file: string, warning: Problem): void {
  const problems = [{ ...warning, message: `warning: ${warning.message}` }];
  printProblems(context, { file, problems });
}

/** Plans the command `check`, which sends the checks of the files. */
export async function planCheck(context: ContextOf<"check">): Promise<PlannedChange> {
  const mistakes: FileMistake[] = [];
  const checks = await readChecks(collectingMistakes(context, mistakes));
  if (checks === undefined) return planNothing(invalidChecks(context));
  warnOfSame(context, checks);
  const { planChecks } = await import("./batches/send_batch.ts");
  return await planChecks(context, checks, checkType, mistakes);
}

/** Warns that the field `same` has no effect in a batch or in `local-check`. */
export function warnOfSame(context: CommandContext, checks: readonly Check[]): void {
  const first = checks.find(sameOf);
  if (first === undefined) return;
  warn(
    context,
    `check ${
      printable(JSON.stringify(first.name))
    }: only a schedule compares members by the field same; ` +
      'to compare them once, use "gcheck run -same"',
  );
}

/** The output of `validate`; `checks` are the names of the checks, empty if there are problems. */
export function validationOutput(
  file: string,
  checks: readonly string[],
  problems: readonly Problem[],
  schedules?: readonly string[],
): Output {
  const lines = problems.map(problemRecord);
  const valid = problems.length === 0;
  return {
    text({ color, columns }) {
      const good = paint("good", { style: "green", color });
      const fleet = schedules ? `${plural(schedules.length, "schedule")} with ` : "";
      if (valid) return `${printable(file)}: ${good}, ${fleet}${plural(checks.length, "check")}\n`;
      return problems.map((problem) =>
        `${printable(problem.file ?? file)}: ${printable(formatProblem(problem))}\n`
      ).map((line) => proseText(line, { columns })).join("");
    },
    document: { file, valid, checks, problems: lines } satisfies ValidationRecord,
    lines,
  };
}

/** The command `convert`: prints the checks as one file in YAML. Returns the exit code. */
export async function convert(context: ContextOf<"convert">): Promise<number> {
  const { file, found, problems } = await readCheckFiles(context, context.convertChecks);
  printProblems(context, { file, problems });
  if (found === undefined) return EXIT_CODE.usage;
  context.print(found);
  return EXIT_CODE.ok;
}

/** What was read, or the errors of the files. */
export interface FileRead<T> {
  readonly file: string;
  readonly found?: T;
  readonly problems: readonly Problem[];
}

/** Loads the files of `-file`. Raises `UsageError` without that flag. */
export async function readCheckFiles<T>(
  context: ContextWith<
    "files" | "forces" | "format" | "inlineVariables" | "variableFiles" | "variables"
  >,
  load: (options: LoadOptions) => Promise<T>,
): Promise<FileRead<T>> {
  const { command, forces } = context.settings;
  const isSent = !["local-check", "convert", "render"].includes(command);
  const { files: paths = [], format, variables, variableFiles, inlineVariables } = context.settings;
  if (paths.length === 0) throw new UsageError("no check file: give -file FILE");
  const file = paths.map(shownPath).join(", ");
  try {
    const found = await load({
      paths,
      forBatch: isSent,
      refusesMistakes: isSent && !forces,
      ...(["validate", "render"].includes(context.settings.command) && { isOffline: true }),
      ...(["schedule", "apply", "plan", "deploy"].includes(context.settings.command) &&
        { inlineBytes: SCHEDULE_MAX_BYTES }),
      warn: (warning) => printWarning(context, file, warning),
      format,
      variables,
      inlineVariables,
      variableFiles,
    });
    return { file, found, problems: [] };
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    const [path = "-", other] = paths;
    const isOneFile = other === undefined && path !== "-";
    const { isDaemonConfiguration } = await import("./fleet_source.ts");
    const isConfiguration = isOneFile && await isDaemonConfiguration(context, path);
    return { file, problems: isConfiguration ? [{ message: IS_CONFIGURATION }] : error.problems };
  }
}
