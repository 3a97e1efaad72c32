/**
 * The interface to a running `ssh`.
 * @module
 */
import type { ByteStream } from "./runtime.ts";

/** How `ssh` is run. */
export interface SshRunOptions {
  /** Whether it may use or open a shared connection (`ControlMaster`), if the user's configuration has them. */
  readonly mayShare: boolean;
  /** Gets its stderr, as it arrives. */
  readonly onMessage: (text: string) => void;
}

/** A run of the system's `ssh`. It ends when this program does, however that ends. */
export interface SshProcess {
  /** Its stdin and stdout. Closing the stream ends the process. */
  readonly stream: ByteStream;
  /** Its exit code and the end of its stderr. If there is no `ssh`, these are 127 and nothing. */
  readonly ending: Promise<{ readonly code: number; readonly errors: string }>;
  /** To be called after the login. Its `ProxyCommand` may then serve a connection that outlasts it. */
  onLoggedIn(): void;
}
