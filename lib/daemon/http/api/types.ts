/**
 * The JSON types that only the HTTP API has. The types that it shares with `-output json` are in lib/model/views.
 * @module
 */
import type { Role } from "../../../operations/security/tokens/caller.ts";
import type { MemberStatusRecord } from "../../../model/views/records/fleet_records.ts";
import type { Integer, MemberRecord, Time } from "../../../model/views/records/json_types.ts";
import type { ReceiverSendersRecord } from "../../../model/views/receiver_model.ts";
import type { Hold, SilenceKind, SilenceScope } from "../../../model/views/silence_model.ts";

/** What a caller may change. `pause` includes resuming a roll-out. */
export type Ability = "silence" | "schedules" | "pause" | "cancel";

/** Information about the daemon, and the permissions of the caller. */
export interface SessionRecord {
  readonly node: string;
  /** The setting `cluster-name`, if it is set. */
  readonly cluster?: string;
  readonly version: string;
  /** The name of the caller's token. The daemon's own token is named `owner`. */
  readonly name: string;
  readonly role: Role;
  /** When the session ends. Absent if the request used a bearer token. */
  readonly expires_at?: Time;
  /** The current time on the daemon's clock. */
  readonly now: Time;
  /**
   * What the caller may change. `cancel` includes resuming. A `check` token may pause and cancel only the batches
   * that it has sent.
   */
  readonly may: Readonly<Record<Ability, boolean>>;
  /** The reason for each field of `may` that is false. */
  readonly why_not: Readonly<Record<string, string>>;
  /** The fields of `may` that are false only because the change needs a signature. */
  readonly needs_signature?: readonly Ability[];
}

/** The body of a login request. It must have either `code` or `token`. */
export interface CredentialRecord {
  /** The code from a login link that `gcheck ui` has printed. */
  readonly code?: string;
  readonly token?: string;
  /** Set to true for a wall display. The session then has `view` permissions, and lasts 400 days. */
  readonly wall?: boolean;
}

/** One member with its results. `status` is absent if the member does not run gossipcheck. */
export interface MemberDetailRecord {
  readonly member: MemberRecord;
  readonly status?: MemberStatusRecord;
}

/**
 * A member with its uptime and pending updates. These values are absent if the member is down or runs an
 * older release.
 */
export interface HostRecord extends MemberRecord {
  readonly uptime_s?: Integer;
  /**
   * The number of pending updates, as last counted by a scheduled `updates` check that has the field
   * `pending`.
   */
  readonly pending_updates?: Integer;
  /**
   * The number of pending security updates, as last counted by a scheduled `updates` check that has the field
   * `security`.
   */
  readonly security_updates?: Integer;
  /** When the updates were counted. */
  readonly updates_at?: Time;
}

/** The list of hosts. */
export interface HostsRecord {
  readonly hosts: readonly HostRecord[];
}

/** The receivers of the cluster. */
export interface ReceiversRecord {
  readonly receivers: readonly ReceiverSendersRecord[];
}

/** A file that a member has replaced or removed. */
export interface ReplacedFileRecord {
  readonly at: Time;
  readonly node: string;
  readonly path: string;
  /** Absent if a batch replaced the file. */
  readonly schedule?: string;
  readonly check: string;
  /**
   * `drift` means that the check had passed before and has not changed since, so something else modified the
   * file.
   */
  readonly cause: "new_version" | "drift" | "batch";
  /** Why the old or the new content was not saved. */
  readonly withheld?: "secret" | "large" | "binary" | "unreadable";
  /** True if the change was rolled back. `difference` then shows what was tried. */
  readonly undone?: boolean;
  /** The hunks of a unified diff. */
  readonly difference: string;
}

/** The files that members have replaced, as `gcheck history -diff` shows them. */
export interface ReplacedFilesRecord {
  /** Sorted from oldest to newest. */
  readonly files: readonly ReplacedFileRecord[];
  /** The selected members that did not respond, so that their files are missing. */
  readonly unanswered: readonly string[];
  /** Always empty: a member that is too old to respond is in `unanswered`. */
  readonly too_old: readonly string[];
  /** Whether older files were left out. */
  readonly more: boolean;
}

/**
 * A silence to add. The fields correspond to the flags of `gcheck silence add`, `maintenance start`, `ack` or
 * `accept`, depending on `kind`.
 */
export interface NewSilenceRecord extends SilenceScope {
  /** Default: `silence`. */
  readonly kind?: SilenceKind;
  /** A duration such as `2h`. It is optional if `kind` is `maintenance` or `ack`, and required otherwise. */
  readonly for?: string;
  /** A delay such as `2h`, or a time such as `22:00Z` or `2025-01-31T14:00Z`. */
  readonly from?: string;
  readonly cron?: string;
  readonly time_zone?: string;
  readonly hold?: Hold;
  readonly comment?: string;
  /** As `-force` of `gcheck maintenance start` and `gcheck accept`. */
  readonly force?: boolean;
}

/** Why a change is made. */
export interface CommentRecord {
  readonly comment?: string;
}

/** The members whose maintenance should end. By default, this is the member that receives the request. */
export interface MaintenanceEndRecord {
  readonly nodes?: readonly string[];
  readonly target?: string;
  readonly comment?: string;
}

/** The routes whose changes the event stream names. */
export const TOPICS = ["status", "members", "schedules", "silences", "batches"] as const;

/** One of `TOPICS`. */
export type Topic = typeof TOPICS[number];

/** The data of each server-sent event, by its name. */
export interface Events {
  /** The data of these routes has changed. The first event of a stream lists all topics. */
  readonly changed: { readonly topics: readonly Topic[] };
  readonly heartbeat: { readonly now: string };
  /** The last event. */
  readonly end: { readonly reason: "stopping" | "unauthorized" };
}
