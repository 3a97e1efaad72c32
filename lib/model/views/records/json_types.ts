/**
 * The JSON records of batches, members and tokens, for `gcheck` and the HTTP API.
 *
 * Invariants:
 * - An interface whose name ends in `Record` is the only definition of that record. `deno task docs`
 *   generates the reference and the OpenAPI schema from it, so its comments are user documentation.
 * - Field names are in `snake_case`. A released field is never removed or renamed.
 * - A field whose value is undefined is not printed.
 * - `gcheck -output json` and the HTTP API use the same records.
 * @module
 */
import type { Problem } from "../../../base/errors.ts";
import type { Verdict } from "../verdict.ts";
import type { OutcomeCode } from "../../outcome_code.ts";

/** A time in ISO 8601, UTC. */
export type Time = string;
/** A whole number. */
export type Integer = number;

/** The result of an action. */
export interface ActionRecord {
  /**
   * How the action ended: `exited`, `signaled`, `timed_out`, `aborted`, `interrupted`, `refused` or
   * `would_run`.
   */
  readonly end: string;
  /** The exit code, if `end` is `exited`. */
  readonly code?: Integer;
  /** The name of the signal, if `end` is `signaled`. */
  readonly signal?: string;
  /**
   * Why the action was not started, if `end` is `refused`. The prefix `held: ` means that the repair is
   * blocked, for example by a repair limit or a silence.
   */
  readonly reason?: string;
  /** True if `end` is `refused` because the repair is blocked. */
  readonly blocked?: boolean;
  /** The command that a dry run would have run, if `end` is `would_run`. */
  readonly command?: string;
  /** What the repair would do, such as `install nginx 1.22`, if `end` is `would_run`. */
  readonly words?: string;
  /**
   * The processes that could not be killed and are still running, if `end` is `timed_out`, `aborted` or
   * `interrupted`.
   */
  readonly survivors?: string;
  /**
   * The output of the action, up to 64 KiB. If a failed action wrote more, the field has the start of the
   * output, a line `…`, and up to 16 KiB from the end. Roles other than `admin` get a notice in its place.
   */
  readonly output: string;
  /** The number of bytes that were omitted from `output`. */
  readonly dropped_bytes: Integer;
  readonly duration_ms: number;
}

/** One value that a check or a plugin measured. */
export interface PerformanceRecord {
  readonly label: string;
  /** Absent if the plugin could not determine the value. */
  readonly value?: number;
  /** The unit as the plugin reports it, such as `s`, `%`, `MB`, or `c` for a counter. */
  readonly unit?: string;
  /**
   * The warning threshold, as a range in the notation of Nagios plugins. A value outside the range is a
   * warning.
   */
  readonly warning?: string;
  /** The critical threshold, in the same notation. */
  readonly critical?: string;
  readonly minimum?: number;
  readonly maximum?: number;
}

