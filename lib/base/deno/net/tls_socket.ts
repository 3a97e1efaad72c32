/**
 * Encrypts connections to services. `Deno.startTls` cannot present a client certificate or accept an
 * untrusted server, so `node:tls` is used in those cases.
 * @module
 */
import { once } from "node:events";
import { connect as connectTcp, isIP } from "node:net";
import type { TLSSocket } from "node:tls";
import { HostError } from "../../errors.ts";
import { quote } from "../../quote.ts";
import type { ServiceTls } from "../../platform/services.ts";
import type { CallEnd } from "./call_end.ts";
import { Relay } from "./relay.ts";
import { DenoSocket, type ServiceSocket } from "./service_socket.ts";
import { isAbruptEnd } from "./tls_errors.ts";

/** The CA certificates of the operating system: Debian and Alpine, Fedora and EL, SUSE, BSD. */
const CA_FILES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/** The DNS names that the TLS library accepts: no label is empty, and the last label is not a number. */
const SERVER_NAME = /^(?:(?!-)[\w-]{1,63}(?<!-)\.)*(?!-|\d+\.?$)[\w-]{1,63}(?<!-)\.?$/;

/** The CA certificates of the operating system in PEM; without any, those of Mozilla. */
export async function systemCertificates(): Promise<string> {
  for (const path of CA_FILES) {
    try {
      return await Deno.readTextFile(path);
    } catch (cause) {
      if (cause instanceof Deno.errors.NotFound) continue;
      throw new HostError(`the CA certificates in ${path} cannot be read`, { cause });
    }
  }
  try {
    return (await import("node:tls")).rootCertificates.join("\n");
  } catch (error) {
    // Deno 2.9 wants a permission for these that Deno 2.6 refuses as unknown.
    if (error instanceof Deno.errors.NotCapable) return "";
    throw error;
  }
}

/** Encrypts a connection, which it owns, and verifies the certificate of the service if it should. */
export async function encrypt(
  connection: Deno.TcpConn,
  tls: ServiceTls,
  end: CallEnd,
): Promise<ServiceSocket> {
  const relay = new Relay(connection);
  try {
    mustBeUsable(tls);
    const socket = tls.verify && tls.client === undefined
      ? await denoTls(relay, tls, end)
      : await nodeTls(relay, tls, end);
    return {
      read: () =>
        socket.read().catch((error) => {
          if (!isAbruptEnd(error)) throw error;
          return undefined;
        }).then((bytes) => {
          if (bytes === undefined && relay.failure !== undefined) throw relay.failure;
          return bytes;
        }),
      write: (bytes) => socket.write(bytes),
      close() {
        socket.close();
        relay.close();
      },
    };
  } catch (error) {
    relay.close();
    throw error;
  }
}

/**
 * Raises `HostError` for what the TLS library would refuse. A client of Deno 2.6 aborts the process on
 * a key that it cannot use, and waits for ever after other errors.
 */
function mustBeUsable({ serverName, trusted, client }: ServiceTls): void {
  if (isIP(serverName) === 0 && (serverName.length > 253 || !SERVER_NAME.test(serverName))) {
    throw new HostError(`the TLS library of this program refuses the name ${quote(serverName)}`);
  }
  if (client === undefined) return;
  try {
    if (trusted !== undefined) Deno.createHttpClient({ caCerts: [trusted] }).close();
  } catch (cause) {
    throw new HostError("the TLS library of this program refuses a CA certificate", { cause });
  }
  try {
    // A listener loads certificate and key in the same way, and throws.
    const { certificate: cert, key } = client;
    Deno.listenTls({ hostname: "127.0.0.1", port: 0, cert, key }).close();
  } catch (cause) {
    throw new HostError(
      cause instanceof Error && cause.message.includes("KeyMismatch")
        ? "the key of the client does not belong to the first certificate in cert_file"
        : "the certificate or the key of the client is malformed or unsupported; expected RSA " +
          "with at least 2048 bits, ECDSA on P-256, P-384 or P-521, or Ed25519",
      { cause },
    );
  }
}

async function denoTls(relay: Relay, tls: ServiceTls, end: CallEnd): Promise<ServiceSocket> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port: relay.port });
  const caCerts = tls.trusted === undefined ? [] : [tls.trusted];
  const encrypted = await Deno.startTls(connection, { hostname: tls.serverName, caCerts });
  try {
    await end.race(encrypted.handshake());
    return new DenoSocket(encrypted);
  } catch (error) {
    encrypted.close();
    throw error;
  }
}

async function nodeTls(relay: Relay, tls: ServiceTls, end: CallEnd): Promise<ServiceSocket> {
  const { serverName, verify, trusted, client } = tls;
  // Loaded when it is needed, since few checks need it.
  const { connect } = await import("node:tls");
  // Deno 2.6 starts no TLS on a socket that is being read.
  const plain = connectTcp({ host: "127.0.0.1", port: relay.port }).pause();
  let socket: TLSSocket | undefined;
  try {
    await end.race(once(plain, "connect"));
    socket = connect({
      socket: plain,
      host: serverName,
      ...(isIP(serverName) === 0 && { servername: serverName }),
      rejectUnauthorized: verify,
      ...(verify && trusted !== undefined && { ca: trusted }),
      ...(client && { cert: client.certificate, key: client.key }),
    });
    const encrypted = new NodeSocket(socket);
    await end.race(encrypted.opened);
    return encrypted;
  } catch (error) {
    (socket ?? plain).destroy();
    throw error;
  }
}

/** An encrypted socket of `node:tls`. */
class NodeSocket implements ServiceSocket {
  readonly #socket: TLSSocket;
  /** What has arrived. The stream's own buffer is lost if an error follows. */
  readonly #chunks: Uint8Array[] = [];
  #changed = Promise.withResolvers<void>();
  #hasEnded = false;
  /** Why the connection broke; later errors say only that it has. */
  #cause: Error | undefined;
  /** Settles at the end of the handshake. Deno 2.6 resolves it also if that has failed. */
  readonly opened: Promise<void>;

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    const opened = Promise.withResolvers<void>();
    this.opened = opened.promise;
    const onEnd = (error?: Error) => {
      this.#cause ??= error;
      this.#hasEnded = true;
      opened.reject(error ?? new Error("tls handshake eof"));
      this.#changed.resolve();
    };
    socket.on("error", onEnd).on("end", () => onEnd()).on("close", () => onEnd());
    socket.on("secureConnect", () => {
      opened.resolve();
      socket.on("data", (chunk: Uint8Array) => {
        this.#chunks.push(Uint8Array.from(chunk));
        this.#changed.resolve();
      });
    });
  }

  async read(): Promise<Uint8Array | undefined> {
    while (this.#chunks.length === 0 && !this.#hasEnded) {
      this.#changed = Promise.withResolvers();
      await this.#changed.promise;
    }
    if (this.#chunks.length === 0 && this.#cause !== undefined) throw this.#cause;
    return this.#chunks.shift();
  }

  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#socket.write(bytes, (error) => error ? reject(this.#cause ?? error) : resolve());
    });
  }

  close(): void {
    this.#socket.destroy();
  }
}
