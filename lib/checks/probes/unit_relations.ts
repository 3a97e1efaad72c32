/**
 * Asks systemd which other units it starts, stops or enables together with a unit, and which units would
 * start a stopped one again.
 *
 * A _relation_ is a property of `systemctl show` that lists other units, such as `Requires`. A unit is _up_
 * if it is running or starting.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { programError, runScript } from "./programs.ts";
import { RUNNING_STATES, type ServiceStatus, unitName } from "./service_managers.ts";

/** The relations that list the units that stop when this unit stops. */
const STOPPED_WITH = ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"];
/** The relations that list the units that start when this unit starts. */
const STARTED_WITH = ["Requires", "Wants", "BindsTo", "Upholds"];
/** The relations that list the units that stop when this unit starts. */
const CONFLICTS = ["Conflicts", "ConflictedBy"];
const PROPERTIES = [
  "Id",
  "LoadState",
  "ActiveState",
  "UnitFileState",
  "Triggers",
  "TriggeredBy",
  ...STOPPED_WITH,
  ...STARTED_WITH,
  ...CONFLICTS,
];

/** The properties of a unit, as `systemctl show` prints them. */
type Unit = Readonly<Record<string, string | undefined>>;

/** The other units that change with a unit. */
export interface UnitRelations {
  /** The running units that stop if this unit is stopped. */
  readonly stopped: readonly string[];
  /** The inactive units that start if this unit is started. */
  readonly started: readonly string[];
  /** The running units that stop if this unit is started. */
  readonly displaced: readonly string[];
  /** The units that its `Also=` enables and disables with it. */
  readonly also: readonly string[];
}

/** Asks a running systemd about the relations of a unit. Rejects with `HostError`. */
export async function findRelations(name: string, context: ProbeContext): Promise<UnitRelations> {
  const starting = { origin: name, relations: STARTED_WITH, isAffected: isDown };
  const stopping = { origin: name, relations: STOPPED_WITH, isAffected: isUp };
  const own = await showUnits([name], context);
  const started = await followRelations(own, starting, context);
  const conflictingNames = listRelatedNames([...own, ...started], CONFLICTS);
  const conflicting = await showUpUnits(conflictingNames, context);
  const also = await readAlsoSetting(name, context);
  const stopped = await followRelations(own, stopping, context);
  const stoppedWithConflicting = await followRelations(conflicting, stopping, context);
  return {
    stopped: listReportedIds(stopped),
    started: listReportedIds(started),
    displaced: listReportedIds([...conflicting, ...stoppedWithConflicting]),
    also,
  };
}

/** Reads `Also=` from the files of a unit, because `systemctl show` does not print it. */
async function readAlsoSetting(name: string, context: ProbeContext): Promise<string[]> {
  const { stdout } = await runScript('systemctl cat -- "$1"', [name], context);
  const values = stdout.match(/(?<=^Also *=).*/gm) ?? [];
  return values.flatMap(splitWords);
}

/** The distinct names of units, sorted. Slices are left out, since they only group other units. */
function listReportedIds(units: readonly Unit[]): string[] {
  const ids = new Set(units.map(({ Id = "" }) => Id));
  return [...ids].filter((id) => !id.endsWith(".slice")).sort();
}

/**
 * The running units that stop if a unit is restarted, and that nothing would start again. Jobs of timers are
 * not included. For a socket, its service is included. Rejects with `HostError`.
 */
export async function listDependents(name: string, context: ProbeContext): Promise<string[]> {
  const own = await showUnits([name], context);
  const triggeredNames = await listTriggered(name, context);
  const triggered = await showUnits(triggeredNames, context);
  const stopping = { origin: name, relations: STOPPED_WITH, isAffected: isUp };
  const stopped = await followRelations([...own, ...triggered], stopping, context);
  const dependents = [...triggered, ...stopped].filter(needsExplicitStart);
  return [...new Set(dependents.map(({ Id }) => Id!))];
}

/** Whether a unit runs now, and would have to be started by a command after a stop. */
function needsExplicitStart({ Id = "", ActiveState = "", TriggeredBy = "" }: Unit): boolean {
  const startsOnEvent = /\.(?:timer|path)\b/.test(TriggeredBy);
  const isGroupOrDevice = /\.(?:scope|slice|device)$/.test(Id);
  return RUNNING_STATES.includes(ActiveState) && !startsOnEvent && !isGroupOrDevice;
}

/** Whether an active timer starts a unit that conflicts with this one, and so stops it. Rejects with `HostError`. */
export async function isStoppedByTimer(name: string, context: ProbeContext): Promise<boolean> {
  const own = await showUnits([name], context);
  const conflicting = await showUnits(listRelatedNames(own, CONFLICTS), context);
  const timers = listRelatedNames(conflicting, ["TriggeredBy"]).filter((it) =>
    it.endsWith(".timer")
  );
  return (await showUpUnits(timers, context)).length > 0;
}

