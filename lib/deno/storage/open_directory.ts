/**
 * Changes directories through their descriptors, with `openat(2)` and its relatives, which Deno lacks.
 * The calls block.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { OpenDirectory, Ownership, WritableFile } from "../../runtime/folders.ts";
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  openat: { parameters: ["i32", "buffer", "i32", "u32"], result: "i32" },
  mkdirat: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  symlinkat: { parameters: ["buffer", "i32", "buffer"], result: "i32" },
  renameat: { parameters: ["i32", "buffer", "i32", "buffer"], result: "i32" },
  unlinkat: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  fchownat: { parameters: ["i32", "buffer", "i32", "i32", "i32"], result: "i32" },
  fchown: { parameters: ["i32", "i32", "i32"], result: "i32" },
  fchmod: { parameters: ["i32", "u32"], result: "i32" },
  write: { parameters: ["i32", "buffer", "usize"], result: "isize" },
  fsync: { parameters: ["i32"], result: "i32" },
  syncfs: { parameters: ["i32"], result: "i32" },
  close: { parameters: ["i32"], result: "i32" },
  __errno_location: { parameters: [], result: "pointer" },
  memcpy: { parameters: ["buffer", "pointer", "usize"], result: "void" },
} as const;

const IS_ARM = Deno.build.arch === "aarch64";
const O_DIRECTORY = IS_ARM ? 0o40000 : 0o200000;
const O_NOFOLLOW = IS_ARM ? 0o100000 : 0o400000;
const [O_WRONLY, O_CREAT, O_EXCL, O_CLOEXEC] = [0o1, 0o100, 0o200, 0o2000000];
const [AT_FDCWD, AT_SYMLINK_NOFOLLOW, AT_REMOVEDIR] = [-100, 0x100, 0x200];
const [ENOENT, EINTR] = [2, 4];

const REASONS: Readonly<Record<number, string>> = {
  1: "operation not permitted",
  2: "no such file or directory",
  5: "input/output error",
  13: "permission denied",
  16: "it is a mount point",
  17: "it has appeared meanwhile",
  20: "a directory on its path was replaced",
  21: "it is a directory",
  24: "too many open files",
  27: "file too large",
  28: "no space left on device",
  30: "read-only file system",
  36: "file name too long",
  39: "directory not empty",
  40: "a directory on its path was replaced by a link",
  122: "disk quota exceeded",
};

type Calls = NonNullable<ReturnType<typeof openCLibrary<typeof SYMBOLS>>>;

/** Opens the directory `/`. Raises `HostError`. */
export function openRootDirectory(): OpenDirectory {
  const calls = openCLibrary(SYMBOLS);
  if (calls === undefined) {
    throw new HostError(
      "cannot write a folder: the C library cannot be opened",
    );
  }
  return new Descriptor(new SystemCalls(calls), AT_FDCWD).enter("/");
}

/** The C library, with its errors as exceptions. */
class SystemCalls {
  readonly #errno = new Int32Array(1);
  readonly #errnoAt: Deno.PointerValue;
  readonly c: Calls;

  constructor(calls: Calls) {
    this.c = calls;
    this.#errnoAt = calls.__errno_location();
  }

  /** Makes a call, again if a signal interrupts it. Raises `HostError`, unless the error is `ignored`. */
  check(call: () => number | bigint, ignored?: number): number {
    for (;;) {
      const result = Number(call());
      if (result >= 0) return result;
      // `Deno.UnsafePointerView` would need the permission for all libraries.
      this.c.memcpy(this.#errno, this.#errnoAt, 4n);
      const errno = this.#errno[0]!;
      if (errno === ignored) return 0;
      if (errno !== EINTR) throw new HostError(REASONS[errno] ?? `error ${errno} of the system`);
    }
  }
}

/** An open directory or file. */
class Descriptor implements OpenDirectory, WritableFile {
  readonly #system: SystemCalls;
  readonly #fd: number;

  constructor(system: SystemCalls, fd: number) {
    this.#system = system;
    this.#fd = fd;
  }

  enter(name: string): Descriptor {
    return this.#open(name, O_DIRECTORY);
  }

  createFile(name: string): WritableFile {
    return this.#open(name, O_WRONLY | O_CREAT | O_EXCL);
  }

  createDirectory(name: string): void {
    this.#call((c, fd) => c.mkdirat(fd, cString(name), 0o700));
  }

  createLink(name: string, target: string, { userId = -1, groupId = -1 }: Ownership): void {
    this.#call((c, fd) => c.symlinkat(cString(target), fd, cString(name)));
    if (userId === -1 && groupId === -1) return;
    this.#call((c, fd) =>
      c.fchownat(fd, cString(name), userId | 0, groupId | 0, AT_SYMLINK_NOFOLLOW)
    );
  }

  rename(from: string, to: string): void {
    this.#call((c, fd) => c.renameat(fd, cString(from), fd, cString(to)));
  }

  remove(name: string, isDirectory: boolean): void {
    this.#call((c, fd) => c.unlinkat(fd, cString(name), isDirectory ? AT_REMOVEDIR : 0), ENOENT);
  }

  write(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const rest = bytes.subarray(at) as Uint8Array<ArrayBuffer>;
      at += this.#call((c, fd) => c.write(fd, rest, BigInt(rest.length)));
    }
  }

  setAttributes({ userId = -1, groupId = -1 }: Ownership, mode: number | undefined): void {
    if (userId !== -1 || groupId !== -1) {
      this.#call((c, fd) => c.fchown(fd, userId | 0, groupId | 0));
    }
    if (mode !== undefined) this.#call((c, fd) => c.fchmod(fd, mode));
  }

  sync(isWhole = false): void {
    this.#call((c, fd) => isWhole ? c.syncfs(fd) : c.fsync(fd));
  }

  [Symbol.dispose](): void {
    this.#system.c.close(this.#fd);
  }

  #open(name: string, flags: number): Descriptor {
    const all = flags | O_NOFOLLOW | O_CLOEXEC;
    return new Descriptor(
      this.#system,
      this.#call((c, fd) => c.openat(fd, cString(name), all, 0o600)),
    );
  }

  #call(call: (c: Calls, fd: number) => number | bigint, ignored?: number): number {
    return this.#system.check(() => call(this.#system.c, this.#fd), ignored);
  }
}

function cString(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(`${text}\0`);
}
