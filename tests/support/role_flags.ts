/**
 * The flags with which a test creates a token.
 * @module
 */

/** The flags of `token create` for the widest token of a role, separated by spaces. */
export function roleFlags(role: string): string {
  return role === "check" ? "-role=check -paths=/" : `-role=${role}`;
}
