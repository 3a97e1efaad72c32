/**
 * A batch: what an operator has sent, in the form in which nodes exchange and store it.
 *
 * The issuer encodes a batch once. These bytes are its _content_, and are what is signed. Every node forwards
 * and stores them unchanged, even if a later version has added fields that this version cannot read. The
 * signature and the origin's address, which may change with a restart, are sent separately.
 * @module
 */
import { ipFromBytes, ipToBytes, type NodeReference } from "../base/address.ts";
import { WireError } from "../base/errors.ts";
import {
  ACTIONS_EXPIRE_DEFAULT_MS,
  BATCH_BODY_MAX_BYTES,
  BATCH_CONTENT_MAX_BYTES,
  NAME_MAX_BYTES,
  ROLLOUT_EXPIRES_DEFAULT_MS,
  SIGNATURE_MAX_BYTES,
} from "../base/limits.ts";
import {
  boolean,
  bytes,
  checked,
  type Codec,
  count,
  decodeMessage,
  encodeMessage,
  mapped,
  oneOf,
  optional,
  row,
  text,
  trailing,
} from "../base/msgpack_codec.ts";
import type { Address } from "../base/platform/runtime.ts";
import type { BatchId } from "./id.ts";
import { BATCH_ID } from "./id_codec.ts";
import { PRECEDENCE, type Precedence } from "./precedence.ts";
import { SENDER, type Sender } from "./sender.ts";
import { TARGET, type Target } from "./target.ts";
import { open, type Visibility } from "./visibility.ts";

/** The fields that the issuer sets once, and that the signature covers. */
export interface BatchContent {
  /** Unique, made at issue. */
  readonly id: BatchId;
  /**
   * The name of the node that collects the results. It is signed, so no other node can send the batch as its
   * own.
   */
  readonly originName: string;
  /** When it was issued, by the issuer's wall clock, in Unix milliseconds. */
  readonly issuedAtMs: number;
  /**
   * When the batch expires; 0 for never. Nodes use only its lifetime (`expiresAtMs - issuedAtMs`) and the age
   * that is sent with each copy, so a wrong clock neither shortens nor extends it.
   */
  readonly expiresAtMs: number;
  /** The members that it is for. */
  readonly target: Target;
  /** Whether a targeted node waits for the origin's `start`: samples and staged roll-outs. */
  readonly held: boolean;
  /** What the nodes are to do, encoded (`body.ts`). */
  readonly body: Uint8Array;
  /** Who sent the batch. */
  readonly sender?: Sender;
  /** Present if the batch changes hosts. */
  readonly precedence?: Precedence;
  /** Set if the sender has chosen the expiry, so that it also ends a wait for earlier batches. */
  readonly hasDeadline?: boolean;
}

/** A batch. It is immutable from the moment of issue, except for the origin's address. */
export interface Batch extends Omit<BatchContent, "originName"> {
  /** The node that issued it and collects its results. */
  readonly origin: NodeReference;
  /** All fields above except the origin's address, as the issuer encoded them. */
  readonly content: Uint8Array;
  /** The signer and their signature over `content`; empty if unsigned. */
  readonly signature: Uint8Array;
}

/** A batch on its way. */
export interface BatchCopy {
  /** The batch, as its issuer encoded it. */
  readonly batch: Batch;
  /** Milliseconds since its issue, as the sender knows them. */
  readonly ageMs: number;
}

/** No link holds a copy for longer, so a batch is at most this much older than its copy states. */
export const COPY_DELAY_MAX_MS = 60_000;

/** A domain separator, so that the signature of a batch is not valid for anything else. */
const CONTEXT = "gossipcheck batch 3";
/** The latest time that a message may state: about a hundred thousand years from now. */
export const TIME_MAX_MS = 2 ** 52;
const PORT_MAX = 65_535;
const IP_MAX_BYTES = 16;