/** The outcome of one check. For a member that has not reported any results, the state of that member. */
export interface OutcomeRecord {
  /** The name of the check. Absent if the record describes a whole member. */
  readonly check?: string;
  /** The title of the check. */
  readonly title?: string;
  /** The description of the check. Absent if the check passed on the first try. */
  readonly description?: string;
  /** For a check from a Goss file: the `meta` of its resource. */
  readonly meta?: Readonly<Record<string, unknown>>;
  /**
   * For a check: `pass`, `repaired`, `warning`, `fail`, `error` or `skipped`. For a whole member:
   * `unreached`, `unanswered`, `skipped` or `refused`.
   */
  readonly status: string;
  /**
   * Why the check did not pass, or why the member refused the batch. If `status` is `repaired`, why the check
   * failed before the repair. For a Nagios plugin that passed, the plugin's message.
   */
  readonly reason?: string;
  /**
   * Parts of `reason` in machine-readable form. Each code has a `type`, the part of the reason as `text`, and
   * fields that depend on the type. Absent if the reason has no such parts, or if the member runs an older
   * release.
   */
  readonly codes?: readonly OutcomeCode[];
  /** True if the check was `skipped` because its check file says so. This counts as a success. */
  readonly planned?: boolean;
  /**
   * Only in `gcheck status`: true if the failure was accepted with `gcheck accept`. `status` is then
   * `skipped`, and `planned` is true.
   */
  readonly accepted?: boolean;
  /**
   * Only in `gcheck status`: true if a job or a deployment is going to repair the failure. `status` is then
   * `skipped`, and `planned` is true.
   */
  readonly due?: boolean;
  /** Only in `gcheck status`: true if a deployment is going to repair the failure. `due` is then true as well. */
  readonly pending?: boolean;
  /**
   * Only in `gcheck status`: true if the check fails on fewer members than `-fail-when` requires. `accepted`
   * is then true as well.
   */
  readonly tolerated?: boolean;
  /** What the check measured, or the performance data of its plugin. */
  readonly performance?: readonly PerformanceRecord[];
  /**
   * The output of the check's command. Present for `gcheck run`, and if the check asks for its output. Roles
   * other than `admin` get a notice in its place.
   */
  readonly output?: string;
  /**
   * Present if the output is not text: the exact bytes of stdout, followed by stderr. `output` is then only
   * an approximation.
   */
  readonly output_base64?: string;
  /**
   * The number of bytes that were omitted from the middle of the output. It refers to `output_base64` if that
   * is present, and otherwise to `output`.
   */
  readonly dropped_bytes?: Integer;
  /** The position at which those bytes were omitted, as a byte offset. */
  readonly dropped_at?: Integer;
  /**
   * A hash of the complete output. Two commands have the same hash only if their stdout and stderr are
   * identical. Roles other than `admin` get a keyed hash, which is comparable only within one answer.
   */
  readonly output_digest?: string;
  /** The exit code of the command. Absent if the command was killed. */
  readonly exit_status?: Integer;
  /**
   * The output of the `validate` command, if it rejected the file. A token without `admin` permissions gets a
   * notice instead.
   */
  readonly validate_output?: string;
  /** True if the check fails because the change of its service was rolled back. */
  readonly undone?: boolean;
  /**
   * For `gcheck copy` of one file: `changed` if the member has changed it, and `planned` if a dry run would.
   * Absent otherwise, and if the member runs an older release.
   */
  readonly copy?: "changed" | "planned";
  /** For an `unreached` member: its state, which is `failed`, `left`, `suspect` or `alive`. */
  readonly member_state?: string;
  /**
   * For a `skipped` member: why it skipped the batch, which is `rollout_stopped`, `cancelled`, `expired`,
   * `not_targeted` or `not_alive`.
   */
  readonly skip_reason?: string;
  /** For an `unanswered` member: true if it has started the batch. */
  readonly running?: true;
  /**
   * For a member that has yet to run the batch: the deadline for running it. Null if the batch never expires.
   */
  readonly owed_until?: Time | null;
  /** True if the member could not store its results on disk, so they may still change. */
  readonly provisional?: true;
  /** How long the check took, without its action. */
  readonly duration_ms?: number;
  /**
   * Present if the check failed and has an action. In a dry run, it is present even if the member would
   * refuse to run the action.
   */
  readonly action?: ActionRecord;
}

/** An outcome, together with the member that reported it. */
export interface ResultRecord extends OutcomeRecord {
  /** The batch's id; absent for `local-check`. */
  readonly batch?: string;
  readonly node: string;
}

