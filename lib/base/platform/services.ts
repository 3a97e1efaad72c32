/**
 * Interfaces to the network services that checks probe, on this host and on others.
 * `lib/base/deno/net/services.ts` implements them. A `ServiceError` means that the service is at fault. A
 * `HostError` means that this host cannot determine the result.
 * @module
 */
import type { HostPort } from "../address.ts";
import type { Clock } from "./runtime.ts";

/** How long a check waits for a service. */
export interface ServiceCall {
  /** After this time the call fails, and its connection is closed. */
  readonly timeoutMs: number;
  /** The timeout to report in a message, if earlier calls have already used a part of it. */
  readonly totalMs?: number;
  /** If it aborts, the call rejects with `HostError`, and its connection is closed. */
  readonly signal: AbortSignal;
}

/** The encryption of a connection. */
export interface ServiceTls {
  /** The name that the certificate must have, and that the service gets (SNI); or an IP address. */
  readonly serverName: string;
  /** If false, every certificate is accepted. */
  readonly verify: boolean;
  /** CA certificates in PEM that are trusted beside those that the runtime has built in. */
  readonly trusted?: string | undefined;
  /** Certificate and private key of the client, in PEM. */
  readonly client?: { readonly certificate: string; readonly key: string } | undefined;
}

/** How to connect to a service. */
export interface ServiceOptions extends ServiceCall {
  /** Default: no encryption. */
  readonly tls?: ServiceTls | undefined;
  /** An HTTP proxy that connects to the service (`CONNECT`). */
  readonly proxy?: Proxy | undefined;
  /**
   * Runs the plaintext exchange before TLS begins, as for STARTTLS. If it resolves with `plain`, TLS is not
   * started.
   */
  readonly prepare?: (stream: ServiceStream) => Promise<"plain" | undefined>;
}

/** An HTTP proxy. */
export interface Proxy extends HostPort {
  /** The value of the header Proxy-Authorization. */
  readonly authorization?: string | undefined;
}

/** A question that one datagram asks and another one answers. */
export interface ServiceQuestion extends ServiceCall {
  /** The datagram to send; called again if no answer comes, since datagrams get lost. */
  request(): Uint8Array;
  /** Whether a datagram from the service is the answer. */
  isAnswer(bytes: Uint8Array): boolean;
}

/** A connection to a service. It is closed when the time of its call is over. */
export interface ServiceStream {
  /** The IP address of this end. */
  readonly localAddress?: string;
  /** Reads some bytes; `undefined` at the end of the stream. Rejects with `ServiceError`. */
  read(): Promise<Uint8Array | undefined>;
  /** Writes all of `bytes`. Rejects with `ServiceError`. */
  write(bytes: Uint8Array): Promise<void>;
  /** Closes both directions. Idempotent. */
  close(): void;
}

/** The network as the programs of one host see it. */
export interface Services {
  /** Measures how long a service takes. */
  readonly clock: Clock;
  /**
   * Resolves when a check may begin to use the network without the work for other checks adding to its
   * response time, or to theirs. `ended` must abort at the end of the check. Never rejects.
   */
  awaitTurn(ended: AbortSignal): Promise<void>;
  /**
   * Opens a TCP connection to the first address that accepts. The failure of a TLS handshake may show
   * only at the first write.
   */
  connect(to: HostPort, options: ServiceOptions): Promise<ServiceStream>;
  /** The CA certificates that the host trusts, in PEM; those of Mozilla if it has no such file. */
  trustedCertificates(): Promise<string>;
  /**
   * The IP addresses of a name, as programs of the host find them; none if it does not exist. Rejects
   * with `HostError` if no name server answers.
   */
  addresses(hostname: string, call: ServiceCall): Promise<readonly string[]>;
  /** Asks a service by UDP. */
  ask(to: HostPort, question: ServiceQuestion): Promise<Uint8Array>;
}
