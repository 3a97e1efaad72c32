/**
 * Reachability by transport: detects members that only one of UDP and TCP reaches, or only indirect
 * pings, marks them as degraded, and removes the mark when both work again (hashicorp/memberlist issue
 * 264).
 * @module
 */
import type { LocalNode } from "../local_node.ts";
import { below, type TrackedMember } from "../members.ts";
import type { Member } from "../types.ts";

export interface ReachabilityOptions {
  readonly node: LocalNode;
  /** Pings a member over TCP. */
  readonly checkStream: (record: TrackedMember) => void;
  /** Probes a member before its turn. */
  readonly probeSoon: (record: TrackedMember) => void;
}

/** Consecutive failures of one transport, while the other works, that make a member degraded. */
const FAILURES_TO_DEGRADE = 3;

/** Consecutive failures of each transport. */
interface Failures {
  packetFailures: number;
  streamFailures: number;
  /** Consecutive probes that only an indirect ping has passed. */
  indirectAcks: number;
  /** Whether a direct ack has come over UDP since TCP began to fail. */
  hasDirectAck: boolean;
}

/** Counts failures by transport for the members that have any. */
export class Reachability {
  readonly #node: LocalNode;
  readonly #options: ReachabilityOptions;
  readonly #failures = new Map<TrackedMember, Failures>();
  /** How many probes of a member are left until one that also goes over TCP. */
  readonly #untilCheck = new Map<TrackedMember, number>();

  constructor(options: ReachabilityOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /**
   * Pings a member that is being probed over TCP as well: in every `tcpCheckEvery`th probe of it,
   * counted from a random one so that the checks of all members spread, and always if TCP failed the
   * last time or the member answers only indirectly.
   */
  probed(record: TrackedMember): void {
    const { tcpCheckEvery, tcpPings } = this.#node.settings;
    if (!tcpPings || tcpCheckEvery === 0) return;
    const left = this.#untilCheck.get(record) ?? below(this.#node.options.random, tcpCheckEvery);
    this.#untilCheck.set(record, left === 0 ? tcpCheckEvery - 1 : left - 1);
    const { streamFailures = 0, indirectAcks = 0 } = this.#failures.get(record) ?? {};
    const isUncertain = streamFailures > 0 || indirectAcks >= FAILURES_TO_DEGRADE;
    if (isUncertain || left === 0) this.#options.checkStream(record);
  }

  /** Notes that a member answered over UDP, directly. */
  packetWorked(record: TrackedMember): void {
    const failures = this.#failures.get(record);
    if (failures === undefined) return;
    // The link is back: the failures of TCP were those of its cut.
    if (failures.indirectAcks >= FAILURES_TO_DEGRADE) failures.streamFailures = 0;
    failures.packetFailures = 0;
    failures.indirectAcks = 0;
    failures.hasDirectAck = failures.streamFailures > 0;
    this.#update(record, failures);
  }

  /** Notes that a member answered a probe through another member, and not directly. */
  onlyIndirectWorked(record: TrackedMember): void {
    if (record.index < 0) return;
    const failures = this.#failuresOf(record);
    failures.indirectAcks++;
    failures.hasDirectAck = false;
    this.#update(record, failures);
    if (failures.streamFailures === 0 || record.member.degraded === "indirect") return;
    this.#options.probeSoon(record);
  }

  /** Notes that a member answered a probe over TCP and not over UDP. */
  onlyStreamWorked(record: TrackedMember): void {
    const failures = this.#failuresOf(record);
    failures.packetFailures++;
    failures.streamFailures = 0;
    this.#update(record, failures);
    if (failures.packetFailures < FAILURES_TO_DEGRADE) this.#options.probeSoon(record);
  }

  /** Notes that a member answered over TCP. */
  streamWorked(record: TrackedMember): void {
    const failures = this.#failures.get(record);
    if (failures === undefined) return;
    failures.streamFailures = 0;
    this.#update(record, failures);
  }

  /** Notes that TCP to a member failed. */
  streamFailed(record: TrackedMember): void {
    const failures = this.#failuresOf(record);
    if (failures.streamFailures++ === 0) failures.hasDirectAck = false;
    this.#update(record, failures);
    if (failures.streamFailures < FAILURES_TO_DEGRADE) this.#options.probeSoon(record);
  }

  /** Removes the failures of a member, which has failed or left. */
  remove(record: TrackedMember): void {
    this.#failures.delete(record);
    this.#untilCheck.delete(record);
  }

  #failuresOf(record: TrackedMember): Failures {
    let failures = this.#failures.get(record);
    if (failures === undefined) {
      failures = { packetFailures: 0, streamFailures: 0, indirectAcks: 0, hasDirectAck: false };
      this.#failures.set(record, failures);
    }
    return failures;
  }

  #update(record: TrackedMember, failures: Failures): void {
    const { packetFailures, streamFailures, indirectAcks } = failures;
    if (packetFailures + streamFailures + indirectAcks === 0) this.#failures.delete(record);
    const degraded = this.#onlyTransport(record, failures);
    if (degraded === record.member.degraded) return;
    const { degraded: was, ...member } = record.member;
    const after: Member = degraded === undefined ? member : { ...member, degraded };
    this.#node.table.update(record, after);
    this.#node.emit({ type: "member_degraded", member: after, was });
  }

  #onlyTransport(
    record: TrackedMember,
    { packetFailures, streamFailures, indirectAcks, hasDirectAck }: Failures,
  ): Member["degraded"] {
    if (Math.min(streamFailures, indirectAcks) >= FAILURES_TO_DEGRADE) return "indirect";
    // If both transports fail and no indirect ping passes, a probe will suspect the member.
    const heard = hasDirectAck &&
      this.#node.nowMs() - record.ackedMs < this.#node.settings.streamTimeoutMs;
    if (streamFailures >= FAILURES_TO_DEGRADE && packetFailures === 0 && heard) return "udp";
    if (packetFailures >= FAILURES_TO_DEGRADE && streamFailures === 0) return "tcp";
    // A degraded member stays degraded until the failed transport works.
    if (record.member.degraded === "udp" && streamFailures > 0) return "udp";
    if (record.member.degraded === "tcp" && packetFailures > 0) return "tcp";
    return undefined;
  }
}
