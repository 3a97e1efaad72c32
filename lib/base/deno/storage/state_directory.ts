/**
 * The state directory of a node: one directory per node name, accessible by its owner only.
 * @module
 */
import { dirname, join } from "@std/path";
import { errorText, StoreError, UsageError } from "../../errors.ts";
import { unexpandedPart } from "../../paths.ts";
import { WRITES_DIRECTORY } from "../../platform/folders.ts";
import type {
  ClusterFile,
  NodeDirectories,
  NodeDirectory,
  OpenGraphStore,
} from "../../platform/runtime.ts";
import { exists } from "./exists.ts";
import { directoryFault, pathFault } from "./own_files.ts";
import { writeWholeFile } from "./staged_file.ts";
import { SqliteStore, type SqliteStoreOptions } from "./store.ts";

/** File name of the database. */
const DATABASE = "state.db";
/** File name of the database of measured values. */
const GRAPHS_DATABASE = "graphs.db";
/** Matches the names of the database's files. */
const DATABASE_FILES = /^state\.db/;
/** File name of the node's identity. It is separate from the database, which a running node locks. */
const IDENTITY = "identity.json";
/** File name of the copy of the cluster's id, label and key fingerprints. */
const CLUSTER = "cluster.json";
/** Maximum size of an identity file. */
const IDENTITY_MAX_BYTES = 64 * 1024;
/**
 * Maximum length of one directory name, below the 255 bytes of usual file systems; a longer one is
 * nested.
 */
const SEGMENT_LENGTH = 250;

/** The user who runs the daemon. */
export interface StateOwner {
  /** User id; null if the platform has none. */
  readonly uid: number | null;
  /** Reads an environment variable. */
  readonly variable: (name: string) => string | undefined;
}

/**
 * The default of `-state-dir`: `/var/lib/gossipcheck` for root (Filesystem Hierarchy Standard), a
 * directory below `$XDG_STATE_HOME` or `~/.local/state` for other users (XDG Base Directory
 * Specification). Raises `UsageError` if neither is set, or if one has to be expanded.
 */
export function defaultStateDirectory({ uid, variable }: StateOwner): string {
  if (uid === 0) return "/var/lib/gossipcheck";
  // The specification says that relative paths are ignored.
  const [state, home] = ["XDG_STATE_HOME", "HOME"].map((name) => {
    const path = variable(name);
    const part = unexpandedPart(path ?? "");
    if (part === undefined) return path?.startsWith("/") ? path : undefined;
    const bad = `bad path ${JSON.stringify(path)}: ${part} is not expanded`;
    throw new UsageError(`${name}: ${bad}; write the path in full, or give -state-dir DIR`);
  });
  if (state !== undefined) return join(state, "gossipcheck");
  if (home !== undefined) return join(home, ".local", "state", "gossipcheck");
  throw new UsageError(
    "there is no directory for this node's state: neither XDG_STATE_HOME nor HOME is set to an " +
      "absolute path; give -state-dir DIR, or -state-dir none to keep the state in memory only",
  );
}

/** The state directory of the node `name`, below `root`. */
export function nodeDirectory({ root, name }: { root: string; name: string }): string {
  return join(root, ...directoryNames(name));
}

/**
 * Opens and locks the database of the node `name`, and creates it if it does not exist. Raises
 * `StoreError`, also if other users could have changed the state.
 */
export function openNodeStore(
  { root, name, ...options }: { root: string; name: string } & Omit<SqliteStoreOptions, "path">,
): SqliteStore {
  const directory = nodeDirectory({ root, name });
  const path = join(directory, DATABASE);
  mustBeOwn(directory);
  attempt(`state directory ${directory} cannot be created`, () => {
    Deno.mkdirSync(directory, { recursive: true, mode: 0o700 });
  });
  return openDatabase({ ...options, path });
}

/** Opens the database of measured values of the node `name`, whose own database is open. Raises `StoreError`. */
export function openGraphStore(
  { root, name }: { readonly root: string; readonly name: string },
  { isReplaced, ...options }: Parameters<OpenGraphStore>[0],
): SqliteStore {
  const directory = nodeDirectory({ root, name });
  const path = join(directory, GRAPHS_DATABASE);
  for (const file of isReplaced ? [`${path}-wal`, path] : []) {
    attempt(`${file} cannot be removed`, () => exists(file) && Deno.removeSync(file));
  }
  return openDatabase({ ...options, path, yieldsTo: join(directory, DATABASE) });
}

/** The cluster file of the node `name`. */
export function openClusterFile(node: { root: string; name: string }): ClusterFile {
  const path = join(nodeDirectory(node), CLUSTER);
  return {
    read: () => {
      try {
        return Deno.readTextFileSync(path);
      } catch {
        return undefined;
      }
    },
    // A flush would block the event loop, and the next start replaces a copy that a crash has damaged.
    write: (text) =>
      attempt(
        `${path} cannot be written`,
        () => Deno.writeTextFileSync(path, text, { mode: 0o600 }),
      ),
  };
}

function openDatabase(options: SqliteStoreOptions): SqliteStore {
  // SQLite would report a vague error, and create a file that other users can read.
  attempt(`state database ${options.path} cannot be written`, () => {
    Deno.openSync(options.path, { write: true, create: true, mode: 0o600 }).close();
  });
  return new SqliteStore(options);
}

