/**
 * Finds near misses in a variable file: entries that are almost correct, and would be ignored or passed on as
 * plain strings.
 * @module
 */
import type { Problem, Warning } from "../../../base/errors.ts";
import { CHECK_PROBLEMS_MAX } from "../../../base/limits.ts";
import { nearWord } from "../../../base/near_word.ts";
import { quote } from "../../../base/quote.ts";
import type { Mistake } from "../files/mistakes.ts";
import { warnOfOperator } from "../files/ansible_habits.ts";
import type { SourceNode } from "../../../base/data_formats/source.ts";
import { SECTION_KEY } from "../../variables/sections.ts";
import { isAlwaysOurs } from "../files/unrendered_names.ts";
import { SOURCES } from "../../variables/template.ts";

/**
 * Keys that look like the header of a section: a word such as `host` with more text after it, or a condition.
 * No reference can name such a key, so it cannot be meant as a variable.
 */
const SECTION_LIKE =
  /^\s*(?:(targets?|groups?|tags?)|(members?|hosts?|nodes?))(?:\s+|\s*:\s*)(\S.*)$/i;
const CONDITION = /^[\w.-]+\s*!?[=~]\s*\S/;
const NAME_IN_BRACES = new RegExp(
  String.raw`(?<!\$)\{\{\s*(${SOURCES.join("|")})\.[\w.-]{1,100}(?=\s*(?:\||\}\}))`,
  "g",
);

/**
 * Returns warnings about malformed sections in an object of variables. The caller puts "the file" before
 * each.
 */
export function findSectionMistakes({ children = [] }: SourceNode): Mistake[] {
  return children.flatMap(({ offset, children: [key, value] = [] }) => {
    const name = String(key?.value);
    const isSection = SECTION_KEY.test(name) && value?.type === "object";
    const inner = ((isSection && value.children) || [])
      .filter(({ children: [each] = [] }) => SECTION_KEY.test(String(each?.value)))
      .map(({ offset }) => ({
        offset,
        message: "has a section in a section, which is not used; move it to the top",
      }));
    const message = value && whyUnused(name, value);
    // An empty section loses nothing, and a plain name may be a variable.
    const isCertain = value?.type !== "null" && /[^\w-]/.test(name);
    return [...message === undefined ? [] : [{ offset, message, isCertain }], ...inner]
      .map((each) => ({ isCertain: true, ...each, isWarning: true as const }));
  });
}

