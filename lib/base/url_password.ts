/**
 * Passwords in URLs. An unescaped `/`, `?`, `#` or `\` ends the authority (RFC 3986, section 3.2), so
 * that the user is read as the host and the password as a port and a path.
 * @module
 */

/** The advice for a URL with `hasCutPassword`. It repeats nothing of the URL. */
export const CUT_PASSWORD =
  "has a user or password that is not percent-encoded: write / as %2F, ? as %3F, # as %23 and \\ as %5C";

/**
 * Whether the user or password of a URL has a character that ends the authority.
 *
 * @param takesPath whether the URL may have a path and a query, in which `@` is common
 */
export function hasCutPassword(text: string, takesPath: boolean): boolean {
  const [, authority, end] = /^\s*\w+:\/\/([^/?#\\]*)([/?#\\])[^]*@/.exec(text) ?? [];
  if (authority === undefined) return false;
  if (!takesPath) return true;
  return authority.includes(":") && (!URL.canParse(text) || authority.endsWith(":") || end === "#");
}

/** A URL without its user, password and query, which may be secret. */
export function showUrl({ origin, pathname }: URL): string {
  return origin + pathname;
}
