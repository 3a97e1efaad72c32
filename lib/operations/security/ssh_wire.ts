/**
 * The data types of SSH (RFC 4251 section 5), in which key files and the agent's messages are written.
 * @module
 */
import { concat } from "@std/bytes";
import { WireError } from "../../base/errors.ts";

/** The name of the key type (RFC 8709 section 4). */
export const SSH_ED25519 = "ssh-ed25519";

/** Encodes a `uint32`. */
export function sshNumber(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, value);
  return bytes;
}

/** Encodes a `string`: its length, then its bytes. */
export function sshString(value: Uint8Array | string): Uint8Array {
  const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
  return concat([sshNumber(bytes.length), bytes]);
}

/** Reads values in their order. Each method raises `WireError` at the end of the bytes. */
export class SshReader {
  #rest: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#rest = bytes;
  }

  /** The next bytes, as a view. */
  take(length: number): Uint8Array {
    if (length > this.#rest.length) throw new WireError("truncated", "the SSH data ends early");
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return taken;
  }

  /** A `uint32`. */
  number(): number {
    const { buffer, byteOffset } = this.take(4);
    return new DataView(buffer, byteOffset).getUint32(0);
  }

  /** A `string`, as a view. */
  bytes(): Uint8Array {
    return this.take(this.number());
  }

  /** A `string` in UTF-8. */
  text(): string {
    return new TextDecoder().decode(this.bytes());
  }
}
