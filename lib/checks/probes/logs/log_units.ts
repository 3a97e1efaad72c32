/**
 * Finds the units whose messages are the log of a unit, and the journals that have them.
 *
 * Some units have no process. A timer or a socket starts a service, and a target or a service such as
 * Debian's `postgresql` groups other units. Their log is that of those units.
 * @module
 */
import type { ProbeContext } from "../../check_type.ts";

/** The maximum nesting of units that group other units, as `ceph.target` does. */
const DEPTH_MAX = 4;
const WILDCARD = /[*?[]/;
const PROPERTIES = "Id,LoadState,Type,RemainAfterExit,Accept,ConsistsOf,Wants,Requires,Triggers," +
  "LogNamespace,StandardOutput,StandardError,MainPID";

/** Prints a paragraph for each unit. `File` is a regular file to which its main process writes errors. */
const SHOW_SCRIPT = `
  systemctl show -p ${PROPERTIES} -- "$@" | while IFS= read -r line; do
    printf '%s\\n' "$line"
    case $line in MainPID=[1-9]*)
      errors=/proc/\${line#*=}/fd/2
      [ ! -f "$errors" ] || printf 'File=%s\\n' "$(readlink "$errors")"
    esac
  done
`;

type Properties = Readonly<Record<string, string | undefined>>;

/** Where the messages of a unit are. */
export interface LogUnits {
  /** Names and patterns for `journalctl --unit`. The journal knows an alias by the main name. */
  readonly names: readonly string[];
  /** The namespaces of the journal to which they write, beside the default one. */
  readonly namespaces: readonly string[];
  /** The services whose output does not go to the journal, with their files if those are known. */
  readonly diverted: readonly {
    readonly name: string;
    readonly file: string | undefined;
    readonly namespace: string | undefined;
  }[];
  /** Whether systemd does not know the unit. */
  readonly isNotFound: boolean;
}

/** Whether the name of a unit is a pattern. */
export function isUnitPattern(name: string): boolean {
  return WILDCARD.test(name);
}

/** Asks systemd about a unit, an alias, a template or a pattern. Rejects with `HostError`. */
export async function findLogUnits(unit: string, context: ProbeContext): Promise<LogUnits> {
  const names = new Set([unit.replace(/@(\.service)?$/, "@*$1")]);
  const units: Properties[] = [];
  for (let depth = 0, asked = [...names]; depth < DEPTH_MAX && asked.length > 0; depth++) {
    const found = await showUnits(asked, context);
    units.push(...found);
    for (const { Id: id } of found) names.add(id!);
    asked = [...new Set(found.flatMap(listMembers))].filter((name) => !names.has(name));
    for (const name of asked) names.add(name);
  }
  const services = [...new Map(units.map((each) => [each.Id!, each])).values()]
    .filter((each) => each.Id!.endsWith(".service") && each.LoadState === "loaded");
  return {
    names: [...names],
    namespaces: [...new Set(services.flatMap((each) => each.LogNamespace || []))],
    diverted: services.filter(isDiverted).map((each) => ({
      name: each.Id!,
      file: each.File,
      namespace: each.LogNamespace,
    })),
    isNotFound: units[0]?.LoadState === "not-found",
  };
}

async function showUnits(names: readonly string[], context: ProbeContext): Promise<Properties[]> {
  const { output } = await context.host.inspect(SHOW_SCRIPT, { ...context, args: names });
  return output.split("\n\n")
    .map((text) => Object.fromEntries(text.matchAll(/^(\w+)=(.*)$/gm).map((pair) => pair.slice(1))))
    .filter(({ Id: id }) => id !== undefined);
}

/** The units that do the work of a unit without a process. */
function listMembers(unit: Properties): string[] {
  const list = (...keys: string[]) => keys.flatMap((key) => unit[key]?.match(/\S+/g) ?? []);
  const instances = unit.Id!.includes("@") ? [] : [unit.Id!.replace(/\.\w+$/, "@*.service")];
  if (unit.Id!.endsWith(".target")) {
    return unit.ConsistsOf ? list("ConsistsOf") : list("Wants", "Requires");
  }
  if (unit.Accept === "yes") return instances;
  const isGroup = unit.Type === "oneshot" && unit.RemainAfterExit === "yes";
  return isGroup ? [...list("ConsistsOf"), ...instances] : list("Triggers");
}

function isDiverted(unit: Properties): boolean {
  const isElsewhere = (output = "") => /^(?:null|file|append|truncate)$/.test(output);
  const { StandardOutput: output, StandardError: errors } = unit;
  return unit.File !== undefined || (isElsewhere(errors === "inherit" ? output : errors) &&
    isElsewhere(output));
}
