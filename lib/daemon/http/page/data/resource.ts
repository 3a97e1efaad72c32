/**
 * Documents of the API that stay current: each is read again when the daemon announces a change.
 * @module
 */
import { useEffect, useState } from "../../../../base/npm/preact.ts";
import type { Topic } from "../../api/types.ts";
import { DocumentReader, type ReadPace, type ReadResult } from "./reader.ts";
import type { ApiError } from "./request.ts";
import { useConnectionState, useShell } from "./shell.ts";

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

/** Reads a path, and reads it again whenever one of the topics changes. An empty path is not read. */
export function useResource<T>(
  path: string,
  topics: readonly Topic[],
  pace: ReadPace<T> = {},
): ApiResource<T> {
  const { connection } = useShell();
  const state = useConnectionState(connection);
  const [read, setRead] = useState<Read<T>>();
  useEffect(() => {
    if (path === "") return undefined;
    // If the daemon does not respond, keep the last data and show it as stale.
    const onResult = (result: ReadResult<T>) =>
      setRead((last) =>
        result.error?.status === 0 && last?.path === path && last.data !== undefined
          ? { path, data: last.data }
          : { path, ...result }
      );
    const reader = new DocumentReader({ ...pace, connection, path, onResult });
    // The first event of a stream names all topics.
    const unsubscribe = connection.subscribe((changed) => {
      if (changed.some((topic) => topics.includes(topic))) reader.refresh();
    });
    reader.refresh();
    return () => {
      reader.close();
      unsubscribe();
    };
  }, [connection, path]);
  if (read?.path !== path) return { stale: state === "lost" };
  return { data: read.data, error: read.error, stale: read.epoch !== connection.epoch };
}
