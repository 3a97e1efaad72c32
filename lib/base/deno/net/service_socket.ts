/**
 * Sockets to services.
 * @module
 */

const READ_BYTES = 16 * 1024;

/** An open socket; its promises reject with errors of the platform. */
export interface ServiceSocket {
  /** `undefined` at the end of the stream. */
  read(): Promise<Uint8Array | undefined>;
  /** Writes all of `bytes`. */
  write(bytes: Uint8Array): Promise<void>;
  /** Closes both directions. */
  close(): void;
}

/** An address to connect to. */
export interface SocketEndpoint {
  /** An IP address. */
  readonly address: string;
  readonly port: number;
  /** If it aborts, the attempt ends. */
  readonly signal: AbortSignal;
}

/** Opens a TCP connection. */
export async function openTcp({ address, port, signal }: SocketEndpoint): Promise<Deno.TcpConn> {
  const connection = await Deno.connect({ hostname: address, port, signal });
  // The signal may have aborted between the end of the handshake and this line.
  if (signal.aborted) {
    connection.close();
    throw signal.reason;
  }
  return connection;
}

/** A socket on a connection of Deno. */
export class DenoSocket implements ServiceSocket {
  readonly #connection: Deno.Conn;
  readonly #buffer = new Uint8Array(READ_BYTES);

  /** Owns the connection. */
  constructor(connection: Deno.Conn) {
    this.#connection = connection;
  }

  /** Some bytes, or `undefined` at the end. */
  async read(): Promise<Uint8Array | undefined> {
    const count = await this.#connection.read(this.#buffer);
    return count === null ? undefined : this.#buffer.slice(0, count);
  }

  /** Writes all of `bytes`. */
  async write(bytes: Uint8Array): Promise<void> {
    await sendAll(this.#connection, bytes);
  }

  /** Closes the connection. */
  close(): void {
    this.#connection.close();
  }
}

/** Writes all of `bytes`. Rejects with the errors of Deno. */
export async function sendAll(connection: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let start = 0; start < bytes.length;) start += await connection.write(bytes.subarray(start));
}
