/**
 * Gossip messages as bytes: a MessagePack array of protocol version, sender, and the message's type
 * with its fields.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import { ADDRESS, BATCH, NODE_REFERENCE, TIME_MAX_MS } from "../../model/batch.ts";
import { COMMAND_MAX_BYTES } from "../../model/description.ts";
import { BATCH_ID, batchIds } from "../../model/id_codec.ts";
import { WireError } from "../../base/errors.ts";
import {
  AWAY_MAX_MS,
  BATCH_CONTENT_MAX_BYTES,
  CARRIED_MAX,
  DIGEST_MAX_IDS,
  GOSSIP_GROUP_MAX,
  GOSSIP_MESSAGE_MAX_BYTES,
  NAME_MAX_BYTES,
  REFUSAL_REASON_MAX_BYTES,
  REPORT_BODY_MAX_BYTES,
  REPORT_NONCE_BYTES,
  SIGNATURE_MAX_BYTES,
  WAIT_REASON_MAX_BYTES,
} from "../../base/limits.ts";
import {
  boolean,
  bytes,
  checked,
  type Codec,
  count,
  decodeMessage,
  encodeMessage,
  list,
  malformed,
  mapped,
  oneOf,
  optional,
  row,
  taggedRow,
  text,
  trailing,
  type Variants,
} from "../../base/msgpack_codec.ts";
import { NODE_PROTOCOL } from "../../base/version.ts";
import { ALL_BUCKETS, ID_SUMS_BYTES } from "./second_phase/digests.ts";
import type { CarriedMessage, GossipMessage, NodeReport, Notice, SentCopy } from "./messages.ts";

/** The version of the node protocol that has downloads, and the flag `cancelled` of a copy. */
export const COPY_PROTOCOL = 5;

/** Copies in one message. */
const MAX_COPIES = 1_000;
/**
 * Maximum `heads`: one for each part of a push, one for the members before the first verified member, and one
 * for the end.
 */
const MAX_HEADS = GOSSIP_GROUP_MAX + 2;
/** The maximum age of a copy: about a hundred thousand years. */
const AGE_MAX_MS = 2 ** 52;

/** A message without its sender, which is common to all messages. */
export type Payload = GossipMessage extends infer M ? M extends unknown ? Omit<M, "from"> : never
  : never;

const nodeName = text({ min: 1, max: NAME_MAX_BYTES });
const reportState = oneOf(["running", "detached", "done", "provisional"]);
const reportNonce = bytes({ min: REPORT_NONCE_BYTES, max: REPORT_NONCE_BYTES });
const carriedMessage = bytes({ max: GOSSIP_MESSAGE_MAX_BYTES });

const messages = oneOrMore("message", list(carriedMessage, CARRIED_MAX));

const heads = list(count(2 ** 32 - 1), MAX_HEADS);

const ageMs = count(AGE_MAX_MS);
const contentBytes = count(BATCH_CONTENT_MAX_BYTES);
const signature = bytes({ max: SIGNATURE_MAX_BYTES });

const namedIds = { ids: batchIds(DIGEST_MAX_IDS), cancelled: batchIds(DIGEST_MAX_IDS) };

const copies = oneOrMore(
  "batch",
  list(row<SentCopy>({ batch: BATCH, ageMs, cancelled: optional(boolean) }), MAX_COPIES),
);

/** The fields of each message after its type, in their order on the wire. */
export const PAYLOAD_FIELDS: Variants<Payload, "type"> = {
  batch: { asked: boolean, heads, copies },
  offer: { asked: boolean, heads, batchId: BATCH_ID, contentBytes, address: ADDRESS, signature },
  want_part: { batchId: BATCH_ID, offset: contentBytes, length: contentBytes },
  part: {
    batchId: BATCH_ID,
    offset: contentBytes,
    bytes: bytes({ max: BATCH_CONTENT_MAX_BYTES }),
    ageMs,
    cancelled: boolean,
  },
  sums: { sums: bytes({ min: ID_SUMS_BYTES, max: ID_SUMS_BYTES }) },
  digest: { compare: count(ALL_BUCKETS), ...namedIds },
  want: { ids: batchIds(DIGEST_MAX_IDS) },
  report: {
    report: row<NodeReport>({
      batchId: BATCH_ID,
      node: nodeName,
      state: reportState,
      passed: boolean,
      report: bytes({ max: REPORT_BODY_MAX_BYTES }),
      awayMs: optional(count(AWAY_MAX_MS)),
      waitsFor: optional(text({ max: WAIT_REASON_MAX_BYTES })),
      blocker: trailing(text({ max: COMMAND_MAX_BYTES })),
    }),
    nonce: reportNonce,
    datagram: optional(boolean),
  },
  confirm: {
    batchId: BATCH_ID,
    node: nodeName,
    state: reportState,
    nonce: reportNonce,
    originMs: optional(count(TIME_MAX_MS)),
  },
  start: { batchId: BATCH_ID },
  relay: {
    pooled: boolean,
    carried: oneOrMore(
      "message",
      list(
        row<CarriedMessage>({
          to: NODE_REFERENCE,
          message: carriedMessage,
          datagram: optional(boolean),
        }),
        CARRIED_MAX,
      ),
    ),
  },
  relayed: { pooled: boolean, messages },
  bundle: { messages },
  cancel: { batchId: BATCH_ID, heads },
  refusal: {
    batchId: BATCH_ID,
    signature,
    reason: text({ max: REFUSAL_REASON_MAX_BYTES }),
  },
};

