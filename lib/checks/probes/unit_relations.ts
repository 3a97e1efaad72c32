/**
 * What else systemd starts, stops or enables together with a unit, and what starts a stopped one again.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { programError, runScript } from "./programs.ts";
import { RUNNING_STATES, type ServiceStatus } from "./service_managers.ts";

const STOPPED_WITH = ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"];
const STARTED_WITH = ["Requires", "Wants", "BindsTo", "Upholds"];
const CONFLICTS = ["Conflicts", "ConflictedBy"];
const SHOWN = [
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
  const follow = (
    from: readonly Unit[],
    keys: readonly string[],
    counts: (unit: Unit) => boolean,
  ) => followRelations(from, { name, keys, counts }, context);
  const own = await showUnits([name], context);
  const started = await follow(
    own,
    STARTED_WITH,
    (unit) => unit.LoadState === "loaded" && !isUp(unit),
  );
  const rivals = (await showUnits(listNamed([...own, ...started], CONFLICTS), context)).filter(
    isUp,
  );
  const ids = (units: readonly Unit[]) =>
    [...new Set(units.map(({ Id = "" }) => Id))].filter((id) => !id.endsWith(".slice")).sort();
  const { stdout } = await runScript('systemctl cat -- "$1"', [name], context);
  return {
    stopped: ids(await follow(own, STOPPED_WITH, isUp)),
    started: ids(started),
    displaced: ids([...rivals, ...await follow(rivals, STOPPED_WITH, isUp)]),
    also: stdout.match(/(?<=^Also *=).*/gm)?.join(" ").match(/\S+/g) ?? [],
  };
}

/**
 * The running units that stop if a unit is restarted, and that nothing would start again. Jobs of timers are
 * not included. For a socket, its service is included. Rejects with `HostError`.
 */
export async function listDependents(name: string, context: ProbeContext): Promise<string[]> {
  const own = await showUnits([name], context);
  const triggered = await showUnits(await listTriggered(name, context), context);
  const walk = { name, keys: STOPPED_WITH, counts: isUp };
  const stopped = [...triggered, ...await followRelations([...own, ...triggered], walk, context)];
  const lasting = stopped.filter(({ Id = "", ActiveState = "", TriggeredBy = "" }) =>
    RUNNING_STATES.includes(ActiveState) && !/\.(?:timer|path)\b/.test(TriggeredBy) &&
    !/\.(?:scope|slice|device)$/.test(Id)
  );
  return [...new Set(lasting.map(({ Id }) => Id!))];
}

/** The services of a socket that run; none for another unit. Rejects with `HostError`. */
export async function listTriggered(name: string, context: ProbeContext): Promise<string[]> {
  if (!name.endsWith(".socket")) return [];
  const names = listNamed(await showUnits([name], context), ["Triggers"]);
  return (await showUnits(names, context)).filter(isUp).map(({ Id }) => Id!);
}

/** The sockets that listen for a service. Rejects with `HostError`. */
export async function listSockets(unit: Unit, context: ProbeContext): Promise<string[]> {
  const names = listNamed([unit], ["TriggeredBy"]).filter((name) => name.endsWith(".socket"));
  return (await showUnits(names, context)).filter(isUp).map(({ Id }) => Id!);
}

/** Selects the units that exist, but are neither running nor starting. Rejects with `HostError`. */
export async function listDown(names: readonly string[], context: ProbeContext): Promise<string[]> {
  const units = await showUnits(names, context);
  return units.filter((unit) => unit.LoadState === "loaded" && !isUp(unit)).map(({ Id }) => Id!);
}

/**
 * Describes the socket or path units that would start a stopped service again; undefined if there are none.
 * With `afterBoot`, units that are only enabled count too, and so do timers. Without `afterBoot`, timers are
 * ignored, since a job is normally stopped between its runs. Rejects with `HostError`.
 */
export async function describeTriggers(
  { unit, unitFileState }: ServiceStatus,
  { afterBoot }: { readonly afterBoot: boolean },
  context: ProbeContext,
): Promise<string | undefined> {
  if (unit === undefined || unitFileState === "masked") return undefined;
  const triggers = (await showUnits(listNamed([unit], ["TriggeredBy"]), context))
    .filter((each) =>
      afterBoot
        ? isUp(each) || each.UnitFileState === "enabled"
        : isUp(each) && !each.Id?.endsWith(".timer")
    );
  if (triggers.length === 0) return undefined;
  return `${
    triggers.map(({ Id }) => Id).join(" and ")
  } can start it again; turn that unit off with a ` +
    'check of its own, or add "masked: true"';
}

/**
 * Follows the properties `keys` transitively, and returns the units that `counts` accepts, without `name`.
 */
async function followRelations(
  from: readonly Unit[],
  { name, keys, counts }: { name: string; keys: readonly string[]; counts(unit: Unit): boolean },
  context: ProbeContext,
): Promise<Unit[]> {
  const found: Unit[] = [];
  const known = new Set([name]);
  for (let last = from; last.length > 0; found.push(...last)) {
    const names = listNamed(last, keys).filter((each) => !known.has(each) && known.add(each));
    last = (await showUnits(names, context)).filter(counts);
  }
  return found;
}

function isUp({ ActiveState = "" }: Unit): boolean {
  return [...RUNNING_STATES, "activating"].includes(ActiveState);
}

/** systemctl quotes a name that has a backslash, as a shell would. */
function listNamed(units: readonly Unit[], keys: readonly string[]): string[] {
  return units.flatMap((unit) => keys.flatMap((key) => unit[key]?.match(/\S+/g) ?? []))
    .map((name) => name.startsWith('"') ? name.slice(1, -1).replaceAll("\\\\", "\\") : name);
}

async function showUnits(names: readonly string[], context: ProbeContext): Promise<Unit[]> {
  if (names.length === 0) return [];
  const output = await runScript(`systemctl show -p ${SHOWN.join()} -- "$@"`, names, context);
  if (output.code !== 0) throw programError(`the state of ${names[0]} is not known`, output);
  return output.stdout.split("\n\n").map((text) =>
    Object.fromEntries(text.matchAll(/^(\w+)=(.*)/gm).map(([, key, value]) => [key, value]))
  );
}
