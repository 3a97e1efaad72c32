/**
 * Reads the new lines of a log file across its rotations.
 *
 * The position in a log consists of one _mark_ for each of its files, both current and rotated. A mark stores
 * how far the file was read, a digest of its first bytes, and a digest of the bytes before that offset. Names
 * and inodes do not identify a file, since rotation renames, copies and compresses it, and inodes are reused.
 * A run therefore pairs files with marks in this order:
 *
 * 1. A file with the inode and the digests of a mark continues that mark.
 * 2. A rotated file that repeats the start of the current file is a copy whose original is not yet truncated.
 *    Its lines are read from the original.
 * 3. A file with the digests of an unpaired mark continues that mark.
 * 4. A current file that is an edited version of the previous one continues after the lines that were read
 *    (`edited_log.ts`).
 * 5. Any other file is read from its start, unless it is older than the last run.
 *
 * If the mark of the previously current file remains unpaired, the run reports that lines may be lost.
 *
 * A job may rewrite its log with identical bytes. Only the modification time shows that; see `isRewritten`. A
 * rewrite that also adds lines looks like an append, which is why the check has the field `rewritten`.
 * @module
 */
import { createHash } from "node:crypto";
import { concat } from "@std/bytes";
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { type Anchors, type FilePart, findEditedPlace, makeAnchors } from "./edited_log.ts";
import {
  alignOffset,
  findEncoding,
  type LogEncoding,
  measureFirstLine,
  measureWholeLines,
  narrowLines,
} from "./line_encoding.ts";
import {
  FILE_TIME_STEP_MS,
  listLogFiles,
  type LogFile,
  type LogListing,
  type LogPaths,
  PartReader,
  RotationError,
} from "./log_files.ts";
import { type LineFilter, MatchCounter } from "./matching_lines.ts";
import { type LogReading, type Loss, startBudget } from "./reading.ts";

/** Bytes in each of the two digests of a mark. */
const DIGEST_BYTES = 1_024;
/**
 * A shorter prefix does not identify a file: another file that reuses the inode may begin with the same
 * bytes.
 */
const DISTINCT_BYTES = 16;
/** Bytes that are searched at a time. A longer line is searched as several. */
const BLOCK_BYTES = 2 * 1024 * 1024;
/** A last line without a line end counts when its file has not changed for this time. */
const UNFINISHED_MS = 60_000;
/** Maximum length of the start of a line that is joined to its rest in the next file. */
const CARRY_MAX_BYTES = 8 * 1024;
/** A time of day or a Unix time, which a job that runs again does not repeat. */
const TIME = /\d\d:\d\d|\d{10}/;
/** The maximum number of attempts of a run, which starts over if files are rotated while it reads. */
const ATTEMPTS = 5;
/** Without a place, this many bytes at the end of the file are searched. */
export const TRIAL_BYTES: number = 10 * 1024 * 1024;

/** How far one file has been read. */
interface Mark extends Pick<LogFile, "identity" | "sizeBytes" | "modifiedMs"> {
  /** In the decompressed content. */
  readonly offset: number;
  /** Digests of the first bytes, and of those before `offset`; absent if the file was never opened. */
  readonly head?: string;
  readonly tail?: string;
  /** Whether nothing was left to read. */
  readonly isDone: boolean;
  /** Whether losing this file may lose lines, because it was the current file or has unread lines. */
  readonly isNeeded?: boolean;
  /** Whether the modification time is old enough that any later change will give the file a different one. */
  readonly isSettled?: boolean;
  /** Whether the current file has the same lines. */
  readonly isCopy?: boolean;
  /** Set only for the current file, and not if it is in UTF-16. */
  readonly anchors?: Anchors | undefined;
}

/** The read position in a log file and its rotated files. */
export interface FilePlace {
  readonly marks: readonly Mark[];
  /** The real path and the inode of the file that was current. */
  readonly target?: string | undefined;
  readonly identity?: string | undefined;
  /** A rotated file that has no mark and is older than this has no new lines. */
  readonly sinceMs: number;
  /** In base64: the start of a line that a rotation has divided. */
  readonly carry?: string | undefined;
  readonly encoding?: LogEncoding;
}

