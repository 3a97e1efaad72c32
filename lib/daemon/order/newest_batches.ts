/**
 * Lets a node that was away fetch the newest batches before it issues one itself. Otherwise its batch would not
 * name them as predecessors, and could start before one that has long ended on the other members.
 *
 * The node believes only the batches that it accepts, and not the ids that a member names. It asks once after
 * each break of contact, so that other batches need no round trip.
 * @module
 */
import type { Request } from "../api/protocol.ts";
import { boolean } from "../../base/msgpack_codec.ts";
import { pause, within } from "../../base/platform/on_abort.ts";
import type { Clock, Random, Timers } from "../../base/platform/runtime.ts";
import { changesHost } from "../../checks/effects.ts";
import type { Contact } from "./contact.ts";
import type { Predecessors } from "./predecessors.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { sample } from "../../gossip/batches/sample.ts";
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { batchIds } from "../../model/id_codec.ts";
import { PREDECESSORS_MAX } from "../../model/precedence.ts";

/** A batch is delayed by at most this time. A node that is cut off must still be able to send one. */
const WAIT_MAX_MS = 2_000;
/** How long after its start a node may still be looking for its members. */
const REJOIN_MS = 1_000;
const POLL_MS = 20;
/** This long after a break, anti-entropy has brought the batches. */
const RECENT_MS = 60_000;
/** Several members are asked, since some may be down. */
const ASKED_MAX = 3;

/** Asks a member for the batches that its next batch would name as predecessors. */
const NEWEST: Method<boolean, readonly BatchId[]> = {
  name: "batch.newest",
  request: boolean,
  response: batchIds(PREDECESSORS_MAX),
};

export interface NewestBatchesOptions {
  readonly batches: Pick<Dissemination, "fetch" | "hasSeen">;
  readonly peers: PeerView;
  readonly calls: PeerCalls;
  readonly contact: Pick<Contact, "findBreakMs">;
  readonly predecessors: Pick<Predecessors, "listAfter">;
  /** The clock of `contact`. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** Both sides of the question. */
export class NewestBatches {
  readonly #options: NewestBatchesOptions;
  readonly #startMs: number;
  /** When the last attempt that got an answer began. */
  #askedMs = -Infinity;
  #attempt: Promise<void> | undefined;

  constructor(options: NewestBatchesOptions) {
    this.#options = options;
    this.#startMs = options.clock.nowMs();
    options.calls.serve(NEWEST, () => options.predecessors.listAfter().map(({ id }) => id));
  }

  /** Resolves when a request may be answered. Requests that wait keep their order. Never rejects. */
  async fetchBefore(request: Request): Promise<void> {
    const { clock, contact } = this.#options;
    const breakMs = contact.findBreakMs();
    const mayLackBatches = breakMs > this.#askedMs && clock.nowMs() - breakMs < RECENT_MS;
    const mustWait = mayLackBatches || this.#attempt !== undefined;
    if (!mustWait || !needsPrecedence(request)) return;
    this.#attempt ??= this.#fetch().finally(() => {
      this.#attempt = undefined;
    });
    await this.#attempt;
  }

  async #fetch(): Promise<void> {
    const { clock, peers, random, timers } = this.#options;
    await this.#awaitRejoin();
    const members = [...peers.peers()].filter((peer) => peer.state === "alive");
    if (members.length === 0) return;
    const startMs = clock.nowMs();
    const ended = new AbortController();
    const fetchFrom = async ({ name }: Peer) => {
      const newest = await this.#ask(name);
      this.#askedMs = Math.max(this.#askedMs, startMs);
      if (!ended.signal.aborted) await this.#awaitBatches(newest, name, ended.signal);
    };
    const first = Promise.any(sample(members, ASKED_MAX, random).map(fetchFrom));
    await within(first.catch(() => {}), WAIT_MAX_MS, timers);
    ended.abort();
  }

  /** A daemon serves clients before it has found its members again. */
  async #awaitRejoin(): Promise<void> {
    const { clock, peers, timers } = this.#options;
    const isAlone = () => Iterator.from(peers.peers()).every(({ state }) => state !== "alive");
    while (clock.nowMs() < this.#startMs + REJOIN_MS && isAlone()) {
      await new Promise<void>((resolve) => timers.after(POLL_MS, resolve));
    }
  }

  /** Rejects if the member does not answer. */
  async #ask(member: string): Promise<readonly BatchId[]> {
    const result = await this.#options.calls.call(member, NEWEST, true, WAIT_MAX_MS);
    if (!result.ok) throw new Error(result.failure);
    return result.response;
  }

  async #awaitBatches(ids: readonly BatchId[], member: string, signal: AbortSignal): Promise<void> {
    const { batches, timers } = this.#options;
    const listMissing = () => ids.filter((id) => !batches.hasSeen(id));
    batches.fetch(listMissing(), member);
    while (!signal.aborted && listMissing().length > 0) await pause(POLL_MS, timers, signal);
  }
}

/** A client asks for the precedence of a signed batch beforehand. */
function needsPrecedence(request: Request): boolean {
  if (request.type !== "check") return request.type === "precedence";
  return request.order.type === "unsigned" && changesHost(readBody(request.order.body));
}
