/**
 * Sends a node's reports to their origins: each with back-off, alternately directly and through a
 * random relay, until the origin confirms it. A small report is first sent as a datagram: the
 * confirmation is its only ack, which halves the packets of the origin.
 * @module
 */
import { equals } from "@std/bytes";
import type { ConfirmMessage, NodeReport } from "./messages.ts";
import type { NodeReference } from "../address.ts";
import type { BatchId } from "../batch/id.ts";
import type { LocalReport, RestoredReport } from "./types.ts";
import { clockOffset } from "../clock_offset.ts";
import { backoffMs, withJitter } from "../backoff.ts";
import { PACKET_MAX_BYTES, REPORT_NONCE_BYTES } from "../limits.ts";
import { encodeGossip } from "./codec.ts";
import {
  collectorOf,
  type GossipContext,
  isGone,
  retryDelayMs,
  selfReference,
  sendVia,
} from "./context.ts";
import type { History } from "./history.ts";
import { choosePeers } from "./random_peers.ts";
import { reportWay } from "./report_spread.ts";

/** Wait for the confirmation of a datagram: a round trip between continents, and a commit. */
const DATAGRAM_TIMEOUT_MS = 300;
/** Delay after a send that failed; it doubles with each attempt. */
const FAILED_SEND_DELAY_MS = 200;
/** Delay while the origin is failed, left or unknown; when it is alive again, the report is sent at once. */
const GONE_RETRY_MS = 600_000;
/** Reports are spread over this when their origin comes back and at start. */
const WAKE_SPREAD_MS = 1_000;

/** One report on its way. */
interface Entry {
  readonly origin: NodeReference;
  readonly sinceMs: number;
  report: NodeReport;
  /** Whether `origin_clock` is to follow its confirmation. */
  asksClock: boolean;
  /** When it was sent first. */
  sentMs: number | undefined;
  /** Sent with the report; a confirmation without it is forged. */
  readonly nonce: Uint8Array;
  /** Whether the origin has confirmed it; a `done` report is not kept after that. */
  confirmed: boolean;
  /** The member that is to pool it with other reports; `undefined` once it was sent that way. */
  pooledBy: NodeReference | undefined;
  /** Attempts so far with this state, without the pooled one or the datagram. */
  attempt: number;
  /** Token of the timer that is not stale. */
  token: number;
  cancelTimer?: () => void;
}

/** The reports of one node. */
export class Outbox {
  readonly #context: GossipContext;
  readonly #history: History;
  readonly #takeOwn: (report: NodeReport, saved: () => void) => void;
  readonly #entries = new Map<BatchId, Entry>();
  #bytes = 0;
  #lastToken = 0;

  /** Holds nothing yet. `takeOwn` applies a report whose origin this node is, and calls back once it is durable. */
  constructor(
    options: {
      readonly context: GossipContext;
      readonly history: History;
      readonly takeOwn: (report: NodeReport, saved: () => void) => void;
    },
  ) {
    this.#context = options.context;
    this.#history = options.history;
    this.#takeOwn = options.takeOwn;
  }

