/**
 * The entries of an unpacked archive, as folders that a `SourceListing` can read.
 *
 * Invariants:
 * - The data of all files is in one scratch file, and the names are only in memory. No name or link from an
 *   archive reaches the client's file system, so the result is the same on every client.
 * - A name that points outside the archive is refused, and so is a link that points outside the selected
 *   folder.
 * - Modes have no set-ID or sticky bit, and only the owner may write.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { NAMED_MAX, PATH_MAX_BYTES } from "../../../base/limits.ts";
import { listSome } from "../../../base/lists.ts";
import { compileExclusions } from "../../../base/path_patterns.ts";
import { quote } from "../../../base/quote.ts";
import { FOLDER_ENTRIES_MAX, joinEntryPath } from "../../../model/artifact.ts";
import type { EntryStatus, FolderReader } from "../../../base/platform/folders.ts";
import type { SizedFile } from "../../../base/platform/url_files.ts";

/** The same limit as in Linux. */
const LINK_HOPS_MAX = 40;
/** No set-ID or sticky bit, and only the owner may write, as with the umask 022. */
const MODE_MASK = 0o755;

/** What macOS adds to an archive beside the files. */
const MACOS_METADATA = /^__MACOSX(?:\/|$)|(?:^|\/)(?:\._[^/]*|\.DS_Store)$/;

/** An entry of an archive. Its `mode` is absent if the archive has none. */
export type ArchiveEntry =
  | {
    readonly type: "file";
    readonly mode?: number;
    readonly offset: number;
    readonly size: number;
  }
  | { readonly type: "directory"; readonly mode?: number }
  | { readonly type: "symlink" | "hard link"; readonly target: string }
  /** `what` names it in an error, such as `a device`. */
  | { readonly type: "unsupported"; readonly what: string };

interface TreeNode {
  entry: ArchiveEntry;
  readonly path: string;
  readonly parent?: TreeNode;
  readonly children: Map<string, TreeNode>;
}

/** The entries of an archive. All methods raise `HostError`. */
export class ArchiveTree {
  readonly #data: SizedFile;
  readonly #root: TreeNode = { entry: { type: "directory" }, path: "", children: new Map() };
  readonly #nodes: TreeNode[] = [];
  /** Whether the download is a single compressed file, and not an archive. */
  isOneFile = false;

  /** `data` has the bytes of the files. */
  constructor(data: SizedFile) {
    this.#data = data;
  }

