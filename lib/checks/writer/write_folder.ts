/**
 * The operation `folder`.
 *
 * First, all files are staged and synced. Then new files are renamed into place, then changed files are
 * replaced, and finally extra files are removed. A full disk therefore leaves the old files intact, and a
 * changed web page never refers to a file that is not there yet. Each directory is opened from its parent, so
 * no link is followed. In a large change, a new directory is staged whole, and needs only one rename.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import {
  digestOfChunk,
  type FileEntry,
  joinEntryPath,
  type ListEntry,
  listFileChunks,
  pickEntries,
  splitEntryPath,
} from "../../model/artifact.ts";
import { SETTLED_MS, WORTH_DIGESTS } from "../../model/fingerprints.ts";
import type { OpenEntry, Ownership } from "../../base/platform/folders.ts";
import { describeWanted, NOTHING } from "./entry_states.ts";
import { describeLoss } from "./extended_attributes.ts";
import { findLabels } from "./labels.ts";
import { type Leftovers, mayHoldTrees, removeWithFiles } from "./leftovers.ts";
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
  DAMAGED_CHUNK,
  type Directory,
  type OrderContext,
  type ReachedName,
} from "./order_context.ts";
import { sealStaged } from "./written_seals.ts";
import type { WriteContext } from "./write_file.ts";

/** With more files than this, the whole file system is synced, which is faster than syncing each file. */
const SYNCED_SINGLY_MAX = 32;
/** What the owner of a directory needs to change it. */
const OWNER_ACCESS = 0o700;

/**
 * Writes a folder. Resolves with messages about files that have lost capabilities. Rejects with `HostError`.
 */
export async function writeFolder(
  operation: FolderOperation,
  { host, leftovers, save, findings }: WriteContext,
): Promise<string[]> {
  const top = await host.reach(operation);
  if (top.path !== operation.realPath) {
    throw new HostError(`${operation.path} now resolves to a different folder; try again`);
  }
  const readChunk = await host.openStore();
  const list = await host.readList(operation.parts);
  const entries = pickEntries(list, operation.positions);
  const labels = new Map<string, Uint8Array>();
  for (const [type, same] of Map.groupBy(entries, ({ type }) => type)) {
    const paths = same.map(({ path }) => joinEntryPath(top.path, path));
    for (
      const [path, label] of await findLabels(host.system, { top: top.directory, type, paths })
    ) {
      labels.set(path, label);
    }
  }
  const owner = await host.findIds(operation.set);
  const folders = [...new Set(entries.map(({ path }) => splitEntryPath(path).folder))];
  await leftovers.add(folders.map((each) => stagePath(joinEntryPath(top.path, each), host)));
  const change = (path: string, wanted: string) => ({
    path: joinEntryPath(top.path, path),
    wanted,
  });
  await save?.([
    ...entries.map((entry) => change(entry.path, describeWanted(entry))),
    ...[...operation.inTheWay, ...operation.extra].map(({ path }) => change(path, NOTHING)),
  ], { top: top.path });
  const parts = { operation, top, host, leftovers, readChunk, owner, labels };
  let sealed = new Set<string>();
  const onStaged = (staged: ReadonlyMap<string, string>) => {
    sealed = sealStaged(staged, { path: top.path, list, owner }, entries, host);
  };
  const { losses, writtenMs } = new FolderWriter({ ...parts, onStaged }).write(entries);
  const { store, fingerprints, sentAtMs } = host.order;
  const counts = entries.map((each) =>
    each.type !== "file" || (each.pack && sealed.has(splitEntryPath(each.path).folder))
      ? 0
      : each.digests.length
  );
  const digests = counts.reduce((sum, count) => sum + count, 0);
  if (digests > WORTH_DIGESTS && fingerprints !== undefined && sentAtMs !== undefined) {
    const { realPath, parts } = operation;
    const positions = operation.positions.filter((_, index) => counts[index]! > 0);
    const steps = [{ kind: "fingerprint", realPath, parts, positions, writtenMs } as const];
    const order: WriterOrder = { store, fingerprints, sentAtMs, steps };
    findings.followUp = { order, delayMs: SETTLED_MS };
  }
  return losses;
}

interface FolderWriterParts {
  /** Gets the new directories, each with its absolute path in a stage, before they are renamed. */
  readonly onStaged: (staged: ReadonlyMap<string, string>) => void;
  readonly operation: FolderOperation;
  readonly top: ReachedName;
  readonly host: OrderContext;
  readonly leftovers: Leftovers;
  readonly readChunk: (digest: string) => Uint8Array;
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
  /**
   * The mode for which it was verified that the file system applies mode and owner. Further files with this
   * mode are not verified.
   */
  takenMode?: number | undefined;
}

class FolderWriter {
  readonly #parts: FolderWriterParts;
  readonly #syncsSingly: boolean;
  /** The directories from the top down to the one that was used last. */
  readonly #open: OpenFolder[] = [];
  /** The final modes, by path, of read-only directories that are temporarily writable. */
  readonly #finalModes = new Map<string, number>();
  /** The directories that have a stage, and the directories whose entries have changed. */
  readonly #staged = new Set<string>();
  readonly #changed = new Set<string>();
  /** The newly created directories, in which there is nothing to replace. */
  readonly #made = new Set<string>();
  /** New directories that are built in their parent's stage, and then need only one rename. */
  readonly #trees = new Set<string>();
  /** These and the directories below them, each with its absolute path in the stage. */
  readonly #hidden = new Map<string, string>();
  readonly #losses: string[] = [];
  /** The path of the last of `#open`. */
  #entered: string | undefined;
  #writtenMs = Infinity;

