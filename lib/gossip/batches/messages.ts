/**
 * The gossip messages that dissemination sends from node to node. `lib/gossip/transport/` delivers them.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import type { Address } from "../../base/platform/runtime.ts";
import type { BatchCopy } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";

/** A node's progress with a batch, as reported to the batch's origin. */
export interface NodeReport {
  readonly batchId: BatchId;
  /** The name of the node that reports. */
  readonly node: string;
  /**
   * A later state replaces an earlier one: `running`, `detached`, `provisional`, `done`. `provisional` means
   * that the run has ended, but the node could not store the report.
   */
  readonly state: "running" | "detached" | "provisional" | "done";
  /**
   * Whether no check has failed or was undecided; false while the batch runs. Roll-outs count failures by
   * this.
   */
  readonly passed: boolean;
  /** The report, encoded (`lib/model/report.ts`); empty while the node runs. */
  readonly report: Uint8Array;
  /** How long the node may be away, from now on, because it runs a `detached` action. */
  readonly awayMs?: number;
  /** With `detached`: what a change of the batch is waiting for on the node. */
  readonly waitsFor?: string;
  /** The command or the check files of the batch that `waitsFor` names. */
  readonly blocker?: string;
}

/** A batch on its way to a member. */
export interface SentCopy extends BatchCopy {
  /** Whether the batch was cancelled. Such a copy is sent only to members that read version 5. */
  readonly cancelled?: boolean;
}