/** The directories of the nodes below one state directory. */
export class DenoNodeDirectories implements NodeDirectories {
  readonly #root: string;

  /** Reads nothing yet. */
  constructor(options: { readonly root: string }) {
    this.#root = options.root;
  }

  /**
   * The directory of the node `name`; `undefined` if it does not exist. Raises `StoreError`, also if
   * other users could have changed it.
   */
  find(name: string): NodeDirectory | undefined {
    const directory = nodeDirectory({ root: this.#root, name });
    mustBeOwn(directory);
    return this.#read(directory);
  }

  /**
   * The directories of all nodes that have an identity file, and that no other user could have changed.
   * Raises `StoreError`.
   */
  list(): readonly NodeDirectory[] {
    return this.#paths(this.#root).filter((path) => faultOf(path) === undefined)
      .map((path) => this.#read(path))
      .filter((found) => found?.identity !== undefined) as NodeDirectory[];
  }

  /** Renames a directory to that of the node `name`, which must not exist. Raises `StoreError`. */
  rename(directory: NodeDirectory, name: string): void {
    const to = nodeDirectory({ root: this.#root, name });
    attempt(`state directory ${directory.path} cannot be renamed to ${to}`, () => {
      Deno.mkdirSync(dirname(to), { recursive: true, mode: 0o700 });
      Deno.renameSync(directory.path, to);
    });
  }

  /** Moves the files that one node has saved for rollbacks to another node. Raises `StoreError`. */
  moveKeptFiles(names: { readonly from: string; readonly to: string }): void {
    const locate = (name: string) =>
      join(nodeDirectory({ root: this.#root, name }), WRITES_DIRECTORY);
    const from = locate(names.from);
    const to = locate(names.to);
    attempt(`the files in ${from} cannot be moved to ${to}`, () => {
      if (!exists(from)) return;
      Deno.mkdirSync(to, { recursive: true, mode: 0o700 });
      for (const { name, isDirectory } of [...Deno.readDirSync(from)]) {
        if (isDirectory) Deno.renameSync(join(from, name), join(to, name));
      }
    });
  }

  /** Replaces the identity file of the node `name`, whole or not at all. Raises `StoreError`. */
  writeIdentity(name: string, text: string): void {
    const path = join(nodeDirectory({ root: this.#root, name }), IDENTITY);
    attempt(`${path} cannot be written`, () => writeWholeFile(path, text));
  }

  #paths(directory: string): string[] {
    const entries: string[] = [];
    attempt(`state directory ${directory} cannot be read`, () => {
      if (!exists(directory)) return;
      for (const { name, isDirectory } of Deno.readDirSync(directory)) {
        if (isDirectory) entries.push(join(directory, name));
      }
    });
    // A long node name continues in a nested directory.
    return entries.sort().flatMap((path) => path.endsWith("%") ? this.#paths(path) : [path]);
  }

  #read(path: string): NodeDirectory | undefined {
    const found: { -readonly [key in keyof NodeDirectory]: NodeDirectory[key] } = { path };
    let isThere = false;
    attempt(`state directory ${path} cannot be read`, () => {
      if (!exists(path)) return;
      isThere = true;
      const { ino } = Deno.statSync(path);
      if (ino !== null) found.inode = ino;
      const file = join(path, IDENTITY);
      if (!exists(file)) return;
      if (Deno.statSync(file).size > IDENTITY_MAX_BYTES) throw new Error(`${IDENTITY} is too long`);
      found.identity = Deno.readTextFileSync(file);
    });
    return isThere ? found : undefined;
  }
}

/** Why other users can change the state of a node, or could have. Raises `StoreError`. */
function faultOf(directory: string): string | undefined {
  let fault: string | undefined;
  attempt(`state directory ${directory} cannot be read`, () => {
    fault = pathFault(dirname(directory)) ?? directoryFault(directory, { secret: DATABASE_FILES });
  });
  return fault;
}

function mustBeOwn(directory: string): void {
  const fault = faultOf(directory);
  if (fault !== undefined) {
    throw new StoreError(`state directory ${directory}: ${fault}, or choose another -state-dir`);
  }
}

function attempt(what: string, operation: () => void): void {
  try {
    operation();
  } catch (cause) {
    const text = errorText(cause);
    throw new StoreError(
      `${what}: ${text}; make it writable for this user, or choose another -state-dir`,
      { cause },
    );
  }
}

/**
 * Encodes a node name as the names of nested directories, nearly always one. Letters, digits, `-`,
 * `_` and dots (except the first character) are kept, all other bytes are percent-encoded. A name
 * that ends with `%` continues in the next directory. The encoding is unique and can be reversed.
 */
export function directoryNames(name: string): string[] {
  const encoded = Array.from(new TextEncoder().encode(name), (byte, index) => {
    const character = String.fromCharCode(byte);
    const safe = /[\w-]/.test(character) || (character === "." && index > 0);
    return safe ? character : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }).join("");
  const segments = encoded.match(new RegExp(`.{1,${SEGMENT_LENGTH}}`, "g")) ?? [];
  return segments.map((segment, index) => index < segments.length - 1 ? `${segment}%` : segment);
}
