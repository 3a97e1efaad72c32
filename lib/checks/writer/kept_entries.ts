/**
 * Saves what operations replace, and restores it in a rollback. In this module, a _kept_ file is such a saved
 * file.
 *
 * An old file is saved as a hard link in a hidden directory on its own file system, so saving even a large
 * folder needs no second copy. If possible, that directory is in the daemon's state directory, where a
 * service that reads a whole configuration directory does not find it.
 *
 * The writers of one _change_ share a durable list of what they have saved. A later writer can therefore roll
 * back the whole change, even after a crash, and even if the rollback is itself interrupted and restarted.
 * The list also records the old and the new state of each path, so that a restore can verify its result.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { joinEntryPath, splitEntryPath } from "../../model/artifact.ts";
import type { OpenEntry } from "../../base/platform/folders.ts";
import { describeContent, describeOld } from "./entry_states.ts";
import { type Leftovers, LIST_SUFFIX, nameKeptFolder, removeWithFiles } from "./leftovers.ts";
import { changing, readChunks, stageFile, stageLink } from "./staging.ts";
import { deviceOf, type OrderContext } from "./order_context.ts";
import type { ChangedPaths } from "../../base/platform/writer.ts";

/** Where the list of a change is stored if the daemon has no state directory. */
const FALLBACK_DIRECTORY = "/var/tmp";
/**
 * With more saved files than this, the whole file system is synced, which is faster than syncing each file.
 */
const SYNCED_SINGLY_MAX = 32;
/** The most paths in each list of `findChanged`. */
const CHANGED_MAX = 20;

/** A path without links that is about to change. */
export interface PathChange {
  readonly path: string;
  /** Its new state, in the format of `describeWanted`. Absent if only its mode and owner will change. */
  readonly wanted?: string;
}

/** A restore has failed because old files are gone. */
export class LostFilesError extends HostError {
  paths: readonly string[] = [];
}

/** The last existing directory above a path, with its device and inode. */
interface Anchor {
  readonly path: string;
  readonly identity: string | undefined;
}

/** The old state of a path. If it has neither `status` nor `kept`, the path did not exist. */
interface KeptEntry extends PathChange {
  /**
   * In the format of `describeOld`. Older lists lack this field, `wanted`, `mount` and `anchor`.
   */
  readonly old?: string;
  /** The mount point above the path. */
  readonly mount?: string;
  readonly anchor?: Anchor;
  /** For a directory, and for a file that stays in place. */
  readonly status?: {
    readonly type: string;
    readonly mode: number;
    readonly userId: number;
    readonly groupId: number;
  };
  /**
   * For anything else: its name in a hidden directory. That directory is in the first of `folders` that can
   * take the file.
   */
  readonly kept?: { readonly name: string; readonly folders: readonly string[] };
  /** With `kept`: the old owner. */
  readonly owner?: { readonly userId: number; readonly groupId: number };
  /** Marks a later entry that only records that the path was restored, so that a retry skips the path. */
  readonly isRestored?: true;
}

/**
 * A path that is not restored yet: its first entry in the list, and all the states that the change has given
 * it.
 */
interface ChangedPath extends KeptEntry {
  readonly states: string[];
}

interface WalkedFolder {
  readonly folder: string;
  /** Absent if the path is not a directory. */
  readonly entry?: OpenEntry;
  /** The last mount point on the way to it. */
  readonly mount: string;
  readonly anchor: Anchor;
}

/**
 * The entries that one order has saved. With `order.change`, it also covers the earlier orders of that
 * change.
 */
export class KeptEntries {
  readonly #host: OrderContext;
  readonly #leftovers: Leftovers;
  readonly #change: string | undefined;
  readonly #isRetained: boolean;
  /** The name of the hidden directories. */
  readonly #hidden: string;
  readonly #entries: KeptEntry[] = [];
  #list: OpenEntry | undefined;
  #last: WalkedFolder | undefined;

