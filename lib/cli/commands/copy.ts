/**
 * The command `copy`: sends a command that writes its stdin to a file.
 * @module
 */
import { COMMAND_LINE } from "../../checks/command_line.ts";
import { COPY_SCRIPT, NEW_FILE_MODE, VALIDATING_COPY_SCRIPT } from "../../checks/copy_script.ts";
import { validateWarning } from "../../checks/validation.ts";
import { fillIn } from "../../checks/variables/fill.ts";
import { clientNames, NO_VARIABLES } from "../../checks/variables/names.ts";
import { UsageError } from "../../base/errors.ts";
import { INPUT_MAX_BYTES } from "../../base/limits.ts";
import { warn } from "../slips.ts";
import type { CommandContext } from "./context.ts";
import { nameOf, sendCommand } from "./run.ts";

/** Puts a local file on the members. Returns the exit status. */
export async function copy(context: CommandContext): Promise<number> {
  const { argument: source = "", secondArgument: destination = "", ...settings } = context.settings;
  const { mode, owner, group, validateCommand, dryRun } = settings;
  requireDestination(destination, source);
  const warning = validateCommand && validateWarning(validateCommand);
  if (warning) warn(context, `flag -validate ${warning}`);
  const { bytes, mode: sourceMode = NEW_FILE_MODE } = await context.readInput(
    source,
    INPUT_MAX_BYTES,
  );
  // As cp with the usual umask: a private file stays private.
  const newMode = sourceMode & 0o755;
  const words = [
    "copy",
    ...(dryRun ? ["-dry-run"] : []),
    ...(mode === undefined ? [] : [`-mode=${mode}`]),
    ...(mode !== undefined || newMode === NEW_FILE_MODE ? [] : [`-new=${newMode.toString(8)}`]),
    ...(owner === undefined ? [] : [`-owner=${owner}`]),
    ...(group === undefined ? [] : [`-group=${group}`]),
    ...(validateCommand === undefined ? [] : [`-validate=${validateCommand}`]),
    nameOf(source),
    destination,
  ];
  const { value: command, later } = fillIn(words, { names: NODE_NAMES, kind: COMMAND_LINE });
  const templates = later === undefined ? {} : { templates: ["command"] };
  const script = validateCommand === undefined ? COPY_SCRIPT : VALIDATING_COPY_SCRIPT;
  return await sendCommand(
    context,
    { fields: { command, script }, ...templates },
    bytes,
  );
}

const NODE_NAMES = clientNames({ variables: NO_VARIABLES });

/** Raises `UsageError` unless the destination is an absolute path whose names a node can fill in. */
function requireDestination(destination: string, source: string): void {
  if (destination === "") throw new UsageError("command copy needs SOURCE DESTINATION");
  const what = `the destination ${JSON.stringify(destination)}`;
  if (!destination.startsWith("/")) {
    throw new UsageError(`${what} is not absolute: expected a path that begins with /`);
  }
  if (source === "-" && destination.endsWith("/")) {
    throw new UsageError(`${what} is a directory, and stdin has no name: add the file's name`);
  }
  try {
    fillIn(destination, { names: NODE_NAMES });
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new UsageError(`${what} ${cause.message}`, { cause });
  }
}
