/**
 * The operator's policy for batches on a node: `-no-actions`, `-allow-actions`,
 * `-allow-commands` and `-checks`.
 * @module
 */
import { UsageError } from "../base/errors.ts";

/** The restrictions; absent fields do not restrict. */
export interface PolicyOptions {
  /** Why no action may run at all, as results show it. */
  readonly noActionsBecause?: string;
  /** The exact commands that may run. */
  readonly allowedActions?: ReadonlySet<string>;
  /** The exact commands that checks may run; absent if they may run what actions may. */
  readonly allowedCommands?: ReadonlySet<string>;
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
  refusal(command: string): string | undefined {
    const { noActionsBecause, allowedActions } = this.#options;
    if (noActionsBecause !== undefined) return noActionsBecause;
    if (allowedActions !== undefined && !allowedActions.has(command)) {
      return "the command is not in this node's -allow-actions file";
    }
    return undefined;
  }

  /** Why this command of a check may not run here; `undefined` if it may. */
  commandRefusal(command: string): string | undefined {
    const { allowedCommands } = this.#options;
    if (allowedCommands === undefined) return this.refusal(command);
    if (allowedCommands.has(command)) return undefined;
    return "the command is not in this node's -allow-commands file";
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
}

/**
 * Reads the file of `-allow-actions` or `-allow-commands`: one command a line, which must be equal to
 * that of a check; empty lines and lines that start with `#` are ignored. Raises `UsageError` for a
 * file with NUL bytes, which no command can hold.
 */
export function parseAllowedCommands(text: string, options: { source: string }): Set<string> {
  const commands = new Set<string>();
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (line.trim() === "" || line.startsWith("#")) continue;
    if (line.includes("\0")) {
      throw new UsageError(
        `${options.source} line ${index + 1} holds a NUL byte; expected one shell command a line`,
      );
    }
    // Blanks at the end of a line mean nothing to the shell, unless a backslash escapes one.
    const trimmed = line.trimEnd();
    commands.add(line).add(trimmed.endsWith("\\") ? line : trimmed);
  }
  return commands;
}
