/**
 * Follows the membership to choose the collectors. If this node is one, it also records the members that go down
 * and return, and takes over the summaries of those that are down.
 * @module
 */
import type { TimerSet } from "../../base/platform/timer_set.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { HistoryEvent } from "../../model/views/fleet_model.ts";
import { isUp } from "../../model/views/read_model.ts";
import type { Collector } from "./collector.ts";
import type { EventLog } from "./event_log.ts";
import { COLLECTORS, type FleetPeers, rankCollectors } from "./members.ts";
import type { Reader } from "./reader.ts";

/** Changes of the membership are gathered for this long before the collectors are chosen again. */
const DELAY_MS = 100;
/** Choosing the collectors reads all members, so the delay grows by this much for each member. */
const DELAY_MS_PER_MEMBER = 0.1;

export interface CollectorChoiceOptions {
  readonly peers: FleetPeers;
  readonly calls: PeerCalls;
  readonly timers: TimerSet;
  readonly history: Pick<EventLog, "append">;
  readonly reader: Pick<Reader, "read">;
  readonly collector: Pick<Collector, "keep">;
  /** Called after each choice, also if the names are the same. */
  readonly onChoice: (names: readonly string[], memberCount: number) => void;
}

/** The collectors as this node sees them. */
export class CollectorChoice {
  readonly #options: CollectorChoiceOptions;
  #names: readonly string[] = [];
  #delayMs = DELAY_MS;
  /** The events since the last choice; undefined unless another choice is planned. */
  #events: HistoryEvent[] | undefined;

  constructor(options: CollectorChoiceOptions) {
    this.#options = options;
  }

  /** Empty before the first choice. */
  get names(): readonly string[] {
    return this.#names;
  }

  /** Plans a new choice after any change of a member. `event` is given if it has gone down or returned. */
  memberChanged(event: HistoryEvent | undefined): void {
    if (this.#events === undefined) {
      this.#options.timers.after(this.#delayMs, () => this.choose());
      this.#events = [];
    }
    if (event !== undefined) this.#events.push(event);
  }

  /** Chooses the collectors now. */
  choose(): void {
    const { peers, calls, history, onChoice } = this.#options;
    const before = this.#names;
    const others = peers.peers();
    this.#delayMs = Math.max(DELAY_MS, others.length * DELAY_MS_PER_MEMBER);
    this.#names = rankCollectors(peers, calls, COLLECTORS);
    onChoice(this.#names, others.length + 1);
    const wasCollector = before.includes(peers.self.name);
    const isCollector = this.#names.includes(peers.self.name);
    if (wasCollector || isCollector) this.#events?.forEach((event) => history.append(event));
    this.#events = undefined;
    if (isCollector && !wasCollector) void this.#takeOver(before);
  }

  /** Copies the last states of members that are down from the other collectors, current and former. */
  async #takeOver(former: readonly string[]): Promise<void> {
    const { peers, reader, collector, timers } = this.#options;
    if (peers.peers().every(isUp)) return;
    const sources = new Set([...this.#names, ...former.filter((name) => isUp(peers.peer(name)))]);
    const { summaries } = await reader.read([...sources]);
    for (const [name, held] of summaries) {
      if (!isUp(peers.peer(name)) && !timers.closed) collector.keep(held);
    }
  }
}
