/**
 * Finds a log file and its rotated files, and reads parts of them.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { Decompressor, OpenFile } from "../../../base/platform/host.ts";
import type { ProbeContext } from "../../check_type.ts";
import { startBudget } from "./reading.ts";

/** Only the newest rotated files are followed. */
const ROTATED_MAX = 32;
/** Up to this distance, reading on costs less than opening the file again. */
const SKIP_MAX_BYTES = 256 * 1024;
/** The coarsest resolution of file timestamps. */
export const FILE_TIME_STEP_MS = 2_000;

const DECOMPRESSORS: Readonly<Record<string, Decompressor>> = {
  gz: "gzip",
  zst: "zstd",
  xz: "xz",
  bz2: "bzip2",
};
const COMPRESSED = /\.(gz|zst|xz|bz2)$/;
/** What rotation appends to a name: `.1`, `-20260131`, `.2026-01-31_04`, `.old`. */
const SUFFIX = /^(?:[._-]\d[\dT:._-]*|\.old)$/;
/** What rotation inserts before the extension. `app-2.log` is more likely the log of another instance. */
const INFIX = /^(?:\.\d+|[._-]\d{4}-?\d\d-?\d\d[\dT:._-]*)$/;

/** A log file or a rotated one, as it was listed. */
export interface LogFile {
  readonly path: string;
  readonly identity: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly isTouched?: boolean | undefined;
  readonly decompressor?: Decompressor | undefined;
}

/** Where the files of a log are. */
export interface LogPaths {
  readonly path: string;
  /** A further directory with rotated files. */
  readonly olddir?: string | undefined;
  /** The file to which `path` was a link at the last run. */
  readonly lastTarget?: string | undefined;
  /** For several logs that share directories. */
  readonly directories?: DirectoryCache | undefined;
}

/** The files of a log at one time. */
export interface LogListing {
  readonly current: LogFile | undefined;
  /** The oldest first. */
  readonly rotated: readonly LogFile[];
}

/** Lists a directory again only if its time has changed. */
export class DirectoryCache {
  readonly #lists = new Map<string, { modifiedMs: number; names: readonly string[] | undefined }>();

  /** As `Host.list`. */
  async list(path: string, context: ProbeContext): Promise<readonly string[] | undefined> {
    const { host } = context;
    const { modifiedMs = NaN } = await host.fileStatus(path, context) ?? {};
    const known = this.#lists.get(path);
    if (known?.modifiedMs === modifiedMs) return known.names;
    const isSettled = host.services.clock.wallMs() - modifiedMs > FILE_TIME_STEP_MS;
    const names = await host.list(path, context);
    if (isSettled) this.#lists.set(path, { modifiedMs, names });
    return names;
  }
}

/** A file was renamed, removed or truncated during the run, which must begin again. */
export class RotationError extends HostError {}

/**
 * Lists the files of a log. The current file's size is read before the rotated files are listed, so a copy
 * that is made after the listing has at least that size. Rejects with `HostError`, or `RotationError`.
 */
export async function listLogFiles(paths: LogPaths, context: ProbeContext): Promise<LogListing> {
  const first = await listOnce(paths, context);
  const second = await listOnce(paths, context);
  const names = ({ current, rotated }: LogListing) =>
    [current, ...rotated].map((file) => `${file?.identity} ${file?.path}`).sort().join("\n");
  if (names(first) === names(second)) return second;
  throw new RotationError(`${paths.path} is being rotated`);
}

async function listOnce(
  { path, olddir, lastTarget, directories }: LogPaths,
  context: ProbeContext,
): Promise<LogListing> {
  const { host } = context;
  const real = await host.realPath(path, context) ?? path;
  const current = await examine(real, context, { isRequired: true });
  const bases = new Set([path, real, lastTarget ?? path]);
  if (olddir !== undefined) bases.add(`${olddir}/${splitPath(real).name}`);
  // The token of a confined check may allow the file, but not its directory.
  const unlessRefused = (error: unknown) => {
    if (!context.isConfined || !(error instanceof HostError)) throw error;
    return undefined;
  };
  const found = new Set(lastTarget === undefined || lastTarget === real ? [] : [lastTarget]);
  for (const { directory, name } of Array.from(bases, splitPath)) {
    const names =
      await (directories ?? host).list(directory || "/", context).catch(unlessRefused) ?? [];
    const others = names.filter((each) => isRotatedName(each, name));
    for (const each of others) {
      // If both files exist, compression is still in progress, so use the uncompressed one.
      const plain = each.replace(COMPRESSED, "");
      if (plain !== each && names.includes(plain)) continue;
      found.add(`${directory}/${each}`);
    }
  }
  const files = await Promise.all(
    Array.from(found, (each) => examine(each, context).catch(unlessRefused)),
  );
  const byIdentity = new Map(files.flatMap((file) => file ? [[file.identity, file]] : []));
  if (current !== undefined) byIdentity.delete(current.identity);
  const rotated = [...byIdentity.values()]
    .sort((a, b) => a.modifiedMs - b.modifiedMs || (a.path < b.path ? 1 : -1));
  return { current, rotated: rotated.slice(-ROTATED_MAX) };
}

