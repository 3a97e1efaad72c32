/**
 * Captures the output of a command for its result: the beginning, the end, and a digest of all of it.
 * @module
 */
import { createHash } from "node:crypto";
import { concat } from "@std/bytes";
import type { BinaryOutput, CommandOutput } from "../../model/check.ts";
import { isContinuation, shortenOutput } from "../../model/long_output.ts";
import type { OutputStream } from "../../base/platform/host.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { decodeUtf8 } from "../../base/utf8.ts";

/**
 * Bytes kept at each end of a stream. The result keeps half as much, so its gap covers any gap in the
 * streams.
 */
const END_BYTES = ACTION_OUTPUT_MAX_BYTES;

/** The stdout and stderr of one command. */
export class OutputCapture {
  readonly #streams = { stdout: new StreamCapture(), stderr: new StreamCapture() };

  /** Adds what the command wrote; copies what it keeps. */
  write(chunk: Uint8Array, stream: OutputStream): void {
    this.#streams[stream].write(chunk);
  }

  /** The output so far. */
  output(): CommandOutput {
    const { stdout, stderr } = this.#streams;
    const out = stdout.kept();
    const errors = stderr.kept();
    const parts = [out.bytes, errors.bytes];
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    const texts = parts.map((part) => withoutLineEnds(decoder.decode(part)));
    const droppedBytes = out.droppedBytes + errors.droppedBytes;
    return shortenOutput({
      text: texts.filter((text) => text !== "").join("\n"),
      droppedBytes,
      digest: createHash("sha256").update(stdout.digest()).update(stderr.digest()).digest("hex"),
      ...(!parts.every(isText) && { binary: { bytes: concat(parts), droppedBytes } }),
    }, ACTION_OUTPUT_MAX_BYTES);
  }
}

/** Removes trailing line endings. A regular expression would take quadratic time for this. */
export function withoutLineEnds(text: string): string {
  let end = text.length;
  while (text[end - 1] === "\n" || text[end - 1] === "\r") end--;
  return text.slice(0, end);
}

/** Keeps the first `END_BYTES` of a stream, and at least as many of its last bytes. */
class StreamCapture {
  readonly #hash = createHash("sha256");
  readonly #head: Uint8Array[] = [];
  #tail: Uint8Array[] = [];
  #headBytes = 0;
  #tailBytes = 0;
  #droppedBytes = 0;

  write(chunk: Uint8Array): void {
    this.#hash.update(chunk);
    const room = Math.min(chunk.length, END_BYTES - this.#headBytes);
    if (room > 0) this.#head.push(chunk.slice(0, room));
    this.#headBytes += room;
    if (room === chunk.length) return;
    this.#tail.push(chunk.slice(room));
    this.#tailBytes += chunk.length - room;
    if (this.#tailBytes < 4 * END_BYTES) return;
    this.#tail = [concat(this.#tail).subarray(-END_BYTES)];
    this.#droppedBytes += this.#tailBytes - END_BYTES;
    this.#tailBytes = END_BYTES;
  }

  /** The kept bytes, in which the gap splits no character of UTF-8, and the size of the gap. */
  kept(): BinaryOutput {
    const head = concat(this.#head);
    const tail = concat(this.#tail);
    if (this.#droppedBytes === 0) return { bytes: concat([head, tail]), droppedBytes: 0 };
    const before = [1, 2, 3].find((count) => !isContinuation(head.at(-count))) ?? 4;
    const after = [0, 1, 2].find((count) => !isContinuation(tail[count])) ?? 3;
    return {
      bytes: concat([head.subarray(0, -before), tail.subarray(after)]),
      droppedBytes: this.#droppedBytes + before + after,
    };
  }

  digest(): Uint8Array {
    return this.#hash.copy().digest();
  }
}

function isText(bytes: Uint8Array): boolean {
  return !bytes.includes(0) && decodeUtf8(bytes) !== undefined;
}
