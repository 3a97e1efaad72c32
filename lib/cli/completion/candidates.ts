/**
 * Finds what may follow on a command line of `gcheck` or `gossipcheckd`. Commands, steps, flags and
 * fixed values come from the tables; the table here says which values of flags the daemon knows.
 * @module
 */
import { ADDED_TYPES } from "../../checks/present_state.ts";
import type { Flag, FlagTable } from "../../base/flags/flag_table.ts";
import { firstSentence } from "../../base/flags/help.ts";
import { DAEMON_SETTINGS } from "../../daemon/config/settings_table.ts";
import { CLIENT_FLAGS, findCommandOfLine, flagsFor } from "../client_flags.ts";
import { COMMANDS, findCommand } from "../definitions/groups.ts";
import { HELP_TOPICS } from "../definitions/help_topics.ts";
import type { ClientFlagTable } from "../definitions/command.ts";
import type { Candidate } from "./cluster_names.ts";
import type { NameKind } from "./name_kinds.ts";

/** The words that may be typed, or the kind of path that the shell completes by itself. */
export type Candidates = readonly Candidate[] | "files" | "directories";

/** A kind of name that is looked up at run time: from the daemon, or from the user's cluster files. */
export type DynamicNames = NameKind | "clusters";

/** Finds names; `connection` has the flags of the line that select the daemon. */
export type NameSource = (
  kind: DynamicNames,
  connection: readonly string[],
) => Promise<readonly Candidate[]>;

type Values = Candidates | DynamicNames;

const FLAG_VALUES: Readonly<Record<string, DynamicNames>> = {
  cluster: "clusters",
  nodes: "members",
  arbiters: "members",
  target: "conditions",
  "failed-of": "batches",
  schedule: "schedules",
  check: "checks",
} satisfies Partial<Record<keyof typeof CLIENT_FLAGS, DynamicNames>>;

/** The kinds of which several may be given, separated by commas. */
const LISTS: readonly Values[] = ["members", "conditions"];

/** The words before the one that is being typed. */
interface Earlier {
  readonly positional: readonly string[];
  readonly given: ReadonlyMap<string, string>;
  /** The flag whose value comes next. */
  readonly pending?: string;
  /** Whether a flag may come next. */
  readonly hasFlags: boolean;
}

/** The candidates for the last of `words`, each as the whole word; the first word is the program. */
export async function candidatesOf(words: readonly string[], ask: NameSource): Promise<Candidates> {
  const [program = "", ...args] = words.slice(words.findIndex((word) => !/^\w+=/.test(word)));
  const typed = args.pop() ?? "";
  const isDaemon = /(^|\/)gossipcheckd$/.test(program);
  const clientFlags = flagsFor(
    findCommandOfLine((flags) => readEarlier(args, flags).positional[0]),
  );
  const flags: FlagTable = isDaemon ? DAEMON_SETTINGS : clientFlags;
  const earlier = readEarlier(args, flags);
  const command = findCommand(earlier.positional[0] ?? "");
  const [joined = "", flag = earlier.pending] =
    (earlier.hasFlags && !earlier.pending && /^--?([^=]+)=/.exec(typed)) || [];

  let values: Values;
  if (flag !== undefined) {
    values = (!isDaemon && own(FLAG_VALUES, flag)) || valuesOfFlag(own(flags, flag));
  } else if (earlier.hasFlags && (typed.startsWith("-") || isDaemon)) {
    const usable = isDaemon || command === undefined ? flags : COMMANDS[command]!.flags;
    values = flagNames(usable, earlier, typed.startsWith("--") ? "--" : "-");
  } else values = isDaemon ? [] : valuesOfArgument(earlier.positional);
  if (values === "files" || values === "directories") return values;

  const listed = LISTS.includes(values) ? /^.*, */s.exec(typed.slice(joined.length))?.[0] : "";
  const start = joined + (listed ?? "");
  const chosen = listed?.split(/, */) ?? [];
  const found = typeof values === "string" ? await ask(values, connection(earlier)) : values;
  return found.filter(({ word }) => !chosen.includes(word))
    .map((candidate) => ({ ...candidate, word: start + candidate.word }))
    .filter(({ word }) => word.startsWith(typed));
}