/**
 * The version of the node protocol that introduced each message. The transport sends a message only to
 * members that publish support for its version. So a new message needs a new version (`NODE_PROTOCOL.max`),
 * and its sender needs a fallback for older members. Appending a field needs no new version.
 */
export const MESSAGE_VERSIONS: Readonly<Record<GossipMessage["type"], number>> = {
  batch: 3,
  sums: 3,
  digest: 3,
  want: 3,
  report: 3,
  confirm: 3,
  start: 3,
  relay: 3,
  relayed: 3,
  bundle: 3,
  cancel: 3,
  refusal: 3,
  offer: COPY_PROTOCOL,
  want_part: COPY_PROTOCOL,
  part: COPY_PROTOCOL,
};

const PAYLOAD: Codec<Payload> = taggedRow<Payload, "type">("type", PAYLOAD_FIELDS);

const MESSAGE: Codec<GossipMessage> = mapped(
  row<{ version: number; from: NodeReference; payload: Payload }>({
    version: checked(count(), (version) => {
      const { min, max } = NODE_PROTOCOL;
      if (version >= min && version <= max) return version;
      throw new WireError(
        "bad_version",
        `unsupported gossip protocol version ${version} (this node reads ${min} to ${max})`,
      );
    }),
    from: NODE_REFERENCE,
    payload: PAYLOAD,
  }),
  {
    write: (payload) => {
      const version = Math.max(NODE_PROTOCOL.current, MESSAGE_VERSIONS[payload.type]);
      return { version, from: payload.from, payload };
    },
    read: ({ from, payload }) => Object.assign(payload, { from }),
  },
);

const NOTICE: Codec<Notice> = row<Notice>(namedIds);

/** A list that is not empty. */
function oneOrMore<T>(what: string, codec: Codec<readonly T[]>): Codec<readonly T[]> {
  return checked(codec, (found, at) => {
    if (found.length === 0) throw malformed(at, `at least one ${what}`);
    return found;
  });
}

/** One message, as the payload of a link message. Raises `WireError` on bad ids and addresses. */
export function encodeGossip(message: GossipMessage): Uint8Array<ArrayBuffer> {
  return encodeMessage(MESSAGE, message);
}

/** The protocol version of an encoded message: the first item of its array, a one-byte integer. */
export function messageVersion(message: Uint8Array): number {
  return message[1] ?? 0;
}

/** Whether a message has a batch, or a part of one. Raises `WireError`. */
export function carriesBatch(message: Uint8Array): boolean {
  const { type } = decodeGossip(message);
  return type === "batch" || type === "part";
}

/**
 * Reads one message, whole and valid or not at all. Byte strings in it are views of `bytes`. Raises
 * `WireError`.
 */
export function decodeGossip(bytes: Uint8Array): GossipMessage {
  return decodeMessage(bytes, {
    codec: MESSAGE,
    what: "a gossip message",
    maxBytes: GOSSIP_MESSAGE_MAX_BYTES,
  });
}

/** A notice, to follow a link header. Raises `WireError` on bad ids. */
export function encodeNotice(notice: Notice): Uint8Array<ArrayBuffer> {
  return encodeMessage(NOTICE, notice);
}

/** Reads a notice. Raises `WireError`. */
export function decodeNotice(bytes: Uint8Array): Notice {
  return decodeMessage(bytes, { codec: NOTICE, what: "a notice" });
}
