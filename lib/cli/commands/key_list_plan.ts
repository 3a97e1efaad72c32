/**
 * The plan of `keys trust`: the list, and what it means for each member and each stored entry.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { mustCompile } from "../../model/target.ts";
import { findMistake, findRefusal } from "../../model/views/target_review.ts";
import { makeRefusal, warn } from "../safety_checks.ts";
import { isLimit } from "../../model/target_limit.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import {
  type AllowedSigner,
  digestSigners,
  findSigner,
  fingerprint,
  hasKey,
  listUnlimited,
} from "../../operations/security/allowed_signers.ts";
import {
  type KeyList,
  LISTED_KEYS_MAX,
  verifyKeyList,
} from "../../operations/security/key_list.ts";
import { draftList, type ListDraft } from "../../operations/security/key_list_draft.ts";
import { applyList } from "../../operations/security/key_list_rules.ts";
import { type KeySurvey, listSigners } from "../../operations/security/key_survey.ts";
import { readKeysFile } from "../access/trusted_keys_file.ts";
import type { Signer } from "../signed_submission.ts";
import type { ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import {
  isAccepted,
  listCandidates,
  readStoredEntries,
  requireSigner,
  type SigningCandidate,
} from "./sign_entries.ts";

type Context = ContextOf<"keys">;

/** What a list means for one member. */
export interface MemberPlan extends Pick<MemberInfo, "name" | "version" | "requiresSignatures"> {
  /** Its keys now, and with the list. Absent if it has not named its keys. */
  readonly before?: readonly AllowedSigner[];
  readonly after?: readonly AllowedSigner[];
  readonly isChanged: boolean;
}

/** The operator's key and file. */
export interface TrustInput {
  readonly signer: Signer;
  readonly lines: readonly AllowedSigner[];
}

/** What the command has found out, and is about to do. */
export interface TrustPlan extends ListDraft, TrustInput {
  readonly members: readonly MemberPlan[];
  /** The keys of the members before the change. */
  readonly survey: KeySurvey;
  readonly entries: readonly Entry[];
  /** The entries that a member accepts now, and would refuse with the list. */
  readonly affected: readonly SigningCandidate[];
}

/** Reads the key of `-sign` and the file. Rejects with `UsageError`. */
export async function readTrustInput(context: Context): Promise<TrustInput> {
  const { target, target: { where, nodes = [] } } = context.settings;
  mustCompile(target);
  if (nodes.length > 0) {
    throw new UsageError(
      "keys trust takes no -nodes, because all members get the same list: limit a new key with -target",
    );
  }
  if (where !== undefined && !isLimit(where)) {
    throw new UsageError("flag -target does not fit in a line of keys: write it on one line");
  }
  const signer = await requireSigner(context);
  return { signer, lines: await readListedKeys(context, signer.key.publicKey) };
}

/** Asks the daemon, and drafts the list. Rejects with `UsageError` and `UnreachableError`. */
export async function makePlan(
  context: Context,
  { signer, lines }: TrustInput,
): Promise<TrustPlan> {
  const { target: { where: limit }, isStolen } = context.settings;
  const signedBy = signer.key.publicKey;
  const granted = findGranted(context, lines);
  const api = apiOf(context);
  const entries = await readStoredEntries(context);
  const [survey, all] = await Promise.all([api.ask({ type: "trusted_keys" }), api.members()]);
  const { cluster = "", groups } = survey;
  reviewNewLimits(context, lines, { survey, members: all });
  const known = all.filter(({ runsGossipcheck }) => runsGossipcheck);
  requireReady(known, { survey, signedBy });
  const draft = draftList(
    { cluster, signedBy, signers: lines, isStolen, granted, limit },
    {
      groups,
      members: known.filter((it) => it.requiresSignatures !== false).map(({ name }) => name),
      lists: entries.flatMap((entry) => verifyKeyList(entry) ?? [])
        .filter((each) => each.cluster === cluster),
      wallMs: context.clock.wallMs(),
    },
  );
  if (limit !== undefined && !draft.file.some((signer) => signer.limit === limit)) {
    throw new UsageError(
      "flag -target limits the keys that the list adds, and it adds none: leave the flag out; to " +
        `limit a trusted key, write target="${limit}" after its name in the file`,
    );
  }
  const members = known.map((member) => planMember(draft.list, member, survey));
  const plan = { ...draft, signer, lines, members, survey, entries };
  return { ...plan, affected: await listAffected(context, plan) };
}

