/**
 * Finds the active sockets that a plan gives other addresses, and decides what the reload may do about them.
 *
 * The reload closes the old addresses. A service receives its sockets only when it starts, and systemd refuses to
 * start a socket while its service runs, so that service must restart. Only the role and a rollback may cause
 * that. Any other repair is refused before it writes.
 * @module
 */
import { dirname, join } from "@std/path";
import { findChangeGroups } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import type { ProbeContext } from "../check_type.ts";
import { runScript } from "../probes/programs.ts";
import { serviceStatus } from "../probes/service_managers.ts";
import { readUnitList } from "../probes/unit_links.ts";
import { listDependents } from "../probes/unit_relations.ts";
import { findSocketHolder } from "../probes/unit_triggers.ts";
import { PlannedFiles } from "./planned_files.ts";
import { type MovedSocket, type Operation, RepairRefusal } from "./repair.ts";
import { findServiceTraits, hasRestartAction } from "./restarts.ts";
import { followingAction, loadsUnits } from "./traits.ts";
import { listTriggers, listUnitPaths } from "./unit_reload.ts";

/** The folders of unit files. The first that has a name wins. */
const FOLDERS = ["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"]
  .map((root) => `${root}/systemd/system`);

const ACTIVE_SCRIPT = `
  [ -d /run/systemd/system ] || exit 0
  systemctl show --state=active -p Id,FragmentPath,Listen '*.socket'
`;

/** The repair of a check, and what else may restart a service in its run. */
export interface SocketRepair {
  readonly check: Check;
  readonly operations: readonly Operation[];
  /** All checks of the same file. */
  readonly checks: readonly Check[];
  readonly isRollback: boolean;
}

/** An active socket as systemd has loaded it. */
interface LoadedSocket {
  readonly name: string;
  readonly file: string;
  /** As `readAddresses` returns them. */
  readonly addresses: string;
}

/**
 * The sockets that the reload after a repair restarts, with their services in a rollback. Rejects with
 * `RepairRefusal` if a socket would be left dead, or with `HostError`.
 */
export async function planMovedSockets(
  repair: SocketRepair,
  context: ProbeContext,
): Promise<MovedSocket[]> {
  const { check, operations, checks, isRollback } = repair;
  if (!loadsUnits(check)) return [];
  const hasOwnRestart = followingAction(check) !== undefined || checks.some(hasRestartAction);
  const restarted: MovedSocket[] = [];
  for (const socket of await findMovedSockets(operations, context)) {
    const service = await findSocketHolder(socket, context);
    if (await isSubscribed({ socket, service }, repair, context)) continue;
    if (service === undefined || isRollback) restarted.push({ socket, service });
    else if (!hasOwnRestart) {
      throw new RepairRefusal(
        `${socket} cannot get other addresses while ${service} runs; to restart both, add a service ` +
          `check with "name: ${socket}" and "repair: true", and name this check in its "restart_after"`,
      );
    }
  }
  return restarted;
}

/** Whether a service check that subscribes to the repair restarts the socket. */
async function isSubscribed(
  { socket, service }: MovedSocket,
  { check, checks }: SocketRepair,
  context: ProbeContext,
): Promise<boolean> {
  for (const [name, verbs] of findChangeGroups(checks).flatMap((group) => [...group.services])) {
    const verb = verbs.get(check.name);
    const traits = verb && findServiceTraits(checks.find((each) => each.name === name)!);
    const unit = traits && (await serviceStatus(traits.name, context))?.unit?.Id;
    // A socket cannot reload, so it is restarted for `reload_after` too.
    if (unit === socket) return true;
    if (unit === undefined || verb !== "restart" || service === undefined) continue;
    if (unit === service || (await listDependents(unit, context)).includes(socket)) return true;
  }
  return false;
}

async function findMovedSockets(
  operations: readonly Operation[],
  context: ProbeContext,
): Promise<string[]> {
  const planned = new PlannedFiles(context);
  const namesSocket = (paths: readonly string[]) =>
    listTriggers(paths).some((unit) => unit.endsWith(".socket"));
  const hasFolder = operations.some(({ kind }) => kind === "folder");
  if (!hasFolder && !namesSocket(listUnitPaths(operations))) return [];
  for (const operation of operations) await planned.add(operation);
  if (!namesSocket(planned.paths)) return [];
  const named = new Set(listTriggers(planned.paths));
  const moved: string[] = [];
  for (const socket of await listActiveSockets(context)) {
    if (!listFileNames(socket.name).some((name) => named.has(name))) continue;
    const before = await readAddresses(socket, new PlannedFiles(context));
    const after = await readAddresses(socket, planned);
    // A socket without an address is being removed. The old file may have an edit that systemd has not loaded.
    if (!["", before, socket.addresses].includes(after)) moved.push(socket.name);
  }
  return moved;
}

async function listActiveSockets(context: ProbeContext): Promise<LoadedSocket[]> {
  const { stdout } = await runScript(ACTIVE_SCRIPT, [], context);
  return stdout.split("\n\n").flatMap((text) => {
    const name = /^Id=(.+)/m.exec(text)?.[1];
    const file = /^FragmentPath=(.+)/m.exec(text)?.[1];
    const settings = text.matchAll(/^Listen=(.+) \((\w+)\)$/gm)
      .map(([, value, type]) => ({ key: `Listen${type}`, value: value! }));
    return name && file ? [{ name, file, addresses: joinAddresses([...settings]) }] : [];
  });
}

/** The addresses in the file and the drop-ins of a socket, as one text. */
async function readAddresses({ name, file }: LoadedSocket, files: PlannedFiles): Promise<string> {
  const names = listFileNames(name);
  // A generated unit is in none of the usual folders.
  const folders = [...FOLDERS, dirname(file)];
  let own: string | undefined;
  for (const path of names.flatMap((each) => folders.map((folder) => join(folder, each)))) {
    own ??= await files.read(path);
  }
  // An empty file masks the unit, with its drop-ins.
  if (!own) return "";
  const dropIns = new Map<string, string | undefined>();
  for (const folder of folders.flatMap((it) => names.map((each) => join(it, `${each}.d`)))) {
    for (const dropIn of (await files.list(folder)).filter((each) => each.endsWith(".conf"))) {
      dropIns.set(dropIn, dropIns.get(dropIn) ?? await files.read(join(folder, dropIn)));
    }
  }
  const texts = [own, ...[...dropIns.keys()].sort().map((each) => dropIns.get(each) ?? "")];
  return joinAddresses(readUnitList(texts.join("\n"), "Socket", "Listen\\w+"));
}

/** The name of a unit, and that of its template if it is an instance. */
function listFileNames(unit: string): string[] {
  return [...new Set([unit, unit.replace(/@.*\./, "@.")])];
}

/** systemd shows a port without a host as `[::]:PORT`. */
function joinAddresses(settings: readonly Record<"key" | "value", string>[]): string {
  const lines = settings.map(({ key, value }) => `${key}=${value.replace(/^\d+$/, "[::]:$&")}`);
  return lines.sort().join("\n");
}
