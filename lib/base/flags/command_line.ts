/**
 * Parses a command line by a table of flags (`flag_table.ts`).
 *
 * The syntax is that of Go's `flag` package: `-bind X`, `-bind=X`, `--bind X` and `--bind=X` mean
 * the same, a switch takes its value only after `=`, and `--` ends the flags. Unlike in Go, flags
 * may also follow arguments (see `verbatimAfter` for the exception), and a flag may be given
 * twice only if it takes a list: the lists add up. `parseArgs` of `@std/cli` does not fit: it
 * takes `-bind` for four flags of one letter, refuses a value that begins with a dash, and reads
 * `--no-cli=true` as a value of `cli`.
 * @module
 */
import { UsageError } from "../errors.ts";
import { inFlag } from "../flag_errors.ts";
import { nearWord } from "../near_word.ts";
import {
  type FlagTable,
  type FlagTexts,
  isOn,
  resolveSettings,
  type SettingsOf,
} from "./flag_table.ts";

/** A parsed command line. */
export interface CommandLine<T extends FlagTable> {
  /** Always absent: the command line does not ask for help. */
  readonly request?: undefined;
  readonly settings: SettingsOf<T>;
  /** The flags that were given. */
  readonly given: ReadonlySet<keyof T>;
  /** What was typed for each of them. */
  readonly texts: FlagTexts;
  /** The arguments that are not flags, in order. */
  readonly positional: readonly string[];
  /** Whether `--` ended the flags. */
  readonly hasTerminator: boolean;
}

/**
 * A command line that asks for help or the version; the values of its other flags are not parsed.
 */
export interface TextRequest {
  readonly request: "help" | "version";
  /** The arguments that are not flags, in order. */
  readonly positional: readonly string[];
}

export interface CommandLineOptions {
  /**
   * A command whose arguments are another program's command line, such as `run`: flags end at its
   * first argument.
   */
  readonly verbatimAfter?: string;
}

/** The error for a flag that is not in the table. */
export class UnknownFlagError extends UsageError {
  /** The flag as it was typed, without dashes. */
  readonly flag: string;

  constructor(flag: string, hint: string) {
    super(`unknown flag -${flag}: ${hint}`);
    this.flag = flag;
  }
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
  options: CommandLineOptions = {},
): CommandLine<T> | TextRequest {
  const { texts, positional, hasTerminator } = splitArguments(args, flags, options);
  const request = BUILT_IN.find((name) =>
    texts.get(name)?.some((text) => inFlag(`-${name}`, () => isOn(text)))
  );
  if (request !== undefined) {
    return { request: request === "version" ? "version" : "help", positional };
  }
  const given = Object.keys(flags).filter((name) => texts.has(name));
  const settings = resolveSettings(flags, texts);
  return { settings, given: new Set(given), texts, positional, hasTerminator };
}

/** The first argument that is not a flag. Raises `UsageError` as `parseFlags` does. */
export function firstArgument(args: readonly string[], flags: FlagTable): string | undefined {
  for (const part of partsOf(args, flags)) if ("argument" in part) return part.argument;
  return undefined;
}

/** The texts of each flag that was given, by name, and the arguments that are not flags. */
interface SplitArguments {
  readonly texts: FlagTexts;
  readonly hasTerminator: boolean;
  readonly positional: readonly string[];
}

function splitArguments(
  args: readonly string[],
  flags: FlagTable,
  options: CommandLineOptions,
): SplitArguments {
  const texts = new Map<string, string[]>();
  const positional: string[] = [];
  let hasTerminator = false;
  for (const part of partsOf(args, flags, options)) {
    if ("terminator" in part) hasTerminator = true;
    else if ("argument" in part) positional.push(part.argument);
    else texts.set(part.flag, [...texts.get(part.flag) ?? [], part.text]);
  }
  return { texts, positional, hasTerminator };
}

/** A flag with its text, the `--` that ends the flags, or another argument. */
type Part =
  | { readonly terminator: true }
  | { readonly flag: string; readonly text: string }
  | { readonly argument: string };

function* partsOf(
  args: readonly string[],
  flags: FlagTable,
  { verbatimAfter }: CommandLineOptions = {},
): Generator<Part> {
  let hasFlags = true;
  let first: string | undefined;
  for (let index = 0; index < args.length; index++) {
    const argument = args[index] ?? "";
    if (hasFlags && argument === "--") {
      hasFlags = false;
      yield { terminator: true };
      continue;
    }
    if (!hasFlags || argument === "-" || !argument.startsWith("-")) {
      if (first !== undefined && first === verbatimAfter) hasFlags = false;
      first ??= argument;
      yield { argument };
      continue;
    }
    const [, name, value] = /^--?([^=-][^=]*)(?:=(.*))?$/s.exec(argument) ?? [];
    if (name === undefined) {
      throw new UsageError(`bad flag ${JSON.stringify(argument)}: expected -name or -name=value`);
    }
    if (!isKnown(name, flags)) {
      const long = value === undefined ? expandShorthand(name, flags) : undefined;
      if (!long) throw new UnknownFlagError(name, findNearFlag(name, flags) ?? "-help shows all");
      yield long;
      continue;
    }
    const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
    if (value !== undefined) yield { flag: name, text: value };
    else if (flag === undefined || !("value" in flag)) yield { flag: name, text: "true" };
    else {
      const next = args[++index];
      // A value may begin with a dash ("-file -"). But if it is a known flag, the user has left out the
      // value.
      if (next === undefined || next === "--" || isKnown(nameIn(next), flags)) {
        throw new UsageError(`flag -${name} needs a value: -${name} ${flag.value.placeholder}`);
      }
      yield { flag: name, text: next };
    }
  }
}

function expandShorthand(name: string, flags: FlagTable): Part | undefined {
  for (const [flag, { shorthand }] of Object.entries(flags)) {
    if (shorthand?.name === name) return { flag, text: shorthand.text };
  }
  return undefined;
}

/** The flag name in an argument such as `--name=value`; empty if the argument is not a flag. */
function nameIn(argument: string): string {
  return /^--?([^=]+)/s.exec(argument)?.[1] ?? "";
}

function isKnown(name: string, flags: FlagTable): boolean {
  return Object.hasOwn(flags, name) || BUILT_IN.includes(name);
}

/** A hint for an unknown flag; undefined if none of `flags` is similar to it. */
export function findNearFlag(name: string, flags: FlagTable): string | undefined {
  // The user may have typed a value instead of its flag (`-csv`), or joined to its flag (`-ojson`).
  for (const [known, flag] of Object.entries(flags).reverse()) {
    if (flag.knownAs?.includes(name)) return `write -${known}`;
    const choices = "value" in flag ? flag.value.choices : undefined;
    const value = choices?.find((choice) => name === choice || name === known + choice);
    if (value) return `write -${known} ${value}`;
  }
  const nearest = nearWord(name, [...Object.keys(flags), "help", "version"]);
  return nearest && `the nearest known one is -${nearest}`;
}