/** The state and results of one member in a batch. */
export interface NodeRecord {
  readonly node: string;
  /**
   * For an `unanswered` member: true if it is running a detached action. The member may be unreachable until
   * that action has ended.
   */
  readonly detached?: true;
  /**
   * For an `unanswered` member: true if it has started the batch. A member reports this after running for one
   * second.
   */
  readonly running?: true;
  /** For an `unanswered` member: what it is waiting for, such as an earlier batch, a lock or a slot. */
  readonly waits_for?: string;
  /** The command or the check files of the batch that `waits_for` names, if the member knows them. */
  readonly blocker?: string;
  /**
   * For an `unanswered` member in a roll-out: its current phase, which is `waiting`, `draining`, `changing`,
   * `rebooting`, `verifying` or `returning`.
   */
  readonly phase?: string;
  /** `done`, `unreached`, `unanswered`, `skipped` or `refused`. */
  readonly state: string;
  /** For an `unreached` member: its state in the cluster. */
  readonly member_state?: string;
  /** For a `skipped` member: why it skipped the batch. */
  readonly skip_reason?: string;
  /** For a `refused` member: why it refused the batch. */
  readonly reason?: string;
  /**
   * For a member that has yet to run the batch: the deadline for running it. Null if the batch never expires.
   */
  readonly owed_until?: Time | null;
  /** For a `done` member: true if it could not store its results on disk, so they may still change. */
  readonly provisional?: true;
  /**
   * For a `done` member: a note for each earlier batch that it skipped, each later batch that it ran first,
   * and each silence that was active while it ran actions.
   */
  readonly notes?: readonly string[];
  /** For a `done` member: the outcomes of its checks. */
  readonly results?: readonly OutcomeRecord[];
}

/** The state of a roll-out. */
export interface RolloutRecord {
  /** The current stage, or the last one that started, counted from 1. */
  readonly stage: Integer;
  /** Number of stages. */
  readonly stages: Integer;
  /** The number of members that have failed or were unreachable so far. */
  readonly failures: Integer;
  /** The roll-out stops when `failures` exceeds this number. */
  readonly max_failures: Integer;
  /** Whether the roll-out stopped before its last stage. */
  readonly stopped: boolean;
  /** True if it stopped because it was paused. */
  readonly paused?: true;
  /**
   * Why the health check has stopped the roll-out. Either a member that was already changed is no longer
   * healthy, or the next stage would take down the last healthy member.
   */
  readonly objection?: string;
}

/** A name that two live members share. */
export interface ConflictRecord {
  /** The name. */
  readonly node: string;
  /** The addresses of both daemons. The first is the daemon that the cluster treats as the member. */
  readonly addresses: readonly [string, string];
}

/** The members that a batch is for. If the batch is for all members, every field is empty. */
export interface TargetRecord {
  /** The conditions, as in `-target`. */
  readonly where: string;
  /**
   * The same conditions as a list of `NAME=VALUE` and `NAME!=VALUE`, all of which must be true. Absent if
   * `where` cannot be written in this form, for example because it uses `or` or `not`.
   */
  readonly tags?: readonly string[];
  /** Member names, as in `-nodes`. */
  readonly nodes: readonly string[];
}

/**
 * Who sent a batch. The daemon verifies `token`, and every member verifies the `signer` of the batch. `user`
 * is not verified.
 */
export interface SenderRecord {
  /** The local user who ran `gcheck`. With `sudo`, the user who ran `sudo`. */
  readonly user?: string;
  /** The name of the token. Absent if the daemon's own token was used. */
  readonly token?: string;
  /** The names of the check files of `gcheck check`, without their folders. */
  readonly file?: string;
  /** True if the batch is one of the dry runs of `plan` or `deploy`. */
  readonly plan?: boolean;
}

