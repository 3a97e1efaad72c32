/**
 * Revokes the Deno permissions that a program needs only at its start. A program without a terminal
 * cannot get them back.
 * @module
 */
import { forgetEnvironment, readUserId } from "./own_process.ts";

/** What a program needs permissions for after its start. */
export interface RemainingNeeds {
  /** Starting processes: actions, and some checks. */
  readonly processes: boolean;
  /** Writing files: the state and the audit log. */
  readonly files: boolean;
  /** Reading the addresses of the network interfaces, to notice a change. Default false. */
  readonly interfaces?: boolean;
}

/**
 * Revokes the permissions that are needed only at the start (environment, host name), and those that `needs` does not include. The permission to read the user id stays:
 * secret files are checked against it.
 */
export function revokePermissions(needs: RemainingNeeds): void {
  forgetEnvironment();
  readUserId();
  Deno.permissions.revokeSync({ name: "sys", kind: "hostname" });
  if (!needs.interfaces) Deno.permissions.revokeSync({ name: "sys", kind: "networkInterfaces" });
  if (!needs.processes) Deno.permissions.revokeSync({ name: "run" });
  if (!needs.files) Deno.permissions.revokeSync({ name: "write" });
}

/** A permission set from deno.json. Each permission is either granted completely, or limited to a list. */
export type PermissionSet = Readonly<Record<string, boolean | readonly string[]>>;

/** What an entry of a permission's list is, by the permission's name. */
const ENTRIES: Readonly<Record<string, string>> = { env: "variable", sys: "kind", run: "command" };

/**
 * Revokes the permissions that are in `granted` but not in `needed`. If a permission is granted completely
 * and a part of it is needed, it stays complete, because Deno cannot narrow it.
 */
export function keepPermissions(
  needed: PermissionSet,
  { granted }: { readonly granted: PermissionSet },
): void {
  for (const [name, all] of Object.entries(granted)) {
    const kept = needed[name];
    const revoke = (entry?: object) =>
      Deno.permissions.revokeSync({ name, ...entry } as Deno.PermissionDescriptor);
    if (kept === undefined) revoke();
    if (!Array.isArray(kept) || !Array.isArray(all)) continue;
    for (const each of all) {
      if (!kept.includes(each)) revoke({ [ENTRIES[name] ?? "path"]: each });
    }
  }
}
