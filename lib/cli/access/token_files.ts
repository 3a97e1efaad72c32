/**
 * Reads the token files of this host.
 * @module
 */
import { readSecretFile } from "../../base/deno/storage/secret_file.ts";
import { UsageError } from "../../base/errors.ts";
import { withSource } from "../../base/flag_errors.ts";
import type { DialerOptions } from "../../daemon/api/dialer.ts";
import { tokenNamedByDaemon } from "../find_token.ts";

/** The options with which a client finds the tokens that a daemon of this host names. */
export const LOCAL_TOKENS: Pick<DialerOptions, "findToken" | "findGroupToken"> = {
  findToken: (file) => tokenNamedByDaemon(file, readDaemonTokenFile),
  findGroupToken: (file) => tokenNamedByDaemon(file, readGroupTokenFile),
};

/** Reads a token file; root may use the daemon of any user. */
export function readTokenFile(path: string): string | undefined {
  return readSecretFile(path, { rootReadsAll: true });
}

/** Reads the daemon's own token, which an ordinary user may not. */
function readDaemonTokenFile(path: string): string | undefined {
  try {
    return readTokenFile(path);
  } catch (error) {
    const cause = error instanceof UsageError ? error.cause : undefined;
    if (!(cause instanceof Error) || cause.name !== "PermissionDenied") throw error;
    throw new UsageError("permission denied: use sudo, or give -token-file", { cause });
  }
}

/** Reads the token of `-token-group`, which belongs to the daemon's user. */
function readGroupTokenFile(path: string): string | undefined {
  return withSource(
    "only the members of its -token-group may use it",
    () => readSecretFile(path, { groupReads: true, anyOwner: true }),
  );
}
