/**
 * The writer's access to the host during one order: paths, accounts, SELinux labels and the store of chunks.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError } from "../../base/errors.ts";
import { CHUNK_BYTES, digestOfChunk } from "../../model/artifact.ts";
import type { OpenEntry, Ownership, WriterSystem } from "../../base/platform/folders.ts";
import type { FileStatus, FileType } from "../../base/platform/host.ts";
import { findLabels } from "./labels.ts";
import { findMissingParent, type PathWalker, walkPath } from "./links.ts";
import {
  type Attributes,
  type OperationPath,
  STAGED_PREFIX,
  type WriterOrder,
} from "./operations.ts";
import { TOOL_ENVIRONMENT } from "./tools.ts";

/** The error message for a chunk that does not match its digest. */
export const DAMAGED_CHUNK = "a chunk in the cache of this node is damaged; try again";
/** The bits of a mode that let the group or everybody write. */
export const WRITABLE_BY_OTHERS = 0o022;

/** The device of an entry, which differs from its parent's at a mount point. */
export function deviceOf({ identity }: FileStatus): string | undefined {
  return identity?.split(":")[0];
}

/** An open directory. */
export interface Directory {
  /** Absolute, and without links. */
  readonly path: string;
  readonly entry: OpenEntry;
}

/** A name in an open directory. */
export interface ReachedName {
  readonly directory: Directory;
  readonly name: string;
  /** Absolute, and without links. */
  readonly path: string;
  /** The entry that had this name when the path was resolved. */
  readonly entry: OpenEntry | undefined;
}

/** Resolves paths, accounts, labels and chunks for the writer. The methods reject with `HostError`. */
export class OrderContext {
  readonly system: WriterSystem;
  readonly order: WriterOrder;
  readonly #walker: PathWalker<OpenEntry>;
  #store: Directory | undefined;

  constructor(system: WriterSystem, order: WriterOrder) {
    this.system = system;
    this.order = order;
    this.#walker = {
      root: system.root,
      open: (directory, name) => directory.open(name),
      isTrusted: (id) => id === 0 || id === system.userId,
      listGroups: async (id) =>
        (await this.#ask('id -G -- "$1"', String(id)))?.split(" ").map(Number) ?? [],
    };
  }

