/**
 * Resets TCP connections (`SO_LINGER` with no time), which Deno has no function for. After an ordinary close,
 * Linux goes on sending the unacknowledged bytes for minutes.
 * @module
 */
import { ipFromBytes, sameAddress } from "../../address.ts";
import type { Address } from "../../platform/runtime.ts";
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  getpeername: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
} as const;

// socket(7), ip(7) and ipv6(7) of Linux.
const SOL_SOCKET = 1;
const SO_LINGER = 13;
const AF_INET = 2;
const AF_INET6 = 10;
const SOCKADDR_IN6_BYTES = 28;

/**
 * Deno does not expose the descriptor of a socket, so the descriptors are probed from the lowest, up to this
 * one. Linux always assigns the lowest that is free.
 */
const DESCRIPTORS_MAX = 16_384;

/** Makes the close of the open connection with these two ends a reset. */
export type PrepareReset = (local: Address, remote: Address) => void;

/**
 * Returns undefined if the C library cannot be opened. Call this during startup, before the permission for the
 * library is revoked.
 */
export function openConnectionReset(): PrepareReset | undefined {
  const calls = openCLibrary(SYMBOLS);
  if (calls === undefined) return undefined;
  const bytes = new Uint8Array(SOCKADDR_IN6_BYTES);
  const length = new Uint32Array(1);
  const hasEnd = (descriptor: number, read: typeof calls.getsockname, end: Address): boolean => {
    length[0] = bytes.length;
    if (read(descriptor, bytes, length) !== 0) return false;
    const address = decodeSocketAddress(bytes);
    return address !== undefined && sameAddress(address, end);
  };
  return (local, remote) => {
    for (let descriptor = 0; descriptor < DESCRIPTORS_MAX; descriptor++) {
      if (!hasEnd(descriptor, calls.getpeername, remote)) continue;
      if (!hasEnd(descriptor, calls.getsockname, local)) continue;
      const onWithoutDelay = Int32Array.of(1, 0);
      calls.setsockopt(
        descriptor,
        SOL_SOCKET,
        SO_LINGER,
        onWithoutDelay,
        onWithoutDelay.byteLength,
      );
      return;
    }
  };
}

/** Reads a `sockaddr_in` or a `sockaddr_in6`; undefined for another family. */
function decodeSocketAddress(bytes: Uint8Array<ArrayBuffer>): Address | undefined {
  const [family] = new Uint16Array(bytes.buffer);
  const port = new DataView(bytes.buffer).getUint16(2);
  if (family === AF_INET) return { host: ipFromBytes(bytes.subarray(4, 8)), port };
  if (family === AF_INET6) return { host: ipFromBytes(bytes.subarray(8, 24)), port };
  return undefined;
}
