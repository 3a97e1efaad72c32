/**
 * The command `keys trust`: puts a file of operators' keys in force on the members.
 *
 * The keys come from the operator's file alone. `key_list_rules.ts` decides what each member does with them, and
 * `sign_entries.ts` which stored entries may be signed again. The command succeeds only for the members that
 * afterwards say that they trust the expected keys.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import { isTooOld, TOO_OLD } from "../../base/features.ts";
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { MemberReceipt } from "../../daemon/api/message_parts.ts";
import { FORGOTTEN } from "../../gossip/identity/forgotten.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { matchesTarget, mustCompile } from "../../model/target.ts";
import { describeNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { KeyListRecord } from "../../model/views/records/json_types.ts";
import { digestKeys, fingerprint, hasKey } from "../../operations/security/allowed_signers.ts";
import {
  encodeKeyList,
  KEY_LISTS,
  type KeyList,
  LISTED_KEYS_MAX,
  verifyKeyList,
} from "../../operations/security/key_list.ts";
import { compareLists, draftList } from "../../operations/security/key_list_rules.ts";
import { findRefusing, type KeySurvey } from "../../operations/security/key_survey.ts";
import { readKeysFile } from "../access/trusted_keys_file.ts";
import { printOutput } from "../output.ts";
import { pollUntil } from "../poll.ts";
import { receiptsStatus, receiptsText } from "../schedule_output.ts";
import type { Signer } from "../signed_submission.ts";
import type { ContextOf } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { askReceipts, writerOf } from "./entries.ts";
import { Interrupted } from "./interrupted.ts";
import { formatPlan, type MemberPlan, planMembers, recordChanges } from "./key_list_plan.ts";
import {
  chooseCandidates,
  countersign,
  listCandidates,
  listSigningLines,
  readStoredEntries,
  recordSigning,
  requireSigner,
  type SigningCandidate,
} from "./sign_entries.ts";

type Context = ContextOf<"keys">;

/** How long members that have stored the list may take to put it in force. */
const IN_FORCE_MS = 10_000;
const POLL_MS = 200;
/** Maximum forgotten members that a list names. The others count as new if they return. */
const FORGOTTEN_MAX = 500;

/** What the command has found out, and is about to do. */
interface TrustPlan {
  readonly signer: Signer;
  readonly list: KeyList;
  readonly members: readonly MemberPlan[];
  /** The keys of the members before the change. */
  readonly survey: KeySurvey;
  readonly entries: readonly Entry[];
  /** The entries that a member accepts now, and would refuse with the list. */
  readonly affected: readonly SigningCandidate[];
}

/** Returns the exit code. Raises `UsageError` and `UnreachableError`. */
export async function trustKeys(context: Context): Promise<number> {
  const { dryRun, isConfirmed, isStolen, output } = context.settings;
  const plan = await makePlan(context);
  const { signer, entries, affected } = plan;
  // A member that has not answered may have taken the stored list, and have other keys by now.
  const mayChange = plan.members.some(({ isSelected, isChanged, before, requiresSignatures }) =>
    isSelected && (isChanged || (!before && requiresSignatures !== false))
  );
  const stored = mayChange ? undefined : findEqualList(plan);
  const asks = !dryRun && !isConfirmed && stored === undefined;
  const shown = formatPlan(plan, { isStolen });
  if (output === "text") context.print(shown);
  else if (asks) context.printError(shown);
  if (dryRun) return report(context, plan, { ending: "nothing was changed: this is a dry run" });
  if (asks && !await askForList(context)) return EXIT_CODE.failed;

  const review = () => chooseCandidates(context, affected);
  if (isStolen) {
    const receipts = await putInForce(context, plan, stored);
    const chosen = await review();
    if (chosen.size > 0) await countersign(context, signer, chosen, entries);
    return report(context, plan, { chosen, receipts });
  }
  const chosen = await review();
  if (affected.some((each) => isNeeded(each) && !chosen.has(each))) {
    const ending = "nothing was changed, because the entries above would stop; -stolen removes " +
      "the key anyway";
    return report(context, plan, { chosen: new Set(), declined: chosen, ending });
  }
  if (context.interactive && !isConfirmed) await requireNoNewEntries(context, plan);
  if (chosen.size > 0) await countersign(context, signer, chosen, entries);
  return report(context, plan, { chosen, receipts: await putInForce(context, plan, stored) });
}

