/**
 * Assembles the ordering of batches that change hosts: their precedence at issue, and their queue.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import { type ReadBody, readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID } from "../../model/id_codec.ts";
import { changesHost } from "../../checks/effects.ts";
import { compareRanks } from "../../model/precedence.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isSettled } from "../../gossip/batches/stages.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import {
  boolean,
  type Codec,
  count,
  decodeMessage,
  encodeMessage,
  row,
} from "../../base/msgpack_codec.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import { BatchQueue, type Cutoff } from "../../checks/runner/batch_queue.ts";
import { Predecessors } from "../../checks/runner/predecessors.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { DaemonEvents } from "../events.ts";

/** Asks the origin of a batch whether it is still running on an alive member. */
const IS_UNDERWAY: Method<BatchId, boolean> = {
  name: "batch.underway",
  request: BATCH_ID,
  response: boolean,
};

/** The stored record of the batches that this node has skipped. */
export const CUTOFF: Codec<Cutoff> = row<Cutoff>({ by: BATCH_ID, rank: count(), wallMs: count() });

export interface BatchOrderOptions {
  readonly node: {
    readonly dissemination: Dissemination;
    readonly peers: PeerView;
    readonly calls: PeerCalls;
  };
  readonly events: DaemonEvents;
  readonly records: OpenRecords;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The ordering of one node. */
export interface BatchOrder {
  readonly predecessors: Predecessors;
  readonly queue: BatchQueue;
}

/** Starts the ordering. It must subscribe to `events` before the runs do. */
export function startBatchOrder(options: BatchOrderOptions): BatchOrder {
  const { node: { dissemination: batches, peers, calls }, events, clock, timers } = options;
  const records = options.records("order");
  const predecessors = new Predecessors({
    clock,
    awaitsAliveMember: (id) =>
      batches.progress(id)?.entries().some(([name, progress]) =>
        !isSettled(progress) && peers.peer(name)?.state === "alive"
      ) ?? false,
    allAlive: () => Iterator.from(peers.peers()).every(({ state }) => state === "alive"),
  });
  const [saved] = records.list();
  const queue = new BatchQueue({
    clock,
    timers,
    batches,
    isUnderway: async ({ id, origin }) => {
      const result = await calls.call(origin.name, IS_UNDERWAY, id);
      return result.ok && result.response;
    },
    cutoff: saved && decodeMessage(saved[1], { codec: CUTOFF, what: "the order of batches" }),
    saveCutoff: (cutoff) => void records.put("cutoff", encodeMessage(CUTOFF, cutoff)),
  });
  calls.serve(IS_UNDERWAY, (id) => predecessors.isUnderway(id));

  const add = (batch: Batch, body: () => ReadBody): boolean => {
    if (batch.precedence === undefined && !changesHost(body())) return false;
    predecessors.add(batch, batches.ageMs(batch.id) ?? 0);
    queue.accepted(batch);
    return true;
  };
  for (const batch of batches.batches().sort(compareRanks)) add(batch, () => readBody(batch.body));
  events.on("batch_accepted", ({ batch, body }) => {
    if (add(batch, () => body) && batches.progress(batch.id)) predecessors.issued(batch);
  });
  events.on("batch_settled", ({ batchId }) => predecessors.ended(batchId));
  return { predecessors, queue };
}
