/**
 * Finds the place in a log again after an edit, as by `sed -i`, which writes another file with most of
 * the old lines. The last lines that were read serve as _anchors_. A line with a date and a time is known
 * by these alone, so it is also found if the edit has changed its words.
 * @module
 */
import { weightOf } from "../../../base/rendezvous.ts";

/** The last lines that are remembered. */
const ANCHORS_MAX = 8;
/** A date with a time in seconds, or a Unix time. */
const STAMP = /(?:\d{4}|[A-Z][a-z]{2}).{1,9}\d\d:\d\d:\d\d[.,\d]*|\b[12]\d{9}\b[.\d]*/;
/** A stamp is looked for in this many characters at the start of a line. */
const STAMP_WITHIN = 120;

/** The lines by which a log is known, as hashes. That of a line with a stamp is negative. */
export interface Anchors {
  readonly first: number;
  /** The last lines before the place, in their order. */
  readonly last: readonly number[];
  /** Set if lines were appended while the log was watched, which a job's new file does not show. */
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
 * The offset after the lines that were read, in a file that has replaced the one of some anchors. It is
 * `lost` if the file is the same log without these lines, and undefined if it is another log.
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
    // A job may repeat its lines, unless they have stamps. In doubt, a line counts again.
    const isProof = hash < 0 || hasGrown && 2 * count >= last.length;
    if (isProof && count > (best?.count ?? 0)) best = { count, end };
  }
  return best?.end ?? (start === first && first < 0 ? "lost" : undefined);
}

/** How many of the anchors some lines have in the same order, counted from the last line. */
function countInOrder(
  lines: readonly { readonly hash: number }[],
  anchors: readonly number[],
): number {
  let [count, rest] = [0, anchors];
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
    .map((line) => ({ hash: hashLine(line), end: end += line.length + 1 }))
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
