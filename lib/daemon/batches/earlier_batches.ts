/**
 * Decides whether this node runs a batch that was issued before the daemon started, or before it joined.
 *
 * - A batch from before the first join was not meant for this machine, so it runs only if it merely observes.
 * - The node's journal may have been restored from a backup, or have had no room for the end of a batch. So it asks
 *   the origin whether it has already reported on it.
 * @module
 */
import { WireError } from "../../base/errors.ts";
import { bytes, oneOf } from "../../base/msgpack_codec.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import { CALL_MAX_BYTES, type Method, type PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Batch } from "../../model/batch.ts";
import { changesHost, runsCommand } from "../../checks/effects.ts";
import { type ReadBody, readBody } from "../../model/body.ts";
import type { Outcome } from "../../model/check.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID } from "../../model/id_codec.ts";
import { decodeReport, type Report } from "../../model/report.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { isUp } from "../../model/views/read_model.ts";
import type { FirstJoin } from "./first_join.ts";
import type { OriginAges } from "./origin_ages.ts";

/** Timeout of the call to an origin that is up. */
const UP_TIMEOUT_MS = 15_000;
/** Timeout of the call to an origin that is not up. */
const DOWN_TIMEOUT_MS = 2_000;

const REPORTS = ["nothing", "start", "end"] as const;
type Reported = typeof REPORTS[number];

/** Asks the origin of a batch what the caller has reported on it. */
const REPORTED: Method<BatchId, Reported> = {
  name: "batch.reported",
  request: BATCH_ID,
  response: oneOf(REPORTS),
};

/** Leaves room for the envelope of a response. */
const LOST_REPORT_MAX_BYTES = CALL_MAX_BYTES - 1024;

/** Asks the origin of a batch for the caller's own report. Empty if there is none, or if it is too large. */
const LOST_REPORT: Method<BatchId, Uint8Array> = {
  name: "batch.lost_report",
  request: BATCH_ID,
  response: bytes({ max: LOST_REPORT_MAX_BYTES }),
};

/** Why a batch must not run: the outcome of all its checks, unless the origin has returned this node's `report`. */
export type RerunRefusal = Outcome & { readonly report?: Report | undefined };

const NOT_MEANT: Outcome = {
  status: "skipped",
  reason: "the batch was sent before this node first joined the cluster",
  planned: true,
};
/** The origin may be waiting for a member with this name, so this must not count as a pass. */
const STATE_LOST: Outcome = {
  status: "error",
  reason: "not run: this node has lost its state since the batch was sent, and may be another " +
    "machine; send the batch again if it must run here",
};
const NOT_AGAIN: Readonly<Record<Reported, Outcome | undefined>> = {
  nothing: undefined,
  start: {
    status: "error",
    reason: "not run again: this node had started the batch, and has lost its record of that",
  },
  end: { status: "skipped", reason: "not run again: the origin has the report of this node" },
};

export interface EarlierBatchesOptions {
  readonly node: {
    readonly dissemination: Pick<Dissemination, "ageMs" | "batch" | "finalizeReport" | "progress">;
    readonly peers: PeerView;
    readonly calls: PeerCalls;
  };
  /** Whether this node's state is new although the cluster already knew its name. */
  readonly hasLostState: () => boolean;
  readonly firstJoin: Pick<FirstJoin, "isEarlier">;
  readonly ages: Pick<OriginAges, "findErrorMs">;
  /** An ephemeral node runs no batch from before its first join, even if that only observes. */
  readonly isEphemeral: boolean;
  readonly clock: Clock;
}

/**
 * Both sides of the question: asks the origins of earlier batches, and answers for this node's own batches.
 */
export class EarlierBatches {
  readonly #options: EarlierBatchesOptions;
  readonly #startMs: number;

