/**
 * Reads the files that the build has attached to the executable without compression: the code caches, and the
 * scripts of `gcheck`. Deno copies its own payload into the memory of each process, whereas an attached file costs
 * nothing until it is read.
 *
 * Invariants:
 * - Every attached file is optional: a script is also in the payload, and runs without its cache.
 * - The attachment ends with its digest, so that an executable that has replaced this one is not read.
 * @module
 */
import { readBundledFile } from "./bundled_files.ts";

/** The file of the payload that holds the `AttachmentIndex`. */
export const ATTACHMENT_INDEX = "attachment.json";

/** What is attached. */
export interface AttachmentIndex {
  /** In hexadecimal digits, which are the last bytes of the attachment. */
  readonly digest: string;
  /** By name: the distance of a file's start from the end of the attachment, and its size. */
  readonly files: Readonly<Record<string, { readonly fromEnd: number; readonly bytes: number }>>;
}

/** A runtime that finds its payload from the end of the file has this trailer: a mark, a hash and the size. */
const TRAILER = { bytes: 16, mark: 0x501e, sizeOffset: 8 } as const;

/** The offset in an executable at which the attachment ends: before such a payload, or else at the end. */
export function findAttachmentEnd(file: Deno.FsFile): number {
  const size = file.seekSync(0, Deno.SeekMode.End);
  const trailer = new DataView(readAt(file, size - TRAILER.bytes, TRAILER.bytes).buffer);
  if (trailer.getUint32(0, true) !== TRAILER.mark) return size;
  return size - Number(trailer.getBigUint64(TRAILER.sizeOffset, true));
}

/** The attached copy of a file of the bundle; `undefined` if there is none, or the executable cannot be read. */
export function readAttachedFile(url: URL): Uint8Array<ArrayBuffer> | undefined {
  try {
    const json = new TextDecoder().decode(readBundledFile(new URL(ATTACHMENT_INDEX, url)));
    const { digest, files }: AttachmentIndex = JSON.parse(json);
    const entry = files[url.pathname.split("/").at(-1)!];
    if (entry === undefined) return undefined;
    using file = Deno.openSync(Deno.execPath());
    const end = findAttachmentEnd(file);
    const found = new TextDecoder().decode(readAt(file, end - digest.length, digest.length));
    return found === digest ? readAt(file, end - entry.fromEnd, entry.bytes) : undefined;
  } catch {
    return undefined;
  }
}

function readAt(file: Deno.FsFile, offset: number, count: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(count);
  file.seekSync(offset, Deno.SeekMode.Start);
  for (let filled = 0; filled < count;) {
    const read = file.readSync(bytes.subarray(filled));
    if (read === null) throw new Deno.errors.UnexpectedEof();
    filled += read;
  }
  return bytes;
}
