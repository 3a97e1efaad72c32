/**
 * The offsets at which the last characters of a text begin. The readings of an ambiguous text share the offsets
 * that they have in common, so the list is immutable.
 * @module
 */

/** A linked list whose skew-binary jump pointers reach any element in logarithmic time. */
export class Offsets {
  readonly #last: number;
  readonly #length: number;
  /** How many of the last offsets are consecutive, as in a text without escapes. */
  readonly #consecutive: number;
  readonly #previous: Offsets;
  readonly #jump: Offsets;

  constructor(last: number, previous?: Offsets) {
    this.#last = last;
    this.#length = previous ? previous.#length + 1 : 1;
    this.#consecutive = previous && previous.#last === last - 1 ? previous.#consecutive + 1 : 1;
    this.#previous = previous ?? this;
    this.#jump = previous ? previous.#findNextJump() : this;
  }

  /** Appends an offset. Only the last `needed` offsets are sure to stay, so that a stream does not fill the memory. */
  append(offset: number, needed: number): Offsets {
    if (this.#length < 2 * needed) return new Offsets(offset, this);
    let kept: Offsets | undefined;
    for (let count = needed - 1; count > 0; count--) kept = new Offsets(this.fromEnd(count), kept);
    return new Offsets(offset, kept);
  }

  /** The offset at which the last `count` characters begin. */
  fromEnd(count: number): number {
    if (count <= this.#consecutive) return this.#last - count + 1;
    const distance = this.#length - this.#jump.#length;
    return distance < count
      ? this.#jump.fromEnd(count - distance)
      : this.#previous.fromEnd(count - 1);
  }

  /** Two jumps of the same distance combine into one. */
  #findNextJump(): Offsets {
    const near = this.#jump;
    const far = near.#jump;
    return this.#length - near.#length === near.#length - far.#length ? far : this;
  }
}
