/**
 * Announcements: a moment after a node got a batch it tells a member its id. A member that the push
 * along the tree has missed asks for the batch then (lazy push: Leitão, Pereira and Rodrigues,
 * "Epidemic broadcast trees", 2007). It is the next member by name, or the one after it if that does
 * not answer: so every member has one that tells it. A node that the push has missed tells a random
 * member too, since a whole part of the tree may lack the batch.
 * From then on the id is in the packets of SWIM for a while (`notices.ts`).
 * @module
 */
import type { BatchId } from "../batch/id.ts";
import { choosePeers } from "./random_peers.ts";
import { encodeGossip } from "./codec.ts";
import { type GossipContext, selfReference } from "./context.ts";
import { digestOf } from "./digests.ts";
import type { History } from "./history.ts";
import { Notices } from "./notices.ts";
import type { GossipTimer, Peer } from "./types.ts";

/** Shortest and longest period. An id waits for one to two, so that the push comes before it. */
const PERIOD_MIN_MS = 50;
const PERIOD_MAX_MS = 1_000;
/** The push takes a few hops, each as long as a message and its ack of late. */
const PERIOD_HOPS = 4;
/** A hop of a large batch takes at least as long as its bytes at 32 Mbit/s. */
const BYTES_PER_MS = 4_000;

/** Members that are told one after the other, until one acknowledges it. */
const MAX_ATTEMPTS = 5;

/** Ids on their way to one member. */
interface Announcement {
  readonly message: Uint8Array;
  /** The name of the member that was told last. */
  told: string;
  attempts: number;
}

/** Options of `Announcements`. */
export interface AnnouncementsOptions {
  readonly context: GossipContext;
  /** The batches that are remembered. */
  readonly history: History;
}

/** The ids that one node is to announce. */
export class Announcements {
  readonly #context: GossipContext;
  readonly #history: History;
  /** Ids that wait for less than a period. */
  #fresh = new Set<BatchId>();
  /** Ids that are announced when the timer fires. */
  #due = new Set<BatchId>();
  /** What no member has acknowledged yet. */
  readonly #unanswered = new Set<Announcement>();
  /** Of the timer; 0 if none is set. */
  #token = 0;
  #lastToken = 0;
  #cancelTimer: (() => void) | undefined;

  /** The ids that were announced of late. */
  readonly notices: Notices;

  /** Announces nothing yet. */
  constructor(options: AnnouncementsOptions) {
    this.#context = options.context;
    this.#history = options.history;
    this.notices = new Notices(options);
  }

  /** Announces a batch that was just received or cancelled, together with others. */
  add(id: BatchId): void {
    this.#fresh.add(id);
    this.notices.changed(id);
    if (this.#token === 0) this.#setTimer();
  }

  /** Handles a timer. */
  fire({ token }: GossipTimer & { type: "announce" }): void {
    if (token !== this.#token) return;
    for (const announcement of [...this.#unanswered]) {
      this.#tell(announcement, this.#nextMember(announcement.told));
    }
    this.#announce(this.#due);
    this.#due = this.#fresh;
    this.#fresh = new Set();
    if (this.#due.size + this.#unanswered.size > 0) this.#setTimer();
    else this.#token = 0;
  }

  #setTimer(): void {
    let bytes = 0;
    for (const id of this.#fresh) {
      bytes = Math.max(bytes, this.#history.whole(id)?.batch.content.length ?? 0);
    }
    const { sends, effects } = this.#context;
    const hopMs = Math.max(sends.latencyMs, bytes / BYTES_PER_MS);
    this.#token = ++this.#lastToken;
    const timer = { type: "announce", token: this.#token } as const;
    const periodMs = Math.min(PERIOD_MAX_MS, Math.max(PERIOD_MIN_MS, PERIOD_HOPS * hopMs));
    this.#cancelTimer = effects.setTimer(periodMs, timer);
  }

  #announce(due: ReadonlySet<BatchId>): void {
    const batches = this.#history.wholeOf([...due]);
    if (batches.length === 0) return;
    const message = encodeGossip(digestOf(batches, { from: selfReference(this.#context.peers) }));
    for (const batch of batches) this.notices.add(batch);
    const exclude = new Set([this.#context.peers.self.name]);
    const next = this.#nextMember(this.#context.peers.self.name);
    if (next !== undefined) exclude.add(next.name);
    // How a cancellation came is not remembered.
    const wasMissed = batches.some(({ pushed, cancelled }) => !pushed || cancelled);
    const others = wasMissed ? choosePeers(this.#context, { count: 1, exclude }) : [];
    for (const peer of [next, ...others]) {
      this.#tell({ message, told: "", attempts: 0 }, peer);
    }
  }

  #tell(announcement: Announcement, peer: Peer | undefined): void {
    this.#unanswered.delete(announcement);
    if (peer === undefined || announcement.attempts === MAX_ATTEMPTS) return;
    const { name, address } = peer;
    announcement.told = name;
    announcement.attempts++;
    this.#unanswered.add(announcement);
    this.#context.sends.send({
      ...{ to: { name, address }, message: announcement.message },
      done: (ok) => ok && this.#acknowledged(announcement),
    });
  }

  #acknowledged(announcement: Announcement): void {
    this.#unanswered.delete(announcement);
    if (this.#fresh.size + this.#due.size + this.#unanswered.size > 0) return;
    this.#cancelTimer?.();
    this.#token = 0;
  }

  /** The alive member that runs gossipcheck whose name follows in order; after the last one, the first. */
  #nextMember(name: string): Peer | undefined {
    let first: Peer | undefined;
    let next: Peer | undefined;
    for (const peer of this.#context.peers.peers()) {
      const isFirst = first === undefined || peer.name < first.name;
      const isNext = peer.name > name && (next === undefined || peer.name < next.name);
      if (!isFirst && !isNext) continue;
      if (peer.state !== "alive" || !peer.runsGossipcheck || peer.unverified) continue;
      if (isFirst) first = peer;
      if (isNext) next = peer;
    }
    return next ?? first;
  }
}