  /** With `retainAs`, the entries belong to that id, and not to the change of the order. */
  constructor(host: OrderContext, leftovers: Leftovers, retainAs?: string) {
    this.#change = retainAs ?? host.order.change;
    this.#isRetained = retainAs !== undefined;
    this.#host = host;
    this.#leftovers = leftovers;
    this.#hidden = nameKeptFolder(this.#change ?? host.system.token);
  }

  /**
   * Saves the old state of paths. Call it before they change, with parents before their children. `top` is a
   * common ancestor that will not be removed. Rejects with `HostError`.
   */
  async keep(
    changes: readonly PathChange[],
    { top }: { readonly top?: string } = {},
  ): Promise<void> {
    if (changes.length === 0) return;
    const state = await this.#findState();
    const entries = changes.map((change, index): KeptEntry => {
      const { folder, name } = splitEntryPath(change.path);
      using entry = this.#open(folder)?.open(name);
      const { mount, anchor } = this.#walk(folder);
      const found = { ...change, old: describeOld(entry), mount, anchor };
      if (entry === undefined) return found;
      const { type, mode, userId, groupId } = entry.status;
      if (change.wanted === undefined || type === "directory") {
        return { ...found, status: { type, mode, userId, groupId } };
      }
      // Retained files stay for long, so the top of their file system is better than a managed directory.
      const outside = this.#isRetained ? mount : undefined;
      const folders = [...new Set([state, outside, top, folder])].filter((each) =>
        each !== undefined
      );
      const number = this.#entries.length + index;
      return {
        ...found,
        owner: { userId, groupId },
        kept: { name: `${this.#host.system.token}.${number}`, folders },
      };
    });
    await this.#record(entries, state);
    const used = new Map<string, OpenEntry>();
    for (const { path, kept } of entries) {
      if (kept) changing(path, () => this.#addName(path, kept, used));
    }
    for (const [folder, hidden] of used) {
      hidden.sync(entries.length > SYNCED_SINGLY_MAX);
      this.#open(folder)!.sync();
      hidden[Symbol.dispose]();
    }
  }

  /**
   * Lists the paths that another program has edited: they have neither their old state nor a state that the
   * change gave them. Rejects with `HostError`.
   */
  async findEdited(): Promise<string[]> {
    return (await this.#listChanged()).filter((entry) =>
      changing(entry.path, () => {
        this.#requireMount(entry);
        if (entry.states.length === 0) return false;
        using present = this.#openEntry(entry.path);
        return !entry.states.includes(describeContent(present)) &&
          describeOld(present) !== entry.old;
      })
    ).map(({ path }) => path);
  }

  /** Lists the paths that a restore would change. Rejects with `HostError`. */
  async findChanged(): Promise<ChangedPaths> {
    const changed = (await this.#listChanged()).filter(({ path, old, status, owner }) =>
      changing(path, () => {
        using present = this.#openEntry(path);
        const { type, mode, userId, groupId } = present?.status ?? {};
        const before = status ?? owner;
        if (before && (userId !== before.userId || groupId !== before.groupId)) return true;
        return status ? type !== status.type || mode !== status.mode : describeOld(present) !== old;
      })
    ).sort((a, b) => a.path.length - b.path.length);
    const list = (existed: boolean) =>
      changed.filter(({ status, kept }) => !!(status ?? kept) === existed).slice(0, CHANGED_MAX)
        .map(({ path }) => path);
    return { replaced: list(true), added: list(false) };
  }

  /**
   * Restores as many paths as possible. Rejects with `HostError` if any path could not be restored. It is
   * safe to repeat.
   */
  async restore(): Promise<void> {
    const outerFirst = (await this.#listChanged()).sort((a, b) => a.path.length - b.path.length);
    const errors = new Map<KeptEntry, HostError>();
    const each = (entries: readonly KeptEntry[], step: (entry: KeptEntry) => void) => {
      for (const entry of entries.filter((entry) => !errors.has(entry))) {
        try {
          changing(entry.path, () => step(entry));
        } catch (error) {
          if (!(error instanceof HostError)) throw error;
          errors.set(entry, error);
        }
      }
    };
    each(outerFirst, (entry) => this.#requireMount(entry));
    // Remove new entries from the inside out, and then restore old entries from the outside in.
    each(outerFirst.toReversed(), (entry) => this.#makeWay(entry));
    const state = await this.#findState();
    each(outerFirst, (entry) => this.#putBack(entry, state));
    const folders = new Set(outerFirst.map(({ path }) => splitEntryPath(path).folder));
    for (const folder of folders) this.#open(folder)?.sync();
    await this.#recordRestored(outerFirst.filter((entry) => !errors.has(entry)));
    const [first] = errors.values();
    if (first === undefined) return;
    const paths = [...errors].flatMap(([{ path }, { cause }]) =>
      cause instanceof LostFilesError ? path : []
    );
    throw paths.length === 0 ? first : Object.assign(new LostFilesError(first.message), { paths });
  }

  /**
   * Turns the entries that an order without `change` has saved into a change, so that a later order can
   * restore them. Resolves with the id of the change, or with `undefined` if there is no daemon or the list
   * cannot be written.
   */
  async handOver(): Promise<string | undefined> {
    const state = await this.#findState();
    if (state === undefined) return undefined;
    try {
      await this.#leftovers.add([`${state}/${this.#hidden}`]);
      this.#writeList(this.#entries, state);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return undefined;
    }
    for (const folder of [state, ...this.#entries.flatMap(({ kept }) => kept?.folders ?? [])]) {
      this.#leftovers.forget(`${folder}/${this.#hidden}`);
    }
    return this.#host.system.token;
  }

  /** Removes the saved files, and the list last. Rejects with `HostError`. */
  async discard(): Promise<void> {
    const state = await this.#findState();
    const folders = new Set((await this.#read()).flatMap(({ kept }) => kept?.folders ?? []));
    folders.delete(state!);
    for (const folder of [...folders, state!]) {
      const directory = this.#open(folder);
      if (directory) removeWithFiles(directory, this.#hidden, this.#host);
    }
  }

  /** Returns the directory of the list. It is created only for an order that is part of a change. */
  async #findState(): Promise<string | undefined> {
    const { records = FALLBACK_DIRECTORY } = this.#host.order;
    if (this.#change === undefined) return this.#leftovers.directory?.path;
    const state = await this.#host.openDirectory(records, { creates: true });
    if (state === undefined) throw new HostError(`the directory ${records} does not exist`);
    return state.path;
  }

  async #record(entries: readonly KeptEntry[], state: string | undefined): Promise<void> {
    for (const entry of entries) this.#entries.push(entry);
    if (this.#change === undefined) {
      const folders = entries.flatMap(({ kept }) => kept?.folders ?? []);
      return await this.#leftovers.add(folders.map((each) => `${each}/${this.#hidden}`));
    }
    this.#writeList(entries, state!);
  }

  #writeList(entries: readonly KeptEntry[], state: string): void {
    changing(state, () => {
      using hidden = this.#createHidden(state);
      this.#list ??= hidden.createFile(listNames(hidden).length + LIST_SUFFIX);
      this.#list.write(encodeUtf8(`${JSON.stringify(entries)}\n`));
      for (const each of [this.#list, hidden, this.#open(state)!]) each.sync();
    });
  }

  async #recordRestored(entries: readonly KeptEntry[]): Promise<void> {
    if (this.#change === undefined) return;
    try {
      // Do not mark a new directory that could not be removed. It may be empty at a retry.
      const restored = entries.filter(({ path, status, kept }) => {
        const remaining = status || kept ? undefined : this.#openEntry(path);
        remaining?.[Symbol.dispose]();
        return remaining === undefined;
      }).map(({ path }) => ({ path, isRestored: true } as const));
      if (restored.length > 0) await this.#record(restored, await this.#findState());
    } catch (error) {
      // Ignore a full disk: a retry can still recognize the restored files by `old`.
      if (!(error instanceof HostError)) throw error;
    }
  }

  async #listChanged(): Promise<ChangedPath[]> {
    const changed = new Map<string, ChangedPath>();
    for (const entry of await this.#read()) {
      const { path, wanted, isRestored } = entry;
      if (isRestored) changed.delete(path);
      else if (!changed.has(path)) changed.set(path, { ...entry, states: [] });
      if (wanted !== undefined) changed.get(path)!.states.push(wanted);
    }
    return [...changed.values()];
  }

  async #read(): Promise<readonly KeptEntry[]> {
    if (this.#change === undefined) return this.#entries;
    using hidden = this.#openHidden((await this.#findState())!);
    return (hidden ? listNames(hidden) : []).flatMap((name) => {
      using list = hidden!.open(name)!;
      const text = new TextDecoder().decode(list.readAt(0, new Uint8Array(list.status.sizeBytes)));
      // Ignore an incomplete last line. The paths in it were never changed.
      return text.split("\n").slice(0, -1).flatMap((line) => JSON.parse(line));
    });
  }

  /**
   * Saves a file as a hard link in the first folder that allows it. If none does, the file is copied within
   * its own directory.
   */
  #addName(path: string, kept: Required<KeptEntry>["kept"], used: Map<string, OpenEntry>): void {
    const { folder, name } = splitEntryPath(path);
    for (const each of kept.folders) {
      try {
        if (!used.has(each)) used.set(each, this.#createHidden(each));
      } catch (error) {
        // Try the next folder: a full state directory must not prevent an operator from fixing the host.
        if (each === folder || !(error instanceof HostError)) throw error;
        continue;
      }
      if (this.#open(folder)!.addName(name, used.get(each)!, kept.name)) return;
    }
    const hidden = used.get(folder)!;
    const partial = `${kept.name}.part`;
    using old = this.#open(folder)!.open(name)!;
    const { type, mode, modifiedMs, linkTarget } = old.status;
    const copy = { name: partial, owner: {}, old, mode, modifiedMs };
    if (type === "symlink") {
      stageLink(hidden, copy, linkTarget!);
    } else if (type === "file") {
      using file = stageFile(hidden, { ...copy, chunks: readChunks(old) });
      file.sync();
    } else {
      throw new HostError(`a ${type} cannot be saved for a rollback`);
    }
    hidden.rename(partial, hidden, kept.name);
  }

  /**
   * Raises `HostError` if the path is now on a different file system, because a mount is missing or was
   * added. The path would then lead to files that the change never touched.
   */
  #requireMount({ path, mount, anchor }: KeptEntry): void {
    const present = this.#walk(splitEntryPath(path).folder).mount;
    if (mount === undefined || mount === present) return;
    // A directory that is bind-mounted on itself still has the same files.
    if (this.#open(anchor!.path)?.status.identity === anchor!.identity) return;
    throw new HostError(
      mount.length > present.length
        ? `${mount} is not mounted`
        : `another file system was mounted on ${present}`,
    );
  }

  /**
   * Removes an entry that is new, or that a rename could not replace. A directory that contains other files
   * stays.
   */
  #makeWay({ path, status, kept }: KeptEntry): void {
    const { folder, name } = splitEntryPath(path);
    const directory = this.#open(folder);
    using present = directory?.open(name);
    if (directory === undefined || present === undefined) return;
    if (present.status.type !== "directory") {
      if (status ? status.type === "directory" : !kept) directory.remove(name, false);
    } else if (status === undefined) {
      removeWithFiles(present, this.#hidden, this.#host);
      if (present.names().length === 0) directory.remove(name, true);
    }
  }

  #putBack(saved: KeptEntry, state: string | undefined): void {
    const { path, status, kept, old: before } = saved;
    const { folder, name } = splitEntryPath(path);
    // Also try the current state directory, whose path changes when the member is renamed.
    for (const each of kept ? new Set([state ?? folder, ...kept.folders]) : []) {
      using hidden = this.#openHidden(each);
      const old = hidden?.open(kept!.name);
      old?.[Symbol.dispose]();
      if (old === undefined) continue;
      try {
        return hidden!.rename(kept!.name, this.#require(folder), name);
      } catch (error) {
        // What prevents the restore may have prevented the change too, as with an immutable file.
        if (error instanceof HostError && this.#isUntouched(saved, hidden!)) return;
        throw error;
      }
    }
    if (kept !== undefined) {
      // There is no saved copy. That is fine if the file was never replaced, or an earlier attempt has
      // restored it.
      using present = this.#openEntry(path);
      if (present !== undefined && (before === undefined || describeOld(present) === before)) {
        return;
      }
      throw new LostFilesError("the saved copy of the old file is gone");
    }
    if (status === undefined) return;
    if (status.type === "directory") this.#require(folder).createDirectory(name, 0o700);
    using entry = this.#require(folder).open(name);
    if (entry?.status.type !== status.type) throw new HostError(`it is no longer a ${status.type}`);
    const { mode, userId, groupId } = entry.status;
    const isOwned = userId === status.userId && groupId === status.groupId;
    if (!isOwned) entry.setOwner(status);
    if (status.type !== "symlink" && (!isOwned || mode !== status.mode)) entry.setMode(status.mode);
  }

  /** Whether a path has the content, the mode and the owner of its saved copy. */
  #isUntouched({ path, kept, old, owner }: KeptEntry, hidden: OpenEntry): boolean {
    using present = this.#openEntry(path);
    using copy = hidden.open(kept!.name);
    const { userId, groupId } = present?.status ?? {};
    return describeOld(present) === old && describeContent(present) === describeContent(copy) &&
      userId === owner?.userId && groupId === owner?.groupId;
  }

  #createHidden(folder: string): OpenEntry {
    this.#require(folder).createDirectory(this.#hidden, 0o700);
    const hidden = this.#openHidden(folder);
    if (hidden) return hidden;
    throw new HostError(`${joinEntryPath(folder || "/", this.#hidden)} was replaced`);
  }

  #openHidden(folder: string): OpenEntry | undefined {
    const directory = this.#open(folder);
    return directory && this.#host.openMadeDirectory(directory, this.#hidden);
  }

  #require(folder: string): OpenEntry {
    const directory = this.#open(folder);
    if (directory === undefined) throw new HostError(`the directory ${folder} does not exist`);
    return directory;
  }

  #openEntry(path: string): OpenEntry | undefined {
    const { folder, name } = splitEntryPath(path);
    return this.#open(folder)?.open(name);
  }

  /** The result is valid until the next call with another directory. */
  #open(folder: string): OpenEntry | undefined {
    return this.#walk(folder).entry;
  }

  /** Follows no link. */
  #walk(folder: string): WalkedFolder {
    if (this.#last?.folder === folder) return this.#last;
    this.#last?.entry?.[Symbol.dispose]();
    this.#last = undefined;
    let entry = this.#host.system.root.open(".")!;
    let path = "";
    let mount = "/";
    for (const name of folder.split("/").filter(Boolean)) {
      using outer = entry;
      const inner = outer.open(name);
      if (inner?.status.type !== "directory") {
        inner?.[Symbol.dispose]();
        return { folder, mount, anchor: { path, identity: outer.status.identity } };
      }
      entry = inner;
      path += `/${name}`;
      const isMountPoint = deviceOf(inner.status) !== deviceOf(outer.status) ||
        inner.readMountId?.() !== outer.readMountId?.();
      if (isMountPoint) mount = path;
    }
    this.#last = { folder, entry, mount, anchor: { path, identity: entry.status.identity } };
    return this.#last;
  }
}

/** The lists of a change, in the order of their writers. */
function listNames(hidden: OpenEntry): string[] {
  return hidden.names().filter((name) => name.endsWith(LIST_SUFFIX))
    .sort((a, b) => parseInt(a) - parseInt(b));
}
