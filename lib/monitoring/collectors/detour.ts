/**
 * Relays a summary to a collector through another member, if the direct route fails. Otherwise a collector
 * that is cut off from a member would show that member's last summary as current.
 * @module
 */
import type { CallResult, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Random } from "../../base/platform/runtime.ts";
import type { Collector } from "./collector.ts";
import { type FleetPeers } from "./members.ts";
import { type Publication, RELAY } from "./methods.ts";
import { isUp } from "../../model/views/read_model.ts";

/** How many members are asked at once in each round, until one of them delivers the summary. */
const FAN_OUTS = [1, 4, 16, 64];
/** If this many members do not reach the collector either, it is probably down. */
const REFUSALS_MAX = 4;
/** Timeout of the call to a relay. */
const RELAY_TIMEOUT_MS = 3_000;
/** Timeout of the relay's call to the collector. */
const FORWARD_TIMEOUT_MS = 2_000;

export interface DetourOptions {
  readonly peers: FleetPeers;
  readonly calls: PeerCalls;
  readonly collector: Pick<Collector, "receive">;
  readonly random: Random;
}

/** Finds relays for this node, and acts as a relay for other members. */
export class Detour {
  readonly #options: DetourOptions;
  /** The member that has last delivered a summary of this node. */
  #relay: string | undefined;

  constructor(options: DetourOptions) {
    const { peers, calls, collector } = options;
    this.#options = options;
    calls.serve(RELAY, async (request) => {
      if (request.collector === peers.self.name) {
        collector.receive(request.member, request.publication);
        return true;
      }
      return isDelivered(await calls.call(request.collector, RELAY, request, FORWARD_TIMEOUT_MS));
    });
  }

  /** Resolves with whether the collector has the summary. Never rejects. */
  async send(collector: string, publication: Publication): Promise<boolean> {
    const { peers, calls } = this.#options;
    const request = { collector, member: peers.self.name, publication };
    const candidates = this.#candidates(collector);
    let refusals = 0;
    for (const fanOut of FAN_OUTS) {
      const relay = await Promise.any(
        candidates.splice(0, fanOut).map(async (name) => {
          const result = await calls.call(name, RELAY, request, RELAY_TIMEOUT_MS);
          if (isDelivered(result)) return name;
          if (result.ok) refusals++;
          throw new Error("not delivered");
        }),
      ).catch(() => undefined);
      this.#relay = relay ?? this.#relay;
      if (relay !== undefined) return true;
      if (refusals >= REFUSALS_MAX) break;
    }
    return false;
  }

  /** The last relay, then the members that are alive, then the suspect ones, in random order. */
  #candidates(collector: string): string[] {
    const { peers, calls, random } = this.#options;
    return peers.peers()
      .filter((peer) => isUp(peer) && peer.name !== collector && calls.supports(peer.name))
      .map(({ name, state }) => ({
        name,
        rank: name === this.#relay ? -1 : random.next() + Number(state === "suspect"),
      }))
      .sort((a, b) => a.rank - b.rank).map(({ name }) => name);
  }
}

function isDelivered(result: CallResult<boolean>): boolean {
  return result.ok && result.response;
}
