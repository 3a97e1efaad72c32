/**
 * The calls that transfer the values of secrets, and that ask which members have them.
 * @module
 */
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  type Decoded,
  list,
  oneOf,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { ENTRY_NAME, HASH_BYTES, type Version } from "../../gossip/replication/entry.ts";
import type { Method } from "../../gossip/transport/peer_calls.ts";
import {
  SALTED_VALUE,
  type SaltedValue,
  SECRET_NAMES_MAX,
  SIGNED_COMPARISON,
  type SignedComparison,
} from "./entry.ts";
import { SIGNED_GRANT, type SignedGrant } from "./grant.ts";

const STATES = [
  /** The member is in the target, and has this version. */
  "held",
  /** The member is in the target, and would accept this version. */
  "lacking",
  /** The member refuses the entry or the value, or cannot delete a value. */
  "refused",
  /** The member is not in the target, but still has a value. */
  "outside",
  /** The member is not in the target, and has no value. */
  "none",
  /** The member has not received the entry. */
  "behind",
  /** The member has a newer entry. */
  "replaced",
] as const;

const VERSION = row<Version>({
  key: ENTRY_NAME,
  removals: count(),
  counter: count(),
  hash: text({ max: 2 * HASH_BYTES }),
});

/** A member's answer about one version of a secret. */
export type Holding = Decoded<typeof HOLDING>;
const HOLDING = row({
  state: oneOf(STATES),
  /** The version of the value that it has. */
  version: optional(count()),
  reason: optional(text({ max: REASON_MAX_BYTES })),
  /** For `outside`: when it will delete the value, in Unix milliseconds. */
  untilMs: optional(count(8.64e15)),
  /** Whether the member is in the target, but its checks use a file in its `-secrets-dir` instead. */
  hasOwnFile: optional(boolean),
  /** Whether the member has deleted a value, but cannot remove its file. */
  isUndeleted: optional(boolean),
  /**
   * When the member last received or lost a version, by its own clock. Absent if that was before its start.
   */
  changedAtMs: optional(count(8.64e15)),
  /** Whether it has the value that a rollback would restore. */
  hasPrevious: optional(boolean),
  /** The origin of a concurrent version that this one has replaced here. */
  lostOrigin: optional(ENTRY_NAME),
});

/** Asks a member about some versions. The answers are in the same order. */
export const HOLDINGS: Method<readonly Version[], readonly Holding[]> = {
  name: "secret.holdings",
  request: list(VERSION, SECRET_NAMES_MAX),
  response: list(HOLDING, SECRET_NAMES_MAX),
};

/** The origin gives a value to a member that has said that it lacks it. */
export const GIVE: Method<{ readonly version: Version; readonly salted: SaltedValue }, Holding> = {
  name: "secret.give",
  request: row({ version: VERSION, salted: SALTED_VALUE }),
  response: HOLDING,
};

/**
 * A member of the target asks another member for a value. The response is empty if that member lacks the
 * value, or does not pass secrets on.
 */
export const PULL: Method<Version, SaltedValue | undefined> = {
  name: "secret.pull",
  request: VERSION,
  response: optional(SALTED_VALUE),
};

/** As `PULL`, for the staged value. */
export const PULL_STAGED: typeof PULL = { ...PULL, name: "secret.pull_staged" };

/**
 * Asks whether a member's value matches a comparison. The response is empty if it lacks the value, or
 * refuses.
 */
export const COMPARE_VALUE: Method<SignedComparison, boolean | undefined> = {
  name: "secret.compare",
  request: SIGNED_COMPARISON,
  response: optional(boolean),
};

/**
 * Asks a member to give the values of a secret to the members that a grant names. The response says why it has
 * not given them to all.
 */
export const PASS_ON: Method<
  { readonly grant: SignedGrant; readonly key: string },
  string | undefined
> = {
  name: "secret.pass_on",
  request: row({ grant: SIGNED_GRANT, key: ENTRY_NAME }),
  response: optional(text({ max: REASON_MAX_BYTES })),
};

/** The calls about one collection of values. */
export type SecretCalls = typeof SECRET_CALLS;

/** The calls about secrets. */
export const SECRET_CALLS = {
  holdings: HOLDINGS,
  give: GIVE,
  pull: PULL,
  pullStaged: PULL_STAGED,
  compare: COMPARE_VALUE,
  passOn: PASS_ON,
};

/** The same calls about receivers. */
export const RECEIVER_CALLS: SecretCalls = {
  holdings: { ...HOLDINGS, name: "receiver.holdings" },
  give: { ...GIVE, name: "receiver.give" },
  pull: { ...PULL, name: "receiver.pull" },
  pullStaged: { ...PULL_STAGED, name: "receiver.pull_staged" },
  compare: { ...COMPARE_VALUE, name: "receiver.compare" },
  passOn: { ...PASS_ON, name: "receiver.pass_on" },
};
