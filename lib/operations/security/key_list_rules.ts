/**
 * The rules of `gcheck keys trust`, as pure functions: which list a member takes, which keys it then trusts, and
 * what the client writes into a list. A list is a way to root on every member, so no other file decides these.
 *
 * A member takes a list only if all of these hold:
 * 1. The member requires signatures already. A list never turns them on or off.
 * 2. The list is newer than the last one that the member has taken. So it takes each list once and never an older
 *    one, and root's edit of the file stays until the next list.
 * 3. The target of the list selects the member.
 * 4. The list names the member's cluster.
 * 5. The list is not from the future. Otherwise one list could be newer than all that follow it.
 * 6. The member trusts the signer now. (`verifyKeyList` has checked the signature, and that the signer is on the
 *    list. So a member is never left without a key.)
 * 7. The older lists that pass rules 1 to 7, taken in their order, do not leave the signer removed. This orders
 *    honest operators; a thief can backdate a list.
 * 8. The member has caught up with the stored lists, or the list was signed and sent after the member's start.
 *    Otherwise a list that arrives first could bring back a removed key. Its date alone is the signer's word.
 *
 * Of the lists that pass, it takes the newest, and then looks again. So a new member skips the keys of the past.
 *
 * 9. The member then trusts exactly the keys on the list, unless the list has conditions for it and it meets none
 *    of them. In that case it gains no key, and only loses those that are not on the list.
 * 10. If it has taken or skipped the removal of a stolen key, it deletes the lists of the signers that it no longer
 *    trusts and that this removal leaves out. A member that was down could not tell them from an operator's.
 * 11. Such a removal is stored beyond the limits of the map, if rule 10 then frees at least its size.
 * @module
 */
import { SIGNED_CLOCK_TOLERANCE_MS } from "../../base/limits.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { type AllowedSigner, digestKeys, hasKey } from "./allowed_signers.ts";
import {
  type GainCondition,
  type KeyList,
  LISTED_KEYS_MAX,
  type StoredKeyList,
} from "./key_list.ts";
import type { TrustingMembers } from "./key_survey.ts";

/** Maximum conditions that a list takes over from earlier lists. Without them, a member may gain too few keys. */
const CARRIED_MAX = 32;

/** The position of a list in the order of all lists. The id decides between equal times. */
export type ListPosition = Pick<StoredKeyList, "atMs" | "id">;

/** What a member knows when it judges lists. */
export interface ListReader {
  readonly member: TargetedMember;
  /** The id of its cluster. */
  readonly cluster: string;
  /** Its trusted keys; undefined if it requires no signatures. */
  readonly keys: readonly Uint8Array[] | undefined;
  /** The last list that it has taken. */
  readonly taken: ListPosition | undefined;
  /** Its present Unix time. */
  readonly wallMs: number;
  /** Whether a list passes rule 8. */
  readonly isCurrent: (list: ListPosition) => boolean;
}

/** Why a member cannot take a list that is meant for it. */
export type ListObstacle = "other_cluster" | "future" | "untrusted_signer";

/** The list that a member takes next. `verified` are results of `verifyKeyList`. */
export function chooseList(
  verified: readonly StoredKeyList[],
  reader: ListReader,
): StoredKeyList | undefined {
  return listStanding(verified, reader).findLast((list) => reader.isCurrent(list));
}

/** Rules 1 to 7, the oldest list first. */
function listStanding(verified: readonly StoredKeyList[], reader: ListReader): StoredKeyList[] {
  const valid = listPending(verified, reader).filter((each) => !findObstacle(each, reader));
  // Rule 7: a list that is overruled removes nobody.
  const removed = new Set<string>();
  return valid.filter((list) => {
    if (removed.has(list.signedBy.toHex())) return false;
    for (const { publicKey } of list.signers) removed.delete(publicKey.toHex());
    for (const key of list.removed) removed.add(key.toHex());
    return true;
  });
}

