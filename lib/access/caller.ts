/**
 * Roles, and the caller of a request.
 * @module
 */

/** The roles of tokens. Each may do all that those before it may. */
export const ROLES = ["view", "check", "admin"] as const;

/** One of `ROLES`. */
export type Role = typeof ROLES[number];

/** The authenticated sender of a request. */
export interface Caller {
  /** The name of its token; absent for the daemon's own token. */
  readonly token?: string;
  readonly role: Role;
  /** Aborts when its token is no longer valid; absent if that cannot happen. */
  readonly revoked?: AbortSignal;
}

/** A caller with the daemon's own token, or any caller of a daemon that has none. */
export const OWNER: Caller = { role: "admin" };

/** Whether a role may do all that `needed` may. */
export function hasRole(role: Role, needed: Role): boolean {
  return ROLES.indexOf(role) >= ROLES.indexOf(needed);
}
