/**
 * Compares a folder with a list. It follows no link, and looks into no excluded folder.
 * @module
 */
import { createHash } from "node:crypto";
import { compileExclusions } from "../../base/path_patterns.ts";
import {
  decodeList,
  digestOfPiece,
  type FileEntry,
  joinEntryPath,
  type ListEntry,
  PIECE_BYTES,
  splitEntryPath,
} from "../../model/content.ts";
import type { EntryStatus, FolderReader, Ownership } from "../../runtime/folders.ts";

/** How the names begin under which files wait for their rename. A crash may leave some. */
export const STAGED_PREFIX = ".gcheck-staged.";

/** A file that was changed less long ago may change again without a new time. */
const SETTLED_MS = 2_000;

/** The folder that is wanted. */
export interface WantedFolder {
  /** Absolute, and without links. */
  readonly path: string;
  /** The encoded entries. */
  readonly list: Uint8Array;
  readonly exclude: readonly string[];
  /** Whether what the list lacks is a difference. */
  readonly deletes: boolean;
  readonly owner: Ownership;
  /** Whether the top keeps its owner. It always keeps its mode. */
  readonly keepsTop: boolean;
  /** The mount points in the folder, from its top. */
  readonly mountPoints: readonly string[];
}

/** An entry of the list that is not as wanted. */
export interface DifferingEntry {
  readonly entry: ListEntry;
  /** What is there in its place; absent if nothing is. */
  readonly old?: EntryStatus | undefined;
  /** Such as `content, mode 644 to 755`; empty if nothing is there. */
  readonly what: string;
}

/** A path to remove. */
export interface ExtraPath {
  readonly path: string;
  readonly isDirectory: boolean;
}

/** How a folder differs. */
export interface FolderDifferences {
  /** In the order of the list. */
  readonly entries: DifferingEntry[];
  /** What has to go before these can be written. A folder comes after what is in it. */
  readonly inTheWay: ExtraPath[];
  /** What else has to go, in the same order. */
  readonly extra: ExtraPath[];
  /** Why the folder cannot be made equal. */
  readonly obstacles: string[];
  /** The absolute paths of the folders whose names were read. */
  readonly listed: string[];
  /** The files that the next comparison with this list need not read. */
  readonly equalFiles: EqualFiles;
}

/** Files of a list that were found equal, and stay so for as long as they have their fingerprint. */
export interface EqualFiles {
  /** Of the path, the inode and the time of the last change (ctime) of each. */
  readonly fingerprint: string;
  /** The files of the list that are not among them. */
  readonly except: readonly string[];
}

/** Options of `compareFolder`. */
export interface CompareOptions {
  readonly reader: FolderReader;
  /** Called between steps; raises `HostError` to end the work. */
  readonly proceed: () => void;
  /** What an earlier comparison with the same list has found. */
  readonly equalFiles?: EqualFiles | undefined;
  /** The time before the comparison, in Unix milliseconds. Without it, no file is known to stay equal. */
  readonly nowMs?: number;
}

/** Finds all differences. Raises `HostError`, and `WireError` for a bad list. */
export function compareFolder(wanted: WantedFolder, options: CompareOptions): FolderDifferences {
  const first = new FolderComparison(wanted, options);
  const found = first.run();
  if (first.hasAssumedRightly()) return found;
  return new FolderComparison(wanted, { ...options, equalFiles: undefined }).run();
}

class FolderComparison {
  readonly #wanted: WantedFolder;
  readonly #options: CompareOptions;
  readonly #isExcluded: (path: string) => boolean;
  readonly #buffer = new Uint8Array(PIECE_BYTES);
  readonly #listed: string[] = [];
  /** The files to read; undefined for all. */
  readonly #unknown: ReadonlySet<string> | undefined;
  /** The fingerprint of the files that count as equal without being read. */
  readonly #assumed = createHash("sha256");

  constructor(wanted: WantedFolder, options: CompareOptions) {
    this.#wanted = wanted;
    this.#options = options;
    this.#isExcluded = compileExclusions(wanted.exclude);
    this.#unknown = options.equalFiles && new Set(options.equalFiles.except);
  }

  /** After `run`: whether the files that it has not read are those that were equal before. */
  hasAssumedRightly(): boolean {
    const { equalFiles } = this.#options;
    return equalFiles === undefined || this.#assumed.digest("hex") === equalFiles.fingerprint;
  }

