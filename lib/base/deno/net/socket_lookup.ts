/**
 * Asks the kernel for one TCP socket by its two ends, with sock_diag(7). That takes microseconds, while a reading of
 * `/proc/net/tcp` walks the kernel's whole table. Only the kernel, or a holder of `CAP_NET_ADMIN`, can answer.
 * @module
 */
import { ipToBytes } from "../../address.ts";
import type { Address } from "../../platform/runtime.ts";
import { openCLibrary } from "../startup/c_library.ts";

const SYMBOLS = {
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  send: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize" },
  recv: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize" },
  close: { parameters: ["i32"], result: "i32" },
} as const;

// socket(2), netlink(7) and sock_diag(7) of Linux.
const [AF_INET, AF_INET6, AF_NETLINK] = [2, 10, 16];
const [SOCK_DGRAM, SOCK_NONBLOCK, SOCK_CLOEXEC] = [2, 0o4000, 0o2000000];
const [NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST] = [4, 20, 1];
const [IPPROTO_TCP, TCP_ESTABLISHED] = [6, 1];

/** Offsets in a `nlmsghdr`. Apart from ports, numbers are little-endian, as on x86-64 and ARM64. */
const HEADER = { length: 0, type: 4, flags: 6 };
/** Offsets in the `inet_diag_req_v2` after such a header, and the size of both. */
const REQUEST = { family: 16, ports: 24, source: 28, destination: 44, cookie: 64, bytes: 72 };
/** The same for an `inet_diag_msg`. */
const ANSWER = { state: 17, ports: 20, userId: 80, inode: 84, bytes: 88 };

/** The two ends of a connection, as this program sees them. */
export interface ConnectionEnds {
  readonly local: Address;
  readonly remote: Address;
}

/**
 * Returns undefined if the C library cannot be opened. Call this during startup, before the permission for the
 * library is revoked.
 */
export function openSocketLookup(): SocketLookup | undefined {
  const calls = openCLibrary(SYMBOLS);
  return calls && new SocketLookup(calls);
}

/** Finds the owners of sockets in the network namespace of this process. It never blocks. */
export class SocketLookup {
  readonly #calls: Deno.DynamicLibrary<typeof SYMBOLS>["symbols"];

  constructor(calls: Deno.DynamicLibrary<typeof SYMBOLS>["symbols"]) {
    this.#calls = calls;
  }

  /** The owner of the open socket at the other end; `undefined` if the kernel does not name one. */
  findPeerUserId(ends: ConnectionEnds): number | undefined {
    const request = encodeRequest(ends);
    const answer = request && this.#ask(request);
    return answer && decodeOwner(answer, ends);
  }

  #ask(request: Uint8Array<ArrayBuffer>): DataView | undefined {
    const type = SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
    const descriptor = this.#calls.socket(AF_NETLINK, type, NETLINK_SOCK_DIAG);
    if (descriptor < 0) return undefined;
    try {
      // The kernel has answered when `send` returns. `recv` drops the attributes that follow the message.
      this.#calls.send(descriptor, request, BigInt(request.length), 0);
      const answer = new Uint8Array(ANSWER.bytes);
      const length = this.#calls.recv(descriptor, answer, BigInt(answer.length), 0);
      return Number(length) === answer.length ? new DataView(answer.buffer) : undefined;
    } finally {
      this.#calls.close(descriptor);
    }
  }
}

/** The source of the wanted socket is the remote end. A request for IPv4 also finds an IPv6 socket that maps it. */
function encodeRequest({ local, remote }: ConnectionEnds): Uint8Array<ArrayBuffer> | undefined {
  const [source, destination] = [ipToBytes(remote.host), ipToBytes(local.host)];
  if (source.length !== destination.length) return undefined;
  const bytes = new Uint8Array(REQUEST.bytes);
  const view = new DataView(bytes.buffer);
  view.setUint32(HEADER.length, bytes.length, true);
  view.setUint16(HEADER.type, SOCK_DIAG_BY_FAMILY, true);
  view.setUint16(HEADER.flags, NLM_F_REQUEST, true);
  bytes.set([source.length === 4 ? AF_INET : AF_INET6, IPPROTO_TCP], REQUEST.family);
  view.setUint16(REQUEST.ports, remote.port);
  view.setUint16(REQUEST.ports + 2, local.port);
  bytes.set(source, REQUEST.source);
  bytes.set(destination, REQUEST.destination);
  // `INET_DIAG_NOCOOKIE`.
  return bytes.fill(0xff, REQUEST.cookie);
}

/**
 * Without such a connection, the kernel answers with an error, or with a listener on that port. A socket that its
 * program has closed has no inode, and may be shown as root's.
 */
function decodeOwner(answer: DataView, { local, remote }: ConnectionEnds): number | undefined {
  const isOpenPeer = answer.getUint16(HEADER.type, true) === SOCK_DIAG_BY_FAMILY &&
    answer.getUint8(ANSWER.state) === TCP_ESTABLISHED &&
    answer.getUint16(ANSWER.ports) === remote.port &&
    answer.getUint16(ANSWER.ports + 2) === local.port &&
    answer.getUint32(ANSWER.inode, true) !== 0;
  return isOpenPeer ? answer.getUint32(ANSWER.userId, true) : undefined;
}
