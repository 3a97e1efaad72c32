/**
 * What a member does with the lists of `gcheck keys trust`, as pure functions. A list is a way to root on every
 * member, so no other file decides this. `key_list_draft.ts` has the rules of the client.
 *
 * Lists form a chain: each names the lists that it _replaces_, and repeats their removals. A _head_ is a list
 * that none replaces. There are several after a partition. A list without a chain replaces none.
 *
 * A list _counts_ if the member has taken it, or if all of these hold:
 * 1. The member requires signatures already. A list never turns them on or off.
 * 2. The list names the member's cluster, and its target selects the member.
 * 3. The list is not from the future. Otherwise one list could be newer than all that follow it.
 * 4. The member trusts the signer now, without a limit. (`verifyKeyList` has checked the signature, and that the
 *    signer is on the list. So a member is never left without a key.)
 * 5. No list with an earlier date replaces it. So a wrong date does not put it in force later.
 * 6. No older head that is due removes or limits the signer. This orders honest operators; a thief can backdate.
 *
 * A list that counts is _due_ if:
 * 7. It is newer than the member's last list, or a head that the member has not taken. So each list acts once,
 *    and root's edit of the file stays until the next one.
 * 8. The member has caught up with the stored lists, or this or a newer one was signed and sent after its start.
 *    Otherwise a list that arrives first could bring back a removed key.
 *
 * The member takes all lists that are due in one step:
 * 9. It drops each key that one of them removes. So a removal holds on both sides of a partition, and on a member
 *    that was down.
 * 10. If the newest is newer than its last list, it then trusts exactly the keys on that one. But it gains no key
 *    that another head removes, or that a signer on the list has ever marked as stolen. It gains none at all if it
 *    fails the conditions of the list.
 * 11. A key has all the limits that the heads give it. Only a newer list of the chain lifts one.
 * 12. If it has taken the removal of a stolen key, it deletes the lists of the signers that it no longer trusts
 *    and that this removal leaves out. A member that was down could not tell them from an operator's.
 * 13. Such a removal is stored beyond the limits of the map, if rule 12 then frees at least its size.
 *
 * 14. The member that a client writes through stores no list that fails rule 3, is older than its last one, or
 *    does not replace all heads. A removal of a stolen key need only pass rule 3, so that no thief can delay it.
 * @module
 */
import { SIGNED_CLOCK_TOLERANCE_MS } from "../../base/limits.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { joinLimits } from "../../model/target_limit.ts";
import {
  type AllowedSigner,
  findSigner,
  hasKey,
  listKeys,
  listUnlimited,
} from "./allowed_signers.ts";
import type { KeyList, StoredKeyList } from "./key_list.ts";

/** The position of a list in the order of all lists. The id decides between equal times. */
export type ListPosition = Pick<StoredKeyList, "atMs" | "id">;

/** The newest list that a member has taken. */
export interface TakenLists extends ListPosition {
  /** The ids of all heads that it has taken. Absent in an old stored record. */
  readonly heads?: readonly string[] | undefined;
}

/** What a member knows when it judges lists. */
export interface ListReader {
  readonly member: TargetedMember;
  /** The id of its cluster. */
  readonly cluster: string;
  /** Its trusted keys; undefined if it requires no signatures. */
  readonly signers: readonly AllowedSigner[] | undefined;
  readonly taken: TakenLists | undefined;
  /** Its present Unix time. */
  readonly wallMs: number;
  /** Whether a list passes rule 8 by itself. */
  readonly isCurrent: (list: ListPosition) => boolean;
}

/** What a member does about the lists that are due. */
export interface ListStep {
  /** The newest of them. */
  readonly list: StoredKeyList;
  /** The keys that it trusts afterwards. */
  readonly signers: readonly AllowedSigner[];
  readonly taken: TakenLists;
  /** The lists that it deletes. */
  readonly voided: readonly StoredKeyList[];
}

/** Why a member cannot take a list that is meant for it. */
export type ListObstacle = "other_cluster" | "future" | "untrusted_signer";

