/**
 * Makes a folder equal to a list.
 *
 * All files are first written beside their places and made durable. Only then are they renamed, and
 * last the extra ones are removed. So a full disk leaves the old files, and the time in which old and new
 * ones are mixed is short. Each directory is opened from the one above it, so no link is followed.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import {
  digestOfPiece,
  type FileEntry,
  listFilePieces,
  PIECE_BYTES,
  splitEntryPath,
} from "../../model/content.ts";
import type { OpenDirectory, Ownership, WritableFile } from "../../runtime/folders.ts";
import {
  type DifferingEntry,
  type ExtraPath,
  type FolderDifferences,
  STAGED_PREFIX,
  type WantedFolder,
} from "./compare.ts";
import { useOnce } from "../../base/disposal.ts";

/** More files than this are made durable together with their whole file system, which is faster. */
const SYNCED_SINGLY_MAX = 32;

/** Options of `installFolder`. */
export interface InstallOptions {
  /** The directory `/`. */
  readonly root: OpenDirectory;
  /** Reads a piece into a buffer, unverified. Raises `HostError`. */
  readonly readPiece: (digest: string, buffer: Uint8Array) => Uint8Array;
}

/** Removes the differences, which must have no obstacle. Raises `HostError`. */
export function installFolder(
  wanted: WantedFolder,
  { entries, inTheWay, extra }: FolderDifferences,
  options: InstallOptions,
): void {
  using cursor = new DirectoryCursor(options.root, wanted.path);
  const remove = ({ path, isDirectory }: ExtraPath) =>
    cursor.at(path, (directory, name) => directory.remove(name, isDirectory));
  const leaves = entries.filter(({ entry }) => entry.type !== "directory");
  const isMany = entries.length + extra.length > SYNCED_SINGLY_MAX;
  const writer = new EntryStager(wanted.owner, { ...options, syncs: !isMany });
  const staged = new Map<string, string>();
  // A directory that gives way to a file stays until that file is written.
  const replaced = new Set(leaves.map(({ entry }) => entry.path));
  const isReplaced = ({ path }: ExtraPath) =>
    path.split("/").some((_, index, names) => replaced.has(names.slice(0, index + 1).join("/")));
  try {
    inTheWay.filter((each) => !isReplaced(each)).forEach(remove);
    for (const [index, differing] of entries.entries()) {
      const { entry, old } = differing;
      cursor.at(entry.path, (directory, name) => {
        if (entry.type !== "directory") {
          staged.set(entry.path, STAGED_PREFIX + index);
          return writer.stage(differing, directory, STAGED_PREFIX + index);
        }
        if (old?.type !== "directory") directory.createDirectory(name);
        // The mode of a read-only directory waits until its files are there.
        useOnce(
          directory.enter(name),
          (made) =>
            made.setAttributes(
              wanted.owner,
              entry.path === "" && old ? undefined : entry.mode | 0o700,
            ),
        );
      });
    }
    if (isMany) cursor.sync({ isWhole: true });
    inTheWay.filter(isReplaced).forEach(remove);
    for (const [path, stagedName] of staged) {
      cursor.at(path, (directory, name) => directory.rename(stagedName, name));
      staged.delete(path);
    }
  } catch (error) {
    for (const [path, name] of staged) {
      try {
        cursor.at(path, (directory) => directory.remove(name, false));
      } catch {
        // The next repair removes it.
      }
    }
    throw error;
  }
  extra.forEach(remove);
  for (const { entry, old } of entries.toReversed()) {
    if (entry.type !== "directory" || (entry.mode & 0o700) === 0o700) continue;
    if (entry.path === "" && old) continue;
    cursor.at(entry.path, (directory, name) => {
      useOnce(directory.enter(name), (made) => made.setAttributes({}, entry.mode));
    });
  }
  if (isMany) cursor.sync({ isWhole: true });
  else for (const { entry } of entries) cursor.at(entry.path, (directory) => directory.sync(false));
}

/** Writes files and links under other names. */
class EntryStager {
  readonly #owner: Ownership;
  readonly #options: InstallOptions & { readonly syncs: boolean };
  readonly #buffer = new Uint8Array(PIECE_BYTES);
  /** The piece in the buffer: the files of a pack come one after the other. */
  #last: { readonly digest: string; readonly bytes: Uint8Array } | undefined;

  constructor(owner: Ownership, options: InstallOptions & { readonly syncs: boolean }) {
    this.#owner = owner;
    this.#options = options;
  }

  stage({ entry, old }: DifferingEntry, directory: OpenDirectory, name: string): void {
    const kept = old?.type === entry.type ? old : undefined;
    const { userId = kept?.userId, groupId = kept?.groupId } = this.#owner;
    if (entry.type === "symlink") directory.createLink(name, entry.target, { userId, groupId });
    if (entry.type !== "file") return;
    using file = directory.createFile(name);
    this.#write(entry, file);
    file.setAttributes({ userId, groupId }, entry.mode);
    if (this.#options.syncs) file.sync();
  }

  #write(entry: FileEntry, file: WritableFile): void {
    const { readPiece } = this.#options;
    const { pack, size, digests } = entry;
    for (const [index, digest] of listFilePieces(entry).entries()) {
      if (this.#last?.digest !== digest) {
        this.#last = { digest, bytes: readPiece(digest, this.#buffer) };
      }
      const { bytes: piece } = this.#last;
      const bytes = pack ? piece.subarray(pack.offset, pack.offset + size) : piece;
      if (digestOfPiece(bytes) !== digests[index]) {
        throw new HostError("a piece in the store of this node is damaged; try again");
      }
      file.write(bytes);
    }
  }
}

/** Keeps open the directories from `/` down to the one that was used last. */
class DirectoryCursor implements Disposable {
  readonly #root: OpenDirectory;
  readonly #top: string;
  readonly #open: { readonly name: string; readonly directory: OpenDirectory }[] = [];

  constructor(root: OpenDirectory, top: string) {
    this.#root = root;
    this.#top = top;
  }

  /** Calls back with the directory and the name of an entry. An error gets the path. */
  at(path: string, use: (directory: OpenDirectory, name: string) => void): void {
    const whole = path === "" ? this.#top : `${this.#top}/${path}`;
    const { folder, name } = splitEntryPath(whole);
    try {
      use(this.#enter(folder), name);
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      throw new HostError(`cannot change ${whole}: ${cause.message}`, { cause });
    }
  }

  sync({ isWhole }: { readonly isWhole: boolean }): void {
    this.at("", () => this.#enter(this.#top).sync(isWhole));
  }

  [Symbol.dispose](): void {
    this.#closeFrom(0);
  }

  #enter(folder: string): OpenDirectory {
    const names = folder.split("/").filter(Boolean);
    const differing = this.#open.findIndex(({ name }, depth) => name !== names[depth]);
    if (differing !== -1) this.#closeFrom(differing);
    const last = () => this.#open.at(-1)?.directory ?? this.#root;
    for (const name of names.slice(this.#open.length)) {
      this.#open.push({ name, directory: last().enter(name) });
    }
    return last();
  }

  #closeFrom(depth: number): void {
    for (const { directory } of this.#open.splice(depth)) directory[Symbol.dispose]();
  }
}
