/**
 * Records the small files that this member has replaced or removed, for `gcheck history -diff`.
 *
 * A file is recorded before its repair starts, so a crash cannot lose a manual edit. When the check has its
 * result, the new content is added to the record. If the file has not changed, the record is deleted. A
 * change that was rolled back keeps its record, with the content that was tried.
 * @module
 */
import {
  boolean,
  type Decoded,
  decodeMessage,
  encodeMessage,
  optional,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { diffLines } from "../../base/text_difference.ts";
import type { RepairPlan } from "../repairs/repair.ts";
import { digestFields } from "../fields/digest.ts";
import { findManagedPath, restoresOriginal } from "../repairs/traits.ts";
import type { CheckResult } from "../../model/check.ts";
import { type FileReplacement, KEPT_FILE_MAX_BYTES } from "../../model/replaced_file.ts";
import { FILE_REPLACEMENT } from "../../model/replaced_file_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { declaresSecret } from "./confidential.ts";
import { type FileTask, type FileText, findWrittenText, readFileText } from "./file_texts.ts";
import { StoreError } from "../../base/errors.ts";

/** Maximum number of files that a member records. They expire after the same time as its events. */
export const REPLACED_FILES_MAX = 256;
const KEPT_MS = 30 * 86_400_000;
/**
 * Maximum number of files recorded for one change of a folder, so that one release does not evict all others.
 */
const FILES_PER_CHANGE_MAX = 16;
/** The interval at which a member with records deletes the old ones. */
const PRUNE_MS = 86_400_000;

const TEXT = optional(text({ max: KEPT_FILE_MAX_BYTES }));

type StoredFile = Decoded<typeof STORED_FILE>;
const STORED_FILE = row({
  before: TEXT,
  /** Absent if the file was removed, or if the daemon went down before it knew the new content. */
  after: TEXT,
  ...FILE_REPLACEMENT,
  /** The id of the service's change that replaced the file. */
  change: optional(text({ max: 64 })),
  /** Whether every user of the host may read the file, before and after. */
  isPublic: optional(boolean),
});

/** The desired state of a scheduled check when it last passed or wrote its file. */
interface Wanted {
  readonly digest: string;
  readonly isSecret: boolean;
  /** The path that it manages. It is empty after a restore, and absent in older records. */
  readonly path?: string;
}

/** A file whose change has started. */
interface OpenRecord {
  readonly key: string;
  /** The real path, which may contain the values of secrets. */
  readonly path: string;
  readonly found: FileText;
  readonly file: StoredFile;
}

/** A recorded file. */
export interface RecordedFile {
  /** A sequence number, which increases with each file. */
  readonly number: number;
  readonly replacement: FileReplacement;
  readonly isPublic: boolean;
  /** As in `ReplacedFile`. */
  difference(): string;
}

export interface ReplacedFilesOptions {
  readonly records: Records;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * The replaced files of one node. Recording never makes a repair fail: a file that cannot be stored is left
 * out.
 */
export class ReplacedFiles {
  readonly #options: ReplacedFilesOptions;
  /** By run and check. */
  readonly #open = new Map<string, OpenRecord[]>();
  #last: number;
  #cancelPrune: (() => void) | undefined;

  /** Raises `StoreError`. */
  constructor(options: ReplacedFilesOptions) {
    this.#options = options;
    this.#last = Number(options.records.list({ reverse: true, limit: 1 })[0]?.[0] ?? 0);
    if (this.#last > 0) this.#prune();
  }

  /**
   * Records the files that a plan is about to replace or remove, and marks the paths to which it writes a
   * secret. `change` is the id of the service's change, if the plan is part of one.
   */
  async keep(task: FileTask, plan: RepairPlan | undefined, change?: string): Promise<void> {
    const changed = (plan?.operations ?? []).flatMap((operation) => {
      const paths = operation.kind === "write" || operation.kind === "remove"
        ? [operation.path]
        : operation.replaces ?? [];
      const { present } = operation;
      const closes = operation.kind === "write" && ((operation.set?.mode ?? 0o004) & 0o004) === 0;
      const written = () => findWrittenText(task, operation);
      return paths.map((path) => ({ path, present, closes, written: written() }));
    }).slice(0, FILES_PER_CHANGE_MAX);
    if (changed.length === 0) return;
    const { run: { schedule }, check, revealed } = task;
    await task.pipeline.marks?.noteChange(task, changed.map(({ path }) => path));
    const last = rememberedOf(task)?.read();
    const isSame = last?.digest === wantedBy(task).digest;
    const cause = schedule === undefined ? "batch" : isSame ? "drift" : "new_version";
    const atMs = Math.floor(this.#options.clock.wallMs());
    const all = await Promise.all(
      changed.map(({ path, present }) => readFileText(task, path, present)),
    );
    const open = changed.flatMap(({ path, closes, written = {} }, index): OpenRecord[] => {
      const found = all[index]!;
      if (found.stamp === undefined) return [];
      const old = last?.isSecret ? { withheld: "secret" } as const : found;
      const facts = {
        atMs,
        path: revealed.output(path),
        schedule,
        check: check.name,
        cause,
        change,
        isPublic: found.isPublic && !closes,
      } as const;
      const file = withText({ ...facts, before: old.text, withheld: old.withheld }, written);
      return [{ key: keyOf(++this.#last), path, found, file }];
    });
    this.#open.set(idOf(task), open);
    for (const { key, file } of open) this.#put(key, file);
    if (open.length === 0) return;
    void this.#options.records.deleteRange({ before: keyOf(this.#last - REPLACED_FILES_MAX + 1) });
    if (!task.pipeline.closing.aborted) this.#planPrune();
  }

  /** Completes the records of a check. Call this with the final result of each check. */
  async settle(task: FileTask, result: CheckResult): Promise<void> {
    const { status } = result.outcome;
    const open = this.#open.get(idOf(task)) ?? [];
    this.#open.delete(idOf(task));
    const remember = () => void rememberedOf(task)?.write(wantedBy(task));
    if (status === "pass" || status === "repaired" || restoresOriginal(task.check)) remember();
    await Promise.all(open.map(async ({ key, path, found, file }) => {
      const hasNewText = file.after !== undefined && file.after !== file.before;
      if (status === "repaired" && hasNewText && !found.withheld) return;
      const now = await readFileText(task, path);
      if (now.withheld === "unreadable") return;
      const hasStayed = found.withheld ? now.stamp === found.stamp : now.text === found.text;
      const wasTried = hasNewText || file.withheld !== undefined;
      if (wasTried && (result.isUndone || (hasStayed && hasActionFailed(task, result)))) {
        return this.#put(key, { ...file, isUndone: true });
      }
      if (hasStayed) return this.#put(key, undefined);
      remember();
      if (file.after === undefined) this.#put(key, withText(file, now));
    }));
  }

  /** Marks the files of a service's change as rolled back. */
  markRolledBack(change: string): void {
    this.#markRolledBack((file) => file.change === change);
  }

  /** The time of the records that `keep` has just made for a task, if any. */
  findStartMs(task: FileTask): number | undefined {
    return this.#open.get(idOf(task))?.[0]?.file.atMs;
  }

  /** Marks the files that some checks of a schedule have replaced since a Unix time as rolled back. */
  markRestored(schedule: string, checks: readonly string[], sinceMs: number): void {
    this.#markRolledBack((file) =>
      file.schedule === schedule && checks.includes(file.check) && file.atMs >= sinceMs
    );
  }

  #markRolledBack(matches: (file: StoredFile) => boolean): void {
    try {
      for (let from = "";;) {
        const [key, bytes] = this.#options.records.list({ from, limit: 1 })[0] ?? [];
        if (key === undefined || bytes === undefined) return;
        const file = tryDecode(STORED_FILE, bytes);
        if (file && matches(file)) this.#put(key, { ...file, isUndone: true });
        from = keyOf(Number(key) + 1);
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Yields the files whose number is below `before`, newest first. Raises `StoreError` and `WireError`. */
  *list(before = Infinity): Generator<RecordedFile> {
    const { records, clock } = this.#options;
    for (let number = Math.min(before, this.#last + 1);;) {
      const [key, bytes] = records.list({ before: keyOf(number), reverse: true, limit: 1 })[0] ??
        [];
      if (bytes === undefined) return;
      number = Number(key);
      const { before: from = "", after: to = "", change: _, isPublic = false, ...replacement } =
        decodeFile(bytes);
      if (clock.wallMs() - replacement.atMs >= KEPT_MS) continue;
      yield { number, replacement, isPublic, difference: () => diffLines(from, to).join("\n") };
    }
  }

  /** Ends its timer. */
  close(): void {
    this.#cancelPrune?.();
  }

  #put(key: string, file: StoredFile | undefined): void {
    void this.#options.records.put(key, file && encodeMessage(STORED_FILE, file), { lazy: true });
  }

  #planPrune(): void {
    this.#cancelPrune ??= this.#options.timers.after(PRUNE_MS, () => this.#prune());
  }

  #prune(): void {
    const { records, clock } = this.#options;
    this.#cancelPrune = undefined;
    for (let from = "";;) {
      const [key, bytes] = records.list({ from, limit: 1 })[0] ?? [];
      if (key === undefined || bytes === undefined) return;
      if (clock.wallMs() - decodeFile(bytes).atMs < KEPT_MS) return this.#planPrune();
      this.#put(key, undefined);
      from = keyOf(Number(key) + 1);
    }
  }
}

/** Whether a scheduled check has managed its path before: with the `same` fields, with `other` ones, or not. */
export function findPrecedent(task: FileTask): "same" | "other" | "none" {
  const last = rememberedOf(task)?.read();
  const { digest, path } = wantedBy(task);
  if (last === undefined || (last.path ?? path) !== path) return "none";
  return last.digest === digest ? "same" : "other";
}

/** Whether a check's own action has failed, after which the writer restores the file. */
function hasActionFailed({ check }: FileTask, { action, validateOutput }: CheckResult): boolean {
  return check.action !== undefined && validateOutput === undefined &&
    action?.end.type === "exited" && action.end.code !== 0;
}

/**
 * Adds the new content to a record. If the new content is secret, the old content may be too, and is dropped.
 */
function withText(file: StoredFile, { text: after, withheld }: FileText): StoredFile {
  if (file.withheld) return file;
  return { ...file, after, withheld, ...withheld === "secret" && { before: undefined } };
}

function rememberedOf({ pipeline: { memories }, run, check }: FileTask) {
  if (run.schedule === undefined || findManagedPath(check) === undefined) return undefined;
  return memories?.forCheck(run.schedule, check.name).own<Wanted>("wanted");
}

function wantedBy(task: FileTask): Wanted {
  const digest = digestFields(task.check.fields);
  const path = restoresOriginal(task.check) ? "" : findManagedPath(task.check)?.path ?? "";
  return { digest, isSecret: declaresSecret(task), path };
}

function decodeFile(bytes: Uint8Array): StoredFile {
  return decodeMessage(bytes, { codec: STORED_FILE, what: "a replaced file" });
}

function idOf({ run, check }: FileTask): string {
  return `${run.id} ${check.name}`;
}

function keyOf(number: number): string {
  return String(Math.max(0, number)).padStart(16, "0");
}
