/**
 * The kinds of values that fields of checks have: how each is read from a check file, and its JSON
 * Schema.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { FieldValue, Retry } from "../../model/check.ts";
import { DURATION_PATTERN, formatDuration, parseDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import {
  ACTION_MAX_BYTES,
  ACTION_TIMEOUT_MAX_MS,
  DESCRIPTION_MAX_BYTES,
  RETRY_ATTEMPTS_MAX,
  RETRY_DELAY_DEFAULT_MS,
  SERIAL_MAX_BYTES,
  TITLE_MAX_BYTES,
} from "../../base/limits.ts";
import { literalPath, trimDirectorySuffix } from "../../base/paths.ts";
import { utf8Length } from "../../base/utf8.ts";
import { invisibleIn } from "../../base/data_formats/pasted.ts";
import { describe, isObject } from "../../base/data_formats/json_values.ts";
import type { Matcher } from "../matching/matcher.ts";
import { compileMatcher } from "../matching/matchers/registry.ts";
import { pathPartProblem, pathPatternProblem, pathProblem } from "./path_fields.ts";
import {
  describeContradiction,
  parseQuantity,
  type Quantity,
  quantityWarning,
  type Unit,
} from "./quantity.ts";

/** A JSON Schema. */
export type JsonSchema = Readonly<Record<string, unknown>>;

/** How a field interprets a string that it does not compare as a whole. `part` means a substring search. */
export type Syntax =
  | "part"
  | "expression"
  | "line expression"
  | "line patterns"
  | "path"
  | "wildcards"
  | "path in a file"
  | "header";

/** A kind of value. */
export interface Kind<T> {
  /** Its name in the reference. */
  readonly name: string;
  /** The JSON Schema of its values. */
  readonly schema: JsonSchema;
  /** Set if the value is a shell command, so that the values of variables are quoted for the shell. */
  readonly isShell?: true;
  /**
   * Set if the value is searched for. As in a command, double braces that name no variable are then literal.
   */
  readonly isSearched?: boolean;
  /** Set if the value is a request body. A variable whose value would break its syntax is refused. */
  readonly isBody?: boolean;
  /** If the value is an object: the key of a URL in it, whose variables are percent-encoded. */
  readonly urlKey?: string;
  /** Set if the value has special characters. Secrets are then escaped, so that they match literally. */
  readonly syntax?: Syntax | undefined;
  /** Set if numbers are used by their value and not by their spelling, so that `1e6` equals `1000000`. */
  readonly isNumeric?: boolean;
  /** Set if the value is a regular expression that is matched against each line. */
  readonly isLineExpression?: boolean;
  /**
   * Reads a value. Raises `UsageError` with a message that follows the name of the field, such as
   * `must be a string, not a number`.
   */
  read(value: FieldValue): T;
  /**
   * Why this value must not be written literally in a check file. It is still valid if a member fills it in.
   */
  refusal?(value: string | number | boolean): string | undefined;
  /** Describes a value that is a known mistake (see `Warning`). The text follows the name of the field. */
  mistake?(value: string | number | boolean, field: string): string | undefined;
  /** A warning if the value is probably a mistake. The text follows the name of the field. */
  warning?(value: string | number | boolean, field: string): string | undefined;
}

/** A kind whose values are non-empty strings. `read` raises `UsageError`. */
function textual<T>(
  name: string,
  { read, hint = "", schema = {} }: {
    readonly read: (text: string) => T;
    readonly hint?: string;
    readonly schema?: JsonSchema;
  },
): Kind<T> {
  return {
    name,
    schema: { type: "string", minLength: 1, ...schema },
    read(value) {
      if (typeof value !== "string") {
        throw new UsageError(`must be a string${hint}, not ${describe(value)}`);
      }
      if (value === "") throw new UsageError("must not be empty");
      if (!value.isWellFormed()) {
        throw new UsageError("contains a lone surrogate, which UTF-8 cannot encode");
      }
      return read(value);
    },
  };
}