function whyUnused(key: string, { type, children = [] }: SourceNode): string | undefined {
  const nested = /^(?:targets?|groups?)$/i.test(key) && type === "object" &&
    children.map(nameOf).find((name) => CONDITION.test(name));
  if (nested) {
    return `has ${quote(nested)} below ${quote(key)}, which is not a section and is not used; ` +
      `write ${quote(`target ${nested}`)} at the top`;
  }
  const [, kind, text = ""] = SECTION_KEY.exec(key) ?? [];
  const section = `has the section ${quote(key)}`;
  if (kind === undefined) {
    const corrected = key.replace(
      /^[a-z]+(?= +\S)/i,
      (word) => SECTION_LIKE.test(key) ? word : nearWord(word, ["target", "member"]) ?? word,
    );
    const [, target, member, rest] = SECTION_LIKE.exec(corrected) ?? [];
    const isCondition = CONDITION.test(rest ?? key);
    const resemblesSection = target || member || isCondition;
    if (type !== "object" || !resemblesSection) return undefined;
    const form = isCondition
      ? `target ${rest ?? key}`
      : member
      ? `member ${rest}`
      : `target TAG=${rest}`;
    return `has ${quote(key)}, which is not a section and is not used; write ${quote(form)}`;
  }
  if (type === "null") return `${section} without values; indent them below it`;
  if (type !== "object") {
    return `${section}, which is not used; expected variables by name in it, such as "port: 80"`;
  }
  if (kind === "target") {
    const warning = warnOfOperator(text);
    return warning && `${section}, which ${warning}`;
  }
  if (CONDITION.test(text)) return `${section}, which names no member; write "target ${text}"`;
  const names = text.trim().split(/\s*,\s*|\s+/);
  if (!/[^\s,]\s+[^\s,]/.test(text) || /["']/.test(text)) return undefined;
  return `${section}, which is read as one name that contains a space; write "member ${
    names.join(",")
  }"`;
}

/**
 * A variable that may be misspelled: either a top-level variable, or one that its file sets only in sections.
 */
export interface LoneName {
  readonly name: string;
  /** Absent for a plain value. */
  readonly section?: string;
  /** All variables of that section, or of the file for a plain value. */
  readonly siblings: ReadonlySet<string>;
  place(): Omit<Problem, "message">;
}

/** Lists the top-level variables of an object. `placeOf` converts an offset to a position. */
export function listPlainNames(
  { children = [] }: SourceNode,
  placeOf: (offset: number) => Omit<Problem, "message">,
): LoneName[] {
  const plain = children.filter((each) => !/\s/.test(nameOf(each)));
  const inSections = children.filter((each) => SECTION_KEY.test(nameOf(each)))
    .flatMap(({ children: [, body] = [] }) => (body?.type === "object" && body.children) || []);
  const siblings = new Set([...plain, ...inSections].map(nameOf));
  return plain.map((each) => ({ name: nameOf(each), siblings, place: () => placeOf(each.offset) }));
}

function nameOf({ children: [key] = [] }: SourceNode): string {
  return String(key?.value);
}

/** Lists the variables that an object sets only in sections. `placeOf` converts an offset to a position. */
export function listLoneNames(
  { children = [] }: SourceNode,
  placeOf: (offset: number) => Omit<Problem, "message">,
): LoneName[] {
  const plain = new Set(children.map(nameOf));
  return children.flatMap((property) => {
    const section = nameOf(property);
    const body = property.children?.[1];
    const isSection = SECTION_KEY.test(section) && body?.type === "object";
    const own = isSection ? body.children ?? [] : [];
    const siblings = new Set(own.map(nameOf));
    return own.filter((each) => !plain.has(nameOf(each)))
      .map((each) => ({
        name: nameOf(each),
        section,
        siblings,
        place: () => placeOf(each.offset),
      }));
  });
}

/**
 * Warns about each unused variable whose name is similar to a used one, since the default of the used
 * variable would stay in effect. There is no warning if the same file or section sets both names.
 */
export function warnOfLoneNames(names: readonly LoneName[], used: ReadonlySet<string>): Warning[] {
  const unused = Map.groupBy(names.filter(({ name }) => !used.has(name)), ({ name }) => name);
  return [...unused].flatMap(([name, all]) => {
    // A large file that sets every used variable needs no search.
    if (all.every(({ siblings }) => used.isSubsetOf(siblings))) return [];
    const meant = nearWord(name, [...used]);
    if (meant === undefined) return [];
    if (all.some(({ section, siblings }) => !section && siblings.has(meant))) return [];
    return all.filter(({ siblings }) => !siblings.has(meant)).map(({ section, place }) => ({
      ...place(),
      message: `the ${section ? `section ${quote(section)}` : "file"} sets ${quote(name)}, ` +
        `which no check uses; the nearest is ${quote(meant)}`,
      isCertain: isMisspelling(name, meant),
    }));
  });
}

/**
 * Whether a name differs from another only by its letter case and separators, by two swapped letters, or by one letter
 * inside a word. A file may serve several roles, so `https_port` and `users` may be other variables than `http_port`
 * and `user`.
 */
function isMisspelling(name: string, meant: string): boolean {
  const [typed, right] = [name, meant].map((each) => each.toLowerCase()) as [string, string];
  if (typed.replace(/[_-]/g, "") === right.replace(/[_-]/g, "")) return true;
  const [short, long] = [typed, right].sort((a, b) => a.length - b.length) as [string, string];
  const edit = (pattern: RegExp, replace: (found: string) => string) =>
    long.matchAll(pattern).some(({ index, 1: found = "" }) =>
      long.slice(0, index) + replace(found) + long.slice(index + found.length) === short
    );
  return edit(/(?=([a-z]{2}))/g, ([one, other]) => other! + one!) ||
    (long.length >= 6 && edit(/(?<=[a-z])(?=([a-z])[a-z])/g, () => ""));
}

/**
 * Returns a warning if a value contains a reference such as `{{secrets.db}}`, which is never substituted
 * there. It may be meant for another program, unless it names a secret, a fact, or one of the `variables`.
 */
export function warnOfNameInValue(
  text: string,
  variables: ReadonlySet<unknown>,
): Pick<Mistake, "message" | "isCertain"> | undefined {
  const all = Array.from(text.matchAll(NAME_IN_BRACES), ([name]) => name.replace(/\s/g, ""));
  const own = all.find((each) =>
    isAlwaysOurs(each.slice(2)) || (each.startsWith("{{vars.") && variables.has(each.split(".")[1]))
  );
  const whole = own ?? all[0];
  if (whole === undefined) return undefined;
  const [, secret] = /^\{\{secrets\.(.+)/.exec(whole) ?? [];
  const message = `has ${whole}}} in a value, where it stays as written; ` +
    'write it in the check, in the template, or in the "with" of an include' +
    (secret ? `, or as { $secret: ${secret} }` : "");
  return { message, isCertain: own !== undefined };
}

/** Applies `warnOfNameInValue` to all strings in a value. */
export function findNamesInValues(
  { offset, value, children = [] }: SourceNode,
  variables: ReadonlySet<unknown>,
): Mistake[] {
  const found = typeof value === "string" ? warnOfNameInValue(value, variables) : undefined;
  if (found !== undefined) return [{ offset, ...found, isWarning: true }];
  return children.flatMap((child) => findNamesInValues(child, variables));
}

/**
 * Collects the use of variables over the schedules of a fleet file. These often share a file of
 * variables, so a variable is unused only if no schedule uses it.
 */
export class SharedVariables {
  readonly #loads: { readonly names: readonly LoneName[]; readonly used: ReadonlySet<string> }[] =
    [];

  /** Adds the variables that one schedule was given, and those that its checks use. */
  add(names: readonly LoneName[], used: ReadonlySet<string>): void {
    this.#loads.push({ names, used });
  }

  /** The warnings of `warnOfLoneNames` for the variables that no schedule uses, each only once. */
  listWarnings(): Warning[] {
    const isUnused = ({ name }: LoneName) => !this.#loads.some(({ used }) => used.has(name));
    const all = this.#loads.flatMap(({ names, used }) =>
      warnOfLoneNames(names.filter(isUnused), used)
    );
    return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()]
      .slice(0, CHECK_PROBLEMS_MAX);
  }
}
