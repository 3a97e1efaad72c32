/**
 * Files inside the executable that are read only if they are needed. On Linux, Deno 2.6 appends all
 * that is compiled to its runtime, and each process copies this payload twice at its start and keeps
 * one copy: 3.7 MB with the bundles of both programs. So they are stored in front of the payload:
 *
 *     runtime | files | index | length of the index, `INDEX_MAGIC` | payload, which ends with a trailer
 *
 * The trailer is that of libsui, which Deno uses: a magic number and a hash of 4 bytes each, and the
 * length of the payload in 8. All numbers are little-endian.
 * @module
 */

const TRAILER_BYTES = 16;
const TRAILER_MAGIC = 0x501e;
const INDEX_END_BYTES = 8;
const INDEX_MAGIC = 0x6763_6978;

/** A part of the executable, in bytes. */
interface Extent {
  readonly offset: number;
  readonly length: number;
}

interface OpenExecutable {
  readonly size: number;
  readonly read: (extent: Extent) => Uint8Array<ArrayBuffer>;
  readonly close?: () => void;
}

/**
 * The parts of an executable that also holds `files`, by their names. `undefined` if it does not end
 * with a payload, and so has another format.
 */
export function embedFiles(
  executable: Uint8Array<ArrayBuffer>,
  files: ReadonlyMap<string, Uint8Array<ArrayBuffer>>,
): Uint8Array<ArrayBuffer>[] | undefined {
  const start = payloadOffset(executable.slice(-TRAILER_BYTES), executable.length);
  if (start === undefined) return undefined;
  const extents: Record<string, Extent> = {};
  let offset = start;
  for (const [name, { length }] of files) {
    extents[name] = { offset, length };
    offset += length;
  }
  const index = new TextEncoder().encode(JSON.stringify(extents));
  const end = new Uint8Array(Uint32Array.of(index.length, INDEX_MAGIC).buffer);
  return [executable.subarray(0, start), ...files.values(), index, end, executable.subarray(start)];
}

/**
 * Reads files that `embedFiles` has put into the executable at `path`, in the order of their names;
 * none if it has put none there. Raises the errors of Deno.
 */
export function readEmbeddedFiles(
  path: string,
  names: readonly string[],
): Uint8Array<ArrayBuffer>[] {
  // Linux gives this name to an executable that an upgrade has replaced since its start.
  const { size, read, close } = openExecutable(path.replace(/ \(deleted\)$/, ""));
  try {
    const before = (end: number, length: number) => read({ offset: end - length, length });
    const start = payloadOffset(before(size, TRAILER_BYTES), size);
    if (start === undefined) return [];
    const [length, magic] = new Uint32Array(before(start, INDEX_END_BYTES).buffer);
    if (magic !== INDEX_MAGIC) return [];
    const extents = JSON.parse(new TextDecoder().decode(before(start - INDEX_END_BYTES, length!)));
    return names.map((name) => read(extents[name]));
  } finally {
    close?.();
  }
}

function openExecutable(path: string): OpenExecutable {
  try {
    const file = Deno.openSync(path);
    const size = file.seekSync(0, Deno.SeekMode.End);
    return { size, read: (extent) => readExtent(file, extent), close: () => file.close() };
  } catch (error) {
    if (!(error instanceof Deno.errors.NotCapable)) throw error;
    // Deno refuses files below /dev, such as those in /dev/shm.
    const args = ["-c", 'exec cat "$0"', path];
    const { stdout } = new Deno.Command("/bin/sh", { args, clearEnv: true }).outputSync();
    return {
      size: stdout.length,
      read: ({ offset, length }) => stdout.slice(offset, offset + length),
    };
  }
}

function payloadOffset(trailer: Uint8Array, executableBytes: number): number | undefined {
  const [magic, , length] = new Uint32Array(trailer.buffer);
  return magic === TRAILER_MAGIC ? executableBytes - length! : undefined;
}

function readExtent(file: Deno.FsFile, { offset, length }: Extent): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  file.seekSync(offset, Deno.SeekMode.Start);
  for (let filled = 0; filled < length;) {
    const count = file.readSync(bytes.subarray(filled));
    if (count === null) throw new Deno.errors.UnexpectedEof("the executable is truncated");
    filled += count;
  }
  return bytes;
}
