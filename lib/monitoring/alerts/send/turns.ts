/**
 * A lock that keeps the senders of a receiver from sending at the same time, for example when their retries
 * coincide after an outage. The first sender grants the lock, which is called a turn. A node that gets no
 * response sends anyway, because a duplicate is better than a lost notification.
 * @module
 */
import { ENTRY_NAME } from "../../../gossip/replication/entry.ts";
import type { Method, PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { boolean, type Decoded, row } from "../../../base/msgpack_codec.ts";
import type { Clock } from "../../../base/platform/runtime.ts";

/** A turn ends after this time if its holder does not renew or return it. */
const TURN_MS = 15_000;
/** Time between two renewals of a turn. */
export const RENEW_MS: number = TURN_MS / 3;

/** A request for a turn, its release, or the response. */
export type TurnMessage = Decoded<typeof MESSAGE>;
const MESSAGE = row({
  receiver: ENTRY_NAME,
  /** In a request, whether the caller wants the turn; in the answer, whether it has it. */
  holds: boolean,
});

/** Takes, renews or returns a turn. */
export const TURN: Method<TurnMessage, TurnMessage> = {
  name: "notify.turn",
  hasPriority: true,
  request: MESSAGE,
  response: MESSAGE,
};

/** What the turns of a node need. */
export interface TurnsOptions {
  readonly calls: PeerCalls;
  /** The sender of a receiver that has the first rank; undefined if none is up. */
  readonly first: (receiver: string) => string | undefined;
  readonly clock: Clock;
}

/** Asks for turns, and gives them out. */
export class Turns {
  readonly #options: TurnsOptions;
  readonly #holders = new Map<string, { readonly node: string; readonly untilMs: number }>();

  constructor(options: TurnsOptions) {
    this.#options = options;
    options.calls.serve(TURN, (request, from) => this.#answer(request, from));
  }

  /** Takes or renews the turn. Resolves with false if another node has it. */
  take(receiver: string): Promise<boolean> {
    return this.#ask(receiver, true);
  }

  /** Returns the turn. */
  async leave(receiver: string): Promise<void> {
    await this.#ask(receiver, false);
  }

  async #ask(receiver: string, holds: boolean): Promise<boolean> {
    const { calls, first } = this.#options;
    const to = first(receiver);
    if (to === undefined) return true;
    const asked = await calls.call(to, TURN, { receiver, holds });
    if (!asked.ok) return true;
    return asked.response.holds;
  }

  #answer({ receiver, holds }: TurnMessage, from: string): TurnMessage {
    const { clock, first } = this.#options;
    const holder = this.#holders.get(receiver);
    const isFree = holder === undefined || holder.node === from || holder.untilMs <= clock.nowMs();
    if (isFree) this.#holders.delete(receiver);
    // Only receivers with senders are remembered, which bounds the map.
    if (isFree && holds && first(receiver) !== undefined) {
      this.#holders.set(receiver, { node: from, untilMs: clock.nowMs() + TURN_MS });
    }
    return { receiver, holds: isFree && holds };
  }
}
