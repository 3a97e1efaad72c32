/**
 * Changes files through descriptors, with `openat(2)` and its relatives, which Deno lacks. The calls block.
 * @module
 */
import { HostError } from "../../errors.ts";
import { PATH_MAX_BYTES } from "../../limits.ts";
import { decodeUtf8 } from "../../utf8.ts";
import type {
  DirectorySurvey,
  OpenEntry,
  OpenStatus,
  Ownership,
  SurveyDirectory,
} from "../../platform/folders.ts";
import { typeOfMode } from "../host/file_status.ts";
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  openat: { parameters: ["i32", "buffer", "i32", "u32"], result: "i32" },
  mkdirat: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  symlinkat: { parameters: ["buffer", "i32", "buffer"], result: "i32" },
  readlinkat: { parameters: ["i32", "buffer", "buffer", "u64"], result: "i32" },
  linkat: { parameters: ["i32", "buffer", "i32", "buffer", "i32"], result: "i32" },
  renameat: { parameters: ["i32", "buffer", "i32", "buffer"], result: "i32" },
  unlinkat: { parameters: ["i32", "buffer", "i32"], result: "i32" },
  fchownat: { parameters: ["i32", "buffer", "i32", "i32", "i32"], result: "i32" },
  fchmod: { parameters: ["i32", "u32"], result: "i32" },
  chmod: { parameters: ["buffer", "u32"], result: "i32" },
  futimens: { parameters: ["i32", "buffer"], result: "i32" },
  listxattr: { parameters: ["buffer", "buffer", "u64"], result: "i32" },
  getxattr: { parameters: ["buffer", "buffer", "buffer", "u64"], result: "i32" },
  setxattr: { parameters: ["buffer", "buffer", "buffer", "u64", "i32"], result: "i32" },
  removexattr: { parameters: ["buffer", "buffer"], result: "i32" },
  pread: { parameters: ["i32", "buffer", "u64", "i64"], result: "i32" },
  write: { parameters: ["i32", "buffer", "u64"], result: "i32" },
  flock: { parameters: ["i32", "i32"], result: "i32" },
  fsync: { parameters: ["i32"], result: "i32" },
  syncfs: { parameters: ["i32"], result: "i32" },
  close: { parameters: ["i32"], result: "i32" },
  umask: { parameters: ["u32"], result: "u32" },
  // Older C libraries have no function for `fstat` and `getdents64`.
  syscall: { parameters: ["i64", "i64", "buffer", "u64"], result: "i32" },
  statAt: { name: "syscall", parameters: ["i32", "i32", "buffer", "buffer", "i32"], result: "i32" },
  statx: {
    name: "syscall",
    parameters: ["i64", "i32", "buffer", "i32", "u32", "buffer"],
    result: "i32",
  },
  __errno_location: { parameters: [], result: "pointer" },
  memcpy: { parameters: ["buffer", "pointer", "usize"], result: "void" },
} as const;

const IS_ARM = Deno.build.arch === "aarch64";
const O_DIRECTORY = IS_ARM ? 0o40000 : 0o200000;
const O_NOFOLLOW = IS_ARM ? 0o100000 : 0o400000;
const O_RDWR = 0o2;
const O_CREAT = 0o100;
const O_EXCL = 0o200;
const O_CLOEXEC = 0o2000000;
const O_PATH = 0o10000000;
const AT_FDCWD = -100;
const AT_REMOVEDIR = 0x200;
const AT_EMPTY_PATH = 0x1000;
const [SYS_FSTAT, SYS_GETDENTS] = IS_ARM ? [80n, 61n] : [5n, 217n];
const SYS_FSTATAT = IS_ARM ? 79 : 262;
const SYS_STATX = IS_ARM ? 291n : 332n;
/** The offset of `stx_attributes` in `struct statx`. */
const STATX_ATTRIBUTES = 8;
/** The attributes of chattr(1) with which even root cannot replace a file. */
const PROTECTIONS = [
  { bit: 0x10, name: "immutable", letter: "i" },
  { bit: 0x20, name: "append-only", letter: "a" },
];
const AT_SYMLINK_NOFOLLOW = 0x100;
const STAT_BYTES = 144;
/** Offsets in `struct stat`. */
const STAT = {
  ...IS_ARM ? { mode: 16, links: 20, uid: 24, gid: 28 } : { links: 16, mode: 24, uid: 28, gid: 32 },
  device: 0,
  inode: 8,
  size: 48,
  blockSize: 56,
  modified: 88,
  changed: 104,
};
/** Offsets in `struct linux_dirent64`. */
const DIRENT = { length: 16, name: 19 };
const LOCK_EXCLUSIVE_NOW = 0o2 | 0o4;
/** The maximum size of an extended attribute, and of the list of their names. */
const XATTR_MAX_BYTES = 64 * 1024;
const EPERM = 1;
const ENOENT = 2;
const EINTR = 4;
const EAGAIN = 11;
const EACCES = 13;
const EEXIST = 17;
const EXDEV = 18;
const ENOTDIR = 20;
const EINVAL = 22;
const EMLINK = 31;
const ENODATA = 61;
const ENOTSUP = 95;
const EMPTY = Uint8Array.of(0);
const ENCODER = new TextEncoder();
const TEXT_BLOCK_BYTES = 16 * 1024;

