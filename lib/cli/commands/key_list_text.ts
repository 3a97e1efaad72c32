/**
 * Shows the plan of `keys trust`: which member gains or loses which key, as text and as JSON.
 * @module
 */
import { printable } from "../../base/printable.ts";
import { quoteWord } from "../../base/quote.ts";
import { describeNames, sortNames } from "../../model/views/name_list.ts";
import type { KeyChangeRecord, OperatorKeyRecord } from "../../model/views/records/json_types.ts";
import { plural } from "../../model/views/text/counts.ts";
import {
  digestKeys,
  fingerprint,
  hasKey,
  listKeys,
} from "../../operations/security/allowed_signers.ts";
import type { WithheldKey } from "../../operations/security/key_list_draft.ts";
import type { MemberPlan, TrustPlan } from "./key_list_plan.ts";

/** The selected members that have named their keys, grouped by what changes for them. */
export function recordChanges(plan: TrustPlan): KeyChangeRecord[] {
  const listed = listKeys(plan.file);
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
export function formatPlan(plan: TrustPlan): string {
  const { list, list: { isStolen }, members, affected } = plan;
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
      "no answer; takes the list when it returns" +
        (list.conditions.length > 0 ? ", but gains no key if it lacks one that is in use" : ""),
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

/** Why a line of the file is not put in force, and the remedy. */
export function explainWithheld({ file }: TrustPlan, { signer, cause }: WithheldKey): string {
  const isUnique = file.filter(({ name }) => name === signer.name).length === 1;
  const word = isUnique ? signer.name : fingerprint(signer.publicKey);
  const grant = `give -grant ${quoteWord(word)}`;
  const causes = {
    stolen: "was removed as stolen, and never comes back: delete its line, and make a new key",
    removed: `was removed by an earlier list: update your file, or ${grant} to bring it back`,
    lacking: `would reach members that have fewer keys, perhaps on purpose: ${grant} to allow that`,
  };
  return printable(`the key ${word} ${causes[cause]}`);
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
    ...withheld.length === 0 ? [] : [`  does not gain ${lacking}`],
  ];
}

/** The keys that `others` lacks. A key that is not in the file has the name that a member gives it. */
function nameMissing(
  { file, survey }: TrustPlan,
  keys: readonly Uint8Array[],
  others: readonly Uint8Array[],
): OperatorKeyRecord[] {
  const named = [
    ...file,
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
