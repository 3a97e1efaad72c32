/**
 * Asks the origins of running batches for their clocks, for the `clock` check.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import type { OriginView } from "../../checks/check_type.ts";
import { type ClockOffset, clockOffset } from "../../base/platform/clock_offset.ts";
import { formatDuration } from "../../base/duration.ts";
import { HostError } from "../../base/errors.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { SERVICE_TIMEOUT_MS } from "../../base/limits.ts";
import type { Answered } from "../../gossip/transport/requests.ts";
import type { Clock } from "../../base/platform/runtime.ts";

export interface OriginClocksOptions {
  /** The name of this node. */
  readonly node: string;
  readonly clock: Clock;
  readonly origins: Pick<Dissemination, "askClock">;
}

/** The requests of one node; checks of a batch that ask at the same time share one. */
export class OriginClocks {
  readonly #options: OriginClocksOptions;
  readonly #asked = new Map<BatchId, Promise<ClockOffset>>();

  constructor(options: OriginClocksOptions) {
    this.#options = options;
  }

  /** The origin of a batch, as its checks see it. */
  of(batch: Batch): OriginView {
    return {
      name: batch.origin.name,
      clockOffset: () => {
        const asked = this.#asked.get(batch.id) ??
          this.#ask(batch).finally(() => this.#asked.delete(batch.id));
        this.#asked.set(batch.id, asked);
        return asked;
      },
    };
  }

  async #ask(batch: Batch): Promise<ClockOffset> {
    const { node, clock, origins } = this.#options;
    if (batch.origin.name === node) return { offsetMs: 0, marginMs: 0 };
    const answered = await new Promise<Answered<number> | undefined>((resolve) =>
      origins.askClock(batch, SERVICE_TIMEOUT_MS, resolve)
    );
    if (answered === undefined) {
      const time = formatDuration(SERVICE_TIMEOUT_MS);
      throw new HostError(
        `${batch.origin.name}, which sent the batch, did not answer within ${time}`,
      );
    }
    const { response: originMs, roundTripMs } = answered;
    const answeredMs = clock.wallMs();
    const sentMs = answeredMs - roundTripMs;
    return clockOffset({ sentMs, receivedMs: originMs, transmittedMs: originMs, answeredMs });
  }
}
