/**
 * Decompresses gzip, xz and zstd as streams, so that the reader can bound the result.
 * @module
 */
import { Buffer } from "node:buffer";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { bytesText } from "../../../base/byte_size.ts";
import { HostError } from "../../../base/errors.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import type { SizedFile } from "../../../base/platform/url_files.ts";
import { XzReadableStream } from "../../../base/npm/xz.ts";
import { ZstdDecoder } from "../../../base/npm/zstd.ts";

const CHUNK_BYTES = 256 * 1024;
/**
 * The input is fed in small parts: the decoder expands each part at once, and 4 bytes can expand to 128 KiB.
 */
const ZSTD_INPUT_BYTES = 2 * 1024;
/**
 * With a larger window the decoder produces wrong data, and would not notice, since it verifies no checksum.
 */
const ZSTD_WINDOW_MAX_BYTES = 2 ** 25;
const XZ_HEADER_BYTES = 12;
const XZ_FOOTER_BYTES = 12;

/** A format of compression. */
export interface Compression {
  readonly name: string;
  /** Matches the first bytes of a file, in hexadecimal digits. */
  readonly magic: RegExp;
  decompress(file: SizedFile): AsyncIterable<Uint8Array>;
}

/** The formats that can be decompressed. */
export const COMPRESSIONS: readonly Compression[] = [
  { name: "gzip", magic: /^1f8b/, decompress: gunzip },
  { name: "xz", magic: /^fd377a585a00/, decompress: unxz },
  { name: "zstd", magic: /^(?:28b52ffd|5.2a4d18)/, decompress: unzstd },
];

/** The bytes of a file or of a part of it, each chunk in a buffer of its own. */
export function* readChunks(
  file: SizedFile,
  { start = 0, end = file.sizeBytes } = {},
): Generator<Uint8Array> {
  for (let at = start; at < end; at += CHUNK_BYTES) {
    yield file.readAt(at, new Uint8Array(Math.min(CHUNK_BYTES, end - at)));
  }
}

/** Uses zlib, which unlike `DecompressionStream` accepts several gzip members and the padding of bsdtar. */
function gunzip(file: SizedFile): AsyncIterable<Uint8Array> {
  const input = Readable.from(readChunks(file), { objectMode: false });
  // The callback can ignore errors, since they also reach the reader of the returned stream.
  return pipeline(input, createGunzip({ chunkSize: CHUNK_BYTES }), () => {});
}

async function* unxz(file: SizedFile): AsyncGenerator<Uint8Array> {
  for (const range of listXzStreams(file)) {
    const stream = new XzReadableStream(ReadableStream.from(readChunks(file, range)));
    try {
      yield* stream.values({ preventCancel: true });
    } catch (cause) {
      // XZ_OPTIONS_ERROR and the two memory errors.
      if (!/error code [2-46]$/.test(String(cause))) throw cause;
      throw new HostError(
        "it uses an xz filter or integrity check that is not supported; unpack it into a local source",
        { cause },
      );
    } finally {
      // The next stream cannot start until this one is canceled. The library throws if it has already read
      // all its input.
      await stream.cancel().catch(() => {});
    }
  }
}

/**
 * Finds the streams of an xz file by reading their indexes backwards from the end (The .xz File Format,
 * sections 2 and 4). The decoder alone would silently stop after the first stream.
 */
function listXzStreams(file: SizedFile): { start: number; end: number }[] {
  const read = (at: number, length: number) => {
    if (at < 0) throw new Error("its xz index is not valid");
    return Buffer.from(file.readAt(at, new Uint8Array(length)));
  };
  const streams = [];
  for (let end = file.sizeBytes; end > 0;) {
    const footer = read(end - XZ_FOOTER_BYTES, XZ_FOOTER_BYTES);
    if (footer.readUInt32LE(8) === 0) {
      end -= 4;
      continue;
    }
    if (decodeLatin1(footer.subarray(10)) !== "YZ") throw new Error("its xz footer is missing");
    const indexBytes = 4 * (footer.readUInt32LE(4) + 1);
    let start = end - XZ_FOOTER_BYTES - indexBytes;
    const [, count = 0, ...sizes] = readVarints(read(start, indexBytes));
    // Each block has its packed and its unpacked size.
    for (const size of sizes.filter((_, at) => at % 2 === 0 && at < 2 * count)) {
      start -= 4 * Math.ceil(size / 4);
    }
    start -= XZ_HEADER_BYTES;
    if (read(start, 1)[0] !== 0xfd) throw new Error("its xz index is not valid");
    streams.push({ start, end });
    end = start;
  }
  return streams.reverse();
}

function* readVarints(bytes: Uint8Array): Generator<number> {
  let value = 0;
  let weight = 1;
  for (const byte of bytes) {
    value += (byte & 0x7f) * weight;
    weight *= 0x80;
    if (byte >= 0x80) continue;
    yield value;
    value = 0;
    weight = 1;
  }
}

async function* unzstd(file: SizedFile): AsyncGenerator<Uint8Array> {
  const maxBytes = hasSmallWindow(file) ? Infinity : ZSTD_WINDOW_MAX_BYTES;
  const blocks: Uint8Array[] = [];
  let bytes = 0;
  const decoder = new ZstdDecoder((block) => {
    blocks.push(block);
    bytes += block.length;
    if (bytes <= maxBytes) return;
    throw new HostError(
      `it is compressed with a window of over ${bytesText(maxBytes)}, as by zstd --long or ` +
        "--ultra; unpack it into a local source",
    );
  });
  for (const chunk of readChunks(file)) {
    for (let at = 0; at < chunk.length; at += ZSTD_INPUT_BYTES) {
      decoder.push(chunk.subarray(at, at + ZSTD_INPUT_BYTES));
      yield* blocks.splice(0);
    }
  }
  decoder.push(new Uint8Array(), true);
  yield* blocks;
}

/**
 * Checks the window size in the header of the first frame (RFC 8878, section 3.1.1.1). `pzstd` puts a
 * skippable frame before it.
 */
function hasSmallWindow(file: SizedFile): boolean {
  const first = Buffer.from(file.readAt(0, new Uint8Array(8)));
  const start = first[0] === 0x28 ? 0 : 8 + first.readUInt32LE(4);
  const [descriptor = 0, window = 0] = file.readAt(start + 4, new Uint8Array(2));
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const windowBytes = 2 ** (10 + (window >> 3)) * (1 + (window & 7) / 8);
  return !isSingleSegment && windowBytes <= ZSTD_WINDOW_MAX_BYTES;
}
