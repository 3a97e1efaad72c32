/**
 * Reads one document of the API again and again, without keeping the daemon busy.
 * @module
 */
import type { Connection } from "./connection.ts";
import { ApiError } from "./request.ts";

/** The time until a failed request is repeated. */
const RETRY_MS = 2_000;

/** How often a document is read. */
export interface ReadPace<T> {
  /** The shortest pause between two requests. Default: 0. */
  readonly pauseMs?: number;
  /** Polls: the document is read again after this time, even if no change is announced. */
  readonly findPollMs?: (data: T) => number;
}

/** The answer to a request, with the epoch of the connection in which it was sent. */
export interface ReadResult<T> {
  readonly data?: T;
  readonly error?: ApiError;
  readonly epoch: number;
}

export interface DocumentReaderOptions<T> extends ReadPace<T> {
  readonly connection: Pick<Connection, "request" | "epoch" | "state">;
  readonly path: string;
  readonly onResult: (result: ReadResult<T>) => void;
}

/**
 * Runs one request at a time. Each is followed by a pause that is at least as long as the request took. Nothing
 * is read without a live connection, so a hidden tab reads nothing.
 */
export class DocumentReader<T> {
  readonly #options: DocumentReaderOptions<T>;
  /** `busy`: in a request or its pause. `due`: busy, and another request must follow. */
  #state: "idle" | "busy" | "due" | "closed" = "idle";

  constructor(options: DocumentReaderOptions<T>) {
    this.#options = options;
  }

  /** Reads the document now, or after the current pause. */
  refresh(): void {
    if (this.#state === "busy") this.#state = "due";
    else if (this.#state === "idle" && this.#options.connection.state === "live") this.#read();
  }

  /** Reads nothing more, and drops the answer to a running request. */
  close(): void {
    this.#state = "closed";
  }

  async #read(): Promise<void> {
    const { connection, path, pauseMs = 0, findPollMs } = this.#options;
    const { epoch } = connection;
    const startMs = performance.now();
    let repeatMs: number | undefined;
    this.#state = "busy";
    try {
      const data = await connection.request<T>(path);
      this.#report({ data, epoch });
      repeatMs = findPollMs?.(data);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#report({ error, epoch });
      if (error.status !== 400 && error.status !== 404) repeatMs = RETRY_MS;
    }
    if (repeatMs !== undefined) this.refresh();
    const tookMs = performance.now() - startMs;
    setTimeout(() => this.#endPause(), Math.max(pauseMs, repeatMs ?? 0, tookMs));
  }

  #report(result: ReadResult<T>): void {
    if (this.#state !== "closed") this.#options.onResult(result);
  }

  #endPause(): void {
    if (this.#state === "closed") return;
    const isDue = this.#state === "due";
    this.#state = "idle";
    if (isDue) this.refresh();
  }
}
