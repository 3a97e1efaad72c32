/**
 * Tracks the unfinished changes of one host: stores their records, and drives their rollbacks.
 *
 * Invariants:
 * - A service's change is recorded durably before it writes a file or restarts a service.
 * - A service's change that was not verified before a crash is rolled back by the next session.
 * - A rollback outlives its run and the daemon's session. Each step is retried until it succeeds, or until a
 *   newer change of the same files is verified. If somebody has edited a file since the change, the rollback
 *   may end without restoring the files (`restoreFiles`).
 * - A rollback continues even if its record cannot be stored, so every step must be safe to repeat.
 * - The saved copies of the old files are deleted only after the end of the change is durable.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { encodeMessage, tryDecode } from "../../../base/msgpack_codec.ts";
import { messageOf } from "../../outcomes.ts";
import { runOrder } from "../../repairs/calls.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import type { Records } from "../../../base/platform/records.ts";
import type { Clock } from "../../../base/platform/runtime.ts";
import {
  type EditReview,
  LostFileError,
  restartServices,
  restoreFiles,
  type RollbackParts,
} from "./rollback.ts";
import {
  CHANGE_RECORD,
  type ChangeEvent,
  type ChangeRecord,
  findFilesId,
  nextChange,
} from "./states.ts";

/** The first and the longest delay before a failed step is retried, for each state. The delay doubles. */
const RETRY_MS = {
  restoring: { first: 2_000, max: 10_000 },
  restarting: { first: 10_000, max: 3_600_000 },
  ended: { first: 5_000, max: 5_000 },
};
/** The number of failed restores after which a rollback counts as stuck. They take about five minutes. */
const STUCK_FAILURES = 32;
/**
 * If a rollback finds an edited file just after the daemon has started, it waits this long for a run that can
 * check the service.
 */
const REVIEW_WAIT_MS = 60_000;

/** The cause of a rollback after a crash. */
export const CRASH = "the daemon went down before it was verified";

/** The optional parts are absent without a daemon. */
export interface UnendedChangesOptions extends RollbackParts {
  readonly clock: Clock;
  readonly serviceChanges?: Records;
  /** Kills the remaining processes of the actions with these ids. */
  readonly endActions?: ((ids: readonly string[]) => unknown) | undefined;
}

/** A change and the progress of its rollback. */
export interface Change {
  readonly record: ChangeRecord;
  /** Why the last step of the rollback failed. The string is not redacted, and may contain secrets. */
  readonly problem?: string | undefined;
  /** Set if the copy of an old file has been missing for so long that the change may be tried again. */
  readonly isStuck?: boolean;
  /** The failures that have not stopped the rollback, such as that of an old migration. */
  readonly notes?: readonly string[] | undefined;
}

interface LiveChange extends Change {
  record: ChangeRecord;
  problem?: string | undefined;
  isStuck?: boolean;
  review?: EditReview | undefined;
  /** How often the current step has failed. */
  failures: number;
  /** Set while the steps of the rollback are running. */
  attempt?: Promise<void> | undefined;
  isRetryPlanned?: boolean;
}

/** The unfinished changes of one host. Without a store, they are lost when the process ends. */
export class UnendedChanges {
  readonly #options: UnendedChangesOptions;
  readonly #live = new Map<string, LiveChange>();
  /** For each subject: the fingerprint of its check in the last verified change of this session. */
  readonly #verified = new Map<string, string>();
  readonly #startMs: number;
  #onEditsRolledBack: (paths: readonly string[]) => void = () => {};
  /** The changes that an earlier session has left. */
  readonly recovered: readonly Change[];

