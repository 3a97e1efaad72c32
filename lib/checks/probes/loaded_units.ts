/**
 * Reads what systemd has loaded for several units at once.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { programError, runScript } from "./programs.ts";

/** The settings that give the paths of a socket their permissions. */
export const ACCESS_SETTINGS = ["SocketMode", "SocketUser", "SocketGroup"] as const;

const SHOW_SCRIPT = `
  [ -d /run/systemd/system ] || exit 0
  systemctl show -p Id,Names,LoadState,ActiveState,SubState,UnitFileState,FragmentPath \\
    -p ActiveEnterTimestampMonotonic,Listen,${ACCESS_SETTINGS.join()} -- "$@"
`;

/** A unit as systemd has loaded it. */
export interface LoadedUnit {
  readonly name: string;
  /** Its name and its aliases. */
  readonly names: readonly string[];
  readonly file: string;
  readonly loadState: string;
  readonly activeState: string;
  readonly subState: string;
  readonly unitFileState: string;
  /** A timestamp that changes with each start. */
  readonly activeSince: string;
  /** For a socket, such as `[::]:22 (Stream)`. */
  readonly addresses: readonly string[];
  readonly access: Readonly<Record<typeof ACCESS_SETTINGS[number], string>>;
}

/**
 * Reads the units with these names. A pattern matches only units that are in systemd's memory. There are none if
 * systemd does not run. Rejects with `HostError`.
 */
export async function showLoadedUnits(
  patterns: readonly string[],
  context: ProbeContext,
): Promise<LoadedUnit[]> {
  if (patterns.length === 0) return [];
  const output = await runScript(SHOW_SCRIPT, patterns, context);
  if (output.code !== 0) throw programError(`the state of ${patterns[0]} is not known`, output);
  const units = output.stdout.split("\n\n").map(parseUnit).filter(({ name }) => name !== "");
  return [...new Map(units.map((unit) => [unit.name, unit])).values()];
}

function parseUnit(text: string): LoadedUnit {
  const readAll = (key: string) => text.match(new RegExp(`(?<=^${key}=).+`, "gm")) ?? [];
  const read = (key: string) => readAll(key)[0] ?? "";
  return {
    name: read("Id"),
    names: [read("Id"), ...read("Names").split(" ")],
    file: read("FragmentPath"),
    loadState: read("LoadState"),
    activeState: read("ActiveState"),
    subState: read("SubState"),
    unitFileState: read("UnitFileState"),
    activeSince: read("ActiveEnterTimestampMonotonic"),
    addresses: readAll("Listen"),
    access: {
      SocketMode: read("SocketMode"),
      SocketUser: read("SocketUser"),
      SocketGroup: read("SocketGroup"),
    },
  };
}
