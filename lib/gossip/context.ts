/**
 * What the parts of the dissemination machine share.
 * @module
 */
import type { GossipMessage } from "./messages.ts";
import { type NodeReference, sameAddress } from "../address.ts";
import type { Batch } from "../batch/batch.ts";
import { backoffMs } from "../backoff.ts";
import type { Clock, Random } from "../runtime.ts";
import type { GossipEffects, Peer, PeerView, Refusal, RestoredState } from "./types.ts";
import type { GossipSettings } from "./settings.ts";
import { WireError } from "../errors.ts";
import { decodeGossip, encodeGossip } from "./codec.ts";
import type { DurableRecords } from "./durable_records.ts";
import type { Sends } from "./sends.ts";

/** The time by which batches age; a machine that is suspended does not stop it. */
export interface AgeClock {
  /** Milliseconds since an arbitrary start. */
  nowMs(): number;
  /** How long a message that is handled now may have waited to be read. */
  waitedMs(): number;
}

/** What a `Dissemination` is made of. */
export interface DisseminationOptions {
  /** Timings and bounds. */
  readonly settings: GossipSettings;
  /** The membership. */
  readonly peers: PeerView;
  /** Does what the machine asks for. */
  readonly effects: GossipEffects;
  /** The clock. */
  readonly clock: Clock;
  /** The time by which batches age. Default: that of the clock. */
  readonly ages?: AgeClock;
  /** Randomness. */
  readonly random: Random;
  /** What the journal kept over a restart; absent for a new node. */
  readonly restored?: RestoredState;
  /** Why a batch is refused: neither run nor forwarded; `undefined` accepts it. Default: all are accepted. */
  readonly admit?: (batch: Batch) => Refusal | undefined;
}

/** How much the machine holds, for metrics and for tests of its bounds. */
export interface DisseminationStatus {
  /** Ids that are remembered. */
  readonly ids: number;
  /** Batches that are remembered whole. */
  readonly batches: number;
  /** The bytes that they take. */
  readonly batchBytes: number;
  /** Batches whose results are held as origin. */
  readonly collections: number;
  /** Batches whose results were evicted since the start. */
  readonly forgottenCollections: number;
  /** Reports that the origin has not confirmed. */
  readonly reports: number;
  /** Sends under way or waiting. */
  readonly sends: number;
}

/** What the parts of one machine share. */
export interface GossipContext {
  /** Timings and bounds. */
  readonly settings: GossipSettings;
  /** The membership. */
  readonly peers: PeerView;
  /** Does what the machine asks for. */
  readonly effects: GossipEffects;
  /** The clock. */
  readonly clock: Clock;
  /** Randomness. */
  readonly random: Random;
  /** Messages to be sent. */
  readonly sends: Sends;
  /** Records on their way to the journal. */
  readonly records: DurableRecords;
  /** When the machine was made, by the monotonic clock. */
  readonly madeAtMs: number;
}

/** Whether SWIM holds the member failed, or it left; so for a member that is not known. */
export function isGone(peer: Pick<Peer, "state"> | undefined): boolean {
  return peer === undefined || peer.state === "dead" || peer.state === "left";
}

/** Whether a member that counts as failed may only not have been heard of yet since a restart. */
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

/** A node with its address by the membership or, if that does not know it, its own. */
export function currentReference(peers: PeerView, node: NodeReference): NodeReference {
  const peer = peers.peer(node.name);
  return peer === undefined ? node : { name: peer.name, address: peer.address };
}

/**
 * The node that collects the results of an origin: the origin or, if that has failed or left, the
 * alive member at its address, which is the same machine under another name.
 */
export function collectorOf(peers: PeerView, origin: NodeReference): NodeReference {
  if (!isGone(peers.peer(origin.name))) return currentReference(peers, origin);
  for (const { name, address, state, session } of peers.peers()) {
    if (state !== "alive" || session === undefined) continue;
    if (sameAddress(address, origin.address)) return { name, address };
  }
  return currentReference(peers, origin);
}

/** How long to wait for an answer after the attempt of that number, from 0. */
export function retryDelayMs(context: GossipContext, attempt: number): number {
  const { settings: { confirmTimeoutMs: firstMs, retryMaxMs: maxMs }, random } = context;
  return backoffMs({ attempt, firstMs, maxMs, random });
}

/**
 * Sends a message to a node directly or, if `relay` is given, through that member, which may pool it.
 * Returns false if there is no room, or if a message with the same `key` still waits to go the same way.
 */
export function sendVia(
  context: GossipContext,
  options: {
    readonly to: NodeReference;
    readonly message: Uint8Array;
    readonly relay: NodeReference | undefined;
    readonly pooled?: boolean;
    readonly done?: (ok: boolean) => void;
    readonly key?: string;
  },
): boolean {
  const { relay, to, message, done, key, pooled = false } = options;
  const from = selfReference(context.peers);
  const wrapped: GossipMessage = { type: "relay", from, pooled, carried: [{ to, message }] };
  return context.sends.send({
    to: relay ?? to,
    ...(relay === undefined ? { message, bundleFrom: from } : { message: encodeGossip(wrapped) }),
    ...(done === undefined ? {} : { done }),
    ...(key === undefined ? {} : { key: `${key} ${relay === undefined ? "straight" : "relayed"}` }),
  });
}

/** Drops a message that was not expected. */
export function dropUnexpected(
  context: Pick<GossipContext, "effects">,
  options: { readonly from: string; readonly detail: string },
): void {
  context.effects.emit({ type: "dropped", reason: "unexpected", ...options });
}

/** Decodes a message, sent by the member `from` if that is known; drops a bad one. */
export function receiveGossip(
  context: Pick<GossipContext, "effects">,
  { payload, from }: { readonly payload: Uint8Array; readonly from?: string | undefined },
): GossipMessage | undefined {
  const decode = () => {
    const message = decodeGossip(payload);
    if (from === undefined || message.from.name === from) return message;
    throw new WireError("unexpected", `a message names "${message.from.name}" for its sender`);
  };
  return decodeOrDrop(context, { from: from ?? "", decode });
}

/** What `decode` returns; if it raises `WireError`, drops the input of the member `from`. */
export function decodeOrDrop<T>(
  context: Pick<GossipContext, "effects">,
  { from, decode }: { readonly from: string; readonly decode: () => T },
): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const { reason, message: detail } = error;
    context.effects.emit({ type: "dropped", reason, from, detail });
    return undefined;
  }
}
