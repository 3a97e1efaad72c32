/**
 * What follows from a user account: its groups, and paths in its home directory.
 * @module
 */
import { isSamePath } from "../../base/paths.ts";
import { HostError } from "../../base/errors.ts";
import type { User } from "../../base/platform/accounts.ts";
import type { ProbeContext } from "../check_type.ts";

/** The home of accounts that have none. It must never exist. */
export const NO_HOME = "/nonexistent";

/** Whether a home directory is missing, and may be made. */
export async function lacksHome(home: string, context: ProbeContext): Promise<boolean> {
  return home.startsWith("/") && !isSamePath(home, NO_HOME) &&
    await context.host.fileStatus(home, context) === undefined;
}

/** The names of a user's groups, the primary one first; an id if there is no name. */
export async function groupsOf(user: User, context: ProbeContext): Promise<string[]> {
  const { accounts } = context.host;
  const ids = await accounts.groupIds(user, context);
  return await Promise.all(
    ids.map(async (id) => (await accounts.group(id, context))?.name ?? String(id)),
  );
}

/** A path below the home directory of a user, or of the daemon's. Rejects with `HostError`. */
export async function belowHome(
  path: string,
  name: string,
  context: ProbeContext,
): Promise<string> {
  const { host } = context;
  const ownId = async () =>
    Number(/^Uid:\s*(\d+)/m.exec(await host.kernelText("/proc/self/status", context) ?? "")?.[1]);
  const user = await host.accounts.user(name || await ownId(), context);
  if (user === undefined) throw new HostError(`there is no user for the home directory ~${name}`);
  return `${user.home}${path}`.replace(/^\/\/|(.)\/$/, (_all, last = "/") => last);
}