  /** Adds an entry and its parent folders. As in tar, it replaces an earlier entry of the same name. */
  add(name: string, given: ArchiveEntry): void {
    const entry = given.type === "hard link" ? this.#findLinked(name, given.target) : given;
    let node = this.#root;
    for (const part of splitName(name)) {
      if (node.entry.type !== "directory") {
        throw new HostError(
          `it has ${quote(name)} below ${quote(node.path)}, which is not a folder`,
        );
      }
      node = node.children.get(part) ?? this.#addFolder(node, part);
    }
    if (entry.type !== "directory" && (node === this.#root || node.children.size > 0)) {
      throw new HostError(`it has ${quote(name)} both as a folder and as something else`);
    }
    node.entry = entry;
  }

  /**
   * Returns a reader whose path `/` is the single file or folder that a pattern matches. If the match is a
   * link, its target is used. The reader refuses links that point outside the selected folder.
   */
  select(pattern: string, type: "file" | "directory"): FolderReader {
    const isTop = /^[./]*$/.test(pattern);
    if (this.isOneFile && type === "directory") {
      throw new HostError("it is a single compressed file, not an archive: use file_equals");
    }
    if (this.isOneFile && isTop) return this.select("*", type);
    const isMatch = compileExclusions([`/${pattern}`]);
    const all = isTop ? [this.#root] : this.#nodes.filter(({ path }) => isMatch(path));
    const meant = all.filter(({ path }) => !MACOS_METADATA.test(path));
    const matches = meant.length > 0 ? meant : all;
    const targets = matches.map((node) => follow(node, this.#root));
    const [found, ...others] = new Set(
      targets.flatMap((node) => node?.entry.type === type ? [node] : []),
    );
    const what = `extract ${quote(pattern)} matches`;
    if (found !== undefined && others.length === 0) {
      const { parent } = matches[targets.indexOf(found)]!;
      const beside = matches.filter((node, at) => node.parent === parent && targets[at] !== found);
      if (type === "file" || beside.length === 0) return readerAt(found, this.#data);
      throw new HostError(
        `${what} the folder ${quote(found.path || ".")} and also ${listPaths(beside)}; write ` +
          `${quote(parent!.path || ".")} for all of them, or name the folder`,
      );
    }
    const noun = type === "file" ? "file" : "folder";
    if (found !== undefined) {
      throw new HostError(`${what} several ${noun}s: ${listPaths([found, ...others])}; name one`);
    }
    const match = matches[0];
    const target = targets[0];
    if (match === undefined) {
      throw new HostError(`${what} nothing; ${this.#suggest(pattern, type)}`);
    }
    const reason = target === undefined
      ? "a link to nothing in the archive"
      : target.entry.type === "unsupported"
      ? `${target.entry.what}, which cannot be sent`
      : type === "file"
      ? "a folder: name a file in it, or use directory_equals"
      : 'a file: name a folder or ".", or use file_equals';
    throw new HostError(`${what} ${quote(match.path || ".")}, which is ${reason}`);
  }

  /**
   * Suggests the entries whose name matches the last component of the pattern, or else the topmost entries.
   */
  #suggest(pattern: string, type: "file" | "directory"): string {
    const isAlike = compileExclusions([pattern.split("/").findLast(Boolean)!]);
    const typed = this.#nodes.filter((node) => follow(node, this.#root)?.entry.type === type);
    const alike = typed.filter(({ path }) => isAlike(path));
    const depth = ({ path }: TreeNode) => path.split("/").length;
    const named = (alike.length > 0 ? alike : typed).toSorted((a, b) => depth(a) - depth(b));
    if (named.length > 0) return `the archive has ${listPaths(named)}`;
    return type === "file" ? "the archive has no file" : 'the archive has no folder: write "."';
  }

  #addFolder(parent: TreeNode, name: string): TreeNode {
    const path = joinEntryPath(parent.path, name);
    const node: TreeNode = { entry: { type: "directory" }, path, parent, children: new Map() };
    if (this.#nodes.push(node) > FOLDER_ENTRIES_MAX) {
      throw new HostError(`it has over ${FOLDER_ENTRIES_MAX} entries`);
    }
    parent.children.set(name, node);
    return node;
  }

  #findLinked(name: string, target: string): ArchiveEntry {
    const entry = descend(this.#root, splitName(target))?.entry;
    if (entry !== undefined && entry.type !== "directory") return entry;
    throw new HostError(
      `its hard link ${quote(name)} names ${quote(target)}, which is not in the archive`,
    );
  }
}

/** A reader whose path `/` is a whole file. */
export function readerOfFile(file: SizedFile): FolderReader {
  const entry = { type: "file", offset: 0, size: file.sizeBytes } as const;
  return readerAt({ entry, path: "", children: new Map() }, file);
}

function readerAt(top: TreeNode, data: SizedFile): FolderReader {
  const find = (path: string) => descend(top, path.split("/").filter(Boolean));
  return {
    realPath: (path) => path,
    names: (path) => [...find(path)!.children.keys()],
    status(path) {
      const node = find(path);
      return node && statusOf(node, top);
    },
    open(path) {
      const { offset, size } = find(path)!.entry as ArchiveEntry & { type: "file" };
      return {
        readAt: (at, buffer) =>
          data.readAt(offset + at, buffer.subarray(0, Math.max(0, size - at))),
        [Symbol.dispose]() {},
      };
    },
  };
}

function statusOf(node: TreeNode, top: TreeNode): EntryStatus {
  const { entry } = node;
  const common = { userId: 0, groupId: 0, device: 0, changedMs: 0, sizeBytes: 0 };
  const refuse = (what: string) => {
    const path = node.path.slice(top.path.length).replace(/^\/?/, "/");
    return new HostError(`${quote(path)} ${what}: exclude it`);
  };
  if (/[\0\ufffd]/.test(node.path)) throw refuse("has a name that is not UTF-8");
  switch (entry.type) {
    case "file": {
      const mode = (entry.mode ?? 0o644) & MODE_MASK | 0o400;
      return { ...common, type: "file", mode, sizeBytes: entry.size };
    }
    case "directory":
      return { ...common, type: "directory", mode: (entry.mode ?? 0o755) & MODE_MASK | 0o700 };
    case "unsupported":
      throw refuse(`is ${entry.what}, which cannot be sent`);
    default:
      if (resolve(node, top) !== "outside") {
        return { ...common, type: "symlink", mode: 0o777, linkTarget: entry.target };
      }
      throw refuse(`is a link to ${quote(entry.target)}, which is outside the folder`);
  }
}

/** Resolves the links of a node. Returns undefined if the target is missing or outside `top`. */
function follow(node: TreeNode, top: TreeNode): TreeNode | undefined {
  const end = resolve(node, top);
  return typeof end === "string" ? undefined : end;
}

/**
 * Follows the links from a node as the kernel does, so `a/..` leaves the folder if `a` is a link to `.`. A
 * loop counts as outside. So does `..` after a missing name, because on a host that name could be a link.
 */
function resolve(start: TreeNode, top: TreeNode): TreeNode | "missing" | "outside" {
  const names: string[] = [];
  for (let [node, hops] = [start, 0];;) {
    if (node.entry.type === "symlink") {
      const { target } = node.entry;
      const isValid = /^[^/\0][^\0]*$/.test(target) && target.length <= PATH_MAX_BYTES;
      if (!isValid || ++hops > LINK_HOPS_MAX) return "outside";
      names.unshift(...target.split("/").filter((name) => name !== "" && name !== "."));
      node = node.parent!;
    }
    const name = names.shift();
    if (name === undefined) return node;
    if (name === ".." && node === top) return "outside";
    const next = name === ".." ? node.parent : node.children.get(name);
    if (next === undefined) return names.includes("..") ? "outside" : "missing";
    node = next;
  }
}

function descend(top: TreeNode, names: readonly string[]): TreeNode | undefined {
  return names.reduce<TreeNode | undefined>((node, name) => node?.children.get(name), top);
}

function splitName(name: string): string[] {
  const names = name.split("/").filter((part) => part !== "" && part !== ".");
  if (name.startsWith("/") || names.includes("..")) {
    throw new HostError(`it has the name ${quote(name)}, which points outside the archive`);
  }
  if (name.length <= PATH_MAX_BYTES) return names;
  throw new HostError(`it has the name ${quote(name)}, which is too long`);
}

function listPaths(nodes: readonly TreeNode[]): string {
  return listSome(nodes.map(({ path }) => JSON.stringify(path)), NAMED_MAX);
}
