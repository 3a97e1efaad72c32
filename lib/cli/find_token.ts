/**
 * Finds the token of a daemon for `gcheck`: in the file of `-token-file`, else in the file of the
 * environment variable `GOSSIPCHECK_TOKEN`, else in the file that the daemon names.
 * @module
 */
import { type NamedToken, parseNamedToken } from "../operations/security/tokens/named_token.ts";
import { inSecretPath } from "../base/secret_paths.ts";
import { contentLines } from "../base/text_encoding.ts";
import { UsageError } from "../base/errors.ts";
import { inFlag, withSource } from "../base/flag_errors.ts";
import { parsePathVariable } from "../base/flags/value_kinds.ts";
import { parseToken } from "../operations/security/tokens/token.ts";
import { hasInvisible } from "../base/printable.ts";

/**
 * Reads a file with a secret; undefined if it does not exist. Raises `UsageError` that names it.
 */
export type ReadSecretFile = (path: string, options: { rootReadsAll: true }) => string | undefined;

/** The environment variable with the path of a token file. */
export const TOKEN_VARIABLE = "GOSSIPCHECK_TOKEN";

/**
 * Reads the token from the file that the flag names, else from the file that the variable names;
 * undefined if neither is set. Raises `UsageError`.
 */
export function configuredToken(
  paths: { readonly flag: string | undefined; readonly variable: string | undefined },
  read: ReadSecretFile,
): Uint8Array | NamedToken | undefined {
  const { flag, variable = "" } = paths;
  if (flag !== undefined) return inFlag("-token-file", () => readAnyToken(flag, read));
  if (variable === "") return undefined;
  return withSource(TOKEN_VARIABLE, () => readAnyToken(parsePathVariable(variable), read));
}

/**
 * Reads the token from the file that a daemon names. Another program may listen at the daemon's
 * address and name any file, so the file is used only if it is a token and only this user can read
 * it, and no error repeats its content. Raises `UsageError`.
 */
export function tokenNamedByDaemon(path: string, read: ReadSecretFile): Uint8Array {
  if (!path.startsWith("/") || hasInvisible(path)) throw new UsageError("the path is not absolute");
  return parseToken(readText(path, read), { source: path });
}

function readAnyToken(path: string, read: ReadSecretFile): Uint8Array | NamedToken {
  const text = inSecretPath(path, () => readText(path, read));
  const line = contentLines(text).join(" ");
  if (!line.startsWith("gct_")) return parseToken(text, { source: path });
  const named = parseNamedToken(line);
  if (named !== undefined) return named;
  throw new UsageError(`${path} contains no complete token: expected gct_NAME_ and 64 hex digits`);
}

function readText(path: string, read: ReadSecretFile): string {
  const text = read(path, { rootReadsAll: true });
  if (text === undefined) throw new UsageError(`${path} does not exist`);
  return text;
}
