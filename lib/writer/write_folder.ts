/**
 * The operation `folder`.
 *
 * All files are first staged and made durable. Then the new ones are renamed, then the replaced ones, and
 * last the extra ones are removed. So a full disk leaves the old files, and a new page never names a file
 * that is not there yet. Each directory is opened from the one above it, so no link is followed.
 * @module
 */
import { HostError } from "../base/errors.ts";
import {
  digestOfPiece,
  type FileEntry,
  joinEntryPath,
  type ListEntry,
  listFilePieces,
  splitEntryPath,
} from "../model/content.ts";
import { SETTLED_MS, WORTH_DIGESTS } from "../model/fingerprints.ts";
import type { OpenEntry, Ownership } from "../runtime/folders.ts";
import { describeWanted, NOTHING } from "./entry_states.ts";
import { describeLoss } from "./extended_attributes.ts";
import { findLabels } from "./labels.ts";
import { type Leftovers, removeWithFiles } from "./leftovers.ts";
import type { ExtraPath, FolderOperation, WriterOrder } from "./operations.ts";
import {
  adopt,
  changing,
  openStage,
  stageFile,
  stageLink,
  stageName,
  stagePath,
} from "./staging.ts";
import {
  DAMAGED_PIECE,
  type Directory,
  type OrderContext,
  type ReachedName,
} from "./order_context.ts";
import type { WriteContext } from "./write_file.ts";

/** More files than this are made durable together with their whole file system, which is faster. */
const SYNCED_SINGLY_MAX = 32;
/** What the owner of a directory needs to change it. */
const OWNER_ACCESS = 0o700;

/** Writes a folder. Resolves with what its files have lost. Rejects with `HostError`. */
export async function writeFolder(
  operation: FolderOperation,
  { place, leftovers, kept, findings }: WriteContext,
): Promise<string[]> {
  const top = await place.reach(operation);
  if (top.path !== operation.realPath) {
    throw new HostError(`${operation.path} now resolves to a different folder; try again`);
  }
  const readPiece = await place.openStore();
  const entries = await place.readEntries(operation);
  const labels = new Map<string, Uint8Array>();
  for (const [type, same] of Map.groupBy(entries, ({ type }) => type)) {
    const paths = same.map(({ path }) => joinEntryPath(top.path, path));
    for (
      const [path, label] of await findLabels(place.system, { top: top.directory, type, paths })
    ) {
      labels.set(path, label);
    }
  }
  const owner = await place.findIds(operation.set);
  const leaves = entries.filter(({ type }) => type !== "directory");
  const folders = [...new Set(leaves.map(({ path }) => splitEntryPath(path).folder))];
  await leftovers.add(folders.map((each) => stagePath(joinEntryPath(top.path, each), place)));
  const change = (path: string, wanted: string) => ({
    path: joinEntryPath(top.path, path),
    wanted,
  });
  await kept?.keep([
    ...entries.map((entry) => change(entry.path, describeWanted(entry))),
    ...[...operation.inTheWay, ...operation.extra].map(({ path }) => change(path, NOTHING)),
  ], { top: top.path });
  const parts = { operation, top, place, leftovers, readPiece, owner, labels };
  const { losses, writtenMs } = new FolderWriter(parts).write(entries);
  const { store, fingerprints, sentAtMs } = place.order;
  const digests = leaves.reduce(
    (sum, each) => sum + ("digests" in each ? each.digests.length : 0),
    0,
  );
  if (digests > WORTH_DIGESTS && fingerprints !== undefined && sentAtMs !== undefined) {
    const { realPath, parts, positions } = operation;
    const steps = [{ kind: "fingerprint", realPath, parts, positions, writtenMs } as const];
    const order: WriterOrder = { store, fingerprints, sentAtMs, steps };
    findings.followUp = { order, delayMs: SETTLED_MS };
  }
  return losses;
}

interface FolderWriterParts {
  readonly operation: FolderOperation;
  readonly top: ReachedName;
  readonly place: OrderContext;
  readonly leftovers: Leftovers;
  readonly readPiece: (digest: string) => Uint8Array;
  readonly owner: Ownership;
  /** For new entries, by absolute path. */
  readonly labels: ReadonlyMap<string, Uint8Array>;
}

/** A directory of the folder that is open, with its stage once that is needed. */
interface OpenFolder extends Directory {
  readonly name: string;
  /** Its path from the top. */
  readonly inner: string;
  stage?: OpenEntry;
  /** The mode that its last new file has got, with the owner. The next one needs no proof of these. */
  takenMode?: number | undefined;
}