/** The state of a batch as a whole. */
export interface StateRecord {
  /**
   * The member through which the batch was sent, and which collects its results. Absent if that is no longer
   * known.
   */
  readonly origin?: string;
  /**
   * True if results are missing because `origin` did not provide them. Only `origin` has the results of all
   * members.
   */
  readonly partial?: true;
  /** The command of `gcheck run`, truncated to 1 KiB. Absent for a check file. */
  readonly command?: string;
  /** Absent if the client or the origin runs a release that does not record the sender. */
  readonly sender?: SenderRecord;
  /** The members that the batch is for. */
  readonly target: TargetRecord;
  /** When the batch expires, or null if it never does. Absent once the batch has expired. */
  readonly expires_at?: Time | null;
  readonly cancelled: boolean;
  /** The name of the signing key in the daemon's file of trusted keys. */
  readonly signer?: string;
  /** Absent if the batch has no stages, or if `partial` is true. */
  readonly rollout?: RolloutRecord;
  /** Members that the target selects, but that had left the cluster. They do not affect the verdict. */
  readonly left?: readonly string[];
  /**
   * Present if the members in `left` run the batch when they return: the deadline for that. Null if the batch never
   * expires.
   */
  readonly left_owed_until?: Time | null;
  /** Targeted names that two live members share. Absent if there are none. */
  readonly name_conflicts?: readonly ConflictRecord[];
  /** Present if the daemon has not joined its cluster: the peers in `-peers` that it could not reach. */
  readonly unjoined_peers?: readonly string[];
}

/** The results of a batch. `local-check` prints the same record, but without the fields of `StateRecord`. */
export interface ReportRecord extends Partial<StateRecord> {
  /** The batch's id; absent for `local-check`. */
  readonly batch?: string;
  /** True after a dry run, which starts no action. */
  readonly dry_run?: true;
  /** `warning`: nothing is worse than a warning. `incomplete`: results are missing or may change. */
  readonly verdict: Verdict;
  /** The exit code of `gcheck`. */
  readonly exit_status: Integer;
  /** The number of members in each state, and the number of checks with each outcome. */
  readonly summary: Readonly<Record<string, Integer>>;
  /** The time from sending the batch until `gcheck` stopped waiting. Absent for `gcheck results`. */
  readonly elapsed_ms?: number;
  /** Every targeted member, sorted by name. */
  readonly nodes: readonly NodeRecord[];
}

/** A batch that was sent with `-no-wait`. */
export interface SentRecord {
  /** The batch's id. */
  readonly batch: string;
  /** The members that were failed or suspect when the batch was sent. Absent if there were none. */
  readonly unreached?: readonly NodeRecord[];
  /** Members that `-alive-only` or `-limit` left out, because they were failed or suspect. */
  readonly left_out?: readonly NodeRecord[];
  /** As in `StateRecord`. */
  readonly left?: readonly string[];
  /** As in `StateRecord`. */
  readonly left_owed_until?: Time | null;
  /** As in `StateRecord`. */
  readonly unjoined_peers?: readonly string[];
}

/** A cancelled batch. */
export interface CancellationRecord {
  /** The batch's id. */
  readonly batch: string;
  readonly cancelled: true;
  /** True if there was nothing left to cancel, because every member had reported or the batch had expired. */
  readonly ended?: true;
  /**
   * Present if the batch was sent through another member: the name of that member. Only that member knows
   * whether the batch had already ended.
   */
  readonly origin?: string;
}

/** A roll-out that was paused or resumed. */
export interface RolloutChangeRecord {
  /** The batch's id. */
  readonly batch: string;
  readonly paused?: true;
  readonly resumed?: true;
}

/** The result of `keys sign`. */
export interface SigningRecord {
  /** The fingerprint of the signing key. */
  readonly key: string;
  /** The entries that the command has signed. */
  readonly signed: readonly StoredEntryRecord[];
  /** The number of entries that the key had signed before. */
  readonly already_signed: Integer;
  readonly not_signed: readonly UnsignedEntryRecord[];
  /** Which members have the signatures; empty if the key has never countersigned anything. */
  readonly members: readonly ReceiptRecord[];
}

