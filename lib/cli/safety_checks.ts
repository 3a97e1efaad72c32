/**
 * Catches command lines that are valid, but would probably affect more members than the operator intended.
 * A known mistake is refused. A guess prints a warning, and asks if there is a terminal.
 * @module
 */
import { UsageError, type Warning } from "../base/errors.ts";
import { printable } from "../base/printable.ts";
import { adviseForce } from "../checks/language/problems.ts";
import type { CommandContext, ContextWith } from "./commands/context.ts";
import type { TargetReview } from "../model/views/target_review.ts";

/**
 * The flags that restrict where, when or whether a command runs, each with the start of a value that `gcheck`
 * would accept. That tells them from the flags of `openssl req -nodes` and `terraform apply -target=ADDRESS`.
 */
const RESTRICTING_FLAGS: ReadonlyMap<string, RegExp> = new Map(Object.entries({
  "target": /[=<>~]/,
  "server": /:/,
  "nodes": /^[^-]/,
  "cluster": /^[^-]/,
  "healthy": /^[^-]/,
  "failed-of": /^[^-]/,
  "limit": /^\d/,
  "batch-size": /^\d/,
  "max-failures": /^\d/,
  "stage-delay": /^\d/,
  "drain": /^\d/,
  "alive-only": /^/,
  "dry-run": /^/,
}));

/** A command that takes its host down, at the start of a shell command or after an operator. */
const SHUTDOWN =
  /(?:^|[;&|({\n]|sh\s+-c\s)\s*['"]?(?:(?:sudo|exec|nohup|then|else|do)\s+)*(?:\S*\/)?(?:reboot|poweroff|halt|shutdown(?![^;&|\n]*\s(?:-[ck]|--show|--help)\b)|(?:tel)?init\s+[06]|systemctl\s+(?:-\S+\s+)*(?:reboot|poweroff|halt|kexec))(?![^\s;&|)'"])/;

/** A known mistake in a file, or in a folder that a check names. */
export interface FileMistake {
  /** With its place. */
  readonly message: string;
  readonly check?: string | undefined;
}

/** The error for a known mistake. Its message should name the way to insist. */
export function makeRefusal(message: string): UsageError {
  return new UsageError(`${message}; nothing was sent`);
}

/** Raises `UsageError` after it has listed all these known mistakes. With `-force`, it waives each instead. */
export function refuseMistakes(
  context: ContextWith<"forces">,
  mistakes: readonly string[],
  advice = "",
): void {
  const error = judgeMistakes(context, mistakes, advice);
  if (error !== undefined) throw error;
}

/** As `refuseMistakes`, but returns the error. `advice` follows that of `-force`. */
export function judgeMistakes(
  context: ContextWith<"forces">,
  mistakes: readonly string[],
  advice = "",
): UsageError | undefined {
  const open = mistakes.filter((each) => !waive(context, each));
  if (open.length === 0) return undefined;
  if (open.length === 1) return makeRefusal(adviseForce(open[0]!) + advice);
  for (const each of open) context.printError(`gcheck: ${printable(each)}\n`);
  return makeRefusal(`these are ${open.length} known mistakes (-force accepts them all)${advice}`);
}

/** Whether `-force` lifts a refusal. If so, prints the reason for that refusal. */
export function waive(context: ContextWith<"forces">, reason: string): boolean {
  if (!context.settings.forces) return false;
  warn(context, `-force accepts this: ${reason}`);
  context.onWaived?.();
  return true;
}

/** Prints the warnings that are guesses, and returns the known mistakes. */
export function warnOfGuesses(context: CommandContext, warnings: readonly Warning[]): string[] {
  for (const { message, isCertain } of warnings) if (!isCertain) warn(context, message);
  return warnings.flatMap(({ message, isCertain }) => isCertain ? message : []);
}

/** Refuses a target with a known mistake, or prints the warnings about it, each after `head`. */
export function refuseOrWarnOfTarget(
  context: Pick<CommandContext, "printError">,
  { refusal, warnings }: Pick<TargetReview, "refusal" | "warnings">,
  head = "",
): void {
  if (refusal !== undefined) throw makeRefusal(head + refusal);
  for (const each of warnings) warn(context, head + each);
}

/** Prints warnings, and then calls `askToContinue` if there were any. */
export async function askOrWarn(
  context: ContextWith<"dryRun">,
  messages: readonly string[],
): Promise<void> {
  for (const message of messages) warn(context, message);
  if (messages.length > 0) await askToContinue(context);
}

/** On a terminal, asks whether to go on after a warning. Raises `UsageError` after a "no". */
export async function askToContinue(
  context: ContextWith<"dryRun" | "forces" | "isConfirmed">,
): Promise<void> {
  const { dryRun, forces, isConfirmed } = context.settings;
  if (!context.interactive || dryRun || forces || isConfirmed) return;
  if (!await context.confirm?.("Continue?")) throw new UsageError("nothing was sent");
}

/** Prints a warning to stderr. */
export function warn({ printError }: Pick<CommandContext, "printError">, message: string): void {
  printError(`gcheck: warning: ${printable(message)}\n`);
}

/**
 * The message for flags such as `-nodes` that come after the remote command, and are therefore passed to
 * that command instead of limiting it. Undefined if there are none. With two dashes, a flag may well be the
 * command's own, so the mistake is known only with one.
 */
export function misplacedFlags(
  words: readonly string[],
): { readonly message: string; readonly isKnown: boolean } | undefined {
  const found = words.flatMap((word, at) => {
    const [, flag, name = "", value = words[at + 1] ?? ""] =
      /^(--?([a-z-]+))(?:=(.*))?$/s.exec(word) ?? [];
    return RESTRICTING_FLAGS.get(name)?.test(value) ? flag! : [];
  });
  const flags = [...new Set(found)];
  if (flags.length === 0) return undefined;
  const [are, them] = flags.length === 1 ? ["is an argument", "it"] : ["are arguments", "them"];
  const message = `${flags.join(" and ")} after the command ${are} of the command, not of ` +
    `gcheck: put ${them} before "run", or put -- before the command if that is meant`;
  return { message, isKnown: flags.some((flag) => !flag.startsWith("--")) };
}

/** The warning about a command of `run` that reboots or powers off; undefined for any other. */
export function shutdownWarning(words: readonly string[]): string | undefined {
  if (!SHUTDOWN.test(words.join(" "))) return undefined;
  return "run does not wait for a host that goes down, so all members may be down at once, also " +
    'with -batch-size: "gcheck reboot" waits until each is back';
}

/** Whether a command of `run` begins with a reboot or power-off, so that no condition precedes it. */
export function startsWithShutdown(words: readonly string[]): boolean {
  return SHUTDOWN.exec(words.join(" "))?.index === 0;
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
