/**
 * The plan of `keys trust`: which member gains or loses which key, as text and as JSON.
 * @module
 */
import { printable } from "../../base/printable.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { describeNames, sortNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { KeyChangeRecord, OperatorKeyRecord } from "../../model/views/records/json_types.ts";
import { plural } from "../../model/views/text/counts.ts";
import { digestKeys, fingerprint, hasKey } from "../../operations/security/allowed_signers.ts";
import type { KeyList } from "../../operations/security/key_list.ts";
import { applyList } from "../../operations/security/key_list_rules.ts";
import type { KeySurvey } from "../../operations/security/key_survey.ts";
import type { SigningCandidate } from "./sign_entries.ts";

/** What a list means for one member. */
export interface MemberPlan extends Pick<MemberInfo, "name" | "version" | "requiresSignatures"> {
  readonly isSelected: boolean;
  /** Its keys now, and with the list. Absent if it has not named its keys. */
  readonly before?: readonly Uint8Array[];
  readonly after?: readonly Uint8Array[];
  readonly isChanged: boolean;
}

/** A list with its effects. */
export interface ShownPlan {
  readonly list: KeyList;
  readonly members: readonly MemberPlan[];
  readonly survey: KeySurvey;
  readonly affected: readonly SigningCandidate[];
}

/** What each member would do with a list if the target selected it. */
export function planMembers(
  list: KeyList,
  members: readonly (TargetedMember & Pick<MemberInfo, "version" | "requiresSignatures">)[],
  { groups }: KeySurvey,
): MemberPlan[] {
  const keysOf = new Map(groups.flatMap(({ members, keys }) => members.map((it) => [it, keys])));
  return members.map((member) => {
    const { name, version, requiresSignatures } = member;
    const known = {
      name,
      version,
      requiresSignatures,
      isSelected: matchesTarget(list.target, member),
    };
    const before = keysOf.get(name);
    if (before === undefined) return { ...known, isChanged: false };
    const after = applyList(list, { member, keys: before, taken: undefined }).map(({ publicKey }) =>
      publicKey
    );
    return { ...known, before, after, isChanged: digestKeys(before) !== digestKeys(after) };
  });
}

/** The selected members that have named their keys, grouped by what changes for them. */
export function recordChanges(plan: ShownPlan): KeyChangeRecord[] {
  const listed = plan.list.signers.map(({ publicKey }) => publicKey);
  const selected = plan.members.filter(({ isSelected, before }) => isSelected && before);
  const groups = Map.groupBy(
    selected,
    (it) => `${digestKeys(it.before!)} ${digestKeys(it.after!)}`,
  );
  return Array.from(groups.values(), (same) => {
    const [before, after] = [same[0]!.before!, same[0]!.after!];
    return {
      members: sortNames(same.map(({ name }) => name)),
      gains: nameMissing(plan, after, before),
      loses: nameMissing(plan, before, after),
      withheld: nameMissing(plan, listed, after),
      trusts_signer: hasKey(before, plan.list.signedBy),
    };
  });
}

/** The plan for people. */
export function formatPlan(plan: ShownPlan, { isStolen }: { readonly isStolen?: boolean }): string {
  const { list, members, affected } = plan;
  const select = (test: (member: MemberPlan) => unknown, what: string) => {
    const names = members.filter(test).map(({ name }) => name);
    return names.length === 0 ? [] : [`${formatNames(names)}: ${what}`];
  };
  const titles = affected.filter(({ state }) => state !== "record").map(({ title }) => title);
  const records = affected.length - titles.length;
  const lines = [
    `list for cluster ${list.cluster}: ${list.signers.map(({ name }) => name).join(", ")}`,
    ...recordChanges(plan).flatMap(formatChange),
    ...select(
      (it) => it.isSelected && !it.before && it.requiresSignatures !== false,
      "no answer; takes the list when it returns, but gains no key if it has fewer than the others",
    ),
    ...select(
      (it) => isStolen && it.isSelected && !it.before && it.requiresSignatures !== false,
      'obeys the stolen key until then; see "gcheck status" when it has returned',
    ),
    ...select(
      (it) => it.isSelected && it.requiresSignatures === false,
      "requires no signatures, and ignores the list",
    ),
    ...select(
      (it) => !it.isSelected && it.before?.some((key) => hasKey(list.removed, key)),
      "outside the target; keeps keys that are not on the list",
    ),
    ...affected.length === 0 ? [] : [
      isStolen
        ? "signed by a removed key; these stop until you have reviewed them:"
        : "signed by a removed key; these are signed again first:",
      ...titles.map((title) => `  ${title}`),
      ...records > 0 ? [`  ${plural(records, "record")} of past changes`] : [],
    ],
  ];
  return lines.map((line) => `${printable(line)}\n`).join("");
}

function formatChange(change: KeyChangeRecord): string[] {
  const { members, gains, loses, withheld, trusts_signer: trustsSigner } = change;
  const format = (sign: string) => ({ name, fingerprint }: OperatorKeyRecord) =>
    `  ${sign} ${name === fingerprint ? name : `${name} ${fingerprint}`}`;
  const isChanged = gains.length + loses.length > 0;
  const head = !isChanged
    ? " no change"
    : trustsSigner
    ? ""
    : " cannot take this change, because your key is not trusted there";
  const lacking = withheld.map(({ name }) => name).join(", ");
  return [
    `${formatNames(members)}:${head}`,
    ...gains.map(format("+")),
    ...loses.map(format("-")),
    ...withheld.length === 0 ? [] : [
      `  has fewer keys than the others, and gains ${lacking} only if -nodes names it`,
    ],
  ];
}

/** The keys that `others` lacks. A key that is not on the list has the name that a member gives it. */
function nameMissing(
  { list, survey }: ShownPlan,
  keys: readonly Uint8Array[],
  others: readonly Uint8Array[],
): OperatorKeyRecord[] {
  const named = [
    ...list.signers,
    ...survey.groups.flatMap(({ keys, names }) =>
      keys.map((publicKey, index) => ({ publicKey, name: names?.[index] }))
    ),
  ];
  return keys.filter((key) => !hasKey(others, key)).map((key) => ({
    name: named.find(({ name, publicKey }) => name && hasKey([key], publicKey))?.name ??
      fingerprint(key),
    fingerprint: fingerprint(key),
  }));
}

/** All names, because the operator agrees to a change of each. */
function formatNames(names: readonly string[]): string {
  return describeNames(sortNames(names), {});
}
