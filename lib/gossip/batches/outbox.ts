/**
 * Delivers a node's reports to their origins, until the origin confirms them. A small report is first
 * sent as a datagram, whose only ack is the confirmation; further attempts use the link, alternately
 * directly and through a random relay.
 * @module
 */
import { equals } from "@std/bytes";
import type { NodeReference } from "../../base/address.ts";
import { withJitter } from "../../base/platform/backoff.ts";
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { PACKET_MAX_BYTES, REPORT_NONCE_BYTES } from "../../base/limits.ts";
import { Delivery, type DeliveryPlan } from "../transport/delivery.ts";
import { type OnAnswer, Requests } from "../transport/requests.ts";
import { encodeGossip } from "./codec.ts";
import {
  collectorOf,
  deliveryRuntime,
  type GossipContext,
  isGone,
  selfReference,
  untilAnswered,
} from "./context.ts";
import type { BatchHistory } from "./history.ts";
import type { ConfirmMessage, NodeReport } from "./messages.ts";
import type { Relays } from "./relays.ts";
import { reportWay } from "./report_spread.ts";
import type { Results } from "./results.ts";
import type { LocalReport, RestoredReport } from "./types.ts";

/** Extra time to wait for the confirmation of a datagram, for the origin's commit and for pooling. */
const CONFIRM_DELAY_MS = 200;
/** Delay while the origin is failed, left or unknown; when it is alive again, the report is sent at once. */
const GONE_RETRY_MS = 600_000;
/** Reports are spread over this time when their origin comes back, and when this node starts. */
const WAKE_SPREAD_MS = 1_000;

/** A report, and where it goes. */
interface Addressed {
  readonly origin: NodeReference;
  readonly report: NodeReport;
  /** Sent with the report; a confirmation without it is forged. */
  readonly nonce: Uint8Array;
  /** The member that is to pool the next attempt with other reports. */
  pooledBy?: NodeReference | undefined;
}

/** One report on its way. */
interface Entry {
  readonly addressed: Addressed;
  readonly sinceMs: number;
  readonly delivery: Delivery;
  /** Whether the origin has confirmed it; a `done` report is not kept after that. */
  confirmed: boolean;
}

/** The parts of the machine that an `Outbox` uses. */
export interface OutboxParts {
  readonly history: BatchHistory;
  readonly relays: Relays;
  /** Receives the reports whose origin is this node. */
  readonly results: Results;
}

/** The reports of one node. */
export class Outbox {
  readonly #context: GossipContext;
  readonly #parts: OutboxParts;
  readonly #entries = new Map<BatchId, Entry>();
  readonly #clockRequests: Requests<number>;
  #bytes = 0;

  constructor(context: GossipContext, parts: OutboxParts) {
    this.#context = context;
    this.#parts = parts;
    const { clock } = context;
    this.#clockRequests = new Requests({ ...deliveryRuntime(context, "request"), clock });
  }

  /** The number of reports in the outbox. */
  get size(): number {
    return this.#entries.size;
  }

  /** Restores the reports that were not confirmed before a restart; `start` sends them. */
  restore(reports: Iterable<RestoredReport>): void {
    for (const { batchId, origin, passed, report } of reports) {
      this.#put(origin, { batchId, node: this.#self, state: "done", passed, report });
    }
  }

