/**
 * The interface of the dissemination machine: what it is given, the effects that it asks for, its
 * timers, records and events. The bodies and reports of batches are opaque bytes here.
 * @module
 */
import type { ErrorKind } from "../../base/errors.ts";
import type { NodeReference } from "../../base/address.ts";
import type { HttpEndpoint } from "../../base/http_endpoint.ts";
import type { Amount } from "../../model/amount.ts";
import type { Batch, BatchCopy } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import type { Order } from "../../model/order.ts";
import type { Precedence } from "../../model/precedence.ts";
import type { MemberProgress, Rollout, RolloutOptions } from "../../model/progress.ts";
import type { Target } from "../../model/target.ts";
import type { DropReason } from "../../base/errors.ts";
import type { Facts } from "../../model/facts.ts";
import type { NodeState } from "../wire/messages.ts";

/** One member as dissemination sees it. */
export interface Peer extends NodeReference {
  readonly state: NodeState;
  /** Whether it takes batches; other members of a memberlist cluster do not. */
  readonly runsGossipcheck: boolean;
  /**
   * Why the member accepts no batches from this node although it runs gossipcheck: one line about its
   * version.
   */
  readonly unsupported?: string;
  readonly tags: ReadonlyMap<string, string>;
  /** What it has published of its machine; absent if it has published nothing. */
  readonly facts?: Facts;
  /** Its release; absent if it publishes none. Ask `supports` what that release can do. */
  readonly version?: string;
  /** Where it serves HTTP; absent if it publishes no such address. */
  readonly http?: HttpEndpoint;
  /** The cluster that it claims to belong to; absent if it publishes none. */
  readonly cluster?: string;
  /** Whether it runs with `-ephemeral`. */
  readonly ephemeral?: true;
  /** Whether it claims to have trusted keys; absent if it does not say. */
  readonly requiresSignatures?: boolean;
  /** Whether it has notices for `gcheck status`. */
  readonly hasNotices?: true;
  /** The start of a hash of the keys that it claims to trust; absent if it does not say. */
  readonly keysDigest?: string;
  /** The highest version of the protocol between nodes that it reads; it is sent nothing newer. */
  readonly protocol?: number;
  /** Its current session, which link messages are addressed to; absent if it publishes none. */
  readonly session?: string;
  /** Present if only this transport reaches it. */
  readonly degraded?: "udp" | "tcp";
  /** Whether the member is known only from before this node's restart. It counts as failed until it joins. */
  readonly unheard?: true;
  /** When this node found that it has failed, on the monotonic clock; absent in any other state. */
  readonly deadSinceMs?: number;
  /** Like `deadSinceMs`, for a member that has left. It includes this node's earlier sessions. */
  readonly leftSinceMs?: number;
  /** Whether it has been down for so long that commands do not wait for it. */
  readonly isLongDown?: boolean;
  /** Whether the member has not answered this node yet, so that its address is unproven. */
  readonly unverified?: boolean;
}

/** The membership, read when it is needed. */
export interface PeerView {
  /** This node. */
  readonly self: Peer;
  /** Every known member but this node, in no order. */
  peers(): Iterable<Peer>;
  /** One member by name, this node included. */
  peer(name: string): Peer | undefined;
}

/** The time by which batches age; a suspend of the machine does not stop it. */
export interface AgeClock {
  /** Milliseconds since an arbitrary start. */
  nowMs(): number;
  /** How long a message that is handled now may have waited to be read. */
  waitedMs(): number;
}

/** Why a node refuses a batch. */
export interface Refusal {
  /** One line, for the operator of this node. */
  readonly reason: string;
  /**
   * The reason for the origin, without file names. Absent if no refusal is sent, either because the origin
   * did not issue this batch, or because the origin will soon see this node leave.
   */
  readonly toOrigin?: string;
  readonly kind?: ErrorKind;
}

/** A batch that an operator sends through this node. */
export interface Submission {
  readonly order: Order;
  /** Size of a random sample of the target; absent for all of it. */
  readonly limit?: Amount;
  /** The stages; absent if all members start at once. */
  readonly rollout?: RolloutOptions;
  /** Whether members that are failed or suspect are left out. Default false. */
  readonly aliveOnly?: boolean;
  /** The id of the new batch sorts after this one. A signed batch has its id already. */
  readonly after?: BatchId;
  /** The order of a batch that changes hosts. A signed batch has its precedence already. */
  readonly precedence?: Precedence;
}

/**
 * The local runner's progress with a batch.
 * - `detached`: one of its actions may restart this node.
 * - `provisional`: the run has ended, but its report is not stored. `done` follows once it is.
 *
 * The report is encoded, and at most `REPORT_BODY_MAX_BYTES` long.
 */
