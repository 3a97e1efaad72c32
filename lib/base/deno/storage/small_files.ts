/**
 * Both ends of the helper process that reads many small files for `gcheck fetch`. The helper is a new
 * instance of the daemon's executable, since it needs the C library, and a running daemon has revoked that
 * permission.
 *
 * A user of the host could replace any component of a path with a link during the read. A file is therefore
 * first pinned with `O_PATH`, which does not open it, and is read only if the kernel reports the expected
 * path for it.
 *
 * The helper receives the list of files as JSON. For each file it prints the byte 1 and the content, or the
 * byte 0.
 * @module
 */
import { Buffer } from "node:buffer";
import { concat } from "@std/bytes";
import { HostError } from "../../errors.ts";
import { encodeUtf8 } from "../../utf8.ts";
import type { ReadSmallFiles, SmallFile } from "../../platform/folders.ts";
import { fileStatusOf } from "../host/file_status.ts";
import { runHelper } from "../host/helper.ts";
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  open: { parameters: ["buffer", "i32"], result: "i32" },
  readlink: { parameters: ["buffer", "buffer", "u32"], result: "i32" },
  read: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  close: { parameters: ["i32"], result: "i32" },
} as const;

const O_NONBLOCK = 0o4000;
const O_CLOEXEC = 0o2000000;
const O_PATH = 0o10000000;
const LEFT_OUT = 0;
const COPIED = 1;

type Calls = NonNullable<ReturnType<typeof openCLibrary<typeof SYMBOLS>>>;

/** `ReadSmallFiles` by a command that calls `runSmallFileReader`. */
export function readSmallFilesBy(command: readonly string[]): ReadSmallFiles {
  return async (files, signal) => {
    const outputLimitBytes = files.reduce((sum, { status }) => sum + 1 + status.sizeBytes, 0);
    const input = encodeUtf8(JSON.stringify(files));
    try {
      const options = { args: command, input, outputLimitBytes, ...(signal && { signal }) };
      const { code, stdout } = await runHelper('"$@"', options);
      if (code !== 0) return [];
      let at = 0;
      return files.map(({ status }) => {
        const isCopied = stdout[at] === COPIED;
        const start = at + 1;
        at = isCopied ? start + status.sizeBytes : start;
        return isCopied ? stdout.slice(start, at) : undefined;
      });
    } catch (error) {
      if (error instanceof HostError) return [];
      throw error;
    }
  };
}

/** The helper: answers the request in stdin, and exits. */
export async function runSmallFileReader(): Promise<never> {
  const calls = openCLibrary(SYMBOLS);
  for (const name of ["ffi", "net", "run", "write"] as const) Deno.permissions.revokeSync({ name });
  const files: SmallFile[] = await new Response(Deno.stdin.readable).json();
  const output = concat(files.flatMap((file) => {
    const data = calls && copyFile(calls, file);
    return data ? [Uint8Array.of(COPIED), data] : [Uint8Array.of(LEFT_OUT)];
  }));
  for (let at = 0; at < output.length;) at += await Deno.stdout.write(output.subarray(at));
  Deno.exit(0);
}

/** Reads a file. Returns undefined if it has changed since it was listed. */
function copyFile(calls: Calls, { path, status }: SmallFile): Uint8Array | undefined {
  try {
    const data = readAtRealPath(calls, path, status.sizeBytes);
    const after = fileStatusOf(Deno.lstatSync(path));
    const isUnchanged = after.identity === status.identity && after.sizeBytes === data?.length &&
      after.modifiedMs === status.modifiedMs;
    return isUnchanged ? data : undefined;
  } catch {
    // The daemon reads it by itself, and reports why it cannot.
    return undefined;
  }
}

/** Reads a file. Returns undefined if its path contains a link, or if it has a different size. */
function readAtRealPath(calls: Calls, path: string, sizeBytes: number): Uint8Array | undefined {
  const name = Buffer.from(`${path}\0`);
  const pinned = calls.open(name, O_PATH | O_CLOEXEC);
  if (pinned < 0) return undefined;
  let opened = -1;
  try {
    const link = Buffer.from(`/proc/self/fd/${pinned}\0`);
    const real = Buffer.alloc(name.length);
    const length = calls.readlink(link, real, real.length);
    if (length !== name.length - 1 || !real.equals(name)) return undefined;
    // Waits neither for the writer of a FIFO nor for the holder of a lease.
    opened = calls.open(link, O_NONBLOCK | O_CLOEXEC);
    const data = new Uint8Array(sizeBytes + 1);
    const isWhole = opened >= 0 && calls.read(opened, data, data.length) === sizeBytes;
    return isWhole ? data.subarray(0, sizeBytes) : undefined;
  } finally {
    if (opened >= 0) calls.close(opened);
    calls.close(pinned);
  }
}
