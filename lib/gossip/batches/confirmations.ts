/**
 * The origin's end of `outbox.ts`: applies each report, and confirms it once it is durable.
 * @module
 */
import { encodeGossip } from "./codec.ts";
import { currentReference, dropUnexpected, type GossipContext, selfReference } from "./context.ts";
import type { LocalRuns } from "./local_runs.ts";
import type { RelayedMessage, ReportMessage } from "./messages.ts";
import type { Relays } from "./relays.ts";
import type { Results } from "./results.ts";

/** The parts of the machine that `Confirmations` uses. */
export interface ConfirmationsParts {
  readonly runs: LocalRuns;
  readonly results: Results;
  readonly relays: Relays;
}

/** The reports that one node receives. */
export class Confirmations {
  readonly #context: GossipContext;
  readonly #parts: ConfirmationsParts;

  constructor(context: GossipContext, parts: ConfirmationsParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Applies a report, and sends the confirmation back along the same route. */
  take(message: ReportMessage, relayed?: RelayedMessage): void {
    const { runs, results } = this.#parts;
    const { report, from } = message;
    const self = this.#context.peers.self.name;
    // A node that was renamed still collects for the batches that it issued under its former name.
    const collects = results.get(report.batchId) !== undefined ||
      (runs.originOf(report.batchId)?.name ?? self) === self;
    if (report.node !== from.name || !collects) {
      const detail = `a report on batch ${report.batchId} is not for this node`;
      return dropUnexpected(this.#context, from.name, detail);
    }
    if (results.report(report, () => this.#confirm(message, relayed))) return;
    dropUnexpected(this.#context, from.name, `a report of "${report.node}", which is not a member`);
  }

  #confirm({ report, from, nonce, datagram }: ReportMessage, relayed?: RelayedMessage): void {
    const { clock, peers } = this.#context;
    const { batchId, node, state } = report;
    const confirmed = { batchId, node, nonce, state, originMs: Math.floor(clock.wallMs()) };
    const message = encodeGossip({ type: "confirm", from: selfReference(peers), ...confirmed });
    const carried = { to: currentReference(peers, from), message, ...(datagram && { datagram }) };
    this.#parts.relays.answer(carried, `confirm ${batchId} ${state} ${node}`, relayed);
  }
}