/** The services that a socket activates and that are up; none for another unit. Rejects with `HostError`. */
export async function listTriggered(name: string, context: ProbeContext): Promise<string[]> {
  if (!name.endsWith(".socket")) return [];
  const own = await showUnits([name], context);
  const names = listRelatedNames(own, ["Triggers"]);
  const units = await showUpUnits(names, context);
  return units.map(({ Id }) => Id!);
}

/** The sockets that listen for a service. Rejects with `HostError`. */
export async function listSockets(unit: Unit, context: ProbeContext): Promise<string[]> {
  const names = listRelatedNames([unit], ["TriggeredBy"]).filter((name) =>
    name.endsWith(".socket")
  );
  const units = await showUpUnits(names, context);
  return units.map(({ Id }) => Id!);
}

/** Selects the units that exist, but are neither running nor starting. Rejects with `HostError`. */
export async function listDown(names: readonly string[], context: ProbeContext): Promise<string[]> {
  const units = await showUnits(names, context);
  return units.filter(isDown).map(({ Id }) => Id!);
}

/**
 * Describes the socket or path units that would start a stopped service again; undefined if there are none.
 * With `afterBoot`, units that are only enabled count too, and so do timers. Without `afterBoot`, timers are
 * ignored, since a job is normally stopped between its runs. `name` is that of the check. Rejects with `HostError`.
 */
export async function describeTriggers(
  { unit, unitFileState }: ServiceStatus,
  { name, afterBoot }: { readonly name: string; readonly afterBoot: boolean },
  context: ProbeContext,
): Promise<string | undefined> {
  if (unit === undefined || unitFileState === "masked") return undefined;
  const canStartService = (trigger: Unit) => {
    if (afterBoot) return isUp(trigger) || trigger.UnitFileState === "enabled";
    return isUp(trigger) && !trigger.Id?.endsWith(".timer");
  };
  const triggers = await showUnits(listRelatedNames([unit], ["TriggeredBy"]), context);
  const ids = triggers.filter(canStartService).map(({ Id }) => Id);
  if (ids.length === 0) return undefined;
  // The mask of an alias does not stop the unit, and a mask cannot replace a file.
  const canMask = unitName(name) === unit.Id &&
    unit.FragmentPath !== `/etc/systemd/system/${unit.Id}`;
  return `${ids.join(" and ")} can start it again; turn that unit off with a check of its own, ` +
    `and name that in "depends_on"${canMask ? ', or add "masked: true"' : ""}`;
}

/** How a start or a stop spreads from unit to unit. */
interface Propagation {
  /** The name of the unit that is started or stopped. Relations back to it are ignored. */
  readonly origin: string;
  readonly relations: readonly string[];
  /** Whether a unit would change its state. The search does not continue through other units. */
  isAffected(unit: Unit): boolean;
}

/** Finds the affected units by a breadth-first search, with one call of `systemctl` for each level. */
async function followRelations(
  from: readonly Unit[],
  { origin, relations, isAffected }: Propagation,
  context: ProbeContext,
): Promise<Unit[]> {
  const affected: Unit[] = [];
  const visited = new Set([origin]);
  let level = from;
  while (level.length > 0) {
    const related = new Set(listRelatedNames(level, relations));
    const unvisited = [...related].filter((name) => !visited.has(name));
    for (const name of unvisited) visited.add(name);
    const units = await showUnits(unvisited, context);
    level = units.filter(isAffected);
    affected.push(...level);
  }
  return affected;
}

/** Whether a unit exists, but is not up. */
function isDown(unit: Unit): boolean {
  return unit.LoadState === "loaded" && !isUp(unit);
}

function isUp({ ActiveState = "" }: Unit): boolean {
  return [...RUNNING_STATES, "activating"].includes(ActiveState);
}

/** The names of the units that these relations of `units` list. A name may occur more than once. */
function listRelatedNames(units: readonly Unit[], relations: readonly string[]): string[] {
  const values = units.flatMap((unit) => relations.map((relation) => unit[relation] ?? ""));
  return values.flatMap(splitWords).map(unquoteName);
}

function splitWords(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}

/** Removes the quoting that systemctl gives a name with a backslash: `"a\\x2db"` becomes `a\x2db`. */
function unquoteName(name: string): string {
  if (!name.startsWith('"')) return name;
  return name.slice(1, -1).replaceAll("\\\\", "\\");
}

async function showUpUnits(names: readonly string[], context: ProbeContext): Promise<Unit[]> {
  const units = await showUnits(names, context);
  return units.filter(isUp);
}

async function showUnits(names: readonly string[], context: ProbeContext): Promise<Unit[]> {
  if (names.length === 0) return [];
  const output = await runScript(`systemctl show -p ${PROPERTIES.join()} -- "$@"`, names, context);
  if (output.code !== 0) throw programError(`the state of ${names[0]} is not known`, output);
  return output.stdout.split("\n\n").map(parseUnit);
}

/** Parses the `Key=value` lines of one unit. */
function parseUnit(text: string): Unit {
  const lines = text.matchAll(/^(\w+)=(.*)/gm);
  return Object.fromEntries(lines.map(([, key, value]) => [key, value]));
}
