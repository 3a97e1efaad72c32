/**
 * Command-line flags as tables with one entry for each flag. From a table come the type of the
 * settings (`SettingsOf`), the parsing of a command line (`parseFlags`), and the help and the
 * reference in docs/ (`help.ts`).
 *
 * The syntax is that of Go's `flag` package: `-bind X`, `-bind=X`, `--bind X` and `--bind=X` mean
 * the same, a switch takes its value only after `=`, and `--` ends the flags. Unlike in Go, flags
 * may also follow arguments, but for those of the command after `run`, and a flag may be given
 * twice only if it takes a list: the lists add up. `parseArgs` of `@std/cli` does not fit: it
 * takes `-bind` for four flags of one letter, refuses a value that begins with a dash, and reads
 * `--no-cli=true` as a value of `cli`.
 *
 * @example
 * ```ts ignore
 * const FLAGS = {
 *   retries: {
 *     field: "maxRetries",
 *     value: integerBetween({ least: 0, most: 9 }),
 *     default: "3",
 *     meaning: "How often a failed send is repeated.",
 *   },
 *   quiet: { field: "isQuiet", on: true, meaning: "Print nothing." },
 * } as const satisfies FlagTable;
 *
 * type Settings = SettingsOf<typeof FLAGS>; // { maxRetries: number; isQuiet?: boolean }
 * parseFlags(["-retries", "5", "now"], FLAGS);
 * // { settings: { maxRetries: 5 }, given: Set { "retries" }, positional: ["now"] }
 * ```
 * @module
 */
import { UsageError } from "../errors.ts";
import { inFlag } from "../flag_errors.ts";
import { nearWord } from "../near_word.ts";

/** A kind of value that a flag takes: how it is typed and how it is parsed. */
export interface ValueKind<T> {
  /** The placeholder for the value in help, such as `HOST:PORT`. */
  readonly placeholder: string;
  /** Minimum and maximum, as a user types them, such as `1 to 1000`. */
  readonly range?: string;
  /**
   * Parses what was typed. `earlier` holds the settings of the flags above this one in the table.
   * Raises `UsageError` or `AddressError` that says what was expected, without the flag's name.
   */
  readonly parse: (text: string, earlier: never) => T;
  /**
   * Joins the values of a flag that was given several times, in order. Raises as `parse` does.
   * Without it, the flag may be given once.
   */
  join?(values: readonly T[]): T;
  /** Whether errors must not repeat a value. */
  readonly isSecret?: true;
}

/** The properties that all entries of a flag table have. */
export interface FlagText {
  /** The field of the settings that the flag fills. */
  readonly field: string;
  /** What the flag does, one or two sentences without its default. */
  readonly meaning: string;
  /** What a higher and a lower value cost. */
  readonly tradeOff?: string;
}

/** A flag that takes a value. */
export interface ValueFlag extends FlagText {
  readonly value: ValueKind<unknown>;
}

/** A flag whose field is always present. */
export interface DefaultedFlag extends ValueFlag {
  /**
   * The default as a user would type it: it is parsed like any value. Help shows `""` as "none".
   */
  readonly default: string;
}

/** A flag whose field is absent unless the flag is given. */
export interface OptionalFlag extends ValueFlag {
  /** What applies if it is not given, a phrase for help. */
  readonly unset: string;
}

/** A flag without a value, or with `=true` or `=false`. */
export interface Switch extends FlagText {
  /** What the field holds if the switch is on. */
  readonly on: unknown;
  /** What the field holds otherwise, of the same type; without it, the field is left alone. */
  readonly off?: unknown;
}

/** One entry of a flag table. */
export type Flag = DefaultedFlag | OptionalFlag | Switch;

/** The flags of a program by name, in the order of help; `help`, `h` and `version` are built in. */
export type FlagTable = Readonly<Record<string, Flag>>;

/**
 * The settings that the flags of a table fill: one field for each `field` of an entry. A field is
 * optional if no entry for it has a default; if several fill it, it has the union of their types.
 */