/** Rules 1 to 12; undefined if no list is due. `verified` are results of `verifyKeyList`. */
export function findNextStep(
  verified: readonly StoredKeyList[],
  reader: ListReader,
): ListStep | undefined {
  if (reader.signers === undefined) return undefined;
  const counting = listCounting(verified, reader);
  const heads = listHeads(counting);
  const open = counting.filter((each) =>
    isNewer(each, reader) || (heads.includes(each) && isUntaken(each, reader))
  );
  const due = open.slice(0, open.findLastIndex((each) => reader.isCurrent(each)) + 1);
  const list = due.at(-1);
  if (list === undefined) return undefined;

  const dropped = collectRemoved(due);
  const isLatest = isNewer(list, reader);
  const listed = listKeys(list.signers);
  // The conditions of a list may name the keys that it leaves out. `applyList` drops those.
  const left = reader.signers.filter(({ publicKey }) =>
    !dropped.has(publicKey.toHex()) || hasKey([list.signedBy], publicKey) ||
    (isLatest && !hasKey(listed, publicKey))
  );
  const barred = collectRemoved(heads.filter((head) => head !== list))
    .union(collectStolen(verified, list));
  const keys = isLatest ? applyList(list, { ...reader, signers: left }, barred) : left;
  const signers = keys.map((signer) => {
    if (hasKey([list.signedBy], signer.publicKey)) return signer;
    const limit = findLimit(heads, signer.publicKey) ??
      (isLatest && list.chain ? signer : findSigner(left, signer.publicKey))?.limit;
    return { ...signer, limit };
  });

  const { atMs, id } = isLatest ? list : reader.taken!;
  const taken = heads.filter((each) => due.includes(each) || !open.includes(each));
  const theft = due.findLast(({ isStolen }) => isStolen);
  return {
    list,
    signers,
    taken: { atMs, id, heads: taken.map((each) => each.id) },
    voided: theft ? listSignedByOthers(verified, [...theft.signers, ...signers]) : [],
  };
}

/** Rules 2 to 6, the oldest list first. */
function listCounting(verified: readonly StoredKeyList[], reader: ListReader): StoredKeyList[] {
  const { member, taken } = reader;
  const isTaken = ({ id }: StoredKeyList) => id === taken?.id || !!taken?.heads?.includes(id);
  const replaced = collectReplaced(verified.filter(isTaken));
  /** The older heads that are due. */
  let due: StoredKeyList[] = [];
  return verified.toSorted(compareLists).filter((list) => {
    if (isTaken(list)) return true;
    if (!matchesTarget(list.target, member) || findObstacle(list, reader)) return false;
    if (replaced.has(list.id)) return false;
    if (due.some((it) => hasKey(it.removed, list.signedBy) || findLimit([it], list.signedBy))) {
      return false;
    }
    for (const id of list.chain?.replaces ?? []) replaced.add(id);
    if (list.chain) due = due.filter(({ id }) => !replaced.has(id));
    if (isNewer(list, reader) || isUntaken(list, reader)) due.push(list);
    return true;
  });
}

/** Rules 2 to 4, except for the target. */
export function findObstacle(
  list: KeyList,
  { cluster, signers = [], wallMs }: Pick<ListReader, "cluster" | "signers" | "wallMs">,
): ListObstacle | undefined {
  if (list.cluster !== cluster) return "other_cluster";
  if (isFromFuture(list, wallMs)) return "future";
  return hasKey(listUnlimited(signers), list.signedBy) ? undefined : "untrusted_signer";
}

/** Rule 10: the keys that a member trusts after it has taken a list. It gains none of `barred`, in hexadecimal. */
export function applyList(
  list: KeyList,
  { member, signers = [], taken }: Pick<ListReader, "member" | "signers" | "taken">,
  barred: ReadonlySet<string> = new Set(),
): AllowedSigner[] {
  const present = listKeys(signers);
  const own = list.conditions.filter(({ members }) => members.includes(member.name));
  const mayGain = own.length === 0 ||
    own.some(({ keys, atMs }) =>
      atMs > (taken?.atMs ?? 0) && keys.every((key) => hasKey(present, key))
    );
  return list.signers.filter(({ publicKey }) =>
    hasKey(present, publicKey) || (mayGain && !barred.has(publicKey.toHex()))
  );
}

