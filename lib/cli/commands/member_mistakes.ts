/**
 * Finds the mistakes in checks that depend on the tags and facts of the members that will run them.
 * @module
 */
import type { Warning } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { formatProblem } from "../../checks/language/problems.ts";
import { listTemplates } from "../../checks/templates/packed.ts";
import type { Check } from "../../model/check.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { findRefusal, mayBeRefused } from "../../model/views/target_review.ts";
import { listSectionTargets } from "./member_review.ts";

/** Whether one of the members in a target runs Debian, or a distribution that is derived from it. */
export function hasDebian(members: readonly MemberInfo[], target: Target = {}): boolean {
  return members.some((each) => each.facts?.os_family === "debian" && isTargeted(each, target));
}

/** Whether `reviewOnMembers` can find anything in a check. */
export function dependsOnMembers(check: Check): boolean {
  return hasMemberFile(check) || listRefusable(check).length > 0;
}

/** The known mistakes and the guesses about checks that are sent to a target. */
export async function reviewOnMembers(
  checks: readonly Check[],
  all: readonly MemberInfo[],
  target: Target = {},
): Promise<Warning[]> {
  const members = all.filter((each) => each.state !== "left" && isTargeted(each, target));
  const found: Warning[] = [];
  for (const check of checks.filter(({ skip }) => !skip)) {
    for (const { place, where } of members.length > 0 ? listRefusable(check) : []) {
      const refusal = findRefusal(where, all);
      if (refusal) found.push({ message: `${place}: ${refusal}`, isCertain: true });
    }
    if (!hasMemberFile(check)) continue;
    const { runTrial } = await import("../../checks/language/templates/trial.ts");
    const { warnOfIgnoredFiles } = await import("../../checks/language/files/ignored_files.ts");
    const { listConditions } = await import("../../checks/language/files/include_rules.ts");
    const conditions = listConditions(check, checks);
    const own = members.filter((member) =>
      conditions.every((each) => each.type !== "target" || isTargeted(member, each.target))
    );
    // Only the member knows whether a condition that is a check is met.
    const isRun = conditions.every(({ type }) => type === "target");
    for (const { isOfDebian, isCertain, ...fault } of warnOfIgnoredFiles([check])) {
      if (!isOfDebian || !isCertain || !isRun || !hasDebian(own)) continue;
      found.push({ message: formatProblem(fault), isCertain });
    }
    for (const template of listMemberTemplates(check)) {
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

/** The conditions of a check in which a mistake would select too many members. */
function listRefusable(check: Check): { readonly place: string; readonly where: string }[] {
  const list = (target: Target, describe: (where: string) => string) =>
    mayBeRefused(target) ? [{ place: describe(target.where!), where: target.where! }] : [];
  const { onlyIf } = check;
  return [
    ...onlyIf?.type === "target" ? list(onlyIf.target, (it) => `only_if ${quote(it)}`) : [],
    ...listSectionTargets(check).flatMap((target) =>
      list(target, (it) => `the section ${quote(`target ${it}`)} of the variables`)
    ),
  ];
}

/** Whether a check writes a file whose effect depends on the member. */
function hasMemberFile(check: Check): boolean {
  return isCronFile(check) || listMemberTemplates(check).length > 0;
}

function isCronFile({ fields: { path } }: Check): boolean {
  return typeof path === "string" && path.startsWith("/etc/cron.");
}

function listMemberTemplates(check: Check): ReturnType<typeof listTemplates> {
  return listTemplates(check).filter(({ text }) => /\b(?:tags|facts)\./.test(text));
}