  /** How many reports it holds. */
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
  add(options: {
    readonly batchId: BatchId;
    readonly origin: NodeReference;
    readonly report: LocalReport;
  }): void {
    const { batchId, origin, report } = options;
    const held = this.#entries.get(batchId);
    if (report.state === "running") {
      const { asksClock = false } = report;
      if (held !== undefined && !asksClock) return;
      const running: NodeReport = {
        ...{ batchId, node: this.#self, state: "running" },
        ...{ passed: false, report: new Uint8Array(0) },
      };
      const entry = this.#put(origin, held?.report ?? running);
      entry.asksClock = asksClock;
      const waitMs = asksClock ? 0 : this.#context.settings.runningAfterMs;
      return this.#schedule(entry, waitMs + this.#chooseWay(entry));
    }
    if (held?.report.state === "done") return;
    if (report.state === "detached") {
      const { awayMs, state } = report;
      const empty = { passed: false, report: new Uint8Array(0) };
      return this.#try(this.#put(origin, { batchId, node: this.#self, state, ...empty, awayMs }));
    }
    const { state, passed, report: bytes } = report;
    const entry = this.#put(origin, { batchId, node: this.#self, state, passed, report: bytes });
    const delayMs = this.#chooseWay(entry);
    if (delayMs === 0) this.#try(entry);
    else this.#schedule(entry, delayMs);
  }

  /** Sends the report on a batch again; false if there is none. */
  resend(batchId: BatchId): boolean {
    const entry = this.#entries.get(batchId);
    if (entry === undefined) return false;
    entry.confirmed = false;
    this.#try(entry);
    return true;
  }

  /** Handles `confirm`. */
  confirm(message: ConfirmMessage): void {
    const entry = this.#entries.get(message.batchId);
    if (
      entry === undefined || message.node !== this.#self ||
      !this.#mayConfirm(message.from.name, entry) || message.state !== entry.report.state ||
      !equals(message.nonce, entry.nonce)
    ) return;
    entry.confirmed = true;
    if (entry.asksClock && message.originMs !== undefined) {
      entry.asksClock = false;
      this.#compareClocks(entry, message.originMs);
    }
    if (message.state !== "running") this.#settle(entry);
  }

  /** Handles a timer. */
  fire(timer: { readonly batchId: BatchId; readonly token: number }): void {
    const entry = this.#entries.get(timer.batchId);
    if (entry !== undefined && entry.token === timer.token && !entry.confirmed) this.#try(entry);
  }

  /** To be called when a member is alive (again): its reports are sent soon. */
  memberAlive(name: string): void {
    for (const entry of this.#entries.values()) {
      if (!entry.confirmed && this.#mayConfirm(name, entry)) this.#wake(entry);
    }
  }

  /** Gives up reports that have waited too long. */
  expire(): void {
    const limit = this.#context.clock.nowMs() - this.#context.settings.reportKeepMs;
    for (const entry of this.#entries.values()) {
      if (entry.sinceMs <= limit && entry.report.state === "done") this.#abandon(entry);
    }
  }

  /** Whether a node is a report's origin, or the same machine under another name. */
  #mayConfirm(name: string, { origin }: Entry): boolean {
    return name === origin.name || name === collectorOf(this.#context.peers, origin).name;
  }

  /** The origin has read its clock between the first sending of the report and now. */
  #compareClocks(
    { sinceMs, sentMs = sinceMs, report: { batchId } }: Entry,
    originMs: number,
  ): void {
    const { clock, effects } = this.#context;
    const answeredMs = clock.wallMs();
    const offset = clockOffset({
      sentMs: answeredMs - (clock.nowMs() - sentMs),
      ...{ receivedMs: originMs, transmittedMs: originMs, answeredMs },
    });
    effects.emit({ type: "origin_clock", batchId, ...offset });
  }

  get #self(): string {
    return this.#context.peers.self.name;
  }

