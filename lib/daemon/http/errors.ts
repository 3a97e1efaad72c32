/**
 * The errors that HTTP clients get: a status, a stable code and one line.
 * @module
 */
import { UsageError } from "../../base/errors.ts";

/** The HTTP status of each code. */
export const ERROR_STATUS = {
  bad_request: 400,
  unauthorized: 401,
  forbidden: 403,
  not_found: 404,
  bad_method: 405,
  too_large: 413,
  not_json: 415,
  internal: 500,
  busy: 503,
} as const;

/** A key of `ERROR_STATUS`. */
export type HttpErrorCode = keyof typeof ERROR_STATUS;

/** The body of every error of the API. */
export interface ErrorRecord {
  /** A one-line message for people. */
  readonly error: string;
  /** A stable code for programs. */
  readonly code: HttpErrorCode;
}

/** A request cannot be answered. */
export class HttpError extends Error {
  /** A stable code for programs. */
  readonly code: HttpErrorCode;

  /** `message` says what failed, the value, what was expected and what to do. */
  constructor(code: HttpErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** The error response for a client; undefined for an internal error. */
export function errorRecord(error: unknown): ErrorRecord | undefined {
  if (error instanceof HttpError) return { error: error.message, code: error.code };
  return error instanceof UsageError ? { error: error.message, code: "bad_request" } : undefined;
}
