/**
 * Resolves a path one component at a time, and enforces the rule for symbolic links: a link that another user
 * controls is followed only if that user could write to its target anyway.
 *
 * The writer walks by file descriptors, so a link that is created during the walk cannot redirect it. The
 * daemon walks by names, in a dry run and to refuse a plan before it drains the member.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { isWithin } from "../../base/paths.ts";
import type { FileStatus } from "../../base/platform/host.ts";

/** The same limit as in Linux. */
const LINKS_MAX = 40;
/** Permissions within the three bits of one class of users. */
const SEARCH = 0o1;
const WRITE = 0o2;
/** Bits of a whole mode. */
const STICKY = 0o1000;
const WRITABLE_BY_GROUP = 0o020;
const WRITABLE_BY_OTHERS = 0o002;

/** A path contains a link that must not be followed, or a component that is not a directory. */
export class UnsafePathError extends HostError {}

/** An entry of a directory, as a walk has found it. */
export interface WalkedEntry {
  readonly status: FileStatus;
}

/** The file system of a walk. The methods reject with `HostError`. */
export interface PathWalker<E extends WalkedEntry> {
  readonly root: E;
  /** Follows no link; undefined if nothing has that name. */
  open(directory: E, name: string): Promise<E | undefined> | E | undefined;
  /** Whether a user is root, or the user of this program. */
  isTrusted(userId: number): Promise<boolean> | boolean;
  /** The groups of a user; none if the host does not know the user. */
  listGroups(userId: number): Promise<readonly number[]> | readonly number[];
}

export interface WalkOptions<E> {
  /** Whether a link at the end of the path is followed. */
  readonly follow?: boolean | undefined;
  /** A directory at the start of the path, below which no link is followed at all. */
  readonly below?: string | undefined;
  /** Creates a missing directory on the way. */
  readonly createParent?: ((directory: E, name: string) => Promise<void>) | undefined;
}

/** A resolved path. */
export interface Place<E> {
  /** Absolute, and without links. */
  readonly path: string;
  /** Its last name; empty for the root directory. */
  readonly name: string;
  /** Absent if nothing is there. */
  readonly entry: E | undefined;
  /** Absent for the root directory. */
  readonly parent?: Place<E>;
}

/** The accounts that can change the target of a link. With neither a user nor a group, everybody can. */
interface Controller {
  readonly userId?: number;
  readonly groupIds: readonly number[];
}

/** Resolves an absolute path. Components that do not exist have no `entry`. Rejects with `HostError`. */
export function walkPath<E extends WalkedEntry>(
  path: string,
  walker: PathWalker<E>,
  options: WalkOptions<E> = {},
): Promise<Place<E>> {
  const root: Place<E> = { path: "/", name: "", entry: walker.root };
  let links = 0;

  async function descend(from: Place<E>, path: string, how: WalkOptions<E>): Promise<Place<E>> {
    const names = splitPath(path);
    const linksEnd = how.below === undefined ? Infinity : splitPath(how.below).length;
    let place = path.startsWith("/") ? root : from;
    for (const [index, name] of names.entries()) {
      const isLast = index === names.length - 1;
      const next = await step(place, name, isLast ? undefined : how.createParent);
      const target = next.entry?.status.linkTarget;
      if (target === undefined || (isLast && !how.follow)) place = next;
      else if (index >= linksEnd) throw new UnsafePathError(`${next.path} is a symbolic link`);
      else place = await followLink(next, target, { isLast, createParent: how.createParent });
    }
    return place;
  }

  async function step(place: Place<E>, name: string, create: WalkOptions<E>["createParent"]) {
    const { entry: directory } = place;
    if (directory !== undefined && directory.status.type !== "directory") {
      throw new UnsafePathError(`${place.path} is not a directory`);
    }
    if (name === ".." && directory !== undefined) return place.parent ?? place;
    let entry = directory && await walker.open(directory, name);
    if (directory !== undefined && entry === undefined && create !== undefined) {
      await create(directory, name);
      entry = await walker.open(directory, name);
    }
    return { path: `${place.parent ? place.path : ""}/${name}`, name, entry, parent: place };
  }

  async function followLink(
    link: Place<E>,
    target: string,
    { isLast, createParent }: WalkOptions<E> & { readonly isLast: boolean },
  ): Promise<Place<E>> {
    links++;
    if (links > LINKS_MAX) throw new UnsafePathError(`${link.path} has too many levels of links`);
    const directory = link.parent!;
    const controller = await findController(link.entry!.status, directory.entry!.status, walker);
    const create = controller === undefined ? createParent : undefined;
    const found = await descend(directory, target, { follow: true, createParent: create });
    const place = !isLast && !found.entry && found.parent
      ? await step(found.parent, found.name, create)
      : found;
    if (controller === undefined || mayWrite(controller, place, { isLast })) return place;
    // Allow a link that root has created if its target is inside the directory that the other user controls
    // anyway.
    const isInner = isWithin(place.path, directory.path);
    if (isInner && await walker.isTrusted(link.entry!.status.userId)) return place;
    const isOwn = await walker.isTrusted(link.entry!.status.userId);
    throw new UnsafePathError(
      `${link.path} is a link that another user could have planted, and that user cannot ` +
        `change ${place.path}; name its target instead` +
        (isOwn ? `, or let only root write to ${directory.path}` : ""),
    );
  }

  return descend(root, path, options);
}

/** Returns the outermost parent directory that does not exist; undefined if all parents exist. */
export function findMissingParent<E>({ parent }: Place<E>): string | undefined {
  return parent === undefined || parent.entry !== undefined
    ? undefined
    : findMissingParent(parent) ?? parent.path;
}

/** Returns the untrusted accounts that can replace an entry; undefined if there are none. */
async function findController<E extends WalkedEntry>(
  entry: FileStatus,
  directory: FileStatus,
  walker: PathWalker<E>,
): Promise<Controller | undefined> {
  for (const { userId } of [entry, directory]) {
    if (!await walker.isTrusted(userId)) {
      return { userId, groupIds: await walker.listGroups(userId) };
    }
  }
  const { mode, groupId } = directory;
  // In a sticky directory, only the owners of the entry and of the directory can replace the entry.
  if (mode & STICKY) return undefined;
  if (mode & WRITABLE_BY_OTHERS) return { groupIds: [] };
  if (mode & WRITABLE_BY_GROUP) return { groupIds: [groupId] };
  return undefined;
}

/**
 * Whether the controller of a link could change its target anyway. For a link at the end of a path, the
 * controller must own the target: the operation may set a mode or an owner, which write permission does not
 * allow.
 */
function mayWrite<E extends WalkedEntry>(
  controller: Controller,
  place: Place<E>,
  { isLast }: { readonly isLast: boolean },
): boolean {
  const { entry, parent } = place;
  if (entry === undefined) return mayWrite(controller, parent!, { isLast: false });
  for (let above = parent; above !== undefined; above = above.parent) {
    if (!isPermitted(controller, above.entry!.status, SEARCH)) return false;
  }
  const { status } = entry;
  if (status.userId === controller.userId) return true;
  return !isLast && !(status.mode & STICKY) && isPermitted(controller, status, WRITE | SEARCH);
}

function isPermitted({ userId, groupIds }: Controller, file: FileStatus, bits: number): boolean {
  if (file.userId === userId) return true;
  const isInGroup = groupIds.includes(file.groupId);
  const granted = isInGroup ? file.mode >> 3 : file.mode;
  return (granted & bits) === bits;
}

function splitPath(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}
