/**
 * The interface to a running `ssh`.
 * @module
 */
import type { ByteStream } from "./runtime.ts";

/** How `ssh` is run. */
export interface SshRunOptions {
  /** Whether it may use a shared connection (`ControlMaster`) that exists. If not, it replaces that of `gcheck`. */
  readonly mayReuse: boolean;
  /** Called before any output if it uses such a connection. */
  readonly onReuse: () => void;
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
