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
import type { MemberProgress, MemberState, RolloutStanding, SkipReason } from "../progress.ts";
import { SENDER } from "../sender.ts";
import { TARGET } from "../target.ts";
import type { Address } from "../../base/platform/runtime.ts";
import {
  boolean,
  count,
  type Decoded,
  dictionary,
  list,
  oneOf,
  optional,
  record,
  tagged,
  text,
} from "../../base/msgpack_codec.ts";
import { admin, open, type Visibility } from "../visibility.ts";
import { FREE_TEXT, NODE_NAME } from "../value_codecs.ts";
import {
  CHECK_NAME_MAX_BYTES,
  META_MAX_BYTES,
  REFUSAL_REASON_MAX_BYTES,
} from "../../base/limits.ts";
import { ADDRESS } from "../batch.ts";
import { CHECK_RESULT } from "../check_codec.ts";
import { BATCH_ID_TEXT } from "../id_codec.ts";

/** A member of the cluster, as a daemon sees it. */
export type MemberInfo = Decoded<typeof MEMBER_INFO>;
/** A row of the member list. */
export const MEMBER_INFO = record({
  /** The member's unique name. */
  name: open(NODE_NAME),
  /** Where it listens for other nodes. */
  address: record<Address, Visibility>({ host: open(FREE_TEXT), port: open(count()) }),
  /** As the answering daemon sees it; memberlist's `dead` is `failed` here. */
  state: open(oneOf(["alive", "suspect", "left", "failed"])),
  /** Its tags, without the reserved tag. */
  tags: open(dictionary(text({ max: META_MAX_BYTES }))),
  /** Its facts; absent if it has published none. */
  facts: open(optional(dictionary(text({ max: META_MAX_BYTES })))),
  /** Its release; absent if it publishes none. Ask `supports` what that release can do. */
  version: open(optional(text({ max: META_MAX_BYTES }))),
  /** Whether it accepts batches; other members of a memberlist cluster do not. */
  runsGossipcheck: open(boolean),
  /** Whether it runs with `-ephemeral`. */
  ephemeral: open(optional(boolean)),
  /** Whether it has been down for over a day. Commands name it, but do not fail because it is missing. */
  isLongDown: open(optional(boolean)),
  /** Whether it claims to have trusted keys; absent if it does not say. Nobody verifies the claim. */
  requiresSignatures: open(optional(boolean)),
  /** Why it cannot exchange batches with this daemon although it runs gossipcheck. */
  unsupported: open(optional(text({ max: REFUSAL_REASON_MAX_BYTES }))),
  /** The only transport that reaches it; absent if both do. */
  degraded: open(optional(oneOf(["udp", "tcp"]))),
  /** Whether the answering daemon reaches it only through other members. */
  indirect: open(optional(boolean)),
  /** Whether the member has detected that it can reach other members, but none can reach it at `address`. */
  unreachable: open(optional(boolean)),
  /** The address of another live node with the same name; absent if there is none. */
  conflict: optional(ADDRESS),
  /** Whether it is the daemon that answers. */
  self: open(boolean),
});

/** A name that two live nodes share. At most one of them takes part in a batch. */
export type NameConflict = Decoded<typeof CONFLICT>;
const CONFLICT = record({
  /** The name. */
  name: open(NODE_NAME),
  /** The address of the node that is the member. */
  member: ADDRESS,
  /** The address of the other node. */
  other: ADDRESS,
});

/** The fields that the state of a batch shares with its row in the list. */
export const STATE_FIELDS = {
  /** The node that collects its results; absent if it is not known any more. */
  origin: open(optional(NODE_NAME)),
  /** Whether the daemon that answers has only its own results, because it is not the origin. Default false. */
  partial: open(optional(boolean)),
  /** With `partial`: whether the origin was asked for the results, and did not answer. Default false. */
  originUnreached: open(optional(boolean)),
  /** The command of `gcheck run`; absent for a check file. */
  command: admin(optional(FREE_TEXT), "passwords"),
  /** Whether the batch fails on members whose output differs from the majority's output. Default false. */
  isCompared: open(optional(boolean)),
  /** Who sent it; absent if the batch does not say. */
  sender: optional(SENDER),
  /** Whether members wait for the origin before they start: a sample, or stages. Default false. */
  held: open(optional(boolean)),
  /** The members that are to run it. */
  target: TARGET,
  /** When it expires, by its origin's wall clock, in Unix milliseconds; 0 for never. Absent after that. */
  expiresAtMs: open(optional(count())),
  /** Whether it was cancelled. */
  cancelled: open(boolean),
  /** The name of the signing key in the daemon's `-trusted-keys`; absent without that flag. */
  signer: open(optional(FREE_TEXT)),
  /** The state of its roll-out; absent if all start at once, and if the daemon is not its origin. */
  rollout: optional(record<RolloutStanding, Visibility>({
    stage: open(count()),
    stages: open(count()),
    failures: open(count()),
    maxFailures: open(count()),
    stopped: open(boolean),
    paused: open(optional(boolean)),
    objection: admin(optional(FREE_TEXT), "file_content"),
  })),
  /**
   * Members that the target selects, but that have left the cluster and are not awaited. Absent if there are
   * none.
   */
  left: open(optional(list(NODE_NAME))),
  /** Names among its members that two live nodes have now; absent if there are none. */
  conflicts: optional(list(CONFLICT)),
  /**
   * The peers of `-peers`, if the daemon has not reached any of them and so has not joined its cluster.
   * Otherwise absent.
   */
  unjoinedPeers: open(optional(list(FREE_TEXT))),
};

