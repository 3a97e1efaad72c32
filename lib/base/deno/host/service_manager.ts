/**
 * Notifies systemd of the daemon's state, as sd_notify(3) describes. It uses the C library, because a Unix
 * datagram socket in Deno needs its own file, and write permission for each message.
 * @module
 */
import { openCLibrary } from "../startup/c_library.ts";
import { readVariable } from "../startup/own_process.ts";

const SYMBOLS = {
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  sendto: { parameters: ["i32", "buffer", "usize", "i32", "buffer", "u32"], result: "isize" },
} as const;

// socket(2) of Linux.
const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;

/** Keep-alive messages in one period of the watchdog. */
const PINGS_PER_PERIOD = 4;

/** The service manager that started this program. */
export interface ServiceManager {
  /** Reports that the daemon is ready, and starts the watchdog pings, which show that its event loop runs. */
  ready(): void;
  /** Reports that the daemon has begun to stop. */
  stopping(): void;
}

/**
 * Opens the socket to the service manager; `undefined` if there is none. To be called at the start,
 * before the permissions for the environment and the C library are revoked.
 */
export function openServiceManager(): ServiceManager | undefined {
  const calls = openCLibrary(SYMBOLS);
  const path = calls && readVariable("NOTIFY_SOCKET");
  if (!path || calls === undefined) return undefined;
  const watchdogMs = Number(readVariable("WATCHDOG_USEC")) / 1_000;
  const encoder = new TextEncoder();
  // A `sockaddr_un`, little-endian. "@" begins a name in the abstract namespace.
  const address = Uint8Array.of(AF_UNIX, 0, ...encoder.encode(path.replace(/^@/, "\0")));
  const socket = calls.socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  const send = (state: string) => {
    const message = encoder.encode(state);
    calls.sendto(socket, message, BigInt(message.length), 0, address, address.length);
  };
  return {
    ready() {
      send("READY=1");
      if (watchdogMs > 0) setInterval(() => send("WATCHDOG=1"), watchdogMs / PINGS_PER_PERIOD);
    },
    stopping: () => send("STOPPING=1"),
  };
}
