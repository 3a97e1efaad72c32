/**
 * Disk space that is reserved for what must still be written when the disk is full.
 * @module
 */
import { errorText } from "../../errors.ts";

/** Size of one write. */
const BLOCK_BYTES = 64 * 1024;
/** The first step in which space is freed: one block of most file systems. */
const STEP_MIN_BYTES = 4 * 1024;

/**
 * A file of `bytes` bytes beside a database or a log. After space is released, ordinary writes must wait until
 * it is taken again. Otherwise they would use it up.
 */
export class SpaceReserve {
  readonly #path: string;
  readonly #bytes: number;
  #isWhole = false;

  /** Reserves nothing yet. What an earlier session has reserved stays. */
  constructor(options: { readonly path: string; readonly bytes: number }) {
    this.#path = options.path;
    this.#bytes = options.bytes;
  }

  /** Reserves the space, unless it is reserved already. Returns why that fails. */
  take(): string | undefined {
    if (this.#isWhole) return undefined;
    try {
      using file = Deno.openSync(this.#path, { append: true, create: true, mode: 0o600 });
      // Random, because some file systems store no block of zeros.
      const block = crypto.getRandomValues(new Uint8Array(BLOCK_BYTES));
      for (let left = this.#bytes - file.statSync().size; left > 0;) {
        left -= file.writeSync(block.subarray(0, Math.min(left, BLOCK_BYTES)));
      }
      this.#isWhole = true;
      return undefined;
    } catch (error) {
      return errorText(error);
    }
  }

  /**
   * Calls `write`, and frees more of the space each time that it throws. Throws its last error if only
   * `keepBytes` are left. Little more is freed than it needs, since the program that has filled the disk would
   * take the rest.
   */
  spendOn<T>(write: () => T, keepBytes = 0): T {
    for (let bytes = STEP_MIN_BYTES;; bytes *= 2) {
      try {
        return write();
      } catch (error) {
        if (!this.#shrink(bytes, keepBytes)) throw error;
      }
    }
  }

  /** Frees all of the space. */
  release(): void {
    this.#isWhole = false;
    try {
      Deno.removeSync(this.#path);
    } catch {
      // There is nothing to free, or the directory is gone. In that case the next write reports the error.
    }
  }

  /** Returns whether any space was freed. */
  #shrink(bytes: number, keepBytes: number): boolean {
    this.#isWhole = false;
    try {
      using file = Deno.openSync(this.#path, { write: true });
      const { size } = file.statSync();
      if (size <= keepBytes) return false;
      file.truncateSync(Math.max(keepBytes, size - bytes));
      return true;
    } catch {
      return false;
    }
  }
}
