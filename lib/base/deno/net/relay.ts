/**
 * A loopback relay for TLS connections. If a service never answers the TLS handshake, Deno (2.6.8 and 2.9.6)
 * keeps the connection open even after it is closed, so each check of that service would leak a descriptor.
 * The TLS client therefore connects to a relay, which can close both of its connections in any state.
 * @module
 */
import { sendAll } from "./service_socket.ts";

const BUFFER_BYTES = 64 * 1024;

/** Passes on the bytes of one connection to a service, until it is closed. */
export class Relay {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #service: Deno.TcpConn;
  #client: Deno.TcpConn | undefined;
  #closed = false;
  /** Why reading from the service failed. The client sees only that its stream ends. */
  failure: unknown;

  /** Owns the connection to the service. */
  constructor(service: Deno.TcpConn) {
    this.#service = service;
    this.#run().catch(() => this.close());
  }

  /** The port on 127.0.0.1 that accepts one connection. */
  get port(): number {
    return this.#listener.addr.port;
  }

  /** Closes all connections. Idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (this.#client === undefined) this.#listener.close();
    this.#client?.close();
    this.#service.close();
  }

  async #run(): Promise<void> {
    const client = await this.#listener.accept();
    if (this.#closed) return client.close();
    this.#client = client;
    this.#listener.close();
    // A service that no longer reads may still have sent its answer.
    pass(client, this.#service).catch(() => {});
    await pass(this.#service, client).catch((error) => {
      this.failure = error;
    });
    await client.closeWrite();
  }
}

async function pass(from: Deno.TcpConn, to: Deno.TcpConn): Promise<void> {
  const buffer = new Uint8Array(BUFFER_BYTES);
  while (true) {
    const count = await from.read(buffer);
    if (count === null) break;
    await sendAll(to, buffer.subarray(0, count));
  }
}
