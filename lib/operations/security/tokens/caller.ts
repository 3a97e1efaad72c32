/**
 * The roles of tokens, which decide their permissions, and the caller of a request.
 * @module
 */

/** The roles of tokens. */
export const ROLES = ["metrics", "view", "operator", "check", "admin"] as const;

/** One of `ROLES`. */
export type Role = typeof ROLES[number];

/** The authenticated sender of a request. */
export interface Caller {
  /** The name of its token; absent for the daemon's own token. */
  readonly token?: string;
  readonly role: Role;
  /**
   * With the role `check`: the paths that its checks may use. Default: all paths except the daemons' own
   * files.
   */
  readonly paths?: readonly string[];
  /** Aborts when its token is no longer valid; absent if that cannot happen. */
  readonly revoked?: AbortSignal;
}

/** A caller with the daemon's own token, or any caller of a daemon that has none. */
export const OWNER: Caller = { role: "admin" };

/** A role, or several of which one is enough. */
export type NeededRole = Role | readonly Role[];

/** The roles that may pause a roll-out. A `check` token may pause only a roll-out that it has sent. */
export const PAUSING: NeededRole = ["check", "operator"];

/** The other roles whose permissions each role includes. */
const INCLUDED: Readonly<Record<Role, readonly Role[]>> = {
  metrics: [],
  view: ["metrics"],
  operator: ["metrics", "view"],
  check: ["metrics", "view"],
  admin: ROLES,
};

/** Whether a role has all the permissions of `needed`. */
export function hasRole(role: Role, needed: NeededRole): boolean {
  return [needed].flat().some((each) => each === role || INCLUDED[role].includes(each));
}

/** Returns a one-line refusal if the caller lacks a role, and undefined if the caller has it. */
export function roleRefusal({ token, role }: Caller, needed: NeededRole): string | undefined {
  if (hasRole(role, needed)) return undefined;
  const roles = [needed].flat().join(" or ");
  return `token ${JSON.stringify(token)} has the role ${role}, and this needs the role ${roles}`;
}

/** The paths to which the checks of a caller are confined; undefined if they are not. */
export function confinementOf({ role, paths = ["/"] }: Caller): readonly string[] | undefined {
  return role === "check" ? paths : undefined;
}
