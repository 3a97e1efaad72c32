/**
 * Writes a node's audit log, and prevents anything from running that could not be recorded.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import { type BodySummary, readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { ReasonError } from "../../model/private_span.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { HostError } from "../../base/errors.ts";
import type { BatchRefused } from "../../gossip/batches/types.ts";
import { AUDIT_REFUSALS_PER_MINUTE } from "../../base/limits.ts";
import { isRecordedCommand } from "../../checks/effects.ts";
import type { RunAudit, RunAuditEntry } from "../../checks/runner/types.ts";
import type { Clock, Log, Timers } from "../../base/platform/runtime.ts";
import type {
  AuditedBatch,
  AuditedForgetting,
  AuditedKeyChange,
  AuditedRequest,
  AuditedSchedule,
  AuditedSecret,
  AuditedSecretDeletion,
  AuditedSecretMove,
  AuditedSilence,
  AuditedToken,
  AuditLog,
  AuditRecord,
  FetchAudit,
} from "./audit.ts";

/** Window over which refusals are counted. */
const WINDOW_MS = 60_000;
/**
 * Maximum number of batches whose record has failed, and is retried before they run. It is far more than wait
 * at once.
 */
const UNRECORDED_MAX = 1_000;

/** What is recorded of a batch that was accepted. */
export interface AcceptedBatch {
  /** Whether it runs here at once. */
  readonly runsHere: boolean;
  /** What it contains. */
  readonly summary: BodySummary;
}

export interface AuditTrailOptions {
  /** Where records are written; undefined if none are kept. */
  readonly file: Pick<AuditLog, "record" | "reopen" | "close"> | undefined;
  /** The name of the trusted key that an admitted batch is signed by. */
  readonly signerOf: (batch: Batch) => string | undefined;
  /** Where failures are logged. */
  readonly log: Log;
  /** For the rate of refusals. */
  readonly clock: Clock;
  /** For the rate of refusals. */
  readonly timers: Timers;
}

/** Records batches and actions from start to `close`. */
export class AuditTrail {
  readonly #options: AuditTrailOptions;
  readonly #unrecorded = new BoundedMap<BatchId, AcceptedBatch>({ max: UNRECORDED_MAX });
  #windowEndMs = -Infinity;
  #refusals = 0;
  #leftOut: { count: number; reason: string } | undefined;
  #disarm = () => {};

  constructor(options: AuditTrailOptions) {
    this.#options = options;
  }

  /** Records that a batch was accepted. If that fails it is logged, and the batch must be recorded before it runs. */
  accepted(batch: Batch, options: AcceptedBatch): void {
    try {
      this.#recordAccepted(batch, options);
    } catch (error) {
      this.#unrecorded.set(batch.id, options);
      this.#failed(error);
    }
  }

  /**
   * To be called before anything of a batch runs. Raises `HostError` if the batch is not on record and
   * cannot be recorded now.
   */
  starting(batch: Batch): void {
    const unrecorded = this.#unrecorded.get(batch.id);
    if (unrecorded === undefined) return;
    this.#recordAccepted(batch, unrecorded, () => mayFreeDisk(batch));
    this.#unrecorded.delete(batch.id);
  }

  /** Records that a batch was refused. Past a number in one minute refusals are only counted. */
  refused({ batchId, origin, reason }: BatchRefused): void {
    this.#refused({ event: "batch_refused", batch: batchId, origin, reason });
  }

  /** The audit log of a fetch. Its refusals are counted with those of batches. */
  ofFetch(order: Batch, path: string): FetchAudit {
    const fetch = { ...this.#of(order), user: order.sender?.user, path };
    // Omit the signer: the signature of a refused order may be forged.
    const { signer: _, ...unverified } = fetch;
    return {
      requested: () => this.#try({ event: "fetch_requested", ...fetch }),
      refused: (reason) => this.#refused({ event: "fetch_refused", ...unverified, reason }),
      starting: () => this.#require({ event: "fetch_started", ...fetch }),
      ended: (end) => this.#try({ event: "fetch_ended", ...fetch, ...end }),
    };
  }

  #refused(record: AuditRecord & { readonly reason: string }): void {
    const { clock, timers } = this.#options;
    if (clock.nowMs() >= this.#windowEndMs) {
      this.#closeWindow();
      this.#windowEndMs = clock.nowMs() + WINDOW_MS;
    }
    if (this.#refusals < AUDIT_REFUSALS_PER_MINUTE) {
      this.#refusals++;
      return this.#try(record);
    }
    if (this.#leftOut === undefined) {
      this.#disarm = timers.after(WINDOW_MS, () => this.#closeWindow());
    }
    this.#leftOut = { count: (this.#leftOut?.count ?? 0) + 1, reason: record.reason };
  }

  /** The audit log of a batch's run: each record names the batch, its origin and its signer. */
  ofRun(batch: Batch): RunAudit {
    return this.#runAudit(() => this.#of(batch), () => mayFreeDisk(batch));
  }

