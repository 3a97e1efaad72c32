/**
 * Keeps what operations replace, and puts it back.
 *
 * An old file gets a further name in a hidden directory of its own file system, so a release needs no
 * second copy. That is in the daemon's state if it can be, where a service that reads a whole directory
 * does not find it. The writers of a _change_ also share a durable list of what they have kept, so that a
 * later one can undo it all, also after a crash, and also if it is itself interrupted and started again.
 * @module
 */
import { useOnce } from "../base/disposal.ts";
import { HostError } from "../base/errors.ts";
import { encodeUtf8 } from "../base/utf8.ts";
import { joinEntryPath, splitEntryPath } from "../model/content.ts";
import type { OpenEntry } from "../runtime/folders.ts";
import { type Leftovers, removeWithFiles } from "./leftovers.ts";
import { STAGED_PREFIX } from "./operations.ts";
import { changing, readChunks, stageFile, stageLink } from "./staging.ts";
import type { Workplace } from "./workplace.ts";

/** Has the list of a change if the daemon has no state directory. */
const WITHOUT_STATE = "/var/tmp";
const LIST_SUFFIX = ".list";
/** With more kept files than this, their whole file system is made durable, which is faster. */
const SYNCED_SINGLY_MAX = 32;

/** What was at a path, which has no links. Nothing was there if it has no further field. */
interface KeptEntry {
  readonly path: string;
  /** For a directory, and for a file that stays in place. */
  readonly status?: {
    readonly type: string;
    readonly mode: number;
    readonly userId: number;
    readonly groupId: number;
  };
  /** For anything else: its name in the hidden directory of one of these, the first that can have it. */
  readonly kept?: { readonly name: string; readonly folders: readonly string[] };
}

/** Options of `keep`. */
export interface KeepOptions {
  /** Whether only modes and owners will change. */
  readonly isInPlace?: boolean;
  /** A directory above all the paths that will stay. */
  readonly top?: string;
}

/** What one writer has kept; with `order.change`, also what the writers before it have. */
export class KeptEntries {
  readonly #place: Workplace;
  readonly #leftovers: Leftovers;
  /** The name of the hidden directories. */
  readonly #hidden: string;
  readonly #entries: KeptEntry[] = [];
  #list: OpenEntry | undefined;
  #last: { readonly folder: string; readonly entry: OpenEntry } | undefined;

  constructor(place: Workplace, leftovers: Leftovers) {
    this.#place = place;
    this.#leftovers = leftovers;
    this.#hidden = `${STAGED_PREFIX}kept.${place.order.change ?? place.system.token}`;
  }

