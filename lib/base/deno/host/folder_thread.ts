/**
 * Both ends of the worker threads that compare folders. The threads use blocking calls, so a hanging file
 * system blocks only one thread.
 * @module
 */
import { errorText, HostError } from "../../errors.ts";
import type { FolderCache, FolderReader, FolderThread } from "../../platform/folders.ts";
import { onAbort } from "../../platform/on_abort.ts";
import { startTimer } from "../runtime.ts";
import { openFolderCache } from "../storage/folder_cache.ts";
import { makeFolderReader } from "../storage/folder_reader.ts";
import { type FileIdentity, listLockedFiles } from "./locked_files.ts";
import { startWorker } from "./worker_queue.ts";

/** Jobs that run at once. */
const THREADS_MAX = 3;
/** A thread without a job ends after this time, and frees its memory. */
const IDLE_MS = 5_000;

interface JobMessage {
  readonly job: unknown;
  /** A shared flag, which is set to 1 to cancel the job. */
  readonly stop: Int32Array;
  readonly locked: readonly FileIdentity[];
  readonly cache: string | undefined;
}

type JobReply = { readonly result: unknown } | { readonly failure: string };

/** Runs jobs in worker threads. */
export class DenoFolderThread implements FolderThread {
  /** For each key, resolves when its job has ended, even if the caller has given up. */
  readonly #running = new Map<string, Promise<unknown>>();
  #idle: { readonly worker: Worker; readonly cancelEnd: () => void } | undefined;

  async run(
    job: unknown,
    { key, cache, signal }: Parameters<FolderThread["run"]>[1],
  ): Promise<unknown> {
    const stop = new Int32Array(new SharedArrayBuffer(4));
    const aborted = Promise.withResolvers<JobReply>();
    const abort = () => {
      Atomics.store(stop, 0, 1);
      aborted.resolve({ failure: `the work on ${key} was ended early` });
    };
    const forget = onAbort(signal, abort);
    if (signal.aborted) abort();
    while (!signal.aborted && (this.#running.has(key) || this.#running.size >= THREADS_MAX)) {
      await Promise.race([aborted.promise, ...this.#running.values()]);
    }
    const ended = signal.aborted
      ? undefined
      : this.#start({ job, stop, cache, locked: listLockedFiles() })
        .catch((error) => ({ failure: errorText(error) })).finally(() => this.#running.delete(key));
    if (ended) this.#running.set(key, ended);
    const reply = await Promise.race([aborted.promise, ended ?? aborted.promise]);
    forget();
    if ("failure" in reply) throw new HostError(reply.failure);
    return reply.result;
  }

  async #start(message: JobMessage): Promise<JobReply> {
    this.#idle?.cancelEnd();
    const worker = this.#idle?.worker ?? startWorker("folder_worker");
    this.#idle = undefined;
    const reply = await new Promise<JobReply>((resolve, reject) => {
      worker.onmessage = ({ data }) => resolve(data);
      worker.onerror = (event) => {
        event.preventDefault();
        worker.terminate();
        reject(new HostError(`the worker thread for folders failed: ${event.message}`));
      };
      worker.postMessage(message);
    });
    this.#keep(worker);
    return reply;
  }

  #keep(worker: Worker): void {
    if (this.#idle !== undefined) return worker.terminate();
    const cancelEnd = startTimer(IDLE_MS, () => {
      this.#idle = undefined;
      worker.terminate();
    });
    this.#idle = { worker, cancelEnd };
  }
}

/** Answers the jobs of a `DenoFolderThread`. To be called in a worker. */
export function serveFolderJobs(
  run: (
    job: never,
    host: { reader: FolderReader; cache: FolderCache | undefined; proceed: () => void },
  ) => unknown,
): void {
  const scope = globalThis as unknown as {
    onmessage: (event: MessageEvent<JobMessage>) => void;
    postMessage(reply: JobReply): void;
  };
  scope.onmessage = ({ data: { job, stop, locked, cache } }) => {
    const proceed = () => {
      if (Atomics.load(stop, 0) === 1) throw new HostError("it was ended early");
    };
    try {
      const host = {
        reader: makeFolderReader(locked),
        cache: cache === undefined ? undefined : openFolderCache(cache),
        proceed,
      };
      scope.postMessage({ result: run(job as never, host) });
    } catch (error) {
      const prefix = error instanceof HostError ? "" : "internal error: ";
      scope.postMessage({ failure: prefix + errorText(error) });
    }
  };
}
