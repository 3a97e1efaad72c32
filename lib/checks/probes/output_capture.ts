/**
 * Captures the output of a command for its result: the beginning, the end, and a digest of all of it.
 * @module
 */
import { createHash } from "node:crypto";
import { concat } from "@std/bytes";
import type { CommandOutput } from "../../batch/check.ts";
import { isContinuation, shortenOutput } from "../../batch/long_output.ts";
import type { OutputStream } from "../../host.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../limits.ts";

/**
 * Kept of each end of a stream. The result has half as much, so that its cut covers what the streams
 * have dropped.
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
    const parts = [stdout.bytes(), stderr.bytes()];
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    const texts = parts.map((part) => withoutLineEnds(decoder.decode(part)));
    const droppedBytes = stdout.droppedBytes + stderr.droppedBytes;
    const isText = stdout.isText() && stderr.isText();
    return shortenOutput({
      text: texts.filter((text) => text !== "").join("\n"),
      droppedBytes,
      digest: createHash("sha256").update(stdout.digest()).update(stderr.digest()).digest("hex"),
      ...(!isText && { binary: { bytes: concat(parts), droppedBytes } }),
    }, ACTION_OUTPUT_MAX_BYTES);
  }
}

/** A text without the line ends at its end. A regular expression for them takes quadratic time. */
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
  droppedBytes = 0;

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
    this.droppedBytes += this.#tailBytes - END_BYTES;
    this.#tailBytes = END_BYTES;
  }

  bytes(): Uint8Array {
    return concat([...this.#head, ...this.#tail]);
  }

  digest(): Uint8Array {
    return this.#hash.copy().digest();
  }

  /** Whether the kept bytes are UTF-8 without NUL. The dropped part may split a character. */
  isText(): boolean {
    if (this.droppedBytes === 0) return isText(this.bytes());
    const tail = concat(this.#tail);
    const start = [0, 1, 2].find((index) => !isContinuation(tail[index])) ?? 3;
    return isText(concat(this.#head), { stream: true }) && isText(tail.subarray(start));
  }
}

function isText(bytes: Uint8Array, options?: TextDecodeOptions): boolean {
  try {
    return !new TextDecoder("utf-8", { fatal: true }).decode(bytes, options).includes("\0");
  } catch {
    return false;
  }
}