async function makePlan(context: Context): Promise<TrustPlan> {
  const { target, isStolen } = context.settings;
  mustCompile(target);
  const signer = await requireSigner(context);
  const signedBy = signer.key.publicKey;
  const signers = await readListedKeys(context, signedBy);
  const api = apiOf(context);
  const entries = await readStoredEntries(context);
  const [survey, all] = await Promise.all([api.ask({ type: "trusted_keys" }), api.members()]);
  const { cluster, groups } = survey;
  if (cluster === undefined) {
    throw new UsageError("keys trust needs 0.13.0 on the member that gcheck asks: upgrade it");
  }
  const known = all.filter(({ runsGossipcheck }) => runsGossipcheck).map(toMember);
  requireReady(context, known, { survey, signedBy });
  const answered = new Set(groups.flatMap(({ members }) => members));
  const absent = known.filter(({ name, requiresSignatures }) =>
    !answered.has(name) && requiresSignatures !== false
  );
  const lists = entries.flatMap((entry) => verifyKeyList(entry) ?? [])
    .filter((each) => each.cluster === cluster);
  const list = draftList({ cluster, signedBy, signers, target, isStolen }, {
    groups,
    absent,
    forgotten: listForgotten(entries, known),
    lists,
    wallMs: context.clock.wallMs(),
  });
  const members = planMembers(list, known, survey);
  const plan = { signer, list, members, survey, entries };
  return { ...plan, affected: await listAffected(context, plan) };
}