/** The result of `keys trust`. */
export interface KeyListRecord {
  /** The fingerprint of the signing key. */
  readonly key: string;
  /** The id of the cluster that the list names. */
  readonly cluster: string;
  readonly dry_run?: true;
  /** The planned changes of the members that have answered. */
  readonly changes: readonly KeyChangeRecord[];
  /** The lines of the keys that `-target` has limited, for the team's file. */
  readonly lines_to_commit?: readonly string[];
  /** The entries of removed keys that the command has signed. */
  readonly signed: readonly StoredEntryRecord[];
  readonly not_signed: readonly UnsignedEntryRecord[];
  /** The members; `held` means that the keys are in force. Empty if the list was not sent. */
  readonly members: readonly ReceiptRecord[];
}

/** Members whose trusted keys change in the same way. */
export interface KeyChangeRecord {
  readonly members: readonly string[];
  readonly gains: readonly OperatorKeyRecord[];
  readonly loses: readonly OperatorKeyRecord[];
  /** The keys that they keep with another limit, or with none. */
  readonly new_limits?: readonly OperatorKeyRecord[];
  /** The keys in the file that they do not gain: removed ones, and those that need `-grant`. */
  readonly withheld: readonly OperatorKeyRecord[];
  /** If false, they cannot take the list. */
  readonly trusts_signer: boolean;
}

/** The public key of an operator. */
export interface OperatorKeyRecord {
  readonly name: string;
  /** As `ssh-keygen -l` shows it. */
  readonly fingerprint: string;
  /** The conditions that select the members on which it may act. Absent without a limit. */
  readonly limit?: string;
}

/** An entry that the cluster stores. */
export interface StoredEntryRecord {
  /** Such as `schedule`, `pause`, `token`, `secret` or `maintenance`. */
  readonly kind: string;
  readonly name: string;
  /** Such as `removal of token ci`. */
  readonly title: string;
  /** `active`; `removal`, which ends an earlier entry; or `record`, which is about a past change. */
  readonly state: string;
}

/** An entry that `keys sign` has not signed. */
export interface UnsignedEntryRecord extends StoredEntryRecord {
  readonly reason: string;
  /** The members that refuse it. */
  readonly refused_by?: readonly string[];
  readonly remedy?: string;
}

/** One member of the cluster. */
export interface MemberRecord {
  /** The unique name of the member. */
  readonly name: string;
  /** `1.2.3.4:3505` or `[::1]:3505`. */
  readonly address: string;
  /** `alive`, `suspect`, `left` or `failed`. */
  readonly state: string;
  readonly tags: Readonly<Record<string, string>>;
  /** The facts that the member has detected about its machine. A fact that it could not detect is omitted. */
  readonly facts?: Readonly<Record<string, string>>;
  /** Whether the member runs gossipcheck and accepts batches. */
  readonly gossipcheck: boolean;
  /**
   * The member's version of gossipcheck. Absent if its tags leave no space for the version, or if the member
   * or the responding daemon runs a release that does not publish versions.
   */
  readonly version?: string;
  /** True if the member is older than the previous release, and must be upgraded. */
  readonly too_old?: true;
  /** True if the member runs with `-ephemeral`. */
  readonly ephemeral?: boolean;
  /**
   * Whether the member requires signatures (`-trusted-keys`), by its own claim. Absent if its tags leave no
   * space for that.
   */
  readonly requires_signatures?: boolean;
  /**
   * Present if the member runs an incompatible version of gossipcheck, and so accepts no batches. Says why.
   */
  readonly unsupported?: string;
  /** Present if the member can be reached by only one protocol: `udp` or `tcp`. */
  readonly degraded?: string;
  /** True if the responding daemon can reach the member only through other members. */
  readonly indirect?: boolean;
  /**
   * True if the member has detected that it can reach other members, but none of them can reach it at
   * `address`.
   */
  readonly unreachable?: boolean;
  /** The address of another live member with the same name; absent if there is none. */
  readonly name_conflict?: string;
  /** Whether this member is the responding daemon. */
  readonly self: boolean;
}

/** The list of members. */
export interface MembersRecord {
  readonly members: readonly MemberRecord[];
}

