/**
 * Finds the patterns of a set in a text or a stream, in any mixture of spellings.
 *
 * Bytes can be read in several ways: `%25` is three characters, or one. The scan follows all readings at once,
 * each with its own state of the automaton, and merges those that reach the same state. It never reads a byte
 * again, so its time is linear in the text, however many patterns there are and however they overlap.
 * @module
 */
import { PatternPrefix } from "./automaton.ts";
import { Offsets } from "./offsets.ts";
import { BACKSLASH_RUN, NO_CHARACTER, type PatternSet } from "./pattern_set.ts";
import { SPELLING_MAX_BYTES, toBytes } from "./spellings.ts";

/** What follows a text that was cut: an ellipsis, or what is left of half a character. */
const CUT_MARKS = ["…", "\ufffd"].map(toBytes);

/** A pattern in a text, or its start at a place where the text was cut. */
export interface Occurrence {
  readonly start: number;
  readonly end: number;
  readonly prefix: PatternPrefix;
  readonly isCut: boolean;
}

/** One way to read the text so far. */
interface Reading {
  readonly prefix: PatternPrefix;
  /** Where the characters of `prefix` begin. */
  readonly offsets: Offsets;
}

/** The first bytes of a character, and the readings of the text before them. */
interface BegunCharacter {
  readonly bytes: string;
  readonly before: readonly Reading[];
}

/** One pass over a text. Offsets count the bytes of all its chunks. */
export class PatternScan {
  readonly #set: PatternSet;
  readonly #accept: (found: Occurrence) => boolean;
  readonly #initial: readonly Reading[];
  #offset = 0;
  /** The readings that end at `#offset`, within a pattern. */
  #readings: readonly Reading[] = [];
  #begun: readonly BegunCharacter[] = [];

  /** `accept` gets the longest occurrence that ends at an offset. If it returns false, it gets the next one. */
  constructor(set: PatternSet, accept: (found: Occurrence) => boolean) {
    this.#set = set;
    this.#accept = accept;
    this.#initial = [{ prefix: new PatternPrefix(set.sorted), offsets: new Offsets(0) }];
  }

  /** Takes the next bytes. */
  write(bytes: string): void {
    const base = this.#offset;
    // The prefilter misses a pattern whose first characters continue in the next chunk.
    const tail = bytes.length - this.#set.leastLength * SPELLING_MAX_BYTES;
    for (let at = 0; at < bytes.length; at++) {
      const isIdle = this.#readings.length === 0 && this.#begun.length === 0;
      if (isIdle && at < tail) at = Math.min(this.#set.findStart(bytes, at) ?? tail, tail);
      this.#offset = base + at;
      const byte = bytes[at]!;
      if (byte > "\x7f" && CUT_MARKS.some((mark) => bytes.startsWith(mark, at))) this.cut();
      this.#take(byte);
    }
  }

  /** Reports the patterns that have begun, because the text is cut here. */
  cut(): void {
    for (const { length, start, prefix } of this.#listUnfinished()) {
      if (length >= this.#set.leastLength) {
        this.#accept({ start, end: this.#offset, prefix, isCut: true });
      }
    }
  }

  /** The first offset at which the rest of the text may be the start of a pattern. */
  findUndecided(): number {
    return this.#listUnfinished().reduce(
      (first, { start }) => Math.min(first, start),
      this.#offset,
    );
  }

  /** The starts of patterns at the end of the text. `length` counts their complete characters. */
  *#listUnfinished(): Generator<{ length: number; start: number; prefix: PatternPrefix }> {
    for (const { prefix: { unfinished: prefix }, offsets } of this.#readings) {
      if (prefix) yield { length: prefix.length, start: offsets.fromEnd(prefix.length), prefix };
    }
    for (const { bytes, before } of this.#begun) {
      for (const character of this.#set.read(bytes)!.begun) {
        for (const reading of before) {
          const next = advance(reading, character, this.#offset - bytes.length);
          if (next === undefined) continue;
          const { prefix } = next;
          const length = next === reading ? prefix.length : prefix.length - 1;
          yield { length, start: findStart(next), prefix };
        }
      }
    }
  }

  #take(byte: string): void {
    const fresh = { bytes: "", before: this.#readings.length > 0 ? this.#readings : this.#initial };
    const readings: Reading[] = [];
    const begun: BegunCharacter[] = [];
    this.#offset++;
    for (const { bytes: earlier, before } of [...this.#begun, fresh]) {
      const bytes = earlier + byte;
      const spelled = this.#set.read(bytes);
      if (spelled === undefined) continue;
      if (spelled.begun.length > 0) begun.push({ bytes, before });
      for (const character of spelled.complete) {
        for (const reading of before) {
          const next = advance(reading, character, this.#offset - bytes.length);
          if (next === undefined) continue;
          if (character !== NO_CHARACTER) this.#reportWhole(next);
          // A run of backslashes may continue after the end of its pattern.
          if (next.prefix.unfinished || character === "\\") addReading(readings, next);
        }
      }
    }
    this.#readings = readings;
    this.#begun = begun;
  }

  #reportWhole({ prefix: { whole }, offsets }: Reading): void {
    for (let prefix = whole; prefix; prefix = prefix.shorter?.whole) {
      const start = offsets.fromEnd(prefix.length);
      if (this.#accept({ start, end: this.#offset, prefix, isCut: false })) return;
    }
  }
}

/** The reading after a character that begins at `offset`; undefined if that is within no pattern. */
function advance(reading: Reading, character: string, offset: number): Reading | undefined {
  if (character === NO_CHARACTER) {
    // Without this limit, a stream would be held back for as long as it has only blank lines.
    const isNear = offset - reading.offsets.fromEnd(1) < SPELLING_MAX_BYTES;
    return reading.prefix.length > 0 && isNear ? reading : undefined;
  }
  if (character === "\\" && reading.prefix.text.endsWith(BACKSLASH_RUN)) return reading;
  const prefix = reading.prefix.next(character);
  if (prefix.length === 0) return undefined;
  return { prefix, offsets: reading.offsets.append(offset, prefix.length) };
}

/** Adds a reading, unless another one finds all that it would find. */
function addReading(readings: Reading[], added: Reading): void {
  if (readings.some((each) => includes(each, added))) return;
  const index = readings.findIndex((each) => includes(added, each));
  if (index === -1) readings.push(added);
  else readings[index] = added;
}

function includes(reading: Reading, other: Reading): boolean {
  const { prefix } = other;
  // In a text that repeats itself, a new reading may begin within each escape, as at the quote of `\"`.
  const isItsEnd = prefix.length === 1 && reading.prefix.text.endsWith(prefix.text);
  if (prefix !== reading.prefix && !isItsEnd) return false;
  return reading.offsets.fromEnd(prefix.length) <= findStart(other);
}

function findStart({ prefix, offsets }: Reading): number {
  return offsets.fromEnd(prefix.length);
}
