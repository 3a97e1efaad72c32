/**
 * The operator's policy for batches on a node: `-no-actions`, `-allow-actions`,
 * `-allow-commands`, `-exact-commands` and `-checks`.
 * @module
 */
import { UsageError } from "../../base/errors.ts";

/** The start of a line that allows a command with one setup: its environment, directory and user. */
const WITH_SETUP = /^with:[0-9a-f]{64} /;

/**
 * Matches a command up to its trailing comment. It does not match a command with escapes or substitutions, in
 * which a `#` may not start a comment.
 */
const BEFORE_COMMENT = /^(?:[^'"\\`$#(]|\$\w|'[^']*'|"(?:[^"\\`$]|\$\w)*")+(?=[ \t]#)/;

/** The restrictions; absent fields do not restrict. */
export interface PolicyOptions {
  /** Why no action may run at all, as results show it. */
  readonly noActionsBecause?: string;
  /** The exact commands that may run. */
  readonly allowedActions?: ReadonlySet<string>;
  /** The exact commands that checks may run; absent if they may run what actions may. */
  readonly allowedCommands?: ReadonlySet<string>;
  /** Whether a line without `with:` allows its command only without a setup. */
  readonly exactCommands?: boolean;
  /** The check types that may run. */
  readonly allowedCheckTypes?: ReadonlySet<string>;
}

/** Decides what may run on the node. Results show each refusal. */
export class Policy {
  #options: PolicyOptions;

  /** An empty `options` allows everything. */
  constructor(options: PolicyOptions) {
    this.#options = options;
  }

  /** Takes over the restrictions of another policy. */
  replace(other: Policy): void {
    this.#options = other.#options;
  }

  /** Why this command of an action may not run here; `undefined` if it may. */
  refusal(command: string, setup?: string): string | undefined {
    const { noActionsBecause, allowedActions: lines } = this.#options;
    const missing = "the command is not in this node's -allow-actions file";
    return noActionsBecause ?? (lines && this.#unlisted({ lines, missing }, command, setup));
  }

  /**
   * Why this command of a check may not run here; `undefined` if it may. `setup` is the digest of the
   * environment, directory and user that the check sets.
   */
  commandRefusal(command: string, setup?: string): string | undefined {
    const { allowedCommands: lines } = this.#options;
    if (lines === undefined) return this.refusal(command, setup);
    const missing = "the command is not in this node's -allow-commands file";
    return this.#unlisted({ lines, missing }, command, setup);
  }

  /** Why a file may not be fetched; `undefined` if it may. A fetch counts as the command `line`. */
  fetchRefusal(line: string): string | undefined {
    if (!this.checkTypeAllowed("command")) {
      return "the policy of this node does not allow checks of type command, and so no fetch";
    }
    const refusal = this.commandRefusal(line);
    return refusal === undefined || refusal === this.#options.noActionsBecause
      ? refusal
      : `${refusal}; the line that allows it: ${line}`;
  }

  /** Whether the operator has restricted anything. */
  get isRestrictive(): boolean {
    const { noActionsBecause, allowedActions, allowedCommands, allowedCheckTypes } = this.#options;
    return (noActionsBecause ?? allowedActions ?? allowedCommands ?? allowedCheckTypes) !==
      undefined;
  }

  /** Why a secret may not be set here, or passed on; `undefined` if it may. That counts as an action. */
  secretRefusal(name: string, command = "secret set"): string | undefined {
    const line = `gcheck ${command} ${name}`;
    const refusal = this.refusal(line);
    return refusal === undefined || refusal === this.#options.noActionsBecause
      ? refusal
      : `${refusal}; the line that allows it: ${line}`;
  }

  /** Why the tags may not be changed, which decide what runs here; `undefined` if they may. */
  tagsRefusal(): string | undefined {
    const { noActionsBecause, allowedActions } = this.#options;
    return noActionsBecause ?? (allowedActions && "this node restricts actions (-allow-actions)");
  }

  /** Whether checks of this type may run here. */
  checkTypeAllowed(type: string): boolean {
    return this.#options.allowedCheckTypes?.has(type) ?? true;
  }

  #unlisted(
    { lines, missing }: { readonly lines: ReadonlySet<string>; readonly missing: string },
    command: string,
    setup: string | undefined,
  ): string | undefined {
    // Refuse a command that itself begins with `with:`. It would match a line that has a setup, and run
    // without that setup.
    if (WITH_SETUP.test(command)) return missing;
    if (setup !== undefined && lines.has(`with:${setup} ${command}`)) return undefined;
    if (setup === undefined || !this.#options.exactCommands) {
      return lines.has(command) ? undefined : missing;
    }
    return `${missing} with this environment, directory and user: its line must begin with ` +
      `with:${setup} and a space`;
  }
}

/**
 * Parses the file of `-allow-actions` or `-allow-commands`. It has one command on each line, which must match
 * a check's command exactly. Empty lines and lines that start with `#` are ignored. A line with a trailing
 * comment allows its command both with and without the comment. Raises `UsageError` if the file has NUL
 * bytes, which no command can contain.
 */
export function parseAllowedCommands(text: string, options: { source: string }): Set<string> {
  const commands = new Set<string>();
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (line.trim() === "" || line.startsWith("#")) continue;
    if (line.includes("\0")) {
      throw new UsageError(
        `${options.source} line ${
          index + 1
        } contains a NUL byte; expected one shell command a line`,
      );
    }
    // Blanks at the end of a line mean nothing to the shell, unless a backslash escapes one.
    const trimmed = line.trimEnd();
    commands.add(line).add(trimmed.endsWith("\\") ? line : trimmed);
    const command = BEFORE_COMMENT.exec(line)?.[0].replace(/[ \t]+$/, "");
    if (command) commands.add(command);
  }
  return commands;
}
