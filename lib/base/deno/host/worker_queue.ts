/**
 * A queue of requests for one worker thread of `lib/daemon/workers`.
 * @module
 */
import { errorText, HostError } from "../../errors.ts";
import { onAbort } from "../../platform/on_abort.ts";
import { startTimer } from "../runtime.ts";

/** A worker takes 15 MB or more, so it ends after this time without work. */
const IDLE_MS = 2_000;
/** An upper bound on the file descriptors that starting a worker needs. */
const START_DESCRIPTORS = 16;

/** The name of a file in `lib/daemon/workers`. */
export type WorkerName = "worker" | "folder_worker" | "path_worker";

interface Job<Request, Reply> extends PromiseWithResolvers<Reply> {
  readonly request: Request;
}

/** Runs requests one after another in a worker thread, which it starts when it needs one. */
export class WorkerQueue<Request, Reply> {
  readonly #name: WorkerName;
  readonly #endsWorker: ((reply: Reply) => boolean) | undefined;
  readonly #waiting = new Set<Job<Request, Reply>>();
  #running: Job<Request, Reply> | undefined;
  #worker: Worker | undefined;
  #cancelIdleTimer = () => {};

  /** After a reply that `endsWorker` accepts, the next request gets a new thread. */
  constructor(name: WorkerName, endsWorker?: (reply: Reply) => boolean) {
    this.#name = name;
    this.#endsWorker = endsWorker;
  }

  /** Whether its thread is running, with or without a request. */
  get hasThread(): boolean {
    return this.#worker !== undefined;
  }

  /** Whether a request would start at once. */
  get isIdle(): boolean {
    return this.#running === undefined;
  }

  /**
   * Resolves with the worker's reply. Rejects with `HostError` if the worker fails or the signal
   * aborts. A request that has started then runs to its end or its time limit: `Worker.terminate` of
   * Deno 2.9 does not interrupt a running script, so a new worker would only add a busy thread.
   */
  async run(request: Request, signal?: AbortSignal): Promise<Reply> {
    const job = { request, ...Promise.withResolvers<Reply>() };
    const abort = () => {
      this.#waiting.delete(job);
      job.reject(new HostError("the check has ended"));
    };
    this.#waiting.add(job);
    if (signal?.aborted) abort();
    const forget = signal && onAbort(signal, abort);
    if (this.#running === undefined) this.#next();
    try {
      return await job.promise;
    } finally {
      forget?.();
    }
  }

  #next(): void {
    const [job] = this.#waiting;
    this.#running = job;
    this.#cancelIdleTimer();
    if (job === undefined) {
      this.#cancelIdleTimer = startTimer(IDLE_MS, () => this.#stop());
      return;
    }
    this.#waiting.delete(job);
    try {
      this.#worker ??= this.#start();
      this.#worker.postMessage(job.request);
    } catch (error) {
      // Defer the failure: with many queued jobs, failing them recursively would overflow the stack.
      queueMicrotask(() => this.#fail(errorText(error)));
    }
  }

  /** Fails the running job, and gives the next one a new worker. */
  #fail(message: string): void {
    this.#stop();
    const [reason] = message.split("\n");
    this.#running?.reject(new HostError(`the worker thread for checks failed: ${reason}`));
    this.#next();
  }

  #start(): Worker {
    const worker = startWorker(this.#name);
    worker.onmessage = ({ data: reply }: MessageEvent<Reply>) => {
      if (this.#endsWorker?.(reply)) this.#stop();
      this.#running?.resolve(reply);
      this.#next();
    };
    worker.onerror = (event) => {
      event.preventDefault();
      if (worker === this.#worker) this.#fail(event.message);
    };
    return worker;
  }

  #stop(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
  }
}

/** Starts a thread of `lib/daemon/workers`. Raises the errors of Deno. */
export function startWorker(name: WorkerName): Worker {
  mustHaveFreeDescriptors();
  return new Worker(workerUrl(name), { type: "module", name });
}

/** Raises Deno's error if too few descriptors are free. Starting a worker would then abort the process. */
function mustHaveFreeDescriptors(): void {
  const files: Deno.FsFile[] = [];
  try {
    while (files.length < START_DESCRIPTORS) files.push(Deno.openSync("/dev/null"));
  } finally {
    for (const file of files) file.close();
  }
}

/** The worker's module: that of the bundle, which `scripts/build/bundle.ts` sets, or else the source. */
function workerUrl(name: string): string {
  return (globalThis as { gossipcheckWorker?: string }).gossipcheckWorker ??
    new URL(`../../../daemon/workers/${name}.ts`, import.meta.url).href;
}
