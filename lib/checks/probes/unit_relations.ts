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
  const follow = async (
    from: readonly Unit[],
    keys: readonly string[],
    counts: (unit: Unit) => boolean,
  ) => {
    const [found, known]: [Unit[], Set<string | undefined>] = [[], new Set([name])];
    for (let last = from; last.length > 0; found.push(...last)) {
      const names = listNamed(last, keys).filter((each) => !known.has(each) && known.add(each));
      last = (await showUnits(names, context)).filter(counts);
    }
    return found;
  };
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
 * Why a service that must stay stopped would run again: a socket, a path or a timer starts it. With
 * `afterBoot`, one that is only enabled counts too. Undefined if none does. Rejects with `HostError`.
 */
export async function describeTriggers(
  { unit, unitFileState }: ServiceStatus,
  { afterBoot }: { readonly afterBoot: boolean },
  context: ProbeContext,
): Promise<string | undefined> {
  if (unit === undefined || unitFileState === "masked") return undefined;
  const triggers = (await showUnits(listNamed([unit], ["TriggeredBy"]), context))
    .filter((each) => isUp(each) || afterBoot && each.UnitFileState === "enabled");
  if (triggers.length === 0) return undefined;
  return `${triggers.map(({ Id }) => Id).join(" and ")} can start it again; switch that off by a ` +
    'check of its own, or add "masked: true"';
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