/** What to read of a log file. */
export interface FileLogOptions extends Omit<LogPaths, "lastTarget"> {
  readonly filter: LineFilter;
  /**
   * Where to start. `end` reads nothing, and returns the position at the end. `trial` reads the last
   * `TRIAL_BYTES`.
   */
  readonly from: FilePlace | "end" | "trial";
  /** Whether each change of the file gives it a new content, so that it has no rotated files. */
  readonly isRewritten?: boolean;
  /** Whether the time for reading is over. Default: `startBudget`. */
  isSpent?(): boolean;
}

/** Whether the current file was read to its end, and has not changed since. */
export function isAtEnd(place: FilePlace, file: LogFile): boolean {
  const mark = findCurrentMark(place, file);
  return mark !== undefined && mark.isDone && isUnchanged(file, mark);
}

/** Whether a file is the one that was current at this position, even if renamed. Rejects with `HostError`. */
export async function isFileOf(
  place: FilePlace,
  file: LogFile,
  context: ProbeContext,
): Promise<boolean> {
  const { offset = 0, head } = findCurrentMark(place, file) ?? {};
  const parts = new PartReader(context);
  try {
    return offset > 0 &&
      digest(await parts.bytes(file, 0, Math.min(offset, DIGEST_BYTES))) === head;
  } finally {
    parts.close();
  }
}

function findCurrentMark({ marks, identity }: FilePlace, file: LogFile): Mark | undefined {
  return marks.find((mark) => mark.identity === identity && identity === file.identity);
}

/** Reads a log file. Rejects with `HostError`; the position is then unchanged. */
export async function readFileLog(
  options: FileLogOptions,
  context: ProbeContext,
): Promise<LogReading<FilePlace>> {
  const { from, isSpent = startBudget(context) } = options;
  const lastTarget = typeof from === "object" ? from.target : undefined;
  for (let attempt = 1;; attempt++) {
    const parts = new PartReader(context);
    try {
      const listed = await listLogFiles({ ...options, lastTarget }, context);
      const files = options.isRewritten ? { ...listed, rotated: [] } : listed;
      const run = new FileRun({ ...options, files, parts, isSpent }, context);
      if (from === "trial") return await run.tryEnd();
      const reading = await (from === "end" ? run.skipToEnd() : run.continueAt(from));
      await run.requireSameStart();
      return reading;
    } catch (error) {
      if (!(error instanceof RotationError) || attempt === ATTEMPTS) throw error;
    } finally {
      parts.close();
    }
  }
}

interface FileRunOptions extends FileLogOptions {
  readonly files: LogListing;
  readonly parts: PartReader;
  isSpent(): boolean;
}

/** One attempt to read the files of a listing. */
class FileRun {
  readonly #options: FileRunOptions;
  readonly #current: LogFile | undefined;
  /** The oldest first. */
  readonly #all: readonly LogFile[];
  readonly #parts: PartReader;
  readonly #matches: MatchCounter;
  readonly #nowMs: number;
  readonly #heads = new Map<LogFile, Uint8Array>();
  readonly #marks = new Map<LogFile, Mark>();
  #carry: Uint8Array = new Uint8Array();
  #encoding: LogEncoding;
  #isBehind = false;
  #hasRead = false;
  #loss: Loss | undefined;

  constructor(options: FileRunOptions, context: ProbeContext) {
    const { current, rotated } = options.files;
    this.#options = options;
    this.#current = current;
    this.#all = current ? [...rotated, current] : rotated;
    this.#parts = options.parts;
    this.#encoding = typeof options.from === "object" ? options.from.encoding : undefined;
    this.#matches = new MatchCounter(options.filter, context);
    this.#nowMs = context.host.services.clock.wallMs();
  }

  async skipToEnd(): Promise<LogReading<FilePlace>> {
    for (const file of this.#all) {
      const isCopy = await this.#isCopy(file, false);
      this.#marks.set(file, { ...await this.#markEnd(file), ...isCopy && { isCopy } });
    }
    return this.#result([], 0);
  }

