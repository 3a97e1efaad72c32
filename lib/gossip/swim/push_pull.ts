/**
 * Push/pull: builds this node's full state and merges that of another node (memberlist's
 * `sendLocalState`, `mergeRemoteState`, `mergeState`).
 * @module
 */
import { PUSH_PULL_MAX_BYTES } from "../../base/limits.ts";
import type { PushPull, PushPullNode } from "../wire/messages.ts";
import { addFormerMembers, refreshFormerMember } from "./failed_members.ts";
import type { LocalNode } from "./local_node.ts";
import { isActive, type TrackedMember } from "./members.ts";
import type { StateMessages } from "./state_messages.ts";
import type { MessageSource } from "./types.ts";
import { inSerfCluster, lamportTimeOf } from "./serf.ts";
import { incompatibility } from "./versions.ts";

export interface StateExchangeOptions {
  readonly node: LocalNode;
  /** Applies the merged state. */
  readonly stateMessages: StateMessages;
  /** Probes a member soon that the other node considers suspect or failed. */
  readonly probeSoon: (record: TrackedMember) => void;
}

/** The node that sent a full state. */
export type StateSource = Pick<MessageSource, "from" | "answerTo">;

/** Maximum number of suspect and dead messages that one merge rebroadcasts. */
const REBROADCASTS_MAX = 32;

/** Upper bound on the bytes of a member in a push/pull, beside its name and its metadata. */
const NODE_OVERHEAD_BYTES = 100;
/** A node is new for this many probe intervals after it has joined. */
const NEW_NODE_INTERVALS = 5;
/** Growth of the cluster by broadcasts that requires another push/pull. */
const GROWTH_BY_BROADCASTS = 1.5;
/** Growth of the cluster by a push/pull that requires another one. */
const GROWTH_BY_PUSH_PULL = 1.01;

/** Builds and merges full states. */
export class StateExchange {
  readonly #node: LocalNode;
  readonly #options: StateExchangeOptions;
  #newNodeUntilMs = -Infinity;
  /** Size of the cluster at the last push/pull. */
  #sizeWhenExchanged = 1;
  /** Whether the last push/pull that this node opened brought many members. */
  #broughtMany = false;