/** Turns a function that describes a problem into a parser that raises `UsageError` for it. */
function unless(problem: (text: string) => string | undefined): (text: string) => string {
  return (text) => {
    const message = problem(text);
    if (message !== undefined) throw new UsageError(message);
    return text;
  };
}

/** A string to search for or to compare with. */
export const TEXT: Kind<string> = {
  ...textual("string", { read: (text) => text }),
  isSearched: true,
};

/** A string that is searched for as a substring. */
export const PART: Kind<string> = { ...TEXT, syntax: "part" };

/** A regular expression in the syntax of Go (RE2), for a line. */
export const EXPRESSION: Kind<Matcher> = {
  ...textual("regular expression", { read: (text) => compileMatcher({ "match-regexp": text }) }),
  isSearched: true,
  syntax: "line expression",
};

/** As `EXPRESSION`, but returns the source of the expression, for searching the lines of a file. */
export const LINE_EXPRESSION: Kind<{ readonly expression: string }> = {
  ...EXPRESSION,
  isLineExpression: true,
  read(value) {
    EXPRESSION.read(value);
    return { expression: String(value) };
  },
};

/** An absolute path, in which a backslash makes a special character an ordinary one. */
export const PATH: Kind<string> = {
  ...textual("path", {
    read: (text) => literalPath(unless(pathProblem)(text)),
    schema: { pattern: "^/" },
  }),
  syntax: "path",
  warning: invisibleWarning,
};

/** The path of a file. A slash at its end is ignored; see `trailing_slashes.ts`. */
export const FILE_PATH: Kind<string> = {
  ...PATH,
  read: (value) => trimDirectorySuffix(PATH.read(value)),
  warning(value, field) {
    const named = trimDirectorySuffix(String(value));
    if (named === value) return PATH.warning?.(value, field);
    return `names a file, so the slash at its end is ignored; write ${JSON.stringify(named)}`;
  },
};

/** An absolute path whose names may have wildcards. If it has one, `path` keeps its backslashes. */
export const PATH_PATTERN: Kind<{ readonly path: string; readonly isPattern: boolean }> = {
  ...FILE_PATH,
  read(value) {
    if (typeof value !== "string" || value === "" || pathProblem(value) === undefined) {
      return { path: FILE_PATH.read(value), isPattern: false };
    }
    return { path: unless(pathPatternProblem)(value), isPattern: true };
  },
};

/** A part of a path, with the same backslash escapes as `PATH`. */
export const PATH_PART: Kind<string> = {
  ...textual("path fragment", { read: (text) => literalPath(unless(pathPartProblem)(text)) }),
  syntax: "path",
};

/** One line of at most `TITLE_MAX_BYTES`, for people. */
export const TITLE: Kind<string> = textual("string", {
  read: unless((text) => shortProblem(text, TITLE_MAX_BYTES) ?? controlProblem(text, "one line")),
});

/** A text of at most `DESCRIPTION_MAX_BYTES`, for people. */
export const DESCRIPTION_TEXT: Kind<string> = textual("string", {
  read: unless((text) => shortProblem(text, DESCRIPTION_MAX_BYTES)),
});

/** How often a check runs: `{"attempts": 3, "delay": "2s"}`. */
export const RETRY: Kind<Retry> = {
  name: "object",
  isNumeric: true,
  schema: {
    type: "object",
    properties: {
      attempts: { type: "integer", minimum: 1, maximum: RETRY_ATTEMPTS_MAX },
      delay: { type: "string" },
    },
    required: ["attempts"],
    additionalProperties: false,
  },
  read(value) {
    const expected = 'expected {"attempts": 3, "delay": "2s"}';
    if (value === null || typeof value !== "object" || Array.isArray(value)) {
      throw new UsageError(`must be an object, not ${describe(value)}; ${expected}`);
    }
    const { attempts, delay = formatDuration(RETRY_DELAY_DEFAULT_MS), ...rest } = value as Readonly<
      Record<string, FieldValue>
    >;
    const [unknown] = Object.keys(rest);
    if (unknown !== undefined || attempts === undefined) {
      const what = unknown === undefined
        ? "has no attempts"
        : `has the unknown key ${quote(unknown)}`;
      throw new UsageError(`${what}; ${expected}`);
    }
    return {
      attempts: within("attempts", () => ATTEMPTS.read(attempts)),
      delayMs: within("delay", () => DELAY.read(delay)),
    };
  },
};

