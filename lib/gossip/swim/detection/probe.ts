/**
 * The probe cycle of the failure detector: a direct ping, then indirect pings and a ping over TCP,
 * then suspicion (SWIM section 3.1; Lifeguard section IV-A; memberlist's `probeNode`).
 * @module
 */
import { BoundedMap } from "../../../base/bounded_map.ts";
import type { Address } from "../../../base/platform/runtime.ts";
import { sameAddress } from "../../../base/address.ts";
import type { IndirectPing } from "../../wire/messages.ts";
import type { LocalNode } from "../local_node.ts";
import { isActive, type TrackedMember } from "../members.ts";
import type { OwnReachability } from "./own_reachability.ts";
import type { Reachability } from "./reachability.ts";
import type { SwimTimer } from "../types.ts";

export interface FailureDetectorOptions {
  readonly node: LocalNode;
  readonly reachability: Reachability;
  readonly own: OwnReachability;
  /** Called if a probe failed: the member answered neither directly nor indirectly nor over TCP. */
  readonly failed: (record: TrackedMember) => void;
  /** Pings a member over TCP; an ack comes back through `streamAck` with the same `sequence`. */
  readonly pingStream: (record: TrackedMember, ping: StreamPing) => void;
}

/** A ping over TCP that belongs to a probe. */
export interface StreamPing {
  /** Sequence number of the probe's direct pings. */
  readonly sequence: number;
  readonly timeoutMs: number;
}

/** The current probe. */
interface Probe {
  readonly record: TrackedMember;
  /** Of the direct pings, over UDP and TCP. Only the member itself receives it. */
  readonly sequence: number;
  /** Of the indirect pings, which their helpers receive. */
  readonly indirectSequence: number;
  deadlineMs: number;
  /** Time at which its next timeout is due. */
  timeoutDueMs: number;
  /** `due` once one of its timers was late: see `GRACE_INTERVALS`. */
  grace: "none" | "due" | "given";
  /** Cancel its timers. */
  readonly cancels: (() => void)[];
  /** Number of indirect pings that asked for a nack. */
  nacksWanted: number;
  nacks: number;
  streamAcked: boolean;
}

/** Maximum number of members that wait for a probe out of turn; further ones are ignored. */
const URGENT_MAX = 256;
/** Number of recent probes, the current one included, whose late acks still count. */
const RECENT_MAX = 16;
/** A timer that fires this late shows that the host is short of processor time. */
const LATE_MS = 25;
/**
 * A probe of which a timer was late gets this many more probe intervals, once. The ack may wait in this
 * node's own socket. And a batch keeps all members busy at the same time: they would suspect each other,
 * and the gossip about that would keep them busier still.
 */
const GRACE_INTERVALS = 2;