/** An IP address and a port from 1 to 65535. */
export const ADDRESS: Codec<Address, Visibility> = mapped(
  row<{ ip: Uint8Array; port: number }, Visibility>({
    ip: open(bytes({ max: IP_MAX_BYTES })),
    port: open(count(PORT_MAX)),
  }),
  {
    write: ({ host, port }) => ({ ip: ipToBytes(host), port }),
    read: ({ ip, port }, at) => {
      if (port === 0) throw new WireError("bad_address", `${at} has port 0`);
      return { host: ipFromBytes(ip), port };
    },
  },
);

/** A node's name and address. */
export const NODE_REFERENCE: Codec<NodeReference> = row<NodeReference>({
  name: text({ min: 1, max: NAME_MAX_BYTES }),
  address: ADDRESS,
});

const CONTENT: Codec<BatchContent & { readonly context: typeof CONTEXT }> = checked(
  row<BatchContent & { readonly context: typeof CONTEXT }>({
    context: oneOf([CONTEXT]),
    id: BATCH_ID,
    originName: text({ min: 1, max: NAME_MAX_BYTES }),
    issuedAtMs: count(TIME_MAX_MS),
    expiresAtMs: count(TIME_MAX_MS),
    target: TARGET,
    held: boolean,
    body: bytes({ max: BATCH_BODY_MAX_BYTES }),
    sender: optional(SENDER),
    precedence: optional(PRECEDENCE),
    hasDeadline: trailing(boolean),
  }),
  (content, at) => {
    const { id, issuedAtMs, expiresAtMs } = content;
    if (expiresAtMs === 0 || expiresAtMs > issuedAtMs) return content;
    throw new WireError("malformed", `${at}: batch ${id} expires before it is issued`);
  },
);

/** Encodes a batch's content. Only the issuer does this, once. Raises `WireError` on a bad id. */
export function encodeBatchContent(content: BatchContent): Uint8Array<ArrayBuffer> {
  return encodeMessage(CONTENT, { ...content, context: CONTEXT });
}

/** Reads what `encodeBatchContent` wrote; `body` is a view of it. Raises `WireError`. */
export function decodeBatchContent(content: Uint8Array): BatchContent {
  const { context: _, ...fields } = decodeMessage(content, {
    codec: CONTENT,
    what: "a batch",
    maxBytes: BATCH_CONTENT_MAX_BYTES,
  });
  return fields;
}

/** The batch of these parts. Raises `WireError`. */
export function batchOf(parts: {
  readonly content: Uint8Array;
  readonly address: Address;
  readonly signature: Uint8Array;
}): Batch {
  const { content, address, signature } = parts;
  const { originName, ...fields } = decodeBatchContent(content);
  return { ...fields, origin: { name: originName, address }, content, signature };
}

/** The encoding of a batch, between nodes and in the journal. */
export const BATCH: Codec<Batch> = mapped(
  row<Parameters<typeof batchOf>[0]>({
    content: bytes({ max: BATCH_CONTENT_MAX_BYTES }),
    address: ADDRESS,
    signature: bytes({ max: SIGNATURE_MAX_BYTES }),
  }),
  {
    write: ({ content, origin: { address }, signature }) => ({ content, address, signature }),
    read: (parts) => batchOf(parts),
  },
);

/** How long a batch lives from its issue; infinite if it never expires. */
export function lifetimeMs({ issuedAtMs, expiresAtMs }: Batch): number {
  return expiresAtMs === 0 ? Infinity : expiresAtMs - issuedAtMs;
}

/**
 * Whether the sender has chosen the expiry of a batch that changes hosts. Older batches do not say so,
 * but a lifetime other than the default does.
 */
export function hasChosenExpiry(batch: Batch): boolean {
  const defaults = [ACTIONS_EXPIRE_DEFAULT_MS, ...batch.held ? [ROLLOUT_EXPIRES_DEFAULT_MS] : []];
  return batch.hasDeadline === true || !defaults.includes(lifetimeMs(batch));
}
