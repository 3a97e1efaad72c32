/**
 * Folders and a store of pieces in memory.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError } from "../../../lib/base/errors.ts";
import type {
  FolderReader,
  OpenEntry,
  PieceFiles,
  WriterSystem,
} from "../../../lib/runtime/folders.ts";

/** The files of a store. */
export class MemoryPieceFiles implements PieceFiles {
  readonly directory = "/state/content-pieces";
  readonly pieces = new Map<string, Uint8Array>();

  /** `mirror` gets the pieces too, for a helper that reads them by their paths. */
  constructor(readonly mirror?: MemoryFolders) {}

  list = () =>
    Promise.resolve(new Map(this.pieces.entries().map(([name, { length }]) => [name, length])));
  read = (name: string) => Promise.resolve(this.pieces.get(name));

  write(name: string, bytes: Uint8Array): Promise<void> {
    this.pieces.set(name, bytes.slice());
    return Promise.resolve(this.mirror?.put(`${this.directory}/${name}`, this.pieces.get(name)!));
  }

  remove(name: string): Promise<void> {
    this.mirror?.entries.delete(`${this.directory}/${name}`);
    return Promise.resolve(void this.pieces.delete(name));
  }
}

/** A file, a link or a directory. */
export interface MemoryEntry {
  type: "file" | "directory" | "symlink";
  mode: number;
  bytes?: Uint8Array;
  linkTarget?: string;
  userId?: number;
  groupId?: number;
  modifiedMs?: number;
  extended?: Map<string, Uint8Array>;
  isLocked?: boolean;
  device?: number;
  changedMs?: number;
}

/** A file system by absolute paths. It resolves no link. */
export class MemoryFolders implements FolderReader {
  readonly entries = new Map<string, MemoryEntry>([["", { type: "directory", mode: 0o755 }]]);
  /** Called before each change; it may raise. */
  beforeChange = (_change: string) => {};
  #changes = 0;

  /** Adds a file, or any entry, with its directories. */
  put(path: string, entry: string | Uint8Array | MemoryEntry): void {
    const parent = path.replace(/\/[^/]*$/, "");
    if (!this.entries.has(parent)) this.put(parent, { type: "directory", mode: 0o755 });
    const bytes = typeof entry === "string" ? new TextEncoder().encode(entry) : entry;
    const whole = bytes instanceof Uint8Array ? { type: "file", mode: 0o644, bytes } : bytes;
    this.entries.set(path, { ...whole, changedMs: ++this.#changes });
  }

  /** What is below a path, for comparisons. */
  describe(top: string): string[] {
    return [...this.entries].filter(([path]) => path.startsWith(`${top}/`))
      .map(([path, { type, mode, bytes, linkTarget }]) =>
        `${path.slice(top.length)} ${type} ${linkTarget ?? mode} ${bytes?.toBase64() ?? ""}`
      ).sort();
  }

  status(path: string) {
    const entry = this.entries.get(path);
    return entry &&
      {
        userId: 0,
        groupId: 0,
        device: 0,
        changedMs: 0,
        identity: path,
        links: 1,
        sizeBytes: entry.bytes?.length ?? 0,
        ...entry,
      };
  }

  names(path: string): string[] {
    return [...this.entries.keys()].filter((each) => each.startsWith(`${path}/`))
      .map((each) => each.slice(path.length + 1)).filter((name) => !name.includes("/"));
  }

  realPath = (path: string) => this.entries.has(path) ? path : undefined;

  open(path: string) {
    const readAt = (offset: number, buffer: Uint8Array) => {
      const bytes = this.entries.get(path)!.bytes!.subarray(offset, offset + buffer.length);
      buffer.set(bytes);
      return buffer.subarray(0, bytes.length);
    };
    return { readAt, [Symbol.dispose]() {} };
  }

  /** What a writer gets. It runs no program unless `more` says how. */
  system(more: Partial<WriterSystem> = {}): WriterSystem {
    return {
      root: this.#open("")!,
      userId: 0,
      token: `token${++this.#changes}`,
      print() {},
      ask: () => Promise.resolve({ status: 1, output: "" }),
      run: () => Promise.resolve({ status: 0, isStopped: false }),
      ...more,
    };
  }

  #open(path: string): (OpenEntry & { path: string }) | undefined {
    const entry = this.entries.get(path);
    if (entry === undefined) return undefined;
    const change = (what: string, fields: Partial<MemoryEntry> = {}) => {
      this.beforeChange(what);
      Object.assign(entry, fields);
    };
    const create = (name: string, made: MemoryEntry) => {
      this.beforeChange(`create ${path}/${name}`);
      if (this.entries.has(`${path}/${name}`)) throw new HostError("it exists");
      this.put(`${path}/${name}`, made);
      return this.#open(`${path}/${name}`)!;
    };
    const addName = (name: string, to: string) => {
      if (this.entries.get(to)?.type === "directory") throw new HostError("a directory");
      this.entries.set(to, this.entries.get(`${path}/${name}`)!);
      return true;
    };
    return {
      path,
      get status() {
        return { userId: 0, groupId: 0, links: 1, sizeBytes: entry.bytes?.length ?? 0, ...entry };
      },
      open: (name) => this.#open(name === "." ? path : `${path}/${name}`),
      names: () => this.names(path),
      createDirectory: (name, mode) => {
        if (!this.entries.has(`${path}/${name}`)) create(name, { type: "directory", mode });
      },
      createFile: (name) => create(name, { type: "file", mode: 0o600, bytes: new Uint8Array() }),
      createLink: (name, linkTarget) =>
        void create(name, { type: "symlink", mode: 0o777, linkTarget }),
      addName: (name, to, toName) => (change("link"), addName(name, `${to.path}/${toName}`)),
      rename: (name, to, toName) => {
        change(`place ${to.path}/${toName}`);
        addName(name, `${to.path}/${toName}`);
        this.entries.delete(`${path}/${name}`);
      },
      remove: (name) => {
        change(`remove ${path}/${name}`);
        if (this.names(`${path}/${name}`).length > 0) throw new HostError("directory not empty");
        this.entries.delete(`${path}/${name}`);
      },
      readAt: (offset, buffer) => {
        const bytes = entry.bytes!.subarray(offset, offset + buffer.length);
        buffer.set(bytes);
        return buffer.subarray(0, bytes.length);
      },
      write: (bytes) => change(`write ${path}`, { bytes: concat([entry.bytes!, bytes]) }),
      setTime: (modifiedMs) => change("time", { modifiedMs }),
      setOwner: ({ userId = entry.userId ?? 0, groupId = entry.groupId ?? 0 }) =>
        change("owner", { userId, groupId }),
      setMode: (mode) => change("mode", { mode }),
      readExtended: () => new Map(entry.extended),
      setExtended(name, value) {
        entry.extended ??= new Map();
        if (value) entry.extended.set(name, value);
        else entry.extended.delete(name);
      },
      lock: () => !entry.isLocked,
      sync() {},
      [Symbol.dispose]() {},
    };
  }
}
