/**
 * Sets the options of sockets that Deno has no function for. Deno does not expose the descriptor of a socket,
 * so the descriptors are probed from the lowest. Linux always assigns the lowest that is free.
 * @module
 */
import { ipFromBytes, sameAddress } from "../../address.ts";
import type { Address } from "../../platform/runtime.ts";
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  getpeername: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
} as const;

// socket(7), ip(7) and ipv6(7) of Linux.
const SOL_SOCKET = 1;
const SO_RCVBUF = 8;
const SO_LINGER = 13;
const SO_PROTOCOL = 38;
const IPPROTO_UDP = 17;
const AF_INET = 2;
const AF_INET6 = 10;
const SOCKADDR_IN6_BYTES = 28;

/**
 * As in memberlist (`udpRecvBufSize` in net_transport.go). Linux lowers it to `net.core.rmem_max`, and
 * then doubles it.
 */
const RECEIVE_BUFFER_BYTES = 2 * 1024 * 1024;
/** How many descriptors are probed. A daemon that has just started has about 30. */
const DESCRIPTORS_MAX = { atStart: 256, later: 16_384 };

/**
 * Returns undefined if the C library cannot be opened. Call this during startup, before the permission for the
 * library is revoked.
 */
export function openSocketOptions(): SocketOptions | undefined {
  const calls = openCLibrary(SYMBOLS);
  return calls && new SocketOptions(calls);
}

/** The options of the sockets of this process. */
export class SocketOptions {
  readonly #calls: Deno.DynamicLibrary<typeof SYMBOLS>["symbols"];
  /** Receive the results of the calls. */
  readonly #bytes = new Uint8Array(SOCKADDR_IN6_BYTES);
  readonly #length = new Uint32Array(1);

  constructor(calls: Deno.DynamicLibrary<typeof SYMBOLS>["symbols"]) {
    this.#calls = calls;
  }

  /**
   * Enlarges the receive buffers of the open UDP sockets (`SO_RCVBUF`). Linux's default holds about 250 small
   * packets: a busy origin would lose reports, and wait a second for them.
   */
  enlargeReceiveBuffers(): void {
    for (let descriptor = 0; descriptor < DESCRIPTORS_MAX.atStart; descriptor++) {
      if (this.#get(descriptor, SO_PROTOCOL) !== IPPROTO_UDP) continue;
      if (this.#get(descriptor, SO_RCVBUF) >= RECEIVE_BUFFER_BYTES) continue;
      this.#set(descriptor, SO_RCVBUF, Int32Array.of(RECEIVE_BUFFER_BYTES));
    }
  }

  /**
   * Makes the close of the open TCP connection with these two ends a reset (`SO_LINGER` with no time). After an
   * ordinary close, Linux goes on sending the unacknowledged bytes for minutes.
   */
  prepareReset(local: Address, remote: Address): void {
    for (let descriptor = 0; descriptor < DESCRIPTORS_MAX.later; descriptor++) {
      if (!this.#hasEnd(descriptor, "getpeername", remote)) continue;
      if (!this.#hasEnd(descriptor, "getsockname", local)) continue;
      const onWithoutDelay = Int32Array.of(1, 0);
      return this.#set(descriptor, SO_LINGER, onWithoutDelay);
    }
  }

  /** Returns 0 if the descriptor is no socket. */
  #get(descriptor: number, option: number): number {
    const value = new Int32Array(1);
    this.#length[0] = value.byteLength;
    const status = this.#calls.getsockopt(descriptor, SOL_SOCKET, option, value, this.#length);
    return status === 0 ? value[0]! : 0;
  }

  #set(descriptor: number, option: number, value: Int32Array<ArrayBuffer>): void {
    this.#calls.setsockopt(descriptor, SOL_SOCKET, option, value, value.byteLength);
  }

  #hasEnd(descriptor: number, call: "getsockname" | "getpeername", end: Address): boolean {
    this.#length[0] = this.#bytes.length;
    if (this.#calls[call](descriptor, this.#bytes, this.#length) !== 0) return false;
    const address = decodeSocketAddress(this.#bytes);
    return address !== undefined && sameAddress(address, end);
  }
}

/** Reads a `sockaddr_in` or a `sockaddr_in6`; undefined for another family. */
function decodeSocketAddress(bytes: Uint8Array<ArrayBuffer>): Address | undefined {
  const [family] = new Uint16Array(bytes.buffer);
  const port = new DataView(bytes.buffer).getUint16(2);
  if (family === AF_INET) return { host: ipFromBytes(bytes.subarray(4, 8)), port };
  if (family === AF_INET6) return { host: ipFromBytes(bytes.subarray(8, 24)), port };
  return undefined;
}
