/**
 * Where the values of settings come from: flags win over variables, and those over files.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { FlagError } from "../base/flag_errors.ts";
import type { Flag, FlagTable, FlagTexts } from "./flag_table.ts";

/** The value that one source gives a setting, as the texts of its flag. */
export interface Given {
  /** The name of the flag. */
  readonly name: string;
  /** One for each time that the flag would be given. */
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
 * Runs what uses the settings. Its `FlagError` then names the line or the variable that has given the
 * value, in place of a flag that nobody typed.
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

/** Gets a line about a setting that is accepted, but may be meant otherwise. */
export type WarnOfSetting = (message: string) => void;

/**
 * Warns of a setting without a value, as a template with an unset variable leaves it. A list that is
 * empty by default is as it was written.
 */
export function warnOfBlank(source: string, flag: Flag, warn: WarnOfSetting): void {
  if (takesList(flag) && "default" in flag && flag.default === "") return;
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
    // The files of variables of systemd and Docker have no comments at the end of a line.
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
 * The values that count, of sources in the order of their precedence. Settings that fill the same
 * field override each other: `-cli-bind` wins over `no-cli: true` in a file.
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
