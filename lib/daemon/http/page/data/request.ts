/**
 * Requests to the daemon's JSON API. URLs are relative, so the web UI works under a proxy's prefix.
 * @module
 */

/** The time after which a request has failed. A history waits for the members that it asks. */
const TIMEOUT_MS = 30_000;

/** A request has failed. */
export class ApiError extends Error {
  /** The HTTP status; 0 if the daemon did not answer. */
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** A request that changes something. */
export interface Write {
  readonly method: "POST" | "DELETE";
  readonly body?: object;
}

/** The URL of a path of the API. */
export function apiUrl(path: string): string {
  return `api/v1/${path}`;
}

/** Resolves with the document of a path. Rejects with `ApiError`. */
export async function request<T>(path: string, write?: Write): Promise<T> {
  const options = write && {
    method: write.method,
    headers: { "Content-Type": "application/json" },
    ...(write.method === "POST" && { body: JSON.stringify(write.body ?? {}) }),
  };
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(apiUrl(path), { ...options, signal });
    const { ok, status } = response;
    if (ok) return status === 204 ? undefined as T : await response.json();
    // The error page of a proxy is not JSON.
    const answer = await response.json().catch(() => undefined);
    throw new ApiError(status, answer?.error ?? `the response has the HTTP status ${status}`);
  } catch (error) {
    throw error instanceof ApiError ? error : new ApiError(0, "the daemon does not answer");
  }
}

/** The message of an error as a sentence. */
export function describeError(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return `${message.charAt(0).toUpperCase()}${message.slice(1)}.`;
}
