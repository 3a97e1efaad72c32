/**
 * Reads the check files of `-file`, and the commands `validate` and `convert`. Files with any error are
 * refused with all errors.
 * @module
 */
import type { Check } from "../../batch/check.ts";
import type { LoadOptions } from "../../checks/files/load.ts";
import { CheckFileError, EXIT_STATUS, type Problem, UsageError } from "../../errors.ts";
import { outputNamed } from "../../status/formats/registry.ts";
import { printable } from "../../printable.ts";
import { shownPath } from "../../paths.ts";
import type { CommandContext } from "./context.ts";

/**
 * Reads the checks of the files; if they have errors, prints all and returns undefined. Raises
 * `UsageError`.
 */
export async function readChecks(
  context: CommandContext,
): Promise<readonly Check[] | undefined> {
  const { file, found, problems } = await read(context, context.loadChecks);
  printProblems(context, { file, problems });
  return found;
}

/** Prints the errors of check files to stderr, a line for each. */
export function printProblems(
  { formatProblem, printError }: CommandContext,
  { file, problems }: { readonly file: string; readonly problems: readonly Problem[] },
): void {
  for (const problem of problems) {
    const line = printable(formatProblem(problem));
    printError(`gcheck: ${printable(problem.file ?? file)}: ${line}\n`);
  }
}

/** The command `validate`: shows every error in the file. Returns the exit status. */
export async function validate(context: CommandContext): Promise<number> {
  const { file, found = [], problems } = await read(context, context.loadChecks);
  const format = outputNamed(context.settings.output);
  const names = found.map(({ name }) => name);
  const lines = problems.map(context.formatProblem);
  context.print(format.write({ type: "validated", file, checks: names, problems, lines }, context));
  return problems.length === 0 ? EXIT_STATUS.ok : EXIT_STATUS.usage;
}

/** The command `convert`: prints the checks as one file in YAML. Returns the exit status. */
export async function convert(context: CommandContext): Promise<number> {
  const { file, found, problems } = await read(context, context.convertChecks);
  printProblems(context, { file, problems });
  if (found === undefined) return EXIT_STATUS.usage;
  context.print(found);
  return EXIT_STATUS.ok;
}

/** What was read, or the errors of the files. */
interface FileRead<T> {
  readonly file: string;
  readonly found?: T;
  readonly problems: readonly Problem[];
}

async function read<T>(
  context: CommandContext,
  load: (options: LoadOptions) => Promise<T>,
): Promise<FileRead<T>> {
  const { files: paths = [], format, variables, variableFiles } = context.settings;
  if (paths.length === 0) throw new UsageError("no check file: give -file FILE");
  const file = paths.map(shownPath).join(", ");
  try {
    const found = await load({
      paths,
      warn: ({ message, ...place }) =>
        printProblems(context, { file, problems: [{ ...place, message: `warning: ${message}` }] }),
      ...(format && { format }),
      ...(variables && { variables }),
      ...(variableFiles && { variableFiles }),
    });
    return { file, found, problems: [] };
  } catch (error) {
    if (!(error instanceof CheckFileError)) throw error;
    return { file, problems: error.problems };
  }
}