/** Whole batches: pushed in the burst, or sent because a `want` asked for them. */
export interface BatchMessage {
  readonly type: "batch";
  readonly from: NodeReference;
  /** Whether a `want` asked for them: the receiver then does not push them on. */
  readonly asked: boolean;
  /**
   * Ring positions of the first member of each part that the sender made, and of the end of the last
   * part (`push_tree.ts`). Without any, the receiver is responsible for all other members.
   */
  readonly heads: readonly number[];
  /** At least one. */
  readonly copies: readonly SentCopy[];
}
/** Takes the place of a `batch` with a large batch. A receiver that lacks it asks for its parts. */
export interface OfferMessage {
  readonly type: "offer";
  readonly from: NodeReference;
  /** As in `BatchMessage`. */
  readonly asked: boolean;
  /** As in `BatchMessage`. */
  readonly heads: readonly number[];
  readonly batchId: BatchId;
  /** The length of the batch's content. */
  readonly contentBytes: number;
  /** The address of the batch's origin. */
  readonly address: Address;
  /** The signature of the content; empty if unsigned. */
  readonly signature: Uint8Array;
}
/** Asks for a part of the content of a batch that was offered. */
export interface WantPartMessage {
  readonly type: "want_part";
  readonly from: NodeReference;
  readonly batchId: BatchId;
  /** The number of bytes that the sender has. */
  readonly offset: number;
  /** The number of bytes that it asks for; 0 if it has all. */
  readonly length: number;
}
/** Answers `want_part`. The receiver accepts the batch with the empty part at the end of the content. */
export interface PartMessage {
  readonly type: "part";
  readonly from: NodeReference;
  readonly batchId: BatchId;
  /** As in the request. */
  readonly offset: number;
  /** That part of the content. */
  readonly bytes: Uint8Array;
  /** Milliseconds since the issue of the batch. */
  readonly ageMs: number;
  /** Whether the batch was cancelled. */
  readonly cancelled: boolean;
}
/** Anti-entropy: checksums of the ids of the batches that the sender stores whole (`digests.ts`). */
export interface SumsMessage {
  readonly type: "sums";
  readonly from: NodeReference;
  /** `ID_SUMS_BYTES` long. */
  readonly sums: Uint8Array;
}
/** Ids of batches that the sender stores whole: either new batches, or all batches of some buckets. */
export interface DigestMessage {
  readonly type: "digest";
  readonly from: NodeReference;
  /** A bit mask of buckets. The receiver answers with its own ids in these buckets if it has more. */
  readonly compare: number;
  /** Newest first. */
  readonly ids: readonly BatchId[];
  /** The ids of cancelled batches, which are not in `ids`. */
  readonly cancelled: readonly BatchId[];
}
/** Anti-entropy: asks for batches. Of a cancelled batch that it does not send, the receiver sends a `digest`. */
export interface WantMessage {
  readonly type: "want";
  readonly from: NodeReference;
  /** At least one. */
  readonly ids: readonly BatchId[];
}
/** A node's report to the origin, which answers with `confirm`. */
export interface ReportMessage {
  readonly type: "report";
  /** The node that reports. */
  readonly from: NodeReference;
  /**
   * Random, `REPORT_NONCE_BYTES` long: `confirm` repeats it, so only a receiver of the report can confirm it.
   */
  readonly nonce: Uint8Array;
  readonly report: NodeReport;
  /** Whether it is sent as a `datagram` of the link; `confirm` then is one too. */
  readonly datagram?: boolean;
}
/** Confirms that the origin has stored a report durably. */
export interface ConfirmMessage {
  readonly type: "confirm";
  /** The origin. */
  readonly from: NodeReference;
  readonly batchId: BatchId;
  /** The name of the node that reported. */
  readonly node: string;
  /** The nonce of the report. */
  readonly nonce: Uint8Array;
  /** The state of the report that is confirmed. */
  readonly state: NodeReport["state"];
  /** The clock of the origin now, in milliseconds since 1970. */
  readonly originMs?: number;
}
/** The origin lets a node start a held batch; the node answers with a report. */
export interface StartMessage {
  readonly type: "start";
  /** The origin. */
  readonly from: NodeReference;
  readonly batchId: BatchId;
}
/** A message for a third member. */
export interface CarriedMessage {
  /** The receiver. */
  readonly to: NodeReference;
  /** An encoded `report`, `confirm` or `start`. */
  readonly message: Uint8Array;
  /** Whether the relay may pass it on as a `datagram` of the link, if it does not pool it. */
  readonly datagram?: boolean;
}
/** Asks a member, the relay, to pass messages on to others. Each is relayed once. */
export interface RelayMessage {
  readonly type: "relay";
  readonly from: NodeReference;
  /** Whether the relay combines these messages with those of other senders to the same members. */
  readonly pooled: boolean;
  /** At least one. */
  readonly carried: readonly CarriedMessage[];
}
/** Messages that a relay has passed on. */
export interface RelayedMessage {
  readonly type: "relayed";
  /**
   * The relay. Answers go back through it: pooled if these messages were pooled, and otherwise also directly.
   */
  readonly from: NodeReference;
  /** As in `RelayMessage`. */
  readonly pooled: boolean;
  /** An encoded `report`, `confirm` or `start` each; at least one. */
  readonly messages: readonly Uint8Array[];
}
/** Small messages that have waited to be sent to the same member, such as the reports on concurrent batches. */
export interface BundleMessage {
  readonly type: "bundle";
  /** The sender of all of them. */
  readonly from: NodeReference;
  /** An encoded `report`, `confirm` or `start` each; at least one. */
  readonly messages: readonly Uint8Array[];
}
/** Cancels a batch: nothing more starts, and running actions are killed. It is pushed like a batch. */
export interface CancelMessage {
  readonly type: "cancel";
  readonly from: NodeReference;
  /** As in `BatchMessage`. */
  readonly heads: readonly number[];
  readonly batchId: BatchId;
}

/**
 * Tells the origin that a node refuses a batch, and will send no report. It is never relayed, so that no
 * other member can forge it.
 */
export interface RefusalMessage {
  readonly type: "refusal";
  /** The node that refuses. */
  readonly from: NodeReference;
  readonly batchId: BatchId;
  /** The signature of the copy that it refuses; empty if unsigned. */
  readonly signature: Uint8Array;
  /** Why, in one line. */
  readonly reason: string;
}

/** A message between nodes. */
export type GossipMessage =
  | BatchMessage
  | OfferMessage
  | WantPartMessage
  | PartMessage
  | SumsMessage
  | DigestMessage
  | WantMessage
  | ReportMessage
  | ConfirmMessage
  | StartMessage
  | RelayMessage
  | RelayedMessage
  | BundleMessage
  | CancelMessage
  | RefusalMessage;

/**
 * The batches that the sender has accepted or cancelled lately; the link header names the sender
 * (`announcements.ts`).
 */
export type Notice = Pick<DigestMessage, "ids" | "cancelled">;