export type SettingsOf<T extends FlagTable> =
  & { readonly [Field in PresentField<T>]: FlagValue<EntryOf<T, Field>> }
  & {
    readonly [Field in Exclude<T[keyof T]["field"], PresentField<T>>]?: FlagValue<
      EntryOf<T, Field>
    >;
  };

/** The names of the fields that are present for every command line. */
export type PresentField<T extends FlagTable> = Extract<
  T[keyof T],
  { readonly default: string } | { readonly off: unknown }
>["field"];

/** The entries that fill a field. */
export type EntryOf<T extends FlagTable, Field> = Extract<T[keyof T], { readonly field: Field }>;

/** The type that an entry gives its field; `true` or `false` of a switch counts as `boolean`. */
export type FlagValue<F> = F extends { readonly value: ValueKind<infer V> } ? V
  : F extends { readonly on: infer On } ? On extends boolean ? boolean : On
  : never;

/** A parsed command line. */
export interface CommandLine<T extends FlagTable> {
  /** Always absent: the command line does not ask for help. */
  readonly request?: undefined;
  readonly settings: SettingsOf<T>;
  /** The flags that were given. */
  readonly given: ReadonlySet<keyof T>;
  /** The arguments that are no flags, in order. */
  readonly positional: readonly string[];
}

/**
 * A command line that asks for help or the version; the values of its other flags are not parsed.
 */
export interface TextRequest {
  readonly request: "help" | "version";
  /** The arguments that are no flags, in order. */
  readonly positional: readonly string[];
}

/** The flags that every program has. */
const BUILT_IN: readonly string[] = ["h", "help", "version"];

/**
 * Parses a command line. Raises `UsageError`, one line that names the flag: an unknown one (with
 * the nearest known one), one without its value, one with a bad value, or one that was given twice
 * and takes no list.
 */
export function parseFlags<T extends FlagTable>(
  args: readonly string[],
  flags: T,
): CommandLine<T> | TextRequest {
  const { texts, positional } = splitArguments(args, flags);
  const request = BUILT_IN.find((name) => texts.get(name)?.some((text) => isOn(name, text)));
  if (request !== undefined) {
    return { request: request === "version" ? "version" : "help", positional };
  }
  const given = Object.keys(flags).filter((name) => texts.has(name));
  return { settings: settingsOf(flags, texts), given: new Set(given), positional };
}

/** The first argument that is no flag. Raises `UsageError` as `parseFlags` does. */
export function firstArgument(args: readonly string[], flags: FlagTable): string | undefined {
  for (const part of partsOf(args, flags)) if ("argument" in part) return part.argument;
  return undefined;
}

/** The texts of each flag that was given, by name, and the arguments that are no flags. */
interface SplitArguments {
  readonly texts: FlagTexts;
  readonly positional: readonly string[];
}

/** The texts of flags by name, in the order in which they were given; at least one each. */
type FlagTexts = ReadonlyMap<string, readonly string[]>;

function splitArguments(args: readonly string[], flags: FlagTable): SplitArguments {
  const texts = new Map<string, string[]>();
  const positional: string[] = [];
  for (const part of partsOf(args, flags)) {
    if ("argument" in part) positional.push(part.argument);
    else texts.set(part.flag, [...texts.get(part.flag) ?? [], part.text]);
  }
  return { texts, positional };
}

/** A flag with its text, or another argument. */
type Part =
  | { readonly flag: string; readonly text: string }
  | { readonly argument: string };

