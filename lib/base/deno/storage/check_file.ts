/**
 * Reads and extends the check files of `-file`, lists directories of them, and reads the files
 * that `run` and `copy` send.
 * @module
 */
import { CheckFileError, errorText, HostError, UnreadableError, UsageError } from "../../errors.ts";
import { CHECK_FILE_MAX_BYTES } from "../../limits.ts";
import { shownPath } from "../../paths.ts";
import { writeAll } from "../write_all.ts";

/** Time until the next read of a non-blocking pipe that is empty. */
const RETRY_MS = 5;

/**
 * Reads a file, or stdin for `-`. Raises `CheckFileError` if it is longer than a check file may be,
 * and `UsageError` that names the file if it cannot be read.
 */
export async function readCheckFile(path: string): Promise<Uint8Array> {
  const content = await readStart(path);
  if (content.length <= CHECK_FILE_MAX_BYTES) return content;
  // A pipe has no size, and perhaps no end.
  const size = path === "-" ? 0 : await Deno.stat(path).then(({ size }) => size, () => 0);
  const bytes = size >= content.length ? size : `over ${CHECK_FILE_MAX_BYTES}`;
  const message = `is ${bytes} bytes long; maximum ${CHECK_FILE_MAX_BYTES}`;
  const file = shownPath(path);
  throw new CheckFileError(`${file} ${message}`, {
    problems: [{ file, message: `the file ${message}` }],
  });
}

/** Reads up to one byte more than a check file may have. */
async function readStart(path: string): Promise<Uint8Array> {
  try {
    if (path === "-") return await readBounded(Deno.stdin);
    using file = await Deno.open(path);
    return await readBounded(file);
  } catch (error) {
    const name = path === "-" ? "stdin" : JSON.stringify(path);
    throw new UnreadableError("the check file", `${name}: ${reasonOf(error)}`, {
      cause: error,
    });
  }
}

/**
 * Reads a file of at most `maxBytes`, or stdin for `-`; `mode` is that of a regular file. Raises
 * `UsageError` that names the file, and ends with `remedy` if it is longer.
 */
export async function readInput(
  path: string,
  maxBytes: number,
  remedy?: string,
): Promise<{ readonly bytes: Uint8Array; readonly mode?: number }> {
  try {
    using file = path === "-" ? undefined : await Deno.open(path);
    const bytes = await readBounded(file ?? Deno.stdin, maxBytes);
    const status = await file?.stat();
    if (bytes.length <= maxBytes) return { bytes, ...(status?.isFile && { mode: status.mode! }) };
    const size = status?.isFile ? status.size : `over ${maxBytes}`;
    throw new UsageError(
      `it is ${size} bytes long; maximum ${maxBytes}${remedy ? `: ${remedy}` : ""}`,
    );
  } catch (cause) {
    const name = path === "-" ? "stdin" : JSON.stringify(path);
    const verb = cause instanceof UsageError ? "send" : "read";
    throw new UsageError(`cannot ${verb} ${name}: ${reasonOf(cause)}`, { cause });
  }
}

/** Reads a file for `readFile` of a Goss template. Raises `UsageError`. */
export function readTemplateFile(path: string): string {
  try {
    using file = Deno.openSync(path);
    const buffer = new Uint8Array(CHECK_FILE_MAX_BYTES + 1);
    let length = 0;
    while (length < buffer.length) {
      const read = file.readSync(buffer.subarray(length));
      if (!read) break;
      length += read;
    }
    if (length < buffer.length) return new TextDecoder().decode(buffer.subarray(0, length));
    throw new UsageError(`it is over ${CHECK_FILE_MAX_BYTES} bytes long`);
  } catch (cause) {
    throw new UsageError(`cannot read ${JSON.stringify(path)}: ${reasonOf(cause)}`, { cause });
  }
}

/** The names in a directory; `undefined` if the path is no directory. Raises `UsageError`. */
export async function listCheckFiles(path: string): Promise<readonly string[] | undefined> {
  try {
    const { isDirectory } = await Deno.stat(path);
    return isDirectory ? await Array.fromAsync(Deno.readDir(path), ({ name }) => name) : undefined;
  } catch (error) {
    // Reading the file says what is wrong with it.
    if (error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory) {
      return undefined;
    }
    throw new UsageError(`cannot read ${JSON.stringify(path)}: ${reasonOf(error)}`, {
      cause: error,
    });
  }
}

/**
 * Replaces everything after the first `keptBytes` of a file with `text`, and creates the file if necessary.
 * The owner and the mode are preserved, and so is the old content if the disk is full. Raises `HostError`.
 */
export function extendCheckFile(
  path: string,
  { keptBytes, text }: { readonly keptBytes: number; readonly text: string },
): void {
  try {
    using file = Deno.openSync(path, { write: true, create: true });
    file.seekSync(keptBytes, Deno.SeekMode.Start);
    writeAll(file, text);
  } catch (error) {
    throw new HostError(`cannot write ${JSON.stringify(path)}: ${reasonOf(error)}`, {
      cause: error,
    });
  }
}

/** Creates a directory and its parents, unless they exist. Raises `UsageError`. */
export function createFolder(path: string): void {
  try {
    Deno.mkdirSync(path, { recursive: true });
  } catch (cause) {
    throw new UsageError(`cannot create ${JSON.stringify(path)}: ${reasonOf(cause)}`, { cause });
  }
}

/** What is read: an open file, or stdin. */
interface Source {
  read(buffer: Uint8Array): Promise<number | null>;
}

async function readBounded(source: Source, maxBytes = CHECK_FILE_MAX_BYTES): Promise<Uint8Array> {
  const buffer = new Uint8Array(maxBytes + 1);
  let length = 0;
  while (length < buffer.length) {
    const read = await readSome(source, buffer.subarray(length));
    if (read === null) break;
    length += read;
  }
  return buffer.slice(0, length);
}

/** Waits also for the writer of a non-blocking pipe. */
async function readSome(source: Source, buffer: Uint8Array): Promise<number | null> {
  for (;;) {
    try {
      return await source.read(buffer);
    } catch (error) {
      if (!(error instanceof Deno.errors.WouldBlock)) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof Deno.errors.NotFound) return "no such file";
  if (error instanceof Deno.errors.PermissionDenied) return "permission denied";
  if (error instanceof Deno.errors.IsADirectory) return "it is a directory";
  const message = errorText(error);
  return /is a directory/i.test(message) ? "it is a directory" : message;
}
