/**
 * The command `validate`, of check files or of a fleet file.
 * @module
 */
import { EXIT_STATUS } from "../../base/errors.ts";
import { printOutput } from "../output.ts";
import { findFleet, readCheckFiles, validationOutput } from "./check_file.ts";
import type { CommandContext } from "./context.ts";

/** The command `validate`: shows every error in the file. Returns the exit status. */
export async function validate(context: CommandContext): Promise<number> {
  const { file, found = [], problems: errors } = await readCheckFiles(context, context.loadChecks);
  const source = await findFleet(context, errors);
  if (source !== undefined) {
    const { validateFleet } = await import("./validate_fleet.ts");
    const { schedules, checks, problems } = await validateFleet(
      context,
      context.settings.files![0]!,
      source,
    );
    printOutput(
      context,
      validationOutput(file, problems.length > 0 ? [] : checks, problems, schedules),
    );
    return problems.length === 0 ? EXIT_STATUS.ok : EXIT_STATUS.usage;
  }
  // What `convert` has made of a broken resource of a Goss file.
  const broken = found.filter(({ type, skip }) => type === "invalid" && !skip)
    .map(({ name, fields }) => ({ check: name, message: `is always an error: ${fields.reason}` }));
  const problems = [...errors, ...broken];
  const names = problems.length > 0 ? [] : found.map(({ name }) => name);
  printOutput(context, validationOutput(file, names, problems));
  return problems.length === 0 ? EXIT_STATUS.ok : EXIT_STATUS.usage;
}
