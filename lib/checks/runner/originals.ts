/**
 * Keeps the originals of the files that schedules and batches overwrite. A file that was written by hand exists
 * nowhere else. `gcheck rollback` restores those of a schedule from here.
 *
 * Invariants:
 * - The copy and its record are durable before the write. If they cannot be stored, the repair is refused.
 * - The repair of drift begins no takeover: it replaces an unwanted edit.
 * - No copy is made of a confidential file that was managed before, since it has an old secret.
 * @module
 */
import { HostError, ignoreHostError } from "../../base/errors.ts";
import {
  boolean,
  count,
  encodeMessage,
  list,
  optional,
  record,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { Takeover } from "../path_history.ts";
import { hasExpired, nameArchiveFolder, planExpiry } from "../repairs/archive.ts";
import { runOrder } from "../repairs/calls.ts";
import type { Operation } from "../repairs/repair.ts";
import { findWrittenState, readPathState } from "../repairs/takeover.ts";
import { findManagedPath, restoresOriginal } from "../repairs/traits.ts";
import { readRecord, type Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { NOTHING } from "../writer/entry_states.ts";
import type { Attributes, OrderStep } from "../writer/operations.ts";
import { type RollbackParts, runProgram } from "./change/rollback.ts";
import { isConfidential, listPaths } from "./confidential.ts";
import type { FileTask } from "./file_texts.ts";
import { findPrecedent } from "./replaced_files.ts";
import type { PurgeAccess } from "../purge_scope.ts";
import type { RunContext } from "./types.ts";

/** The most takeovers of one path by one schedule, and the most written states of each. */
const REMEMBERED_MAX = 20;
const DAY_MS = 86_400_000;
/** A path is forgotten this long after its last write. */
const RECORD_MS = 365 * DAY_MS;

/** Stands for all batches in the key of a record. */
const BATCHES = "";

const TEXT = text({ max: 1024 * 1024 });
const ATTRIBUTES = record<Attributes>({
  mode: optional(count()),
  owner: optional(TEXT),
  group: optional(TEXT),
  groupOf: optional(TEXT),
});
const TAKEOVERS = list(record<Takeover>({
  version: count(),
  atMs: count(),
  before: TEXT,
  written: list(TEXT),
  copy: optional(TEXT),
  linkTarget: optional(TEXT),
  attributes: optional(record({ old: ATTRIBUTES, set: ATTRIBUTES })),
  validate: optional(TEXT),
  hasSecretValidate: optional(boolean),
  isEdited: optional(boolean),
}));

/** The part of a `Task` that is needed to save its file. */
export interface WritingTask extends FileTask {
  readonly pipeline: FileTask["pipeline"] & RollbackParts & { readonly purge?: PurgeAccess };
  readonly run: Pick<RunContext, "id" | "schedule" | "version">;
}

/** The takeovers of one member, under the keys `PATH\nSCHEDULE`. Its methods raise `StoreError`. */
export class Originals {
  readonly #records: Records;
  readonly #clock: Clock;
  #prunedAtMs = -Infinity;

  constructor(records: Records, clock: Clock) {
    this.#records = records;
    this.#clock = clock;
  }

  /** The takeovers of a path by a schedule, the oldest first. */
  list(schedule: string, path: string): readonly Takeover[] {
    return decode(readRecord(this.#records, `${path}\n${schedule}`));
  }

  /** Whether a schedule has taken over an existing file after one of its versions. */
  hasReplacedSince(schedule: string, version: number): boolean {
    return this.#records.list().some(([key, bytes]) =>
      key.endsWith(`\n${schedule}`) &&
      decode(bytes).some((each) => each.version > version && each.before !== NOTHING)
    );
  }

  /**
   * To be called before the operations of a repair. Resolves with whether it has saved a file that no schedule
   * had managed. Rejects with `HostError`.
   */
  async keep(task: WritingTask, operations: readonly Operation[]): Promise<boolean> {
    const { run: { schedule, version }, check, revealed } = task;
    const path = findManagedPath(check)?.path;
    if (!path || restoresOriginal(check)) return false;
    if (!schedule) await this.#keepForBatch(task, operations);
    if (!schedule || version === undefined) return false;
    const realPath = findManagedPath(revealed.real)?.path;
    const operation = operations.find((each) => "path" in each && each.path === realPath);
    const setsAttributes = operation?.kind === "attributes";
    const state = operation && findWrittenState(operation);
    if (operation === undefined || (state === undefined && !setsAttributes)) return false;

    const all = this.list(schedule, path);
    const last = all.findLast(({ attributes }) => (attributes !== undefined) === setsAttributes);
    const precedent = findPrecedent(task);
    // A file that gives way to a link is always saved, since no earlier version could write through that link.
    const mayContinue = precedent !== "none" && !replacesFile(operation);
    const continues = last !== undefined && (mayContinue || last.version === version);
    if (!continues && precedent === "same") return false;
    const begun = continues ? undefined : await this.#begin(task, operation);
    const takeover = continues ? await noticeEdit(task, last) : begun?.takeover;
    if (takeover === undefined) return false;

    const next = { ...withWrite(takeover, task, operation), atMs: this.#wallMs() };
    const others = all.filter((each) => !continues || each !== last);
    const bytes = encodeMessage(TAKEOVERS, [...others, next].slice(-REMEMBERED_MAX));
    const lazy = next.before === NOTHING;
    const error = await this.#records.put(`${path}\n${schedule}`, bytes, { lazy });
    if (error) throw new HostError(`not started: cannot record the original: ${error.message}`);
    await this.#prune(task);
    return begun?.isUnmanagedCopy ?? false;
  }

  /**
   * Saves the file that a batch replaces, unless a batch or a schedule has written it. Nothing restores it, so the
   * record has only the written states, and may be lost.
   */
  async #keepForBatch(task: WritingTask, operations: readonly Operation[]): Promise<void> {
    const { host, closing: signal, purge } = task.pipeline;
    const paths = listPaths(task);
    const operation = operations.find((each) => "path" in each && paths.includes(each.path));
    const state = operation && findWrittenState(operation);
    if (!state || !("path" in operation) || purge?.archive === undefined) return;
    const { path, present } = operation;
    const shownPath = task.revealed.output(path);
    const earlier = this.#listRecords(shownPath).flatMap(([, bytes]) => decode(bytes));
    const mayBeOriginal = earlier.length === 0 || !isConfidential(task);
    if (mayBeOriginal && (operation.kind === "write" || replacesFile(operation))) {
      const { state: before, status } = await readPathState(path, { host, signal }, present);
      if (status?.type === "file" && !earlier.some(({ written }) => written.includes(before))) {
        await this.#save(task, { archive: purge.archive, path, shownPath });
      }
    }
    const written = [...this.list(BATCHES, shownPath)[0]?.written ?? [], state];
    const next = {
      version: 0,
      atMs: this.#wallMs(),
      before: NOTHING,
      written: written.slice(-REMEMBERED_MAX),
    };
    const bytes = encodeMessage(TAKEOVERS, [next]);
    void this.#records.put(`${shownPath}\n${BATCHES}`, bytes, { lazy: true });
    await this.#prune(task);
  }

  /** Saves what is at the path; undefined if that cannot be restored. A removed file is not copied. */
  async #begin(
    task: WritingTask,
    operation: Operation,
  ): Promise<{ takeover: Takeover; isUnmanagedCopy?: boolean } | undefined> {
    const { pipeline: { host, closing: signal, purge }, run, check, revealed } = task;
    const { path } = findManagedPath(revealed.real)!;
    const first = { version: run.version!, atMs: this.#wallMs(), written: [] };
    if (operation.kind !== "write" && !replacesFile(operation)) {
      const status = await host.fileStatus(path, { signal, follow: false });
      if (operation.kind === "attributes") {
        if (status?.type !== "file" && status?.type !== "directory") return undefined;
        // The owners of the entries below are not saved.
        if (status.type === "directory" && operation.isRecursive) return undefined;
        const old = { mode: status.mode, owner: `${status.userId}`, group: `${status.groupId}` };
        return { takeover: { ...first, before: status.type, attributes: { old, set: {} } } };
      }
      if (status !== undefined && status.type !== "symlink") return undefined;
    }
    const { state: before, status } = await readPathState(path, { host, signal });
    const takeover = { ...first, before, linkTarget: status?.linkTarget };
    if (status?.type !== "file") return { takeover };
    if (purge?.archive === undefined) return undefined;
    const shownPath = findManagedPath(check)!.path;
    const wasManaged = findPrecedent(task) !== "none" || this.#hasWritten(shownPath, before);
    if (wasManaged && isConfidential(task)) return { takeover };
    const copy = await this.#save(task, { archive: purge.archive, path, shownPath });
    return { takeover: { ...takeover, copy }, isUnmanagedCopy: !wasManaged };
  }

  /** Copies a file into the archive, and resolves with the path of the copy. */
  async #save(
    task: WritingTask,
    { archive, path, shownPath }: Record<"archive" | "path" | "shownPath", string>,
  ): Promise<string> {
    const copy = `${archive}/${nameArchiveFolder(this.#wallMs())}${shownPath}`;
    const steps: OrderStep[] = [
      { kind: "directory", path: archive, ifNew: { mode: 0o700 }, createsParents: true },
      { kind: "write", path: copy, content: { copy: path }, createsParents: true },
    ];
    const { problem } = await runOrder(task.pipeline, { steps }, newLimits(task));
    if (problem) throw new HostError(`not started: cannot save the original: ${problem}`);
    return copy;
  }

  /** Whether any schedule has given a path this state. */
  #hasWritten(path: string, state: string): boolean {
    return this.#listRecords(path).some(([key, bytes]) =>
      key !== `${path}\n${BATCHES}` && decode(bytes).some(({ written }) => written.includes(state))
    );
  }

  #listRecords(path: string) {
    return this.#records.list({ from: `${path}\n`, before: `${path}\v` });
  }

  /** Deletes old records and copies, at most once a day. */
  async #prune(task: WritingTask): Promise<void> {
    if (this.#clock.nowMs() - this.#prunedAtMs < DAY_MS) return;
    this.#prunedAtMs = this.#clock.nowMs();
    for (const [key, bytes] of this.#records.list()) {
      const isOld = decode(bytes).every(({ atMs }) => this.#wallMs() - atMs > RECORD_MS);
      if (isOld) void this.#records.put(key, undefined, { lazy: true });
    }
    const { pipeline } = task;
    const archive = pipeline.purge?.archive;
    if (archive === undefined) return;
    const folders = await ignoreHostError(pipeline.host.list(archive));
    if (!folders?.some((name) => hasExpired(name, this.#wallMs()))) return;
    await ignoreHostError(runProgram(newLimits(task), pipeline, planExpiry(archive), "find"));
  }

  #wallMs(): number {
    return Math.floor(this.#clock.wallMs());
  }
}

/** An edit of lines carries the lines of others along, which a restore of the whole file would lose. */
async function noticeEdit(task: WritingTask, takeover: Takeover): Promise<Takeover> {
  const { host, closing: signal } = task.pipeline;
  const { path, extent } = findManagedPath(task.revealed.real)!;
  if (extent !== "lines" || takeover.copy === undefined || takeover.isEdited) return takeover;
  const { state } = await readPathState(path, { host, signal });
  return { ...takeover, isEdited: state !== takeover.before && !takeover.written.includes(state) };
}

function replacesFile(operation: Operation): boolean {
  return operation.kind === "link" && operation.replacesFile === true;
}

function withWrite(takeover: Takeover, { check }: WritingTask, operation: Operation): Takeover {
  if (operation.kind === "attributes") {
    return { ...takeover, attributes: { ...takeover.attributes!, set: operation.set } };
  }
  const state = findWrittenState(operation)!;
  const written = [...takeover.written.filter((each) => each !== state), state];
  const validate = operation.kind === "write" ? operation.validate : undefined;
  const hasSecretValidate = validate !== undefined && validate !== check.fields.validate;
  return {
    ...takeover,
    written: written.slice(-REMEMBERED_MAX),
    validate: hasSecretValidate ? undefined : validate,
    hasSecretValidate,
  };
}

function decode(bytes: Uint8Array | undefined): readonly Takeover[] {
  return (bytes && tryDecode(TAKEOVERS, bytes)) ?? [];
}

function newLimits({ check }: WritingTask): { id: string; timeoutMs: number } {
  return { id: crypto.randomUUID(), timeoutMs: check.actionTimeoutMs };
}
