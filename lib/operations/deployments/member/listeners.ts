/**
 * Finds the ports that a service has stopped offering to other hosts. A health check of localhost cannot see that.
 * @module
 */
import { ignoreHostError } from "../../../base/errors.ts";
import { unitName } from "../../../checks/probes/service_managers.ts";
import type { UnitPorts } from "../../../checks/probes/sockets.ts";
import { followingAction } from "../../../checks/repairs/traits.ts";
import type { HostServiceReader } from "../../../checks/runner/service_reader.ts";
import type { StartingRepair } from "../../../checks/runner/types.ts";
import type { ServicePorts } from "../rollback/log.ts";

/** From this port on, the kernel may have chosen the number. */
const FIRST_DYNAMIC_PORT = 32_768;
/** The most ports that a warning names. */
const NAMED_MAX = 10;
const FAMILY = /[46]$/;

/** The services that a repair restarts or reloads: those that subscribe to it, and those in its action. */
export function listRestartedUnits({ check, services }: StartingRepair): string[] {
  const commands = (followingAction(check) ?? "")
    .matchAll(/\bsystemctl [\w-]*(?:restart|reload) (\w[\w@.:-]*)/g);
  const units = [
    ...services.map(({ unit }) => unit),
    ...commands.map(([, name]) => unitName(name!)),
  ];
  return [...new Set(units.map((unit) => unit.replace(/\.socket$/, ".service")))];
}

/** Describes the outside ports that a service has lost; undefined if there are none. */
export function describeLostPorts(
  { unit, ports }: ServicePorts,
  now: UnitPorts,
): string | undefined {
  const lost = ports.filter((port) => isLost(port, ports, now));
  const local = lost.filter((port) => now.loopback.includes(port));
  // A program that lets the kernel choose has another port after each start. UDP clients do so all the time.
  const hasChosenAgain = now.own.some((port) => isDynamic(port) && !ports.includes(port));
  const isRandom = (port: string) => isDynamic(port) && (hasChosenAgain || port.includes("udp"));
  const closed = lost.filter((port) => !local.includes(port) && !isRandom(port));
  const parts = [];
  if (local.length > 0) parts.push(`now listens on ${namePorts(local)} only on loopback`);
  if (closed.length > 0) parts.push(`no longer listens on ${namePorts(closed)}`);
  return parts.length > 0 ? `${unit} ${parts.join(", and ")}` : undefined;
}

/** Compares services with their ports before the change. Each loss has its unit in place of a check. */
export async function findLostPorts(
  reader: Pick<HostServiceReader, "readPorts">,
  services: readonly ServicePorts[],
): Promise<{ check: string; reason: string }[]> {
  const found = [];
  for (const service of services) {
    const now = await ignoreHostError(reader.readPorts(service.unit));
    const reason = now && describeLostPorts(service, now);
    if (reason !== undefined) found.push({ check: service.unit, reason });
  }
  return found;
}

/** A port that is lost for both families counts once, without a family. */
function isLost(port: string, before: readonly string[], now: UnitPorts): boolean {
  if (now.outside.includes(port)) return false;
  const plain = port.replace(FAMILY, "");
  if (plain === port) return true;
  if (!now.outside.includes(plain)) return false;
  // An IPv6 socket usually accepts IPv4 too, and procfs does not say. One beside an IPv4 socket does not.
  return before.includes(`${plain}6`) || now.loopback.includes(port);
}

function isDynamic(port: string): boolean {
  return parseInt(port) >= FIRST_DYNAMIC_PORT;
}

function namePorts(ports: readonly string[]): string {
  const more = ports.length > NAMED_MAX ? " and more" : "";
  const names = ports.slice(0, NAMED_MAX).map((port) => port.replace(FAMILY, " (IPv$&)"));
  return `port ${names.join(", ")}${more}`;
}
