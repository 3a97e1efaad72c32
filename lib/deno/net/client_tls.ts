/**
 * TLS for the client protocol: the daemon's listener, and the connections of `gcheck`.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import { errorText, StreamError, UnreachableError } from "../../base/errors.ts";
import type { Address, ByteStream, Network } from "../../runtime/runtime.ts";
import type { TlsIdentity, TlsListener } from "../../runtime/tls.ts";
import { startTimer } from "../runtime.ts";
import { DenoByteStream, type DenoNetwork, listenError } from "./network.ts";

/** The errors of the TLS library, which are names from its source, and what to do about them. */
const FAILURES: readonly (readonly [RegExp, string])[] = [
  [
    /UnknownIssuer|BadSignature/,
    "no trusted CA issued its certificate: give that of its CA with -ca-file",
  ],
  [
    /CaUsedAsEndEntity/,
    "its certificate is that of a CA: make one with basicConstraints=CA:FALSE",
  ],
  [/not valid for name|NotValidForName/, "its certificate is not for this name"],
  [/expired/i, "its certificate has expired"],
  [
    /InvalidContentType|handshake eof|end of file|reset/i,
    "it does not speak TLS: expected the address of its -cli-tls-bind",
  ],
];

/** Options of `tlsNetwork`. */
export interface TlsClientOptions {
  /** The name or the address that the certificate must be for. */
  readonly serverName: string;
  /** Certificates in PEM that are trusted beside the CAs of Mozilla. */
  readonly trusted: () => Promise<string>;
}

/** A network whose connections use TLS. `connect` rejects with `UnreachableError` if that fails. */
export function tlsNetwork(
  network: DenoNetwork,
  options: TlsClientOptions,
): Pick<Network, "connect" | "resolve"> {
  return {
    resolve: (hostname) => network.resolve(hostname),
    async connect(to, limits) {
      const caCerts = [await options.trusted()];
      const plain = await network.connectTcp(to, limits);
      let connection: Deno.Conn = plain;
      const late = Promise.withResolvers<never>();
      const giveUp = () => late.reject(new StreamError("it does not answer"));
      const cancel = startTimer(limits.timeoutMs, giveUp);
      limits.signal?.addEventListener("abort", giveUp);
      try {
        const encrypted = await Deno.startTls(plain, { hostname: options.serverName, caCerts });
        connection = encrypted;
        await Promise.race([encrypted.handshake(), late.promise]);
        return new DenoByteStream(encrypted);
      } catch (cause) {
        connection[Symbol.dispose]();
        const text = errorText(cause);
        const why = FAILURES.find(([pattern]) => pattern.test(text))?.[1] ?? text;
        const where = formatAddress({ hostname: options.serverName, port: to.port });
        throw new UnreachableError(`no TLS connection to ${where}: ${why}`, {
          reason: "unauthorised",
          cause,
        });
      } finally {
        cancel();
        limits.signal?.removeEventListener("abort", giveUp);
      }
    },
  };
}

/** Listens with TLS. The handshake is a part of the first read, and so has that read's deadline. */
export class DenoTlsListener implements TlsListener {
  /** Absent from `renew` until `accept` has bound the port again. */
  #listener: Deno.TlsListener | undefined;
  #identity: TlsIdentity;
  #closed = false;
  readonly local: Address;

  /** Binds the address; port 0 binds a free port. Raises `AddressError`. */
  constructor(local: Address, identity: TlsIdentity) {
    this.#identity = identity;
    this.#listener = this.#listen(local);
    this.local = { host: local.host, port: this.#listener.addr.port };
  }

  /** The next connection; `undefined` once closed. */
  async accept(): Promise<ByteStream | undefined> {
    while (!this.#closed) {
      try {
        this.#listener ??= this.#listen(this.local);
        return new DenoByteStream(await this.#listener.accept());
      } catch {
        // As for a listener without TLS, or after `renew`. The pause limits the load of the retries.
        if (!this.#closed) await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
    return undefined;
  }

  /** A listener of Deno keeps its certificate, so another one takes its port. */
  renew(identity: TlsIdentity): void {
    this.#identity = identity;
    this.#listener?.close();
    this.#listener = undefined;
  }

  /** Stops listening. */
  close(): void {
    this.#closed = true;
    this.renew(this.#identity);
  }

  #listen(local: Address): Deno.TlsListener {
    try {
      return Deno.listenTls({ hostname: local.host, port: local.port, ...this.#identity });
    } catch (error) {
      throw listenError(error, { local, transport: "TCP" });
    }
  }
}
