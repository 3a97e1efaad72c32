/**
 * The interface to an implementation of HTTP. It listens on no public address: the daemon accepts
 * the connections, so that it can limit and close them, and passes their bytes on.
 * @module
 */
import type { ByteStream } from "./runtime.ts";

export interface HttpEngineOptions {
  /** A path in a private folder that it may use for a socket. Default: a temporary folder. */
  readonly socketPath: string | undefined;
  /** Answers a request; never rejects. */
  readonly answer: (request: Request) => Promise<Response>;
}

/** Parses requests, and writes their answers. */
export interface HttpEngine {
  /** Opens a connection for the bytes of one client. Rejects with `StreamError` or `HostError`. */
  connect(): Promise<Omit<ByteStream, "remote">>;
  /** Closes each connection after its present answer; resolves when none is open. */
  close(): Promise<void>;
}