export type LocalReport =
  | { readonly state: "running" }
  | {
    readonly state: "detached";
    /** How long this node may be away from now on. */
    readonly awayMs: number;
    /** What a change of the batch is waiting for. */
    readonly waitsFor?: string;
    /** The command or the check files of the batch that `waitsFor` names. */
    readonly blocker?: string;
  }
  | {
    readonly state: "provisional" | "done";
    readonly passed: boolean;
    readonly report: Uint8Array;
  };

/** The effects that the machine asks for. None of them throws. */
export interface GossipEffects {
  /**
   * Calls back once after `delayMs`, never from inside this call, unless the returned function is
   * called before.
   */
  setTimer(purpose: TimerPurpose, delayMs: number, callback: () => void): () => void;
  /**
   * Writes a record to the journal. Calls `done` once: with `undefined` if the record is durable, or else
   * with the reason. The callbacks come in the order of the calls, and never from inside this call.
   */
  persist(record: DurableRecord, done?: (failure: string | undefined) => void): void;
  /**
   * Passes an event to the application. The machine's state is consistent by then, so the application may
   * call back.
   */
  emit(event: GossipEvent): void;
}

/**
 * The records that must survive a crash:
 * - `accepted`: a batch, its id and, at its origin, its collection. `ageMs` is the time since its issue,
 *   `targeted` whether it runs here at once, and `cancelled` whether it was cancelled before it arrived.
 * - `released`: a held batch runs here.
 * - `progress`: at the origin, a member's progress has changed.
 * - `cancelled`, `expired`: the batch was cancelled, perhaps before it arrived, or has expired.
 * - `results_forgotten`: the origin did not issue the batch after all.
 * - `report_settled`: this node's report was confirmed or dropped.
 * - `rollout`: a roll-out was paused or resumed.
 */
export type DurableRecord =
  | {
    readonly type: "accepted";
    readonly batch: Batch;
    readonly ageMs: number;
    readonly targeted: boolean;
    readonly cancelled: boolean;
    readonly collection?: Collection;
  }
  | { readonly type: "released"; readonly batch: Batch }
  | { readonly type: "rollout"; readonly batchId: BatchId; readonly rollout: Rollout }
  | {
    readonly type: "progress";
    readonly batchId: BatchId;
    readonly node: string;
    readonly progress: MemberProgress;
  }
  | {
    readonly type: "cancelled" | "expired" | "results_forgotten" | "report_settled";
    readonly batchId: BatchId;
  };

/**
 * The purpose of a timer, by which tests find it:
 * - `advertise`: a round of anti-entropy.
 * - `expire`: looks for what has expired.
 * - `announce`, `stragglers`: see `announcements.ts`.
 * - `download`: asks again for a part of a batch.
 * - `pool`: sends pooled messages.
 * - `stage`: ends the delay before a stage.
 * - The others retry a message.
 */
export type TimerPurpose =
  | "advertise"
  | "expire"
  | "announce"
  | "stragglers"
  | "download"
  | "pool"
  | "stage"
  | "request"
  | "report_retry"
  | "start_retry"
  | "refusal_retry";

/** At the origin: the members whose reports a batch waits for. */
export interface Collection {
  /** In the order of their stages, if there are any. */
  readonly members: readonly string[];
  /** Members that were left out because they were failed or suspect: they are not waited for. */
  readonly leftOut?: readonly string[];
  /** Absent if all start at once. */
  readonly rollout?: Rollout;
}

/**
 * A new batch was accepted and passed on. This event comes exactly once for each id. If the batch targets
 * this node, the application must run it and report; if it was cancelled, report it as not run.
 *
 * This node's own batch is durable by now, but another origin's batch may not be. No action may start before
 * the journal has recorded that start.
 */
export interface BatchAccepted {
  readonly type: "batch_accepted";
  readonly batch: Batch;
  /** Whether it runs here now. */
  readonly targeted: boolean;
  /** Whether it was cancelled before it came. */
  readonly cancelled: boolean;
}
/** A batch of this node's own could not be made durable: it was not issued. */
export interface BatchNotStored {
  readonly type: "batch_not_stored";
  readonly batchId: BatchId;
  readonly reason: string;
}
/** A held batch runs here now. Comes at most once for an id, after its acceptance. */
export interface BatchReleased {
  readonly type: "batch_released";
  readonly batch: Batch;
  /** Whether it was cancelled before: it is then reported as not run. */
  readonly cancelled: boolean;
}
/**
 * - `batch_cancelled`: nothing more may start, and running actions must be killed. At most once for each id.
 * - `batch_expired`: the batch's content is dropped. Its id and its results stay.
 * - `batch_settled`: at the origin, no member is `pending` or `running`. Comes again after late reports.
 * - `report_confirmed`: the origin has this node's report.
 * - `report_abandoned`: this node has dropped its report, because it is too old or too many are waiting.
 * - `detached_confirmed`: the origin knows that this node may be away.
 */