  /** Opens the directory of a destination, which must exist, and what is at the destination. */
  async reach({ path, createsParents, ...options }: OperationPath): Promise<ReachedName> {
    const createParent = async (directory: OpenEntry, name: string) => {
      const { userId, groupId } = directory.status;
      directory.createDirectory(name, 0o755);
      if (await this.#walker.isTrusted(userId)) return;
      using made = this.openMadeDirectory(directory, name);
      // On a network share that maps root to another user, root cannot change the owner.
      if (made?.status.userId === this.system.userId) made.setOwner({ userId, groupId });
    };
    const { follow, below } = options;
    const how = { follow, below, ...createsParents && { createParent } };
    const place = await walkPath(path, this.#walker, how);
    const missing = findMissingParent(place);
    if (missing !== undefined) throw new HostError(`the directory ${missing} does not exist`);
    const { path: above, entry } = place.parent ?? place;
    return { ...place, name: place.name || ".", directory: { path: above, entry: entry! } };
  }

  /**
   * Lists the missing parents of a destination, outermost first, followed by the destination. All links are
   * resolved.
   */
  async listNewPaths({ path, follow, below }: OperationPath): Promise<string[]> {
    const place = await walkPath(path, this.#walker, { follow, below });
    const paths = [place.path];
    for (let above = place.parent; above && !above.entry; above = above.parent) {
      paths.unshift(above.path);
    }
    return paths;
  }

  /** Opens a directory; undefined if it does not exist and is not to be created. */
  async openDirectory(path: string, { creates = false } = {}): Promise<Directory | undefined> {
    const place = await walkPath(path, this.#walker, { follow: true });
    if (place.entry?.status.type === "directory") return { path: place.path, entry: place.entry };
    if (!creates || place.parent?.entry === undefined) return undefined;
    place.parent.entry.createDirectory(place.name, 0o700);
    return await this.openDirectory(path);
  }

  /** Opens a directory that was just created. Returns undefined if another user has replaced it. */
  openMadeDirectory(directory: OpenEntry, name: string): OpenEntry | undefined {
    const made = directory.open(name);
    if (made !== undefined && this.isOwnDirectory(made, directory)) return made;
    made?.[Symbol.dispose]();
    return undefined;
  }

  /**
   * Whether an entry is a directory that belongs to the writer, which means that it has the same owner as a
   * file that the writer creates in it. On a share that maps root, such as NFS with `root_squash` or CIFS
   * with `uid=`, that owner is not root.
   */
  isOwnDirectory(entry: OpenEntry, parent: OpenEntry): boolean {
    const { status } = entry;
    if (status.type !== "directory") return false;
    if (status.userId === this.system.userId) return true;
    // A file system that another user has mounted there could show any owner.
    if (deviceOf(status) !== deviceOf(parent.status)) return false;
    return this.#tryNewFile(entry)?.userId === status.userId;
  }

  /** Whether only its owner can change a directory, as far as its file system has modes. */
  isClosedToOthers(directory: OpenEntry): boolean {
    if ((directory.status.mode & WRITABLE_BY_OTHERS) === 0) return true;
    return ((this.#tryNewFile(directory)?.mode ?? 0) & WRITABLE_BY_OTHERS) !== 0;
  }

  /**
   * Refuses a hard link that another user could have created to make the writer read or change a different
   * file.
   */
  async requireOwnName({ entry, directory, path }: ReachedName): Promise<void> {
    const status = entry?.status;
    if (status === undefined || status.type === "directory" || status.links === 1) return;
    // The sticky bit does not help: anybody who can write to a directory can create a hard link in it.
    const { userId, mode } = directory.entry.status;
    if (await this.#walker.isTrusted(userId) && (mode & WRITABLE_BY_OTHERS) === 0) return;
    throw new HostError(`${path} is a hard link that another user could have planted`);
  }

  /** The ids of an owner and a group. */
  async findIds({ owner, group, groupOf }: Attributes): Promise<Ownership> {
    const find = async (kind: string, script: string, name: string | undefined) => {
      if (name === undefined) return undefined;
      const id = /^\d+$/.test(name) ? name : await this.#ask(script, name);
      if (!id) throw new HostError(`no such ${kind}: ${name}`);
      return Number(id);
    };
    return {
      userId: await find("user", 'id -u -- "$1"', owner),
      groupId: groupOf === undefined
        ? await find("group", 'getent group -- "$1" | cut -d: -f3', group)
        : await find("user", 'id -g -- "$1"', groupOf),
    };
  }

  /** The SELinux label to give a new entry of a directory, if any. */
  async findLabel(top: Directory, type: FileType, path: string): Promise<Uint8Array | undefined> {
    return (await findLabels(this.system, { top, type, paths: [path] })).get(path);
  }

  /** Reads a list from the store. */
  async readList(parts: readonly string[]): Promise<Uint8Array> {
    const readChunk = await this.openStore();
    return concat(parts.map((digest) => {
      const part = readChunk(digest).slice();
      if (digestOfChunk(part) === digest) return part;
      throw new HostError(DAMAGED_CHUNK);
    }));
  }

  /** Returns a function that reads a chunk, unverified. Its result is valid until its next call. */
  async openStore(): Promise<(digest: string) => Uint8Array> {
    this.#store ??= await this.openDirectory(this.order.store!);
    const store = this.#store;
    const buffer = new Uint8Array(CHUNK_BYTES);
    let last: { readonly digest: string; readonly bytes: Uint8Array } | undefined;
    // Cache the last chunk, since the files of one pack are read consecutively.
    return (digest) => {
      if (last?.digest === digest) return last.bytes;
      using chunk = store?.entry.open(digest);
      if (chunk === undefined) {
        throw new HostError("a chunk is no longer in the cache of this node; try again");
      }
      last = { digest, bytes: chunk.readAt(0, buffer) };
      return last.bytes;
    };
  }

  /** The status that a new private file gets in a directory; undefined if none can be made. */
  #tryNewFile(directory: OpenEntry): FileStatus | undefined {
    const name = `${STAGED_PREFIX}trial.${this.system.token}`;
    try {
      const status = statusOfNewFile(directory, name);
      directory.remove(name, false);
      return status;
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return undefined;
    }
  }

  async #ask(script: string, name: string): Promise<string | undefined> {
    const { status, output } = await this.system.ask(`${TOOL_ENVIRONMENT}; ${script}`, {
      args: [name],
    });
    return status === 0 ? output.trim() : undefined;
  }
}

/** Creates a file, and closes it again: NFS would keep a hidden copy of a file that is removed while it is open. */
function statusOfNewFile(directory: OpenEntry, name: string): FileStatus {
  using file = directory.createFile(name);
  return file.status;
}
