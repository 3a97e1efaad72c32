/**
 * The read model: what a daemon knows of members and batches, as every client gets it.
 * @module
 */
import type { BodySummary } from "../batch/body.ts";
import type { BatchId } from "../batch/id.ts";
import type { MemberProgress, RolloutStanding } from "../batch/progress.ts";
import type { Target } from "../batch/target.ts";
import type { Address } from "../runtime.ts";

/** One line of `list-members`. */
export interface MemberLine {
  /** The member's unique name. */
  readonly name: string;
  /** Where it listens for other nodes. */
  readonly address: Address;
  /** As the answering daemon sees it; memberlist's `dead` is `failed` here. */
  readonly state: "alive" | "suspect" | "left" | "failed";
  /** What it publishes about itself, without the reserved tag. */
  readonly tags: Readonly<Record<string, string>>;
  /** What it has published of its machine; absent if it has published nothing. */
  readonly facts?: Readonly<Record<string, string>>;
  /** Its release; absent if it publishes none, as 0.1.0 does. */
  readonly version?: string;
  /** Whether it takes batches; other members of a memberlist cluster do not. */
  readonly runsGossipcheck: boolean;
  /** Why it takes no batches of this daemon although it runs gossipcheck. */
  readonly unsupported?: string;
  /** Set where only this transport reaches it. */
  readonly degraded?: "udp" | "tcp";
  /** Where another live node has the same name; absent if there is none. */
  readonly conflict?: Address;
  /** Whether it is the daemon that answers. */
  readonly self: boolean;
}

/** A name that two live nodes have: at most one of them has a part in a batch. */
export interface NameConflict {
  /** The name. */
  readonly name: string;
  /** Where the member of that name listens for other nodes. */
  readonly member: Address;
  /** Where the other node does. */
  readonly other: Address;
}

/** What is known of a batch beside its members' parts. */
export interface BatchState {
  /** The node that collects its results; absent if it is not known any more. */
  readonly origin?: string;
  /** Whether the daemon that answers has only its own part, as it is not the origin. Default false. */
  readonly partial?: boolean;
  /** Whether members wait for the origin before they start: a sample, or stages. Default false. */
  readonly held?: boolean;
  /** The members that it is for. */
  readonly target: Target;
  /** When it expires, by its origin's wall clock, in Unix milliseconds; 0 for never. Absent after that. */
  readonly expiresAtMs?: number;
  /** Whether it was cancelled. */
  readonly cancelled: boolean;
  /** The name of the trusted key that signed it, at the daemon that answers; absent if that one trusts all. */
  readonly signer?: string;
  /** How far it has rolled out; absent if all start at once, and if the daemon is not its origin. */
  readonly rollout?: RolloutStanding;
  /** Names among its members that two live nodes have now; absent if there are none. */
  readonly conflicts?: readonly NameConflict[];
  /**
   * The peers of `-peers` that the daemon has not reached, if it has never had another member: it is
   * not in its cluster. Absent if there are none.
   */
  readonly unjoinedPeers?: readonly string[];
}

/** One line of `results`. */
export interface BatchLine extends BatchState {
  /** The batch's id. */
  readonly batchId: BatchId;
  /** When it was issued, by its origin's wall clock, in Unix milliseconds. */
  readonly issuedAtMs: number;
  /** The name of the node that collects its results. */
  readonly origin: string;
  /** What it holds. */
  readonly summary: BodySummary;
  /** How far it is; absent if the daemon is not its origin. */
  readonly counts?: {
    /** Members that it is for. */
    readonly targeted: number;
    /** Members whose report is in. */
    readonly answered: number;
    /** Members that failed or left before they answered. */
    readonly unreached: number;
    /** Members that have not started it and are still to run it. */
    readonly owed: number;
    /** Members that do not run it (any more). */
    readonly skipped: number;
    /** Members that refuse it. */
    readonly refused: number;
    /** Members with an outcome other than `pass` and `repaired`. */
    readonly notPassing: number;
  };
}

/** Why nothing of a batch can be stopped any more. */
export interface BatchEnd {
  /** `reported`: each member that it is for has reported, or does not run it. `expired`: it did. */
  readonly reason: "reported" | "expired";
  /** Members that had reported. */
  readonly reported: number;
}

/** One member's part of a batch as the origin knows it; its report is encoded. A later one replaces an earlier one. */
export type NodeProgress = MemberProgress & {
  /** The member's name. */
  readonly node: string;
};
