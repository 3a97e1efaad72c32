/**
 * Finds the mistakes in checks that depend on the tags and facts of the members that will run them.
 * @module
 */
import type { Warning } from "../../base/errors.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import { quote } from "../../base/quote.ts";
import { formatProblem } from "../../checks/language/problems.ts";
import { listTemplates } from "../../checks/templates/packed.ts";
import { readTarget, SECTION_KEY } from "../../checks/variables/sections.ts";
import { isSubscriber } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { listKeys } from "../../model/member_values.ts";
import { isPattern, matchesPattern } from "../../model/node_patterns.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import {
  findKnownNearMiss,
  findMeantWord,
  findMistypedName,
  findNearMiss,
  findRefusal,
} from "../../model/views/target_review.ts";

/** Whether one of the members in a target runs Debian, or a distribution that is derived from it. */
export function hasDebian(members: readonly MemberInfo[], target: Target = {}): boolean {
  return members.some((each) => each.facts?.os_family === "debian" && isTargeted(each, target));
}

/** Whether `reviewOnMembers` can find anything in a check. */
export function dependsOnMembers(check: Check): boolean {
  return hasMemberFile(check) || hasServiceFiles(check) || readCondition(check) !== undefined ||
    listSectionTargets(check).length > 0;
}

/** The known mistakes and the guesses about checks that are sent to a target. */
export async function reviewOnMembers(
  checks: readonly Check[],
  all: readonly MemberInfo[],
  target: Target = {},
): Promise<Warning[]> {
  const members = all.filter((each) => each.state !== "left" && isTargeted(each, target));
  const active = checks.filter(({ skip }) => !skip);
  const found = members.length > 0 ? reviewConditions(active, all) : [];
  found.push(...await reviewServiceFiles(active));
  for (const check of active) {
    if (!hasMemberFile(check)) continue;
    const { warnOfIgnoredFiles } = await import("../../checks/language/files/ignored_files.ts");
    const { listConditions } = await import("../../checks/language/files/include_rules.ts");
    const conditions = listConditions(check, checks);
    const own = members.filter((member) =>
      conditions.every((each) => each.type !== "target" || isTargeted(member, each.target))
    );
    // Only the member knows whether a condition that is a check is met.
    const isRun = conditions.every(({ type }) => type === "target");
    for (const { isOfDebian, isCertain, ...fault } of warnOfIgnoredFiles([check], checks)) {
      if (!isOfDebian || !isCertain || !isRun || !hasDebian(own)) continue;
      found.push({ message: formatProblem(fault), isCertain });
    }
    const { findUnrenderedTag } = await import("../../checks/language/files/unrendered_names.ts");
    const tag = findUnrenderedTag(
      check.fields,
      (it) => own.some(({ tags }) => Object.hasOwn(tags, it)),
    );
    if (tag) {
      found.push({
        ...tag,
        message: formatProblem({ ...tag, check: check.name, field: "source" }),
      });
    }
    for (const template of listMemberTemplates(check)) {
      const { runTrial } = await import("../../checks/language/templates/trial.ts");
      for (const { offset, message, isCertain, needsMembers } of runTrial(template, own).warnings) {
        if (!needsMembers) continue;
        const line = template.text.slice(0, offset).split("\n").length;
        const text = `${template.file}: line ${line}: the template ${message}`;
        found.push({ message: text, isCertain: isCertain && isRun });
      }
    }
  }
  return [...new Map(found.map((each) => [each.message, each])).values()];
}