  /** Begins to send. */
  start(): void {
    for (const entry of this.#entries.values()) this.#wake(entry);
  }

  /** Adds a report; `running` waits a moment, because `done` may follow soon. */
  add(batchId: BatchId, origin: NodeReference, local: LocalReport): void {
    const held = this.#entries.get(batchId);
    if (held?.addressed.report.state === "done") return;
    if (held !== undefined && local.state === "running") return;
    const isWaitUnconfirmed = held !== undefined && statesWait(held) && !held.confirmed;
    const { addressed, delivery } = this.#put(origin, this.#reportOf(batchId, local));
    // A retransmission must not arrive after this report, or the origin would show a wait that has ended.
    if (isWaitUnconfirmed) this.#context.transport.withdrawAbandoned();
    if (local.state === "detached") return delivery.send();
    const { delayMs, relay } = this.#wayOf(addressed);
    addressed.pooledBy = relay;
    const waitMs = delayMs +
      (local.state === "running" ? this.#context.settings.runningAfterMs : 0);
    if (waitMs === 0) delivery.send();
    else delivery.sendAfter(waitMs);
  }

  /**
   * Asks the origin of a batch that runs here for its wall clock. The request is a `running` report:
   * every release states its clock in the confirmation.
   */
  askClock(batch: Batch, timeoutMs: number, done: OnAnswer<number>): void {
    const report = this.#reportOf(batch.id, { state: "running" });
    const planOf = (nonce: Uint8Array) => this.#planOf({ origin: batch.origin, report, nonce });
    const ask = () => this.#clockRequests.ask(planOf, timeoutMs, done);
    // Never pool this request: the wait at the relay would make the clock reading less exact.
    const { delayMs } = reportWay(this.#context, { batch, bytes: Infinity });
    if (delayMs === 0) ask();
    else this.#context.effects.setTimer("request", delayMs, ask);
  }

  /** Sends the report on a batch again; false if there is none. */
  resend(batchId: BatchId): boolean {
    const entry = this.#entries.get(batchId);
    if (entry === undefined) return false;
    entry.confirmed = false;
    entry.delivery.send();
    return true;
  }

  /** Handles `confirm`. */
  confirm({ from, batchId, node, state, nonce, originMs }: ConfirmMessage): void {
    if (originMs !== undefined && this.#clockRequests.answer(nonce, originMs)) return;
    const entry = this.#entries.get(batchId);
    if (entry === undefined || node !== this.#self || !this.#mayConfirm(from.name, entry)) return;
    const { addressed } = entry;
    if (state === addressed.report.state && equals(nonce, addressed.nonce)) this.#confirmed(entry);
  }

  /** To be called when a member is alive (again): its reports are sent soon. */
  memberAlive(name: string): void {
    for (const entry of this.#entries.values()) {
      // An origin does not store waits, so it has lost them if it has restarted.
      const isDue = !entry.confirmed || statesWait(entry);
      if (!isDue || !this.#mayConfirm(name, entry)) continue;
      entry.confirmed = false;
      this.#wake(entry);
    }
  }

  /** Drops the reports that have waited too long. */
  expire(): void {
    const limit = this.#context.clock.nowMs() - this.#context.settings.reportKeepMs;
    for (const entry of this.#entries.values()) {
      if (entry.sinceMs <= limit && entry.addressed.report.state === "done") this.#abandon(entry);
    }
  }

  get #self(): string {
    return this.#context.peers.self.name;
  }

  /** Whether a node is a report's origin, or the same machine under another name. */
  #mayConfirm(name: string, { addressed: { origin } }: Entry): boolean {
    return name === origin.name || name === collectorOf(this.#context.peers, origin).name;
  }

  #isReplaced(addressed: Addressed): boolean {
    return this.#entries.get(addressed.report.batchId)?.addressed !== addressed;
  }

  #reportOf(batchId: BatchId, local: LocalReport): NodeReport {
    return { batchId, node: this.#self, passed: false, report: new Uint8Array(0), ...local };
  }

  #wayOf({ origin, report: { batchId, report } }: Addressed): ReturnType<typeof reportWay> {
    const batch = this.#parts.history.whole(batchId)?.batch;
    if (batch === undefined || origin.name === this.#self) return { delayMs: 0 };
    return reportWay(this.#context, { batch, bytes: report.length });
  }

  #put(origin: NodeReference, report: NodeReport): Entry {
    const context = this.#context;
    const held = this.#entries.get(report.batchId);
    if (held !== undefined) this.#delete(held);
    const addressed = { origin, report, nonce: context.random.bytes(REPORT_NONCE_BYTES) };
    const plan = origin.name === this.#self
      ? untilAnswered(context, { send: () => this.#applyOwn(entry) })
      : this.#planOf(addressed);
    const entry: Entry = {
      addressed,
      sinceMs: context.clock.nowMs(),
      delivery: new Delivery(plan, deliveryRuntime(context, "report_retry")),
      confirmed: false,
    };
    this.#entries.set(report.batchId, entry);
    this.#bytes += report.report.length;
    const { maxReports, maxReportBytes } = context.settings;
    for (const oldest of this.#entries.values()) {
      if (this.#entries.size <= maxReports && this.#bytes <= maxReportBytes) break;
      if (oldest !== entry) this.#abandon(oldest);
    }
    return entry;
  }

  #planOf(addressed: Addressed): DeliveryPlan {
    const { peers, random, transport } = this.#context;
    let pooledAttempts = 0;
    return untilAnswered(this.#context, {
      sendDatagram: () => this.#sendDatagram(addressed),
      send: (attempt, failed) => {
        const { origin, nonce, report, pooledBy } = addressed;
        const { relays } = this.#parts;
        const to = collectorOf(peers, origin);
        const pooled = pooledBy !== undefined;
        addressed.pooledBy = undefined;
        if (pooled) pooledAttempts++;
        relays.send({
          to,
          message: encodeGossip({ type: "report", from: selfReference(peers), nonce, report }),
          relay: pooledBy ?? relays.relayFor(to, attempt + pooledAttempts),
          pooled,
          // The key prevents duplicates. In a long queue, retries would be added faster than they are sent.
          key: `report ${report.batchId} ${report.state}`,
          isAbandoned: () => report.waitsFor !== undefined && this.#isReplaced(addressed),
          done: (ok) => ok || failed(),
        });
      },
      isSlow: () => transport.isSlow(collectorOf(peers, addressed.origin).name),
      minDelayMs: () =>
        isGone(peers.peer(collectorOf(peers, addressed.origin).name))
          ? withJitter(GONE_RETRY_MS, random)
          : 0,
    });
  }

  /** Returns how long to wait for the confirmation; `undefined` if no datagram was sent. */
  #sendDatagram(addressed: Addressed): number | undefined {
    const { peers, transport } = this.#context;
    const { origin, nonce, report, pooledBy } = addressed;
    const next = (pooledBy ?? origin).name;
    // Datagrams have no congestion control: several reports at once are left to the link.
    if (this.#entries.size > 1 || report.report.length > PACKET_MAX_BYTES) return undefined;
    if (peers.peer(next)?.unverified) return undefined;
    const from = selfReference(peers);
    let message = encodeGossip({ type: "report", from, nonce, report, datagram: true });
    if (pooledBy !== undefined) {
      const carried = [{ to: collectorOf(peers, origin), message }];
      message = encodeGossip({ type: "relay", from, pooled: true, carried });
    }
    if (!transport.sendDatagram(next, message)) return undefined;
    // If no confirmation comes, the relay may be down, so the next attempt chooses a relay again.
    if (pooledBy !== undefined) addressed.pooledBy = this.#wayOf(addressed).relay;
    return transport.timeoutMs(next) + CONFIRM_DELAY_MS;
  }

  /** Applies a report whose origin is this node: nothing is sent, but it must become durable too. */
  #applyOwn(entry: Entry): void {
    const { report } = entry.addressed;
    this.#parts.results.report(report, () => {
      if (this.#entries.get(report.batchId) !== entry) return;
      if (report.state === "running") this.#delete(entry);
      this.#confirmed(entry);
    });
  }

  /** Handles a confirmation. Any report except `done` is kept, to be sent again if the origin asks. */
  #confirmed(entry: Entry): void {
    const { effects } = this.#context;
    const { batchId, state } = entry.addressed.report;
    entry.confirmed = true;
    entry.delivery.stop();
    if (state === "running") return;
    if (state === "detached") return effects.emit({ type: "detached_confirmed", batchId });
    if (state === "done") {
      this.#delete(entry);
      effects.persist({ type: "report_settled", batchId });
    }
    effects.emit({ type: "report_confirmed", batchId });
  }

  #wake({ delivery }: Entry): void {
    delivery.restartAfter(this.#context.random.next() * WAKE_SPREAD_MS);
  }

  #delete({ delivery, addressed: { report } }: Entry): void {
    delivery.stop();
    if (this.#entries.delete(report.batchId)) this.#bytes -= report.report.length;
  }

  #abandon(entry: Entry): void {
    this.#delete(entry);
    const { effects } = this.#context;
    const { origin, report: { batchId } } = entry.addressed;
    effects.emit({
      type: "dropped",
      reason: "too_many",
      from: origin.name,
      detail:
        `dropped the report on batch ${batchId}: it is too old, or too many reports are waiting`,
    });
    effects.persist({ type: "report_settled", batchId });
    effects.emit({ type: "report_abandoned", batchId });
  }
}

/** Whether a report says what its batch is waiting for. */
function statesWait({ addressed }: Entry): boolean {
  return addressed.report.waitsFor !== undefined;
}
