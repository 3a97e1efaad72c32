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
  type AllowedSigner,
  digestSigners,
  findSigner,
  fingerprint,
  formatAllowedSigner,
  hasKey,
  listUnlimited,
} from "../../operations/security/allowed_signers.ts";
import type { WithheldKey } from "../../operations/security/key_list_draft.ts";
import type { MemberPlan, TrustPlan } from "./key_list_plan.ts";

/** The members that have named their keys, grouped by what changes for them. */
export function recordChanges({ members, file, list }: TrustPlan): KeyChangeRecord[] {
  const groups = Map.groupBy(
    members.filter(({ before }) => before),
    (it) => `${digestSigners(it.before!)} ${digestSigners(it.after!)}`,
  );
  return Array.from(groups.values(), (same) => {
    const [before, after] = [same[0]!.before!, same[0]!.after!];
    const limited = after.filter(({ publicKey, limit }) => {
      const old = findSigner(before, publicKey);
      return old !== undefined && old.limit !== limit;
    });
    return {
      members: sortNames(same.map(({ name }) => name)),
      gains: recordMissing(after, before),
      loses: recordMissing(before, after),
      ...limited.length > 0 && { new_limits: recordMissing(limited, []) },
      withheld: recordMissing(file, after),
      trusts_signer: hasKey(listUnlimited(before), list.signedBy),
    };
  });
}

/** The lines that the operator's file needs for the limit of `-target`. */
export function listLinesToCommit({ file, lines }: TrustPlan): string[] {
  return file.filter(({ limit }, index) => limit !== lines[index]!.limit).map(formatAllowedSigner);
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
      (it) => !it.before && it.requiresSignatures !== false,
      "no answer; takes the list when it returns" +
        (list.conditions.length > 0 ? ", but gains no key if it lacks one that is in use" : ""),
    ),
    ...select(
      (it) => isStolen && !it.before && it.requiresSignatures !== false,
      'obeys the stolen key until then; see "gcheck status" when it has returned',
    ),
    ...select(
      (it) => it.requiresSignatures === false,
      "requires no signatures, and ignores the list",
    ),
    ...affected.length === 0 ? [] : [
      isStolen
        ? "signed by a removed key; these stop until you have reviewed them:"
        : "signed by a key that is removed or limited; these are signed again first:",
      ...titles.map((title) => `  ${title}`),
      ...records > 0 ? [`  ${plural(records, "record")} of past changes`] : [],
    ],
  ];
  return lines.map((line) => `${printable(line)}\n`).join("");
}

/** Why a line of the file is not put in force, and the remedy. */
export function explainWithheld(
  { file, members }: TrustPlan,
  { signer, cause }: WithheldKey,
): string {
  const isUnique = file.filter(({ name }) => name === signer.name).length === 1;
  const word = isUnique ? signer.name : fingerprint(signer.publicKey);
  const grant = `give -grant ${quoteWord(word)}`;
  const lacking = members.filter(({ before }) => before && !findSigner(before, signer.publicKey));
  const isInUse = members.some(({ before }) => before && findSigner(before, signer.publicKey));
  // To grant such a key would make it root on the members that were to refuse it.
  if (cause === "lacking" && isInUse && lacking.length > 0 && signer.limit === undefined) {
    const names = describeNames(lacking.map(({ name }) => name), { maxColumns: 60 });
    return printable(
      `the key ${word} is kept off ${names}, perhaps on purpose: write target="CONDITIONS" after ` +
        'its name, with conditions that leave those members out; "gcheck help keys" says how to ' +
        "grant it everywhere instead",
    );
  }
  const causes = {
    limited: `has a limit that your file lacks or widens: update your file, or ${grant}`,
    stolen: "was removed as stolen, and never comes back: delete its line, and make a new key",
    removed: `was removed by an earlier list: update your file, or ${grant} to bring it back`,
    lacking: `would reach members that have fewer keys, perhaps on purpose: ${grant} to allow that`,
  };
  return printable(`the key ${word} ${causes[cause]}`);
}

function formatChange(change: KeyChangeRecord): string[] {
  const { members, gains, loses, new_limits: limited = [], withheld, trusts_signer: trustsSigner } =
    change;
  const format = (sign: string) => ({ name, fingerprint, limit }: OperatorKeyRecord) =>
    `  ${sign} ${name === fingerprint ? name : `${name} ${fingerprint}`}` +
    (limit ? `, limited to ${limit}` : sign === "~" ? ", no longer limited" : "");
  const isChanged = gains.length + loses.length + limited.length > 0;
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
    ...limited.map(format("~")),
    ...withheld.length === 0 ? [] : [`  does not gain ${lacking}`],
  ];
}

/** The keys that `others` lacks. */
function recordMissing(
  signers: readonly AllowedSigner[],
  others: readonly AllowedSigner[],
): OperatorKeyRecord[] {
  return signers.filter(({ publicKey }) => !findSigner(others, publicKey))
    .map(({ name, publicKey, limit }) => ({ name, fingerprint: fingerprint(publicKey), limit }));
}

/** All names, because the operator agrees to a change of each. */
function formatNames(names: readonly string[]): string {
  return describeNames(sortNames(names), {});
}
