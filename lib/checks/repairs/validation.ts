/**
 * The command `validate` of a kept file and of `copy`. It may quote any line of the file, so all that it
 * says goes into the field `validateOutput` of the result, which only the role `admin` gets.
 * @module
 */
import { VALIDATE_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { type CheckResult, isFailure } from "../../model/check.ts";
import { NOT_VALID } from "../../writer/operations.ts";
import { COMMAND, type Kind } from "../language/kinds.ts";
import { withShortReason } from "../outcomes.ts";

/** The line with which the writer refuses a file, and the words that follow it. */
const REFUSAL = new RegExp(String.raw`^(${NOT_VALID}(?:0, but .*|\d+))(?:: ([^]*))?$`);

/** A file that `validate` has refused. */
export interface FileRefusal {
  /** Says so, with the exit status, for every role. */
  readonly reason: string;
  /** What the command wrote; may be empty. */
  readonly validateOutput: string;
}

/** Reads the output of the writer; undefined if `validate` has not refused the file. */
export function readRefusal(output: string): FileRefusal | undefined {
  const [, reason, words = ""] = REFUSAL.exec(output.trimEnd()) ?? [];
  if (reason === undefined) return undefined;
  return { reason, validateOutput: truncateUtf8(words.trim(), VALIDATE_OUTPUT_MAX_BYTES).text };
}

/** The `explain` of a repair: the reason says that `validate` has refused the file, and its words leave the output. */
export function withRefusal(result: CheckResult, written: string): CheckResult {
  const { outcome, action } = result;
  const refusal = action && isFailure(outcome) && readRefusal(written);
  if (!refusal) return result;
  return {
    ...result,
    outcome: withShortReason({ ...outcome, reason: `${outcome.reason}; ${refusal.reason}` }),
    action: { ...action, output: `${refusal.reason}\n` },
    validateOutput: refusal.validateOutput,
  };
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
