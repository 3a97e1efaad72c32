/**
 * The order of the batches that change hosts: guarantees 1 to 3 of `docs/reference/batches.md`. This file
 * assembles its parts.
 *
 * An origin writes a precedence into each such batch (`predecessors.ts`), from the batches that it has
 * (`newest_batches.ts`) and the ends of its own (`own_batches.ts`). A member starts them through its queue
 * (`batch_queue.ts`), which asks the other parts: `missing_batches.ts`, `open_targets.ts`, `overlaps.ts` with
 * `contact.ts`, and `rollout_ends.ts` with `latest_start.ts`.
 *
 * Invariants:
 * - Queued batches get their turns, and join the queues of their locks, in the order of their ranks.
 * - A batch starts beside an earlier one only with a proof that the earlier one was underway when it was sent.
 *   What the origin of the earlier batch says outranks what others infer.
 * - A batch that has ended stays ended if a member returns. A roll-out that can be resumed has not ended.
 * - A member starts no stage after a batch that was sent after the end of that roll-out.
 * - A target with conditions is matched after all earlier changes of tags.
 * - A node that accepts a batch learns of each unexpired predecessor that it would accept, whichever batches it
 *   refuses. A predecessor that it has given up on never runs.
 * - A rank says nothing about a batch that was sent after its own batch had finished here.
 * - Sending needs no round trip, unless the origin was away. A member asks only for a batch that would otherwise
 *   wait.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import { type ReadBody, readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID, batchIds } from "../../model/id_codec.ts";
import { matchesTarget } from "../../model/target.ts";
import { changesHost } from "../../checks/effects.ts";
import { compareRanks, UNDERWAY_MAX } from "../../model/precedence.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isSettled } from "../../gossip/batches/stages.ts";
import type { PeerView, ProgressChanged } from "../../gossip/batches/types.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { type Codec, count, decodeMessage, encodeMessage, row } from "../../base/msgpack_codec.ts";
import type { Lag } from "../../base/platform/lag.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import type { Clock, Random, Timers } from "../../base/platform/runtime.ts";
import { serveQueuedTags } from "../api/queued_tags.ts";
import type { DaemonEvents } from "../events.ts";
import { BatchQueue } from "./batch_queue.ts";
import { Contact } from "./contact.ts";
import { LatestStart } from "./latest_start.ts";
import type { Cutoff } from "./missing_batches.ts";
import { NewestBatches } from "./newest_batches.ts";
import { OpenTargets } from "./open_targets.ts";
import { type AskOrigin, Overlaps } from "./overlaps.ts";
import { hasAnnouncedAbsence, isAwaited, OwnBatches } from "./own_batches.ts";
import { Predecessors } from "./predecessors.ts";
import { RolloutEnds } from "./rollout_ends.ts";

/** Asks the origin of the `earlier` batches which of them were underway when `later` was sent. */
const WERE_UNDERWAY: Method<Parameters<AskOrigin>[1], readonly BatchId[]> = {
  name: "batch.overlaps",
  request: row({ earlier: batchIds(UNDERWAY_MAX), later: BATCH_ID }),
  response: batchIds(UNDERWAY_MAX),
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
  /** Whether the node has the state of an earlier session. */
  readonly hasState: boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** The ordering of one node. */
export class BatchOrder {
  readonly #options: BatchOrderOptions;
  readonly #contact: Contact;
  readonly #own: OwnBatches;
  readonly #rollouts: RolloutEnds;

  readonly queue: BatchQueue;
  readonly predecessors: Predecessors;
  readonly newest: NewestBatches;

  /** Raises `StoreError` and `WireError`. */
  constructor(options: BatchOrderOptions) {
    const { node, records, clock, timers, random } = options;
    const { dissemination: batches, peers, calls, lag: { suspendClock } } = node;
    const self = peers.self.name;
    const contact = new Contact(suspendClock);
    const overlaps = new Overlaps({
      self,
      clock: suspendClock,
      contact,
      askOrigin: (origin, question) => askOrigin(calls, origin, question),
    });
    const own = new OwnBatches({
      listMembers: (id) => batches.progress(id)?.keys() ?? [],
      isAwaited: (id, member) => isAwaited(batches.progress(id)?.get(member), peers.peer(member)),
      records: records("order.underway"),
    });
    const endRecords = records("order.ended_rollouts");
    this.#options = options;
    this.#contact = contact;
    this.#own = own;
    this.#rollouts = new RolloutEnds({ batches, peers, calls, records: endRecords });
    this.queue = this.#makeQueue(overlaps);
    const predecessors = new Predecessors({
      self,
      clock,
      batches,
      own,
      knowsEarlierEnds: options.hasState && !hasUnsettled(batches),
      listKnownUnderway: () => this.queue.listKnownUnderway(),
      listUnreachable: () => contact.listUnreachable(),
    });
    this.predecessors = predecessors;
    const parts = { batches, peers, calls, contact, predecessors, timers, random };
    this.newest = new NewestBatches({ ...parts, clock: suspendClock });
    this.#restore();
    this.#subscribe();
  }

  /** Call this for each accepted batch. If it is `targeted` and changes hosts, it must then enter the queue. */
  accepted(batch: Batch, { body, targeted }: { body: ReadBody; targeted: boolean }): void {
    const { dissemination: batches } = this.#options.node;
    const isChange = changesHost(body);
    if (batch.precedence === undefined && !isChange) return;
    this.predecessors.add(batch);
    this.#own.arrived(batch.id);
    if (batches.progress(batch.id)) this.#own.issued(batch);
    this.#rollouts.arrived(batch);
    if (body.type === "tags") batches.fixTargets(batch.id);
    if (isChange && targeted) this.queue.accepted(batch, "reserved");
    else if (isChange && this.#isCandidate(batch)) this.queue.accepted(batch, "candidate");
    else this.queue.accepted(batch);
  }

  #makeQueue(overlaps: Overlaps): BatchQueue {
    const { node: { dissemination: batches, peers }, records, clock, timers } = this.#options;
    const cutoffs = records("order");
    const [saved] = cutoffs.list();
    const ageMs = (id: BatchId) => batches.ageMs(id);
    return new BatchQueue({
      clock,
      timers,
      batches,
      overlaps,
      rollouts: this.#rollouts,
      targets: new OpenTargets({ batches, peers, records: records("order.open_targets") }),
      latest: new LatestStart({ ageMs, clock, records: records("order.latest_start") }),
      cutoff: saved && decodeMessage(saved[1], { codec: CUTOFF, what: "the order of batches" }),
      saveCutoff: (cutoff) => void cutoffs.put("cutoff", encodeMessage(CUTOFF, cutoff)),
    });
  }

  #restore(): void {
    const { dissemination: batches, peers } = this.#options.node;
    for (const { name, state, session } of peers.peers()) {
      this.#contact.memberChanged(name, state, session);
      this.#contact.break();
    }
    for (const batch of batches.batches().sort(compareRanks)) {
      if (batch.precedence === undefined && !changesHost(readBody(batch.body))) continue;
      this.predecessors.add(batch);
      this.queue.accepted(batch);
    }
    this.#own.reviewAll();
  }

  #subscribe(): void {
    const { node, events } = this.#options;
    const { peers, calls } = node;
    node.onHeard(() => this.#contact.heard());
    events.on("member_changed", ({ name }) => {
      if (name === peers.self.name) return;
      const peer = peers.peer(name);
      this.#contact.memberChanged(name, peer?.state, peer?.session);
      this.queue.review();
    });
    events.on("progress", (event) => this.#progressChanged(event));
    events.on("batch_excluded", ({ batchId }) => this.queue.refused(batchId));
    events.on("batch_expired", ({ batchId }) => {
      this.#rollouts.expired(batchId);
      this.queue.expired(batchId);
    });
    serveQueuedTags(calls, { batches: node.dissemination, peers });
    calls.serve(
      WERE_UNDERWAY,
      ({ earlier, later }) => earlier.filter((id) => this.#own.wasUnderway(id, later)),
    );
  }

  #progressChanged({ batchId, progress }: ProgressChanged): void {
    this.#rollouts.review(batchId, progress);
    const isResumed = progress.state === "pending" && this.#rollouts.isOpen(batchId);
    const resumed = isResumed ? this.#options.node.dissemination.batch(batchId) : undefined;
    if (resumed === undefined) this.#own.review(batchId);
    else this.#own.issued(resumed);
    if (hasAnnouncedAbsence(progress)) this.#own.detached(batchId);
  }

  /** Whether a batch that does not target this node would run here if the node had other tags. */
  #isCandidate({ id, held, origin, target }: Batch): boolean {
    const { dissemination: batches, peers: { self } } = this.#options.node;
    // An own batch without results is from before a loss of this node's state, and must not run again.
    const isLost = origin.name === self.name && batches.progress(id) === undefined;
    const { where, ...names } = target;
    return where !== undefined && !held && !isLost && matchesTarget(names, self);
  }
}

/** Whether this node still awaits a report on one of its batches. */
function hasUnsettled(batches: Dissemination): boolean {
  return batches.collections().some(({ members }) => !members.values().every(isSettled));
}

async function askOrigin(
  calls: PeerCalls,
  origin: string,
  question: Parameters<AskOrigin>[1],
): ReturnType<AskOrigin> {
  const result = await calls.call(origin, WERE_UNDERWAY, question);
  if (result.ok) return result.response;
  return result.failure === "unsupported" ? [] : undefined;
}