/** Reads as `parseFlags` does, but accepts a line that is incomplete or wrong. */
function readEarlier(args: readonly string[], flags: FlagTable): Earlier {
  const positional: string[] = [];
  const given = new Map<string, string>();
  let pending: string | undefined;
  let hasFlags = true;
  for (const word of args) {
    const [, name, value] = (hasFlags && /^--?([^=-][^=]*)(?:=(.*))?$/s.exec(word)) || [];
    if (pending !== undefined) {
      given.set(pending, word);
      pending = undefined;
    } else if (hasFlags && word === "--") hasFlags = false;
    else if (name === undefined) {
      if (COMMANDS[findCommand(positional[0] ?? "") ?? ""]?.takesCommandLine) hasFlags = false;
      positional.push(word);
    } else if (value === undefined && "value" in (own(flags, name) ?? {})) pending = name;
    else given.set(name, value ?? "true");
  }
  return { positional, given, hasFlags, pending };
}

function flagNames(flags: FlagTable, { given }: Earlier, dashes: string): Candidate[] {
  const names = Object.entries(flags)
    .filter(([name, flag]) => !given.has(name) || ("value" in flag && flag.value.join))
    .map(([name, { meaning }]) => ({ word: dashes + name, about: firstSentence(meaning) }));
  return [...names, { word: `${dashes}help`, about: "Show the help" }];
}

function valuesOfFlag(flag: Flag | undefined): Candidates {
  if (flag === undefined) return [];
  if (!("value" in flag)) return plain(["true", "false"]);
  const { choices, placeholder } = flag.value;
  if (placeholder.endsWith("FILE")) return "files";
  if (placeholder === "DIR") return "directories";
  return plain(choices ?? literalWords(placeholder));
}

function valuesOfArgument([word, ...args]: readonly string[]): Values {
  if (word === undefined) return commands();
  if (word === "help" && args.length === 0) return [...commands(), ...plain(HELP_TOPICS)];
  if (word === "add" && args.length === 0) return plain(ADDED_TYPES.keys());
  if (word === "add") return /^(file|cert_file|mount)$/.test(args[0]!) ? "files" : [];
  const command = own(COMMANDS, findCommand(word) ?? "");
  if (command === undefined || args.length >= command.maxArguments) return [];
  const { steps, completes, argument = "", maxArguments } = command;
  const [first] = args;
  if (first === undefined) return completes ?? plain(literalWords(argument.split(" ")[0]!));
  if (steps !== undefined) return own(steps, first)?.completes ?? [];
  return maxArguments === Infinity ? completes ?? [] : [];
}

/** The words of a placeholder that are typed as they stand: `never` of `DURATION|never`. */
function literalWords(placeholder: string): string[] {
  return placeholder.split(/[[|\]]/).filter((word) => /^[a-z][a-z-]*$/.test(word));
}

/** The given flags that select the daemon: the common flags, except the timeout, the output and the key. */
function connection({ given }: Earlier): string[] {
  const flags: ClientFlagTable = CLIENT_FLAGS;
  return [...given]
    .filter(([name]) =>
      own(flags, name)?.ignoredElsewhere && !/^(timeout|output|o|v|sign)$/.test(name)
    )
    .map(([name, value]) => `-${name}=${value}`);
}

function commands(): Candidate[] {
  return Object.entries(COMMANDS).map(([word, { summary }]) => ({ word, about: summary }));
}

function plain(words: Iterable<string>): Candidate[] {
  return Array.from(words, (word) => ({ word }));
}

function own<T>(table: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}