  /** Starts to roll back the changes of an earlier session. Raises `StoreError`. */
  constructor(options: UnendedChangesOptions) {
    this.#options = options;
    this.#startMs = options.clock.nowMs();
    for (const [, bytes] of options.serviceChanges?.list() ?? []) {
      const stored = tryDecode(CHANGE_RECORD, bytes);
      if (stored === undefined) continue;
      options.endActions?.([stored.id]);
      const record = nextChange(stored, { type: "failed", cause: CRASH });
      this.#live.set(record.id, { record, failures: 0 });
    }
    this.recovered = [...this.#live.values()];
    for (const change of this.#live.values()) void this.#attempt(change);
  }

  /** Sets the listener for the files in which a rollback has overwritten what something else had written. */
  onEditsRolledBack(listener: (paths: readonly string[]) => void): void {
    this.#onEditsRolledBack = listener;
  }

  /** Lists the changes of services that are in progress, and all changes that are being rolled back. */
  listUnended(): Change[] {
    return [...this.#live.values()]
      .filter(({ record: { state, isAlone } }) => state === "open" ? !isAlone : state !== "ended");
  }

  /** Records that a change begins. Rejects with `HostError` if the record cannot be stored. */
  async begin(record: ChangeRecord, review?: EditReview): Promise<Change> {
    // First store the end of earlier changes. Otherwise the next session would roll them back, and overwrite
    // the files of this change.
    for (const earlier of record.isAlone ? [] : this.#live.values()) {
      if (earlier.record.state === "ended") await this.#store(earlier.record);
    }
    await this.#store(record);
    const change = { record, review, failures: 0 };
    this.#live.set(record.id, change);
    for (const id of record.supersedes ?? []) await this.#live.get(id)?.attempt;
    return change;
  }

  /**
   * Stores an event of an open change. If that fails, rejects with `HostError` and leaves the change as it
   * was.
   */
  async record({ record: { id } }: Change, event: ChangeEvent): Promise<void> {
    const change = this.#live.get(id)!;
    const next = nextChange(change.record, event);
    if (next !== change.record) await this.#store(next);
    change.record = next;
  }

  /** Ends a verified change. The keys of `fingerprints` are subjects. Rejects with `HostError`. */
  async commit(
    change: Change,
    fingerprints: ReadonlyMap<string, string> = new Map(),
  ): Promise<void> {
    await this.record(change, { type: "verified" });
    for (const [subject, fingerprint] of fingerprints) this.#verified.set(subject, fingerprint);
    await this.#attempt(this.#live.get(change.record.id)!);
  }

  /**
   * Ends a failed change or rolls it back, depending on `event`. Resolves after the first attempt. Never
   * rejects.
   */
  async fail({ record: { id } }: Change, event: ChangeEvent): Promise<void> {
    const change = this.#live.get(id)!;
    await this.#move(change, event);
    await this.#attempt(change);
  }

  /**
   * Records a write that may still be rolled back after its check has finished. The writer saves the old files
   * under the record's id, and they stay until `release` or `rollBackReserved`. Rejects with `HostError`.
   *
   * The record is stored as `ended`, which tells the next session to keep the new files and delete the old ones.
   */
  async reserve(
    write: Pick<ChangeRecord, "subjects" | "timeoutMs" | "boot">,
  ): Promise<ChangeRecord> {
    const id = crypto.randomUUID();
    const withoutServices = { isAlone: true, services: [], restarts: [], changesUnits: false };
    const record: ChangeRecord = { ...write, ...withoutServices, id, filesId: id, state: "ended" };
    await this.#store(record);
    return record;
  }

  /** Deletes the old files of an ended change, and then its record. Never rejects. */
  async release(record: ChangeRecord): Promise<void> {
    const filesId = findFilesId(record);
    if (filesId === undefined) return;
    const order = { change: filesId, steps: [{ kind: "discard" } as const] };
    const { problem } = await runOrder(this.#options, order, record);
    if (problem === undefined) {
      await this.#options.serviceChanges?.put(record.id, undefined, { lazy: true });
    }
  }

  /** Rolls back a reserved change. Resolves after the first attempt. Never rejects. */
  async rollBackReserved(record: ChangeRecord, cause: string): Promise<Change> {
    const change: LiveChange = { record: { ...record, state: "open" }, failures: 0 };
    this.#live.set(record.id, change);
    for (const subject of record.subjects ?? []) this.#verified.delete(subject);
    await this.fail(change, { type: "failed", cause });
    return change;
  }

  /** Whether the last change of a subject in this session was verified with this fingerprint. */
  isVerified(subject: string, fingerprint: string): boolean {
    return this.#verified.get(subject) === fingerprint;
  }

  /**
   * Gives a pending rollback access to the checks of a run (`review`), and retries its restore at once.
   * Resolves after that attempt.
   */
  async resume({ record: { id } }: Change, review: EditReview | undefined): Promise<void> {
    const change = this.#live.get(id);
    if (change === undefined || change.record.state === "open") return;
    change.review = review ?? change.review;
    await change.attempt;
    if (change.record.state === "restoring") await this.#attempt(change);
  }

  #attempt(change: LiveChange): Promise<void> {
    change.attempt ??= this.#takeSteps(change).catch((error) => {
      change.problem = messageOf(error);
      change.isStuck = error instanceof LostFileError && change.failures >= STUCK_FAILURES;
      void this.#retryLater(change);
    }).finally(() => {
      change.attempt = undefined;
    });
    return change.attempt;
  }

  async #takeSteps(change: LiveChange): Promise<void> {
    while (change.record.state !== "ended") {
      const { record } = change;
      // A newer change supersedes this one. If that change fails, its end resumes this rollback.
      if (this.#live.values().some((it) => it.record.supersedes?.includes(record.id))) return;
      const hasWaited = this.#options.clock.nowMs() - this.#startMs >= REVIEW_WAIT_MS;
      const review = change.review ?? (hasWaited || record.isAlone ? "none" : undefined);
      await this.#move(
        change,
        record.state === "restoring"
          ? await restoreFiles(record, this.#options, review, this.#onEditsRolledBack)
          : await restartServices(record, this.#options),
      );
    }
    await this.#finish(change);
  }

  /**
   * Applies an event to a change. A failed write is ignored, so that a full disk cannot stop a rollback: the
   * next session then repeats the step.
   */
  async #move(change: LiveChange, event: ChangeEvent): Promise<void> {
    const waiting = change.record.supersedes ?? [];
    Object.assign(change, {
      record: nextChange(change.record, event),
      failures: 0,
      isStuck: false,
      ...event.type === "restarted" && { notes: event.notes },
    });
    change.problem = undefined;
    if (change.record.state !== "ended") return await this.#store(change.record).catch(() => {});
    if (event.type === "superseded") return;
    for (const id of waiting) {
      const earlier = this.#live.get(id);
      if (earlier) void this.#attempt(earlier);
    }
  }

  /** Stores the end of a change, and only then deletes the saved copies of the old files. */
  async #finish(change: LiveChange): Promise<void> {
    const { record, record: { id } } = change;
    if (!this.#live.has(id)) return;
    await this.#store(record);
    for (const earlier of (record.supersedes ?? []).flatMap((it) => this.#live.get(it) ?? [])) {
      await earlier.attempt;
      await this.#move(earlier, { type: "superseded" });
      await this.#finish(earlier);
    }
    this.#live.delete(id);
    await this.release(record);
  }

  async #retryLater(change: LiveChange): Promise<void> {
    const { timers, closing } = this.#options;
    const { state } = change.record;
    if (change.isRetryPlanned || closing.aborted || state === "open") return;
    const { first, max } = RETRY_MS[state];
    change.isRetryPlanned = true;
    await pause(Math.min(max, first * 2 ** change.failures++), timers, closing);
    change.isRetryPlanned = false;
    if (!closing.aborted) await this.#attempt(change);
  }

  async #store(record: ChangeRecord): Promise<void> {
    if (findFilesId(record) === undefined) return;
    const bytes = encodeMessage(CHANGE_RECORD, record);
    const error = await this.#options.serviceChanges?.put(record.id, bytes);
    if (error) throw new HostError(`this node could not record the change: ${error.message}`);
  }
}
