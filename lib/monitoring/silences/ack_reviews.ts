/**
 * Narrows and ends acknowledgements as their problems are resolved. While an acknowledgement lasts, the first
 * two alive members by name read the fleet's status, and write which problems it still covers. A client's
 * request never writes that.
 * @module
 */
import { equals } from "@std/bytes";
import { isTooOld } from "../../base/features.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { StartPhase } from "../../model/start_phase.ts";
import type { FleetView } from "../../model/views/fleet_model.ts";
import { encodeOpenProblems, narrowAck } from "./acks.ts";
import type { Silences } from "./silences.ts";

/** The number of members that review. The second is a backup for the first. */
const REVIEWERS = 2;
/** The time between two reviews. */
const REVIEW_MS = 2_000;
/** A newer acknowledgement is not reviewed, because the status may be older than it. */
const FRESH_ACK_MS = 3_000;

export interface AckReviewsOptions extends Runtime {
  readonly members: {
    readonly self: string;
    /** The names of the other members that are alive. */
    alive(): readonly string[];
    member(name: string): { readonly version?: string | undefined } | undefined;
  };
  readonly startPhase: Pick<StartPhase, "pending">;
  readonly silences: Pick<Silences, "acks" | "narrow">;
  readonly fleet: Pick<FleetView, "status">;
}

/** One node's part in the reviews of acknowledgements. */
export class AckReviews {
  readonly #options: AckReviewsOptions;
  readonly #timers: TimerSet;
  #isReviewer = false;
  #isPlanned = false;

  constructor(options: AckReviewsOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    this.holdsChanged();
  }

  /** Decides whether this node reviews. To be called with each `onChange` of the silences. */
  holdsChanged(): void {
    const { members, silences } = this.#options;
    const comesFirst = (name: string) =>
      name < members.self && !isTooOld(members.member(name) ?? {});
    this.#isReviewer = silences.acks().length > 0 &&
      members.alive().filter(comesFirst).length < REVIEWERS;
    this.#plan();
  }

  /** Reviews no more. */
  close(): void {
    this.#timers.close();
  }

  #plan(): void {
    if (!this.#isReviewer || this.#isPlanned) return;
    this.#isPlanned = true;
    this.#timers.after(REVIEW_MS, async () => {
      await this.#review();
      this.#isPlanned = false;
      this.#plan();
    });
  }

  async #review(): Promise<void> {
    const { fleet, log, silences, startPhase } = this.#options;
    // A node that lacks a schedule or a member would mistake their problems for resolved.
    if (startPhase.pending !== undefined) return;
    const status = await fleet.status();
    if (status.collectors.length === 0 || status.unjoinedPeers || this.#timers.closed) return;
    for (const ack of silences.acks(FRESH_ACK_MS)) {
      const open = narrowAck(ack, status);
      if (equals(encodeOpenProblems(open), encodeOpenProblems(ack))) continue;
      await silences.narrow(ack.id, open).catch((error: Error) =>
        log.write("error", "store_failed", error.message, { silence: ack.id })
      );
    }
  }
}
