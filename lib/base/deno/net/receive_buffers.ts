/**
 * Enlarges the receive buffers of UDP sockets (`SO_RCVBUF`), which Deno has no option for. Linux's
 * default holds about 250 small packets: a busy origin would lose reports, and wait a second for them.
 * @module
 */
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  getsockopt: { parameters: ["i32", "i32", "i32", "buffer", "buffer"], result: "i32" },
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
} as const;

// socket(7) of Linux.
const SOL_SOCKET = 1;
const SO_RCVBUF = 8;
const SO_PROTOCOL = 38;
const IPPROTO_UDP = 17;
const INT_BYTES = 4;

/**
 * As in memberlist (`udpRecvBufSize` in net_transport.go). Linux lowers it to `net.core.rmem_max`, and
 * then doubles it.
 */
const WANTED_BYTES = 2 * 1024 * 1024;
/**
 * Deno does not expose the descriptor of a socket, so this many are probed. A daemon that has just started
 * has about 30.
 */
const DESCRIPTORS_MAX = 256;

/**
 * Returns a function that enlarges the buffers of all UDP sockets that are open when it is called. That
 * function does nothing if the C library cannot be opened. Call this during startup, before the permission
 * for the library is revoked.
 */
export function receiveBufferEnlarger(): () => void {
  const calls = openCLibrary(SYMBOLS);
  if (calls === undefined) return () => {};
  const value = new Int32Array(1);
  const length = Uint32Array.of(INT_BYTES);
  const optionOf = (descriptor: number, name: number) =>
    calls.getsockopt(descriptor, SOL_SOCKET, name, value, length) === 0 ? value[0]! : 0;
  return () => {
    for (let descriptor = 0; descriptor < DESCRIPTORS_MAX; descriptor++) {
      if (optionOf(descriptor, SO_PROTOCOL) !== IPPROTO_UDP) continue;
      if (optionOf(descriptor, SO_RCVBUF) >= WANTED_BYTES) continue;
      calls.setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, Int32Array.of(WANTED_BYTES), INT_BYTES);
    }
  };
}