/** Probes one member after another. */
export class FailureDetector {
  readonly #node: LocalNode;
  readonly #options: FailureDetectorOptions;
  #probe: Probe | undefined;
  /** Whether a tick came during a probe: the next probe starts when this one ends. */
  #tickPending = false;
  #ticks = 0;
  /** Time at which the next tick is due. */
  #tickDueMs = Infinity;
  readonly #urgent = new Set<TrackedMember>();
  /** The members of recent probes by sequence number, and whether it is that of the direct pings. */
  readonly #recent = new BoundedMap<number, { record: TrackedMember; direct: boolean }>({
    max: 2 * RECENT_MAX,
  });

  constructor(options: FailureDetectorOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /** Probes a member before its turn; every other probe is for such members. */
  probeSoon(record: TrackedMember): void {
    if (this.#urgent.size < URGENT_MAX) this.#urgent.add(record);
  }

  /** Starts the next probe, or does so when the current one ends: one probe interval has passed. */
  tick(): void {
    const { probeIntervalMs } = this.#node.settings;
    const lateMs = this.#node.nowMs() - this.#tickDueMs;
    this.#tickDueMs = this.#node.nowMs() + probeIntervalMs;
    if (lateMs > probeIntervalMs) {
      // This process was stopped or starved: missing acks say nothing about the member.
      this.#node.awareness.apply(1);
      this.#abandon();
    }
    if (this.#probe !== undefined) {
      this.#tickPending = true;
      return;
    }
    this.#start();
  }

  /** Sends indirect pings after the first timeout, and another direct ping after each. */
  timeout(timer: SwimTimer & { readonly type: "probe_timeout" }): void {
    const probe = this.#probe;
    if (probe?.sequence !== timer.sequence) return;
    this.#noteLateness(probe, probe.timeoutDueMs);
    if (timer.attempt === 1) this.#sendIndirectPings(probe);
    // Under packet loss another ping costs least; its ack is the same.
    this.#ping(probe);
    this.#armTimeout(probe, timer.attempt + 1);
  }

  /** Ends the probe without an ack, or gives it its grace: suspects the member unless it answered over TCP. */
  deadline(timer: SwimTimer & { readonly type: "probe_deadline" }): void {
    const probe = this.#probe;
    if (probe?.sequence !== timer.sequence) return;
    const { awareness, settings } = this.#node;
    if (this.#node.nowMs() - probe.deadlineMs > settings.probeTimeoutMs) {
      awareness.apply(1);
      return this.#abandon();
    }
    this.#noteLateness(probe, probe.deadlineMs);
    if (probe.grace === "due") {
      probe.grace = "given";
      return this.#armDeadline(probe, GRACE_INTERVALS * settings.probeIntervalMs);
    }
    if (probe.streamAcked) {
      awareness.apply(-1);
      this.#options.reachability.onlyStreamWorked(probe.record);
      return this.#end(probe);
    }
    // Missing nacks indicate that this node's own network is unhealthy.
    awareness.apply(probe.nacksWanted > 0 ? probe.nacksWanted - probe.nacks : 1);
    this.#end(probe);
    if (isActive(probe.record.member.state)) this.#options.failed(probe.record);
  }

  /** Handles an ack in a packet. Returns false if `sequence` is not that of a recent probe. */
  ack(sequence: number, from: Address): boolean {
    const recent = this.#recent.get(sequence);
    if (recent === undefined) return false;
    const { record, direct } = recent;
    record.ackedMs = this.#node.nowMs();
    this.#options.own.answered("udp");
    if (direct && sameAddress(from, record.member.address)) {
      record.verified = true;
      this.#options.reachability.packetWorked(record);
    }
    const probe = this.#probe;
    if (probe?.sequence !== sequence && probe?.indirectSequence !== sequence) return true;
    if (!direct) this.#options.reachability.onlyIndirectWorked(record);
    this.#node.awareness.apply(-1);
    this.#end(probe);
    return true;
  }

  /** Handles a nack. Returns false if `sequence` is not that of a recent probe. */
  nack(sequence: number): boolean {
    if (this.#probe?.indirectSequence === sequence) {
      this.#probe.nacks = Math.min(this.#probe.nacks + 1, this.#probe.nacksWanted);
      return true;
    }
    return this.#recent.has(sequence);
  }

  /** Handles an ack to a ping over TCP. */
  streamAck(sequence: number): void {
    const record = this.#recent.get(sequence)?.record;
    if (record === undefined) return;
    record.ackedMs = this.#node.nowMs();
    this.#options.own.answered("tcp");
    if (this.#probe?.sequence === sequence) this.#probe.streamAcked = true;
  }

  #start(): void {
    const record = this.#next();
    if (record === undefined) return;
    const probe: Probe = {
      record,
      sequence: this.#node.nextSequence(),
      indirectSequence: this.#node.nextSequence(),
      deadlineMs: Infinity,
      timeoutDueMs: Infinity,
      grace: "none",
      cancels: [],
      nacksWanted: 0,
      nacks: 0,
      streamAcked: false,
    };
    this.#probe = probe;
    this.#recent.set(probe.sequence, { record, direct: true });
    this.#recent.set(probe.indirectSequence, { record, direct: false });
    this.#armDeadline(probe, this.#node.awareness.scale(this.#node.settings.probeIntervalMs));
    this.#armTimeout(probe, 1);
    this.#ping(probe);
    this.#options.reachability.probed(record);
  }

  #next(): TrackedMember | undefined {
    this.#ticks++;
    if (this.#ticks % 2 === 0) {
      for (const record of this.#urgent) {
        this.#urgent.delete(record);
        if (isActive(record.member.state)) return record;
      }
    }
    return this.#node.table.nextToProbe();
  }

  #ping(probe: Probe): void {
    const { member } = probe.record;
    const ping = this.#node.ping(probe.sequence, member.name);
    // Buddy system (Lifeguard section IV-C): the ping tells the member that it is suspect.
    const messages = member.state === "alive" ? [ping] : [ping, this.#node.suspect(probe.record)];
    this.#node.send(member.address, { messages, peer: probe.record, piggyback: true });
  }

  #sendIndirectPings(probe: Probe): void {
    const { settings, table, self } = this.#node;
    const { member } = probe.record;
    const helpers = table.selectActive({
      count: settings.indirectChecks,
      accept: (record) =>
        record !== probe.record && record.member.state === "alive" &&
        (record.member.degraded ?? "udp") === "udp",
    });
    for (const helper of helpers) {
      const wantsNack = helper.member.versions[1] >= 4;
      if (wantsNack) probe.nacksWanted++;
      const request: IndirectPing = {
        type: "indirectPing",
        sequence: probe.indirectSequence,
        target: member.address,
        targetName: member.name,
        wantsNack,
        source: { name: self.member.name, address: self.member.address },
      };
      this.#node.send(helper.member.address, {
        messages: [request],
        peer: helper,
        piggyback: true,
      });
    }
    if (!settings.tcpPings || member.versions[1] < 3) return;
    // On a busy host this timer may fire after the deadline.
    const timeoutMs = Math.max(0, probe.deadlineMs - this.#node.nowMs());
    this.#options.pingStream(probe.record, { sequence: probe.sequence, timeoutMs });
  }

  #noteLateness(probe: Probe, dueMs: number): void {
    if (probe.grace === "none" && this.#node.nowMs() - dueMs >= LATE_MS) probe.grace = "due";
  }

  #armDeadline(probe: Probe, delayMs: number): void {
    const { cancels, sequence } = probe;
    probe.deadlineMs = this.#node.nowMs() + delayMs;
    cancels.push(
      this.#node.options.effects.setTimer(delayMs, { type: "probe_deadline", sequence }),
    );
  }

  #armTimeout(probe: Probe, attempt: number): void {
    const { probeTimeoutMs } = this.#node.settings;
    const delayMs = attempt === 1 ? probeTimeoutMs : probeTimeoutMs / 2;
    probe.timeoutDueMs = this.#node.nowMs() + delayMs;
    if (probe.timeoutDueMs >= probe.deadlineMs) return;
    const { effects } = this.#node.options;
    const { cancels, sequence } = probe;
    cancels.push(effects.setTimer(delayMs, { type: "probe_timeout", sequence, attempt }));
  }

  #abandon(): void {
    this.#finish();
    this.#tickPending = false;
  }

  /** A timer of a probe that has ended would wake the node for nothing. */
  #finish(): void {
    for (const cancel of this.#probe?.cancels ?? []) cancel();
    this.#probe = undefined;
  }

  #end(probe: Probe): void {
    if (this.#probe !== probe) return;
    this.#finish();
    if (!this.#tickPending) return;
    this.#tickPending = false;
    this.#start();
  }
}