  run(): FolderDifferences {
    const { list, deletes } = this.#wanted;
    const entries: DifferingEntry[] = [];
    const [inTheWay, extra]: [ExtraPath[], ExtraPath[]] = [[], []];
    const obstacles: string[] = [];
    /** The folders of the list that exist, each with the names that no entry has claimed yet. */
    const present = new Map<string, { readonly device: number; readonly names: Set<string> }>();
    const excluded = new Set<string>();
    const [equal, except] = [createHash("sha256"), [] as string[]];
    const settledMs = (this.#options.nowMs ?? 0) - SETTLED_MS;
    for (const entry of decodeList(list)) {
      const { path } = entry;
      const { folder, name } = splitEntryPath(path);
      if (path !== "" && (excluded.has(folder) || this.#isExcluded(path))) {
        excluded.add(path);
        continue;
      }
      const parent = present.get(folder);
      const old = path === "" || parent?.names.delete(name) ? this.#status(path) : undefined;
      if (old?.type === "directory" && entry.type === "directory") {
        present.set(path, { device: old.device, names: new Set(this.#names(path)) });
      } else if (old?.type === "directory") {
        const paths: ExtraPath[] = [];
        const isFree = this.#collect(path, parent!.device, paths);
        if (isFree && (deletes || paths.length === 1)) {
          for (const each of paths) inTheWay.push(each);
        } else {
          const why = isFree ? "remove it, or allow deletions" : "it holds what must stay";
          obstacles.push(`${path} is a directory, and the source has a ${entry.type}: ${why}`);
        }
      } else if (old !== undefined && entry.type === "directory") {
        inTheWay.push({ path, isDirectory: false });
      }
      const what = old === undefined ? "" : this.#describe(entry, old);
      if (old === undefined || what !== "") entries.push({ entry, old, what });
      if (entry.type !== "file") continue;
      if (old && what === "" && old.changedMs < settledMs) equal.update(stampFile(path, old));
      else except.push(path);
    }
    for (const [folder, { device, names }] of present) {
      for (const name of [...names].sort()) {
        const path = joinEntryPath(folder, name);
        if (name.startsWith(STAGED_PREFIX)) inTheWay.push({ path, isDirectory: false });
        else if (deletes) this.#collect(path, device, extra);
      }
    }
    const equalFiles = { fingerprint: equal.digest("hex"), except };
    return { entries, inTheWay, extra, obstacles, listed: this.#listed, equalFiles };
  }

  /** Adds what may be removed at a path and below it. Returns whether that is all. */
  #collect(path: string, device: number, paths: ExtraPath[]): boolean {
    if (this.#isExcluded(path) || this.#wanted.mountPoints.includes(path)) return false;
    const status = this.#status(path);
    if (status === undefined) return true;
    const isDirectory = status.type === "directory";
    if (isDirectory && status.device !== device) return false;
    const inner = (isDirectory ? this.#names(path).sort() : [])
      .map((name) => this.#collect(`${path}/${name}`, device, paths));
    if (inner.includes(false)) return false;
    paths.push({ path, isDirectory });
    return true;
  }

  #describe(entry: ListEntry, old: EntryStatus): string {
    if (old.type !== entry.type) return `${old.type} to ${entry.type}`;
    const isTop = entry.path === "";
    const { owner, keepsTop } = this.#wanted;
    const { userId = old.userId, groupId = old.groupId } = isTop && keepsTop ? {} : owner;
    return [
      entry.type === "file" && !this.#hasContent(entry, old) && "content",
      entry.type === "symlink" && entry.target !== old.linkTarget && "target",
      entry.type !== "symlink" && !isTop && entry.mode !== old.mode &&
      `mode ${old.mode.toString(8)} to ${entry.mode.toString(8)}`,
      userId !== old.userId && "owner",
      groupId !== old.groupId && "group",
    ].filter(Boolean).join(", ");
  }

  #hasContent({ path, size, digests }: FileEntry, old: EntryStatus): boolean {
    const { reader, proceed } = this.#options;
    if (old.sizeBytes !== size) return false;
    const isAssumed = this.#unknown?.has(path) === false;
    if (isAssumed) this.#assumed.update(stampFile(path, old));
    if (isAssumed || size === 0) return true;
    using file = reader.open(joinEntryPath(this.#wanted.path, path));
    return digests.every((digest, index) => {
      proceed();
      return digestOfPiece(file.readAt(index * PIECE_BYTES, this.#buffer)) === digest;
    });
  }

  #names(path: string): string[] {
    const folder = joinEntryPath(this.#wanted.path, path);
    this.#listed.push(folder);
    return this.#options.reader.names(folder);
  }

  #status(path: string): EntryStatus | undefined {
    this.#options.proceed();
    return this.#options.reader.status(joinEntryPath(this.#wanted.path, path));
  }
}

/** The part of one file in a fingerprint. */
function stampFile(path: string, { identity, changedMs }: EntryStatus): string {
  return `${path}\0${identity} ${changedMs}\0`;
}
