/**
 * Decides when a daemon that has started may rely on what it knows of its cluster. Runs, rechecks, templates
 * and the notifier all wait for this phase.
 *
 * It normally ends within a second. After an outage of the whole cluster it lasts until all members are back,
 * or for 10 minutes (`gossip/replication/catch_up.ts`), because the last member to go down may have a newer
 * schedule. Notifications need only a majority: an outdated log causes at worst what a partition does. A
 * node that has met no member has no majority, even if it was the last one up: the others may have returned
 * and sent alerts since.
 * @module
 */
import { within } from "../base/platform/on_abort.ts";
import type { Timers } from "../base/platform/runtime.ts";
import type { Replication } from "../gossip/replication/replication.ts";
import type { StartPhase } from "../model/start_phase.ts";
import type { MemberView } from "./member_view.ts";

/** The deadline of `waitBriefly`, from its first call. */
const BRIEF_WAIT_MS = 15_000;

export interface CatchUpPhaseOptions {
  readonly replication: Pick<Replication, "catchingUp" | "hasMajority">;
  readonly members: Pick<MemberView, "isAlone">;
  readonly timers: Timers;
}

/** The catch-up of one session. */
export class CatchUpPhase implements StartPhase {
  readonly #options: CatchUpPhaseOptions;
  #briefWait: Promise<unknown> | undefined;

  constructor(options: CatchUpPhaseOptions) {
    this.#options = options;
  }

  get pending(): Promise<void> | undefined {
    const { replication: { catchingUp }, members } = this.#options;
    // A node that has lost its state seems alone only until the others find it, so this is not remembered.
    return catchingUp && !members.isAlone() ? catchingUp : undefined;
  }

  get hasMajority(): boolean {
    return this.pending === undefined || this.#options.replication.hasMajority;
  }

  async waitBriefly(): Promise<void> {
    const { replication: { catchingUp }, timers } = this.#options;
    if (catchingUp === undefined) return;
    this.#briefWait ??= within(catchingUp, BRIEF_WAIT_MS, timers);
    await this.#briefWait;
  }
}