  constructor(options: StateExchangeOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /**
   * Builds this node's full state. Members in `received`, the state of the other node, that are alive
   * there and failed or left here are included however old they are, so that they can refute; and
   * those that are failed there and left here, so that it learns that they left. A member that is
   * known from before a restart only is included, so that the other node says what it knows of it.
   * The reply to a join includes failed and left members, so that the new node counts them too.
   */
  build(join: boolean, received: readonly PushPullNode[] = []): PushPull {
    const { table, self, settings } = this.#node;
    const sinceMs = this.#node.nowMs() - settings.gossipToTheDeadMs;
    // Members that failed or left long ago are not included, so that a push/pull does not grow with
    // every former member (hashicorp/consul issue 11970).
    const inactive = new Set(table.recentlyDeadOrLeft(sinceMs));
    for (const { name, state } of received) {
      const record = table.get(name);
      if (record === undefined) continue;
      const isNews = isActive(state) || (state === "dead" && record.member.state === "left");
      if (isNews) inactive.add(record);
    }
    for (const record of table.unheard()) inactive.add(record);
    const isReplyToJoin = join && received.length > 0;
    if (isReplyToJoin) { for (const record of table.inactive()) inactive.add(record); }
    const nodes = [stateOf(self)];
    for (const record of table.active()) nodes.push(this.#presented(record));
    // Only with the longest names and tags do 20,000 members exceed what the other node reads.
    let roomBytes = nodes.reduce((left, each) => left - estimateBytes(each), PUSH_PULL_MAX_BYTES);
    for (const record of inactive) {
      const { name, state, incarnation } = record.member;
      // A member that left before this node's restart may have returned and failed since.
      if (state === "left" && incarnation === 0 && !isReplyToJoin) continue;
      if (!isActive(state) && table.get(name) === record && record !== self) {
        roomBytes -= estimateBytes(record.member);
        if (roomBytes < 0) break;
        nodes.push(this.#presented(record));
      }
    }
    return { type: "pushPull", join, nodes, userState: new Uint8Array() };
  }

  /** Builds the state to open a push/pull with: of a new node only the node itself. */
  request(join: boolean): PushPull {
    return this.#isNewNode ? this.#selfOnly(join) : this.build(join);
  }

  /**
   * Merges the full state of another node. Returns why it was not merged if a version in it is
   * incompatible, else `undefined`.
   */
  merge(message: PushPull, source: StateSource): string | undefined {
    const node = this.#node;
    node.adoptVersions(message.nodes);
    const problem = incompatibility(node.self.member.versions, message.nodes);
    if (problem !== undefined) return problem;
    if (inSerfCluster(node.self.member.versions)) {
      node.serfTime = Math.max(node.serfTime, lamportTimeOf(message.userState));
    }
    if (node.table.activeCount === 0) {
      this.#newNodeUntilMs = node.nowMs() + NEW_NODE_INTERVALS * node.settings.probeIntervalMs;
    }
    // What a new node learns from its own push/pull all others know already.
    const suppressAlive = source.answerTo !== undefined && this.#isNewNode;
    const messageSource = { ...source, suppressAlive, rebroadcasts: REBROADCASTS_MAX };
    const before = node.clusterSize;
    for (const remote of message.nodes) {
      this.#mergeNode(remote, messageSource);
      if (remote.state !== "alive") refreshFormerMember(node, remote);
    }
    this.#sizeWhenExchanged = node.clusterSize;
    // Only for push/pulls that this node opened: else each of many joins would cause one here.
    if (source.answerTo !== undefined) {
      this.#broughtMany = node.clusterSize > before * (this.#isNewNode ? 1 : GROWTH_BY_PUSH_PULL);
    }
    return undefined;
  }

  /**
   * Whether another push/pull is due soon, which is returned once: the cluster has grown much by the
   * last one, or by broadcasts since. If many nodes join at once, push/pulls are cheaper than
   * broadcasts, and the first to join would else learn of the others only in the next period.
   */
  takeDue(): boolean {
    const { clusterSize } = this.#node;
    if (!this.#broughtMany && clusterSize <= this.#sizeWhenExchanged * GROWTH_BY_BROADCASTS) {
      return false;
    }
    this.#broughtMany = false;
    this.#sizeWhenExchanged = clusterSize;
    return true;
  }

  /**
   * The state of a member, with this node's delegate version if the member runs gossipcheck: it adopts
   * that version as soon as it learns of the node that requires it. Serf and memberlist refuse a state
   * in which one node speaks a version that they do not support, also if that node has failed or left
   * (`verifyProtocol` in memberlist's `state.go`).
   */
  #presented(record: TrackedMember): PushPullNode {
    const state = stateOf(record);
    const current = this.#node.self.member.versions[5];
    const [min, max, spoken, delegateMin, delegateMax] = state.versions;
    if (isActive(state.state)) {
      if (current < delegateMin || current > delegateMax) return state;
      if (!this.#node.runsGossipcheck(record)) return state;
    }
    return { ...state, versions: [min, max, spoken, delegateMin, delegateMax, current] };
  }

  #selfOnly(join: boolean): PushPull {
    const nodes = [stateOf(this.#node.self)];
    return { type: "pushPull", join, nodes, userState: new Uint8Array() };
  }

  get #isNewNode(): boolean {
    return this.#node.nowMs() < this.#newNodeUntilMs;
  }

  #mergeNode(remote: PushPullNode, source: MessageSource): void {
    const { stateMessages, probeSoon } = this.#options;
    const { name, incarnation } = remote;
    switch (remote.state) {
      case "alive":
        return stateMessages.alive({ ...remote, type: "alive" }, source);
      case "left":
        if (this.#node.table.get(name) === undefined) return this.#learnInactive(remote, source);
        // The other node knows that only from before its restart, and the member may have failed since.
        if (incarnation === 0) return;
        return stateMessages.dead({ type: "dead", name, incarnation, from: name }, source);
      case "suspect":
      case "dead": {
        const isUnknown = this.#node.table.get(name) === undefined;
        if (isUnknown && remote.state === "suspect") this.#learnSuspect(remote, source);
        const record = this.#node.table.get(name);
        if (isUnknown && remote.state === "dead") this.#learnInactive(remote, source);
        const probe = stateMessages.reportedFailed({ name, incarnation }, source);
        if (probe && record !== undefined) probeSoon(record);
        return;
      }
      default:
        return remote.state satisfies never;
    }
  }

  /**
   * Adds a member that is suspect at the node through which this one has joined. memberlist ignores
   * it, and then also its failure: this node would never list it.
   */
  #learnSuspect(remote: PushPullNode, source: MessageSource): void {
    if (source.answerTo === undefined || !this.#isNewNode) return;
    this.#options.stateMessages.alive({ ...remote, type: "alive" }, source);
  }

  /**
   * Adds a failed or left member that the node through which this one has joined tells of: a status
   * without it would be green. `lib/gossip/identity/missed_forgetting.ts` removes it when the others do.
   */
  #learnInactive({ name, address, meta, state }: PushPullNode, source: MessageSource): void {
    const isReplyToJoin = source.answerTo !== undefined && this.#isNewNode;
    if (!isReplyToJoin || this.#node.table.at(address) !== undefined) return;
    const member = { name, address, meta: meta.slice(), goneMs: 0 };
    addFormerMembers(this.#node, [{ ...member, ...(state === "left" && { left: true }) }]);
  }
}

function estimateBytes({ name, meta }: Pick<PushPullNode, "name" | "meta">): number {
  // A UTF-16 unit takes up to three bytes in UTF-8.
  return 3 * name.length + meta.length + NODE_OVERHEAD_BYTES;
}

function stateOf({ member }: TrackedMember): PushPullNode {
  const { name, address, meta, incarnation, state, versions } = member;
  return { name, address, meta, incarnation, state, versions };
}