/** The state of a batch as a whole, without the progress of its members. */
export type BatchState = Decoded<typeof BATCH_STATE>;
/** That state in a reply. */
export const BATCH_STATE = record(STATE_FIELDS);

/** Why a batch has nothing left to cancel. */
export type BatchEnd = Decoded<typeof BATCH_END>;
/** Why `cancel` found nothing to stop. */
export const BATCH_END = record({
  /** `reported`: each targeted member has reported or does not run it. `expired`: the batch expired. */
  reason: open(oneOf(["reported", "expired"])),
  /** Members that had reported. */
  reported: open(count()),
});

const SUMMARY = tagged<BodySummary, "type", Visibility>("type", {
  checks: {
    names: open(list(text({ min: 1, max: CHECK_NAME_MAX_BYTES }))),
    dryRun: open(optional(boolean)),
    hasActions: open(optional(boolean)),
  },
  keys: { step: open(optional(oneOf(["install", "use", "remove", "list"]))) },
  unreadable: {},
});

/** The counts of a batch in the list. */
export const BATCH_COUNTS = record({
  /** Targeted members. */
  targeted: open(count()),
  /** Members that have reported. */
  answered: open(count()),
  /** Members that failed or left before they answered. */
  unreached: open(count()),
  /** Members that have not started it and are still to run it. */
  owed: open(count()),
  /** Members that do not run it (any more). */
  skipped: open(count()),
  /** Members that refuse it. */
  refused: open(count()),
  /** Members with an outcome other than `pass` and `repaired`. */
  notPassing: open(count()),
  /** Outcomes `repaired` on all members. */
  repaired: open(optional(count())),
  /** Set if an action has started on a member that does not pass. */
  hasActed: open(optional(boolean)),
  /**
   * How many of the `notPassing` members fail only because a dry run has found changes to make. Absent if
   * 0.
   */
  planned: open(optional(count())),
  /**
   * For a dry run or a `copy`: the number of changes or planned changes. Absent if 0.
   */
  changes: open(optional(count())),
  /** Members on which it waits, as for an earlier batch. Absent if 0. */
  waiting: open(optional(count())),
  /** Members whose results may still change; absent if there are none. */
  provisional: open(optional(count())),
  /** `skipped` by reason; absent if there are none. */
  skippedFor: optional(record<Partial<Record<SkipReason, number>>, Visibility>({
    rollout_stopped: open(optional(count())),
    cancelled: open(optional(count())),
    expired: open(optional(count())),
    not_targeted: open(optional(count())),
    not_alive: open(optional(count())),
  })),
});

/** The list of batches names the members of a batch if the names fit in this length. */
export const RAN_ON_MAX_LENGTH = 60;

/** The names of those members. */
export const RAN_ON = optional(text({ max: 3 * RAN_ON_MAX_LENGTH }));

/** Maximum number of checks whose reasons are included in a row of the list of batches. */
export const CAUSES_MAX = 3;

/** The checks that explain a batch's verdict. */
export const CAUSES = optional(list(CHECK_RESULT, CAUSES_MAX));

/** A batch in the list of recent batches. */
export type BatchInfo = Decoded<typeof BATCH_INFO>;
/** A row of the list of batches. */
export const BATCH_INFO = record({
  ...STATE_FIELDS,
  /** The batch's id. */
  batchId: open(BATCH_ID_TEXT),
  /** When it was issued, by its origin's wall clock, in Unix milliseconds. */
  issuedAtMs: open(count()),
  /** The name of the node that collects its results. */
  origin: open(NODE_NAME),
  /** A summary of its body. */
  summary: SUMMARY,
  /** Numbers of members by progress; absent if its origin is another node that did not answer. */
  counts: optional(BATCH_COUNTS),
  /** The selected members that have started it, in words; absent if they are many, or not known. */
  ranOn: open(RAN_ON),
  /**
   * Present if the batch has run an action: the first failing checks of one member, or the first repaired
   * checks if none fails. Absent for the older batches of a long list.
   */
  causes: CAUSES,
});

/** Whether a member is known, and alive or suspect. */
export function isUp(member: { readonly state: MemberState | "failed" } | undefined): boolean {
  return member?.state === "alive" || member?.state === "suspect";
}

/** The counts of a listed batch that are needed only to compute its verdict. */
export type VerdictCounts = Pick<Decoded<typeof BATCH_COUNTS>, "provisional" | "skippedFor">;

/** The progress of one member in a batch, with its report encoded. Replaces any earlier progress. */
export type NodeProgress = MemberProgress & {
  /** The member's name. */
  readonly node: string;
};
