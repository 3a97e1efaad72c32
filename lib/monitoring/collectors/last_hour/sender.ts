/**
 * Keeps the copies of this node's last hour up to date at its keepers.
 *
 * Invariants:
 * - A sample is sent within `DELAY_MAX_MS`, and an event within `EVENTS_MS`. Nothing is sent while nothing happens.
 * - A keeper that is new, has restarted or may have missed a chunk gets a whole copy.
 * @module
 */
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import type { Clock, Timers } from "../../../base/platform/runtime.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import type { FleetPeers } from "../members.ts";
import { buildChunk, type CopyContent, type CopySource } from "./chunks.ts";
import { CHUNK, CHUNKS_MAX, COPY_MAX_BYTES, KEEP } from "./methods.ts";
import type { KeeperRing } from "./ring.ts";

/** Nothing waits longer than this. It leaves time for a timeout and a retry within 90 s. */
const DELAY_MAX_MS = 70_000;
/** New samples wait until this long after the last chunk, so that two runs of `-every 1m` share one. */
const VALUES_MS = 125_000;
/** The same for events, for new keepers, and before the first retry. */
const EVENTS_MS = 10_000;
/** A chunk waits this long for the other results of the same run. */
const GATHER_MS = 1_000;
/** A copy is replaced at this age, so that it never has much more than an hour. */
const REPLACE_MS = 30 * 60_000;

export interface CopySenderOptions {
  readonly peers: FleetPeers;
  readonly ring: KeeperRing;
  readonly source: CopySource;
  readonly calls: Pick<PeerCalls, "call">;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The copy that a keeper has. Keepers with equal copies share this object, and so their next chunk. */
interface SentCopy {
  readonly content: CopyContent;
  readonly sequence: number;
  readonly chunks: number;
  readonly size: number;
  /** The monotonic time of its first chunk. */
  readonly startMs: number;
  /** The `#revision` that it has. */
  readonly revision: number;
}

/** The route to one session of a keeper. */
interface Route {
  readonly name: string;
  readonly session: string | undefined;
  /** The copy that it has if the calls in flight succeed. Undefined if it needs a whole one. */
  copy: SentCopy | undefined;
  failures: number;
}

/** Sends this node's chunks. */
export class CopySender {
  readonly #options: CopySenderOptions;
  #routes: readonly Route[] = [];
  #sequence = 0;
  /** Rises with each new sample or event; 0 while there is nothing to copy. */
  #revision = 0;
  #sentMs = -Infinity;
  #planned: { readonly atMs: number; readonly cancel: () => void } | undefined;

  constructor(options: CopySenderOptions) {
    this.#options = options;
  }

  /** To be called when there are new samples, or a new event. */
  noteNews(kind: "values" | "event"): void {
    this.#revision++;
    this.#plan(kind === "values" ? VALUES_MS : EVENTS_MS);
  }

  /** To be called when checks have changed. Whole copies replace the old ones, with what has become secret. */
  replaceCopies(): void {
    for (const route of this.#routes) route.copy = undefined;
    this.reviewKeepers();
  }

  /** To be called when a member has changed in any way. */
  reviewKeepers(): void {
    if (this.#revision > 0) this.#plan(EVENTS_MS);
  }

  /** Sends now what the keepers lack. */
  send(): void {
    const { peers, ring, clock } = this.#options;
    this.#planned?.cancel();
    this.#planned = undefined;
    if (this.#revision === 0) return;
    this.#routes = ring.listFollowers(peers.self.name).map((name) => {
      const session = peers.peer(name)?.session;
      return this.#routes.find((route) => route.name === name && route.session === session) ??
        { name, session, copy: undefined, failures: 0 };
    });
    const behind = this.#routes.filter(({ copy }) => copy?.revision !== this.#revision);
    const isOld = behind.some(({ copy }) => copy && clock.nowMs() - copy.startMs >= REPLACE_MS);
    for (const [copy, routes] of Map.groupBy(behind, ({ copy }) => isOld ? undefined : copy)) {
      this.#sendChunk(routes, copy);
    }
  }

  #plan(pauseMs: number): void {
    const { clock, timers } = this.#options;
    const nowMs = clock.nowMs();
    const atMs = Math.max(
      nowMs + GATHER_MS,
      Math.min(nowMs + DELAY_MAX_MS, this.#sentMs + pauseMs),
    );
    if (this.#planned !== undefined && this.#planned.atMs <= atMs) return;
    this.#planned?.cancel();
    this.#planned = { atMs, cancel: timers.after(atMs - nowMs, () => this.send()) };
  }

  #sendChunk(routes: readonly Route[], before: SentCopy | undefined): void {
    const { peers, source, calls, clock } = this.#options;
    const { chunk: built, content } = buildChunk(source, before?.content);
    const chunk = encodeMessage(CHUNK, built);
    const size = (before?.size ?? 0) + chunk.length;
    const chunks = (before?.chunks ?? 0) + 1;
    if (before && (size > COPY_MAX_BYTES || chunks > CHUNKS_MAX)) {
      return this.#sendChunk(routes, undefined);
    }
    this.#sentMs = clock.nowMs();
    const sequence = ++this.#sequence;
    const startMs = before?.startMs ?? this.#sentMs;
    const copy = { content, sequence, chunks, size, startMs, revision: this.#revision };
    const sent = { session: peers.self.session ?? "", sequence, previous: before?.sequence, chunk };
    for (const route of routes) {
      route.copy = copy;
      void calls.call(route.name, KEEP, sent).then((result) => {
        if (result.ok && result.response) route.failures = 0;
        else {
          route.copy = undefined;
          this.#plan(EVENTS_MS * ++route.failures);
        }
      });
    }
  }
}