function* partsOf(args: readonly string[], flags: FlagTable): Generator<Part> {
  let hasFlags = true;
  let first: string | undefined;
  for (let index = 0; index < args.length; index++) {
    const argument = args[index] ?? "";
    if (hasFlags && argument === "--") {
      hasFlags = false;
      continue;
    }
    if (!hasFlags || argument === "-" || !argument.startsWith("-")) {
      // What follows the word "run" is a command, whose flags are its own.
      if (first === "run") hasFlags = false;
      first ??= argument;
      yield { argument };
      continue;
    }
    const [, name, value] = /^--?([^=-][^=]*)(?:=(.*))?$/s.exec(argument) ?? [];
    if (name === undefined) {
      throw new UsageError(`bad flag ${JSON.stringify(argument)}: expected -name or -name=value`);
    }
    if (!isKnown(name, flags)) throw unknownFlag(name, flags);
    const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
    if (value !== undefined) yield { flag: name, text: value };
    else if (flag === undefined || !("value" in flag)) yield { flag: name, text: "true" };
    else {
      const next = args[++index];
      // A value may begin with a dash ("-file -"), but a known flag was meant as that flag.
      if (next === undefined || next === "--" || isKnown(nameIn(next), flags)) {
        throw new UsageError(`flag -${name} needs a value: -${name} ${flag.value.placeholder}`);
      }
      yield { flag: name, text: next };
    }
  }
}

function settingsOf<T extends FlagTable>(flags: T, texts: FlagTexts): SettingsOf<T> {
  const settings: Record<string, unknown> = {};
  for (const [name, flag] of Object.entries<Flag>(flags)) {
    const given = texts.get(name) ?? [];
    if (!("value" in flag)) {
      checkOnce(name, { given });
      if (isOn(name, given[0])) settings[flag.field] = flag.on;
      else if ("off" in flag) settings[flag.field] = flag.off;
    } else if (given.length > 0 || "default" in flag) {
      settings[flag.field] = valueOf(name, { flag, given, earlier: settings as never });
    }
  }
  return settings as SettingsOf<T>;
}

/** The value of a flag that was given, or its default. */
function valueOf(
  name: string,
  { flag, given, earlier }: {
    readonly flag: DefaultedFlag | OptionalFlag;
    readonly given: readonly string[];
    readonly earlier: never;
  },
): unknown {
  const { value } = flag;
  if (value.join === undefined) checkOnce(name, { given, isSecret: value.isSecret ?? false });
  const texts = given.length === 0 && "default" in flag ? [flag.default] : given;
  return inFlag(`-${name}`, () => {
    const [first, ...more] = texts.map((text) => value.parse(text, earlier));
    return more.length === 0 ? first : value.join?.([first, ...more]);
  });
}

/** Raises `UsageError` if a flag was given more than once: neither value can be meant. */
function checkOnce(
  name: string,
  { given, isSecret = true }: { readonly given: readonly string[]; readonly isSecret?: boolean },
): void {
  if (given.length < 2) return;
  const times = given.length === 2 ? "twice" : `${given.length} times`;
  const values = given.map((text) => JSON.stringify(text)).join(", ");
  const shown = isSecret ? "" : ` (${values})`;
  throw new UsageError(`flag -${name} is given ${times}${shown}: give it once`);
}

/** Whether a switch was given and is on, in the words that Go accepts. */
function isOn(name: string, text: string | undefined): boolean {
  if (text === undefined || /^(0|f|F|false|FALSE|False)$/.test(text)) return false;
  if (/^(1|t|T|true|TRUE|True)$/.test(text)) return true;
  return inFlag(`-${name}`, () => {
    throw new UsageError(`bad value ${JSON.stringify(text)}: expected true or false`);
  });
}

/** The name of the flag that an argument spells; another text if it spells none. */
function nameIn(argument: string): string {
  return /^--?([^=]+)/s.exec(argument)?.[1] ?? "";
}

function isKnown(name: string, flags: FlagTable): boolean {
  return Object.hasOwn(flags, name) || BUILT_IN.includes(name);
}

function unknownFlag(name: string, flags: FlagTable): UsageError {
  const nearest = nearWord(name, [...Object.keys(flags), "help", "version"]);
  const hint = nearest === undefined ? "-help shows all" : `the nearest known one is -${nearest}`;
  return new UsageError(`unknown flag -${name}: ${hint}`);
}
