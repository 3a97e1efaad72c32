/**
 * Both ends of the comparison of a large folder in the writer. The writer has the C library, which seals
 * need, and a repair would start it anyway. This only saves time: without a result, the caller uses a thread.
 * @module
 */
import { HostError, ignoreHostError } from "../../../base/errors.ts";
import type { FolderReader, WriterSystem } from "../../../base/platform/folders.ts";
import type { Host } from "../../../base/platform/host.ts";
import { KeyedLimiter } from "../../../base/platform/keyed_limiter.ts";
import type { Random } from "../../../base/platform/runtime.ts";
import type { WriterAnswer } from "../../../base/platform/writer.ts";
import type { WriterOrder } from "../../../checks/writer/operations.ts";
import { OrderContext } from "../../../checks/writer/order_context.ts";
import type { WantedFolder } from "./compare.ts";
import { type FolderJob, type FolderJobResult, runFolderJob } from "./jobs.ts";

/** Comparisons that run at once. Each may need its own process. */
const LIMITS = { active: 3, total: 3 };
/** The signal of the check ends a job earlier. */
const TIMEOUT_MS = 86_400_000;

/** A job whose list is in the store. */
export interface StoredFolderJob extends Omit<FolderJob, "wanted"> {
  readonly wanted: Omit<WantedFolder, "list">;
  readonly parts: readonly string[];
}

/** An order that may carry a job. It then has no steps, so an older writer does nothing. */
export interface ComparingOrder extends WriterOrder {
  readonly job?: StoredFolderJob;
}

interface ComparingAnswer extends WriterAnswer {
  readonly result?: FolderJobResult;
}

export interface WriterJobsOptions {
  readonly host: Pick<Host, "runWriter">;
  readonly random: Random;
  /** The directories of the chunks and of the fingerprints. */
  readonly store: string;
  readonly fingerprints: string;
}

/** The daemon's end. */
export class WriterJobs {
  readonly #options: WriterJobsOptions;
  readonly #limiter = new KeyedLimiter(LIMITS);
  /** The folders on which a killed writer hangs. Each further attempt would leave another process. */
  readonly #hanging = new Set<string>();

  constructor(options: WriterJobsOptions) {
    this.#options = options;
  }

  /** Resolves with `undefined` if the job fails or is aborted, or if the writer is older or cannot start. */
  async run(job: StoredFolderJob, signal: AbortSignal): Promise<FolderJobResult | undefined> {
    const { host, random, store, fingerprints } = this.#options;
    const { path } = job.wanted;
    if (!await this.#limiter.acquire(path, { signal })) return undefined;
    try {
      if (this.#hanging.has(path)) return undefined;
      const order: ComparingOrder = { store, fingerprints, steps: [], job };
      const limits = { timeoutMs: TIMEOUT_MS, outputLimitBytes: 0, signal };
      const ran = await ignoreHostError(
        host.runWriter(order, { id: random.bytes(16).toHex(), environment: {}, ...limits }),
      );
      if (ran && "survivors" in ran.end) this.#hanging.add(path);
      return (ran?.answer as ComparingAnswer | undefined)?.result;
    } finally {
      this.#limiter.release(path);
    }
  }
}

/** The writer's end: runs the job of an order. It changes only caches. */
export async function answerJob(
  order: ComparingOrder,
  system: WriterSystem,
  reader: FolderReader,
): Promise<ComparingAnswer> {
  const job = order.job!;
  try {
    const list = await new OrderContext(system, order).readList(job.parts);
    const cache = system.openCache(order.fingerprints!);
    const tools = { reader, cache, survey: system.survey, proceed() {} };
    return {
      status: 0,
      written: [],
      result: runFolderJob({ ...job, wanted: { ...job.wanted, list } }, tools),
    };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { status: 1, written: [], error: error.message };
  }
}