/** Refuses a limit that excludes nobody by a typo, and warns of a doubtful one. Limits in force are not reviewed. */
function reviewNewLimits(
  context: Context,
  lines: readonly AllowedSigner[],
  { survey, members }: { readonly survey: KeySurvey; readonly members: readonly MemberInfo[] },
): void {
  const review = (place: string, limit: string | undefined) => {
    if (limit === undefined) return;
    const refusal = findRefusal(limit, members);
    if (refusal) throw makeRefusal(`${place}: ${refusal}`);
    const mistake = findMistake(limit, members);
    if (mistake) warn(context, `${place}: ${mistake}`);
  };
  review("flag -target", context.settings.target.where);
  const present = survey.groups.map(listSigners);
  for (const { name, publicKey, limit } of lines) {
    if (present.some((signers) => findSigner(signers, publicKey)?.limit === limit)) continue;
    review(`the limit of the key ${printable(name)}`, limit);
  }
}

function planMember(list: KeyList, info: MemberInfo, { groups }: KeySurvey): MemberPlan {
  const { name, version, requiresSignatures } = info;
  const known = { name, version, requiresSignatures };
  const group = groups.find(({ members }) => members.includes(name));
  if (group === undefined) return { ...known, isChanged: false };
  const before = listSigners(group);
  const member = { name, tags: new Map<string, string>() };
  const after = applyList(list, { member, signers: before, taken: undefined });
  return { ...known, before, after, isChanged: digestSigners(before) !== digestSigners(after) };
}

/** The entries of `plan.entries` that a member accepts now, and would refuse with the list. */
export async function listAffected(
  context: Context,
  { list, members, survey, entries }: Omit<TrustPlan, "affected">,
): Promise<SigningCandidate[]> {
  // A stolen key may be in the file of -trusted-keys, so no signature counts as verified then.
  const candidates = await listCandidates(context, {
    entries,
    survey,
    publicKey: list.signedBy,
    verifies: !context.settings.isStolen,
  });
  const changed = Map.groupBy(
    members.filter(({ isChanged }) => isChanged),
    ({ before, after }) => digestSigners(before!) + digestSigners(after!),
  ).values().map(([first]) => first!).toArray();
  return candidates.filter((each) =>
    changed.some(({ before, after }) => isAccepted(each, before!) && !isAccepted(each, after!))
  );
}

/** Whether an entry must stay accepted. A member that has missed a removal keeps what that has ended. */
export function isNeeded({ state, refusedBy }: SigningCandidate): boolean {
  return state === "active" || (state === "removal" && refusedBy.length === 0);
}

async function readListedKeys(context: Context, signedBy: Uint8Array): Promise<KeyList["signers"]> {
  const path = context.settings.secondArgument!;
  const signers = await readKeysFile(path, context.readInput);
  if (signers.length > LISTED_KEYS_MAX) {
    throw new UsageError(`${path} has ${signers.length} keys; maximum ${LISTED_KEYS_MAX}`);
  }
  if (signers.some(({ name }) => utf8Length(name) > NAME_MAX_BYTES)) {
    throw new UsageError(`${path} has a name of more than ${NAME_MAX_BYTES} bytes: shorten it`);
  }
  const own = findSigner(signers, signedBy);
  if (own?.limit !== undefined) {
    throw new UsageError(
      `${path} limits the key of -sign, and such a key signs no list: sign with another`,
    );
  }
  if (own !== undefined) return signers;
  throw new UsageError(
    `${path} lacks the key of -sign, ${fingerprint(signedBy)}, so you would lock yourself out: ` +
      "add it, or sign with a key that stays",
  );
}

/** The keys that `-grant` names. Raises `UsageError`. */
function findGranted(
  { settings: { grantedKeys = [], secondArgument: path } }: Context,
  file: readonly AllowedSigner[],
): Uint8Array[] {
  return grantedKeys.map((word) => {
    const named = file.filter((it) => it.name === word || fingerprint(it.publicKey) === word);
    if (named.length === 1) return named[0]!.publicKey;
    throw new UsageError(
      `flag -grant names ${printable(word)}, and ${path} has ${named.length} keys of that name: ` +
        "give the name or the fingerprint of one key",
    );
  });
}

/** Raises `UsageError` if the list cannot be sent. */
function requireReady(
  members: readonly MemberInfo[],
  { survey, signedBy }: { readonly survey: KeySurvey; readonly signedBy: Uint8Array },
): void {
  if (members.every(({ requiresSignatures }) => requiresSignatures === false)) {
    throw new UsageError(
      'no member requires signatures, and keys trust does not turn them on: run "gcheck keys ' +
        'sign", and then set trusted-keys on each member',
    );
  }
  const { name } = members.find(({ self }) => self)!;
  const own = survey.groups.find((group) => group.members.includes(name));
  if (own === undefined || hasKey(listUnlimited(listSigners(own)), signedBy)) return;
  throw new UsageError(
    `the key ${
      fingerprint(signedBy)
    } is not trusted on ${name}, or is limited: sign with another key, connect ` +
      "to another member, or add the key to the trusted keys there and reload the daemon",
  );
}
