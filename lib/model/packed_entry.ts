/**
 * Reads the entry of a small file in a list without the general decoder, which takes over twice as long.
 * Nearly all entries of a large list have this form:
 *
 *     ["file", PATH, MODE, SIZE, [DIGEST], [PIECE, OFFSET]]
 *
 * The bytes are those of the MessagePack specification, section "Formats".
 * @module
 */

/** An array of six, and the text "file". */
const START = [0x96, 0xa4, 0x66, 0x69, 0x6c, 0x65];
/** An array of one, or of two, and the head of a digest. */
const [BEFORE_DIGEST, BEFORE_PIECE] = [[0x91, 0xc4, 32], [0x92, 0xc4, 32]];
const [FIXSTR, STR_8, UINT_8, UINT_32] = [0xa0, 0xd9, 0xcc, 0xce];

/** The fields of such an entry. The caller checks their bounds. */
export interface PackedEntry {
  readonly type: "file";
  readonly path: string;
  readonly mode: number;
  readonly size: number;
  readonly digests: readonly string[];
  readonly pack: { readonly piece: string; readonly offset: number };
}

/** Undefined if the bytes have any other form, or the path is long or not ASCII. */
export function readPackedEntry(bytes: Uint8Array): PackedEntry | undefined {
  const reader = new FormReader(bytes);
  reader.expect(START);
  const [path, mode, size] = [reader.asciiText(), reader.count(), reader.count()];
  reader.expect(BEFORE_DIGEST);
  const digests = [reader.digest()];
  reader.expect(BEFORE_PIECE);
  const pack = { piece: reader.digest(), offset: reader.count() };
  return reader.hasMatchedAll ? { type: "file", path, mode, size, digests, pack } : undefined;
}

/** After a byte that does not match, its results mean nothing. */
class FormReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  #matches = true;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get hasMatchedAll(): boolean {
    return this.#matches && this.#at === this.#bytes.length;
  }

  expect(expected: readonly number[]): void {
    for (const byte of expected) if (this.#byte() !== byte) this.#matches = false;
  }

  count(): number {
    const head = this.#byte();
    if (head < 0x80) return head;
    if (head < UINT_8 || head > UINT_32) this.#matches = false;
    let value = 0;
    for (let left = 1 << (head - UINT_8); this.#matches && left > 0; left--) {
      value = 256 * value + this.#byte();
    }
    return value;
  }

  asciiText(): string {
    const head = this.#byte();
    if (head !== STR_8 && (head & 0xe0) !== FIXSTR) this.#matches = false;
    const codes: number[] = [];
    for (let left = head === STR_8 ? this.#byte() : head - FIXSTR; left > 0; left--) {
      const code = this.#byte();
      if (code >= 0x80) this.#matches = false;
      codes.push(code);
    }
    return String.fromCharCode(...codes);
  }

  digest(): string {
    return this.#bytes.subarray(this.#at, this.#at += 32).toHex();
  }

  #byte(): number {
    return this.#bytes[this.#at++] ?? 0;
  }
}
