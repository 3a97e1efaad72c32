/**
 * Reads a file in chunks: from a helper process, from a descriptor of this process, or from memory.
 * @module
 */
import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { HostError } from "../../errors.ts";
import type { OpenCall, OpenFile } from "../../platform/host.ts";
import { killQuietly, missingProgram, spawnHelper } from "./helper.ts";
import { KeyedLimiter } from "../../platform/keyed_limiter.ts";
import { freeBytes } from "../../free_bytes.ts";

/** Maximum number of processes that read files, including those that could not be killed. */
const READERS_MAX = 64;

// The first byte that `READ_SCRIPT` prints.
const OPENED = ".";
const NO_PROGRAM = "!";
/**
 * Prints one byte once the file is open, and then passes the file to the command in its arguments. It asks
 * the kernel which file was actually opened.
 */
const READ_SCRIPT = `
  command -v "$1" >/dev/null || { printf ${NO_PROGRAM}; exit; }
  exec <"$GOSSIPCHECK_PATH" || exit
  [ -z "$GOSSIPCHECK_REAL" ] || [ "$(readlink /proc/self/fd/0)" = "$GOSSIPCHECK_PATH" ] || exit
  printf ${OPENED} && exec "$@"
`;

/** A file that has been read whole. */
export function fileInMemory(content: Uint8Array): OpenFile {
  const chunks = [content];
  return { content, read: chunkReader(() => Promise.resolve(chunks.pop())), close() {} };
}

/** Opens files through processes that print them, which can be killed if a file system hangs. */
export class PipedFiles {
  readonly #processes = new KeyedLimiter({ active: READERS_MAX, total: READERS_MAX });
  #opened = 0;

  /**
   * Opens the file at an absolute path. Rejects with `HostError`; if the signal aborts, only after the
   * process has ended.
   */
  async open(path: string, signal: AbortSignal, call: OpenCall = {}): Promise<OpenFile> {
    const { isReal = false, fromByte = 0, decompressor } = call;
    const plain = fromByte > 0 ? ["tail", "-c", `+${fromByte + 1}`] : ["cat"];
    const args = decompressor ? [decompressor, "-dc"] : plain;
    const child = await this.#spawn(path, signal, { isReal, args });
    const reader = child.stdout.getReader();
    let last: Uint8Array | undefined;
    const read = chunkReader(async () => {
      if (last !== undefined) freeBytes(last);
      const { done, value } = await reader.read();
      last = value;
      if (!done || (await child.status).success) return value;
      if (decompressor) throw new HostError(`${path} cannot be decompressed by ${decompressor}`);
      throw new HostError(`${path} cannot be read: permission denied or an I/O error`);
    });
    const close = () => {
      killQuietly(child);
      reader.cancel().catch(() => {});
    };
    signal.addEventListener("abort", close);
    try {
      if (signal.aborted) close();
      const first = new Uint8Array(1);
      await read(first);
      const state = String.fromCharCode(first[0]!);
      if (state === OPENED) return { read, close };
      throw state === NO_PROGRAM
        ? missingProgram(args[0]!)
        : new HostError(`${path} cannot be opened`);
    } catch (error) {
      close();
      await child.status;
      throw error;
    } finally {
      signal.removeEventListener("abort", close);
    }
  }

  async #spawn(
    path: string,
    signal: AbortSignal,
    { isReal, args }: { readonly isReal: boolean; readonly args: readonly string[] },
  ): Promise<Deno.ChildProcess> {
    const key = String(this.#opened++);
    if (!await this.#processes.acquire(key, { signal })) {
      throw new HostError(`${path} cannot be read: the check has ended`);
    }
    const release = () => this.#processes.release(key);
    try {
      const variables = { GOSSIPCHECK_PATH: path, GOSSIPCHECK_REAL: isReal ? "1" : "" };
      const child = spawnHelper(READ_SCRIPT, { variables, args });
      child.status.then(release, release);
      return child;
    } catch (error) {
      release();
      throw error;
    }
  }
}

/** Opens a file in this process; Deno's threads read it. Rejects with the errors of Deno too. */
export async function openDirectly(path: string, fromByte = 0): Promise<OpenFile> {
  // Without O_NONBLOCK, opening a FIFO that has replaced the file would wait for its writer.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  if (!(await file.stat()).isFile()) {
    await file.close();
    throw new HostError(`${path} was replaced while it was opened`);
  }
  let position = fromByte;
  let reading: Promise<unknown> = Promise.resolve();
  const close = () => file.close().catch(() => {});
  return {
    async read(buffer) {
      const result = file.read(buffer, 0, buffer.length, position);
      reading = result;
      const { bytesRead } = await result;
      position += bytesRead;
      return bytesRead || undefined;
    },
    // While a read hangs, closing may block too.
    close: () => void reading.then(close, close),
  };
}

/** `OpenFile.read` for a source of chunks, which gives `undefined` at its end. */
function chunkReader(next: () => Promise<Uint8Array | undefined>): OpenFile["read"] {
  let rest: Uint8Array = new Uint8Array();
  return async (buffer) => {
    while (rest.length === 0) {
      const chunk = await next();
      if (chunk === undefined) return undefined;
      rest = chunk;
    }
    const count = Math.min(buffer.length, rest.length);
    buffer.set(rest.subarray(0, count));
    rest = rest.subarray(count);
    return count;
  };
}
