/**
 * What the parts of the dissemination machine share, and their helpers.
 * @module
 */
import { type NodeReference, sameAddress } from "../../base/address.ts";
import type { Batch } from "../../model/batch.ts";
import { WireError } from "../../base/errors.ts";
import type { DeliveryPlan, DeliveryRuntime } from "../transport/delivery.ts";
import type { MessageSender } from "../transport/transport.ts";
import type { Clock, Random } from "../../base/platform/runtime.ts";
import { decodeGossip } from "./codec.ts";
import type { GossipMessage } from "./messages.ts";
import type { GossipSettings } from "./settings.ts";
import type {
  AgeClock,
  GossipEffects,
  Peer,
  PeerView,
  Refusal,
  RestoredState,
  TimerPurpose,
} from "./types.ts";

/**
 * A message with batches includes their ages, so it is dropped if it has waited longer than this to be sent.
 * Anti-entropy then delivers the batches with their current ages.
 */
const AGES_VALID_MS = 30_000;
/** Delay of a retry after the link has given up; it doubles with each attempt. */
const FAILED_SEND_DELAY_MS = 200;

export interface DisseminationOptions {
  readonly settings: GossipSettings;
  /** The membership. */
  readonly peers: PeerView;
  readonly transport: MessageSender;
  readonly effects: GossipEffects;
  readonly clock: Clock;
  /** The clock for the ages of batches and for the transport's deadlines. Default: `clock`. */
  readonly ages?: AgeClock;
  readonly random: Random;
  /** What the journal kept over a restart; absent for a new node. */
  readonly restored?: RestoredState | undefined;
  /**
   * Returns why a batch is refused, so that it is neither run nor forwarded. By default, all are accepted.
   */
  readonly admit?: (batch: Batch) => Refusal | undefined;
}

/** What the parts of one machine share: its options with their defaults. */
export interface GossipContext extends Required<Omit<DisseminationOptions, "restored">> {
  /** When the machine was created, by `clock`. */
  readonly madeAtMs: number;
}

/** Whether a member has failed, has left, or is unknown. */
export function isGone(peer: Pick<Peer, "state"> | undefined): boolean {
  return peer === undefined || peer.state === "dead" || peer.state === "left";
}

/** Whether a member counts as failed only because this node has just restarted. */
export function mayJoinSoon(
  { clock, madeAtMs, settings }: GossipContext,
  peer: Peer | undefined,
): boolean {
  return peer?.unheard === true && clock.nowMs() < madeAtMs + settings.unheardMemberMs;
}

/** This node, as it names itself in messages. */
export function selfReference(peers: PeerView): NodeReference {
  const { name, address } = peers.self;
  return { name, address };
}

/** Returns a node with its current address from the membership; unchanged if it is not a member. */
export function currentReference(peers: PeerView, node: NodeReference): NodeReference {
  const peer = peers.peer(node.name);
  return peer === undefined ? node : { name: peer.name, address: peer.address };
}

/**
 * Returns the node that collects the results for an origin. That is the origin itself. If the origin has
 * failed or left, it is the alive member at the same address, which is the same machine under another name.
 */
export function collectorOf(peers: PeerView, origin: NodeReference): NodeReference {
  if (!isGone(peers.peer(origin.name))) return currentReference(peers, origin);
  for (const { name, address, state, session } of peers.peers()) {
    if (state !== "alive" || session === undefined) continue;
    if (sameAddress(address, origin.address)) return { name, address };
  }
  return currentReference(peers, origin);
}

/** Send deadline of a message that carries batch ages and is encoded now. */
export function agesValidUntilMs({ ages }: GossipContext): number {
  return ages.nowMs() + AGES_VALID_MS;
}

/** The runtime of a `Delivery` whose timers have this purpose. */
export function deliveryRuntime(
  { effects, random }: GossipContext,
  purpose: TimerPurpose,
): DeliveryRuntime {
  return { random, timers: { after: (ms, callback) => effects.setTimer(purpose, ms, callback) } };
}

/** The plan of a message that is sent until the receiver answers it. */
export function untilAnswered(
  { settings }: GossipContext,
  ways: Pick<DeliveryPlan, "send" | "sendDatagram" | "minDelayMs" | "isSlow">,
): DeliveryPlan {
  return {
    answerTimeoutMs: settings.confirmTimeoutMs,
    failedDelayMs: FAILED_SEND_DELAY_MS,
    maxDelayMs: settings.retryMaxMs,
    ...ways,
  };
}

/** Drops a message of the member `from` that was not expected. */
export function dropUnexpected({ effects }: GossipContext, from: string, detail: string): void {
  effects.emit({ type: "dropped", reason: "unexpected", from, detail });
}

/** Decodes a message, sent by the member `from` if that is known; drops a bad one. */
export function receiveGossip(
  context: GossipContext,
  payload: Uint8Array,
  from: string | undefined,
): GossipMessage | undefined {
  return decodeOrDrop(context, from ?? "", () => {
    const message = decodeGossip(payload);
    if (from === undefined || message.from.name === from) return message;
    throw new WireError("unexpected", `a message names "${message.from.name}" as its sender`);
  });
}

/** Returns the result of `decode`. If that raises `WireError`, drops the input of the member `from`. */
export function decodeOrDrop<T>(
  { effects }: GossipContext,
  from: string,
  decode: () => T,
): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    effects.emit({ type: "dropped", reason: error.reason, from, detail: error.message });
    return undefined;
  }
}

/** A random number of 32 bits, as the seed of a hash. */
export function hashSeed(random: Random): number {
  return Math.floor(random.next() * 2 ** 32);
}

/**
 * Returns the sender of a request as the membership knows it. Drops the request if that is no member that runs
 * gossipcheck, because only those are sent batches.
 */
export function findRequester(
  context: GossipContext,
  { name }: NodeReference,
): NodeReference | undefined {
  const peer = context.peers.peer(name);
  if (peer?.runsGossipcheck) return { name, address: peer.address };
  const detail = "a digest or request came from a node that does not run gossipcheck";
  dropUnexpected(context, name, detail);
  return undefined;
}