/** The typos in the conditions of `only_if`, and in the sections of variables. */
function reviewConditions(checks: readonly Check[], all: readonly MemberInfo[]): Warning[] {
  const found: Warning[] = [];
  const add = (place: string, why: string | undefined, isCertain = true) => {
    if (why !== undefined) found.push({ message: `${place}: ${why}`, isCertain });
  };
  for (const where of new Set(checks.flatMap((check) => readCondition(check) ?? []))) {
    const why = findRefusal(where, all) ?? findKnownNearMiss(where, all)?.message;
    add(`only_if ${quote(where)}`, why ?? findNearMiss(where, all), why !== undefined);
  }
  // A word is no typo of one that has a section of its own, as `us-west` beside `eu-west`.
  const sections = checks.flatMap(listSectionTargets);
  const conditions = new Set(sections.flatMap(({ where }) => where ?? []));
  const names = new Set(sections.flatMap(({ nodes }) => nodes ?? []));
  const describe = (key: string) => `the section ${quote(key)} of the variables`;
  for (const where of conditions) {
    const [refusal, known] = [findRefusal(where, all), findKnownNearMiss(where, all)];
    const isCertain = refusal !== undefined || (!!known && !conditions.has(known.meant ?? ""));
    const why = refusal ?? known?.message ?? findNearMiss(where, all);
    add(describe(`target ${where}`), why, isCertain);
  }
  for (const name of names) {
    const meant = findMeantMember(name, all);
    const nearest = meant ?? findMistypedName([name], all, all.map((it) => it.name))?.nearest;
    const why = nearest && `no member has that name: the nearest one is ${quote(nearest)}`;
    add(describe(`member ${name}`), why, meant !== undefined && !names.has(meant));
  }
  return found;
}

function readCondition({ onlyIf }: Check): string | undefined {
  return onlyIf?.type === "target" ? onlyIf.target.where : undefined;
}

/** The member that a pattern misses only by its letter case, its domain or a typo. */
function findMeantMember(pattern: string, all: readonly MemberInfo[]): string | undefined {
  const names = all.map(({ name }) => name);
  if (names.some((name) => matchesPattern(pattern, name))) return undefined;
  const withoutDomain = (name: string) => name.replace(/\..*/, "");
  const lower = pattern.toLowerCase();
  return names.find((each) => {
    const name = each.toLowerCase();
    return matchesPattern(lower, name) || lower === withoutDomain(name) ||
      withoutDomain(lower) === name;
  }) ?? (isPattern(pattern) ? undefined : findMeantWord(pattern, names));
}

/** The targets of the sections whose values a check has. */
function listSectionTargets(check: Check): Target[] {
  const { fields, action = null, onlyIf, templates } = check;
  const inner = onlyIf?.type === "check" ? onlyIf.check.fields : null;
  const keys = templates ? listKeys([fields, action, inner]) : [];
  return [
    ...keys.filter((key) => SECTION_KEY.test(key)).map(readTarget),
    ...listTemplates(check).flatMap(({ variables }) => variables.map(({ target }) => target)),
  ].filter(({ where, nodes }) => where ?? nodes);
}

/** Whether a check writes a file whose effect depends on the member. */
function hasMemberFile(check: Check): boolean {
  return isCronFile(check) || hasRawContent(check) || listMemberTemplates(check).length > 0;
}

/** The known mistakes in the files that the checks manage for a service, such as a Compose file. */
export async function reviewServiceFiles(checks: readonly Check[]): Promise<Warning[]> {
  if (!checks.some(hasServiceFiles)) return [];
  const { findFileMistakes } = await import("../../checks/language/files/service_files.ts");
  const mistakes = await findFileMistakes(checks);
  return mistakes.map((each) => ({ message: formatProblem(each), isCertain: true }));
}

/** Whether a check is a service that names its own files. The small client has no registry to ask. */
function hasServiceFiles(check: Check): boolean {
  return isSubscriber(check) && "path" in check.fields;
}

function isCronFile({ fields: { path } }: Check): boolean {
  return typeof path === "string" && path.startsWith("/etc/cron.");
}

/** Whether a check has a content in base64, as a `source` with double braces is. */
function hasRawContent({ fields: { content = null } }: Check): boolean {
  return isObject(content) && "base64" in content;
}

function listMemberTemplates(check: Check): ReturnType<typeof listTemplates> {
  return listTemplates(check).filter(({ text }) => /\b(?:tags|facts)\./.test(text));
}
