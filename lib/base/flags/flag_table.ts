/**
 * Tables with one entry for each flag. A table gives the type of the settings (`SettingsOf`), their
 * values (`resolveSettings`), and the help and the reference in docs/ (`help.ts`). Values are resolved
 * from texts by flag name, whatever their source; `command_line.ts` is one source.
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
 * resolveSettings(FLAGS, new Map([["retries", ["5"]]])); // { maxRetries: 5 }
 * ```
 * @module
 */
import { UsageError } from "../errors.ts";
import { type ValueSource, withSource } from "../flag_errors.ts";
import { looksSecret } from "../secret_paths.ts";

/** A kind of value that a flag takes: how it is typed and how it is parsed. */
export interface ValueKind<T> {
  /** The placeholder for the value in help, such as `HOST:PORT`. */
  readonly placeholder: string;
  /** Minimum and maximum, as a user types them, such as `1 to 1000`. */
  readonly range?: string;
  /**
   * Parses what was typed. `earlier` contains the settings of the flags above this one in the table.
   * Raises a `UsageError` or `AddressError` that says what was expected, without the flag's name.
   */
  readonly parse: (text: string, earlier: never) => T;
  /**
   * Joins the values of a flag that was given several times, in order. Raises as `parse` does.
   * Without it, the flag may be given once.
   */
  join?(values: readonly T[]): T;
  /** For help: what repeating the flag does, if it does not simply add more values. */
  readonly repeated?: string;
  /** Whether errors must not repeat a value. */
  readonly isSecret?: true;
  /** All valid values, if the flag is an enumeration. */
  readonly choices?: readonly string[];
  /**
   * How a configuration file may write it. `path`: relative to the file. `map`: also as a map, for
   * `key=value` entries. `json`: as any structure, which `parse` gets as JSON.
   */
  readonly inFile?: "path" | "map" | "json";
}

/** The properties that all entries of a flag table have. */
export interface FlagText {
  /** The field of the settings that the flag fills. */
  readonly field: string;
  /** What the flag does, without its default, in the markup of `help.ts`. */
  readonly meaning: string;
  /** Another name on the command line, which stands for this flag with a fixed value. */
  readonly shorthand?: { readonly name: string; readonly text: string };
  /** Its names in other tools, such as Serf. They are not accepted, but the error names this flag. */
  readonly knownAs?: readonly string[];
  /** The keys of the objects in its list. The error for one at the top of a file names this flag. */
  readonly itemKeys?: readonly string[];
  /** What a higher and a lower value cost. */
  readonly tradeOff?: string;
  /** Sentences that follow the default in help, each after a space. */
  readonly note?: string;
  /** Set if all is allowed without the setting. A blank value is then an error. */
  readonly restricts?: true;
  /** Set if the setting is not allowed in a configuration file. It names the sources that are allowed. */
  readonly only?: "flag" | "flag or variable";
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
  /** Describes the default for help, as a phrase that follows "Default:". */
  readonly unset: string;
}

/** A flag without a value, or with `=true` or `=false`. */
export interface Switch extends FlagText {
  /** The value of the field if the switch is on. */
  readonly on: unknown;
  /** The value of the field if the switch is off. Without `off`, the field is then not set. */
  readonly off?: unknown;
  /** Whether the program takes an absent field as on. Only `=false` then sets `off`. */
  readonly isOnByDefault?: true;
  /** Whether the program keeps a stored value if the field is absent. Only `=false` then sets `off`. */
  readonly isKept?: true;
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

/** By flag name: the strings that were given for the flag, in order. Each list has at least one. */
export type FlagTexts = ReadonlyMap<string, readonly string[]>;

/**
 * Parses the texts that were given, and the defaults of the other flags. Raises `UsageError` that
 * begins with the source of the value: for a bad value, or for several values of a flag that takes no list.
 */
export function resolveSettings<T extends FlagTable>(
  flags: T,
  texts: FlagTexts,
  sourceOf: (name: string) => ValueSource = (name) => `flag -${name}`,
): SettingsOf<T> {
  const settings: Record<string, unknown> = {};
  for (const [name, flag] of Object.entries<Flag>(flags)) {
    const given = texts.get(name) ?? [];
    if (!("value" in flag)) {
      checkOnce(name, given);
      if ((flag.isOnByDefault || flag.isKept) && given.length === 0) continue;
      if (withSource(sourceOf(name), () => isOn(given[0]))) settings[flag.field] = flag.on;
      else if ("off" in flag) settings[flag.field] = flag.off;
    } else if (given.length > 0 || "default" in flag) {
      if (flag.value.join === undefined) checkOnce(name, given, { quote: !flag.value.isSecret });
      const parse = () => valueOf(flag, given, settings as never);
      settings[flag.field] = withSource(sourceOf(name), parse);
    }
  }
  return settings as SettingsOf<T>;
}

/** The value of a flag that was given, or its default. */
function valueOf(
  flag: DefaultedFlag | OptionalFlag,
  given: readonly string[],
  earlier: never,
): unknown {
  const { value } = flag;
  const texts = given.length === 0 && "default" in flag ? [flag.default] : given;
  const [first, ...more] = texts.map((text) => value.parse(text, earlier));
  return more.length === 0 ? first : value.join?.([first, ...more]);
}

/** Raises `UsageError` if a flag was given more than once; with `quote`, it lists the values. */
function checkOnce(
  name: string,
  given: readonly string[],
  { quote = false }: { readonly quote?: boolean } = {},
): void {
  if (given.length < 2) return;
  const times = given.length === 2 ? "twice" : `${given.length} times`;
  const values = given.map((text) => JSON.stringify(text)).join(", ");
  const shown = quote && !given.some(looksSecret) ? ` (${values})` : "";
  throw new UsageError(`flag -${name} is given ${times}${shown}: give it once`);
}

/** Whether a switch was given and is on, in the spellings of Go's `strconv.ParseBool`. */
export function isOn(text: string | undefined): boolean {
  if (text === undefined || /^(0|f|F|false|FALSE|False)$/.test(text)) return false;
  if (/^(1|t|T|true|TRUE|True)$/.test(text)) return true;
  throw new UsageError(`bad value ${JSON.stringify(text)}: expected true or false`);
}
