/**
 * The warnings about members whose release lacks something that a check or a target uses. Each type,
 * field and fact declares the release that introduced it.
 * @module
 */
import { firstReleaseWith, isOlder, type Release, type Requirement } from "../../base/features.ts";
import { quote } from "../../base/quote.ts";
import type { AddedNames, CheckType } from "../../checks/check_type.ts";
import {
  ADDED_COMMON_FIELDS,
  type Check,
  type FieldValue,
  type Probed,
} from "../../model/check.ts";
import { readTemplateText } from "../../model/content.ts";
import { FACT_RELEASES, type FactName } from "../../model/facts.ts";
import { listForms } from "../../model/member_values.ts";
import type { Target } from "../../model/target.ts";
import { listNamedFacts, listTargetFacts } from "../../checks/named_facts.ts";
import { isTargeted } from "../../status/member_selection.ts";
import { foldNames } from "../../status/name_list.ts";
import type { MemberInfo } from "../../status/read_model.ts";
import { listTemplates } from "../../checks/templates/packed.ts";
import { VERSION } from "../../base/version.ts";

/** Finds a check type by its name. It is a parameter, since `run` starts sooner without the registry. */
export type TypeLookup = (name: string) => CheckType | undefined;

/** A batch asks for the list of members only if it uses a feature that is newer than this release. */
const ASSUMED_RELEASE = "0.5.0";

/** Whether the checks or their target use something that is recent enough to ask for the members. */
export function usesRecentFeature(
  checks: readonly Check[],
  target: Target,
  checkType: TypeLookup,
): boolean {
  return [
    ...listTargetFacts(target).map(requireFact),
    ...checks.flatMap((check) => listRequirements(check, checkType)),
  ].some(({ since }) => isOlder(ASSUMED_RELEASE, since));
}

/** One warning for each thing that some of the members lack, with the first check that uses it. */
export function warnOfOlderMembers(
  checks: readonly Check[],
  members: readonly MemberInfo[],
  checkType: TypeLookup,
): string[] {
  if (!members.some((member) => lacks(member, VERSION))) return [];
  const warnings = new Map<string, string>();
  for (const check of checks) {
    // The newest requirement is enough: it excludes every member that an older one excludes.
    const [newest] = listRequirements(check, checkType)
      .sort((a, b) => Number(isOlder(a.since, b.since)) - Number(isOlder(b.since, a.since)));
    if (newest === undefined || warnings.has(newest.what)) continue;
    const older = members.filter((member) => lacks(member, newest.since));
    if (older.length === 0) continue;
    warnings.set(
      newest.what,
      `check ${quote(check.name)} has ${describe(newest)}: upgrade ${formatNames(older)}`,
    );
  }
  return [...warnings.values()];
}

/**
 * Warns if a target uses a fact that older members do not report. A negated condition always selects such
 * a member, and any other condition never does, whatever the real value is.
 */
export function warnOfLackingFacts(target: Target, members: readonly MemberInfo[]): string[] {
  return listTargetFacts(target).flatMap((fact) => {
    const values = [...new Set(members.flatMap(({ facts }) => facts?.[fact] ?? []))];
    const isDecidedByFact = (member: MemberInfo) =>
      [...values, ...target.where!.match(/[\w.+:/-]+/g) ?? []].some((value) =>
        isTargeted({ ...member, facts: { ...member.facts, [fact]: value } }, target) !==
          isTargeted(member, target)
      );
    const affected = members.filter((member) =>
      lacks(member, FACT_RELEASES[fact]) && isDecidedByFact(member)
    );
    const byEffect = Map.groupBy(
      affected,
      (member) => isTargeted(member, target) ? "selects" : "leaves out",
    );
    return [...byEffect].map(([effect, same]) =>
      `the target has ${describe(requireFact(fact))}, so it ${effect} ${formatNames(same)} ` +
      "whatever the value would be: upgrade first, or use a tag"
    );
  });
}

const ENVFILE_FILTER = /\| *envfile[ -]*\}\}/;

/** What a member must have to run a check. */
function listRequirements(check: Check, checkType: TypeLookup): Requirement[] {
  const { fields, action = null, onlyIf, templates } = check;
  const condition = onlyIf?.type === "check" ? [onlyIf.check] : [];
  const filled: FieldValue = templates ? [fields, action, ...condition.map((it) => it.fields)] : [];
  const texts = listTemplates(check).map(({ text }) => text);
  const ofValues = [
    !listForms(filled).next().done && "values by target in a field",
    JSON.stringify(filled).includes("| omit}}") && "an omit that each member decides",
    readTemplateText(fields.content) && "a large template",
  ];
  return [
    ...[check, ...condition].flatMap((each) => listTypeRequirements(each, checkType)),
    ...ADDED_COMMON_FIELDS.filter(({ property }) => check[property] !== undefined),
    ...ofValues.flatMap((what) => what ? { what, since: firstReleaseWith("member_values") } : []),
    ...listNamedFacts(check).map(requireFact),
    ...ENVFILE_FILTER.test(JSON.stringify([filled, texts]))
      ? [{ what: "the filter envfile", since: firstReleaseWith("envfile_filter") }]
      : [],
  ];
}

function listTypeRequirements({ type, fields }: Probed, checkType: TypeLookup): Requirement[] {
  const known = checkType(type);
  if (known === undefined) return [];
  return [
    { what: `the type ${type}`, since: known.since },
    ...[known.findAddedValue?.(fields) ?? []].flat(),
    ...Object.entries<AddedNames[Release]>(known.addedFields ?? {}).flatMap(([since, names = []]) =>
      names.filter((name) => name in fields)
        .map((name) => ({ what: `the field ${name}`, since: since as Release }))
    ),
  ];
}

function requireFact(fact: FactName): Requirement {
  return { what: `the fact ${fact}`, since: FACT_RELEASES[fact] };
}

/** Whether a member is older than `release`. A missing version is no proof: its metadata may just be full. */
function lacks({ runsGossipcheck, version }: MemberInfo, release: string): boolean {
  return runsGossipcheck && version !== undefined && isOlder(version, release);
}

function describe({ what, since }: Requirement): string {
  return `${what}, which needs gossipcheckd ${since} or later`;
}

function formatNames(members: readonly MemberInfo[]): string {
  return foldNames(members.map(({ name }) => name)).join(", ");
}
