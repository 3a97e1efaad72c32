/**
 * Declares that the former name of a renamed machine has left, so that it is never suspected.
 * `lib/gossip/identity/renamed.ts` then removes it.
 * @module
 */
import { splitHostPort } from "../../base/address.ts";
import type { FormerName } from "../journal/node_identity.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { Membership } from "../../gossip/swim/membership.ts";
import type { SwimEvent } from "../../gossip/swim/types.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/** How long after a renaming the former name is declared left: as long as failed members are kept. */
const RENAMED_KEEP_MS = 24 * 3_600_000;

export interface FormerNamesOptions {
  readonly names: readonly FormerName[];
  readonly membership: Pick<Membership, "formerNameLeft">;
  /** Its wall time measures how long ago the node was renamed. */
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Declares that the members with this node's former names have left. */
export class FormerNames {
  readonly #options: FormerNamesOptions;
  readonly #timers: TimerSet;

  constructor(options: FormerNamesOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
  }

  /** Handles an event of the membership. To be called with every event. */
  notice(event: SwimEvent): void {
    if (event.type !== "member_joined" && event.type !== "member_failed") return;
    const nowMs = this.#options.clock.wallMs();
    for (const { name, address, renamedWallMs } of this.#options.names) {
      if (name !== event.member.name || nowMs - renamedWallMs > RENAMED_KEEP_MS) continue;
      const { hostname: host, port } = splitHostPort(address);
      // Defer the call: the membership machine emits events in the middle of a state change.
      this.#timers.after(0, () => this.#options.membership.formerNameLeft(name, { host, port }));
    }
  }

  /** Ends everything. */
  close(): void {
    this.#timers.close();
  }
}
