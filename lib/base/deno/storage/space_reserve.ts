/**
 * Disk space that is reserved for what must still be written when the disk is full.
 * @module
 */
import { errorText } from "../../errors.ts";

/** Size of one write. */
const BLOCK_BYTES = 64 * 1024;

/**
 * A file of `bytes` bytes beside a database. After the reserve is released, ordinary writes must wait until
 * it is taken again. Otherwise they would use up the released space.
 */
export class SpaceReserve {
  readonly #path: string;
  readonly #bytes: number;
  #isWhole = false;

  /** Frees what an earlier session has reserved, for the writes of the start; reserves nothing yet. */
  constructor(options: { readonly path: string; readonly bytes: number }) {
    this.#path = options.path;
    this.#bytes = options.bytes;
    this.release();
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

  /** Frees the space. */
  release(): void {
    this.#isWhole = false;
    try {
      Deno.removeSync(this.#path);
    } catch {
      // There is nothing to free, or the directory is gone. In that case the next write reports the error.
    }
  }
}
