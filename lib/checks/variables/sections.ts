/**
 * The sections of a file of variables, which contain values for some members: `target role=web` and `member
 * web-3`. A section cannot be confused with a variable, since a variable's name has no space.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import { DEFAULT_KEY, type MemberValues } from "../../model/member_values.ts";
import { parseNodePatterns } from "../../model/node_patterns.ts";
import {
  matchesTarget,
  mustCompile,
  type Target,
  type TargetedMember,
} from "../../model/target.ts";
import { withPlainSizes } from "../../model/target_expression.ts";
import { isObject } from "../../base/data_formats/json_values.ts";

type Values = Readonly<Record<string, FieldValue>>;

/** Values for the members of a target. */
export interface VariableSection {
  readonly target: Target;
  readonly values: Values;
}

/** The key of a section: its kind, and its target or its names. */
export const SECTION_KEY: RegExp = /^(target|member) +(\S.*)$/;

function isSection(entry: [string, FieldValue]): entry is [string, Values] {
  return isObject(entry[1]) && SECTION_KEY.test(entry[0]);
}

/** Merges the variables of several sources. A later plain value replaces those of earlier sections too. */
export function mergeVariables(sources: readonly Values[]): Values {
  const merged = new Map<string, FieldValue>();
  for (const source of sources) {
    for (const [key, values] of [...merged].filter(isSection)) {
      const kept = Object.entries(values).filter(([name]) => !Object.hasOwn(source, name));
      merged.set(key, Object.fromEntries(kept));
    }
    for (const entry of Object.entries(source)) {
      const [key, value] = entry;
      const earlier = merged.get(key) ?? null;
      merged.set(key, isSection(entry) && isObject(earlier) ? { ...earlier, ...entry[1] } : value);
    }
  }
  return Object.fromEntries(merged);
}

/**
 * Like `mergeVariables`, but every section of `upper` applies after all sections of `lower`.
 *
 * Sections apply in the order of their keys. If both sets have `target role=web`, one merged section would have
 * the earlier position, and could lose against a later section of `lower`. So that section of `lower` gets
 * another key for the same members.
 */
export function stackVariables(lower: Values, upper: Values): Values {
  const isShared = (key: string) => Object.hasOwn(upper, key) && SECTION_KEY.test(key);
  if (!Object.keys(lower).some(isShared)) return mergeVariables([lower, upper]);
  const used = new Set([...Object.keys(lower), ...Object.keys(upper)]);
  const renamed = Object.entries(lower)
    .map(([key, value]) => [isShared(key) ? reserveEquivalentKey(key, used) : key, value]);
  return mergeVariables([Object.fromEntries(renamed), upper]);
}

/** Another key for the members of a section: its key with trailing spaces, which all readers of a key trim. */
function reserveEquivalentKey(key: string, used: Set<string>): string {
  let padded = key;
  while (used.has(padded)) padded += " ";
  used.add(padded);
  return padded;
}

/** An index of the sections by variable name. A large file is searched for each name in each check. */
const SECTIONS_BY_NAME = new WeakMap<Values, ReadonlyMap<string, readonly KeyedSection[]>>();

/** The key of a section, and its variables. */
export type KeyedSection = readonly [key: string, values: Values];

/** The sections that set the variable with which a path such as `web.port` begins, as they apply. */
export function sectionsOf(variables: Values, path: string): readonly KeyedSection[] {
  let byName = SECTIONS_BY_NAME.get(variables);
  if (byName === undefined) {
    const isForMembers = ([key]: KeyedSection) => Number(key.startsWith("member"));
    const uses = Object.entries(variables).filter(isSection)
      .sort((a, b) => isForMembers(a) - isForMembers(b))
      .flatMap((section) => Object.keys(section[1]).map((name) => ({ name, section })));
    byName = new Map(
      Map.groupBy(uses, ({ name }) => name).entries()
        .map(([name, all]) => [name, all.map(({ section }) => section)]),
    );
    SECTIONS_BY_NAME.set(variables, byName);
  }
  return byName.get(path.split(".", 1)[0]!) ?? [];
}

/** The names of the variables, also of those that only a section sets. */
export function listNames(variables: Values): Set<string> {
  return new Set(
    Object.entries(variables).flatMap((entry) =>
      isSection(entry) ? Object.keys(entry[1]) : entry[0]
    ),
  );
}

/** The value for a member; null if it has none. Raises `UsageError` for a key that is not valid. */
export function pickValue(values: MemberValues, member: TargetedMember): FieldValue {
  const isFor = (key: string) => key === DEFAULT_KEY || matchesTarget(readTarget(key), member);
  return Object.entries(values).findLast(([key]) => isFor(key))?.[1] ?? null;
}

/** The sections in the order in which they apply: targets, and then members. Raises `UsageError`. */
export function readSections(variables: Values): VariableSection[] {
  const sections = Object.entries(variables).filter(isSection)
    .map(([key, values]) => ({ target: readTarget(key), values }));
  return sections.toSorted((a, b) => Number("nodes" in a.target) - Number("nodes" in b.target));
}

/** The members of a section, by its key. Raises `UsageError`. */
export function readTarget(key: string): Target {
  const [, kind, text = ""] = SECTION_KEY.exec(key.trimEnd()) ?? [];
  try {
    if (kind === "member") return { nodes: parseNodePatterns(text) };
    const target = { where: withPlainSizes(text) };
    mustCompile(target);
    return target;
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause;
    throw new UsageError(`the variables have the section ${quote(key)}: ${cause.message}`, {
      cause,
    });
  }
}
