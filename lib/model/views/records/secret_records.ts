/**
 * Secrets in JSON, for `gcheck secret` and `gcheck apply`. No record has a value.
 * @module
 */
import { type AuthorRecord, authorRecord } from "../author.ts";
import type { SecretInfo, SecretMember } from "../secret_model.ts";
import { isoTime } from "../text/times.ts";
import type { Integer, Time } from "./json_types.ts";

/** One secret of `gcheck secret list`, or one receiver of `gcheck notify list`. */
export interface SecretRecord {
  readonly name: string;
  /** Increases each time that the secret is sent or removed. */
  readonly version: Integer;
  /** The version of a new value that `gcheck deploy` is rolling out. */
  readonly staged_version?: Integer;
  /**
   * Present if two values were set on different sides of a network partition: the member through which the
   * losing value was set.
   */
  readonly lost_origin?: string;
  readonly target: SecretTargetRecord;
  /** True if the secret was removed, but some member still has its value. */
  readonly removed?: true;
  /** The fleet file that set the secret, with the path that was given to `gcheck apply`. */
  readonly fleet_file?: string;
  /** The member through which this version was set. */
  readonly origin: string;
  /** The name of the trusted key that signed this version. */
  readonly signer?: string;
  readonly author?: AuthorRecord;
  /** The targeted members, and any other members that still have a value. */
  readonly members: readonly SecretMemberRecord[];
}

/** The members that receive a secret. The object is empty only if the secret was removed. */
export interface SecretTargetRecord {
  /** The conditions, as in `-target`. */
  readonly where?: string;
  /** The names and patterns, as in `-nodes`. */
  readonly nodes?: readonly string[];
}

/** The state of a secret on one member. */
export interface SecretMemberRecord {
  readonly node: string;
  /**
   * `held`: the member has the newest version. `own_file`: it uses a file from its `secrets-dir`, or its own receiver, instead.
   * `outside`: it is no longer in the target. `removed`: the secret was removed, and the member has no value.
   * `replaced`: it knows of a newer change. `left`: its daemon was stopped.
   */
  readonly state:
    | "held"
    | "own_file"
    | "lacking"
    | "refused"
    | "outside"
    | "removed"
    | "replaced"
    | "unreached"
    | "left"
    | "too_old";
  /** The version of the value that the member has. */
  readonly version?: Integer;
  /** Why the member refused the change, or could not store the value. */
  readonly reason?: string;
  /** If `state` is `outside`: when the member will delete the value. */
  readonly until?: Time;
}

/** What `gcheck secret set`, `secret remove` or `apply` has done to a secret. */
export interface SecretChangeRecord {
  readonly secret: string;
  /** True if `secret` is the name of a receiver of `gcheck notify set`. */
  readonly receiver?: true;
  /** The version after the change; 0 if there is none. */
  readonly version: Integer;
  /**
   * `resent`: the unchanged value was sent to the members that lacked it. `skipped`: no targeted member could
   * receive it. `staged`: `deploy` is rolling out the new value. `dropped`: `deploy` has discarded the new
   * value. `restored`: `secret rollback` has restored the previous value.
   */
  readonly change:
    | "added"
    | "changed"
    | "resent"
    | "unchanged"
    | "skipped"
    | "removed"
    | "staged"
    | "dropped"
    | "restored";
  readonly dry_run?: true;
  /** True if a dry run could not compare the new value with the current value. */
  readonly uncompared?: true;
  /** The members that the new target selects. */
  readonly targeted?: readonly string[];
  /**
   * The members that the previous target selected, but the new target does not. They delete the value after a
   * day.
   */
  readonly losing?: readonly string[];
  /** The state of the secret on each member. Absent in a dry run. */
  readonly members?: readonly SecretMemberRecord[];
}

/** The record of a secret. */
export function secretRecord(secret: SecretInfo): SecretRecord {
  const { name, version, target = {}, fleetFile, origin, signer, author, members } = secret;
  return {
    name,
    version,
    staged_version: secret.stagedVersion,
    lost_origin: secret.lostOrigin,
    target,
    removed: secret.target === undefined || undefined,
    fleet_file: fleetFile,
    origin,
    signer,
    author: author && authorRecord(author),
    members: members.map(secretMemberRecord),
  };
}

/** The record of a member. */
export function secretMemberRecord(
  { untilMs, changedAtMs: _, isLongDown: _long, ...member }: SecretMember,
): SecretMemberRecord {
  return { ...member, until: untilMs === undefined ? undefined : isoTime(untilMs) };
}