  /** The audit log of one run of a schedule. */
  ofScheduledRun(run: AuditedBatch): RunAudit {
    return this.#runAudit(() => run);
  }

  /** Records a change of a schedule. If that fails it is logged. */
  scheduleChanged(change: AuditedSchedule): void {
    this.#try({ event: "schedule_changed", ...change });
  }

  /** Records a change of a silence. If that fails it is logged. */
  silenceChanged(change: AuditedSilence): void {
    this.#try({ event: "silence_changed", ...change });
  }

  /** Records a change of a token. If that fails it is logged. */
  tokenChanged(change: AuditedToken): void {
    this.#try({ event: "token_changed", ...change });
  }

  /** Records a change of a secret. If that fails it is logged. */
  secretChanged(change: AuditedSecret): void {
    this.#try({ event: "secret_changed", ...change });
  }

  /** Records that a value is about to be stored or given. Raises `HostError`. */
  secretMoving(move: AuditedSecretMove): void {
    this.#require(move);
  }

  /** Records that a value was deleted. If that fails it is logged. */
  secretDeleted(deletion: AuditedSecretDeletion): void {
    this.#try({ event: "secret_deleted", ...deletion });
  }

  /** Records that an operator has forgotten a member. If that fails it is logged. */
  memberForgotten(forgetting: AuditedForgetting): void {
    this.#try({ event: "member_forgotten", ...forgetting });
  }

  /** Records a change of the trusted keys. If that fails it is logged: a full disk must not keep a key trusted. */
  trustedKeysChanged(change: AuditedKeyChange): void {
    this.#try({ event: "trusted_keys_changed", ...change });
  }

  /** Records the tags that a batch is about to give this node. Raises `HostError`. */
  tagsChanging(batch: Batch, tags: Readonly<Record<string, string>>): void {
    this.#require({ event: "tags_changed", ...this.#of(batch), tags });
  }

  /** Records a request of a named token. If that fails it is logged. */
  changeRequested(request: AuditedRequest): void {
    this.#try({ event: "change_requested", ...request });
  }

  #runAudit(subject: () => AuditedBatch, isEssential?: () => boolean): RunAudit {
    const recordOf = ({ event, ...entry }: RunAuditEntry) =>
      ({ event, ...subject(), ...entry }) as AuditRecord;
    return {
      before: (entry) =>
        this.#require(recordOf(entry), entry.event === "command_started" ? isEssential : undefined),
      after: (entry) => this.#try(recordOf(entry)),
    };
  }

  /** Opens the file again after something else has moved it away. */
  reopen(): void {
    try {
      this.#options.file?.reopen();
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Records the refusals that were only counted, and closes the file. */
  close(): void {
    this.#closeWindow();
    this.#options.file?.close();
  }

  #recordAccepted(
    batch: Batch,
    { runsHere, summary }: AcceptedBatch,
    isEssential?: () => boolean,
  ): void {
    this.#require({
      event: "batch_accepted",
      ...this.#of(batch),
      runs_here: runsHere,
      ...(summary.type === "checks" ? { checks: summary.names } : {}),
      ...(summary.type === "checks" && summary.dryRun ? { dry_run: true } : {}),
      ...(summary.type === "keys" && summary.step !== undefined ? { keys: summary.step } : {}),
    }, isEssential);
  }

  #closeWindow(): void {
    this.#disarm();
    this.#refusals = 0;
    this.#windowEndMs = -Infinity;
    const leftOut = this.#leftOut;
    this.#leftOut = undefined;
    if (leftOut !== undefined) this.#try({ event: "batches_refused", ...leftOut });
  }

  /** Records what is about to happen, and must not happen unrecorded. Raises `ReasonError`. */
  #require(record: AuditRecord, isEssential?: () => boolean): void {
    try {
      this.#options.file?.record(record, isEssential);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      // This becomes the reason of a check, where the bare error would read like a finding of that check.
      const reason = record.event === "command_started"
        ? `the check did not run, because the daemon cannot record it: ${error.message}`
        : error.message;
      throw new ReasonError(reason, { codes: [{ type: "unaudited", text: error.message }] });
    }
  }

  /** Records what has happened already; if that fails it is logged. */
  #try(record: AuditRecord): void {
    try {
      this.#options.file?.record(record);
    } catch (error) {
      this.#failed(error);
    }
  }

  #failed(error: unknown): void {
    if (!(error instanceof HostError)) throw error;
    this.#options.log.write("error", "audit_failed", error.message);
  }

  #of(batch: Batch): AuditedBatch {
    const signer = this.#options.signerOf(batch);
    return {
      batch: batch.id,
      origin: batch.origin.name,
      ...(signer === undefined ? {} : { signer }),
      ...(batch.sender?.token === undefined ? {} : { token: batch.sender.token }),
    };
  }
}

/** Whether a batch has a command of `gcheck run`. That is how an operator frees a full disk. */
function mayFreeDisk(batch: Batch): boolean {
  const body = readBody(batch.body);
  return body.type === "checks" && body.checks.some(isRecordedCommand);
}
