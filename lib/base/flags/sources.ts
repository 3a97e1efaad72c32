/**
 * Where the values of settings come from: flags win over variables, and those over files.
 * @module
 */
import { UsageError } from "../errors.ts";
import { FlagError } from "../flag_errors.ts";
import type { Flag, FlagTable, FlagTexts } from "./flag_table.ts";

/** The value that one source gives a setting, as the strings that its flag would take. */
export interface Given {
  /** The name of the flag. */
  readonly name: string;
  /** One string for each time that the flag would be given. */
  readonly texts: readonly string[];
  /** For messages: `flag -bind`, `variable GOSSIPCHECK_BIND`, `/etc/x.yaml:3: bind`. */
  readonly source: string;
}

/** The environment variable of a setting: `GOSSIPCHECK_STATE_DIR` for `state-dir`. */
export function variableOf(name: string): string {
  return `GOSSIPCHECK_${name.toUpperCase().replaceAll("-", "_")}`;
}

/** The values of a command line. */
export function fromFlags(texts: FlagTexts): Given[] {
  return Array.from(texts, ([name, texts]) => ({ name, texts, source: `flag -${name}` }));
}

/**
 * Runs `use`. If that throws a `FlagError` for a value from a file or a variable, the error is rewritten
 * to name that file line or variable, because the user never typed the flag.
 */
export async function namingSources<T>(given: readonly Given[], use: () => T): Promise<Awaited<T>> {
  try {
    return await use();
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    const source = given.find(({ name }) => `-${name}` === error.flag)?.source;
    throw source ? new UsageError(`${source}: ${error.problem}`, { cause: error }) : error;
  }
}

/** Receives a warning about a setting that is accepted, but is probably a mistake. */
export type WarnOfSetting = (message: string) => void;

/**
 * Warns of a setting without a value, which typically comes from a template with an unset variable. There
 * is no warning for a list whose default is empty, because a blank value then means just that. Raises
 * `UsageError` for a setting that `restricts`.
 */
export function warnOfBlank(source: string, flag: Flag, warn: WarnOfSetting): void {
  if (takesList(flag) && "default" in flag && flag.default === "") return;
  if (flag.restricts) {
    throw new UsageError(`${source} has no value, and would allow all: give it one, or remove it`);
  }
  warn(`${source} has no value, and is ignored: give it one, or remove it`);
}

/** The values of an environment. An empty variable counts as unset. */
export function fromVariables(
  table: FlagTable,
  variable: (name: string) => string | undefined,
  warn: WarnOfSetting,
): Given[] {
  return Object.entries(table).flatMap(([name, flag]) => {
    const source = `variable ${variableOf(name)}`;
    const text = flag.only === "flag" ? undefined : variable(variableOf(name));
    if (text === "") warnOfBlank(source, flag, warn);
    // The environment files of systemd and Docker do not support comments at the end of a line.
    if (text && /\s#/.test(text) && !text.startsWith("[")) {
      warn(`${source} has a "#", which is part of its value: put a comment on a line of its own`);
    }
    return text ? [{ name, texts: [text], source }] : [];
  });
}

/** The values of several files, in their order: lists add up, any other value replaces the earlier one. */
export function mergeFiles(table: FlagTable, files: readonly (readonly Given[])[]): Given[] {
  const joined = new Map<string, Given>();
  const layers = files.map((file) =>
    file.map((given) => {
      const earlier = joined.get(given.name);
      const sum = earlier === undefined || !takesList(table[given.name]) ? given : {
        name: given.name,
        texts: [...earlier.texts, ...given.texts],
        source: `${earlier.source}, ${given.source}`,
      };
      joined.set(given.name, sum);
      return sum;
    })
  );
  return effective(table, layers.reverse());
}

/**
 * The effective values. `layers` are the sources, with the highest precedence first. Settings that fill
 * the same field override each other: `-cli-bind` wins over `no-cli: true` in a file.
 */
export function effective(table: FlagTable, layers: readonly (readonly Given[])[]): Given[] {
  const taken = new Set<string | undefined>();
  return layers.flatMap((layer) => {
    const counted = layer.filter(({ name }) => !taken.has(table[name]?.field));
    for (const { name } of layer) taken.add(table[name]?.field);
    return counted;
  });
}

/** Whether a flag may be given several times. */
export function takesList(flag: Flag | undefined): boolean {
  return flag !== undefined && "value" in flag && flag.value.join !== undefined;
}
