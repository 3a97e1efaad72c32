/**
 * The environment of actions. They get only a few of the daemon's variables, so that an action behaves the
 * same on every node, regardless of who started the daemon.
 * @module
 */
import { VERSION } from "../../version.ts";
import { readEnvironment, readVariable } from "../startup/own_process.ts";

/** Passed on if they are set. */
const PASSED = ["PATH", "HOME", "LANG"];
/** `PATH` if the daemon has none: what Debian gives to root. */
const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Whether a variable is one of the dynamic linker. Deno refuses to start a program with such a variable. */
export function isOfLinker(name: string): boolean {
  return /^(LD|DYLD)_/.test(name);
}

/** The environment of actions, and the variables that it omits although an administrator may expect them. */
export interface ActionEnvironment {
  /** The complete environment, except for the `GOSSIPCHECK_` variables of each action. */
  readonly variables: Readonly<Record<string, string>>;
  /** The names of the linker's variables in the daemon's environment. */
  readonly ofLinker: readonly string[];
}

/** The variables of the environment `own` that commands get; `names` are passed on too. */
export function passedVariables(
  own: Readonly<Record<string, string>>,
  names: readonly string[],
): Readonly<Record<string, string>> {
  const passed = Object.entries(own).filter(([name]) => [...PASSED, ...names].includes(name));
  return { PATH: DEFAULT_PATH, ...Object.fromEntries(passed) };
}

/** Reads the environment of this program. `names` are passed on too. Raises `UsageError`. */
export function readActionEnvironment(names: readonly string[]): ActionEnvironment {
  const own = readEnvironment();
  return {
    variables: { ...passedVariables(own, names), GOSSIPCHECK_VERSION: VERSION },
    ofLinker: Object.keys(own).filter(isOfLinker).sort(),
  };
}

/** The variables of this program's environment with these names, as far as they are set. */
export function readVariables(names: readonly string[]): ReadonlyMap<string, string> {
  return new Map(names.flatMap((name) => {
    const value = readVariable(name);
    return value === undefined ? [] : [[name, value]];
  }));
}
