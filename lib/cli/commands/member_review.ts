/**
 * The warnings about checks that need the list of members: what would be left out, or misread, there.
 * @module
 */
import { firstReleaseWith, supports } from "../../base/features.ts";
import { quote } from "../../base/quote.ts";
import { isPackedTemplate, unpackTemplate } from "../../checks/templates/packed.ts";
import type { CheckType } from "../../checks/check_type.ts";
import { readTarget } from "../../checks/language/variables/sections.ts";
import type { Check, FieldValue } from "../../model/check.ts";
import { readTemplateText } from "../../model/content.ts";
import { isFollower } from "../../model/change_groups.ts";
import { listForms, listKeys } from "../../model/member_values.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../status/member_selection.ts";
import { findNearMiss } from "../../status/mistyped_condition.ts";
import { foldNames } from "../../status/name_list.ts";
import type { MemberInfo } from "../../status/read_model.ts";
import { mistypedCondition } from "../slips.ts";

const NAMED_CHECKS_MAX = 5;
const NEW_FACT = /\bos_(?:family|codename)\b/;

/** Finds a check type by its name. It is a parameter, since `run` starts sooner without the registry. */
export type TypeLookup = (name: string) => CheckType | undefined;

/** Whether `reviewForMembers` can find anything. Most batches then need no list of members. */
export function needsReview(checks: readonly Check[], checkType: TypeLookup): boolean {
  return checks.some((check) =>
    check.onlyIf?.type === "target" || findNewFeature(check, checkType) !== undefined ||
    listSectionTargets(check).length > 0 ||
    listTemplates(check).some(({ text }) => text.includes("tags."))
  );
}

/** The warnings about checks that are sent to a target. */
export async function reviewForMembers(
  checks: readonly Check[],
  target: Target,
  all: readonly MemberInfo[],
  checkType: TypeLookup,
): Promise<string[]> {
  const members = all.filter((member) => member.runsGossipcheck && isTargeted(member, target));
  if (members.length === 0) return [];
  return [
    ...warnOfLeftOut(checks, members, all),
    ...warnOfMistypedSections(checks, all),
    ...warnOfOldMembers(checks, members, checkType),
    ...await warnOfFalseTags(checks, members),
  ];
}

/** One warning for each `only_if` that no member meets. */
function warnOfLeftOut(
  checks: readonly Check[],
  members: readonly MemberInfo[],
  all: readonly MemberInfo[],
): string[] {
  const byCondition = Map.groupBy(
    checks,
    ({ onlyIf, skip }) => onlyIf?.type === "target" && !skip ? onlyIf.target.where : undefined,
  );
  return [...byCondition].flatMap(([where, same]) => {
    const target = { where };
    if (where === undefined || members.some((member) => isTargeted(member, target))) return [];
    const names = same.slice(0, NAMED_CHECKS_MAX).map(({ name }) => quote(name)).join(", ");
    const more = same.length > NAMED_CHECKS_MAX
      ? ` and ${same.length - NAMED_CHECKS_MAX} more`
      : "";
    const subject = same.length === 1 ? `check ${names} is` : `checks ${names}${more} are`;
    const condition = `only_if ${quote(where)}`;
    const why = mistypedCondition(where, all, condition) ?? `none meets ${condition}`;
    return `${subject} left out on every member: ${why}`;
  });
}

/** A file of variables may have sections for members that are yet to come, so only a near miss counts. */
function warnOfMistypedSections(checks: readonly Check[], all: readonly MemberInfo[]): string[] {
  return [...new Set(checks.flatMap(listSectionTargets))].flatMap((where) => {
    const why = findNearMiss(where, all);
    return why === undefined
      ? []
      : `the section ${quote(`target ${where}`)} of the variables: ${why}`;
  });
}

/** The conditions of the sections whose values a check has. */
function listSectionTargets(check: Check): string[] {
  const { fields, action = null, onlyIf, templates } = check;
  const inner = onlyIf?.type === "check" ? onlyIf.check.fields : null;
  const keys = templates ? listKeys([fields, action, inner]) : [];
  return [
    ...keys.filter((key) => key.startsWith("target ")).map(readTarget),
    ...listTemplates(check).flatMap(({ variables }) => variables.map(({ target }) => target)),
  ].flatMap(({ where }) => where ?? []);
}

function warnOfOldMembers(
  checks: readonly Check[],
  members: readonly MemberInfo[],
  checkType: TypeLookup,
): string[] {
  const old = members.filter((member) => member.version && !supports(member, "member_values"));
  if (old.length === 0) return [];
  const names = foldNames(old.map(({ name }) => name)).join(", ");
  const byFeature = Map.groupBy(checks, (check) => findNewFeature(check, checkType));
  return [...byFeature].flatMap(([feature, [check]]) =>
    feature === undefined ? [] : `check ${quote(check!.name)} has ${feature}, which needs ` +
      `gossipcheckd ${firstReleaseWith("member_values")} or later: upgrade ${names}`
  );
}

/** What a member without `member_values` refuses, or takes for a fact that it lacks. */
function findNewFeature(check: Check, checkType: TypeLookup): string | undefined {
  const { fields, action = null, onlyIf, templates } = check;
  const inner = onlyIf?.type === "check" ? onlyIf.check.fields : null;
  const [field] = [check, ...onlyIf?.type === "check" ? [onlyIf.check] : []]
    .flatMap(({ type, fields }) => checkType(type)?.findNewField?.(fields) ?? []);
  if (field !== undefined) return field;
  if (check.actionUser !== undefined) return "the field action_user";
  if (check.after !== undefined) return "the field after";
  if (isFollower(check)) return "reload_after or restart_after";
  const filled: FieldValue = templates ? [fields, action, inner] : [];
  if (!listForms(filled).next().done) return "values by target in a field";
  if (JSON.stringify(filled).includes("| omit}}")) return "an omit that each member decides";
  if (readTemplateText(fields.content)) return "a large template";
  const condition = onlyIf?.type === "target" && onlyIf.target;
  const [fact] = NEW_FACT.exec(JSON.stringify([filled, condition, listTemplates(check)])) ?? [];
  return fact && `the fact ${fact}`;
}

/** The warnings about tags such as `tls=no` in the conditions of templates. */
async function warnOfFalseTags(
  checks: readonly Check[],
  members: readonly MemberInfo[],
): Promise<string[]> {
  const templates = checks.flatMap(listTemplates).filter(({ text }) => text.includes("tags."));
  if (templates.length === 0) return [];
  const { looksFalse, runTrial } = await import("../../checks/templates/trial.ts");
  const tags = members.map(({ tags }) => tags).filter((own) => Object.values(own).some(looksFalse));
  if (tags.length === 0) return [];
  const warnings = templates.flatMap((template) =>
    runTrial(template, tags).warnings.filter(({ isOfTag }) => isOfTag).map(
      ({ offset, message }) => {
        const line = template.text.slice(0, offset).split("\n").length;
        return `${template.file}: line ${line}: the template ${message}`;
      },
    )
  );
  return [...new Set(warnings)];
}

function listTemplates({ fields, onlyIf }: Check) {
  return [fields.content, fields.stdin, onlyIf?.type === "check" ? onlyIf.check.fields.content : ""]
    .filter(isPackedTemplate).map(unpackTemplate);
}