export interface BatchEnded {
  readonly type:
    | "batch_cancelled"
    | "batch_expired"
    | "batch_settled"
    | "report_confirmed"
    | "report_abandoned"
    | "detached_confirmed";
  readonly batchId: BatchId;
}
/**
 * A batch was refused: `admit` gave a reason, or its origin sends too many. It is neither run nor
 * forwarded nor remembered; if it comes again it is judged again.
 */
export interface BatchRefused {
  readonly type: "batch_refused";
  readonly batchId: BatchId;
  /** The origin that it claims. */
  readonly origin: string;
  /** The member that sent it. */
  readonly from: string;
  readonly reason: string;
}
/**
 * At the origin: a member's progress has changed, a member has joined the batch, or an awaited member has
 * become suspect or alive again.
 */
export interface ProgressChanged {
  readonly type: "progress";
  readonly batchId: BatchId;
  readonly node: string;
  readonly progress: MemberProgress;
}
/**
 * At the origin: too many members of the stages so far have failed or were unreachable, so the others are
 * `skipped`. Comes again if the origin restarts before it has skipped them.
 */
export interface RolloutStopped {
  readonly type: "rollout_stopped";
  readonly batchId: BatchId;
  readonly failures: number;
}
/** At the origin of a roll-out with `healthy`: members are to start, and wait for `clearStage`. */
export interface StageDue {
  readonly type: "stage_due";
  readonly batchId: BatchId;
  readonly target: Target;
  readonly schedule: string;
  /** The members of the stage that have not ended. */
  readonly nodes: readonly string[];
  /** The members that have passed their part. */
  readonly passed: readonly string[];
  /** The members of later stages. */
  readonly waiting: readonly string[];
  /** How many more members may fail. */
  readonly spareFailures: number;
}
/** The answer to `stage_due`. Without a field, the stage starts. */
export interface StageVerdict {
  /** Why the roll-out stops before the stage. */
  readonly objection?: string;
  /** The members that must go before all others that have not started. */
  readonly first?: readonly string[];
}
/** Something received or to be sent was dropped; `reason` names its counter. */
export interface GossipDropped {
  readonly type: "dropped";
  readonly reason: DropReason;
  /** The sender, or the receiver of what was to be sent; empty if it could not be read. */
  readonly from: string;
  readonly detail: string;
}

/** What happened in dissemination. */
export type GossipEvent =
  | BatchAccepted
  | BatchNotStored
  | BatchReleased
  | BatchEnded
  | BatchRefused
  | ProgressChanged
  | RolloutStopped
  | StageDue
  | GossipDropped;

/** A batch that the journal remembers. */
export interface RestoredBatch extends BatchCopy {
  readonly cancelled: boolean;
  /** Whether the batch has run here or, if held, was released. The event for that is not repeated. */
  readonly released: boolean;
}

/** What an origin had collected of one batch. */
export interface RestoredCollection {
  readonly batchId: BatchId;
  /** The target, against which members that join later are matched. */
  readonly target: Target;
  readonly held: boolean;
  /** Every member's progress, in the order of the collection's members. */
  readonly members: ReadonlyMap<string, MemberProgress>;
  /** Absent if all started at once. */
  readonly rollout?: Rollout;
}

/** A report that the origin has not confirmed. */
export interface RestoredReport {
  readonly batchId: BatchId;
  readonly origin: NodeReference;
  /** Whether nothing is worse than a warning here. */
  readonly passed: boolean;
  /** The report, encoded. */
  readonly report: Uint8Array;
}

/** What the journal gives back after a restart, oldest first. */
export interface RestoredState {
  /** The ids of all batches ever accepted, up to the limit of the history. */
  readonly seen: Iterable<BatchId>;
  /** The batches that are whole and have not expired. */
  readonly batches: Iterable<RestoredBatch>;
  /** The ids of cancelled batches, including those that have expired or have not arrived. */
  readonly cancelled: Iterable<BatchId>;
  /** What this node collected as an origin. */
  readonly collections: Iterable<RestoredCollection>;
  /** The batches that still run here, with their origins. */
  readonly resumed: Iterable<{ readonly batchId: BatchId; readonly origin: NodeReference }>;
  /** The reports that no origin has confirmed. */
  readonly reports: Iterable<RestoredReport>;
}