  /** To be called before these paths change, with the outer ones first. Rejects with `HostError`. */
  async keep(paths: readonly string[], { isInPlace, top }: KeepOptions = {}): Promise<void> {
    if (paths.length === 0) return;
    const state = await this.#findState();
    const entries = paths.map((path, index): KeptEntry => {
      const { folder, name } = splitEntryPath(path);
      using entry = this.#open(folder)?.open(name);
      if (entry === undefined) return { path };
      const { type, mode, userId, groupId } = entry.status;
      if (isInPlace || type === "directory") {
        return { path, status: { type, mode, userId, groupId } };
      }
      const folders = [...new Set([state, top, folder])].filter((each) => each !== undefined);
      const number = this.#entries.length + index;
      return { path, kept: { name: `${this.#place.system.token}.${number}`, folders } };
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

  /** Puts back all that it can. Rejects with `HostError` for the first path that it could not. */
  async restore(): Promise<void> {
    const first = new Map<string, KeptEntry>();
    for (const entry of await this.#read()) {
      if (!first.has(entry.path)) first.set(entry.path, entry);
    }
    // The inner ones make way first, and then the outer ones come back first.
    const outerFirst = [...first.values()].sort((a, b) => a.path.length - b.path.length);
    const errors: HostError[] = [];
    const each = (entries: readonly KeptEntry[], step: (entry: KeptEntry) => void) => {
      for (const entry of entries) {
        try {
          changing(entry.path, () => step(entry));
        } catch (error) {
          if (!(error instanceof HostError)) throw error;
          errors.push(error);
        }
      }
    };
    each(outerFirst.toReversed(), (entry) => this.#makeWay(entry));
    each(outerFirst, (entry) => this.#putBack(entry));
    const folders = new Set(outerFirst.map(({ path }) => splitEntryPath(path).folder));
    for (const folder of folders) this.#open(folder)?.sync();
    if (errors[0]) throw errors[0];
  }

  /** Removes what was kept, and last the list. Rejects with `HostError`. */
  async discard(): Promise<void> {
    const state = await this.#findState();
    const folders = new Set((await this.#read()).flatMap(({ kept }) => kept?.folders ?? []));
    folders.delete(state!);
    for (const folder of [...folders, state!]) {
      const directory = this.#open(folder);
      if (directory) removeWithFiles(directory, this.#hidden, this.#place.system.userId);
    }
  }

  /** Only a change needs this directory. */
  async #findState(): Promise<string | undefined> {
    const { change, records = WITHOUT_STATE } = this.#place.order;
    if (change === undefined) return this.#leftovers.directory?.path;
    const state = await this.#place.openDirectory(records, { creates: true });
    if (state === undefined) throw new HostError(`the directory ${records} does not exist`);
    return state.path;
  }

  async #record(entries: readonly KeptEntry[], state: string | undefined): Promise<void> {
    for (const entry of entries) this.#entries.push(entry);
    if (this.#place.order.change === undefined) {
      const folders = entries.flatMap(({ kept }) => kept?.folders ?? []);
      return await this.#leftovers.add(folders.map((each) => `${each}/${this.#hidden}`));
    }
    changing(state!, () => {
      using hidden = this.#createHidden(state!);
      this.#list ??= hidden.createFile(listNames(hidden).length + LIST_SUFFIX);
      this.#list.write(encodeUtf8(`${JSON.stringify(entries)}\n`));
      for (const each of [this.#list, hidden, this.#open(state!)!]) each.sync();
    });
  }

  async #read(): Promise<readonly KeptEntry[]> {
    if (this.#place.order.change === undefined) return this.#entries;
    using hidden = this.#openHidden((await this.#findState())!);
    return (hidden ? listNames(hidden) : []).flatMap((name) => {
      using list = hidden!.open(name)!;
      const text = new TextDecoder().decode(list.readAt(0, new Uint8Array(list.status.sizeBytes)));
      // What an unfinished line names was never changed.
      return text.split("\n").slice(0, -1).flatMap((line) => JSON.parse(line));
    });
  }

  /** Without hard links, the entry's own directory gets a copy. */
  #addName(path: string, kept: Required<KeptEntry>["kept"], used: Map<string, OpenEntry>): void {
    const { folder, name } = splitEntryPath(path);
    for (const each of kept.folders) {
      try {
        if (!used.has(each)) used.set(each, this.#createHidden(each));
      } catch (error) {
        // A full state directory must not keep an operator from mending the host.
        if (each === folder || !(error instanceof HostError)) throw error;
        continue;
      }
      if (this.#open(folder)!.addName(name, used.get(each)!, kept.name)) return;
    }
    const [hidden, partial] = [used.get(folder)!, `${kept.name}.part`];
    using old = this.#open(folder)!.open(name)!;
    const { type, mode, modifiedMs, linkTarget } = old.status;
    const copy = { name: partial, owner: {}, old, mode, modifiedMs };
    if (type === "symlink") stageLink(hidden, copy, linkTarget!);
    else if (type !== "file") throw new HostError(`a ${type} cannot be kept here`);
    else useOnce(stageFile(hidden, { ...copy, chunks: readChunks(old) }), (file) => file.sync());
    hidden.rename(partial, hidden, kept.name);
  }

  /** Removes what is new, and what a rename could not replace. A directory with other files stays. */
  #makeWay({ path, status, kept }: KeptEntry): void {
    const { folder, name } = splitEntryPath(path);
    const directory = this.#open(folder);
    using present = directory?.open(name);
    if (directory === undefined || present === undefined) return;
    if (present.status.type !== "directory") {
      if (status ? status.type === "directory" : !kept) directory.remove(name, false);
    } else if (status === undefined) {
      removeWithFiles(present, this.#hidden, this.#place.system.userId);
      if (present.names().length === 0) directory.remove(name, true);
    }
  }

  #putBack({ path, status, kept }: KeptEntry): void {
    const { folder, name } = splitEntryPath(path);
    for (const each of kept?.folders ?? []) {
      using hidden = this.#openHidden(each);
      const old = hidden?.open(kept!.name);
      old?.[Symbol.dispose]();
      if (old) return hidden!.rename(kept!.name, this.#require(folder), name);
    }
    if (status === undefined) return;
    if (status.type === "directory") this.#require(folder).createDirectory(name, 0o700);
    using entry = this.#require(folder).open(name);
    if (entry?.status.type !== status.type) throw new HostError(`it is no ${status.type} any more`);
    const { mode, userId, groupId } = entry.status;
    const isOwned = userId === status.userId && groupId === status.groupId;
    if (!isOwned) entry.setOwner(status);
    if (status.type !== "symlink" && (!isOwned || mode !== status.mode)) entry.setMode(status.mode);
  }

  #createHidden(folder: string): OpenEntry {
    this.#require(folder).createDirectory(this.#hidden, 0o700);
    const hidden = this.#openHidden(folder);
    if (hidden) return hidden;
    throw new HostError(`${joinEntryPath(folder || "/", this.#hidden)} was replaced`);
  }

  #openHidden(folder: string): OpenEntry | undefined {
    const directory = this.#open(folder);
    return directory && this.#place.openMadeDirectory(directory, this.#hidden);
  }

  #require(folder: string): OpenEntry {
    const directory = this.#open(folder);
    if (directory === undefined) throw new HostError(`the directory ${folder} does not exist`);
    return directory;
  }

  /** Follows no link. The result is valid until the next call with another directory. */
  #open(folder: string): OpenEntry | undefined {
    if (this.#last?.folder === folder) return this.#last.entry;
    this.#last?.entry[Symbol.dispose]();
    this.#last = undefined;
    let directory = this.#place.system.root.open(".")!;
    for (const name of folder.split("/").filter(Boolean)) {
      const inner = useOnce(directory, (outer) => outer.open(name));
      if (inner?.status.type !== "directory") return void inner?.[Symbol.dispose]();
      directory = inner;
    }
    this.#last = { folder, entry: directory };
    return directory;
  }
}

/** The lists of a change, in the order of their writers. */
function listNames(hidden: OpenEntry): string[] {
  return hidden.names().filter((name) => name.endsWith(LIST_SUFFIX))
    .sort((a, b) => parseInt(a) - parseInt(b));
}