/** A name that is compared as a whole: at most `SERIAL_MAX_BYTES`, no control characters. */
export const NAME: Kind<string> = textual("name", { read: unless(nameProblem) });

/** A shell command of at most `ACTION_MAX_BYTES`. */
export const COMMAND: Kind<string> = {
  ...textual("command", { read: unless(commandProblem) }),
  isShell: true,
  warning: invisibleWarning,
};

/** true or false. */
export const BOOLEAN: Kind<boolean> = {
  name: "boolean",
  schema: { type: "boolean" },
  read(value) {
    if (typeof value === "boolean") return value;
    throw new UsageError(`must be true or false, not ${describe(value)}`);
  },
};

/** A duration such as `90s` or `1h30m`, in milliseconds, at most `ACTION_TIMEOUT_MAX_MS`. */
export function duration({ leastMs }: { readonly leastMs: number }): Kind<number> {
  const kind = textual("duration", {
    hint: ', such as "30s"',
    schema: { pattern: DURATION_PATTERN },
    read(text) {
      const durationMs = parseDuration(text);
      if (durationMs === undefined) {
        throw new UsageError(
          `is not a duration: ${quote(text)}; expected a duration such as "30s", "5m" or "1h30m"`,
        );
      }
      if (durationMs >= leastMs && durationMs <= ACTION_TIMEOUT_MAX_MS) return durationMs;
      const range = `${formatDuration(leastMs)} to ${formatDuration(ACTION_TIMEOUT_MAX_MS)}`;
      throw new UsageError(`is out of range: ${quote(text)}; expected ${range}`);
    },
  });
  return { ...kind, isNumeric: true };
}

/** One of some words. */
export function choice<W extends string>(...words: readonly W[]): Kind<W> {
  return textual("choice", {
    schema: { enum: words },
    read(text) {
      const word = words.find((each) => each === text);
      if (word !== undefined) return word;
      const expected = words.map((each) => `"${each}"`).join(" or ");
      throw new UsageError(`is ${quote(text)}; expected ${expected}`);
    },
  });
}

/** A whole number within bounds. */
export function integer({ least, most }: { least: number; most: number }): Kind<number> {
  return {
    name: "integer",
    schema: { type: "integer", minimum: least, maximum: most },
    read(value) {
      if (typeof value !== "number") {
        throw new UsageError(`must be a number, not ${describe(value)}`);
      }
      if (Number.isInteger(value) && value >= least && value <= most) return value;
      throw new UsageError(`is ${value}; expected a whole number from ${least} to ${most}`);
    },
  };
}

/**
 * Comparisons with a number in one of the units, such as `">10%"`. A matcher is also accepted, and gets the
 * number in the first unit.
 */
export function quantity(...units: readonly [Unit, ...Unit[]]): Kind<Quantity> {
  return {
    name: "comparison",
    isNumeric: true,
    schema: MATCHER.schema,
    mistake: (value, field) => describeContradiction(String(value), { units, field }),
    warning: (value, field) => quantityWarning(String(value), { units, field }),
    read(value) {
      if (typeof value === "string" || typeof value === "number") {
        return parseQuantity(String(value), units);
      }
      if (value === null || typeof value !== "object" || Array.isArray(value)) {
        throw new UsageError(`must be a comparison, not ${describe(value)}`);
      }
      const { expected, matches } = compileMatcher(value);
      return { expected, matches: (actual) => matches(actual[units[0]] ?? null) };
    },
  };
}

/** An expected value: a string, number or boolean that must be equal, a list, or a named matcher. */
export const MATCHER: Kind<Matcher> = {
  name: "matcher",
  schema: { $ref: "#/$defs/matcher" },
  read: compileMatcher,
};

