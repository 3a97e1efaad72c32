/**
 * Encodes a variable with values by target inside the string of a field, where each member picks its own
 * value: `{{vars.port ("default": 80, "target env=staging": 8080)}}`. Earlier releases refuse that form.
 * @module
 */
import type { FieldValue } from "./check.ts";

/** The values by the key of their section. The last key that matches a member wins. Null means no value. */
export type MemberValues = Readonly<Record<string, FieldValue>>;

/** The key of the value for all members. */
export const DEFAULT_KEY = "default";

const STRING = String.raw`"(?:[^"\\]|\\.)*"`;

/** Matches the values, and captures what is between the parentheses. */
export const MEMBER_VALUES_PATTERN: string = String.raw`\(((?:${STRING}|[^"()\\])*)\)`;

const TERM = new RegExp(`${MEMBER_VALUES_PATTERN}|${STRING}`, "g");
const SPACED_TERM = new RegExp(` ?${MEMBER_VALUES_PATTERN}|(${STRING})`, "g");
const EXPRESSION = new RegExp(String.raw`\{\{(?:${TERM.source}|[^"(){}\\])*\}\}`, "g");

/**
 * Formats the values for the place after the variable's name. Double braces in them are escaped, so that they
 * are not mistaken for variables.
 */
export function writeMemberValues(values: MemberValues): string {
  const entries = Object.entries(values)
    .map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}`);
  return `(${entries.join(", ").replace(/\{(?=\{)/g, "\\u007b")})`;
}

/** Reads what is between the parentheses; undefined if it is not valid. */
export function readMemberValues(text: string): MemberValues | undefined {
  try {
    return JSON.parse(`{${text}}`);
  } catch {
    return undefined;
  }
}

/** Reduces each variable in a string to its name, for a heading such as `/etc/{{vars.version}}/main`. */
export function withoutMemberValues(text: string): string {
  return text.replace(EXPRESSION, (all) => all.replace(SPACED_TERM, "$2"));
}

/** The keys of all values by target in a value. */
export function listKeys(value: FieldValue): string[] {
  if (typeof value === "object" && value !== null) return Object.values(value).flatMap(listKeys);
  if (typeof value !== "string" || !value.includes("{{")) return [];
  return [...value.matchAll(EXPRESSION)].flatMap(([all]) => [...all.matchAll(TERM)])
    .flatMap(([, inside = ""]) => Object.keys(readMemberValues(inside) ?? {}));
}

/**
 * Yields variants of a value that together contain each of its values by target; nothing if it has no such
 * values.
 */
export function* listForms(value: FieldValue): Generator<FieldValue, void, undefined> {
  if (typeof value === "string" && value.includes("{{")) yield* listTextForms(value);
  if (value === null || typeof value !== "object") return;
  for (const [key, each] of Object.entries(value)) {
    for (const form of listForms(each)) {
      yield Array.isArray(value) ? value.with(Number(key), form) : { [key]: form };
    }
  }
}

function* listTextForms(text: string): Generator<FieldValue, void, undefined> {
  const found = Array.from(text.matchAll(EXPRESSION), ({ 0: all, index }) => {
    const values = [...all.matchAll(TERM)]
      .flatMap(([, inside = ""]) => Object.values(readMemberValues(inside) ?? {}));
    return { start: index, end: index + all.length, values };
  }).filter(({ values }) => values.length > 0);
  const [first] = found;
  if (first?.start === 0 && first.end === text.length) return yield* first.values;
  for (let form = 0; found.some(({ values }) => form < values.length); form++) {
    const parts = found.map(({ end, values }, at) =>
      `${typeof values[form] === "string" ? values[form] : 0}${
        text.slice(end, found[at + 1]?.start)
      }`
    );
    yield text.slice(0, first!.start) + parts.join("");
  }
}