/** Rules 1 to 3: the lists that are meant for a member, the oldest first. */
export function listPending(
  lists: readonly StoredKeyList[],
  { member, keys, taken }: ListReader,
): StoredKeyList[] {
  if (keys === undefined) return [];
  return lists
    .filter((each) => taken === undefined || compareLists(each, taken) > 0)
    .filter(({ target }) => matchesTarget(target, member))
    .sort(compareLists);
}

/** Rules 4 to 6. */
export function findObstacle(
  list: KeyList,
  { cluster, keys = [], wallMs }: Pick<ListReader, "cluster" | "keys" | "wallMs">,
): ListObstacle | undefined {
  if (list.cluster !== cluster) return "other_cluster";
  if (isFromFuture(list, wallMs)) return "future";
  return hasKey(keys, list.signedBy) ? undefined : "untrusted_signer";
}

/** Rule 9: the keys that a member trusts after it has taken a list. */
export function applyList(
  { signers, conditions }: KeyList,
  { member, keys: present = [], taken }: Pick<ListReader, "member" | "keys" | "taken">,
): AllowedSigner[] {
  const own = conditions.filter(({ members }) => members.includes(member.name));
  const mayGain = own.length === 0 ||
    own.some(({ keys, atMs }) => atMs > (taken?.atMs ?? 0) && hasAll(present, keys));
  return signers.filter(({ publicKey }) => mayGain || hasKey(present, publicKey));
}

/** Rule 10: the lists that a member deletes when it takes `chosen`. `reader` has its state before that. */
export function listVoided(
  chosen: StoredKeyList,
  lists: readonly StoredKeyList[],
  reader: ListReader,
): StoredKeyList[] {
  const removal = listStanding(lists, reader)
    .findLast((each) => each.isStolen && compareLists(each, chosen) <= 0);
  if (removal === undefined) return [];
  const kept = [...removal.signers, ...chosen.signers].map(({ publicKey }) => publicKey);
  return lists.filter(({ signedBy }) => !hasKey(kept, signedBy));
}

/** Rule 10 again, while the removal is the member's last list: a full disk may have lost the deletion. */
export function listLeftovers(
  lists: readonly StoredKeyList[],
  { keys, taken }: ListReader,
): StoredKeyList[] {
  const last = lists.find(({ id }) => id === taken?.id);
  if (!last?.isStolen || keys === undefined) return [];
  const kept = [...keys, ...last.signers.map(({ publicKey }) => publicKey)];
  return lists.filter(({ signedBy }) => !hasKey(kept, signedBy));
}

/** What the client knows when it makes a list. All of it except `wallMs` is the unsigned word of a daemon. */
export interface ClusterKeys {
  /** The keys of the members that have answered. */
  readonly groups: readonly TrustingMembers[];
  /** The members that are down, or have not answered. */
  readonly absent: readonly TargetedMember[];
  /** The names of forgotten members, which may return. */
  readonly forgotten: readonly string[];
  /** The stored lists of this cluster, verified. */
  readonly lists: readonly StoredKeyList[];
  /** The client's present Unix time. */
  readonly wallMs: number;
}

/**
 * Completes the list that an operator asks for.
 *
 * A member that has fewer keys than the others gets a condition that it does not meet, unless the target has its
 * exact name. An absent or forgotten member gets the same condition, and tests it itself. A member that joins
 * later has none.
 */