/** Like `MATCHER`, for true or false. */
export const BOOLEAN_MATCHER: Kind<Matcher> = {
  ...BOOLEAN,
  read: (value) => compileMatcher(BOOLEAN.read(value)),
};

/** Like `MATCHER`, for a list. A single string or number must be one of the list's elements. */
export const LIST_MATCHER: Kind<Matcher> = {
  name: "list",
  schema: { $ref: "#/$defs/matcher" },
  read: (value) => compileMatcher(typeof value === "object" ? value : [value]),
};

/** Like `MATCHER`, for multi-line text. A list is read as patterns that are matched against the lines. */
export const LINES_MATCHER: Kind<Matcher> = {
  name: "lines",
  syntax: "line patterns",
  isSearched: true,
  schema: { $ref: "#/$defs/matcher" },
  read: (value) => compileMatcher(Array.isArray(value) ? { "have-patterns": value } : value),
};

/** A list of values, or one value alone. */
export function listOf<T>(kind: Kind<T>): Kind<readonly T[]> {
  return {
    name: `${kind.name}, or a list`,
    isSearched: kind.isSearched ?? false,
    syntax: kind.syntax,
    isLineExpression: kind.isLineExpression ?? false,
    schema: { anyOf: [kind.schema, { type: "array", items: kind.schema, minItems: 1 }] },
    read(value) {
      if (!Array.isArray(value)) return [kind.read(value)];
      if (value.length === 0) throw new UsageError("must not be an empty list");
      return value.map((each: FieldValue) => kind.read(each));
    },
  };
}

/** The items of `for`: a list, a comma-separated string, or the entries of an object. */
export const ITEMS: Kind<readonly FieldValue[]> = {
  name: "list or object",
  schema: { type: ["array", "string", "object"] },
  read(value) {
    if (Array.isArray(value)) return value;
    if (isObject(value)) return Object.entries(value).map(([key, each]) => ({ key, value: each }));
    if (typeof value !== "string") {
      throw new UsageError(`must be a list or an object, not ${describe(value)}`);
    }
    return value.split(",").map((item) => item.trim()).filter((item) => item !== "");
  },
};

/** An object whose values are all of one kind. */
export function mapOf<T>(kind: Kind<T>): Kind<Readonly<Record<string, T>>> {
  return {
    name: `object of ${kind.name}`,
    schema: { type: "object", additionalProperties: kind.schema },
    read(value) {
      if (value === null || typeof value !== "object" || Array.isArray(value)) {
        throw new UsageError(`must be an object, not ${describe(value)}`);
      }
      return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, kind.read(each)]));
    },
  };
}

const ATTEMPTS = integer({ least: 1, most: RETRY_ATTEMPTS_MAX });
const DELAY = duration({ leastMs: 0 });

/** Reads a part of a value; its name precedes the message of a `UsageError`. */
function within<T>(name: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${name} ${error.message}`) : error;
  }
}

/** Warns of an invisible or look-alike character, which a shell or a file system would take literally. */
function invisibleWarning(value: string | number | boolean): string | undefined {
  const found = invisibleIn(String(value));
  return found && `has ${found}; replace it unless it is meant`;
}

function nameProblem(value: string): string | undefined {
  if (value.trim() === "") return "must not be blank";
  return controlProblem(value, "a name") ?? shortProblem(value, SERIAL_MAX_BYTES);
}

function controlProblem(value: string, what: string): string | undefined {
  return /\p{Cc}/u.test(value)
    ? `contains a control character, which is not allowed in ${what}`
    : undefined;
}

function shortProblem(value: string, maxBytes: number): string | undefined {
  const bytes = utf8Length(value);
  return bytes <= maxBytes ? undefined : `is ${bytes} bytes long; maximum ${maxBytes}`;
}

function commandProblem(value: string): string | undefined {
  if (value.trim() === "") return "must not be blank";
  if (value.includes("\0")) return "contains a NUL character, which is not allowed in a command";
  const bytes = utf8Length(value);
  if (bytes <= ACTION_MAX_BYTES) return undefined;
  return `is ${bytes} bytes long; maximum ${ACTION_MAX_BYTES}`;
}
