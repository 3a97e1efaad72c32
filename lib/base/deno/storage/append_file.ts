/**
 * The file of the audit log: append-only, mode 0600, rotated by renaming.
 * @module
 */
import type { AppendFile } from "../../platform/runtime.ts";
import { errorText, HostError } from "../../errors.ts";
import { statusAt } from "./exists.ts";
import { fileFault } from "./own_files.ts";
import { SpaceReserve } from "./space_reserve.ts";

/** Space for the lines of the commands that free a full disk. */
const RESERVE_BYTES = 1024 * 1024;

/**
 * An append-only file (`O_APPEND`, mode 0600). `rotate` keeps the `keep` newest older files, as PATH.1 to
 * PATH.N. If the file was deleted or could not be reopened, nothing is appended until a new file is open,
 * since lines in a deleted file would be lost.
 */
export class RotatingFile implements AppendFile {
  readonly #path: string;
  readonly #keep: number;
  readonly #encoder = new TextEncoder();
  readonly #reserve: SpaceReserve | undefined;
  #isUsingReserve = false;
  #file: Deno.FsFile;
  /** Identifies `#file`. */
  #opened: Pick<Deno.FileInfo, "dev" | "ino"> | undefined;
  #mustReopen = false;
  #hasAppended = false;

  /**
   * Opens the file, and creates it if it does not exist. The file `reservePath` reserves space for `useReserve`.
   * Raises `HostError`.
   */
  constructor(options: { path: string; keep: number; reservePath?: string | undefined }) {
    this.#path = options.path;
    this.#keep = options.keep;
    this.#file = this.#open();
    const { reservePath: path } = options;
    this.#reserve = path === undefined
      ? undefined
      : new SpaceReserve({ path, bytes: RESERVE_BYTES });
    this.#reserve?.take();
  }

  /** As in `AppendFile`. Each ordinary line that is written afterwards refills the reserve. */
  useReserve(write: () => void): void {
    if (this.#reserve === undefined) return write();
    this.#isUsingReserve = true;
    try {
      this.#reserve.spendOn(write);
    } finally {
      this.#isUsingReserve = false;
    }
  }

  /**
   * Appends `line` completely or not at all. Returns the size of the file in bytes. Raises
   * `HostError`.
   */
  append(line: string): number {
    const status = () => this.#guarded(() => this.#status());
    let before = status();
    if (this.#mustReopen || before.nlink === 0) {
      this.reopen();
      before = status();
    }
    return this.#guarded(() => {
      // After a crash, the last line may be incomplete. It is terminated here and not during startup, where
      // that could fail on a full disk.
      const isOwnLine = this.#hasAppended || endsLine(this.#file);
      const bytes = this.#encoder.encode(isOwnLine ? line : `\n${line}`);
      let written = 0;
      try {
        while (written < bytes.length) written += this.#file.writeSync(bytes.subarray(written));
      } catch (error) {
        // A full disk may accept a part of the line, which is removed again.
        if (written > 0) this.#file.truncateSync(this.#file.statSync().size - written);
        throw error;
      }
      this.#hasAppended = true;
      if (!this.#isUsingReserve) this.#reserve?.take();
      return before.size + written;
    });
  }

  /**
   * Renames PATH to PATH.1, PATH.1 to PATH.2 and so on, and creates a new PATH. Raises `HostError`.
   */
  rotate(): void {
    this.#guarded(() => {
      // Only the files before the first gap move, so that retries of a failed rotation delete nothing.
      let free = 1;
      while (free < this.#keep && statusAt(`${this.#path}.${free}`)) free++;
      for (let number = statusAt(this.#path) ? free : 0; number >= 1; number--) {
        const from = number === 1 ? this.#path : `${this.#path}.${number - 1}`;
        try {
          Deno.renameSync(from, `${this.#path}.${number}`);
        } catch (error) {
          if (!(error instanceof Deno.errors.NotFound)) throw error;
        }
      }
    });
    this.reopen();
  }

  /**
   * Opens the file that is at the path now. Raises `HostError`; it is then tried again before the next
   * line.
   */
  reopen(): void {
    this.#mustReopen = true;
    const next = this.#open();
    this.#file.close();
    this.#file = next;
    this.#opened = undefined;
    this.#mustReopen = false;
    this.#hasAppended = false;
  }

  /** Closes the file. */
  close(): void {
    this.#file.close();
  }

  /**
   * The status of the open file. It is read by path if the file is still there, because Deno then resolves no
   * links.
   */
  #status(): Deno.FileInfo {
    const atPath = statusAt(this.#path);
    this.#opened ??= this.#file.statSync();
    const opened = this.#opened;
    return atPath?.ino === opened.ino && atPath.dev === opened.dev ? atPath : this.#file.statSync();
  }

  #open(): Deno.FsFile {
    // Refuse anything but a regular file: opening a pipe, or writing to it, may block forever.
    const fault = this.#guarded(() => fileFault(this.#path));
    if (fault !== undefined) throw new HostError(`audit log ${fault}`);
    const options = { read: true, append: true, create: true, mode: 0o600 };
    return this.#guarded(() => Deno.openSync(this.#path, options));
  }

  #guarded<T>(operation: () => T): T {
    try {
      return operation();
    } catch (cause) {
      const text = errorText(cause);
      throw new HostError(`audit log ${this.#path}: ${text}`, { cause });
    }
  }
}

function endsLine(file: Deno.FsFile): boolean {
  const { size } = file.statSync();
  if (size === 0) return true;
  const last = new Uint8Array(1);
  file.seekSync(size - 1, Deno.SeekMode.Start);
  file.readSync(last);
  return last[0] === 0x0a;
}
