/**
 * The token that `gcheck` must present. A connection over loopback proves nothing about a client, because
 * every user of the machine can make one.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { inFlag } from "../../../base/flag_errors.ts";
import { inSecretPath } from "../../../base/secret_paths.ts";
import type { Random } from "../../../base/platform/runtime.ts";
import { newTokenText, parseToken } from "./token.ts";

/**
 * Files that contain secrets. All methods raise a `UsageError` that names the file, and never quotes its
 * content.
 */
export interface TokenFiles {
  /**
   * Reads a secret file; undefined if it does not exist. Raises if anyone but its owner can read or write it.
   */
  readonly read: (path: string) => string | undefined;
  /** Creates a file, whole or not at all, for its owner alone. Raises if it exists. */
  readonly create: (path: string, text: string) => void;
  /** Removes what a crash left of `create`. */
  readonly removeUnfinished: (path: string) => void;
}

/** Where a daemon's token comes from. */
export interface ClientTokenOptions {
  /** The file of `-token-file`, which must exist; undefined if the flag is not given. */
  readonly named: string | undefined;
  /** The file in the state directory, created if it does not exist; undefined without a state directory. */
  readonly own: string | undefined;
  /** Reads and creates the file. */
  readonly files: TokenFiles;
  /** For a new token. */
  readonly random: Random;
}

/** A token and its file. */
export interface ClientToken {
  /** The token. */
  readonly token: Uint8Array;
  /** The path of its file, which is sent to clients. */
  readonly file: string;
}

/**
 * Returns a daemon's token. Returns undefined if it has none, in which case every user of the machine can
 * control the daemon. Raises `UsageError`.
 */
export function clientToken(options: ClientTokenOptions): ClientToken | undefined {
  const { named, own, files, random } = options;
  if (named !== undefined) {
    const token = inFlag("-token-file", () =>
      inSecretPath(named, () => {
        const text = files.read(named);
        if (text === undefined) throw new UsageError(`${named} does not exist`);
        return parseToken(text, { source: named });
      }));
    return { token, file: named };
  }
  if (own === undefined) return undefined;
  let text = files.read(own);
  if (text === undefined) {
    text = newTokenText(random);
    files.removeUnfinished(own);
    files.create(own, text);
  }
  return { token: parseToken(text, { source: own }), file: own };
}
