/**
 * Prefixes for error messages: which flag, file or environment variable a bad value came from.
 *
 * @example
 * ```ts
 * import { assertThrows } from "@std/assert";
 * import { UsageError } from "./errors.ts";
 * import { inFlag, withSource } from "./flag_errors.ts";
 *
 * const read = (): string => {
 *   throw new UsageError("line 3 holds no key");
 * };
 * assertThrows(
 *   () => inFlag("-trusted-keys", () => withSource("keys.txt", read)),
 *   UsageError,
 *   "flag -trusted-keys: keys.txt: line 3 holds no key",
 * );
 * ```
 * @module
 */
import { AddressError, UsageError } from "./errors.ts";

/** The value of a flag, or the file that it names, is invalid. The message begins with `flag -NAME: `. */
export class FlagError extends UsageError {
  /** With its dash. */
  readonly flag: string;
  /** The message without the flag. */
  readonly problem: string;

  constructor(flag: string, problem: string, options: ErrorOptions = {}) {
    super(`flag ${flag}: ${problem}`, options);
    this.flag = flag;
    this.problem = problem;
  }
}

/** A line of a file, and what it defines. It is formatted as `fleet.yaml:3: schedule web`. */
export class FileLine {
  readonly file: string;
  /** From 1. */
  readonly line: number;
  readonly subject: string | undefined;

  constructor(file: string, line: number, subject?: string) {
    this.file = file;
    this.line = line;
    this.subject = subject;
  }

  /** Returns the same line with the given subject. */
  of(subject: string): FileLine {
    return new FileLine(this.file, this.line, subject);
  }

  toString(): string {
    return `${this.file}:${this.line}${this.subject === undefined ? "" : `: ${this.subject}`}`;
  }
}

/** Where a value came from. */
export type ValueSource = string | FileLine;

/** An error in a line of a file. The message begins with `FILE:LINE: `. */
export class LineError extends UsageError {
  readonly file: string;
  readonly line: number;
  /** The message without the file and the line. */
  readonly problem: string;

  constructor(place: FileLine, problem: string, options: ErrorOptions = {}) {
    super(`${place}: ${problem}`, options);
    this.file = place.file;
    this.line = place.line;
    this.problem = place.subject === undefined ? problem : `${place.subject}: ${problem}`;
  }
}

/**
 * Runs `read` and puts `SOURCE: ` in front of the message of an error that it raises. A
 * `UsageError` or `AddressError` becomes a `UsageError` whose `cause` is the original; any other
 * error passes unchanged. If `read` returns a promise, a rejection is treated in the same way.
 */
export function withSource<T>(source: ValueSource, read: () => T): T {
  return wrapErrors(
    read,
    (cause) =>
      source instanceof FileLine
        ? new LineError(source, cause.message, { cause })
        : new UsageError(`${source}: ${cause.message}`, { cause }),
  );
}

/** As `withSource`, for the value of a flag that is named with its dash. Raises `FlagError`. */
export function inFlag<T>(flag: string, read: () => T): T {
  return wrapErrors(read, (cause) => new FlagError(flag, cause.message, { cause }));
}

function wrapErrors<T>(read: () => T, wrap: (cause: Error) => Error): T {
  const rethrow = (error: unknown): never => {
    throw error instanceof UsageError || error instanceof AddressError ? wrap(error) : error;
  };
  try {
    const result = read();
    return result instanceof Promise ? result.catch(rethrow) as T : result;
  } catch (error) {
    return rethrow(error);
  }
}
