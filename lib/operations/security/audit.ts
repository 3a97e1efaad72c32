/**
 * The audit log: one JSON line for every batch that a node accepts or refuses and for every command.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { jsonText } from "../../base/printable.ts";
import type { RunAuditEntry } from "../../checks/runner/types.ts";
import type { AuthorRecord } from "../../model/views/author.ts";
import type { AppendFile, Clock } from "../../base/platform/runtime.ts";

/** The length of the line that tests for recovery. A short one may still fit into the file's last block on a full disk. */
const TEST_LINE_BYTES = 4_096;

/** Which batch a record is about. */
export interface AuditedBatch {
  /** Its id. */
  readonly batch: string;
  /** The node that it names as its origin, to which its results go. */
  readonly origin: string;
  /** The name of the trusted key that signed it; absent if it is unsigned or the node has no trusted keys. */
  readonly signer?: string;
  /** The name of the token with which it was sent, as its origin states it; absent for a daemon's own. */
  readonly token?: string;
  /** If it is a run of a schedule: its name. `batch` is then the id of the run, `origin` the writer. */
  readonly schedule?: string;
  /** The version of that schedule. */
  readonly version?: number;
}

/** A change of a schedule that this node has accepted. */
export interface AuditedSchedule extends Omit<AuditedBatch, "batch"> {
  readonly change: "added" | "staged" | "rolled_back" | "removed" | "paused" | "resumed" | "run";
  readonly author?: AuthorRecord;
  /** The names of the checks of a version that was added. */
  readonly checks?: readonly string[];
}

/** A change of a silence that this node has accepted. */
export interface AuditedSilence extends Pick<AuditedBatch, "origin" | "signer"> {
  readonly change: "added" | "removed";
  /** Its id. */
  readonly silence: string;
  /** What it does, in one line. */
  readonly detail: string;
  readonly author?: AuthorRecord;
}

/** The creation or revocation of a named token that this node has accepted. */
export interface AuditedToken extends Pick<AuditedBatch, "origin" | "signer"> {
  readonly change: "created" | "revoked";
  readonly name: string;
  /** Of a token that was created. */
  readonly role?: string;
}

/**
 * A `gcheck secret set` or `secret remove` that this node has accepted, whether or not it is in the target.
 */
export interface AuditedSecret extends Pick<AuditedBatch, "origin" | "signer"> {
  readonly change: "set" | "removed";
  /** Its name. */
  readonly secret: string;
  readonly version: number;
  /** As the flags of the command. */
  readonly target?: string;
  readonly author?: AuthorRecord;
}

/** The value of a secret, which this node is about to store or to give to a member. */
export type AuditedSecretMove =
  & Pick<AuditedSecret, "secret" | "version">
  & (
    | { readonly event: "secret_received"; readonly from: string }
    | {
      readonly event: "secret_given";
      readonly to: string;
      /** For `gcheck secret send`: who has asked for it. */
      readonly signer?: string | undefined;
      readonly author?: AuthorRecord;
    }
  );

/** The value of a secret that this node has deleted. */
export interface AuditedSecretDeletion extends Pick<AuditedSecret, "secret" | "version"> {
  readonly reason: string;
}