  /** Chooses how the report is sent first; returns the delay until then. */
  #chooseWay(entry: Entry): number {
    const { origin, report: { batchId, report } } = entry;
    const batch = this.#history.whole(batchId)?.batch;
    if (batch === undefined || origin.name === this.#self) return 0;
    // In a pool it would wait, and the origin's clock would be known less exactly.
    const bytes = entry.asksClock ? Infinity : report.length;
    const { delayMs, relay } = reportWay(this.#context, { batch, bytes });
    entry.pooledBy = relay;
    return delayMs;
  }

  #put(origin: NodeReference, report: NodeReport): Entry {
    const held = this.#entries.get(report.batchId);
    if (held !== undefined) this.#delete(held);
    const entry: Entry = {
      origin,
      sinceMs: this.#context.clock.nowMs(),
      report,
      ...{ asksClock: false, sentMs: undefined },
      nonce: this.#context.random.bytes(REPORT_NONCE_BYTES),
      confirmed: false,
      pooledBy: undefined,
      attempt: 0,
      token: ++this.#lastToken,
    };
    this.#entries.set(report.batchId, entry);
    this.#bytes += report.report.length;
    const { maxReports, maxReportBytes } = this.#context.settings;
    for (const oldest of this.#entries.values()) {
      if (this.#entries.size <= maxReports && this.#bytes <= maxReportBytes) break;
      if (oldest !== entry) this.#abandon(oldest);
    }
    return entry;
  }

  #delete(entry: Entry): void {
    entry.cancelTimer?.();
    if (!this.#entries.delete(entry.report.batchId)) return;
    this.#bytes -= entry.report.report.length;
  }

  #abandon(entry: Entry): void {
    this.#delete(entry);
    const { batchId } = entry.report;
    this.#context.effects.emit({
      type: "dropped",
      reason: "too_many",
      from: entry.origin.name,
      detail: `the report on batch ${batchId} is given up: too old, or too many newer ones wait`,
    });
    this.#context.records.keep({ type: "report_settled", batchId });
    this.#context.effects.emit({ type: "report_abandoned", batchId });
  }

  /** Applies a report whose origin is this node: nothing is sent, but it must become durable too. */
  #settleOwn(entry: Entry): void {
    this.#takeOwn(entry.report, () => {
      if (this.#entries.get(entry.report.batchId) !== entry) return;
      entry.token = ++this.#lastToken;
      entry.confirmed = true;
      this.#settle(entry);
    });
  }

  #settle(entry: Entry): void {
    const { batchId, state } = entry.report;
    // These are kept like a `running` report, to be sent again if the origin asks.
    if (state === "detached") {
      return this.#context.effects.emit({ type: "detached_confirmed", batchId });
    }
    if (state === "provisional") {
      return this.#context.effects.emit({ type: "report_confirmed", batchId });
    }
    this.#delete(entry);
    if (state === "running") return;
    this.#context.records.keep({ type: "report_settled", batchId });
    this.#context.effects.emit({ type: "report_confirmed", batchId });
  }

  #wake(entry: Entry): void {
    entry.attempt = 0;
    this.#schedule(entry, this.#context.random.next() * WAKE_SPREAD_MS);
  }

  #schedule(entry: Entry, delayMs: number): void {
    entry.token = ++this.#lastToken;
    const { batchId } = entry.report;
    const timer = { type: "report_retry", batchId, token: entry.token } as const;
    entry.cancelTimer?.();
    entry.cancelTimer = this.#context.effects.setTimer(delayMs, timer);
  }

  /** Returns whether the report was sent as a datagram. */
  #tryDatagram(entry: Entry): boolean {
    const { peers, effects, clock } = this.#context;
    const { origin: { name }, nonce, report } = entry;
    if (entry.sentMs !== undefined || report.report.length > PACKET_MAX_BYTES) return false;
    // Datagrams have no congestion control: several reports at once are left to the link.
    if (this.#entries.size > 1 || name === this.#self || peers.peer(name)?.unverified) return false;
    const from = selfReference(peers);
    const message = encodeGossip({ type: "report", from, nonce, report, datagram: true });
    if (!effects.sendDatagram(name, message)) return false;
    entry.sentMs = clock.nowMs();
    this.#schedule(entry, DATAGRAM_TIMEOUT_MS);
    return true;
  }

  #try(entry: Entry): void {
    const context = this.#context;
    const { pooledBy } = entry;
    if (pooledBy === undefined && this.#tryDatagram(entry)) return;
    entry.pooledBy = undefined;
    const attempt = pooledBy === undefined ? entry.attempt++ : 0;
    entry.sentMs ??= context.clock.nowMs();
    if (entry.origin.name === this.#self) {
      this.#schedule(entry, retryDelayMs(context, attempt));
      return this.#settleOwn(entry);
    }
    const to = collectorOf(context.peers, entry.origin);
    const exclude = new Set([to.name]);
    const [relay = pooledBy] = attempt % 2 === 1 ? choosePeers(context, { count: 1, exclude }) : [];
    const leastMs = isGone(context.peers.peer(to.name))
      ? withJitter(GONE_RETRY_MS, context.random)
      : 0;
    this.#schedule(entry, Math.max(leastMs, retryDelayMs(context, attempt)));
    const { token } = entry;
    sendVia(context, {
      to,
      message: encodeGossip({
        type: "report",
        from: selfReference(context.peers),
        nonce: entry.nonce,
        report: entry.report,
      }),
      relay,
      pooled: pooledBy !== undefined,
      // In a long queue, retries would be added faster than they are sent.
      key: `report ${entry.report.batchId} ${entry.report.state}`,
      done: (ok) => {
        if (ok || entry.token !== token) return;
        const pauseMs = backoffMs({
          attempt,
          firstMs: FAILED_SEND_DELAY_MS,
          maxMs: context.settings.retryMaxMs,
          random: context.random,
        });
        this.#schedule(entry, Math.max(leastMs, pauseMs));
      },
    });
  }
}
