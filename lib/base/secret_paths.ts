/**
 * Keeps a secret that was given in place of a path out of error messages, and so out of logs.
 * @module
 */
import { UsageError } from "./errors.ts";

/** Where a node has the files of `{{secrets.NAME}}` by default. */
export const SECRETS_DIRECTORY = "/etc/gossipcheck/secrets";

/** A token, or half of one, after the last slash. */
const TOKEN = /[0-9a-f]{32}[^/]*$/i;
/** A cluster key of 16 or 32 bytes in base64, or a private key. */
const KEY = /[\w+/]{22}={1,2}(?!\w)|PRIVATE KEY/;

/**
 * Runs `read`, which reads a secret from a file. If it raises `UsageError` and the path looks like a secret
 * itself, the error is replaced by one without the path. A file that really has such a name still works.
 */
export function inSecretPath<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof UsageError) || !looksSecret(path)) throw error;
    throw new UsageError(
      "the value looks like a secret, so it is not shown; expected the path of a file that contains " +
        "the secret, with mode 600",
    );
  }
}

/** Hides the secret part of each named token in a message, wherever the user has typed the token. */
export function withoutTokens(message: string): string {
  return message.replace(/(gct_[\w.-]*_)[0-9a-f]{32,}/g, "$1(not shown)");
}

/** Whether a path looks like a secret. The name of a folder, which is often a hash, does not count. */
export function looksSecret(path: string): boolean {
  return TOKEN.test(path) || KEY.test(path);
}
