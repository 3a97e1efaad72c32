/**
 * Finds the read position again after a log was edited. A tool such as `sed -i` writes a new file that
 * contains most of the old lines.
 *
 * The last lines that were read serve as _anchors_. A line with a timestamp is identified by that timestamp
 * alone, so it is found even if the edit has changed its text.
 * @module
 */
import { weightOf } from "../../../base/rendezvous.ts";

/** The last lines that are remembered. */
const ANCHORS_MAX = 8;
/** A date with a time in seconds, or a Unix time. */
const STAMP = /(?:\d{4}|[A-Z][a-z]{2}).{1,9}\d\d:\d\d:\d\d[.,\d]*|\b[12]\d{9}\b[.\d]*/;
/** A stamp is looked for in this many characters at the start of a line. */
const STAMP_WITHIN = 120;

/** The hashes of the lines that identify a log. The hash of a line with a timestamp is negative. */
export interface Anchors {
  readonly first: number;
  /** The last lines before the read position, in order. */
  readonly last: readonly number[];
  /**
   * Set if the check has seen lines being appended, which distinguishes a log from a file that a job
   * rewrites.
   */
  readonly hasGrown?: boolean | undefined;
}

/** Some bytes of a file, and the offset of the first one. */
export interface FilePart {
  readonly bytes: Uint8Array;
  readonly offset: number;
}

/** The anchors of a file that begins with `head`, and was read up to the end of `tail`. */
export function makeAnchors(
  head: Uint8Array,
  tail: FilePart,
  hasGrown: boolean | undefined,
): Anchors {
  const last = splitLines(tail).slice(-ANCHORS_MAX).map(({ hash }) => hash);
  return { first: hashFirstLine(head), last, hasGrown };
}

/**
 * Finds the offset after the lines that were already read, in a file that has replaced the anchored one.
 * Returns `lost` if the file is the same log without these lines, and undefined if it is a different log.
 */
export function findEditedPlace(
  { first, last, hasGrown }: Anchors,
  head: Uint8Array,
  end: FilePart,
): number | "lost" | undefined {
  const start = hashFirstLine(head);
  // After a rotation, the new file may begin in the second in which the old one has ended.
  if (start !== first && start === last.at(-1)) return undefined;
  const lines = splitLines(end);
  let best: { readonly count: number; readonly end: number } | undefined;
  for (const [index, { hash, end }] of lines.entries()) {
    if (!last.includes(hash)) continue;
    const count = countInOrder(lines.slice(Math.max(0, index + 1 - last.length), index + 1), last);
    // Lines without timestamps are weak evidence, since a job may repeat them. If in doubt, count them again.
    const isProof = hash < 0 || (hasGrown && 2 * count >= last.length);
    if (isProof && count > (best?.count ?? 0)) best = { count, end };
  }
  return best?.end ?? (start === first && first < 0 ? "lost" : undefined);
}

/** How many of the anchors some lines have in the same order, counted from the last line. */
function countInOrder(
  lines: readonly { readonly hash: number }[],
  anchors: readonly number[],
): number {
  let count = 0;
  let rest = anchors;
  for (const { hash } of lines.toReversed()) {
    const index = rest.lastIndexOf(hash);
    if (index >= 0) [count, rest] = [count + 1, rest.slice(0, index)];
  }
  return count;
}

function hashFirstLine(head: Uint8Array): number {
  return hashLine(decodeBytes(head).split("\n", 1)[0]!);
}

/** The whole lines of a part, each with the offset after it. */
function splitLines({ bytes, offset }: FilePart): { hash: number; end: number }[] {
  let end = offset;
  return decodeBytes(bytes).split("\n").slice(0, -1)
    .map((line) => {
      end += line.length + 1;
      return { hash: hashLine(line), end };
    })
    .slice(offset === 0 ? 0 : 1);
}

function hashLine(line: string): number {
  const stamp = STAMP.exec(line.slice(0, STAMP_WITHIN))?.[0];
  return stamp === undefined ? weightOf("", line) * 2 ** 32 : -1 - weightOf("", stamp) * 2 ** 32;
}

/** One character for each byte. */
function decodeBytes(bytes: Uint8Array): string {
  return new TextDecoder("latin1").decode(bytes);
}