/**
 * The result of `gcheck validate` for one check file. If you give several files, the command prints an object
 * with `valid` and `files`, which is a list of these records.
 */
export interface ValidationRecord {
  /** The values of `-file`, with `stdin` for `-`. */
  readonly file: string;
  readonly valid: boolean;
  /** The names of the checks in the file. Empty if the file has errors. */
  readonly checks: readonly string[];
  readonly problems: readonly Problem[];
}

/** A generated key. */
export interface KeyRecord {
  /** The secret key, in the format of a key file. Absent if it was written to a file. */
  readonly key?: string;
  /** The file to which the secret key was written. */
  readonly file?: string;
  /** The fingerprint of a cluster key. */
  readonly fingerprint?: string;
  /** For a signing key: the line to add to the file of `-trusted-keys`. */
  readonly trusted_key?: string;
}

/** One batch in the list. */
export interface BatchRecord extends StateRecord {
  /** The batch's id. */
  readonly batch: string;
  /** When the batch was sent. */
  readonly issued_at: Time;
  /** The member through which the batch was sent, and which collects its results. */
  readonly origin: string;
  /** The names of the checks in the batch, or `(keys)` for a key operation. */
  readonly checks: readonly string[];
  /** True for a dry run. */
  readonly dry_run?: true;
  /** As in `ReportRecord`, but a warning counts as `fail`. */
  readonly verdict: Verdict;
  /**
   * Absent if the origin did not respond. These keys count members: `targeted`, `answered`, `unreached`,
   * `owed` (yet to run the batch), `skipped`, `refused` and `not_passing`. `planned` counts the `not_passing`
   * members that fail only because a dry run found changes to make. `repaired` counts repairs. `changes`
   * counts the changes of a dry run or a `copy`. `waiting` counts the members on which the batch
   * waits. `planned`, `changes` and `waiting` are omitted if they are 0.
   */
  readonly counts?: Readonly<Record<string, Integer>>;
  /**
   * Present if the batch has run an action: the first failing checks of one member. If no check fails, the
   * first repaired checks.
   */
  readonly causes?: readonly OutcomeRecord[];
}

/** The list of batches, from newest to oldest. */
export interface BatchesRecord {
  readonly batches: readonly BatchRecord[];
  /** Only in the HTTP API: true if older batches were omitted. */
  readonly more?: true;
}

/** Whether one member has received a change of a schedule, a silence or a token. */
export interface ReceiptRecord {
  readonly node: string;
  /**
   * `held`: the member has stored the change. `replaced`: it already has a newer change. `too_old`: its
   * release does not support the feature. `pending`: it takes the list of `keys trust` as soon as it can.
   */
  readonly state: "held" | "replaced" | "refused" | "unreached" | "too_old" | "pending";
  /** Why the member refused the change, or which feature it lacks. */
  readonly reason?: string;
  /** Present if the member has been down for over 24 hours, and so does not change the exit code. */
  readonly long_down?: boolean;
}

/** A named token, without its secret. */
export interface TokenRecord {
  readonly name: string;
  /** The permissions of the token, as in `-role`. */
  readonly role: string;
  /** The user who created the token, as reported by `gcheck`. */
  readonly author: string;
  /** Present if the daemon does not accept the token. Says why. */
  readonly refusal?: string;
  readonly created_at: Time;
  /** Absent if the token does not expire. */
  readonly expires_at?: Time;
  /** The paths that the token's checks may access, as in `-paths`. */
  readonly paths?: readonly string[];
}

/**
 * A token that was created or revoked. For a revoked token, `name` is the only field of the token that is
 * present.
 */
export interface TokenChangeRecord extends Partial<TokenRecord> {
  /** The secret of a created token; absent if it was written to a file. */
  readonly token?: string;
  readonly change: "created" | "revoked";
  readonly members: readonly ReceiptRecord[];
}
