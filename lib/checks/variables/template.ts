/**
 * Parses the variables in the strings of check files: names in double braces, such as `/srv/{{tags.app}}`.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { nearWord } from "../../base/near_word.ts";
import { quote, QUOTED_MAX_LENGTH } from "../../base/quote.ts";
import {
  MEMBER_VALUES_PATTERN,
  type MemberValues,
  readMemberValues,
  writeMemberValues,
} from "../../model/member_values.ts";

/** A name such as `tags.role`, a variable with its values by target, or a literal value. */
export type Term<V = string | number | boolean> =
  | { readonly name: string; readonly values?: MemberValues | undefined }
  | { readonly value: V };

/** What stands in double braces. */
export interface Expression {
  /** The first that has a value counts. */
  readonly terms: readonly [Term, ...Term[]];
  readonly encoding?: Encoding | undefined;
  /** Whether it ends with `| omit`: without a value, its field, item or key is left out. */
  readonly omits?: boolean | undefined;
}

/** What a filter such as `| json` at the end of an expression makes of its value. */
export const ENCODINGS = {
  /** The inside of a string of JSON (RFC 8259, section 7). */
  json: (text: string): string => JSON.stringify(text).slice(1, -1),
  /** A component of a URL or a form (RFC 3986, section 2.3). */
  url: (text: string): string => percentEncoded(text, /[^\w.~-]/gu),
  /** The inside of double quotes in an `EnvironmentFile` (systemd.exec(5)), or in a file that a shell sources. */
  envfile: (text: string): string => text.replace(/["$\\`]/g, "\\$&"),
  /** The inside of double quotes in an env file of Docker Compose, which would drop a bare carriage return. */
  dotenv: (text: string): string => text.replace(/["$\\]/g, "\\$&").replaceAll("\r", "\\r"),
} as const;

/** A key of `ENCODINGS`. */
export type Encoding = keyof typeof ENCODINGS;

/** A text in which the characters that a global expression matches are percent-encoded. */
export function percentEncoded(text: string, characters: RegExp): string {
  const escape = (byte: number) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  return text.toWellFormed()
    .replace(characters, (each) => Array.from(new TextEncoder().encode(each), escape).join(""));
}

/** A part of a template: text as it is, or an expression. */
export type Part = string | Expression;

/** The escape for two literal opening braces. */
export const BRACES = `{{"{{"}}`;

/**
 * A term: a JSON string, a single-quoted string, a number, a boolean or a name. The length of a name is
 * limited, because messages quote it.
 */
const TERM =
  /\s*(?:("(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?![\w.])|(?:true|false)(?![\w.]))|'([^']*)'|([A-Za-z_]\w{0,99}(?:\.[^\s|{}"']{1,199})?))\s*/y;
const NEXT = /\|\s*default(?=[\s"'])|(?:\|\s*(json|url|envfile|dotenv|omit)\s*)?\}\}/y;
const VALUES = new RegExp(String.raw`${MEMBER_VALUES_PATTERN}\s*`, "y");

/** The first words of names: where their values come from. */
export const SOURCES = ["vars", "item", "node", "tags", "facts", "env", "secrets"] as const;

/**
 * The start of an expression, as opposed to the double braces of another program, such as the
 * `${{ secrets.X }}` of GitHub Actions.
 */
const OWN_START = new RegExp(
  String.raw`(?!(?<=\$)\{\{\s*secrets)\{\{\s*(?:(?:${SOURCES.join("|")})(?!\w)|` +
    String.raw`(?:"(?:[^"\\]|\\.)*"|'[^']*')\s*(?:\}\}|\|\s*default))`,
  "y",
);

/** One name in double braces, as in Ansible, or a variable as in Goss. */
const VARIABLE_LIKE =
  /\{\{\s*((?:\.(?=Vars\.))?[A-Za-z_][\w.-]{0,99})\s*(?:\|\s*default[^{}]{0,99})?\}\}/g;
/** Words of Go templates that stand alone in double braces. */
const GO_WORDS = ["end", "else", "break", "continue", "println", "nil", "true", "false"];

/**
 * Parses a template. With `keepsBraces`, double braces are literal unless they begin with one of `SOURCES` or
 * with a quoted string. Raises `UsageError` with a message that follows the name of a field.
 */
export function parseTemplate(text: string, { keepsBraces = false } = {}): readonly Part[] {
  const parts: Part[] = [];
  let at = 0;
  for (let start = text.indexOf("{{"); start !== -1;) {
    OWN_START.lastIndex = start;
    if (keepsBraces && !OWN_START.test(text)) {
      start = text.indexOf("{{", start + 1);
      continue;
    }
    if (start > at) parts.push(text.slice(at, start));
    const { expression, end } = parseExpression(text, start);
    parts.push(expression);
    at = end;
    start = text.indexOf("{{", end);
  }
  if (at < text.length) parts.push(text.slice(at));
  return parts;
}

/** A warning about double braces in a text part that look like a mistyped variable, if it has any. */
export function mistypedVariable(
  text: string,
): { readonly message: string; readonly meant: string } | undefined {
  const found = text.matchAll(VARIABLE_LIKE).find(([, name]) => !GO_WORDS.includes(name!));
  if (found === undefined) return undefined;
  const [braces, name = ""] = found;
  const [first = "", ...rest] = name.replace(/^\./, "").split(".");
  const source = nearWord(first, SOURCES);
  const isComplete = source === "item" || (source !== undefined && rest.length > 0);
  const meant = isComplete ? [source, ...rest].join(".") : `vars.${name}`;
  const message = `has ${quote(braces)}, which is no variable and stays as written; ` +
    `write {{${meant}}} for a variable, or ${BRACES} for the two braces`;
  return { message, meant };
}

/** Writes a template that `parseTemplate` reads as these parts. */
export function writeTemplate(parts: readonly Part[]): string {
  return parts.map((part) => typeof part === "string" ? escaped(part) : written(part)).join("");
}

/** An expression as it stands in a template. */
export function written({ terms, encoding, omits }: Expression): string {
  const texts = terms.map((term) => {
    if ("value" in term) return JSON.stringify(term.value);
    return term.values ? `${term.name} ${writeMemberValues(term.values)}` : term.name;
  });
  const filter = omits ? "omit" : encoding;
  return `{{${texts.join(" | default ")}${filter === undefined ? "" : ` | ${filter}`}}}`;
}

/** An expression in a message: without values by target, and cut after `QUOTED_MAX_LENGTH` characters. */
export function shown(expression: Expression): string {
  const [first, ...further] = expression.terms
    .map((term) => "name" in term ? { name: term.name } : term);
  const text = written({ ...expression, terms: [first!, ...further] });
  return text.length > QUOTED_MAX_LENGTH ? `${text.slice(0, QUOTED_MAX_LENGTH)}…` : text;
}

/**
 * Escapes double braces. A final single brace is escaped too, since it would merge with a following
 * expression.
 */
function escaped(text: string): string {
  return text.replace(/\{{2,}|\{$/g, (braces) => `{{"${braces}"}}`);
}

function parseExpression(
  text: string,
  start: number,
): { readonly expression: Expression; readonly end: number } {
  const first = termAt(text, { start, at: start + 2 });
  const terms: [Term, ...Term[]] = [first.term];
  for (let at = first.end;;) {
    NEXT.lastIndex = at;
    const [found, filter] = NEXT.exec(text) ?? [];
    if (found === undefined) throw refusal(text, start);
    if (found.endsWith("}}")) {
      const expression = filter === "omit"
        ? { terms, omits: true }
        : { terms, encoding: filter as Encoding | undefined };
      return { expression, end: at + found.length };
    }
    const next = termAt(text, { start, at: at + found.length });
    terms.push(next.term);
    at = next.end;
  }
}

function termAt(
  text: string,
  { start, at }: { readonly start: number; readonly at: number },
): { readonly term: Term; readonly end: number } {
  TERM.lastIndex = at;
  const [all = "", json, single, name] = TERM.exec(text) ?? [];
  const end = at + all.length;
  if (name !== undefined) {
    VALUES.lastIndex = end;
    const [list = "", inside] = (name.startsWith("vars.") && VALUES.exec(text)) || [];
    const values = inside === undefined ? undefined : readMemberValues(inside);
    return values ? { term: { name, values }, end: end + list.length } : { term: { name }, end };
  }
  if (single !== undefined) return { term: { value: single }, end };
  try {
    if (json !== undefined) {
      const value = JSON.parse(json);
      // A number such as 3.10 keeps its digits.
      return {
        term: { value: typeof value === "number" && `${value}` !== json ? json : value },
        end,
      };
    }
  } catch {
    // An escape that JSON does not have.
  }
  throw refusal(text, start);
}

function refusal(text: string, start: number): UsageError {
  const [shown = ""] = /^\{\{[^}\n]{0,40}\}{0,2}/.exec(text.slice(start)) ?? [];
  return new UsageError(
    `has ${quote(shown)}; expected a name such as {{vars.x}} or {{tags.x | default "y"}}, ` +
      `or for two braces ${BRACES}`,
  );
}
