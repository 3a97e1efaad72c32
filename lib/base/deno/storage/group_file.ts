/**
 * Gives a secret to the members of a Unix group, by a file that only they can read.
 * @module
 */
import { dirname, join } from "@std/path";
import { errorText, UsageError } from "../../errors.ts";
import type { GroupFiles } from "../../platform/group_files.ts";
import { runHelperSync } from "../host/helper.ts";
import { pathFault } from "./own_files.ts";
import { writeWholeFile } from "./staged_file.ts";
import { directoryNames } from "./state_directory.ts";
import { readUserId, readVariable } from "../startup/own_process.ts";

/** The folder of the files, unless the service manager names one in `RUNTIME_DIRECTORY`. */
const DEFAULT_FOLDER = "/run/gossipcheck";

/** The files of groups in a folder that all users can enter, unlike the state directory. */
export function groupFiles(): GroupFiles {
  // systemd separates several folders with colons.
  const folder = readVariable("RUNTIME_DIRECTORY")?.split(":")[0] || DEFAULT_FOLDER;
  return {
    idOf,
    write({ name, groupId, text }) {
      const path = join(folder, `${directoryNames(name)[0]}.token`);
      try {
        writeForGroup(path, groupId, text);
        return path;
      } catch (cause) {
        const remedy = readUserId() === 0
          ? ""
          : "; the daemon's user must be in the group, and own the folder of RUNTIME_DIRECTORY";
        throw new UsageError(`${path} cannot be written: ${errorText(cause)}${remedy}`, { cause });
      }
    },
  };
}

/** `getent` also knows the groups of a directory service. */
function idOf(group: string): number {
  const id = /^\d{1,9}$/.test(group)
    ? group
    : runHelperSync('getent group "$1"', [group])?.split(":")[2];
  if (id !== undefined) return Number(id);
  throw new UsageError(`there is no group ${JSON.stringify(group)}: create it with groupadd`);
}

function writeForGroup(path: string, groupId: number, text: string): void {
  const folder = dirname(path);
  try {
    Deno.mkdirSync(folder);
    // Whatever the umask is.
    Deno.chmodSync(folder, 0o755);
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
  }
  const fault = pathFault(folder);
  if (fault !== undefined) throw new Error(fault);
  writeWholeFile(path, text, { groupId });
}
