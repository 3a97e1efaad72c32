/**
 * The summaries that this node keeps as a collector. They are stored on the disk, because a member that is
 * down cannot send its last state again.
 * @module
 */
import { encodeMessage, tryDecode } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  COLLECTED,
  type Collected,
  type CollectedPage,
  type Cursor,
  PAGE_MAX_BYTES,
  type Publication,
} from "./methods.ts";

/** A summary, and the end of its validity by the monotonic clock of this node. */
export interface Held extends Omit<Collected, "validMs"> {
  readonly untilMs: number;
}

/** Keeps the latest summary of each member that sends one. */
export class Collector {
  readonly #session: string;
  readonly #records: Records;
  readonly #clock: Clock;
  /** In the order of their revisions. */
  readonly #held = new Map<string, Held & { readonly revision: number }>();
  #revision = 0;

  /**
   * Restores the stored summaries as expired, so that they serve only as last known states. Raises
   * `StoreError`.
   */
  constructor(session: string, records: Records, clock: Clock) {
    this.#session = session;
    this.#records = records;
    this.#clock = clock;
    for (const [, bytes] of records.list()) {
      const stored = tryDecode(COLLECTED, bytes);
      if (stored !== undefined) this.#hold(heldOf({ ...stored, isRestored: true }, -Infinity));
    }
  }

  /** Stores the summary of a member, unless a later summary of the same session has already arrived. */
  receive(name: string, publication: Publication): void {
    const before = this.#held.get(name);
    if (before?.session === publication.session && before.sequence >= publication.sequence) return;
    const heardAtMs = Math.floor(this.#clock.wallMs());
    this.keep(heldOf({ ...publication, name, heardAtMs }, this.#clock.nowMs()));
  }

  /** Keeps a summary in memory and on the disk. */
  keep(held: Held): void {
    this.#hold(held);
    const bytes = encodeMessage(COLLECTED, { ...held, validMs: 0, isRestored: undefined });
    void this.#records.put(held.name, bytes, { lazy: true });
  }

  /** The summaries that have arrived after a cursor, as many as fit in a response. */
  read({ session, revision }: Cursor): CollectedPage {
    const after = session === this.#session ? revision : 0;
    const nowMs = this.#clock.nowMs();
    const unread = this.#held.values().filter((held) => held.revision > after)
      .map((held) => ({ ...held, validMs: Math.max(0, Math.floor(held.untilMs - nowMs)) }));
    const collected: Collected[] = [];
    const cursor = { session: this.#session, revision: after };
    let bytes = 0;
    for (const each of unread) {
      bytes += encodeMessage(COLLECTED, each).length;
      if (bytes > PAGE_MAX_BYTES && collected.length > 0) return { collected, cursor, more: true };
      collected.push(each);
      cursor.revision = each.revision;
    }
    return { collected, cursor, more: false };
  }

  /** Evicts the summaries for which `isNeeded` is false. */
  prune(isNeeded: (held: Held) => boolean): void {
    for (const [name, held] of this.#held) {
      if (isNeeded(held)) continue;
      this.#held.delete(name);
      void this.#records.put(name, undefined, { lazy: true });
    }
  }

  #hold(held: Held): void {
    this.#held.delete(held.name);
    this.#held.set(held.name, { ...held, revision: ++this.#revision });
  }
}

/** A summary that was received at `nowMs`. Its bytes are copied, so that the message can be freed. */
export function heldOf({ validMs, summary, ...rest }: Collected, nowMs: number): Held {
  return { ...rest, summary: summary.slice(), untilMs: nowMs + validMs };
}
