/**
 * Skips the directories that have not changed since they were found equal, like the cache tree of git.
 *
 * A _seal_ is one digest of both sides: the names and statuses in a directory, and its entries in the list.
 * A status includes the ctime, so a seal is as reliable as the fingerprints of its files. A seal covers only
 * the names of subdirectories, which are compared by themselves.
 * @module
 */
import { createHash } from "node:crypto";
import type { DirectorySurvey, FolderCache, Ownership } from "../base/platform/folders.ts";
import { type ListRun, splitIntoRuns } from "./artifact.ts";
import { SETTLED_MS } from "./fingerprints.ts";

/** A shorter list, of less than about 350 files, is compared without seals. */
export const SEALED_LIST_MIN_BYTES: number = 32 * 1024;
/** Reading this many small files takes less time than loading the fingerprints of a large folder. */
export const SMALL_READS_MAX = 200;

/** The desired state of a folder, as far as seals depend on it. */
export interface SealedFolder {
  readonly path: string;
  readonly list: Uint8Array;
  readonly owner: Ownership;
}

/** Drops the seals of a folder, so that the next pass compares all its directories. */
export function forgetSeals(path: string, cache: FolderCache): void {
  if (cache.read(`seals ${path}`)) cache.write(`seals ${path}`, "");
}

/** The seals of one folder during one pass. Directories are named by their paths in the list. */
export class Seals {
  readonly #wanted: SealedFolder;
  readonly #cache: FolderCache;
  readonly #earlier: ReadonlySet<string>;
  /** By directory. */
  readonly #runs: ReadonlyMap<string, readonly ListRun[]>;
  /** By directory in which nothing has differed so far. */
  readonly #current = new Map<string, string>();

  /** The runs of the list, by their offsets. */
  readonly runsByOffset: ReadonlyMap<number, ListRun>;

  /** Raises `WireError`. */
  constructor(wanted: SealedFolder, cache: FolderCache) {
    const { path, list } = wanted;
    // The top directory is no entry of any directory.
    const runs = splitIntoRuns(list).slice(1);
    this.#wanted = wanted;
    this.#cache = cache;
    this.#earlier = new Set(cache.read(`seals ${path}`)?.split("\n").filter(Boolean));
    this.#runs = Map.groupBy(runs, ({ folder }) => folder);
    this.runsByOffset = new Map(runs.map((run) => [run.bytes.byteOffset - list.byteOffset, run]));
  }

  /**
   * Whether a directory has exactly the files and links of the list. If not, the caller compares them now,
   * and calls `withhold` if any differs. `nowMs` is a Unix time before the survey.
   */
  verify(folder: string, survey: DirectorySurvey, nowMs: number): boolean {
    if (!this.add(folder, survey)) return false;
    if (this.#earlier.has(this.#current.get(folder)!)) return true;
    if (survey.changedMs >= nowMs - SETTLED_MS) this.withhold(folder);
    return false;
  }

  /** Seals a directory. Returns false, and does not, if the list has another number of entries for it. */
  add(folder: string, survey: DirectorySurvey): boolean {
    const runs = this.#runs.get(folder) ?? [];
    if (runs.reduce((sum, { count }) => sum + count, 0) !== survey.count) return false;
    const { userId, groupId } = this.#wanted.owner;
    const hash = createHash("sha256").update(`${userId} ${groupId} ${survey.count} `);
    for (const { bytes } of runs) hash.update(bytes);
    this.#current.set(folder, hash.update(survey.bytes).digest("hex"));
    return true;
  }

  /** Notes that an entry of a directory differs, or was not compared. */
  withhold(folder: string): void {
    this.#current.delete(folder);
  }

  /** Stores the seals. After a whole pass, the seals that it has not met are dropped. */
  save({ isPartial = false } = {}): void {
    const seals = new Set([...this.#current.values(), ...isPartial ? this.#earlier : []]);
    if (seals.symmetricDifference(this.#earlier).size === 0) return;
    this.#cache.write(`seals ${this.#wanted.path}`, [...seals].join("\n"));
  }
}
