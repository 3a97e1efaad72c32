/**
 * Resolves the path that a repair would write to, with the same rules for symbolic links as the writer.
 * @module
 */
import type { FileStatus } from "../../base/platform/host.ts";
import {
  type PathWalker,
  type Place,
  UnsafePathError,
  type WalkOptions,
  walkPath,
} from "../writer/links.ts";
import type { ProbeContext } from "../check_type.ts";
import { RepairRefusal } from "./repair.ts";
import { ownIds } from "./steps.ts";

/** An entry that was found by its path. The path of the root directory is empty. */
export interface NamedEntry {
  readonly path: string;
  readonly status: FileStatus;
}

/** Walks a path. Rejects with `RepairRefusal` if the writer would refuse it, and with `HostError`. */
export async function resolveDestination(
  path: string,
  context: ProbeContext,
  options: Pick<WalkOptions<NamedEntry>, "follow" | "below"> = {},
): Promise<Place<NamedEntry>> {
  const { wholeHost: host = context.host } = context;
  // Test the path itself with the confined host. The walk needs the whole host, because the confined host
  // would also refuse the parent directories.
  if (host !== context.host) {
    await context.host.fileStatus(path, { ...context, follow: options.follow ?? false });
  }
  const open = async (path: string) => {
    const status = await host.fileStatus(path || "/", { ...context, follow: false });
    return status && { path, status };
  };
  const walker: PathWalker<NamedEntry> = {
    root: (await open(""))!,
    open: (directory, name) => open(`${directory.path}/${name}`),
    isTrusted: async (id) => id === 0 || (await ownIds("Uid", context)).includes(id),
    async listGroups(id) {
      const user = await host.accounts.user(id, context);
      return user === undefined ? [] : await host.accounts.groupIds(user, context);
    },
  };
  try {
    return await walkPath(path, walker, options);
  } catch (cause) {
    throw cause instanceof UnsafePathError ? new RepairRefusal(cause.message, { cause }) : cause;
  }
}