const REASONS: Readonly<Record<number, string>> = {
  1: "operation not permitted",
  2: "no such file or directory",
  5: "input/output error",
  13: "permission denied",
  16: "it is a mount point",
  17: "another program has just created it",
  20: "a directory on its path was replaced",
  21: "it is a directory",
  22: "invalid argument",
  24: "too many open files",
  27: "file too large",
  28: "no space left on device",
  30: "read-only file system",
  36: "file name too long",
  39: "directory not empty",
  40: "a directory on its path was replaced by a link",
  95: "operation not supported",
  122: "disk quota exceeded",
};

const isDotOrEnd = (byte: number) => byte === 0x2e || byte === 0;
const isNotAscii = (byte: number) => byte >= 0x80;

type Calls = NonNullable<ReturnType<typeof openCLibrary<typeof SYMBOLS>>>;
type Bytes = Uint8Array<ArrayBuffer>;

/** The files of the host. */
export interface OpenFileSystem {
  /** Opens the directory `/`. Raises `HostError`. */
  readonly openRoot: () => OpenEntry;
  readonly survey: SurveyDirectory;
  /** Closes all entries that are still open. */
  readonly closeAll: () => void;
}

/** Opens the C library. Raises `HostError`. */
export function openFileSystem(): OpenFileSystem {
  const calls = openCLibrary(SYMBOLS);
  if (calls === undefined) {
    throw new HostError("cannot write files: the C library cannot be opened");
  }
  const system = new SystemCalls(calls);
  const anywhere = new Descriptor(system, AT_FDCWD);
  system.opened.delete(anywhere);
  return {
    openRoot: () => anywhere.open("/")!,
    survey: (path) => system.survey(path),
    closeAll: () => system.opened.forEach((entry) => entry[Symbol.dispose]()),
  };
}

/** The C library, with its errors as exceptions. */
class SystemCalls {
  readonly #errno = new Int32Array(1);
  readonly #errnoAt: Deno.PointerValue;
  /** The unused end of the current block of `encode`, which is all zeros. */
  #free = new Uint8Array();
  #surveyed = new Uint8Array(XATTR_MAX_BYTES);
  readonly c: Calls;
  readonly opened = new Set<Descriptor>();
  /** For the result of one call. */
  readonly buffer = new Uint8Array(XATTR_MAX_BYTES);
  readonly view = new DataView(this.buffer.buffer);

  constructor(calls: Calls) {
    this.c = calls;
    this.#errnoAt = calls.__errno_location();
  }

  /** A C string. These share blocks, since a buffer for each takes longer than most system calls. */
  encode(text: string): Bytes {
    // No UTF-16 unit takes more bytes.
    const maxBytes = 3 * text.length + 1;
    const bytes = maxBytes > this.#free.length
      ? new Uint8Array(Math.max(maxBytes, TEXT_BLOCK_BYTES))
      : this.#free;
    this.#free = bytes.subarray(ENCODER.encodeInto(text, bytes).written + 1);
    return bytes;
  }

