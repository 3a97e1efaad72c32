/**
 * Reads values in DER (ITU-T X.690).
 * @module
 */
import { WireError } from "../../../base/errors.ts";

/** Tags of the universal types that certificates use. */
export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Some LDAP servers write each length in four bytes; no certificate needs more than three. */
const LENGTH_MAX_BYTES = 4;

/** One value. */
export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  /** The tag, the length and the content. */
  readonly encoded: Uint8Array;
}

/** Reads values one after another. Each method raises `WireError` if the bytes are malformed. */
export class DerReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Whether all values have been read. */
  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** The next value, which must have the tag if one is given. */
  value(expected?: number): DerValue {
    const start = this.#at;
    const tag = this.#byte();
    if (expected !== undefined && tag !== expected) {
      throw malformedDer(`has the tag ${tag}; expected ${expected}`);
    }
    let length = this.#byte();
    if (length > 0x80) {
      const bytes = length - 0x80;
      if (bytes > LENGTH_MAX_BYTES) throw malformedDer(`has a length of ${bytes} bytes`);
      length = 0;
      for (let index = 0; index < bytes; index++) length = length * 256 + this.#byte();
    }
    const end = this.#at + length;
    if (end > this.#bytes.length) throw malformedDer("ends within a value");
    const content = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return { tag, content, encoded: this.#bytes.subarray(start, end) };
  }

  /** The content of the next value, which must have the tag. */
  next(tag: number): Uint8Array {
    return this.value(tag).content;
  }

  /** The content of the next value if it has the tag. */
  optional(tag: number): Uint8Array | undefined {
    return this.#bytes[this.#at] === tag ? this.next(tag) : undefined;
  }

  /** The values in the next value, by default a sequence. */
  inner(tag: number = TAG.sequence): DerReader {
    return new DerReader(this.next(tag));
  }

  /** All remaining values, each read by `read`. */
  list<T>(read: (reader: DerReader) => T): T[] {
    const found: T[] = [];
    while (!this.isAtEnd) found.push(read(this));
    return found;
  }

  /** The next object identifier, as the hexadecimal digits of its content. */
  oid(): string {
    return this.next(TAG.oid).toHex();
  }

  /** The next bit string, which must consist of whole bytes. */
  bytesOfBits(): Uint8Array {
    const bits = this.next(TAG.bitString);
    if (bits[0] !== 0) throw malformedDer("has a key or a signature with unused bits");
    return bits.subarray(1);
  }

  #byte(): number {
    const byte = this.#bytes[this.#at++];
    if (byte === undefined) throw malformedDer("ends within a value");
    return byte;
  }
}

/** The content of an integer that is not negative. */
export function unsigned(content: Uint8Array): bigint {
  return BigInt(`0x0${content.toHex()}`);
}

/** The error for a certificate that cannot be decoded: `malformed("has no valid time")`. */
export function malformedDer(what: string): WireError {
  return new WireError("malformed", `a certificate ${what}`);
}
