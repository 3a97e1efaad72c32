/**
 * Assembles the ordering of batches that change hosts: their precedence at issue, and their queue.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import { type ReadBody, readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID, batchIds } from "../../model/id_codec.ts";
import { changesHost } from "../../checks/effects.ts";
import { compareRanks, UNDERWAY_MAX } from "../../model/precedence.ts";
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
import { BatchQueue } from "./batch_queue.ts";
import { Contact } from "./contact.ts";
import type { Cutoff } from "./missing_batches.ts";
import { type AskOrigin, hasExactEnd, Overlaps } from "./overlaps.ts";
import { OwnBatches } from "./own_batches.ts";
import { Predecessors } from "./predecessors.ts";
import type { Lag } from "../../base/platform/lag.ts";
import type { Clock, Random, Timers } from "../../base/platform/runtime.ts";
import type { DaemonEvents } from "../events.ts";
import { NewestBatches } from "./newest_batches.ts";

/** Asks the origin of the `earlier` batches which of them were underway when `later` was sent. */
const WERE_UNDERWAY: Method<
  { readonly earlier: readonly BatchId[]; readonly later: BatchId },
  readonly BatchId[]
> = {
  name: "batch.overlaps",
  request: row({ earlier: batchIds(UNDERWAY_MAX), later: BATCH_ID }),
  response: batchIds(UNDERWAY_MAX),
};

/** Asks the origin of a batch whether it is underway now. Members of 0.10.0 have only this question. */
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
    readonly lag: Pick<Lag, "suspendClock">;
    onHeard(listener: () => void): void;
  };
  readonly events: DaemonEvents;
  readonly records: OpenRecords;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** The ordering of one node. */
export interface BatchOrder {
  readonly predecessors: Predecessors;
  readonly queue: BatchQueue;
  readonly newest: NewestBatches;
}

/** Starts the ordering. It must subscribe to `events` before the runs do. */
export function startBatchOrder(options: BatchOrderOptions): BatchOrder {
  const { node, events, clock, timers } = options;
  const { dissemination: batches, peers, calls } = node;
  const self = peers.self.name;
  const records = options.records("order");
  const contact = watchContact(options);
  const own = watchOwnBatches(options);
  const [saved] = records.list();
  const queue = new BatchQueue({
    clock,
    timers,
    batches,
    overlaps: new Overlaps({
      self,
      clock: node.lag.suspendClock,
      contact,
      askOrigin: (origin, question) => askOrigin(calls, origin, question),
    }),
    cutoff: saved && decodeMessage(saved[1], { codec: CUTOFF, what: "the order of batches" }),
    saveCutoff: (cutoff) => void records.put("cutoff", encodeMessage(CUTOFF, cutoff)),
  });
  const predecessors = new Predecessors({
    self,
    clock,
    batches,
    own,
    listWitnessed: () => queue.listWitnessed(),
    listUnreachable: () => contact.listUnreachable(),
  });

  const add = (batch: Batch, body: () => ReadBody): boolean => {
    if (batch.precedence === undefined && !changesHost(body())) return false;
    predecessors.add(batch);
    queue.accepted(batch);
    return true;
  };
  for (const batch of batches.batches().sort(compareRanks)) add(batch, () => readBody(batch.body));
  events.on("batch_accepted", ({ batch, body }) => {
    if (!add(batch, () => body)) return;
    own.arrived(batch.id);
    if (batches.progress(batch.id)) own.issued(batch);
  });
  const { random } = options;
  const parts = { batches, peers, calls, contact, predecessors, timers, random };
  const newest = new NewestBatches({ ...parts, clock: node.lag.suspendClock });
  return { predecessors, queue, newest };
}

function watchContact({ node, events }: BatchOrderOptions): Contact {
  const { peers, lag } = node;
  const contact = new Contact(lag.suspendClock);
  for (const { name, state } of peers.peers()) {
    contact.memberChanged(name, state);
    contact.break();
  }
  events.on("member_changed", ({ name }) => {
    if (name !== peers.self.name) contact.memberChanged(name, peers.peer(name)?.state);
  });
  node.onHeard(() => contact.heard());
  return contact;
}

/** Tracks the ends of this node's batches, and answers the questions of members about them. */
function watchOwnBatches({ node, events }: BatchOrderOptions): OwnBatches {
  const { dissemination: batches, peers, calls } = node;
  const own = new OwnBatches({
    listMembers: (id) => batches.progress(id)?.keys() ?? [],
    isAwaited: (id, member) => {
      const progress = batches.progress(id)?.get(member);
      if (progress === undefined || isSettled(progress)) return false;
      const hasAnnouncedAbsence = progress.state === "running" && !!progress.awayMs;
      return hasAnnouncedAbsence || peers.peer(member)?.state === "alive";
    },
  });
  events.on("progress", ({ batchId }) => own.review(batchId));
  calls.serve(IS_UNDERWAY, (id) => own.isUnderway(id));
  calls.serve(
    WERE_UNDERWAY,
    ({ earlier, later }) => earlier.filter((id) => own.wasUnderway(id, later)),
  );
  return own;
}

async function askOrigin(
  calls: PeerCalls,
  origin: string,
  { earlier, later }: Parameters<AskOrigin>[1],
): ReturnType<AskOrigin> {
  const ids = earlier.map(({ id }) => id);
  if (earlier.some(hasExactEnd)) {
    const result = await calls.call(origin, WERE_UNDERWAY, { earlier: ids, later: later.id });
    if (result.ok) return result.response;
    // An origin that was downgraded has restarted, and knows nothing.
    return result.failure === "unsupported" ? [] : undefined;
  }
  const results = await Promise.all(ids.map((id) => calls.call(origin, IS_UNDERWAY, id)));
  const answers = results.map((result) => result.ok ? result.response : undefined);
  return answers.includes(undefined) ? undefined : ids.filter((_, index) => answers[index]);
}
