/**
 * Catches command lines that are valid, but would probably affect more members than the operator intended.
 * A command that was typed in a terminal is refused. A script only gets a warning, so that it keeps
 * working.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { printable } from "../base/printable.ts";
import type { CommandContext, ContextWith } from "./commands/context.ts";
import type { TargetReview } from "../model/views/target_review.ts";

/** The flags that restrict where, when or whether a command runs. */
const RESTRICTING_FLAG =
  /^--?(target|nodes|failed-of|alive-only|limit|batch-size|max-failures|stage-delay|dry-run)(?==|$)/;

/** A command that takes its host down, at the start of a shell command or after an operator. */
const SHUTDOWN =
  /(?:^|[;&|({\n]|sh\s+-c\s)\s*['"]?(?:(?:sudo|exec|nohup|then|else|do)\s+)*(?:\S*\/)?(?:reboot|poweroff|halt|shutdown(?![^;&|\n]*\s(?:-[ck]|--show|--help)\b)|(?:tel)?init\s+[06]|systemctl\s+(?:-\S+\s+)*(?:reboot|poweroff|halt|kexec))(?![^\s;&|)'"])/;

/** Raises `UsageError` with the message if the command was typed; otherwise prints a warning. */
export function refuseOrWarn(
  context: Pick<CommandContext, "isTyped" | "printError">,
  message: string,
): void {
  if (context.isTyped) throw new UsageError(`${message}; nothing was sent`);
  warn(context, message);
}

/** Prints the warnings about a target, each after `head`. If the command was typed, it refuses a mistake instead. */
export function refuseOrWarnOfTarget(
  context: Pick<CommandContext, "isTyped" | "printError">,
  { mistake, warnings }: Pick<TargetReview, "mistake" | "warnings">,
  head = "",
): void {
  if (mistake !== undefined) refuseOrWarn(context, head + mistake);
  for (const each of warnings.filter((it) => it !== mistake)) warn(context, head + each);
}

/** Prints warnings. If the command was typed, it then asks, and raises `UsageError` after a "no". */
export async function askOrWarn(
  context: ContextWith<"dryRun">,
  messages: readonly string[],
): Promise<void> {
  for (const message of messages) warn(context, message);
  if (messages.length === 0 || !context.isTyped || context.settings.dryRun) return;
  if (!await context.confirm?.("Continue?")) throw new UsageError("nothing was sent");
}

/** Prints a warning to stderr. */
export function warn({ printError }: Pick<CommandContext, "printError">, message: string): void {
  printError(`gcheck: warning: ${printable(message)}\n`);
}

/**
 * The message for flags such as `-nodes` that come after the remote command, and are therefore passed to
 * that command instead of limiting it. Undefined if there are none.
 */
export function misplacedFlags(words: readonly string[]): string | undefined {
  const flags = [...new Set(words.flatMap((word) => RESTRICTING_FLAG.exec(word)?.[0] ?? []))];
  if (flags.length === 0) return undefined;
  const [are, them] = flags.length === 1 ? ["is an argument", "it"] : ["are arguments", "them"];
  return `${flags.join(" and ")} after the command ${are} of the command, not of gcheck: put ` +
    `${them} before "run", or put -- before the command if that is meant`;
}

/** The warning about a command of `run` that reboots or powers off; undefined for any other. */
export function shutdownWarning(words: readonly string[]): string | undefined {
  if (!SHUTDOWN.test(words.join(" "))) return undefined;
  return "run does not wait for a host that goes down, so all members may be down at once, also " +
    'with -batch-size: "gcheck reboot" waits until each is back';
}

/** Matches `pgrep` or `pkill` with its arguments. */
const PROCESS_SEARCH = /(?<![\w.-])(pgrep|pkill)((?:[ \t]+(?:'[^']*'|"[^"]*"|[^\s'"|&;<>)`])+)+)/g;

/**
 * The warning about a command of `run` whose search in command lines finds `gcheck`, which has the pattern
 * among its own arguments. Undefined for any other.
 */
export function selfMatchWarning(words: readonly string[]): string | undefined {
  for (const [, program, rest = ""] of words.join(" ").matchAll(PROCESS_SEARCH)) {
    const isFull = /\s(?:-[a-z]*f[a-z]*|--full)(?!\S)/.test(rest);
    const isExact = /\s(?:-[a-z]*x[a-z]*|--exact)(?!\S)/.test(rest);
    // A pattern with an anchor, a class or an escape does not match its own text.
    if (!isFull || isExact || /[[^\\]/.test(rest)) continue;
    return `${program} -f also matches this gcheck if it runs on a member, because its arguments ` +
      "contain the pattern: put one letter in brackets, as in '[w]orker'";
  }
  return undefined;
}
