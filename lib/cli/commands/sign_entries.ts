/**
 * The command `keys sign`: countersigns the entries that the cluster stores.
 *
 * The daemon may be that of a stolen member, so `gcheck` signs an entry only if
 * - it has verified a signature of the entry against a key that the user names, or
 * - the user has seen its whole content and agreed, or has given `-force`.
 *
 * It never signs an entry that a member refuses: that is what a planted entry looks like in a cluster that
 * already requires signatures.
 * @module
 */
import { equals } from "@std/bytes";
import { EXIT_CODE, UnreachableError, UsageError } from "../../base/errors.ts";
import { jsonText, printable } from "../../base/printable.ts";
import type { MemberReceipt } from "../../daemon/api/message_parts.ts";
import {
  decodeEntryValue,
  describeEntry,
  type EntrySubject,
} from "../../daemon/api/operator_entries.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { describeNames } from "../../model/views/name_list.ts";
import type { SigningRecord } from "../../model/views/records/json_types.ts";
import { plural } from "../../model/views/text/counts.ts";
import type { TextOptions } from "../../model/views/text/table.ts";
import { DEFINITIONS } from "../../operations/schedules/definition.ts";
import { fingerprint } from "../../operations/security/allowed_signers.ts";
import {
  COUNTERSIGNATURES,
  Countersignatures,
  COUNTERSIGNED_MAX,
  digestEntry,
  encodeCountersigned,
  verifySigner,
} from "../../operations/security/countersignatures.ts";
import { findRefusing, type KeySurvey } from "../../operations/security/key_survey.ts";
import { readTrustedKeys, toPlain } from "../access/stored_entries.ts";
import { printOutput } from "../output.ts";
import { receiptsStatus, receiptsText } from "../schedule_output.ts";
import { type Signer, signerOf } from "../signed_submission.ts";
import type { ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { writerOf } from "./entries.ts";
import { Interrupted } from "./interrupted.ts";

type Context = ContextOf<"keys">;

/** A stored entry that the key of `-sign` has not signed yet. */
interface Candidate extends EntrySubject {
  readonly entry: Entry;
  /** Whether a key that the user names has signed it. */
  readonly isVerified: boolean;
  readonly refusedBy: readonly string[];
}

/** Returns the exit code. Raises `UsageError` and `UnreachableError` before anything is signed. */
export async function signEntries(context: Context): Promise<number> {
  const signer = (await signerOf(context))!;
  const { publicKey } = signer.key;
  const named = await readTrustedKeys(context);
  const [survey, replies] = await Promise.all([
    apiOf(context).ask({ type: "trusted_keys" }),
    apiOf(context).replies({ type: "operator_entries" }),
  ]);
  requireReadyMembers(survey, publicKey);
  const all = replies.flatMap((reply) => reply.type === "entry" ? reply.entry ?? [] : []);
  const lists = new Countersignatures(all);
  const stored = all.filter(({ collection }) => collection !== COUNTERSIGNATURES);
  const findSchedule = (name: string) =>
    stored.find(({ collection, key }) => collection === DEFINITIONS && key === name);
  const candidates = stored.flatMap((entry): Candidate[] => {
    const signers = [verifySigner(entry) ?? [], lists.findKeys(entry)].flat();
    if (hasKey(signers, publicKey)) return [];
    const isVerified = signers.some((key) => hasKey(named, key));
    const subject = describeEntry(entry, { wallMs: context.clock.wallMs(), findSchedule });
    return [{ ...subject, entry, isVerified, refusedBy: findRefusing(survey, signers) }];
  });
  const chosen = await choose(context, candidates.filter((it) => it.refusedBy.length === 0));
  const digests = extendList(lists.listDigests(publicKey), stored, chosen);
  const members = await writeList(context, signer, chosen.size > 0 ? digests : undefined, all);
  const record: SigningRecord = {
    key: fingerprint(publicKey),
    signed: [...chosen].map(nameCandidate),
    already_signed: stored.length - candidates.length,
    not_signed: candidates.filter((each) => !chosen.has(each)).map(explainUnsigned),
    members,
  };
  printOutput(context, { text: (options) => signingText(record, options), document: record });
  // A refused removal or record is in force nowhere that requires signatures, so nothing depends on it.
  const isLeft = candidates.some((it) =>
    !chosen.has(it) && (it.state === "active" || it.refusedBy.length === 0)
  );
  return isLeft ? EXIT_CODE.failed : receiptsStatus(members);
}

function hasKey(keys: readonly Uint8Array[], key: Uint8Array): boolean {
  return keys.some((each) => equals(each, key));
}

function requireReadyMembers(survey: KeySurvey, publicKey: Uint8Array): void {
  const names = (members: readonly string[]) => describeNames(members, { maxColumns: 60 });
  if (survey.tooOld.length > 0) {
    throw new UsageError(
      `nothing was signed: keys sign needs 0.12.0 on all members; upgrade ${names(survey.tooOld)}`,
    );
  }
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

/** The candidates to sign. It asks once for all records, once for all removals, and for each other entry. */
async function choose(context: Context, candidates: readonly Candidate[]): Promise<Set<Candidate>> {
  const { forces, isConfirmed } = context.settings;
  const chosen = new Set(candidates.filter(({ isVerified }) => isVerified || forces));
  if (isConfirmed || !context.interactive) return chosen;
  const open = candidates.filter((it) => !chosen.has(it) && isReadable(it));
  const having = (state: Candidate["state"]) => open.filter((it) => it.state === state);
  const groups = [having("record"), having("removal"), ...having("active").map((it) => [it])];
  for (const group of groups.filter(({ length }) => length > 0)) {
    for (const candidate of group) context.printError(contentText(candidate));
    const [{ state, title }] = group as [Candidate];
    const what = group.length === 1 ? `this ${title}` : `these ${plural(group.length, state)}`;
    const isAgreed = await context.confirm!(`Sign ${printable(what)}?`);
    if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was signed");
    for (const candidate of isAgreed ? group : []) chosen.add(candidate);
  }
  return chosen;
}

function isReadable({ entry }: Candidate): boolean {
  return decodeEntryValue(entry) !== undefined;
}

/** Leaves out the author, because nobody has verified it. */
function contentText({ title, state, entry }: Candidate): string {
  if (entry.value === undefined) return `${printable(title)}\n`;
  const indent = state === "record" ? undefined : 2;
  return `${printable(title)}:\n${jsonText(toPlain(decodeEntryValue(entry)), { indent })}\n`;
}

/**
 * The digests of the next list. Those of entries that the daemon does not show stay while there is room, since
 * other members may still depend on them.
 */
function extendList(
  listed: readonly string[],
  stored: readonly Entry[],
  chosen: ReadonlySet<Candidate>,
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

/** Writes the list. Without `digests`, it only finds out which members have the stored one. */
async function writeList(
  context: Context,
  signer: Signer,
  digests: readonly string[] | undefined,
  shown: readonly Entry[],
): Promise<readonly MemberReceipt[]> {
  const [collection, key] = [COUNTERSIGNATURES, fingerprint(signer.key.publicKey)];
  const base = shown.find((entry) => entry.collection === collection && entry.key === key);
  const writer = writerOf(context, signer);
  if (digests === undefined) return base ? (await writer.put(base)).receipts : [];
  const current = await apiOf(context).entry(collection, key);
  if (current.entry?.hash !== base?.hash) {
    throw new UsageError("nothing was signed: this key has signed meanwhile; repeat the command");
  }
  const value = encodeCountersigned(digests);
  return (await writer.write(current, { collection, key, value })).receipts;
}

function nameCandidate({ kind, title, state, entry }: Candidate): SigningRecord["signed"][number] {
  return { kind, name: entry.key, title, state };
}

function explainUnsigned(candidate: Candidate): SigningRecord["not_signed"][number] {
  const { refusedBy, remedy } = candidate;
  const named = nameCandidate(candidate);
  if (refusedBy.length > 0) {
    const reason = `refused by ${describeNames(refusedBy, { maxColumns: 60 })}`;
    return { ...named, reason, refused_by: refusedBy, remedy };
  }
  if (!isReadable(candidate)) {
    return { ...named, reason: "this gcheck cannot show it", remedy: "upgrade gcheck" };
  }
  return {
    ...named,
    reason: "not verified",
    remedy: 'repeat "gcheck keys sign" on a terminal without -yes to review it, or name the key ' +
      "that has signed it with -trusted-keys",
  };
}

function signingText(record: SigningRecord, options: TextOptions): string {
  const { signed, not_signed: unsigned, already_signed: already, members } = record;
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
  const lines = [
    ...listTitles(signed).map((title) => `signed ${title}`),
    ...Array.from(advice, ([why, same]) => `not signed: ${listTitles(same).join(", ")}: ${why}`),
  ];
  const head = `${signed.length} signed, ${already} already signed, ${unsigned.length} not signed`;
  return lines.map((line) => `${printable(line)}\n`).join("") +
    (members.length > 0 ? receiptsText(head, members, options) : `${head}\n`);
}