  constructor(options: EarlierBatchesOptions) {
    const { node: { calls }, clock } = options;
    this.#options = options;
    this.#startMs = clock.nowMs();
    calls.serve(REPORTED, (id, from) => this.#answer(id, from));
    calls.serve(LOST_REPORT, (id, from) => {
      const progress = options.node.dissemination.progress(id)?.get(from);
      const fits = progress?.state === "done" && progress.report.length <= LOST_REPORT_MAX_BYTES;
      return fits ? progress.report : new Uint8Array();
    });
  }

  /**
   * Returns undefined for a batch that may run without asking, such as one issued during this session.
   * Otherwise returns a promise, which resolves with a refusal if the batch must not run.
   * `wasQueued` means that the journal shows the batch as not started.
   */
  findRefusal(
    batch: Batch,
    body: ReadBody,
    { wasQueued = false } = {},
  ): Promise<RerunRefusal | undefined> | undefined {
    const { node: { dissemination, peers }, ages, firstJoin } = this.#options;
    // No need to ask: the origin starts a held batch only on its members without a report, and every node needs
    // the keys.
    if (batch.held || body.type === "keys") return;
    const readAgeMs = () => dissemination.ageMs(batch.id) ?? 0;
    const decide = (errorMs: number) =>
      this.#decide(batch, body, { ageMs: readAgeMs() + errorMs, wasQueued });
    // A freeze of this node can add its duration to the age, which is at most the time since the join.
    const isDoubtful = isUp(peers.peer(batch.origin.name)) && firstJoin.isEarlier(readAgeMs()) &&
      !firstJoin.isEarlier(readAgeMs() / 2);
    return isDoubtful ? ages.findErrorMs(batch).then(decide) : decide(0);
  }

  #decide(
    batch: Batch,
    body: ReadBody,
    { ageMs, wasQueued }: { readonly ageMs: number; readonly wasQueued: boolean },
  ): Promise<RerunRefusal | undefined> | undefined {
    const { node: { peers }, clock, hasLostState, firstJoin } = this.#options;
    const isBeforeJoin = batch.origin.name !== peers.self.name && firstJoin.isEarlier(ageMs);
    if (isBeforeJoin && this.#options.isEphemeral) return Promise.resolve(NOT_MEANT);
    const isRefused = isBeforeJoin && !onlyObserves(body);
    if (!isRefused && (ageMs <= clock.nowMs() - this.#startMs || body.type !== "checks")) return;
    return this.#ask(batch).then(async (reported) => {
      const outcome = wasQueued && reported === "start" ? undefined : NOT_AGAIN[reported];
      if (outcome === undefined && isRefused) return hasLostState() ? STATE_LOST : NOT_MEANT;
      // A node with a new state may be another machine, of which the report is not true.
      if (outcome === undefined || reported !== "end" || hasLostState()) return outcome;
      return { ...outcome, report: await this.#fetchReport(batch) };
    });
  }

  async #fetchReport({ id, origin }: Batch): Promise<Report | undefined> {
    const asked = await this.#options.node.calls.call(origin.name, LOST_REPORT, id, UP_TIMEOUT_MS);
    try {
      return asked.ok && asked.response.length > 0 ? decodeReport(asked.response) : undefined;
    } catch (error) {
      if (error instanceof WireError) return undefined;
      throw error;
    }
  }

  /** A member that has lost a provisional report may run checks again, but not a batch that changes hosts. */
  #answer(id: BatchId, member: string): Reported {
    const { dissemination } = this.#options.node;
    const progress = dissemination.progress(id)?.get(member);
    if (progress?.state !== "done") return progress?.state === "running" ? "start" : "nothing";
    if (!progress.provisional) return "end";
    const batch = dissemination.batch(id);
    if (batch !== undefined && !changesHost(readBody(batch.body))) return "nothing";
    dissemination.finalizeReport(id, member);
    return "end";
  }

  async #ask({ id, origin: { name } }: Batch): Promise<Reported> {
    const { calls, peers } = this.#options.node;
    const timeoutMs = isUp(peers.peer(name)) ? UP_TIMEOUT_MS : DOWN_TIMEOUT_MS;
    const asked = await calls.call(name, REPORTED, id, timeoutMs);
    return asked.ok ? asked.response : "nothing";
  }
}

/** Whether a batch changes nothing, and runs no command of a user. */
function onlyObserves(body: ReadBody): boolean {
  return !changesHost(body) && !("checks" in body && body.checks.some(runsCommand));
}
