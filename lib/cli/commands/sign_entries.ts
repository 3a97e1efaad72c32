/**
 * The command `keys sign`: countersigns the entries that the cluster stores. `keys trust` uses its rules too.
 *
 * The daemon may be that of a stolen member, so `gcheck` signs an entry only if
 * - it has verified a signature of the entry against a key that the user names, or
 * - the user has seen its content and agreed, or has given `-force`.
 *
 * It never signs an entry that a member refuses: that is what a planted entry looks like in a cluster that
 * already requires signatures.
 * @module
 */
import { EXIT_CODE, UnreachableError, UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import type { MemberReceipt } from "../../daemon/api/message_parts.ts";
import {
  decodeEntryValue,
  describeEntry,
  type EntrySubject,
} from "../../daemon/api/operator_entries.ts";
import { findLimitExcess, findOverreach } from "../../daemon/api/limited_entries.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { describeNames } from "../../model/views/name_list.ts";
import type { SigningRecord } from "../../model/views/records/json_types.ts";
import { plural } from "../../model/views/text/counts.ts";
import type { TextOptions } from "../../model/views/text/table.ts";
import { type Deployment, DEPLOYMENTS } from "../../operations/deployments/record.ts";
import { VERSIONS } from "../../operations/deployments/versions.ts";
import { DEFINITIONS } from "../../operations/schedules/definition.ts";
import {
  type AllowedSigner,
  findSigner,
  fingerprint,
  hasKey,
  listUnlimited,
} from "../../operations/security/allowed_signers.ts";
import {
  COUNTERSIGNATURES,
  Countersignatures,
  COUNTERSIGNED_MAX,
  digestEntry,
  encodeCountersigned,
  verifySigner,
} from "../../operations/security/countersignatures.ts";
import { KEY_LISTS } from "../../operations/security/key_list.ts";
import { findRefusing, type KeySurvey, listSigners } from "../../operations/security/key_survey.ts";
import {
  formatPart,
  listParts,
  type ReviewedPart,
  summarizeDeployment,
} from "../access/entry_review.ts";
import { readTrustedKeys } from "../access/stored_entries.ts";
import { printOutput } from "../output.ts";
import { receiptsStatus, receiptsText } from "../schedule_output.ts";
import { type Signer, signerOf } from "../signed_submission.ts";
import type { ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { writerOf } from "./entries.ts";
import { Interrupted } from "./interrupted.ts";

type Context = ContextOf<"keys">;

/** A stored entry that the key of `-sign` has not signed yet. */
export interface SigningCandidate extends EntrySubject {
  readonly entry: Entry;
  readonly signedBy: Uint8Array | undefined;
  readonly countersigners: readonly Uint8Array[];
  /** Whether the user names one of those keys, and its limit allows the entry. */
  readonly isVerified: boolean;
  readonly refusedBy: readonly string[];
}

type SigningLists = Pick<SigningRecord, "signed" | "not_signed">;

/** Returns the exit code. Raises `UsageError` and `UnreachableError` before anything is signed. */
export async function signEntries(context: Context): Promise<number> {
  const signer = await requireSigner(context);
  const { publicKey } = signer.key;
  const [survey, entries] = await Promise.all([
    apiOf(context).ask({ type: "trusted_keys" }),
    readStoredEntries(context),
  ]);
  requireReadyMembers(survey, publicKey);
  const candidates = await listCandidates(context, { entries, survey, publicKey, verifies: true });
  const chosen = await chooseCandidates(context, candidates);
  const members = await countersign(context, signer, chosen, entries);
  const { signed, not_signed } = recordSigning(candidates, chosen, {
    unverified: 'repeat "gcheck keys sign" on a terminal without -yes to review it, or name the ' +
      "key that has signed it with -trusted-keys",
  });
  const record: SigningRecord = {
    key: fingerprint(publicKey),
    signed,
    already_signed: entries.filter(isSignable).length - candidates.length,
    not_signed,
    members,
  };
  printOutput(context, { text: (options) => signingText(record, options), document: record });
  // A refused removal or record is in force nowhere that requires signatures, so nothing depends on it.
  const isLeft = candidates.some((it) =>
    !chosen.has(it) && (it.state === "active" || it.refusedBy.length === 0)
  );
  return isLeft ? EXIT_CODE.failed : receiptsStatus(members);
}

/** The key of `-sign`, which may come from the file of a named cluster. Rejects with `UsageError`. */
export async function requireSigner(context: Context): Promise<Signer> {
  const signer = await signerOf(context);
  if (signer !== undefined) return signer;
  const step = context.settings.argument;
  throw new UsageError(`keys ${step} needs the signing key: give -sign KEYFILE`);
}

/** All entries that operators have written, as the daemon shows them. */
export async function readStoredEntries(context: Context): Promise<Entry[]> {
  const replies = await apiOf(context).replies({ type: "operator_entries" });
  return replies.flatMap((reply) => reply.type === "entry" ? reply.entry ?? [] : []);
}

/** The entries that the key of `-sign` has not signed. Unless it `verifies`, none counts as verified. */
export async function listCandidates(
  context: Context,
  { entries, survey, publicKey, verifies }: {
    readonly entries: readonly Entry[];
    readonly survey: KeySurvey;
    readonly publicKey: Uint8Array;
    readonly verifies: boolean;
  },
): Promise<SigningCandidate[]> {
  const named = verifies ? await readTrustedKeys(context) : [];
  const lists = new Countersignatures(entries);
  const findSchedule = (name: string) =>
    entries.find(({ collection, key }) => collection === DEFINITIONS && key === name);
  return entries.filter(isSignable).flatMap((entry): SigningCandidate[] => {
    const signed = { entry, signedBy: verifySigner(entry), countersigners: lists.findKeys(entry) };
    if (isAccepted(signed, [{ name: "", publicKey }])) return [];
    const { limit } = (signed.signedBy && findSigner(named, signed.signedBy)) ?? {};
    const isVerified = isAccepted(signed, named) &&
      !(limit && findOverreach(entry, limit, { held: entry, findSchedule }));
    const refusedBy = survey.groups.filter((group) => !isAccepted(signed, listSigners(group)))
      .flatMap(({ members }) => members).sort();
    const subject = describeEntry(entry, { wallMs: context.clock.wallMs(), findSchedule });
    return [{ ...subject, ...signed, isVerified, refusedBy }];
  });
}

/** Whether a member with these keys accepts a stored entry. */
export function isAccepted(
  { entry, signedBy, countersigners }: Pick<
    SigningCandidate,
    "entry" | "signedBy" | "countersigners"
  >,
  trusted: readonly AllowedSigner[],
): boolean {
  if (countersigners.some((key) => hasKey(listUnlimited(trusted), key))) return true;
  const signer = signedBy && findSigner(trusted, signedBy);
  return signer !== undefined && !(signer.limit && findLimitExcess(entry, signer.limit));
}

/** Countersignatures and lists of keys count only with the signature of their own key. */
function isSignable({ collection }: Entry): boolean {
  return collection !== COUNTERSIGNATURES && collection !== KEY_LISTS;
}

function requireReadyMembers(survey: KeySurvey, publicKey: Uint8Array): void {
  const names = (members: readonly string[]) => describeNames(members, { maxColumns: 60 });
  if (survey.unanswered.length > 0) {
    throw new UnreachableError(
      `nothing was signed: no answer from ${names(survey.unanswered)} about its trusted keys; ` +
        "repeat the command",
    );
  }
  const distrusting = findRefusing(survey, [publicKey]);
  if (distrusting.length === 0) return;
  throw new UsageError(
    `nothing was signed: the key ${fingerprint(publicKey)} is not trusted on ` +
      `${names(distrusting)}; add it to the trusted keys there, and reload the daemon`,
  );
}

/**
 * The candidates to sign. It asks for each active entry and each version of a schedule, once for all removals,
 * and once for all other records.
 */
export async function chooseCandidates(
  context: Context,
  candidates: readonly SigningCandidate[],
): Promise<Set<SigningCandidate>> {
  const { forces, isConfirmed } = context.settings;
  const accepted = candidates.filter(({ refusedBy }) => refusedBy.length === 0);
  const chosen = new Set(accepted.filter(({ isVerified }) => isVerified || forces));
  if (isConfirmed || !context.interactive) return chosen;
  const open = accepted.filter((it) => !chosen.has(it) && isReadable(it));
  const { single = [], removal = [], record = [] } = Object.groupBy(
    open,
    ({ state, entry }) => state === "active" || entry.collection === VERSIONS ? "single" : state,
  );
  const ask = async (parts: readonly ReviewedPart[], what: string) => {
    context.printError(parts.map(formatPart).join(""));
    const isAgreed = await context.confirm!(`Sign ${what}?`);
    if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was signed");
    return isAgreed;
  };
  // The history has copies of the versions in a schedule's entry. One answer counts for both.
  const answers = new Map<string, boolean>();
  const isAgreed = async (candidate: SigningCandidate) => {
    const { collection, key } = candidate.entry;
    const subject = collection === VERSIONS
      ? [DEFINITIONS, findScheduleOfVersion(key)]
      : [collection, key];
    for (const part of splitCandidate(candidate)) {
      const id = JSON.stringify([subject, part.text]);
      if (!answers.has(id)) answers.set(id, await ask([part], `this ${part.title}`));
      if (!answers.get(id)) return false;
    }
    return true;
  };
  const isOld = ({ entry }: SigningCandidate) => Number(entry.collection === VERSIONS);
  for (const candidate of single.sort((a, b) => isOld(a) - isOld(b))) {
    if (await isAgreed(candidate)) chosen.add(candidate);
  }
  for (const group of [removal, record].filter(({ length }) => length > 0)) {
    const [{ state, title }] = group as [SigningCandidate];
    const what = group.length === 1 ? `this ${title}` : `these ${plural(group.length, state)}`;
    if (!await ask(group.flatMap(splitCandidate), printable(what))) continue;
    for (const candidate of group) chosen.add(candidate);
  }
  return chosen;
}

function isReadable({ entry }: SigningCandidate): boolean {
  return decodeEntryValue(entry) !== undefined;
}

/** Leaves out the author, because nobody has verified it. */
function splitCandidate({ title, entry }: SigningCandidate): ReviewedPart[] {
  const { collection, key } = entry;
  const value = decodeEntryValue(entry);
  if (collection === DEPLOYMENTS && value) return [summarizeDeployment(value as Deployment)];
  const shown = collection === VERSIONS
    ? `old version of schedule ${findScheduleOfVersion(key)}`
    : title;
  return listParts(collection, shown, value);
}

function findScheduleOfVersion(key: string): string {
  return key.split("/")[0]!;
}

/**
 * The digests of the next list. Those of entries that the daemon does not show stay while there is room, since
 * other members may still depend on them.
 */
function extendList(
  listed: readonly string[],
  stored: readonly Entry[],
  chosen: ReadonlySet<SigningCandidate>,
): string[] {
  const shown = new Set(stored.map(digestEntry));
  const added = [...chosen].map(({ entry }) => digestEntry(entry));
  const needed = new Set([...added, ...listed.filter((digest) => shown.has(digest))]);
  if (needed.size > COUNTERSIGNED_MAX) {
    throw new UsageError(
      `nothing was signed: there are ${needed.size} entries; maximum ${COUNTERSIGNED_MAX}`,
    );
  }
  return [...new Set([...needed, ...listed])].slice(0, COUNTERSIGNED_MAX);
}

/**
 * Adds entries to the countersignatures of the key. Without any, it only finds out which members have the stored
 * ones. `shown` is the result of `readStoredEntries`.
 */
export async function countersign(
  context: Context,
  signer: Signer,
  chosen: ReadonlySet<SigningCandidate>,
  shown: readonly Entry[],
): Promise<readonly MemberReceipt[]> {
  const [collection, key] = [COUNTERSIGNATURES, fingerprint(signer.key.publicKey)];
  const base = shown.find((entry) => entry.collection === collection && entry.key === key);
  const writer = writerOf(context, signer);
  if (chosen.size === 0) return base ? (await writer.put(base)).receipts : [];
  const listed = new Countersignatures(base ? [base] : []).listDigests(signer.key.publicKey);
  const digests = extendList(listed, shown, chosen);
  const current = await apiOf(context).entry(collection, key);
  if (current.entry?.hash !== base?.hash) {
    throw new UsageError("nothing was signed: this key has signed meanwhile; repeat the command");
  }
  const value = encodeCountersigned(digests);
  return (await writer.write(current, { collection, key, value })).receipts;
}

/** Which candidates are signed, and why the others are not. `unverified` is the remedy for those. */
export function recordSigning(
  candidates: readonly SigningCandidate[],
  chosen: ReadonlySet<SigningCandidate>,
  { unverified }: { readonly unverified: string },
): SigningLists {
  return {
    signed: [...chosen].map(nameCandidate),
    not_signed: candidates.filter((each) => !chosen.has(each))
      .map((each) => explainUnsigned(each, unverified)),
  };
}

function nameCandidate(
  { kind, title, state, entry }: SigningCandidate,
): SigningRecord["signed"][number] {
  return { kind, name: entry.key, title, state };
}

function explainUnsigned(
  candidate: SigningCandidate,
  unverified: string,
): SigningRecord["not_signed"][number] {
  const { refusedBy, remedy } = candidate;
  const named = nameCandidate(candidate);
  if (refusedBy.length > 0) {
    const reason = `refused by ${describeNames(refusedBy, { maxColumns: 60 })}`;
    return { ...named, reason, refused_by: refusedBy, remedy };
  }
  if (!isReadable(candidate)) {
    return { ...named, reason: "this gcheck cannot show it", remedy: "upgrade gcheck" };
  }
  return { ...named, reason: "not verified", remedy: unverified };
}

function signingText(record: SigningRecord, options: TextOptions): string {
  const { signed, not_signed: unsigned, already_signed: already, members } = record;
  const head = `${signed.length} signed, ${already} already signed, ${unsigned.length} not signed`;
  return listSigningLines(record).map((line) => `${printable(line)}\n`).join("") +
    (members.length > 0 ? receiptsText(head, members, options) : `${head}\n`);
}

/** A line for each signed entry, and one for each reason why others are not signed. */
export function listSigningLines({ signed, not_signed: unsigned }: SigningLists): string[] {
  const listTitles = (some: SigningRecord["signed"]) => {
    const { record: records = [], active = [], removal = [] } = Object.groupBy(
      some,
      ({ state }) => state,
    );
    const past = records.length > 0 ? [`${plural(records.length, "record")} of past changes`] : [];
    return [...[...active, ...removal].map(({ title }) => title), ...past];
  };
  const advice = Map.groupBy(
    unsigned,
    ({ reason, remedy }) => [reason, remedy].filter(Boolean).join("; "),
  );
  return [
    ...listTitles(signed).map((title) => `signed ${title}`),
    ...Array.from(advice, ([why, same]) => `not signed: ${listTitles(same).join(", ")}: ${why}`),
  ];
}
