/**
 * Queries services over UDP. Datagrams may be lost or unsolicited, so the request is retransmitted, and only
 * an answer from the queried address counts.
 * @module
 */
import { sameAddress } from "../../address.ts";
import { startTimer } from "../runtime.ts";

/** A request to one of several addresses of a service. */
export interface Asking {
  readonly port: number;
  /** Time until the request is sent again, to the next address if there are several. */
  readonly pauseMs: number;
  /** The datagram to send, made anew each time. */
  request(): Uint8Array;
  /** Whether a datagram is the answer. */
  isAnswer(bytes: Uint8Array): boolean;
  /** Cancels the request. */
  readonly signal: AbortSignal;
}

/** The first answer. Rejects if all addresses refuse the request, or if the signal aborts. */
export async function firstAnswer(
  addresses: readonly string[],
  asking: Asking,
): Promise<Uint8Array> {
  const { signal } = asking;
  const sockets: Deno.DatagramConn[] = [];
  const answer = Promise.withResolvers<Uint8Array>();
  answer.promise.catch(() => {});
  const onAbort = () => answer.reject(signal.reason);
  signal.addEventListener("abort", onAbort);
  if (signal.aborted) onAbort();
  let cancelTimer = () => {};
  try {
    for (let attempt = 0, refused = 0;; attempt++) {
      const host = addresses[attempt % addresses.length]!;
      const hostname = host.includes(":") ? "::" : "0.0.0.0";
      const socket = Deno.listenDatagram({ transport: "udp", hostname, port: 0 });
      sockets.push(socket);
      receive(socket, { host, asking }).then(answer.resolve, () => {});
      const { port } = asking;
      try {
        await socket.send(asking.request(), { transport: "udp", hostname: host, port });
      } catch (error) {
        if (++refused >= addresses.length) throw error;
        continue;
      }
      const paused = Promise.withResolvers<undefined>();
      cancelTimer = startTimer(asking.pauseMs, () => paused.resolve(undefined));
      const found = await Promise.race([answer.promise, paused.promise]);
      cancelTimer();
      if (found !== undefined) return found;
    }
  } finally {
    cancelTimer();
    signal.removeEventListener("abort", onAbort);
    for (const socket of sockets) socket.close();
  }
}

async function receive(
  socket: Deno.DatagramConn,
  { host, asking: { port, isAnswer } }: { readonly host: string; readonly asking: Asking },
): Promise<Uint8Array> {
  // The address of a sender has no zone: fe80::1%eth0 answers as fe80::1.
  const asked = { host: host.replace(/%.*/, ""), port };
  while (true) {
    const [bytes, from] = await socket.receive();
    const { hostname, port: fromPort } = from as Deno.NetAddr;
    const isAsked = sameAddress({ host: hostname, port: fromPort }, asked);
    if (isAsked && isAnswer(bytes)) return bytes;
  }
}