/** Rule 12 again, while the removal is the member's last list: a full disk may have lost the deletion. */
export function listUndeleted(
  lists: readonly StoredKeyList[],
  { signers, taken }: ListReader,
): StoredKeyList[] {
  const last = lists.find(({ id }) => id === taken?.id);
  return last?.isStolen && signers ? listSignedByOthers(lists, [...signers, ...last.signers]) : [];
}

/** Rule 14: why a member does not store the list of its client. */
export function findWriteRefusal(
  list: StoredKeyList,
  stored: readonly StoredKeyList[],
  reader: ListReader,
): string | undefined {
  const wrongClock = "nothing was changed: your clock and the member's differ by more than 5 " +
    "minutes; correct the one that is wrong";
  if (isFromFuture(list, reader.wallMs)) return wrongClock;
  if (list.chain === undefined || list.isStolen) return undefined;
  if (listHeads([...stored, list]).some((it) => it !== list && it.cluster === list.cluster)) {
    return "nothing was changed: another list of keys has come since the plan; repeat the command";
  }
  return isNewer(list, reader) ? undefined : wrongClock;
}

/** The lists that are meant for a member, newer than its last one and not replaced, the oldest first. */
export function listPending(lists: readonly StoredKeyList[], reader: ListReader): StoredKeyList[] {
  if (reader.signers === undefined) return [];
  return listHeads(lists)
    .filter((each) => isNewer(each, reader) && matchesTarget(each.target, reader.member))
    .sort(compareLists);
}

/** The lists that none of the others replaces. */
export function listHeads(lists: readonly StoredKeyList[]): StoredKeyList[] {
  const replaced = collectReplaced(lists);
  return lists.filter(({ id }) => !replaced.has(id));
}

/** The limit that some lists together give a key. */
export function findLimit(
  lists: readonly Pick<KeyList, "signers">[],
  key: Uint8Array,
): string | undefined {
  return joinLimits(lists.map(({ signers }) => findSigner(signers, key)?.limit));
}

/** Orders lists, the oldest first. */
export function compareLists(a: ListPosition, b: ListPosition): number {
  return a.atMs - b.atMs || Number(a.id > b.id) - Number(a.id < b.id);
}

/** Whether a list is dated further ahead than clocks may differ. */
export function isFromFuture({ atMs }: KeyList, wallMs: number): boolean {
  return atMs > wallMs + SIGNED_CLOCK_TOLERANCE_MS;
}

function isNewer(list: ListPosition, { taken }: ListReader): boolean {
  return taken === undefined || compareLists(list, taken) > 0;
}

/** A record without heads covers all older lists without a chain, so that an upgrade changes no key. */
function isUntaken({ id, chain }: StoredKeyList, { taken }: ListReader): boolean {
  return id !== taken?.id && (taken?.heads ? !taken.heads.includes(id) : chain !== undefined);
}

function collectReplaced(lists: readonly KeyList[]): Set<string> {
  return new Set(lists.flatMap(({ chain }) => chain?.replaces ?? []));
}

/** In hexadecimal. */
function collectRemoved(lists: readonly KeyList[]): Set<string> {
  return new Set(lists.flatMap(({ removed }) => removed.map((key) => key.toHex())));
}

/** In hexadecimal. Replaced lists count too: a daemon can hide them from the client that drafts `next`. */
function collectStolen(lists: readonly KeyList[], next: KeyList): Set<string> {
  const staying = listUnlimited(next.signers);
  const honest = lists.filter((it) => it.cluster === next.cluster && hasKey(staying, it.signedBy));
  return new Set(honest.flatMap(({ chain }) => chain?.stolen.map((key) => key.toHex()) ?? []));
}

function listSignedByOthers(
  lists: readonly StoredKeyList[],
  signers: readonly AllowedSigner[],
): StoredKeyList[] {
  const keys = listKeys(signers);
  return lists.filter(({ signedBy }) => !hasKey(keys, signedBy));
}
