/**
 * Folders and a store of pieces in memory.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError } from "../../../lib/base/errors.ts";
import type { FolderReader, OpenDirectory, PieceFiles } from "../../../lib/runtime/folders.ts";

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
  device?: number;
  changedMs?: number;
}

/** A file system by absolute paths. It resolves no link. */
export class MemoryFolders implements FolderReader {
  readonly entries = new Map<string, MemoryEntry>([["", { type: "directory", mode: 0o755 }]]);
  /** Called before each change; it may raise. */
  beforeChange = () => {};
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

  /** Opens a directory; "" is the root. */
  directory(path = ""): OpenDirectory {
    if (this.entries.get(path)?.type !== "directory") throw new HostError("not a directory");
    const create = (name: string, entry: MemoryEntry) => {
      this.beforeChange();
      if (this.entries.has(`${path}/${name}`)) throw new HostError("it exists");
      this.put(`${path}/${name}`, entry);
      return this.entries.get(`${path}/${name}`)!;
    };
    const handle = (entry: MemoryEntry) => ({
      setAttributes: ({ userId = entry.userId ?? 0 }, mode = entry.mode) => {
        this.beforeChange();
        Object.assign(entry, { userId, mode });
      },
      write: (bytes: Uint8Array) => {
        this.beforeChange();
        entry.bytes = concat([entry.bytes!, bytes]);
      },
      sync() {},
      [Symbol.dispose]() {},
    });
    return {
      ...handle(this.entries.get(path)!),
      enter: (name) => this.directory(`${path}/${name}`),
      createDirectory: (name) => void create(name, { type: "directory", mode: 0o700 }),
      createFile: (name) =>
        handle(create(name, { type: "file", mode: 0o600, bytes: new Uint8Array() })),
      createLink: (name, linkTarget, { userId = 0 }) =>
        void create(name, { type: "symlink", mode: 0o777, linkTarget, userId }),
      rename: (from, to) => {
        this.beforeChange();
        if (this.entries.get(`${path}/${to}`)?.type === "directory") {
          throw new HostError("a directory");
        }
        this.entries.set(`${path}/${to}`, this.entries.get(`${path}/${from}`)!);
        this.entries.delete(`${path}/${from}`);
      },
      remove: (name) => {
        this.beforeChange();
        if (this.names(`${path}/${name}`).length > 0) throw new HostError("directory not empty");
        this.entries.delete(`${path}/${name}`);
      },
    };
  }
}