export function draftList(
  wanted: Pick<KeyList, "cluster" | "signedBy" | "signers" | "target" | "isStolen">,
  { groups, absent, forgotten, lists, wallMs }: ClusterKeys,
): KeyList {
  const listed = wanted.signers.map(({ publicKey }) => publicKey);
  // A member may claim any number of keys. Its claim comes last, and is cut, so that the list fits in an entry.
  const trusted = groups.toSorted((a, b) => a.keys.length - b.keys.length).flatMap((it) => it.keys);
  const commonest = findCommonest(groups);
  const earlier = lists.filter((each) => !isFromFuture(each, wallMs)).sort(compareLists);
  const honest = wanted.isStolen ? listed : [...commonest, ...listed];
  const credible = earlier.filter(({ signedBy }) => hasKey(honest, signedBy));
  // An absent member presumably has the keys of its last list.
  const presumed = [...groupByLastList(credible, absent).keys()]
    .flatMap((last) => last?.signers ?? []).map(({ publicKey }) => publicKey);
  // A key that only a few members have counts if it stays. Otherwise a member that has missed a removal would
  // make all others look restricted.
  const usual = distinctKeys([
    ...[...trusted, ...presumed].filter((key) => hasKey(listed, key)),
    ...commonest,
  ]).slice(0, LISTED_KEYS_MAX);
  const isNamed = (name: string) => wanted.target.nodes?.includes(name) ?? false;
  const fewer = groups.flatMap(({ members, keys }) => hasAll(keys, usual) ? [] : members);
  const unknown = absent.filter(({ name }) => !isNamed(name));
  const members = [...fewer, ...absent.map(({ name }) => name), ...forgotten]
    .filter((name) => !isNamed(name));
  // A member that is down may still trust a signer whom all others have dropped.
  const signing = lists.toSorted((a, b) => compareLists(b, a)).map(({ signedBy }) => signedBy);
  const removed = [trusted, signing].flatMap((keys) =>
    distinctKeys(keys).filter((key) => !hasKey(listed, key)).slice(0, LISTED_KEYS_MAX)
  );
  // The clock of the last signer may be ahead of this one.
  const atMs = Math.max(Math.floor(wallMs), (earlier.at(-1)?.atMs ?? 0) + 1);
  return {
    ...wanted,
    atMs,
    removed: distinctKeys(removed),
    conditions: [
      ...members.length > 0 ? [{ members, keys: usual, atMs }] : [],
      ...carryConditions(credible, unknown, usual).slice(0, CARRIED_MAX),
    ],
  };
}

/** Orders lists, the oldest first. */
export function compareLists(a: ListPosition, b: ListPosition): number {
  return a.atMs - b.atMs || Number(a.id > b.id) - Number(a.id < b.id);
}

/**
 * The conditions of the absent members in the last list that was meant for each. A member that has missed that
 * list too lacks the keys that it added, and must not count as restricted for that reason. A list that has
 * named a member gives it keys without a condition; that counts if those were all the `usual` ones.
 */
function carryConditions(
  earlier: readonly StoredKeyList[],
  absent: readonly TargetedMember[],
  usual: readonly Uint8Array[],
): GainCondition[] {
  return [...groupByLastList(earlier, absent)].flatMap(([last, some]) => {
    if (last === undefined) return [];
    const { signers, target: { nodes = [] }, conditions, atMs } = last;
    const names = new Set(some.map(({ name }) => name));
    const isWhole = hasAll(signers.map(({ publicKey }) => publicKey), usual);
    return [...conditions, { members: isWhole ? nodes : [], keys: [], atMs }]
      .map((each) => ({ ...each, members: each.members.filter((name) => names.has(name)) }))
      .filter(({ members }) => members.length > 0);
  });
}

/** Groups members by the last of some sorted lists that selects them. */
function groupByLastList(
  lists: readonly StoredKeyList[],
  members: readonly TargetedMember[],
): Map<StoredKeyList | undefined, TargetedMember[]> {
  return Map.groupBy(members, (it) => lists.findLast(({ target }) => matchesTarget(target, it)));
}

/** The keys of the largest group. Of equally large groups, those of the one with the most keys. */
function findCommonest(groups: readonly TrustingMembers[]): readonly Uint8Array[] {
  return groups.toSorted((a, b) =>
    b.members.length - a.members.length || b.keys.length - a.keys.length ||
    digestKeys(a.keys).localeCompare(digestKeys(b.keys))
  )[0]?.keys ?? [];
}

function isFromFuture({ atMs }: KeyList, wallMs: number): boolean {
  return atMs > wallMs + SIGNED_CLOCK_TOLERANCE_MS;
}

function hasAll(keys: readonly Uint8Array[], wanted: readonly Uint8Array[]): boolean {
  return wanted.every((key) => hasKey(keys, key));
}

function distinctKeys(keys: readonly Uint8Array[]): Uint8Array[] {
  return [...new Map(keys.map((key) => [key.toHex(), key])).values()];
}
