/**
 * Compares a valid target with the members, and finds its probable typos. Every command uses this review, and
 * decides by itself what it refuses.
 * @module
 */
import { nearWord, withNearest } from "../../base/near_word.ts";
import { expressionOf, validityOf } from "../../base/regular_expression.ts";
import { findFact } from "../facts.ts";
import { isPattern, matchesPattern } from "../node_patterns.ts";
import type { Target } from "../target.ts";
import {
  parseExpression,
  type TargetCondition,
  type TargetExpression,
} from "../target_expression.ts";
import { isTargeted } from "./member_selection.ts";
import type { MemberInfo } from "./read_model.ts";

/** Characters that suggest a wildcard, alternatives, a second condition or a comment. */
const NO_SINGLE_VALUE = /[*?|;=~<>#]/;
/** A part of a regular expression, or of a group in it, that has at most an anchor. */
const EMPTY_ALTERNATIVE = /(?:^|[|(])[$^]?(?:$|[|)])/;
/** A letter that counts, since it stands alone after a digit or a separator, as in `1a` and `eu-west-b`. */
const SERIES_LETTER = /(?<=[\d_.-])[a-z](?![a-z])/gi;
/** A review has at most this many warnings about single names and values. */
const WARNINGS_MAX = 5;

type Tagged = Pick<MemberInfo, "tags" | "facts">;
type KnownValues = ReadonlyMap<string, ReadonlySet<string>>;

/** What a review has found. Each string is a whole message. */
export interface TargetReview {
  /** Whether the target selects no member. */
  readonly isEmpty: boolean;
  /**
   * The first condition that probably selects other members than intended. It names a tag or fact that no
   * member has, contradicts another condition, or excludes nobody by a typo, as `role!=bd` and `role!=db*` do.
   */
  readonly mistake: string | undefined;
  /** The first mistake that is known to exclude nobody, as `role!=`, `rol!=db` and `role~`, with the way to insist. */
  readonly refusal: string | undefined;
  /** Whether a mistake may select too many members, although it may also be meant, as `canary!=true`. */
  readonly isDoubtful: boolean;
  /**
   * The first mistake or, if the target is empty, the first near miss or empty value, as in `role=wbe`. A word that may be
   * meant for members that have not joined yet does not count.
   */
  readonly typo: string | undefined;
  /** All mistakes, and each name or value that matches no member, with the nearest known one. */
  readonly warnings: readonly string[];
}

/** One part of a target that matches no member. */
interface TargetWarning {
  readonly message: string;
  /** For a name, a pattern or a value: the known one that resembles it. */
  readonly nearest?: string | undefined;
  /** As `mistake` in `TargetReview`. */
  readonly isMistake?: boolean;
  /** For a mistake in a condition that excludes members, or has an empty pattern. */
  readonly exclusion?: TargetCondition | undefined;
  /** The condition that it is about. */
  readonly condition?: TargetCondition;
  /** Whether two conditions contradict each other. */
  readonly isContradiction?: boolean;
  /** Whether its value is no single value, as `db*`. */
  readonly isMalformed?: boolean;
  /** Whether it resembles a known word, and is probably a typo of that. */
  readonly isNearMiss?: boolean;
  /** Whether it continues the series of a known word, as `eu-3` does for `eu-1`. */
  readonly isNumbered?: boolean;
  /** Whether it is an empty value, as that of an unset variable. */
  readonly isBlank?: boolean;
  /** Whether it misreads a fact, so that `!=` selects every member. */
  readonly misreadsFact?: boolean;
}

/** Reviews a target. `reviewed` limits the review to some of its parts, such as those that have changed. */
export function reviewTarget(
  target: Target,
  members: readonly MemberInfo[],
  { where, nodes = [] }: Target = target,
): TargetReview {
  const withFlag = (flag: string) => (warning: TargetWarning) => (
    { ...warning, message: `flag ${flag}: ${warning.message}` }
  );
  const found = [
    ...where === undefined ? [] : reviewConditions(where, members).map(withFlag("-target")),
    ...reviewNames(nodes, members.map(({ name }) => name)).map(withFlag("-nodes")),
  ];
  const isEmpty = !members.some((member) => isTargeted(member, target));
  const isTypo = ({ isMistake, isNearMiss, isNumbered, isBlank }: TargetWarning) =>
    !isNumbered && (isMistake || (isEmpty && (isNearMiss || isBlank)));
  // The limit must not hide a typo behind a range of names that have not joined yet.
  const rank = ({ isMistake, isNearMiss }: TargetWarning) => isMistake ? 0 : isNearMiss ? 1 : 2;
  const messages = [
    ...new Set(found.toSorted((a, b) => rank(a) - rank(b)).map((it) => it.message)),
  ];
  const more = messages.splice(WARNINGS_MAX).length;
  return {
    isEmpty,
    mistake: found.find(({ isMistake }) => isMistake)?.message,
    refusal: describeRefusal(found),
    isDoubtful: found.some(isWidening),
    typo: found.find(isTypo)?.message,
    warnings: more > 0 ? [...messages, `the target has ${more} more that no member has`] : messages,
  };
}

/**
 * The first typo that is certain, with the way to insist. Unlike `typo` in `TargetReview`, it is never a tag that
 * resembles no known one, since members may get that later. `reviewed` is as for `reviewTarget`.
 */
export function findKnownTypo(
  target: Target,
  members: readonly MemberInfo[],
  { where, nodes = [] }: Target = target,
): string | undefined {
  const isEmpty = !members.some((member) => isTargeted(member, target));
  const known = [
    ...where === undefined ? [] : reviewConditions(where, members),
    ...reviewNames(nodes, members.map(({ name }) => name)),
  ].find((it) =>
    isKnownNearMiss(it, isEmpty) || it.isContradiction || (isEmpty && it.isBlank) ||
    (it.misreadsFact && !isInsisted(it.condition!))
  );
  return known && describeNearMiss(known);
}

/** The first near miss that is certain in the conditions of `only_if` or of a section, with the way to insist. */
export function findKnownNearMiss(
  where: string,
  members: readonly MemberInfo[],
): { readonly message: string; readonly meant?: string | undefined } | undefined {
  const isEmpty = !members.some((member) => isTargeted(member, { where }));
  const known = reviewConditions(where, members).find((it) => isKnownNearMiss(it, isEmpty));
  const meant = known?.nearest && `${known.condition!.name}=${known.nearest}`;
  return known && { message: describeNearMiss(known), meant };
}

/** The known word of which an unknown one is a near miss. */
export function findMeantWord(word: string, known: readonly string[]): string | undefined {
  const { nearest, isNearMiss } = compareWord(word, known);
  return isNearMiss ? nearest : undefined;
}

function isKnownNearMiss(
  { isNearMiss, isMistake, condition }: TargetWarning,
  isEmpty: boolean,
): boolean {
  return !!isNearMiss && (!!isMistake || isEmpty) && !(condition && isInsisted(condition));
}

function describeNearMiss({ message, condition, isNearMiss }: TargetWarning): string {
  const mayInsist = isNearMiss && condition?.operator.endsWith("=");
  return mayInsist ? `${message}; ${describeInsisting(condition!)}` : message;
}

/** As `refusal` in `TargetReview`, for conditions that are not those of a flag. */
export function findRefusal(where: string, members: readonly Tagged[]): string | undefined {
  return describeRefusal(reviewConditions(where, members));
}

/** Whether a target has an exclusion or an empty pattern. Only then can its review have a `refusal`. */
export function mayBeRefused({ where }: Target): boolean {
  return where !== undefined &&
    listConditions(parseExpression(where))
      .some(([each, isNegated]) => isExclusion(each, isNegated) || hasEmptyPattern(each));
}

function isWidening({ exclusion }: TargetWarning): boolean {
  return exclusion !== undefined && !isInsisted(exclusion);
}

function describeRefusal(found: readonly TargetWarning[]): string | undefined {
  const known = found.filter(isWidening).find((it) =>
    it.isNearMiss || it.isMalformed || it.misreadsFact || it.exclusion!.value === ""
  );
  return known && `${known.message}; ${describeInsisting(known.exclusion!)}`;
}

/** Whether a pattern matches every value because it or an alternative is empty, as `^$A` and `$A|$B` are without `A`. */
function hasEmptyPattern({ operator, value }: TargetCondition): boolean {
  if (!operator.endsWith("~") || !EMPTY_ALTERNATIVE.test(value)) return false;
  return !("problem" in validityOf(value)) && expressionOf(value)("\0");
}

/** Whether a condition is true for a member that lacks its tag. */
function isExclusion({ operator }: TargetCondition, isNegated: boolean): boolean {
  return operator.startsWith("!") !== isNegated;
}

/** Whether a condition has the form `tag!~^value$`, which is taken as it is written. */
function isInsisted({ operator, value }: TargetCondition): boolean {
  return operator.endsWith("~") && /^\^[^|]*\$$/.test(value);
}

function describeInsisting(condition: TargetCondition): string {
  const { name, operator, value } = condition;
  if (hasEmptyPattern(condition)) return `if you mean any value, write ${name}${operator}.*`;
  if (value === "" && operator.endsWith("=")) {
    const isSet = operator === "!=" ? "~" : "!~";
    return `to select the members that have a value, write ${name}${isSet}.+`;
  }
  const pattern = /^[\w-]*$/.test(value) ? value : "VALUE";
  return `if your condition is right, write ${name}${
    operator.startsWith("!") ? "!~" : "~"
  }^${pattern}$`;
}

/** Says that no member has a name, with the nearest known name if there is one. */
export function describeUnknownName(name: string, members: readonly MemberInfo[]): string {
  return reviewNames([name], members.map((member) => member.name))[0]!.message;
}

/** The name or pattern that was probably meant by one that matches no member. */
export function findNearestName(name: string, members: readonly MemberInfo[]): string | undefined {
  return reviewNames([name], members.map((member) => member.name))[0]?.nearest;
}

/** The first name or pattern that matches none of the `members`, and is a near miss or another spelling of one in `meant`. */
export function findMistypedName(
  nodes: readonly string[],
  members: readonly MemberInfo[],
  meant: readonly string[],
): { readonly typed: string; readonly nearest: string } | undefined {
  if (meant.length === 0) return undefined;
  const names = members.map(({ name }) => name);
  for (const { typed, isNearMiss } of reviewNames(nodes, names)) {
    const spelled = meant.find((name) => isOtherSpelling(typed, name));
    if (spelled !== undefined) return { typed, nearest: spelled };
    const [warning] = isNearMiss ? reviewNames([typed], meant) : [];
    if (warning?.isNearMiss) return { typed, nearest: warning.nearest! };
  }
  return undefined;
}

/** Whether a text has a name with other leading zeros, with or without a domain, or in a list that lacks its commas. */
function isOtherSpelling(typed: string, name: string): boolean {
  const normalize = (text: string) => `${text.toLowerCase().replace(/(?<!\d)0+(?=\d)/g, "")}.`;
  const known = normalize(name);
  const words = typed.split(/[\s;]+/).map(normalize);
  return words.some((word) => word.startsWith(known) || known.startsWith(word));
}

/** As `mistake` in `TargetReview`, for conditions that are not those of a flag. */
export function findMistake(where: string, members: readonly Tagged[]): string | undefined {
  return reviewConditions(where, members).find(({ isMistake }) => isMistake)?.message;
}

/** Describes a fact that lacks the prefix `facts.`, or an address that is compared with a network. */
export function findMisreadFact(where: string, members: readonly Tagged[]): string | undefined {
  return reviewConditions(where, members).find(({ misreadsFact }) => misreadsFact)?.message;
}

/** Describes the first tag, fact or value that no member has, if it is probably a typo of a known one. */
export function findNearMiss(where: string, members: readonly Tagged[]): string | undefined {
  return reviewConditions(where, members).find(({ isNearMiss }) => isNearMiss)?.message;
}

function reviewConditions(where: string, members: readonly Tagged[]): TargetWarning[] {
  const expression = parseExpression(where);
  const known = valuesByName(members);
  const found = listConditions(expression).flatMap(([condition, isNegated]) => {
    if (hasEmptyPattern(condition)) return describeEmptyPattern(condition);
    const excludes = isExclusion(condition, isNegated);
    const warning = reviewFact(condition, known) ?? reviewTag(condition, known) ??
      reviewValue(condition, known, excludes);
    if (warning === undefined) return [];
    return { ...warning, condition, ...warning.isMistake && excludes && { exclusion: condition } };
  });
  const contradiction = findContradiction(expression);
  return contradiction
    ? [{ message: contradiction, isMistake: true, isContradiction: true }, ...found]
    : found;
}

function describeEmptyPattern(condition: TargetCondition): TargetWarning {
  const { name, operator, value } = condition;
  const what = value === "" ? "is empty" : "has an empty part";
  const message = `the pattern of ${name}${operator}${value} ${what}, and so matches every value`;
  return { message, isMistake: true, isMalformed: true, exclusion: condition };
}

function reviewFact(
  { name, operator, value }: TargetCondition,
  known: KnownValues,
): TargetWarning | undefined {
  const misread = { isMistake: true, misreadsFact: true };
  if (!known.has(name) && known.has(`facts.${name}`)) {
    const unknown = `no member has a tag or fact ${JSON.stringify(name)}`;
    return { ...misread, isNearMiss: true, message: withNearest(unknown, `facts.${name}`) };
  }
  const isNetwork = name === "facts.default_address" && value.includes("/");
  if (!isNetwork || !operator.endsWith("=")) return undefined;
  const message = `${name} is compared as a string, not with a network: use ~ or !~ with a ` +
    "regular expression, such as ^10[.]8[.]";
  return { ...misread, message };
}

function reviewTag({ name }: TargetCondition, known: KnownValues): TargetWarning | undefined {
  if (known.has(name)) return undefined;
  const { nearest, ...likeness } = compareWord(name, [...known.keys()]);
  const unknown = `no member has a tag or fact ${JSON.stringify(name)}`;
  const message = nearest === undefined
    ? `${unknown}: "gcheck list-members" and "gcheck facts" show all`
    : withNearest(unknown, nearest);
  return { ...likeness, message, isMistake: true };
}

function reviewValue(
  { name, operator, value }: TargetCondition,
  known: KnownValues,
  excludes: boolean,
): TargetWarning | undefined {
  const values = known.get(name)!;
  const testsEquality = operator === "=" || operator === "!=";
  if (!testsEquality || values.has(value)) return undefined;
  const { nearest, ...likeness } = compareWord(value, [...values]);
  const unknown = `no member has the value ${JSON.stringify(value)} of ${JSON.stringify(name)}`;
  if (!excludes && value === "") {
    return { message: `${unknown}: write a value after ${operator}`, isBlank: true };
  }
  if (!excludes) return { ...likeness, nearest, message: withNearest(unknown, nearest) };
  const excludesNone = `${unknown}, so none is excluded`;
  if (value === "") {
    return { message: `${excludesNone}: write a value after ${operator}`, isMistake: true };
  }
  if (NO_SINGLE_VALUE.test(value) || values.has(value.split(/\s/, 1)[0]!)) {
    const remedy = "put a comma between conditions, or use !~ with a regular expression";
    return { message: `${excludesNone}: ${remedy}`, isMistake: true, isMalformed: true };
  }
  // A failed exclusion reaches too many members, so any resemblance counts, also that of `db` and `lb`.
  const unnumbered = [...values].filter((each) => !continuesSeries(value, each));
  const meant = nearWord(value, unnumbered);
  const message = withNearest(excludesNone, meant ?? nearest);
  return { ...likeness, message, isMistake: meant !== undefined };
}

function reviewNames(
  nodes: readonly string[],
  names: readonly string[],
): (TargetWarning & { readonly typed: string })[] {
  const exact = new Set(names);
  const stems = new Set(names.map(withoutDigits));
  const review = (node: string, index: number): TargetWarning | undefined => {
    if (isPattern(node)) return reviewPattern(node, names);
    if (exact.has(node)) return undefined;
    // A range may have thousands of names, and comparing each with all members would take seconds.
    if (index >= WARNINGS_MAX && stems.has(withoutDigits(node))) {
      return { message: `no member is named ${JSON.stringify(node)}`, isNumbered: true };
    }
    const { nearest, ...likeness } = compareWord(node, names);
    const unknown = `no member is named ${JSON.stringify(node)}`;
    return { ...likeness, nearest, message: withNearest(unknown, nearest) };
  };
  return nodes.flatMap((typed, index) => {
    const warning = review(typed, index);
    return warning === undefined ? [] : { ...warning, typed };
  });
}

/** Compares the part before the first wildcard with the beginnings of the names. */
function reviewPattern(pattern: string, names: readonly string[]): TargetWarning | undefined {
  if (names.some((name) => matchesPattern(pattern, name))) return undefined;
  const start = pattern.slice(0, pattern.search(/[*?]/));
  const rest = pattern.slice(start.length);
  const fitting = names.filter((name) => matchesPattern(rest, name.slice(start.length)));
  const starts = new Set(fitting.map((name) => name.slice(0, start.length)));
  const { nearest: nearestStart, ...likeness } = compareWord(start, [...starts]);
  const nearest = nearestStart && nearestStart + rest;
  const unknown = `no member matches ${JSON.stringify(pattern)}`;
  return { ...likeness, nearest, message: withNearest(unknown, nearest) };
}

/** Finds the known word that is nearest to an unknown one, and says how they differ. */
function compareWord(
  word: string,
  known: readonly string[],
): Pick<TargetWarning, "isNearMiss" | "isNumbered"> & { readonly nearest: string | undefined } {
  const numbered = known.filter((each) => continuesSeries(word, each));
  if (numbered.length > 0) return { nearest: nearWord(word, numbered), isNumbered: true };
  const nearest = nearWord(word, known);
  return { nearest, isNearMiss: nearest !== undefined && !areAbbreviations(word, nearest) };
}

/** Whether a word differs from a known one only in its counters, or adds the first letters, as `n0b` does to `n0`. */
function continuesSeries(word: string, known: string): boolean {
  if (word.toLowerCase() === known.toLowerCase()) return false;
  const findStem = (text: string) =>
    withoutDigits(text.replace(SERIES_LETTER, (letter) => letter < "a" ? "A" : "a"));
  const forms = [word, word.replace(/(?<=\d)[ab]$/, "")];
  return withoutDigits(word) === withoutDigits(known) ||
    forms.map(findStem).includes(findStem(known));
}

function withoutDigits(text: string): string {
  return text.replace(/\d+/g, "");
}

/** Whether two words have two letters each, and not the same ones: `db` is no typo of `lb`, but `bd` is one of `db`. */
function areAbbreviations(one: string, other: string): boolean {
  const sortLetters = (word: string) => [...word.toLowerCase().replace(/\P{L}/gu, "")].sort();
  const [ones, others] = [sortLetters(one), sortLetters(other)];
  return ones.length === 2 && others.length === 2 && ones.join() !== others.join();
}

/** Names two conditions that no member can meet together, as in `role=db,role=web`. */
function findContradiction(expression: TargetExpression): string | undefined {
  if (expression.type !== "all") return undefined;
  const required = new Map<string, string>();
  for (const part of expression.of) {
    if (part.type !== "condition" || part.operator !== "=") continue;
    const { name, value } = part;
    const other = required.get(name) ?? value;
    if (other !== value) {
      return `no member can have both ${name}=${other} and ${name}=${value}, and a comma or a list ` +
        'means "and": to select both groups, put "or" between the conditions';
    }
    required.set(name, value);
  }
  return undefined;
}

/** The values that members have, by each name that a condition can use. */
function valuesByName(
  members: readonly Tagged[],
): KnownValues {
  const known = new Map<string, Set<string>>();
  const add = (name: string, value: string) =>
    known.set(name, (known.get(name) ?? new Set<string>()).add(value));
  for (const { tags, facts = {} } of members) {
    for (const [name, value] of Object.entries(tags)) add(name, value);
    for (const [name, value] of Object.entries(facts)) {
      if (findFact(name)) add(name, value);
      add(`facts.${name}`, value);
    }
  }
  return known;
}

/** Each condition, and whether an odd number of `not` applies to it. */
function listConditions(
  expression: TargetExpression,
  isNegated = false,
): (readonly [TargetCondition, boolean])[] {
  if (expression.type === "condition") return [[expression, isNegated]];
  if (expression.type === "not") return listConditions(expression.of, !isNegated);
  return expression.of.flatMap((part) => listConditions(part, isNegated));
}
