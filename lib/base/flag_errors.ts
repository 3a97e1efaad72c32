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

/** The value of a flag is wrong, or the file that it names. The message begins with `flag -NAME: `. */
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

/**
 * Runs `read` and puts `SOURCE: ` in front of the message of an error that it raises. A
 * `UsageError` or `AddressError` becomes a `UsageError` whose `cause` is the original; any other
 * error passes unchanged. If `read` returns a promise, a rejection is treated in the same way.
 */
export function withSource<T>(source: string, read: () => T): T {
  return wrapErrors(read, (cause) => new UsageError(`${source}: ${cause.message}`, { cause }));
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