async function examine(
  path: string,
  context: ProbeContext,
  { isRequired = false } = {},
): Promise<LogFile | undefined> {
  const status = await context.host.fileStatus(path, context);
  if (status?.type !== "file") {
    if (status === undefined || !isRequired) return undefined;
    throw new HostError(`${path} is a ${status.type}; expected a regular file`);
  }
  const { identity = path, sizeBytes, modifiedMs = 0, isTouched } = status;
  const decompressor = DECOMPRESSORS[COMPRESSED.exec(path)?.[1] ?? ""];
  if (decompressor !== undefined && isRequired) {
    throw new HostError(`${path} is compressed; expected the file that is written to`);
  }
  return { path, identity, sizeBytes, modifiedMs, isTouched, decompressor };
}

function splitPath(path: string): { directory: string; name: string } {
  const slash = path.lastIndexOf("/");
  return { directory: path.slice(0, slash), name: path.slice(slash + 1) };
}

/** Whether the name of a file says that it is compressed. */
export function isCompressed(path: string): boolean {
  return COMPRESSED.test(path);
}

/** Whether a path is a rotated file of a log. */
export function isRotatedPath(path: string, logPath: string): boolean {
  const { directory, name } = splitPath(logPath);
  return path.startsWith(`${directory}/`) && isRotatedName(path.slice(directory.length + 1), name);
}

function isRotatedName(candidate: string, name: string): boolean {
  const dot = name.lastIndexOf(".");
  if (!candidate.startsWith(dot > 0 ? name.slice(0, dot) : name)) return false;
  const plain = candidate.replace(COMPRESSED, "");
  if (plain === name) return candidate !== name;
  if (plain.startsWith(name) && SUFFIX.test(plain.slice(name.length))) return true;
  return dot > 0 && plain.endsWith(name.slice(dot)) &&
    INFIX.test(plain.slice(dot, dot - name.length));
}

/** Reads parts of files, after decompression. It keeps the last file open for the next part. */
export class PartReader {
  readonly #context: ProbeContext;
  #open: { readonly file: LogFile; readonly stream: OpenFile; position: number } | undefined;

  constructor(context: ProbeContext) {
    this.#context = context;
  }

  /** Up to `length` bytes from an offset on. Rejects as `fill` does. */
  async bytes(file: LogFile, offset: number, length: number): Promise<Uint8Array> {
    const buffer = new Uint8Array(length);
    return buffer.subarray(0, await this.fill(file, offset, buffer));
  }

  /**
   * Fills the buffer from an offset on, and resolves with the number of bytes: fewer only at the end
   * that the file had when it was listed. Rejects with `HostError`, or `RotationError`.
   */
  async fill(file: LogFile, offset: number, buffer: Uint8Array): Promise<number> {
    const isPlain = file.decompressor === undefined;
    const length = isPlain ? Math.min(buffer.length, file.sizeBytes - offset) : buffer.length;
    if (length <= 0) return 0;
    try {
      if (!await this.#seek(file, offset)) return 0;
      const count = await this.#read(buffer.subarray(0, length));
      if (isPlain && count < length) throw new RotationError(`${file.path} is being truncated`);
      return count;
    } catch (error) {
      this.close();
      if (error instanceof HostError) await this.#requireSame(file);
      throw error;
    }
  }

  /** Closes the open file. */
  close(): void {
    this.#open?.stream.close();
    this.#open = undefined;
  }

  /** Resolves with false if a compressed file ends before the offset. */
  async #seek(file: LogFile, offset: number): Promise<boolean> {
    const { path, decompressor } = file;
    const distance = this.#open?.file === file ? offset - this.#open.position : -1;
    if (distance < 0 || (distance > SKIP_MAX_BYTES && decompressor === undefined)) {
      this.close();
      const position = decompressor === undefined ? offset : 0;
      const call = { ...this.#context, fromByte: position, decompressor };
      const stream = await this.#context.host.openFile(path, call);
      if (stream === undefined) throw new RotationError(`${path} is being rotated`);
      this.#open = { file, stream, position };
      await this.#requireSame(file);
    }
    const open = this.#open!;
    const skipped = new Uint8Array(Math.min(offset - open.position, SKIP_MAX_BYTES));
    const isSpent = startBudget(this.#context);
    while (open.position < offset) {
      if (isSpent()) {
        throw new HostError(`${path} takes too long to decompress; rotate it with delaycompress`);
      }
      if (await this.#read(skipped.subarray(0, offset - open.position)) > 0) continue;
      if (decompressor === undefined) throw new RotationError(`${path} is being truncated`);
      return false;
    }
    return true;
  }

  async #read(buffer: Uint8Array): Promise<number> {
    const open = this.#open!;
    let filled = 0;
    while (filled < buffer.length) {
      const count = await open.stream.read(buffer.subarray(filled));
      if (count === undefined) break;
      filled += count;
    }
    open.position += filled;
    return filled;
  }

  async #requireSame({ path, identity }: LogFile): Promise<void> {
    const status = await this.#context.host.fileStatus(path, this.#context);
    if (status !== undefined && (status.identity ?? path) === identity) return;
    throw new RotationError(`${path} is being rotated`);
  }
}