class FolderWriter {
  readonly #parts: FolderWriterParts;
  readonly #syncsSingly: boolean;
  /** The directories from the top down to the one that was used last. */
  readonly #open: OpenFolder[] = [];
  /** The directories that are read-only in the end, and are not meanwhile: their modes by path. */
  readonly #finalModes = new Map<string, number>();
  /** The directories that have a stage, and all whose names have changed. */
  readonly #staged = new Set<string>();
  readonly #changed = new Set<string>();
  /** The directories that did not exist before, in which nothing is to be replaced. */
  readonly #made = new Set<string>();
  readonly #losses: string[] = [];
  /** The path of the last of `#open`. */
  #entered: string | undefined;
  #writtenMs = Infinity;

  constructor(parts: FolderWriterParts) {
    const { positions, extra } = parts.operation;
    this.#parts = parts;
    this.#syncsSingly = positions.length + extra.length <= SYNCED_SINGLY_MAX;
  }

  /** Returns what files have lost, and when all were in place by the clock of their file system. */
  write(entries: readonly ListEntry[]): { losses: string[]; writtenMs: number } {
    try {
      this.#install(entries);
    } finally {
      this.#tidy();
    }
    if (!this.#syncsSingly) this.#syncAll();
    else for (const folder of this.#changed) this.#in(folder, ({ entry }) => entry.sync());
    this.#closeFrom(0);
    return { losses: this.#losses, writtenMs: this.#writtenMs };
  }

  #install(entries: readonly ListEntry[]): void {
    const { inTheWay, extra } = this.#parts.operation;
    // A directory that gives way to a file stays until that file is staged.
    const leaves = new Set(entries.flatMap(({ type, path }) => type === "directory" ? [] : path));
    const givesWay = ({ path }: ExtraPath) =>
      path.split("/").some((_, index, names) => leaves.has(names.slice(0, index + 1).join("/")));
    for (const each of inTheWay) if (!givesWay(each)) this.#remove(each);
    const [added, replaced]: [string[], string[]] = [[], []];
    for (const entry of entries) {
      if (entry.type === "directory") this.#makeDirectory(entry.path, entry.mode);
      else (this.#stage(entry) ? replaced : added).push(entry.path);
    }
    if (!this.#syncsSingly) this.#syncAll();
    const place = (path: string) =>
      this.#at(path, (folder, name) => this.#stageOf(folder).rename(name, folder.entry, name));
    added.forEach(place);
    for (const each of inTheWay) if (givesWay(each)) this.#remove(each);
    replaced.forEach(place);
    for (const each of extra) this.#remove(each);
  }

  /** Removes the stages, and then makes directories read-only, the inner ones first. */
  #tidy(): void {
    const { place, leftovers } = this.#parts;
    for (const folder of this.#staged) {
      this.#in(folder, ({ entry, path }) => {
        removeWithFiles(entry, stageName(place), place);
        leftovers.forget(stagePath(path, place));
        this.#writtenMs = Math.min(this.#writtenMs, entry.status.changedMs);
      });
    }
    for (const [folder, mode] of [...this.#finalModes].sort(([a], [b]) => b.length - a.length)) {
      this.#in(folder, ({ entry }) => entry.setMode(mode));
    }
  }

  #makeDirectory(path: string, mode: number): void {
    const { top, owner, labels, operation: { keepsTop } } = this.#parts;
    const make = ({ entry: parent }: Directory, name: string) => {
      using old = parent.open(name);
      if (old === undefined) parent.createDirectory(name, OWNER_ACCESS);
      if (old === undefined) this.#made.add(path);
      const { entry, path: whole } = this.#enter(path);
      const isKeptTop = path === "" && old !== undefined;
      if (isKeptTop) return entry.setOwner(keepsTop ? {} : owner);
      adopt(entry, { owner, label: old ? undefined : labels.get(whole) });
      entry.setMode(mode | OWNER_ACCESS);
      requireAttributes(entry, owner, mode | OWNER_ACCESS);
      if ((mode & OWNER_ACCESS) === OWNER_ACCESS) this.#finalModes.delete(path);
      else this.#finalModes.set(path, mode);
    };
    if (path !== "") return this.#at(path, make);
    changing(top.path, () => {
      make(top.directory, top.name);
      top.directory.entry.sync();
    });
  }

  /** Stages a file or a link. Returns whether something is in its place. */
  #stage(entry: ListEntry & { readonly type: "file" | "symlink" }): boolean {
    const { owner, labels, place } = this.#parts;
    const modifiedMs = place.order.sentAtMs;
    return this.#at(entry.path, (folder, name) => {
      using present = this.#made.has(folder.inner) ? undefined : folder.entry.open(name);
      const old = present?.status.type === entry.type ? present : undefined;
      const path = joinEntryPath(folder.path, name);
      const label = old || labels.size === 0 ? undefined : labels.get(path);
      this.#staged.add(folder.inner);
      const stage = this.#stageOf(folder);
      if (entry.type === "symlink") stageLink(stage, { name, owner, old, label }, entry.target);
      else {
        const { mode } = entry;
        const chunks = this.#read(entry);
        using file = stageFile(stage, { name, owner, old, label, chunks, mode, modifiedMs });
        const loss = old && describeLoss(path, old.readExtended());
        if (loss !== undefined) this.#losses.push(loss);
        if (old !== undefined || folder.takenMode !== mode) requireAttributes(file, owner, mode);
        folder.takenMode = old ? folder.takenMode : mode;
        if (this.#syncsSingly) file.sync();
      }
      return present !== undefined;
    });
  }

  *#read(entry: FileEntry): Generator<Uint8Array> {
    const { pack, size, digests } = entry;
    let index = 0;
    for (const digest of listFilePieces(entry)) {
      const piece = this.#parts.readPiece(digest);
      const bytes = pack ? piece.subarray(pack.offset, pack.offset + size) : piece;
      if (digestOfPiece(bytes) !== digests[index++]) throw new HostError(DAMAGED_PIECE);
      yield bytes;
    }
  }

  #remove({ path, isDirectory }: ExtraPath): void {
    this.#at(path, ({ entry }, name) => entry.remove(name, isDirectory));
    this.#finalModes.delete(path);
    this.#changed.delete(path);
  }

  #syncAll(): void {
    this.#in("", ({ entry }) => entry.sync(true));
  }

  #stageOf(folder: OpenFolder): OpenEntry {
    return folder.stage ??= openStage(folder, this.#parts.place);
  }

  /** Calls back with the directory of an entry that is to change, and with the entry's name. */
  #at<T>(path: string, change: (folder: OpenFolder, name: string) => T): T {
    const { folder, name } = splitEntryPath(path);
    return changing(joinEntryPath(this.#parts.top.path, path), () => {
      const open = this.#enter(folder);
      if (!this.#changed.has(folder)) this.#unlock(folder, open.entry);
      this.#changed.add(folder);
      return change(open, name);
    });
  }

  #in(folder: string, use: (folder: OpenFolder) => void): void {
    changing(joinEntryPath(this.#parts.top.path, folder), () => use(this.#enter(folder)));
  }

  /** Only root can change a read-only directory as it is. */
  #unlock(folder: string, entry: OpenEntry): void {
    const [{ mode, userId }, self] = [entry.status, this.#parts.place.system.userId];
    if (self === 0 || userId !== self || (mode & OWNER_ACCESS) === OWNER_ACCESS) return;
    entry.setMode(mode | OWNER_ACCESS);
    this.#finalModes.set(folder, mode);
  }

  #enter(folder: string): OpenFolder {
    if (folder === this.#entered) return this.#open.at(-1)!;
    this.#entered = undefined;
    const { top } = this.#parts;
    const names = folder === "" ? [top.name] : [top.name, ...folder.split("/")];
    const differing = this.#open.findIndex(({ name }, depth) => name !== names[depth]);
    if (differing !== -1) this.#closeFrom(differing);
    for (const name of names.slice(this.#open.length)) {
      const above = this.#open.at(-1) ?? top.directory;
      const entry = above.entry.open(name);
      if (entry?.status.type !== "directory") {
        entry?.[Symbol.dispose]();
        throw new HostError("a directory on its path was replaced");
      }
      const inner = names.slice(1, this.#open.length + 1).join("/");
      this.#open.push({ name, inner, entry, path: joinEntryPath(above.path, name) });
    }
    this.#entered = folder;
    return this.#open.at(-1)!;
  }

  #closeFrom(depth: number): void {
    this.#entered = undefined;
    for (const { entry, stage } of this.#open.splice(depth)) {
      entry[Symbol.dispose]();
      stage?.[Symbol.dispose]();
    }
  }
}

/** No second comparison follows the writer, and some file systems ignore modes and owners. */
function requireAttributes({ status }: OpenEntry, owner: Ownership, mode: number): void {
  const { userId = status.userId, groupId = status.groupId } = owner;
  if (status.mode === mode && status.userId === userId && status.groupId === groupId) return;
  throw new HostError(`its file system did not apply the mode ${mode.toString(8)} or the owner`);
}
