/**
 * The plan of `keys trust`: the list, and what it means for each member and each stored entry.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { matchesTarget, mustCompile } from "../../model/target.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import {
  type AllowedSigner,
  digestKeys,
  fingerprint,
  hasKey,
  listKeys,
} from "../../operations/security/allowed_signers.ts";
import {
  type KeyList,
  LISTED_KEYS_MAX,
  verifyKeyList,
} from "../../operations/security/key_list.ts";
import { draftList, type ListDraft } from "../../operations/security/key_list_draft.ts";
import { applyList } from "../../operations/security/key_list_rules.ts";
import { findRefusing, type KeySurvey } from "../../operations/security/key_survey.ts";
import { readKeysFile } from "../access/trusted_keys_file.ts";
import type { Signer } from "../signed_submission.ts";
import type { ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import {
  listCandidates,
  readStoredEntries,
  requireSigner,
  type SigningCandidate,
} from "./sign_entries.ts";

type Context = ContextOf<"keys">;

/** What a list means for one member. */
export interface MemberPlan extends Pick<MemberInfo, "name" | "version" | "requiresSignatures"> {
  readonly isSelected: boolean;
  /** Its keys now, and with the list. Absent if it has not named its keys. */
  readonly before?: readonly Uint8Array[];
  readonly after?: readonly Uint8Array[];
  readonly isChanged: boolean;
}

/** The operator's key and file. */
export interface TrustInput {
  readonly signer: Signer;
  readonly file: readonly AllowedSigner[];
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
  mustCompile(context.settings.target);
  const signer = await requireSigner(context);
  return { signer, file: await readListedKeys(context, signer.key.publicKey) };
}

/** Asks the daemon, and drafts the list. Rejects with `UsageError` and `UnreachableError`. */
export async function makePlan(context: Context, { signer, file }: TrustInput): Promise<TrustPlan> {
  const { target, isStolen } = context.settings;
  const signedBy = signer.key.publicKey;
  const granted = findGranted(context, file);
  const api = apiOf(context);
  const entries = await readStoredEntries(context);
  const [survey, all] = await Promise.all([api.ask({ type: "trusted_keys" }), api.members()]);
  const { cluster = "", groups } = survey;
  const known = all.filter(({ runsGossipcheck }) => runsGossipcheck);
  const selected = known.filter((member) => matchesTarget(target, toTargeted(member)));
  requireReady(known, selected, { survey, signedBy });
  const draft = draftList({ cluster, signedBy, signers: file, target, isStolen, granted }, {
    groups,
    members: selected.filter((it) => it.requiresSignatures !== false).map(({ name }) => name),
    lists: entries.flatMap((entry) => verifyKeyList(entry) ?? [])
      .filter((each) => each.cluster === cluster),
    wallMs: context.clock.wallMs(),
  });
  const members = known.map((member) => planMember(draft.list, member, survey));
  const plan = { ...draft, signer, file, members, survey, entries };
  return { ...plan, affected: await listAffected(context, plan) };
}

function planMember(list: KeyList, info: MemberInfo, { groups }: KeySurvey): MemberPlan {
  const { name, version, requiresSignatures } = info;
  const member = toTargeted(info);
  const known = {
    name,
    version,
    requiresSignatures,
    isSelected: matchesTarget(list.target, member),
  };
  const before = groups.find(({ members }) => members.includes(name))?.keys;
  if (before === undefined) return { ...known, isChanged: false };
  const signers = before.map((publicKey) => ({ name: "", publicKey }));
  const after = listKeys(applyList(list, { member, signers, taken: undefined }));
  return { ...known, before, after, isChanged: digestKeys(before) !== digestKeys(after) };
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
  const losing = members.filter(({ isSelected, before }) => isSelected && before);
  return candidates.filter(({ signers }) =>
    losing.some(({ before, after }) =>
      signers.some((key) => hasKey(before!, key)) && !signers.some((key) => hasKey(after!, key))
    )
  );
}

/** A member as targets see it. */
function toTargeted(member: MemberInfo) {
  const [tags, facts] = [member.tags, member.facts ?? {}].map((it) => new Map(Object.entries(it)));
  return { ...member, tags: tags!, facts };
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
  if (signers.some(({ publicKey }) => hasKey([signedBy], publicKey))) return signers;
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

/** Raises `UsageError` if the list is for no member, or cannot be sent. */
function requireReady(
  members: readonly MemberInfo[],
  selected: readonly MemberInfo[],
  { survey, signedBy }: { readonly survey: KeySurvey; readonly signedBy: Uint8Array },
): void {
  if (selected.length === 0) {
    throw new UsageError("no member is in the target: correct -target or -nodes");
  }
  if (selected.every(({ requiresSignatures }) => requiresSignatures === false)) {
    throw new UsageError(
      'no member requires signatures, and keys trust does not turn them on: run "gcheck keys ' +
        'sign", and then set trusted-keys on each member',
    );
  }
  const { name } = members.find(({ self }) => self)!;
  if (!findRefusing(survey, [signedBy]).includes(name)) return;
  throw new UsageError(
    `the key ${
      fingerprint(signedBy)
    } is not trusted on ${name}: sign with a key that is, connect ` +
      "to another member, or add the key to the trusted keys there and reload the daemon",
  );
}
