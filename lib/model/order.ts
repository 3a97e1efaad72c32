/**
 * An order: what an operator asks a node to issue as a batch.
 * @module
 */
import {
  BATCH_BODY_MAX_BYTES,
  BATCH_CONTENT_MAX_BYTES,
  BATCH_EXPIRES_MAX_MS,
  SIGNATURE_MAX_BYTES,
} from "../base/limits.ts";
import { boolean, bytes, type Codec, count, optional, tagged } from "../base/msgpack_codec.ts";
import type { Clock, Random } from "../base/platform/runtime.ts";
import { encodeBatchContent } from "./batch.ts";
import { type BatchId, newBatchId } from "./id.ts";
import type { Precedence } from "./precedence.ts";
import { SENDER, type Sender } from "./sender.ts";
import { TARGET, type Target } from "./target.ts";

/**
 * What the nodes are to do, and which nodes. The node that receives an `unsigned` order issues the batch. A
 * `signed` order is a batch that the operator has issued and signed, so that nobody can change it.
 */
export type Order =
  | {
    readonly type: "unsigned";
    /** The batch's body, as `encodeBody` wrote it. */
    readonly body: Uint8Array;
    /** The members that are to run it. */
    readonly target: Target;
    /** How long the batch lives; 0 for ever. */
    readonly expiresInMs: number;
    /** Set if the operator has chosen `expiresInMs`. */
    readonly hasDeadline?: boolean;
    readonly sender?: Sender;
  }
  | {
    readonly type: "signed";
    /** The batch's content, as `encodeBatchContent` wrote it. */
    readonly content: Uint8Array;
    /** The signer and their signature over `content`. */
    readonly signature: Uint8Array;
  };

/** An order as it travels in a request. */
export const ORDER: Codec<Order> = tagged<Order, "type">("type", {
  unsigned: {
    body: bytes({ max: BATCH_BODY_MAX_BYTES }),
    target: TARGET,
    expiresInMs: count(BATCH_EXPIRES_MAX_MS),
    hasDeadline: optional(boolean),
    sender: optional(SENDER),
  },
  signed: {
    content: bytes({ max: BATCH_CONTENT_MAX_BYTES }),
    signature: bytes({ max: SIGNATURE_MAX_BYTES }),
  },
});

/** What the issuer of a batch adds to an order. The issuer is the origin, or the client if it signs the batch. */
export interface IssueOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly random: Random;
  readonly originName: string;
  /** Whether members wait for the origin before they start (stages, or a random sample). */
  readonly held: boolean;
  /** As in `newBatchId`. */
  readonly after?: BatchId | undefined;
  readonly precedence?: Precedence | undefined;
}

/** Encodes the content of a new batch for an order. It gets a new id, and is issued now. */
export function issueContent(
  { body, target, expiresInMs, hasDeadline, sender }: Order & { readonly type: "unsigned" },
  { clock, random, originName, held, after, precedence }: IssueOptions,
): Uint8Array<ArrayBuffer> {
  const issuedAtMs = Math.floor(clock.wallMs());
  return encodeBatchContent({
    id: newBatchId({ wallMs: issuedAtMs, random, after }),
    originName,
    issuedAtMs,
    expiresAtMs: expiresInMs === 0 ? 0 : issuedAtMs + expiresInMs,
    target,
    held,
    body,
    sender,
    precedence,
    hasDeadline,
  });
}
