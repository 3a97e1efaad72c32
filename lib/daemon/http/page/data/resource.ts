/**
 * Documents of the API that stay current: each is read again when the daemon announces a change.
 * @module
 */
import { useEffect, useState } from "../../../../base/npm/preact.ts";
import type { Topic } from "../../api/types.ts";
import { ApiError } from "./request.ts";
import { useConnectionState, useShell } from "./shell.ts";

/** The time until a failed request is repeated. */
const RETRY_MS = 2_000;

/** A document. It has neither `data` nor `error` until the first answer. */
export interface ApiResource<T> {
  readonly data?: T | undefined;
  readonly error?: ApiError | undefined;
  /** Whether `data` may be out of date, because the connection was interrupted after it was read. */
  readonly stale: boolean;
}

interface Read<T> extends Omit<ApiResource<T>, "stale"> {
  readonly path: string;
  /** The epoch of the connection; absent if a later request got no answer. */
  readonly epoch?: number;
}

/**
 * Reads a path, and reads it again whenever one of the topics changes. An empty path is not read.
 *
 * Only one request runs at a time. It is followed by a pause as long as the request took, and at least
 * `pauseMs`, so that a large fleet does not keep the daemon busy.
 *
 * If `pauseMs` is a function of the document, the path is polled: it is read again after each pause. A hidden tab
 * reads nothing.
 */
export function useResource<T>(
  path: string,
  topics: readonly Topic[],
  pauseMs: number | ((data: T) => number) = 0,
): ApiResource<T> {
  const { connection } = useShell();
  const state = useConnectionState(connection);
  const [read, setRead] = useState<Read<T>>();
  useEffect(() => {
    if (path === "") return undefined;
    let isActive = true;
    let isReading = false;
    let isDue = false;
    let leastPauseMs = typeof pauseMs === "number" ? pauseMs : 0;
    const readOnce = async () => {
      const { epoch } = connection;
      try {
        const data = await connection.request<T>(path);
        if (isActive) setRead({ path, epoch, data });
        if (typeof pauseMs === "number") return;
        leastPauseMs = pauseMs(data);
        isDue = true;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (!isActive) return;
        // If the daemon does not respond, keep the last data and show it as stale.
        setRead((last) =>
          error.status === 0 && last?.path === path && last.data !== undefined
            ? { path, data: last.data }
            : { path, epoch, error }
        );
        if (error.status === 400 || error.status === 404) return;
        isDue = true;
        await pause(RETRY_MS);
      }
    };
    const refresh = async () => {
      isDue = true;
      if (isReading) return;
      isReading = true;
      while (isDue && isActive && connection.state === "live") {
        isDue = false;
        const startMs = performance.now();
        await readOnce();
        await pause(Math.max(leastPauseMs, performance.now() - startMs));
      }
      isReading = false;
    };
    // The first event of a stream names all topics.
    const unsubscribe = connection.subscribe((changed) => {
      if (changed.some((topic) => topics.includes(topic))) refresh();
    });
    refresh();
    return () => {
      isActive = false;
      unsubscribe();
    };
  }, [connection, path]);
  if (read?.path !== path) return { stale: state === "lost" };
  return { data: read.data, error: read.error, stale: read.epoch !== connection.epoch };
}

function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
