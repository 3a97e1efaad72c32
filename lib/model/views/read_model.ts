/**
 * The read model: what a daemon knows about members and batches, in the form that every client receives. The
 * other files of `lib/model/views` turn it and the other models into reports, JSON and text.
 *
 * Invariants:
 * - This module only transforms data. It does no I/O, and the caller passes in the current time.
 * - A missing result never counts as a pass. A report is `incomplete` if it has no members, or if any result
 *   is missing or provisional.
 * - The verdict and the exit code do not depend on the output format, except for `nagios`. A terminal may
 *   show another label, such as `PLAN`.
 * - Text from members and users passes through `printable` or the format's own escaping before it is printed.
 * - Scripts read piped text, so friendlier words (`member`, `blocked`, `down`) are used only on a
 *   terminal.
 * @module
 */
import type { BodySummary } from "../body.ts";
import type { BatchId } from "../id.ts";
import type { MemberProgress, MemberState, RolloutStanding, SkipReason } from "../progress.ts";
import type { Sender } from "../sender.ts";
import type { Target } from "../target.ts";
import type { Address } from "../../base/platform/runtime.ts";
import type { CheckResult } from "../check.ts";

/** A member of the cluster, as a daemon sees it. */
export interface MemberInfo {
  /** The member's unique name. */
  readonly name: string;
  /** Where it listens for other nodes. */
  readonly address: Address;
  /** As the answering daemon sees it; memberlist's `dead` is `failed` here. */
  readonly state: "alive" | "suspect" | "left" | "failed";
  /** Its tags, without the reserved tag. */
  readonly tags: Readonly<Record<string, string>>;
  /** Its facts; absent if it has published none. */
  readonly facts?: Readonly<Record<string, string>>;
  /** Its release; absent if it publishes none. Ask `supports` what that release can do. */
  readonly version?: string;
  /** Whether it runs with `-ephemeral`. */
  readonly ephemeral?: boolean;
  /** Whether it has been down for over a day. Commands name it, but do not fail because it is missing. */
  readonly isLongDown?: boolean;
  /** Whether it claims to have trusted keys; absent if it does not say. Nobody verifies the claim. */
  readonly requiresSignatures?: boolean | undefined;
  /** Whether it accepts batches; other members of a memberlist cluster do not. */
  readonly runsGossipcheck: boolean;
  /** Why it cannot exchange batches with this daemon although it runs gossipcheck. */
  readonly unsupported?: string;
  /** The only transport that reaches it; absent if both do. */
  readonly degraded?: "udp" | "tcp";
  /** Whether the answering daemon reaches it only through other members. */
  readonly indirect?: boolean;
  /** Whether the member has detected that it can reach other members, but none can reach it at `address`. */
  readonly unreachable?: boolean;
  /** The address of another live node with the same name; absent if there is none. */
  readonly conflict?: Address;
  /** Whether it is the daemon that answers. */
  readonly self: boolean;
}

/** The name that users see for a member state of SWIM: `dead` is `failed`. */
export function memberStateName(state: MemberState): MemberInfo["state"] {
  return state === "dead" ? "failed" : state;
}

/** Whether a member is known, and alive or suspect. */
export function isUp(member: { readonly state: MemberState | "failed" } | undefined): boolean {
  return member?.state === "alive" || member?.state === "suspect";
}

/** A name that two live nodes share. At most one of them takes part in a batch. */
export interface NameConflict {
  /** The name. */
  readonly name: string;
  /** The address of the node that is the member. */
  readonly member: Address;
  /** The address of the other node. */
  readonly other: Address;
}

/** The state of a batch as a whole, without the progress of its members. */
export interface BatchState {
  /** The node that collects its results; absent if it is not known any more. */
  readonly origin?: string;
  /** Whether the daemon that answers has only its own results, because it is not the origin. Default false. */
  readonly partial?: boolean;
  /** With `partial`: whether the origin was asked for the results, and did not answer. Default false. */
  readonly originUnreached?: boolean;
  /** The command of `gcheck run`; absent for a check file. */
  readonly command?: string;
  /** Whether the batch fails on members whose output differs from the majority's output. Default false. */
  readonly isCompared?: boolean;
  /** Who sent it; absent if the batch does not say. */
  readonly sender?: Sender;
  /** Whether members wait for the origin before they start: a sample, or stages. Default false. */
  readonly held?: boolean;
  /** The members that are to run it. */
  readonly target: Target;
  /** When it expires, by its origin's wall clock, in Unix milliseconds; 0 for never. Absent after that. */
  readonly expiresAtMs?: number;
  /** Whether it was cancelled. */
  readonly cancelled: boolean;
  /** The name of the signing key in the daemon's `-trusted-keys`; absent without that flag. */
  readonly signer?: string;
  /** The state of its roll-out; absent if all start at once, and if the daemon is not its origin. */
  readonly rollout?: RolloutStanding;
  /**
   * Members that the target selects, but that have left the cluster and are not awaited. Absent if there are
   * none.
   */
  readonly left?: readonly string[];
  /** Names among its members that two live nodes have now; absent if there are none. */
  readonly conflicts?: readonly NameConflict[];
  /**
   * The peers of `-peers`, if the daemon has not reached any of them and so has not joined its cluster.
   * Otherwise absent.
   */
  readonly unjoinedPeers?: readonly string[];
}

/** The counts of a listed batch that are needed only to compute its verdict. */
export interface VerdictCounts {
  /** Members whose results may still change; absent if there are none. */
  readonly provisional?: number;
  /** `skipped` by reason; absent if there are none. */
  readonly skippedFor?: Readonly<Partial<Record<SkipReason, number>>>;
}

/** A batch in the list of recent batches. */
export interface BatchInfo extends BatchState {
  /** The batch's id. */
  readonly batchId: BatchId;
  /** When it was issued, by its origin's wall clock, in Unix milliseconds. */
  readonly issuedAtMs: number;
  /** The name of the node that collects its results. */
  readonly origin: string;
  /** A summary of its body. */
  readonly summary: BodySummary;
  /** The selected members that have started it, in words; absent if they are many, or not known. */
  readonly ranOn?: string;
  /**
   * Present if the batch has run an action: the first failing checks of one member, or the first repaired
   * checks if none fails. Absent for the older batches of a long list.
   */
  readonly causes?: readonly CheckResult[] | undefined;
  /** Numbers of members by progress; absent if its origin is another node that did not answer. */
  readonly counts?: VerdictCounts & {
    /** Targeted members. */
    readonly targeted: number;
    /** Members that have reported. */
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
    /** Outcomes `repaired` on all members. */
    readonly repaired?: number;
    /** Set if an action has started on a member that does not pass. */
    readonly hasActed?: boolean;
    /**
     * How many of the `notPassing` members fail only because a dry run has found changes to make. Absent if
     * 0.
     */
    readonly planned?: number;
    /**
     * For a dry run or a `copy`: the number of changes or planned changes. Absent if 0.
     */
    readonly changes?: number;
    /** Members on which it waits, as for an earlier batch. Absent if 0. */
    readonly waiting?: number;
  };
}

/** Why a batch has nothing left to cancel. */
export interface BatchEnd {
  /** `reported`: each targeted member has reported or does not run it. `expired`: the batch expired. */
  readonly reason: "reported" | "expired";
  /** Members that had reported. */
  readonly reported: number;
}

/** The progress of one member in a batch, with its report encoded. Replaces any earlier progress. */
export type NodeProgress = MemberProgress & {
  /** The member's name. */
  readonly node: string;
};
