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
 * Runs `read`, which reads the file of a secret. If that raises `UsageError` and the path looks like a
 * secret, the error is replaced by one without the path. A file that has such a name can be used.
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

/** A message without the secrets of the named tokens in it, wherever they were typed. */
export function withoutTokens(message: string): string {
  return message.replace(/(gct_[\w.-]*_)[0-9a-f]{32,}/g, "$1(not shown)");
}

/** Whether a path looks like a secret. The name of a folder, which is often a hash, does not count. */
export function looksSecret(path: string): boolean {
  return TOKEN.test(path) || KEY.test(path);
}
