/**
 * The interface to TLS for the servers of a daemon.
 * @module
 */
import type { Address, StreamListener } from "./runtime.ts";

/** The paths of a server's certificate chain and of its private key. */
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

/** A certificate chain and its private key, in PEM. */
export interface TlsIdentity {
  readonly cert: string;
  readonly key: string;
}

/** A listener whose connections use TLS. */
export interface TlsListener extends StreamListener {
  /** Presents another certificate from now on; open connections stay. */
  renew(identity: TlsIdentity): void;
}

/** The TLS of a host. */
export interface TlsServers {
  /** Reads a certificate and its key, and checks that they can be used. Raises `UsageError`. */
  readIdentity(files: TlsFiles): TlsIdentity;
  /** Binds a TCP socket; port 0 binds a free port. Raises `AddressError`. */
  listen(local: Address, identity: TlsIdentity): TlsListener;
}
