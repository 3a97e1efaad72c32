/**
 * Finds what has another owner or group below a directory.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { programError, runScript } from "./programs.ts";

/** Arguments: the directory, and the ids or `-`. A mount point belongs to the file system on it. */
const SCRIPT = `
  cd -- "$1" && device=$(stat -c %d .) || exit
  user=$2 group=$3
  set -- -false
  [ "$user" = - ] || set -- "$@" -o ! -uid "$user"
  [ "$group" = - ] || set -- "$@" -o ! -gid "$group"
  find . -xdev -ignore_readdir_race -mindepth 1 \\( "$@" \\) -printf '%y%D %P\\0' |
    grep -zE -m 1 "^(d$device|[^d][0-9]+) "
  exit 0
`;

/** The wanted owner and group, each by its name or its id. */
export interface WantedOwners {
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
}

/**
 * The relative path of one entry with another owner or group; undefined if there is none. It follows no
 * link, and enters no other file system. Rejects with `HostError`.
 */
export async function findOtherOwner(
  directory: string,
  { owner, group }: WantedOwners,
  context: ProbeContext,
): Promise<string | undefined> {
  // The files of the daemon may be anywhere below.
  if (context.isConfined) throw new HostError("recursive needs the role admin");
  const findId = async (kind: "user" | "group", wanted: string | undefined) => {
    if (wanted === undefined || /^\d+$/.test(wanted)) return wanted ?? "-";
    // If the account does not exist yet, use an id that no file has.
    return String((await context.host.accounts[kind](wanted, context))?.id ?? 2 ** 32 - 2);
  };
  const ids = [await findId("user", owner), await findId("group", group)];
  const output = await runScript(SCRIPT, [directory, ...ids], context);
  if (output.stdout !== "") return output.stdout.replace(/^\w+ |\0$/g, "");
  if (output.code === 0 && output.stderr === "") return undefined;
  throw programError(`the owners below ${directory} are not known`, output);
}