async function listAffected(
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

/** Whether an entry must stay accepted. A member that has missed a removal keeps what that has ended. */
function isNeeded({ state, refusedBy }: SigningCandidate): boolean {
  return state === "active" || (state === "removal" && refusedBy.length === 0);
}

/** Raises `UsageError` if a key that is about to be removed has signed more while the user was asked. */
async function requireNoNewEntries(context: Context, plan: TrustPlan): Promise<void> {
  if (plan.list.removed.length === 0) return;
  const shown = new Set(plan.affected.map(({ entry }) => entry.hash));
  const affected = await listAffected(context, {
    ...plan,
    entries: await readStoredEntries(context),
  });
  const added = affected.find((each) => isNeeded(each) && !shown.has(each.entry.hash));
  if (added === undefined) return;
  throw new UsageError(
    `nothing was changed: a key that you remove has signed ${printable(added.title)} meanwhile; ` +
      "repeat the command",
  );
}

/** The members that were forgotten last, and have not returned. */
function listForgotten(entries: readonly Entry[], known: readonly { name: string }[]): string[] {
  const names = new Set(known.map(({ name }) => name));
  return entries.filter(({ collection, key }) => collection === FORGOTTEN && !names.has(key))
    .sort((a, b) => (b.author?.atMs ?? 0) - (a.author?.atMs ?? 0))
    .slice(0, FORGOTTEN_MAX).map(({ key }) => key);
}

/** A member as targets see it. */
function toMember(member: MemberInfo) {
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

/** Raises `UsageError` if the list is for no member, would turn signatures on, or cannot be sent. */
function requireReady(
  { settings: { target, isStolen } }: Context,
  members: readonly ReturnType<typeof toMember>[],
  { survey, signedBy }: { readonly survey: KeySurvey; readonly signedBy: Uint8Array },
): void {
  const selected = members.filter((member) => matchesTarget(target, member));
  if (selected.length === 0) {
    throw new UsageError("no member is in the target: correct -target or -nodes");
  }
  const open = selected.filter(({ requiresSignatures }) => requiresSignatures === false);
  // One member's claim must not delay the removal of a stolen key. No member acts on the list without keys.
  if (open.length > 0 && (!isStolen || open.length === selected.length)) {
    throw new UsageError(
      `signatures are not required on ${
        describeNames(open.map(({ name }) => name), { maxColumns: 60 })
      }, and keys trust does not turn them on: run "gcheck keys sign" and then set trusted-keys ` +
        "there, or leave them out with -target or -nodes",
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

/** The entry of the newest list, if it says the same as the planned one. */
function findEqualList({ list, entries }: TrustPlan): Entry | undefined {
  const newest = entries.flatMap((entry) => verifyKeyList(entry) ?? [])
    .filter(({ atMs }) => atMs < list.atMs).sort(compareLists).at(-1);
  if (newest === undefined) return undefined;
  const { atMs, signedBy, removed, conditions } = newest;
  const { key } = encodeKeyList({ ...list, atMs, signedBy, removed, conditions });
  // A member that is down may trust only one of the two signers.
  const isSame = key === newest.id && hasKey([signedBy], list.signedBy);
  return isSame ? entries.find((it) => it.collection === KEY_LISTS && it.key === key) : undefined;
}

async function askForList(context: Context): Promise<boolean> {
  if (!context.interactive) {
    throw new UsageError("keys trust asks before it changes keys, but has no terminal: give -yes");
  }
  if (await context.confirm!("Put this list in force?")) return true;
  if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was changed");
  context.printError("gcheck: nothing was changed\n");
  return false;
}

/** Sends the list, unless it is `stored`. A member's receipt is `held` only if it has the expected keys. */
async function putInForce(
  context: Context,
  { signer, list, members }: TrustPlan,
  stored: Entry | undefined,
): Promise<MemberReceipt[]> {
  const api = apiOf(context);
  const { key, value } = encodeKeyList(list);
  const receipts = (stored && await askReceipts(context, stored)) ??
    (await writerOf(context, signer).write(await api.entry(KEY_LISTS, key), {
      collection: KEY_LISTS,
      key,
      value,
    })).receipts;
  const byNode = new Map(receipts.map((receipt) => [receipt.node, receipt]));
  const selected = members.filter(({ isSelected }) => isSelected);
  const isInForce = ({ groups }: KeySurvey, { name, after }: MemberPlan) =>
    groups.some(({ members, keys }) =>
      members.includes(name) && after !== undefined && digestKeys(keys) === digestKeys(after)
    );
  const awaited = selected.filter(({ name, after }) => after && byNode.get(name)?.state === "held");
  const survey = await pollUntil(context, {
    read: () => api.ask({ type: "trusted_keys" }),
    isDone: (survey) => awaited.every((member) => isInForce(survey, member)),
    timeoutMs: IN_FORCE_MS,
    intervalMs: POLL_MS,
  });
  const isDone = selected.every((member) => isInForce(survey, member));
  const { notices } = isDone ? { notices: [] } : await api.ask({ type: "notices" });
  return selected.map((member): MemberReceipt => {
    const { name: node, after, version, requiresSignatures } = member;
    if (isInForce(survey, member)) return { node, state: "held" };
    if (requiresSignatures === false) {
      return { node, state: "refused", reason: "it requires no signatures" };
    }
    const receipt = byNode.get(node);
    if (after === undefined || receipt?.state === "unreached") return { node, state: "unreached" };
    if (receipt?.state !== "held" && isTooOld({ version })) {
      return { node, state: "too_old", reason: TOO_OLD };
    }
    const notice = notices.find((it) => it.type === "list_not_taken" && it.members.includes(node));
    const reason = notice
      ? `${notice.problem}; ${notice.remedy}`
      : receipt?.reason ?? "it has other keys, perhaps from a newer list; repeat the command";
    return { node, state: "refused", reason };
  });
}

/** How the command has ended. */
interface TrustOutcome {
  /** The entries that it has signed; absent in a dry run. */
  readonly chosen?: ReadonlySet<SigningCandidate>;
  /** The entries that it would have signed if it had gone on. */
  readonly declined?: ReadonlySet<SigningCandidate>;
  /** Absent if the list was not sent. */
  readonly receipts?: readonly MemberReceipt[];
  /** Why it was not sent. */
  readonly ending?: string;
}

function report(context: Context, plan: TrustPlan, outcome: TrustOutcome): number {
  const { chosen, declined, receipts = [], ending } = outcome;
  const { isStolen, dryRun } = context.settings;
  const decided = chosen ? plan.affected.filter((each) => !declined?.has(each)) : [];
  const signing = recordSigning(decided, chosen ?? new Set(), {
    unverified: isStolen
      ? "send it again from your own source with -sign, or remove it"
      : "repeat the command on a terminal without -yes to review it, or name the key that has " +
        "signed it with -trusted-keys",
  });
  const record: KeyListRecord = {
    key: fingerprint(plan.list.signedBy),
    cluster: plan.list.cluster,
    ...dryRun && { dry_run: true },
    changes: recordChanges(plan),
    ...signing,
    members: receipts,
  };
  printOutput(context, {
    text: (options) =>
      listSigningLines(signing).map((line) => `${printable(line)}\n`).join("") +
      (ending ? `${ending}\n` : receiptsText("the list is in force", receipts, options)),
    document: record,
  });
  const hasStopped = decided.some((each) => isNeeded(each) && !chosen!.has(each));
  return hasStopped ? EXIT_CODE.failed : receiptsStatus(receipts);
}
