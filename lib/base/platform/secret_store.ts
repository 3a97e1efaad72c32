/**
 * The interface to the files in which a node keeps the secrets of `gcheck secret set`.
 * @module
 */

/** The folder of these files in the state directory of a node. */
export const SECRET_STORE_DIRECTORY = "secrets";
/** The folder within it for the receivers of `gcheck notify set`. The name of a secret has no dot at its start. */
export const RECEIVER_STORE_DIRECTORY = ".receivers";

/** One file for each secret, which only the daemon's user can read. Errors are `HostError`. */
export interface SecretStore {
  /** The texts of all files by their names. It removes what a crash has left of a write. */
  readAll(): ReadonlyMap<string, string>;
  /** Creates or replaces a file, whole or not at all. Resolves when it is on the disk. */
  write(name: string, text: string): Promise<void>;
  /** Removes a file, unless it is gone. */
  remove(name: string): Promise<void>;
}