  constructor(parts: FolderWriterParts) {
    const { positions, extra } = parts.operation;
    this.#parts = parts;
    this.#syncsSingly = positions.length + extra.length <= SYNCED_SINGLY_MAX;
  }

  /**
   * Returns messages about lost capabilities, and the time when all files were in place, by the clock of
   * their file system.
   */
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
    // A directory that is replaced by a file is removed only after that file is staged.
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
    const host = (path: string) =>
      this.#at(path, (folder, name) => this.#stageOf(folder).rename(name, folder.entry, name));
    this.#parts.onStaged(this.#hidden);
    for (const tree of this.#trees) {
      host(tree);
      this.#trees.delete(tree);
    }
    added.filter((path) => !this.#hidden.has(splitEntryPath(path).folder)).forEach(host);
    for (const each of inTheWay) if (givesWay(each)) this.#remove(each);
    replaced.forEach(host);
    for (const each of extra) this.#remove(each);
  }

  /** Removes the stages, and then makes directories read-only, the inner ones first. */
  #tidy(): void {
    const { host, leftovers } = this.#parts;
    for (const folder of this.#staged) {
      this.#in(folder, ({ entry, path }) => {
        removeWithFiles(entry, stageName(host), host);
        leftovers.forget(stagePath(path, host));
        this.#writtenMs = Math.min(this.#writtenMs, entry.status.changedMs);
      });
    }
    for (const [folder, mode] of [...this.#finalModes].sort(([a], [b]) => b.length - a.length)) {
      if (this.#trees.values().some((tree) => `${folder}/`.startsWith(`${tree}/`))) continue;
      this.#in(folder, ({ entry }) => entry.setMode(mode));
    }
  }

  #makeDirectory(path: string, mode: number): void {
    const { top, owner, labels, operation: { keepsTop } } = this.#parts;
    const make = (parent: Directory | OpenFolder, name: string) => {
      using old = parent.entry.open(name);
      const hides = old === undefined && "inner" in parent && this.#mayHideIn(parent);
      const place = hides ? this.#hide(parent, path) : parent.entry;
      if (old === undefined) place.createDirectory(name, OWNER_ACCESS);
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

  /** Whether a new directory may be built in a stage. Only a sync of the whole file system covers it there. */
  #mayHideIn(parent: OpenFolder): boolean {
    if (this.#syncsSingly) return false;
    return this.#hidden.has(parent.inner) || mayHoldTrees(this.#stageOf(parent));
  }

  /** Notes a new directory, and returns where to create it. */
  #hide(parent: OpenFolder, path: string): OpenEntry {
    const { leftovers, top, host } = this.#parts;
    if (!this.#hidden.has(parent.inner)) this.#trees.add(path);
    const above = this.#hidden.get(parent.inner) ?? stagePath(parent.path, host);
    this.#hidden.set(path, joinEntryPath(above, splitEntryPath(path).name));
    leftovers.forget(stagePath(joinEntryPath(top.path, path), host));
    return this.#stageOf(parent);
  }

  /** Stages a file or a link. Returns whether its path already exists. */
  #stage(entry: ListEntry & { readonly type: "file" | "symlink" }): boolean {
    const { owner, labels, host } = this.#parts;
    const modifiedMs = host.order.sentAtMs;
    return this.#at(entry.path, (folder, name) => {
      using present = this.#made.has(folder.inner) ? undefined : folder.entry.open(name);
      const old = present?.status.type === entry.type ? present : undefined;
      const path = joinEntryPath(folder.path, name);
      const label = old || labels.size === 0 ? undefined : labels.get(path);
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
    for (const digest of listFileChunks(entry)) {
      const chunk = this.#parts.readChunk(digest);
      const bytes = pack ? chunk.subarray(pack.offset, pack.offset + size) : chunk;
      if (digestOfChunk(bytes) !== digests[index++]) throw new HostError(DAMAGED_CHUNK);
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
    if (this.#hidden.has(folder.inner)) return folder.entry;
    this.#staged.add(folder.inner);
    folder.stage ??= openStage(folder, this.#parts.host);
    return folder.stage;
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

  /** Temporarily makes a read-only directory writable. Root does not need that. */
  #unlock(folder: string, entry: OpenEntry): void {
    const { mode, userId } = entry.status;
    const self = this.#parts.host.system.userId;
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
      const inner = names.slice(1, this.#open.length + 1).join("/");
      const place = this.#trees.has(inner) ? this.#stageOf(this.#open.at(-1)!) : above.entry;
      const entry = place.open(name);
      if (entry?.status.type !== "directory") {
        entry?.[Symbol.dispose]();
        throw new HostError("a directory on its path was replaced");
      }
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

/**
 * Verifies the mode and the owner. Some file systems silently ignore them, and no comparison runs after the
 * writer.
 */
function requireAttributes({ status }: OpenEntry, owner: Ownership, mode: number): void {
  const { userId = status.userId, groupId = status.groupId } = owner;
  if (status.mode === mode && status.userId === userId && status.groupId === groupId) return;
  throw new HostError(`its file system did not apply the mode ${mode.toString(8)} or the owner`);
}