  async tryEnd(): Promise<LogReading<FilePlace>> {
    const file = this.#current;
    if (file === undefined) return { ...this.#result([], 0), isMissing: true };
    const encoding = await this.#findEncoding(file);
    let offset = alignOffset(Math.max(0, file.sizeBytes - TRIAL_BYTES), encoding);
    if (offset > 0) {
      offset += measureFirstLine(await this.#parts.bytes(file, offset, BLOCK_BYTES), encoding);
    }
    await this.#search((await this.#readLines(file, offset)).rest);
    return this.#result([], 0);
  }

  async continueAt(place: FilePlace): Promise<LogReading<FilePlace>> {
    const current = this.#current;
    this.#carry = Uint8Array.fromBase64(place.carry ?? "");
    const isKept = (mark: Mark) =>
      !this.#options.isRewritten ||
      (current?.identity === mark.identity && isUnchanged(current, mark));
    const left = new Set(place.marks.filter(isKept));
    const own = new Map<LogFile, Mark>();
    for (const file of this.#all) {
      const mark = [...left].find(({ identity }) => identity === file.identity);
      if (mark === undefined) continue;
      const isOwn = isUnchanged(file, mark) ||
        (!mark.isCopy && file.decompressor === undefined && await this.#continues(file, mark));
      if (isOwn && left.delete(mark)) own.set(file, mark);
    }
    const isUncut = current !== undefined && (own.get(current)?.offset ?? 0) > 0;
    const copies: LogFile[] = [];
    const fresh: LogFile[] = [];
    for (const file of this.#all) {
      let mark = own.get(file);
      if (mark?.isDone && isUnchanged(file, mark) && !(file === current && this.#carry.length)) {
        this.#marks.set(file, { ...mark, ...this.#describe(file) });
        continue;
      }
      if (this.#hasRead && this.#options.isSpent()) this.#isBehind = true;
      if (this.#isBehind) {
        if (mark !== undefined) this.#marks.set(file, { ...mark, isDone: false, isNeeded: true });
        continue;
      }
      try {
        if (mark === undefined && await this.#isCopy(file, isUncut)) {
          copies.push(file);
          continue;
        }
        mark ??= await this.#takeMark(file, left) ?? await this.#takeEditedMark(file, left, place);
        const isOld = mark === undefined && file !== current && file.modifiedMs < place.sinceMs;
        if (!mark?.offset && !isOld && file !== current) fresh.push(file);
        // A file is closed if it is compressed or a newer file has content. No writer completes its last line
        // then.
        const isClosed = file !== current && (file.decompressor !== undefined ||
          this.#all.slice(this.#all.indexOf(file) + 1).some(({ sizeBytes }) => sizeBytes > 0));
        const next = isOld ? await this.#markEnd(file) : await this.#read(file, mark, isClosed);
        this.#marks.set(file, next);
      } catch (error) {
        const isDamaged = error instanceof HostError && !(error instanceof RotationError);
        if (!isDamaged || file.decompressor === undefined) throw error;
        this.#loss = { reason: error.message };
        this.#marks.set(file, await this.#markEnd(file));
      }
    }
    if (!this.#isBehind) {
      this.#loss ??= this.#findLoss(place, { left: [...left], fresh, copies });
      // After the truncation, the earlier copies are ordinary rotated files.
      for (const [file, mark] of isUncut ? [] : this.#marks) {
        this.#marks.set(file, { ...mark, isCopy: false });
      }
    }
    await this.#markCopies(copies);
    return this.#result(this.#isBehind ? [...left] : [], place.sinceMs);
  }

  /**
   * Rejects with `RotationError` if the current file was truncated during the run. If it has regrown to its
   * listed size, the reads do not notice that, and its mark would mix old and new content.
   */
  async requireSameStart(): Promise<void> {
    const file = this.#current;
    const head = file && this.#heads.get(file);
    if (file === undefined || head === undefined) return;
    if (digest(await this.#parts.bytes(file, 0, DIGEST_BYTES)) === digest(head)) return;
    throw new RotationError(`${file.path} is being truncated`);
  }

  /** `left` are the marks that no file continues; `fresh` the rotated files that were read from their start. */
  #findLoss(
    place: FilePlace,
    { left, fresh, copies }: {
      left: readonly Mark[];
      fresh: readonly LogFile[];
      copies: readonly LogFile[];
    },
  ): Loss | undefined {
    const hasCopy = [...this.#marks.values()].some(({ isCopy }) => isCopy);
    const isLost = left.some(({ isNeeded, offset }) =>
      isNeeded && !hasCopy && (offset > 0 || fresh.length === 0)
    );
    const { path } = this.#options;
    if (isLost) {
      return {
        reason: `${path} was truncated or replaced, and no rotated file has its last lines`,
      };
    }
    // An empty file has no digest to search for. It can have been rotated away only if all older files are
    // gone.
    const wasEmpty = !place.marks.some(({ identity, offset }) =>
      identity === place.identity && offset > 0
    );
    const isOverrun = wasEmpty && fresh.length > 1 &&
      fresh.length + copies.length === this.#options.files.rotated.length;
    return isOverrun ? { reason: `${path} was rotated more often than files are kept` } : undefined;
  }

  /**
   * Marks rotated copies as read. A copy that is longer than what was read of the original gets no mark, so
   * that the next run examines it again.
   */
  async #markCopies(copies: readonly LogFile[]): Promise<void> {
    const readBytes = (this.#current && this.#marks.get(this.#current)?.offset) ?? 0;
    for (const file of copies) {
      if (file.decompressor === undefined && (file.sizeBytes || Infinity) > readBytes) continue;
      this.#marks.set(file, { ...await this.#markEnd(file), isCopy: true });
    }
  }

  /** Finds the mark that a file continues, and removes it from `left`. */
  async #takeMark(file: LogFile, left: Set<Mark>): Promise<Mark | undefined> {
    const marks = [...left].filter((mark) =>
      mark.offset > 0 && (file !== this.#current || mark.isNeeded)
    );
    for (
      const mark of marks.sort((a, b) =>
        b.offset - a.offset || Number(b.isNeeded) - Number(a.isNeeded)
      )
    ) {
      if (await this.#continues(file, mark) && left.delete(mark)) return mark;
    }
    return undefined;
  }

  /**
   * If the current file is an edited version of the previous one, returns its mark and removes the old mark
   * from `left`.
   */
  async #takeEditedMark(
    file: LogFile,
    left: Set<Mark>,
    { identity }: FilePlace,
  ): Promise<Mark | undefined> {
    const mark = [...left].find((each) => each.identity === identity);
    if (file !== this.#current || file.identity === identity || !mark?.anchors) return undefined;
    const offset = Math.max(0, file.sizeBytes - BLOCK_BYTES);
    const end = { bytes: await this.#parts.bytes(file, offset, BLOCK_BYTES), offset };
    const found = findEditedPlace(mark.anchors, await this.#head(file), end);
    if (found === undefined) return undefined;
    left.delete(mark);
    if (found === "lost") {
      this.#loss = { reason: `${file.path} was edited, and lacks its last lines` };
    }
    return { ...mark, ...this.#describe(file), offset: found === "lost" ? file.sizeBytes : found };
  }

  async #continues(file: LogFile, mark: Mark): Promise<boolean> {
    const { offset, head, tail } = mark;
    if (head === undefined) return false;
    const isVague = offset < DISTINCT_BYTES && !mark.isNeeded;
    if (isVague && file.modifiedMs !== mark.modifiedMs) return false;
    if (offset === 0) return true;
    if (digest((await this.#head(file)).subarray(0, offset)) !== head) return false;
    return isOnlyCompressed(file, mark) || digest(await this.#before(file, offset)) === tail;
  }

  /** `isUncut`: the current file still has the lines that the last run has read. */
  async #isCopy(file: LogFile, isUncut: boolean): Promise<boolean> {
    const current = this.#current;
    if (current === undefined || file === current) return false;
    const mayBeCopied = file.decompressor === undefined &&
      file === this.#options.files.rotated.at(-1);
    if (!isUncut && !mayBeCopied) return false;
    if (file.sizeBytes === 0) return true;
    const original = await this.#head(current);
    const head = await this.#head(file);
    const common = Math.min(original.length, head.length);
    if (common === 0) return false;
    if (digest(original.subarray(0, common)) !== digest(head.subarray(0, common))) return false;
    if (file.decompressor !== undefined) return true;
    // The original may have grown since it was listed, and the copy with it.
    const { sizeBytes } = file;
    const grown = sizeBytes > current.sizeBytes ? { ...current, sizeBytes } : current;
    const same = await this.#before(file, sizeBytes);
    try {
      return digest(same) === digest(await this.#before(grown, sizeBytes));
    } catch (error) {
      if (error instanceof RotationError && grown !== current && !isUncut) return false;
      throw error;
    }
  }

  /** Reads a file from its mark or its start, and returns its next mark. */
  async #read(file: LogFile, mark: Mark | undefined, isClosed: boolean): Promise<Mark> {
    if (mark !== undefined && isOnlyCompressed(file, mark)) {
      return { ...mark, ...this.#describe(file) };
    }
    const head = await this.#head(file);
    const encoding = await this.#findEncoding(file);
    const isAnew = mark !== undefined && file === this.#current &&
      isRewritten(file, mark, narrowLines(head, encoding));
    // An append updates the time before the size, so wait before treating a new time alone as a rewrite.
    if (isAnew && !this.#describe(file).isSettled) return { ...mark, identity: file.identity };
    const start = isAnew ? 0 : alignOffset(mark?.offset ?? 0, encoding);
    if (start > 0 && file === this.#current) {
      // The rest of the carried-over line never arrived, so search the part that we have.
      await this.#search(this.#carry);
      this.#carry = new Uint8Array();
    }
    const { rest, last, end } = await this.#readLines(file, start);
    let offset = end;
    let isDone = !this.#isBehind;
    if (isDone && rest.length > 0) {
      if (isClosed) this.#carry = rest.slice(-CARRY_MAX_BYTES);
      else if (this.#nowMs - file.modifiedMs >= UNFINISHED_MS && await this.#search(rest)) {
        if (start === 0) this.#carry = new Uint8Array();
      } else isDone = false;
    }
    if (!isDone) offset = Math.max(start, end - rest.length);
    const hasGrown = start > 0 && (offset > start || mark?.anchors?.hasGrown);
    const held = end - offset;
    const tail = last.subarray(0, last.length - held).subarray(-DIGEST_BYTES);
    return {
      ...this.#describe(file),
      offset,
      head: digest(head.subarray(0, offset)),
      tail: digest(tail),
      anchors: await this.#findAnchors(
        file,
        { bytes: tail, offset: offset - tail.length },
        hasGrown,
      ),
      isDone,
      ...this.#isBehind && { isNeeded: true },
    };
  }

  /**
   * Searches the complete lines from an offset, until the file ends or the time is up. In the result, `end`
   * is the offset after the bytes that were read, and `rest` is the unfinished last line. `last` contains
   * that line, and enough bytes before it for a digest.
   */
  async #readLines(
    file: LogFile,
    start: number,
  ): Promise<{ end: number; rest: Uint8Array; last: Uint8Array }> {
    let last = await this.#before(file, start);
    let rest = start === 0 ? this.#carry : new Uint8Array();
    const expected = file.decompressor ? BLOCK_BYTES : Math.max(1, file.sizeBytes - start);
    const blockBytes = Math.min(BLOCK_BYTES, expected);
    // Shared memory, which a worker thread reads without a copy. One is filled while one is searched.
    const buffers = [0, 1].map(() =>
      new Uint8Array(new SharedArrayBuffer(2 * blockBytes + CARRY_MAX_BYTES))
    );
    let end = start;
    let searching: Promise<unknown> | undefined;
    for (let turn = 0;; turn++) {
      const buffer = buffers[turn % 2]!;
      buffer.set(rest);
      const space = buffer.subarray(rest.length, rest.length + blockBytes);
      const [count] = await Promise.all([this.#parts.fill(file, end, space), searching]);
      if (count === 0) break;
      end += count;
      const filled = buffer.subarray(0, rest.length + count);
      let whole = measureWholeLines(filled, this.#encoding);
      if (whole === 0 && filled.length > BLOCK_BYTES) {
        whole = alignOffset(filled.length, this.#encoding);
      }
      if (whole > 0 && start === 0) this.#carry = new Uint8Array();
      rest = filled.subarray(whole);
      const kept = rest.length + DIGEST_BYTES;
      last = concat([last, space.subarray(Math.max(0, count - kept), count)]).subarray(-kept);
      searching = this.#search(filled.subarray(0, whole));
      this.#hasRead = true;
      const hasMore = file.decompressor ? count === blockBytes : end < file.sizeBytes;
      if (hasMore && whole > 0 && this.#options.isSpent()) this.#isBehind = true;
      if (!hasMore || this.#isBehind) break;
    }
    await searching;
    return { end, rest, last };
  }

  #search(lines: Uint8Array): Promise<boolean> {
    return this.#matches.add(narrowLines(lines, this.#encoding));
  }

  /** Sets the encoding of what is searched next. Rejects if no pattern can match in it. */
  async #findEncoding(file: LogFile): Promise<LogEncoding> {
    this.#encoding = findEncoding(file.path, await this.#head(file), this.#encoding);
    return this.#encoding;
  }

  /** A mark at the end of a file, which skips its existing lines. */
  async #markEnd(file: LogFile): Promise<Mark> {
    const mark = { ...this.#describe(file), offset: 0, isDone: true };
    if (file.decompressor !== undefined) return mark;
    if (file === this.#current) await this.#findEncoding(file);
    const head = digest(await this.#head(file));
    const offset = file.sizeBytes;
    const bytes = await this.#before(file, offset);
    const anchors = await this.#findAnchors(file, { bytes, offset: offset - bytes.length }, false);
    return { ...mark, offset, head, tail: digest(bytes), anchors };
  }

  async #findAnchors(
    file: LogFile,
    tail: FilePart,
    hasGrown: boolean | undefined,
  ): Promise<Anchors | undefined> {
    if (file !== this.#current || this.#encoding !== undefined) return undefined;
    return makeAnchors(await this.#head(file), tail, hasGrown);
  }

  #describe(file: LogFile): Omit<Mark, "offset" | "isDone"> {
    const { identity, sizeBytes, modifiedMs } = file;
    const isSettled = this.#nowMs - modifiedMs > FILE_TIME_STEP_MS;
    // While the new file is empty, the writer may still have the newest rotated file open.
    const mayGrow = !this.#current?.sizeBytes && file === this.#options.files.rotated.at(-1) &&
      this.#nowMs - modifiedMs < UNFINISHED_MS;
    const isNeeded = file === this.#current || mayGrow;
    return { identity, sizeBytes, modifiedMs, isSettled, isNeeded };
  }

  /** The first bytes of a file. */
  async #head(file: LogFile): Promise<Uint8Array> {
    const head = this.#heads.get(file) ?? await this.#parts.bytes(file, 0, DIGEST_BYTES);
    this.#heads.set(file, head);
    return head;
  }

  /** Caches the last result of `#before`, because a compressed file cannot be read backwards. */
  #lastBefore: { file: LogFile; offset: number; bytes: Uint8Array } | undefined;

  /** The `DIGEST_BYTES` bytes before an offset; fewer if the file is shorter. */
  async #before(file: LogFile, offset: number): Promise<Uint8Array> {
    if (offset <= DIGEST_BYTES) return (await this.#head(file)).subarray(0, offset);
    if (this.#lastBefore?.file !== file || this.#lastBefore.offset !== offset) {
      const bytes = await this.#parts.bytes(file, offset - DIGEST_BYTES, DIGEST_BYTES);
      this.#lastBefore = { file, offset, bytes };
    }
    return this.#lastBefore.bytes;
  }

  #result(unpaired: readonly Mark[], sinceMs: number): LogReading<FilePlace> {
    const current = this.#current;
    const open = this.#all.filter((file) => !this.#marks.get(file)?.isDone);
    const newestMs = Math.min(
      this.#all.at(-1)?.modifiedMs ?? sinceMs,
      this.#nowMs,
      ...open.map(({ modifiedMs }) => modifiedMs),
    );
    return {
      place: {
        marks: [...this.#marks.values(), ...unpaired],
        target: current?.path,
        identity: current?.identity,
        sinceMs: this.#isBehind ? sinceMs : newestMs,
        carry: this.#carry.length === 0 ? undefined : this.#carry.toBase64(),
        encoding: this.#encoding,
      },
      matches: this.#matches,
      isBehind: this.#isBehind,
      loss: this.#loss,
      isMissing: this.#all.length === 0,
    };
  }
}

function isUnchanged({ sizeBytes, modifiedMs }: LogFile, mark: Mark): boolean {
  return sizeBytes === mark.sizeBytes && modifiedMs === mark.modifiedMs;
}

/**
 * Whether a file that still has the bytes of its mark was rewritten. It was not if it was only touched, if it
 * begins with a timestamp, or if it is a copy of a growing log, as made by `sed -i`. Times are compared in
 * whole seconds, since some hosts report no more.
 */
function isRewritten(file: LogFile, mark: Mark, head: Uint8Array): boolean {
  return file.sizeBytes > 0 && file.sizeBytes === mark.sizeBytes && !file.isTouched &&
    !(mark.anchors?.hasGrown && file.identity !== mark.identity) &&
    Math.floor(file.modifiedMs / 1_000) > Math.floor(mark.modifiedMs / 1_000) &&
    !TIME.test(new TextDecoder().decode(head));
}

/**
 * Whether a file was compressed without new lines. Compressors preserve the modification time of their input.
 */
function isOnlyCompressed({ decompressor, modifiedMs }: LogFile, mark: Mark): boolean {
  return decompressor !== undefined && mark.isDone && mark.isSettled === true &&
    modifiedMs === mark.modifiedMs;
}

function digest(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("base64").slice(0, 16);
}
