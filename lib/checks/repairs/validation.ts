/**
 * The `validate` command of a managed file and of `copy`. Its output may quote any line of the file, so it
 * goes into the result's `validateOutput`, which only tokens with `admin` permissions can see.
 * @module
 */
import type { Warning } from "../../base/errors.ts";
import { VALIDATE_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { type CheckResult, isFailure } from "../../model/check.ts";
import type { FileRefusal } from "../../base/platform/writer.ts";
import { COMMAND, type Kind } from "../fields/kinds.ts";
import { withShortReason } from "../outcomes.ts";

/** The fields of a result for a file that `validate` has refused. The output must be redacted. */
export function describeRefusal(
  { reason, output }: FileRefusal,
): { readonly reason: string; readonly validateOutput: string } {
  return { reason, validateOutput: truncateUtf8(output.trim(), VALIDATE_OUTPUT_MAX_BYTES).text };
}

/** Adds to the result of a repair that `validate` has refused its file. */
export function withRefusedFile(result: CheckResult, refusal: FileRefusal): CheckResult {
  const { outcome } = result;
  if (!isFailure(outcome)) return result;
  const { reason, validateOutput } = describeRefusal(refusal);
  return {
    ...result,
    outcome: withShortReason({ ...outcome, reason: `${outcome.reason}; ${reason}` }),
    validateOutput,
  };
}

/** Programs that test a configuration, and know nothing of $GOSSIPCHECK_FILE. */
const KNOWN_TESTER =
  /^\s*(?:sudo\s+)?(?:\S*\/)?(?:visudo|sshd|nginx|apache2?ctl|httpd|haproxy|caddy|named-check\w+|unbound-checkconf|promtool|amtool|nft|logrotate|systemd-analyze|testparm|postfix)\s[^;&|$`\n]*$/;

/**
 * Warns of a command that does not use $GOSSIPCHECK_FILE. The text follows the name of the field. A script may read
 * that variable itself, so the mistake is certain only for a known program, and for the `%s` of Ansible.
 */
export function validateWarning(command: string): Warning | undefined {
  if (command.includes("GOSSIPCHECK_FILE")) return undefined;
  const message =
    "does not name $GOSSIPCHECK_FILE, so it tests the old file and not the new one; give it " +
    'that path, as in visudo -cf "$GOSSIPCHECK_FILE"';
  return { message, isCertain: KNOWN_TESTER.test(command) || /\s%s\s*$/.test(command) };
}

/** A shell command that tests a new file. */
export const VALIDATE_COMMAND: Kind<string> = {
  ...COMMAND,
  mistake: (value, field) => COMMAND.mistake?.(value, field) ?? describeValidate(value, true),
  warning: (value, field) => COMMAND.warning?.(value, field) ?? describeValidate(value, false),
};

function describeValidate(command: unknown, isCertain: boolean): string | undefined {
  const found = validateWarning(String(command));
  return found?.isCertain === isCertain ? found.message : undefined;
}
