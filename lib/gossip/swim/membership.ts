/**
 * The membership machine: SWIM with Lifeguard, compatible with hashicorp memberlist v0.7.0. It does
 * no I/O: packets, stream messages, timers and commands are its methods, and all effects go through
 * `SwimEffects`.
 *
 * Invariants:
 * - The incarnation number of this node never decreases.
 * - A member that has left is listed as alive again only after it has announced its return itself.
 * - A timer that fires late proves nothing: the node probes again before it decides.
 * - Handling a probe, a gossip round or a packet never loops over all members.
 * @module
 */
import type { Address } from "../../base/platform/runtime.ts";
import { WireError } from "../../base/errors.ts";
import { encodeMessage } from "../wire/codec.ts";
import type { PacketMessage, StreamMessage, UserMessage } from "../wire/messages.ts";
import { withJitter } from "../../base/platform/backoff.ts";
import { PERIODIC_TASKS, type PeriodicTask, taskIntervalMs, validateSettings } from "./config.ts";
import { LocalNode, type MembershipOptions } from "./local_node.ts";
import { addFormerMembers, Reaper } from "./failed_members.ts";
import { Answers, GossipRounds } from "./gossip_rounds.ts";
import { Joiner } from "./joiner.ts";
import { Leaver } from "./leaver.ts";
import { isActive, type TrackedMember } from "./members.ts";
import { NameCheck } from "./name_check.ts";
import { Packets } from "./packets.ts";
import { FailureDetector } from "./detection/probe.ts";
import { StateExchange } from "./push_pull.ts";
import { Reachability } from "./detection/reachability.ts";
import { OwnReachability } from "./detection/own_reachability.ts";
import { IndirectPings } from "./detection/indirect_pings.ts";
import { StateMessages } from "./state_messages.ts";
import { Streams } from "./streams.ts";
import type { Exchange, FormerMember, Member, StreamSender, SwimTimer } from "./types.ts";
import { SuspicionTimers } from "./detection/suspicion_timers.ts";
import { STREAM_TIMEOUT_MS, type Verified, Verifier } from "./verifier.ts";

export type { MembershipOptions } from "./local_node.ts";

/** A node that has not probed for this many intervals was frozen. */
const FROZEN_INTERVALS = 5;

/**
 * The membership of one node: joins and leaves the cluster, detects failed members, and spreads
 * changes. The host calls its methods and implements `SwimEffects`.
 */
export class Membership {
  readonly #node: LocalNode;
  readonly #suspicions: SuspicionTimers;
  readonly #stateMessages: StateMessages;
  readonly #reachability: Reachability;
  readonly #own: OwnReachability;
  readonly #detector: FailureDetector;
  readonly #indirectPings: IndirectPings;
  readonly #state: StateExchange;
  readonly #joiner: Joiner;
  readonly #streams: Streams;
  readonly #verifier: Verifier;
  readonly #reaper: Reaper;
  readonly #leaver: Leaver;
  readonly #gossip: GossipRounds;
  readonly #answers: Answers;
  readonly #names: NameCheck;
  readonly #packets: Packets;
  readonly #generations = new Map<PeriodicTask, number>();
  #started = false;
  #lastProbeMs: number | undefined;