/** A list of `gcheck keys trust` that has changed the trusted keys. */
export interface AuditedKeyChange {
  readonly origin: string;
  readonly signer: string | undefined;
  /** Each key as its name and its fingerprint. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/** A `gcheck forget` that this node has accepted. */
export interface AuditedForgetting extends Pick<AuditedBatch, "origin" | "signer"> {
  readonly member: string;
  /** The local user, as `gcheck` states it. */
  readonly user: string;
}

/** A request by a named token for a change other than a batch. The request may still fail. */
export interface AuditedRequest {
  readonly token: string;
  /** Its type, such as `cancel` or `put_entry`. */
  readonly request: string;
  /** The id of a batch, or an entry such as `schedules/base`. */
  readonly subject: string;
}

/** A `gcheck fetch`; `batch` is its id. */
export interface AuditedFetch extends AuditedBatch {
  /** The file, on the members. */
  readonly path: string;
  /** The local user, as `gcheck` states it. */
  readonly user?: string;
}

/** How the reading of a file for `gcheck fetch` has ended. */
export interface AuditedFetchEnd {
  /** `fetched`, `missing`, `refused` or `error`. */
  readonly outcome: string;
  readonly reason?: string;
  /** How many bytes were read. */
  readonly bytes: number;
  /** Of a file that was read whole. */
  readonly sha256?: string;
}

/** Records the steps of one fetch. If a record cannot be written, only `starting` raises `HostError`. */
export interface FetchAudit {
  /** On the origin. */
  requested(): void;
  refused(reason: string): void;
  /** Before the file is opened. */
  starting(): void;
  ended(end: AuditedFetchEnd): void;
}

/** One record; `when`, the time in ISO 8601 UTC, is put before it. */
export type AuditRecord =
  | AuditedBatch & {
    /** A batch was accepted, to be run here or only to be forwarded. */
    readonly event: "batch_accepted";
    /** Whether it runs here at once; a held one may run later. */
    readonly runs_here: boolean;
    /** The names of its checks, if it has checks. */
    readonly checks?: readonly string[];
    /** Whether it is a dry run, which starts no action. */
    readonly dry_run?: boolean;
    /** Which change of the cluster's keys it is, if it is one: `install`, `use`, `remove` or `list`. */
    readonly keys?: string;
  }
  | AuditedBatch & {
    /** A batch was neither run nor forwarded. */
    readonly event: "batch_refused";
    /** Why. */
    readonly reason: string;
  }
  | {
    /** Further batches were refused, too many in one minute to record each of them. */
    readonly event: "batches_refused";
    /** Their number. */
    readonly count: number;
    /** Why the last one was refused. */
    readonly reason: string;
  }
  | AuditedSchedule & { readonly event: "schedule_changed" }
  | AuditedSilence & { readonly event: "silence_changed" }
  | AuditedToken & { readonly event: "token_changed" }
  | AuditedSecret & { readonly event: "secret_changed" }
  | AuditedSecretMove
  | AuditedSecretDeletion & { readonly event: "secret_deleted" }
  | AuditedKeyChange & { readonly event: "trusted_keys_changed" }
  | AuditedForgetting & { readonly event: "member_forgotten" }
  | AuditedBatch & {
    /** A batch changes the tags of this node. */
    readonly event: "tags_changed";
    /** All its tags afterwards. */
    readonly tags: Readonly<Record<string, string>>;
  }
  | AuditedFetch & { readonly event: "fetch_requested" | "fetch_started" }
  | AuditedFetch & { readonly event: "fetch_refused"; readonly reason: string }
  | AuditedFetch & AuditedFetchEnd & { readonly event: "fetch_ended" }
  | AuditedRequest & { readonly event: "change_requested" }
  | { readonly event: "log_resumed" }
  | AuditedBatch & RunAuditEntry;

/** Writes records, and rotates the file past its maximum size. */
export class AuditLog {
  readonly #file: AppendFile;
  readonly #clock: Clock;
  readonly #maxBytes: number;
  /** Of the file, after the last record. */
  #bytes = 0;
  #hasFailed = false;

  /** `maxBytes`: past this size the file is rotated before the next record. */
  constructor(options: { file: AppendFile; clock: Clock; maxBytes: number }) {
    this.#file = options.file;
    this.#clock = options.clock;
    this.#maxBytes = options.maxBytes;
  }

  /**
   * Appends one record. If that fails and the record `isEssential`, it is written to the space that is reserved
   * for a full disk. Raises `HostError`: what cannot be recorded must not run.
   */
  record(record: AuditRecord, isEssential?: () => boolean): void {
    const append = () => this.#append(this.#format(record));
    try {
      append();
    } catch (error) {
      if (this.#file.useReserve === undefined || !isEssential?.()) throw error;
      this.#file.useReserve(append);
    }
  }

  /** Whether records can be written. After a failure, it finds out by writing `log_resumed`. */
  testWritable(): boolean {
    if (!this.#hasFailed) return true;
    try {
      this.#append(this.#format({ event: "log_resumed" }).padEnd(TEST_LINE_BYTES));
      this.#hasFailed = false;
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
    }
    return !this.#hasFailed;
  }

  #format(record: AuditRecord): string {
    const when = new Date(this.#clock.wallMs()).toISOString();
    return jsonText({ when, ...record });
  }

  #append(line: string): void {
    try {
      if (this.#bytes >= this.#maxBytes) {
        this.#file.rotate();
        this.#bytes = 0;
      }
      this.#bytes = this.#file.append(`${line}\n`);
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    }
  }

  /** Opens the file again after something else has moved it away (SIGHUP). */
  reopen(): void {
    this.#file.reopen();
  }

  /** Closes the file. */
  close(): void {
    this.#file.close();
  }
}
