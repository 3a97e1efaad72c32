/**
 * One node's part in keeping the last hour of each member. It sends its own measured values and events to two
 * _keepers_, is a keeper of two other members, and reads the copies of members that do not answer.
 *
 * Invariants:
 * - The work and the traffic for a living member do not depend on the size of the cluster.
 * - Of a check with `secret: true`, only outcomes leave the member.
 * - Members of a release without keepers get no call.
 * @module
 */
import type { OpenRecords } from "../../../base/platform/records.ts";
import type { Runtime } from "../../../base/platform/runtime.ts";
import { TimerSet } from "../../../base/platform/timer_set.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import type { HistoryEvent } from "../../../model/views/fleet_model.ts";
import type { CopySource } from "./chunks.ts";
import { CopyStore } from "./copy_store.ts";
import { CopyKeeper } from "./keeper.ts";
import type { CopyOrigin, LastHourReader } from "./last_hour.ts";
import { LastKnownStates, type LastKnownStatesOptions } from "./last_known.ts";
import { CopyReader } from "./reader.ts";
import { RecentEvents } from "./recent_events.ts";
import { KeeperRing } from "./ring.ts";
import { CopySender } from "./sender.ts";

export interface LastHoursOptions
  extends
    Pick<Runtime, "clock" | "timers">,
    Pick<CopyOrigin, "judge">,
    Pick<LastKnownStatesOptions, "peers" | "findLastAckMs"> {
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
}

/** The last hours, from construction to `close`. */
export class LastHours {
  readonly #options: LastHoursOptions & { readonly ring: KeeperRing };
  readonly #timers: TimerSet;
  readonly #events: RecentEvents;
  readonly #keeper: CopyKeeper;
  readonly #reader: CopyReader;
  #sender: CopySender | undefined;

  readonly read: LastHourReader;
  readonly states: LastKnownStates;

  /** Raises `StoreError`. */
  constructor(given: LastHoursOptions) {
    const { peers, clock, records, judge } = given;
    this.#timers = new TimerSet(given.timers);
    const options = { ...given, timers: this.#timers, ring: new KeeperRing(peers) };
    this.#options = options;
    this.#events = new RecentEvents(peers.self.name, clock, (check) => judge(check) === "secret");
    this.#keeper = new CopyKeeper({ ...options, store: new CopyStore(records("fleet.copies")) });
    this.#reader = new CopyReader(options);
    this.read = this.#reader.read;
    this.states = new LastKnownStates({ ...options, reader: this.#reader });
  }

  /** Begins to send this node's own copy. */
  startSending(values: Omit<CopySource, "events">): void {
    const source = { ...values, events: this.#events };
    this.#sender = new CopySender({ ...this.#options, source });
    if (this.#events.next > 0) this.#sender.noteNews("event");
  }

  /** To be called with each event of this node's history. */
  addEvent(event: HistoryEvent): void {
    if (this.#events.add(event)) this.#sender?.noteNews("event");
  }

  /** To be called when a check has added to the store of measured values. */
  valuesChanged(): void {
    this.#sender?.noteNews("values");
  }

  /** To be called when the checks of a schedule, or those that this node runs, may have changed. */
  checksChanged(): void {
    this.#sender?.replaceCopies();
    this.#reader.invalidate();
    this.states.invalidate();
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    this.#sender?.reviewKeepers();
    this.#keeper.memberChanged(name);
    this.#reader.invalidate(name);
    this.states.invalidate(name);
  }

  /** Sends what is new, without waiting for the keepers, and then nothing more. */
  close(): void {
    this.#sender?.send();
    this.#timers.close();
  }
}
