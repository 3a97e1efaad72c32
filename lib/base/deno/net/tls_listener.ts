/**
 * Listens with TLS. If a client never completes its handshake, Deno (2.6.8 and 2.9.6) keeps the connection
 * open even after it is closed, so an attacker could use up all descriptors. Each connection is therefore
 * accepted as plain TCP, which can always be closed, and is then forwarded over loopback to a TLS listener.
 * @module
 */
import { StreamError } from "../../errors.ts";
import { passBytes } from "../../platform/pass_bytes.ts";
import type { Address, ByteStream, StreamListener } from "../../platform/runtime.ts";
import type { TlsIdentity, TlsListener } from "../../platform/tls.ts";
import { startTimer } from "../runtime.ts";
import { DenoByteStream, DenoNetwork } from "./network.ts";

const LOOPBACK = "127.0.0.1";
/** The size of a TLS record. */
const BUFFER_BYTES = 16 * 1024;
/** How long a client may take to read what was written before `close`. */
const LINGER_MS = 2_000;

/** A TLS server. The handshake is a part of the first read, and so has that read's deadline. */
export class DenoTlsListener implements TlsListener {
  readonly #listener: StreamListener;
  #identity: TlsIdentity;
  readonly local: Address;

  /** Binds the address; port 0 binds a free port. Raises `AddressError`. */
  constructor(local: Address, identity: TlsIdentity) {
    this.#identity = identity;
    this.#listener = new DenoNetwork().listenStreams(local);
    this.local = this.#listener.local;
  }

  /** The next connection; `undefined` once closed. */
  async accept(): Promise<ByteStream | undefined> {
    while (true) {
      const client = await this.#listener.accept();
      if (client === undefined) break;
      try {
        return await decrypted(client, this.#identity);
      } catch {
        // The process has no free descriptor or port.
        client.close();
      }
    }
    return undefined;
  }

  /** Presents another certificate from now on. */
  renew(identity: TlsIdentity): void {
    this.#identity = identity;
  }

  /** Stops listening. */
  close(): void {
    this.#listener.close();
  }
}

/** Returns the decrypted stream of a client's connection. */
async function decrypted(client: ByteStream, identity: TlsIdentity): Promise<ByteStream> {
  const [near, far] = await tlsPair(identity);
  const encrypted = new DenoByteStream(near);
  const plain = new DenoByteStream(far);
  const endInput = () => void near.closeWrite().catch(() => {});
  let cancelLinger: (() => void) | undefined;
  const end = () => {
    cancelLinger?.();
    cancelLinger = () => {};
    client.close();
    encrypted.close();
  };
  void passBytes(client, encrypted, BUFFER_BYTES).then(endInput);
  void passBytes(encrypted, client, BUFFER_BYTES).then(end);
  return {
    remote: client.remote,
    read: (buffer) => plain.read(buffer),
    write: (bytes) => plain.write(bytes),
    close() {
      plain.close();
      // Ends a handshake that still waits.
      endInput();
      cancelLinger ??= startTimer(LINGER_MS, end);
    },
  };
}

/** Both ends of a connection, of which the second is a TLS server. */
async function tlsPair(identity: TlsIdentity): Promise<[Deno.TcpConn, Deno.TlsConn]> {
  const listener = Deno.listenTls({ hostname: LOOPBACK, port: 0, ...identity });
  const ends: Deno.Conn[] = [];
  try {
    const near = await Deno.connect({ hostname: LOOPBACK, port: listener.addr.port });
    ends.push(near);
    near.setNoDelay(true);
    const far = await listener.accept();
    ends.push(far);
    const { hostname, port } = far.remoteAddr;
    if (hostname === LOOPBACK && port === near.localAddr.port) return [near, far];
    throw new StreamError("another program has connected first");
  } catch (error) {
    for (const end of ends) end.close();
    throw error;
  } finally {
    listener.close();
  }
}
