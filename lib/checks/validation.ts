/**
 * The command `validate` of `file_equals` and `copy`. It may quote any line of the file, so all that it
 * says goes into the field `validateOutput` of the result, which only the role `admin` gets.
 * @module
 */
import { VALIDATE_OUTPUT_MAX_BYTES } from "../base/limits.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import { NOT_VALID } from "./copy_script.ts";
import { COMMAND, type Kind } from "./kinds.ts";

/** The line with which `VALIDATING_COPY_SCRIPT` refuses a file, and the words that follow it. */
const REFUSAL = new RegExp(String.raw`^(${NOT_VALID}(?:0, but .*|\d+))(?:: ([^]*))?$`);

/** A file that `validate` has refused. */
export interface FileRefusal {
  /** Says so, with the exit status, for every role. */
  readonly reason: string;
  /** What the command wrote; may be empty. */
  readonly validateOutput: string;
}

/** Reads the output of `VALIDATING_COPY_SCRIPT`; undefined if `validate` has not refused the file. */
export function readRefusal(output: string): FileRefusal | undefined {
  const [, reason, words = ""] = REFUSAL.exec(output.trimEnd()) ?? [];
  if (reason === undefined) return undefined;
  return { reason, validateOutput: truncateUtf8(words.trim(), VALIDATE_OUTPUT_MAX_BYTES).text };
}

/** The warning about a command that cannot know where the new file is; it follows the name of the field. */
export function validateWarning(command: string): string | undefined {
  if (command.includes("GOSSIPCHECK_FILE")) return undefined;
  return "does not name $GOSSIPCHECK_FILE, so it tests the old file and not the new one; give it " +
    'that path, as in visudo -cf "$GOSSIPCHECK_FILE"';
}

/** A shell command that tests a new file. */
export const VALIDATE_COMMAND: Kind<string> = {
  ...COMMAND,
  warning: (value, field) => COMMAND.warning?.(value, field) ?? validateWarning(String(value)),
};