  /** Raises `UsageError` if a setting is out of range. */
  constructor(options: MembershipOptions) {
    validateSettings(options.settings);
    const node = new LocalNode(options, {
      gossipSoon: () => this.#gossip.wake(),
      observe: (event) => {
        if (event.type === "refuted" && event.accusedAs !== "alive") this.#own.suspected();
      },
    });
    this.#node = node;
    this.#own = new OwnReachability({ node, pushPull: () => this.#pushPull() });
    this.#suspicions = new SuspicionTimers({
      node,
      expired: (record) => this.#stateMessages.expire(record),
      pingStream: (record, timeoutMs) => this.#streams.ping({ record, timeoutMs }),
    });
    this.#names = new NameCheck({ node });
    const answers = new Answers(node);
    this.#answers = answers;
    this.#stateMessages = new StateMessages({
      node,
      answers,
      names: this.#names,
      suspicions: this.#suspicions,
      failedOrLeft: (record) => this.#failedOrLeft(record),
    });
    this.#reachability = new Reachability({
      node,
      checkStream: (record) => this.#streams.ping({ record, timeoutMs: this.#streamCheckMs() }),
      probeSoon: (record) => this.#detector.probeSoon(record),
    });
    this.#detector = new FailureDetector({
      node,
      reachability: this.#reachability,
      own: this.#own,
      failed: (record) => this.#suspect(record),
      pingStream: (record, ping) => this.#streams.ping({ record, ...ping }),
    });
    this.#indirectPings = new IndirectPings({ node });
    this.#state = new StateExchange({
      node,
      stateMessages: this.#stateMessages,
      probeSoon: (record) => this.#detector.probeSoon(record),
    });
    this.#joiner = new Joiner({
      node,
      exchange: (purpose, to) => this.#streams.pushPull(purpose, to),
    });
    this.#streams = new Streams({
      node,
      state: this.#state,
      reachability: this.#reachability,
      own: this.#own,
      detector: this.#detector,
      joiner: this.#joiner,
      names: this.#names,
    });
    this.#verifier = new Verifier(node, this.#streams);
    this.#packets = new Packets({
      node,
      stateMessages: this.#stateMessages,
      suspicions: this.#suspicions,
      detector: this.#detector,
      indirectPings: this.#indirectPings,
      own: this.#own,
      names: this.#names,
    });
    this.#reaper = new Reaper({
      node,
      remove: (record) => this.#forget(record, { isEarly: false }),
    });
    this.#gossip = new GossipRounds({
      node,
      answers,
      leaver: () => this.#leaver,
      arm: (delayMs) => this.#arm("gossip", delayMs),
    });
    this.#leaver = new Leaver({
      node,
      gossip: () => this.#gossip.round(),
      exchanging: () => this.#streams.exchanging,
    });
  }

  /** Adds unknown members as failed, such as those from before a restart; emits nothing. */
  restore(former: readonly FormerMember[]): void {
    addFormerMembers(this.#node, former);
  }

  /** Starts the periodic tasks and broadcasts this node's alive message. */
  start(): void {
    if (this.#started) return;
    this.#started = true;
    this.#node.broadcasts.membership.queue(this.#node.name, encodeMessage(this.#node.ownAlive()));
    const { random } = this.#node.options;
    // The first delay is random, so that nodes that start together are not synchronized.
    for (const task of PERIODIC_TASKS) {
      this.#arm(task, this.#intervalMs(task) * random.next());
    }
  }

  /**
   * Joins through these addresses: opens a push/pull with each (with a few at random if they are
   * many) now, and again with back-off until each was reached. Each attempt emits `join_succeeded`
   * or `join_failed`.
   */
  join(addresses: readonly Address[]): void {
    if (!this.#node.leaving) this.#joiner.join(addresses);
  }

  /**
   * Rejoins through former members: opens a push/pull with a few of these addresses at random now,
   * and again with back-off until there is another member. Unlike with `join`, not each has to be
   * reached. Half of the few are from `likely`, a part of the addresses.
   */
  rejoin(addresses: readonly Address[], likely: readonly Address[] = []): void {
    if (!this.#node.leaving) this.#joiner.rejoin(addresses, likely);
  }

  /** Joins through these addresses no more: a name that had them has others. */
  forgetAddresses(addresses: readonly Address[]): void {
    this.#joiner.forget(addresses);
  }

  /** Whether this node has no other member, or has not reached one of these addresses yet. */
  seeks(addresses: readonly Address[]): boolean {
    return !this.#node.leaving && this.#joiner.seeks(addresses);
  }

  /** Whether `join` has not reached one of these addresses yet. */
  awaits(addresses: readonly Address[]): boolean {
    return this.#joiner.awaits(addresses);
  }

  /** Leaves the cluster: emits `left` once the broadcast is sent, after `timeoutMs` at the latest. */
  leave(timeoutMs: number): void {
    this.#leaver.leave(timeoutMs);
  }

  /** Declares a member left that this node was before it was renamed; see `StateMessages`. */
  formerNameLeft(name: string, address: Address): void {
    if (!this.#node.leaving) this.#stateMessages.formerNameLeft(name, address);
  }

  /** Removes a member now if it is failed or has left. It joins again if it is alive after all. */
  forget(name: string): void {
    const record = this.#node.table.get(name);
    if (record === undefined || isActive(record.member.state)) return;
    this.#forget(record, { isEarly: true });
  }

  /** When a member last acknowledged a ping of this node; `Infinity` for this node itself. */
  lastAckMs(name: string): number {
    return name === this.#node.name ? Infinity : this.#node.table.get(name)?.ackedMs ?? -Infinity;
  }

  /** Changes this node's metadata, at most 512 bytes, and broadcasts it. */
  updateMeta(meta: Uint8Array): void {
    if (this.#node.leaving) return;
    this.#node.updateSelf({ meta });
    this.#node.emit({ type: "member_updated", member: this.self() });
  }

  /**
   * Changes the address at which others reach this node, and broadcasts it. Nodes that run gossipcheck
   * accept it at once, since this node's session proves that it is the same process.
   */
  updateAddress(address: Address): void {
    if (this.#node.leaving) return;
    this.#node.updateSelf({ address });
    this.#node.emit({ type: "member_updated", member: this.self() });
    this.#pushPull();
  }

  /** Handles one datagram. Returns whether it is a valid packet from another member. */
  receivePacket(from: Address, bytes: Uint8Array): boolean {
    let messages: PacketMessage[];
    try {
      messages = this.#node.options.envelope.openPacket(bytes);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#node.drop(error.reason, { from, detail: error.message });
      return false;
    }
    const sender = this.#node.table.at(from);
    if (sender !== undefined) sender.heardMs = this.#node.nowMs();
    const receive = () => {
      for (const message of messages) this.#packets.receive(message, from);
    };
    if (this.#node.authenticates) receive();
    else this.#node.answerLimit.during(bytes.length, receive);
    this.#reaper.reapByCount();
    this.#pushPullIfDue();
    return sender !== undefined && sender !== this.#node.self;
  }

  /** Handles a message on a stream that another node opened; returns the encoded reply, if any. */
  receiveStream(
    from: StreamSender,
    message: Exclude<StreamMessage, UserMessage>,
  ): Uint8Array | undefined {
    const reply = this.#streams.receive(from, message);
    this.#reaper.reapByCount();
    return reply;
  }

  /** Handles the reply of an exchange that `openExchange` opened. */
  receiveReply(exchange: Exchange, message: StreamMessage): void {
    this.#streams.replied(exchange, message);
    this.#leaver.exchanged();
    this.#reaper.reapByCount();
    this.#pushPullIfDue();
  }

  /** Handles the failure of an exchange that `openExchange` opened. */
  exchangeFailed(exchange: Exchange, reason: string): void {
    this.#streams.failed(exchange, reason);
    this.#leaver.exchanged();
  }

  /** Notes that the application could not reach a member over TCP. */
  streamFailed(name: string): void {
    const record = this.#node.table.get(name);
    if (record !== undefined) this.#streams.streamFailed(record);
  }

  /** Notes that the application reached a member over TCP. */
  streamWorked(name: string): void {
    const record = this.#node.table.get(name);
    if (record === undefined) return;
    record.verified = true;
    this.#reachability.streamWorked(record);
  }

  /**
   * Sends this node's alive message to a member that may have missed it in the gossip. Without a cluster key
   * anybody can cause these packets, so the member must first prove that it is at its address.
   */
  introduceTo(name: string): void {
    const node = this.#node;
    const record = node.table.get(name);
    if (record === undefined || record === node.self || node.leaving) return;
    const introduce = (): void => this.#answers.answer(name, record.member.address);
    if (node.authenticates || record.verified) introduce();
    else node.verify(record, introduce);
  }

  /** Whether nothing proves yet that a member is at its address: anybody could have told of it. */
  isUnverified(name: string): boolean {
    const record = this.#node.table.get(name);
    return record !== undefined && this.#node.introductions.has(record);
  }

  /** Finds out whether a member is at its address (`verifier.ts`). Does nothing if it is unknown. */
  verify(name: string, done: Verified): void {
    const record = this.#node.table.get(name);
    if (record !== undefined) this.#verifier.verify(record, done);
  }

  /** Pings a member over TCP, and calls `done` with whether it has answered; false if it is unknown. */
  pingStream(name: string, done: (ok: boolean) => void): void {
    const record = this.#node.table.get(name);
    if (record === undefined) done(false);
    else this.#streams.ping({ record, timeoutMs: STREAM_TIMEOUT_MS, verified: done });
  }

  /** Handles a timer. Late and repeated timers are ignored if they are stale. */
  fire(timer: SwimTimer): void {
    if (this.#leaver.left) return;
    switch (timer.type) {
      case "probe_timeout":
        return this.#detector.timeout(timer);
      case "probe_deadline":
        return this.#detector.deadline(timer);
      case "indirect_ping_deadline":
        return this.#indirectPings.deadline(timer.sequence);
      case "suspicion":
        return this.#suspicions.fire(timer);
      case "verify":
        return this.#verifier.timeout(timer.name);
      case "rejoin":
        return this.#joiner.retry(timer.generation);
      case "name_check":
        return this.#names.fire(timer.generation);
      case "leave":
        return this.#leaver.timeUp(timer.generation);
      default:
        return this.#firePeriodic(timer.type, timer.generation);
    }
  }

  /** This node as a member. */
  self(): Member {
    return this.#node.self.member;
  }

  /** All members, this node included, in no order; the same array until one of them changes. */
  members(): readonly Member[] {
    return this.#node.table.members();
  }

  /** The member with this name, this node included. */
  member(name: string): Member | undefined {
    return this.#node.table.get(name)?.member;
  }

  /** The address of another live node that has the name of this member; undefined if there is none. */
  conflict(name: string): Address | undefined {
    return this.#names.conflict(name);
  }

  /** Number of alive and suspect members, this node included; takes constant time. */
  get size(): number {
    return this.#node.clusterSize;
  }

  /** Whether members reach this node at its address (`own_reachability.ts`). */
  get ownReachability(): OwnReachability["state"] {
    return this.#own.state;
  }

  /** Local health score: 0 is healthy (Lifeguard's local health multiplier minus one). */
  get healthScore(): number {
    return this.#node.awareness.score;
  }

  /** Sends a user message to one member in a packet, which may be lost. Returns false if there is no such member. */
  sendUserPacket(name: string, payload: Uint8Array): boolean {
    const peer = this.#node.table.get(name);
    if (peer === undefined) return false;
    this.#node.send(peer.member.address, {
      messages: [{ type: "user", payload }],
      peer,
      piggyback: !this.#node.introductions.has(peer),
    });
    return true;
  }

  #forget(record: TrackedMember, when: { readonly isEarly: boolean }): void {
    if (record.member.state === "dead") this.#joiner.forgotten(record.member.address);
    this.#stateMessages.forget(record, when);
  }

  #streamCheckMs(): number {
    const { probeIntervalMs, streamTimeoutMs } = this.#node.settings;
    return Math.min(3 * probeIntervalMs, streamTimeoutMs);
  }

  #suspect(record: TrackedMember): void {
    this.#stateMessages.suspect(this.#node.suspect(record), {
      from: this.#node.self.member.address,
      answerTo: undefined,
      suppressAlive: false,
      rebroadcasts: 0,
    });
  }

  #failedOrLeft(record: TrackedMember): void {
    this.#reachability.remove(record);
    if (this.#node.table.activeCount === 0) this.#joiner.allMembersLost();
  }

  #firePeriodic(task: PeriodicTask, generation: number): void {
    if (generation !== this.#generations.get(task)) return;
    if (task === "gossip") return this.#gossip.fire();
    const intervalMs = this.#intervalMs(task);
    const { random } = this.#node.options;
    this.#arm(task, task === "reconnect" ? withJitter(intervalMs, random) : intervalMs);
    // A node that leaves runs no task but gossip.
    if (this.#node.leaving) return;
    switch (task) {
      case "probe":
        this.#pushPullIfWoken();
        this.#own.tick();
        return this.#detector.tick();
      case "push_pull":
        return this.#pushPull();
      case "reconnect":
        return this.#joiner.reconnect();
      case "reap":
        return this.#reaper.reapByTime();
      default:
        return task satisfies never;
    }
  }

  #intervalMs(task: PeriodicTask): number {
    const { settings, clusterSize } = this.#node;
    return taskIntervalMs(task, { settings, members: clusterSize });
  }

  #arm(task: PeriodicTask, delayMs: number): void {
    const generation = (this.#generations.get(task) ?? 0) + 1;
    this.#generations.set(task, generation);
    this.#node.options.effects.setTimer(delayMs, { type: task, generation });
  }

  /** A process that was frozen has missed the gossip, and reads the outdated packets in its socket. */
  #pushPullIfWoken(): void {
    const nowMs = this.#node.nowMs();
    const gapMs = nowMs - (this.#lastProbeMs ?? nowMs);
    this.#lastProbeMs = nowMs;
    if (gapMs > FROZEN_INTERVALS * this.#node.settings.probeIntervalMs) this.#pushPull();
  }

  #pushPullIfDue(): void {
    if (!this.#state.takeDue()) return;
    const { options, settings } = this.#node;
    this.#arm("push_pull", settings.probeIntervalMs * (0.5 + options.random.next()));
  }

  #pushPull(): void {
    const [record] = this.#node.table.selectActive({
      count: 1,
      accept: ({ member }) => member.state === "alive" && (member.degraded ?? "tcp") === "tcp",
    });
    if (record !== undefined) this.#streams.pushPull("push_pull", record.member.address);
  }
}
