/**
 * Refuses to change the addresses of a socket whose service is running. The reload would close the old addresses,
 * and systemd opens the new ones only after the service has stopped, which only `restart_after` may cause.
 * @module
 */
import { basename } from "@std/path";
import type { Check } from "../../model/check.ts";
import type { ProbeContext } from "../check_type.ts";
import { runScript } from "../probes/programs.ts";
import { smallFile } from "../probes/small_file.ts";
import { readUnitList } from "../probes/unit_links.ts";
import { findSocketHolder } from "../probes/unit_triggers.ts";
import { type Operation, RepairRefusal } from "./repair.ts";
import { hasRestartAction } from "./restarts.ts";
import { followingAction, loadsUnits } from "./traits.ts";
import { listTriggers, listUnitPaths } from "./unit_reload.ts";

/** Prints the file and the drop-ins of the unit `$1`, if it is active. */
const FILES_SCRIPT = `
  [ -d /run/systemd/system ] && systemctl -q is-active -- "$1" || exit 0
  systemctl show -p FragmentPath,DropInPaths -- "$1"
`;

/** Whether a reload is all that follows the repair of a check, which is one of `checks`. */
export function isOnlyReloaded(check: Check, checks: readonly Check[]): boolean {
  if (!loadsUnits(check) || check.isFollowed) return false;
  return followingAction(check) === undefined && !checks.some(hasRestartAction);
}

/** Whether two texts of a socket's file or drop-in have different addresses. */
export function hasOtherAddresses(one: string, other: string): boolean {
  return listAddresses(new Map([["", one]])) !== listAddresses(new Map([["", other]]));
}

/** Rejects with `RepairRefusal` if an operation gives such a socket other addresses. */
export async function refuseBusySocket(
  operations: readonly Operation[],
  context: ProbeContext,
): Promise<void> {
  for (const operation of operations) {
    const [socket] = listTriggers(listUnitPaths([operation]));
    const change = socket?.endsWith(".socket") && readChange(operation);
    if (!socket || !change) continue;
    const before = await readUnitFiles(socket, context);
    if (before === undefined) continue;
    const name = change.path.endsWith(".socket") ? "" : basename(change.path);
    const after = new Map(before).set(name, change.text);
    // A socket without any address is being removed.
    if ([listAddresses(before), ""].includes(listAddresses(after))) continue;
    const holder = await findSocketHolder(socket, context);
    if (holder === undefined) continue;
    throw new RepairRefusal(
      `${socket} cannot get other addresses while ${holder} runs; to restart both, add a service ` +
        `check with "name: ${socket}" and "repair: true", and name this check in its "restart_after"`,
    );
  }
}

/** The text that an operation leaves at its path; undefined if that is not known here. */
function readChange(operation: Operation): { path: string; text: string } | undefined {
  if (operation.kind === "remove") return { path: operation.path, text: "" };
  if (operation.kind !== "write" || !("base64" in operation.content)) return undefined;
  const bytes = Uint8Array.fromBase64(operation.content.base64);
  return { path: operation.path, text: new TextDecoder().decode(bytes) };
}

/** The drop-ins of an active unit by name, and its own file under the empty name. */
async function readUnitFiles(
  unit: string,
  context: ProbeContext,
): Promise<Map<string, string> | undefined> {
  const { stdout } = await runScript(FILES_SCRIPT, [unit], context);
  const own = /^FragmentPath=(.+)/m.exec(stdout)?.[1];
  if (own === undefined) return undefined;
  const files = new Map<string, string>();
  const dropIns = /^DropInPaths=(.+)/m.exec(stdout)?.[1]?.split(" ") ?? [];
  for (const path of [own, ...dropIns]) {
    const text = new TextDecoder().decode(await smallFile(path, context));
    files.set(path === own ? "" : basename(path), text);
  }
  return files;
}

/** systemd applies the files in the order of their names. */
function listAddresses(files: ReadonlyMap<string, string>): string {
  const text = [...files.keys()].sort().map((name) => files.get(name)).join("\n");
  const settings = readUnitList(text, "Socket", "Listen\\w+");
  return settings.map(({ key, value }) => `${key}=${value}`).sort().join("\n");
}
