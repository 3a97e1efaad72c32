/**
 * The origin's end of `outbox.ts`: applies each report, and confirms it once it is durable.
 * @module
 */
import { encodeGossip } from "./codec.ts";
import { currentReference, dropUnexpected, type GossipContext, selfReference } from "./context.ts";
import type { Intake } from "./intake.ts";
import type { RelayedMessage, ReportMessage } from "./messages.ts";
import type { Relays } from "./relays.ts";
import type { Results } from "./results.ts";

/** Options of `Confirmations`. */
export interface ConfirmationsOptions {
  readonly context: GossipContext;
  /** Knows the origin of each batch. */
  readonly intake: Pick<Intake, "originOf">;
  /** Applies reports. */
  readonly results: Results;
  /** Answers reports that a relay has passed on. */
  readonly relays: Relays;
}

/** The reports that one node receives. */
export class Confirmations {
  readonly #options: ConfirmationsOptions;

  /** Keeps no state of its own. */
  constructor(options: ConfirmationsOptions) {
    this.#options = options;
  }

  /** Applies a report, and confirms it the way that it came. */
  take(message: ReportMessage, relayed?: RelayedMessage): void {
    const { context, intake, results } = this.#options;
    const { peers } = context;
    const { report, from } = message;
    const origin = intake.originOf(report.batchId)?.name ?? peers.self.name;
    // A node that was renamed still collects for the batches that it issued under its former name.
    const collects = origin === peers.self.name || results.get(report.batchId) !== undefined;
    if (report.node !== from.name || !collects) {
      const detail = `a report on batch ${report.batchId} not meant for us`;
      return dropUnexpected(context, { from: from.name, detail });
    }
    const isMember = results.report(report, () => this.#confirm(message, relayed));
    if (isMember) return;
    const detail = `a report of "${report.node}", which is no member`;
    dropUnexpected(context, { from: from.name, detail });
  }

  #confirm({ report, from, nonce, datagram }: ReportMessage, relayed?: RelayedMessage): void {
    const { context: { clock, peers, effects }, relays } = this.#options;
    const { batchId, node, state } = report;
    const confirmed = { batchId, node, nonce, state, originMs: Math.floor(clock.wallMs()) };
    const message = encodeGossip({ type: "confirm", from: selfReference(peers), ...confirmed });
    if (datagram && relayed === undefined && effects.sendDatagram(node, message)) return;
    const key = `confirm ${batchId} ${state} ${node}`;
    relays.answer({ to: currentReference(peers, from), message, key }, relayed);
  }
}