  /** Collects the raw status and the name of each entry, and creates no string or object for it. */
  survey(path: string): DirectorySurvey | undefined {
    const { c, buffer, view } = this;
    const fd = c.openat(AT_FDCWD, this.encode(path), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
    if (fd < 0) return undefined;
    const status = new Uint8Array(STAT_BYTES);
    const words = new Uint32Array(status.buffer);
    let filled = 0;
    let changed = 0;
    let length = 0;
    let count = 0;
    try {
      while (true) {
        length = c.syscall(SYS_GETDENTS, BigInt(fd), buffer, BigInt(buffer.length));
        if (length <= 0) break;
        for (let at = 0; at < length; at += view.getUint16(at + DIRENT.length, true)) {
          const name = buffer.subarray(at + DIRENT.name, buffer.indexOf(0, at + DIRENT.name) + 1);
          if (name.length <= 3 && name.every(isDotOrEnd)) continue;
          if (name.some(isNotAscii) && decodeUtf8(name) === undefined) return undefined;
          if (c.statAt(SYS_FSTATAT, fd, name, status, AT_SYMLINK_NOFOLLOW) < 0) return undefined;
          // The allocated blocks and the access time may change while the file stays the same.
          if (typeOfMode(words[STAT.mode / 4]!) === "directory") status.fill(0);
          else status.fill(0, STAT.blockSize, STAT.modified);
          changed = Math.max(changed, words[STAT.changed / 4]!);
          const end = filled + STAT_BYTES + name.length;
          if (end > this.#surveyed.length) {
            this.#surveyed = new Uint8Array(this.#surveyed.buffer.transfer(2 * end));
          }
          this.#surveyed.set(status, filled);
          this.#surveyed.set(name, filled + STAT_BYTES);
          filled = end;
          count++;
        }
      }
    } finally {
      c.close(fd);
    }
    if (length < 0) return undefined;
    return { bytes: this.#surveyed.subarray(0, filled), count, changedMs: 1_000 * changed };
  }

  /** Makes a call, again if a signal interrupts it. Returns an `expected` error negated, and raises others. */
  check(call: () => number, expected: readonly number[] = []): number {
    for (;;) {
      const result = call();
      if (result >= 0) return result;
      // `Deno.UnsafePointerView` would need the permission for all libraries.
      this.c.memcpy(this.#errno, this.#errnoAt, 4n);
      const errno = this.#errno[0]!;
      if (expected.includes(errno)) return -errno;
      if (errno !== EINTR) throw new HostError(REASONS[errno] ?? `error ${errno} of the system`);
    }
  }
}

/** A file descriptor. An existing entry is opened with `O_PATH`, so opening it has no effect on a device. */
class Descriptor implements OpenEntry {
  readonly #system: SystemCalls;
  readonly #fd: number;
  /** The descriptor for its data, once that is needed. */
  #dataFd: number | undefined;

  constructor(system: SystemCalls, fd: number, dataFd?: number) {
    this.#system = system;
    this.#fd = fd;
    this.#dataFd = dataFd;
    system.opened.add(this);
  }

  get status(): OpenStatus {
    const { buffer, view } = this.#system;
    this.#call((c, fd) => c.syscall(SYS_FSTAT, BigInt(fd), buffer, 0n));
    const long = (at: number) => Number(view.getBigInt64(at, true));
    const time = (at: number) => long(at) * 1e3 + long(at + 8) / 1e6;
    const mode = view.getUint32(STAT.mode, true);
    const status = {
      type: typeOfMode(mode),
      mode: mode & 0o7777,
      userId: view.getUint32(STAT.uid, true),
      groupId: view.getUint32(STAT.gid, true),
      links: view.getUint32(STAT.links, true),
      identity: `${view.getBigUint64(STAT.device, true)}:${view.getBigUint64(STAT.inode, true)}`,
      sizeBytes: long(STAT.size),
      modifiedMs: time(STAT.modified),
      changedMs: time(STAT.changed),
    };
    if (status.type !== "symlink") return status;
    const length = this.#call((c, fd) => c.readlinkat(fd, EMPTY, buffer, BigInt(PATH_MAX_BYTES)));
    return { ...status, linkTarget: new TextDecoder().decode(buffer.subarray(0, length)) };
  }

  open(name: string): Descriptor | undefined {
    const text = this.#text(name);
    const flags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
    // Only the request for a directory triggers an automount.
    let fd = this.#call((c, fd) => c.openat(fd, text, flags | O_DIRECTORY, 0), [ENOENT, ENOTDIR]);
    if (fd === -ENOTDIR) fd = this.#call((c, fd) => c.openat(fd, text, flags, 0), [ENOENT]);
    return fd < 0 ? undefined : new Descriptor(this.#system, fd);
  }

  names(): string[] {
    const { buffer, view, c } = this.#system;
    const names = [] as string[];
    const fd = this.#reopen();
    try {
      const read = () => c.syscall(SYS_GETDENTS, BigInt(fd), buffer, BigInt(buffer.length));
      while (true) {
        const length = this.#system.check(read);
        if (length <= 0) break;
        for (let at = 0; at < length; at += view.getUint16(at + DIRENT.length, true)) {
          const name = buffer.subarray(at + DIRENT.name, buffer.indexOf(0, at + DIRENT.name));
          names.push(new TextDecoder().decode(name));
        }
      }
    } finally {
      c.close(fd);
    }
    return names.filter((name) => name !== "." && name !== "..");
  }

  createDirectory(name: string, mode: number): void {
    const umask = this.#system.c.umask(0);
    try {
      this.#change((c, fd) => c.mkdirat(fd, this.#text(name), mode), [[this, ""]], [EEXIST]);
    } finally {
      this.#system.c.umask(umask);
    }
  }

  createFile(name: string): Descriptor {
    const flags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
    const fd = this.#change((c, fd) => c.openat(fd, this.#text(name), flags, 0o600), [[this, ""]]);
    return new Descriptor(this.#system, fd, fd);
  }

  createLink(name: string, target: string): void {
    this.#call((c, fd) => c.symlinkat(this.#text(target), fd, this.#text(name)));
  }

  rename(name: string, to: Descriptor, toName: string): void {
    const rename = (c: Calls, fd: number) =>
      c.renameat(fd, this.#text(name), to.#fd, this.#text(toName));
    this.#change(rename, [[to, toName], [to, ""], [this, name]]);
  }

  addName(name: string, to: Descriptor, toName: string): boolean {
    const link = (c: Calls, fd: number) =>
      c.linkat(fd, this.#text(name), to.#fd, this.#text(toName), 0);
    return this.#call(link, [EXDEV, EPERM, EMLINK, ENOTSUP]) === 0;
  }

  remove(name: string, isDirectory: boolean): void {
    const unlink = (c: Calls, fd: number) =>
      c.unlinkat(fd, this.#text(name), isDirectory ? AT_REMOVEDIR : 0);
    this.#change(unlink, [[this, name], [this, ""]], [ENOENT]);
  }

  readAt(offset: number, buffer: Uint8Array): Uint8Array {
    this.#dataFd ??= this.#reopen();
    const fd = this.#dataFd;
    let filled = 0;
    for (let count = 1; count > 0 && filled < buffer.length; filled += count) {
      const rest = buffer.subarray(filled) as Bytes;
      count = this.#call((c) => c.pread(fd, rest, BigInt(rest.length), BigInt(offset + filled)));
    }
    return buffer.subarray(0, filled);
  }

  write(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const rest = (at === 0 ? bytes : bytes.subarray(at)) as Bytes;
      at += this.#call((c, fd) => c.write(fd, rest, BigInt(rest.length)));
    }
  }

  setTime(ms: number): void {
    const { buffer, view } = this.#system;
    for (const at of [0, 16]) {
      view.setBigInt64(at, BigInt(Math.floor(ms / 1e3)), true);
      view.setBigInt64(at + 8, BigInt(Math.floor(ms % 1e3) * 1e6), true);
    }
    this.#call((c, fd) => c.futimens(fd, buffer));
  }

  setOwner({ userId = -1, groupId = -1 }: Ownership): void {
    if (userId === -1 && groupId === -1) return;
    const change = (c: Calls, fd: number) =>
      c.fchownat(fd, EMPTY, userId | 0, groupId | 0, AT_EMPTY_PATH);
    if (this.#call(change, [EPERM]) < 0) {
      throw new HostError(
        this.#describeProtection("") ?? "not permitted to set its owner or group",
      );
    }
  }

  setMode(mode: number): void {
    const chmod = (c: Calls, fd: number) =>
      fd === this.#dataFd ? c.fchmod(fd, mode) : c.chmod(this.#path(), mode);
    this.#change(chmod, [[this, ""]]);
  }

  readExtended(): Map<string, Uint8Array> {
    const [{ buffer }, path, size] = [this.#system, this.#path(), BigInt(XATTR_MAX_BYTES)];
    const length = this.#call((c) => c.listxattr(path, buffer, size), [ENOTSUP]);
    const names = length > 0 ? new TextDecoder().decode(buffer.subarray(0, length - 1)) : undefined;
    return new Map((names?.split("\0") ?? []).flatMap((name) => {
      const read = (c: Calls) => c.getxattr(path, this.#text(name), buffer, size);
      const length = this.#call(read, [ENODATA, EACCES]);
      return length < 0 ? [] : [[name, buffer.slice(0, length)] as const];
    }));
  }

  setExtended(name: string, value: Uint8Array | undefined): void {
    const path = this.#path();
    const text = this.#text(name);
    if (value === undefined) this.#call((c) => c.removexattr(path, text), [ENODATA]);
    else this.#call((c) => c.setxattr(path, text, value as Bytes, BigInt(value.length), 0));
  }

  readMountId(): string | undefined {
    const path = this.#text(`/proc/self/fdinfo/${this.#fd}`);
    const fd = this.#call((c) => c.openat(AT_FDCWD, path, O_CLOEXEC, 0));
    using info = new Descriptor(this.#system, fd, fd);
    const bytes = info.readAt(0, this.#system.buffer);
    return /^mnt_id:\s*(\d+)$/m.exec(new TextDecoder().decode(bytes))?.[1];
  }

  lock(): boolean {
    this.#dataFd ??= this.#reopen();
    const fd = this.#dataFd;
    return this.#call((c) => c.flock(fd, LOCK_EXCLUSIVE_NOW), [EAGAIN]) === 0;
  }

  sync(isWhole = false): void {
    // Skip the sync if the user may change the directory but not read it. Some file systems cannot sync a
    // directory either.
    const fd = this.#dataFd ?? this.#reopen([EACCES]);
    if (fd < 0) return;
    this.#dataFd = fd;
    this.#call((c) => isWhole ? c.syncfs(fd) : c.fsync(fd), [EINVAL]);
  }

  [Symbol.dispose](): void {
    const { c, opened } = this.#system;
    if (!opened.delete(this)) return;
    c.close(this.#fd);
    if (this.#dataFd !== undefined && this.#dataFd !== this.#fd) c.close(this.#dataFd);
  }

  /** A path that refers to exactly this entry, for calls that do not accept an `O_PATH` descriptor. */
  #path(): Bytes {
    return this.#text(`/proc/self/fd/${this.#fd}`);
  }

  #reopen(expected?: readonly number[]): number {
    return this.#call((c) => c.openat(AT_FDCWD, this.#path(), O_CLOEXEC, 0), expected);
  }

  #text(text: string): Bytes {
    return this.#system.encode(text);
  }

  /**
   * Like `#call`. If the call is not permitted, the error names the protection of one of the `suspects`: a name in
   * a directory, or with an empty name the entry itself.
   */
  #change(
    call: (c: Calls, fd: number) => number,
    suspects: readonly (readonly [Descriptor, string])[],
    expected: readonly number[] = [],
  ): number {
    const result = this.#call(call, [EPERM, ...expected]);
    if (result !== -EPERM) return result;
    const reasons = suspects.map(([entry, name]) => entry.#describeProtection(name));
    throw new HostError(reasons.find((reason) => reason !== undefined) ?? REASONS[EPERM]!);
  }

  /** Undefined if the entry has no such attribute, or if the kernel cannot tell. */
  #describeProtection(name: string): string | undefined {
    const { c, buffer, view } = this.#system;
    const flags = AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW;
    if (c.statx(SYS_STATX, this.#fd, this.#text(name), flags, 0, buffer) < 0) return undefined;
    const found = PROTECTIONS.find(({ bit }) => view.getUint32(STATX_ATTRIBUTES, true) & bit);
    const subject = name === "" && this.status.type === "directory" ? "the directory" : "it";
    return found &&
      `${subject} is ${found.name}; remove that attribute with chattr -${found.letter}`;
  }

  #call(call: (c: Calls, fd: number) => number, expected?: readonly number[]): number {
    return this.#system.check(() => call(this.#system.c, this.#fd), expected);
  }
}
