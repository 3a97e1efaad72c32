/**
 * Remembers when this session of the daemon has seen other members go down and return.
 * @module
 */
import type { Clock } from "../../base/platform/runtime.ts";
import { isUp } from "../../model/views/read_model.ts";
import type { FleetPeers } from "./members.ts";

/** The absences of the other members. */
export class MemberAbsences {
  readonly #peers: FleetPeers;
  readonly #clock: Clock;
  readonly #startMs: number;
  /** When members have failed or left, by the monotonic clock. */
  readonly #down = new Map<string, number>();
  /** The members in `#down` that this session has only read from its disk. */
  readonly #unheard = new Set<string>();
  /** When members have last returned that this session had seen go down, in Unix milliseconds. */
  readonly #returns = new Map<string, number>();

  constructor(peers: FleetPeers, clock: Clock) {
    this.#peers = peers;
    this.#clock = clock;
    this.#startMs = clock.nowMs();
  }

  /** Reads the state of a member. Returns what has happened to it, if it has gone down or returned. */
  update(name: string): "failed" | "left" | "returned" | undefined {
    const peer = this.#peers.peer(name);
    if (peer === undefined) {
      for (const each of [this.#down, this.#unheard, this.#returns]) each.delete(name);
      return undefined;
    }
    if (name === this.#peers.self.name || !peer.runsGossipcheck) return undefined;
    const wasUp = !this.#down.has(name);
    if (isUp(peer) === wasUp) return undefined;
    if (wasUp) {
      this.#down.set(name, this.#clock.nowMs());
      if (peer.unheard) this.#unheard.add(name);
      return peer.state === "left" ? "left" : "failed";
    }
    this.#down.delete(name);
    if (!this.#unheard.delete(name)) this.#returns.set(name, this.#clock.wallMs());
    return "returned";
  }

  /** For how long a member has been down. Only a shutdown also counts from before the start of this node. */
  downForMs(name: string): number {
    const { leftSinceMs = Infinity } = this.#peers.peer(name) ?? {};
    return this.#clock.nowMs() - Math.min(leftSinceMs, this.#down.get(name) ?? this.#startMs);
  }

  /** When a member has last returned after this session saw it go down, in Unix milliseconds. */
  findReturnMs(name: string): number | undefined {
    return this.#returns.get(name);
  }
}
