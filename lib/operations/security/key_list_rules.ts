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
 * 7. No older list that passes rules 1 to 6 has removed the signer. That removal comes first.
 * 8. The member has caught up with the stored lists, or the list was signed after the member's start. Otherwise an
 *    old list that arrives first could bring back a removed key.
 *
 * Of the lists that pass, it takes the newest, and then looks again. So a new member skips the keys of the past.
 *
 * 9. The member then trusts exactly the keys on the list, unless the list has conditions for it and it meets none
 *    of them. In that case it gains no key, and only loses those that are not on the list.
 * @module
 */
import { SIGNED_CLOCK_TOLERANCE_MS } from "../../base/limits.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { type AllowedSigner, digestKeys, hasKey } from "./allowed_signers.ts";
import type { GainCondition, KeyList, StoredKeyList } from "./key_list.ts";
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
  /** The Unix time of its start, as long as it has not caught up. */
  readonly catchesUpSinceMs: number | undefined;
}

/** Why a member cannot take a list that is meant for it. */
export type ListObstacle = "other_cluster" | "future" | "untrusted_signer";

/** The list that a member takes next. `verified` are results of `verifyKeyList`. */
export function chooseList(
  verified: readonly StoredKeyList[],
  reader: ListReader,
): StoredKeyList | undefined {
  const valid = listPending(verified, reader).filter((each) => !findObstacle(each, reader));
  // Rules 7 and 8.
  return valid.findLast(({ signedBy, atMs }, index) =>
    !valid.slice(0, index).some(({ removed }) => hasKey(removed, signedBy)) &&
    atMs >= (reader.catchesUpSinceMs ?? 0)
  );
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

/** What the client knows when it makes a list. All of it except `wallMs` is the unsigned word of a daemon. */
export interface ClusterKeys {
  /** The keys of the members that have answered. */
  readonly groups: readonly TrustingMembers[];
  /** The members that are down, or have not answered. */
  readonly absent: readonly TargetedMember[];
  /** The stored lists, verified. */
  readonly lists: readonly StoredKeyList[];
  /** The client's present Unix time. */
  readonly wallMs: number;
}

/**
 * Completes the list that an operator asks for.
 *
 * A member that has fewer keys than the others gets a condition that it does not meet, unless the target has its
 * exact name. An absent member gets the same condition, and tests it itself. A member that joins later has none.
 */
export function draftList(
  wanted: Pick<KeyList, "cluster" | "signedBy" | "signers" | "target">,
  { groups, absent, lists, wallMs }: ClusterKeys,
): KeyList {
  const listed = wanted.signers.map(({ publicKey }) => publicKey);
  const trusted = distinctKeys(groups.flatMap(({ keys }) => keys));
  // A key that only a few members have counts if it stays. Otherwise a member that has missed a removal would
  // make all others look restricted.
  const usual = distinctKeys([
    ...findCommonest(groups),
    ...trusted.filter((key) => hasKey(listed, key)),
  ]);
  const isNamed = (name: string) => wanted.target.nodes?.includes(name) ?? false;
  const fewer = groups.flatMap(({ members, keys }) => hasAll(keys, usual) ? [] : members);
  const unknown = absent.filter(({ name }) => !isNamed(name));
  const members = [...fewer.filter((name) => !isNamed(name)), ...unknown.map(({ name }) => name)];
  const earlier = lists.filter((each) => !isFromFuture(each, wallMs)).sort(compareLists);
  const credible = earlier.filter(({ signedBy }) => hasKey([...usual, ...listed], signedBy));
  // The clock of the last signer may be ahead of this one.
  const atMs = Math.max(Math.floor(wallMs), (earlier.at(-1)?.atMs ?? 0) + 1);
  return {
    ...wanted,
    atMs,
    removed: trusted.filter((key) => !hasKey(listed, key)),
    conditions: [
      ...members.length > 0 ? [{ members, keys: usual, atMs }] : [],
      ...carryConditions(credible, unknown).slice(0, CARRIED_MAX),
    ],
  };
}

/** Orders lists, the oldest first. */
export function compareLists(a: ListPosition, b: ListPosition): number {
  return a.atMs - b.atMs || Number(a.id > b.id) - Number(a.id < b.id);
}

/**
 * The conditions of the absent members in the last list that was meant for each. A member that has missed that
 * list too lacks the keys that it added, and must not count as restricted for that reason.
 */
function carryConditions(
  earlier: readonly StoredKeyList[],
  absent: readonly TargetedMember[],
): GainCondition[] {
  const byList = Map.groupBy(
    absent,
    (member) => earlier.findLast(({ target }) => matchesTarget(target, member)),
  );
  return [...byList].flatMap(([last, some]) => {
    const names = new Set(some.map(({ name }) => name));
    return (last?.conditions ?? [])
      .map((each) => ({ ...each, members: each.members.filter((name) => names.has(name)) }))
      .filter(({ members }) => members.length > 0);
  });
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
