/**
 * The warnings about members whose release lacks something that a check uses. A type or field that is
 * newer than `OLDEST_PEER` declares its release.
 * @module
 */
import { isOlder, OLDEST_PEER, type Release, type Requirement } from "../../base/features.ts";
import { quote } from "../../base/quote.ts";
import type { AddedNames, CheckType } from "../../checks/check_type.ts";
import type { Check, Probed } from "../../model/check.ts";
import { foldNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { VERSION } from "../../base/version.ts";

/** Finds a check type by its name. It is a parameter, since `run` starts sooner without the registry. */
export type TypeLookup = (name: string) => CheckType | undefined;

/** Whether the checks use something that a supported member may lack. */
export function usesRecentFeature(checks: readonly Check[], checkType: TypeLookup): boolean {
  return checks.some((check) => listRequirements(check, checkType).length > 0);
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

/** What a member must have to run a check. */
function listRequirements(check: Check, checkType: TypeLookup): Requirement[] {
  const condition = check.onlyIf?.type === "check" ? [check.onlyIf.check] : [];
  return [check, ...condition].flatMap((each) => listTypeRequirements(each, checkType));
}

function listTypeRequirements({ type, fields }: Probed, checkType: TypeLookup): Requirement[] {
  const known = checkType(type);
  if (known === undefined) return [];
  return [
    ...known.since ? [{ what: `the type ${type}`, since: known.since }] : [],
    ...known.addedValues?.(fields) ?? [],
    ...Object.entries<AddedNames[Release]>(known.addedFields ?? {}).flatMap(([since, names = []]) =>
      names.filter((name) => name in fields)
        .map((name) => ({ what: `the field ${name}`, since: since as Release }))
    ),
  ];
}

function lacks({ runsGossipcheck, version = OLDEST_PEER }: MemberInfo, release: string): boolean {
  return runsGossipcheck && isOlder(version, release);
}

function describe({ what, since }: Requirement): string {
  return `${what}, which needs gossipcheckd ${since} or later`;
}

function formatNames(members: readonly MemberInfo[]): string {
  return foldNames(members.map(({ name }) => name)).join(", ");
}
