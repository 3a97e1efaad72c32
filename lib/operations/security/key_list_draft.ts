/**
 * What `gcheck keys trust` writes into a list, as a pure function. `key_list_rules.ts` has the terms, and the
 * rules of the members.
 *
 * A. The list replaces all stored lists, and is dated after those that are not from the future.
 * B. It removes each key that it leaves out and that a member trusts, a head has, or has signed a list. It repeats
 *    the removals of the heads. With `-stolen`, its own removals are final.
 * C. It leaves out a key that a head removes, unless `-grant` names it, and a stolen key in any case. That mark
 *    counts as a plain removal if it may be a thief's. The key that signs is never left out.
 * D. Until the heads are all of the chain, members may have different keys on purpose. One that lacks a key in use
 *    then gains none, unless `-grant` names that key, or all that it would gain. A member that is down tests this
 *    itself. The next list repeats the condition for the members that are not known to meet it.
 * E. A key keeps its limit, unless the file has a narrower one or `-grant` names the key. A new limit needs all
 *    members to enforce it. Until then, the key stays as it is.
 * @module
 */
import { isWithinLimit } from "../../model/target_limit.ts";
import { type AllowedSigner, findSigner, hasKey, listKeys } from "./allowed_signers.ts";
import {
  type GainCondition,
  type KeyList,
  LISTED_KEYS_MAX,
  type StoredKeyList,
} from "./key_list.ts";
import { compareLists, findLimit, isFromFuture, listHeads } from "./key_list_rules.ts";
import { listSigners, type TrustingMembers } from "./key_survey.ts";

/** Maximum removals that a list repeats. */
const REMOVALS_MAX = 2_000;
/** How many lists it names besides the heads, for a member that lacks the lists in between. */
const ANCESTORS_MAX = 200;
/** Maximum conditions of a list. Without the oldest, a member may gain too few keys. */
const CONDITIONS_MAX = 32;

/** What the operator asks for. */
export interface WantedList extends Pick<KeyList, "cluster" | "signedBy" | "signers" | "isStolen"> {
  /** The keys that `-grant` names. */
  readonly granted: readonly Uint8Array[];
  /** The conditions of `-target`. They limit the keys that the list adds. */
  readonly limit: string | undefined;
}

/** What the client knows. Except for the lists and the time, it is the unsigned word of a daemon. */
export interface ClusterKeys {
  /** The keys of the members that have answered. */
  readonly groups: readonly TrustingMembers[];
  /** The names of the members that may require signatures, also of those that are down. */
  readonly members: readonly string[];
  /** The stored lists of this cluster, verified. */
  readonly lists: readonly StoredKeyList[];
  /** The client's present Unix time. */
  readonly wallMs: number;
}

/** A line of the operator's file that a list does not put in force. */
export interface WithheldKey {
  readonly signer: AllowedSigner;
  /** `lacking`: some members do not gain it. `limited`: it keeps its limit. */
  readonly cause: "stolen" | "removed" | "lacking" | "limited";
}

/** A list, and how it differs from the operator's file. */
export interface ListDraft {
  readonly list: KeyList;
  readonly withheld: readonly WithheldKey[];
  /** The lines of the file with the limit of `-target` added. */
  readonly file: readonly AllowedSigner[];
  /** Whether the file takes a key away. Nothing that is withheld may then stop the list. */
  readonly isRemoval: boolean;
}

/** Rules A to E. */
export function draftList(
  { granted, limit, ...wanted }: WantedList,
  cluster: ClusterKeys,
): ListDraft {
  const { groups, wallMs } = cluster;
  const lists = cluster.lists.toSorted((a, b) => compareLists(b, a));
  const heads = listHeads(lists);
  const dated = lists.filter((each) => !isFromFuture(each, wallMs));
  const atMs = Math.max(Math.floor(wallMs), (dated[0]?.atMs ?? 0) + 1);
  // A member may claim any number of keys. Its claim comes last, and is cut, so that the list fits in an entry.
  const trusted = groups.toSorted((a, b) => a.keys.length - b.keys.length).flatMap((it) => it.keys);
  const inFile = listKeys(wanted.signers);

  const past = readRemovals(heads, groups, wanted.isStolen ? inFile : [...trusted, ...inFile]);
  const onHeads = heads.flatMap((head) => listKeys(head.signers));
  const isKnown = (key: Uint8Array) =>
    hasKey([...trusted, ...onHeads], key) && !hasKey(past.removed, key);
  const limiting = [...heads, ...groups.map((group) => ({ signers: listSigners(group) }))];
  const chained = heads.filter(({ chain }) => chain);
  const findPresent = (key: Uint8Array) =>
    findLimit(chained.some(({ signers }) => findSigner(signers, key)) ? heads : limiting, key);

  const file = wanted.signers.map((signer) => {
    const isMeant = !isKnown(signer.publicKey) || findPresent(signer.publicKey) === limit;
    return isMeant && limit ? { ...signer, limit: signer.limit ?? limit } : signer;
  });
  const barred: WithheldKey[] = [];
  const signers = file.flatMap((signer) => {
    const isIn = (keys: readonly Uint8Array[]) => hasKey(keys, signer.publicKey);
    const present = findPresent(signer.publicKey);
    const withhold = (cause: WithheldKey["cause"]) => {
      barred.push({ signer, cause });
      return isKnown(signer.publicKey) ? { ...signer, limit: present } : [];
    };
    if (isIn([wanted.signedBy])) return { ...signer, limit: undefined };
    if (isIn(past.surelyStolen)) return withhold("stolen");
    if (isIn(past.removed) && !isIn(granted)) return withhold("removed");
    if (signer.limit === present) return signer;
    const isWider = present !== undefined && !isWithinLimit({ where: signer.limit }, present);
    return isWider && !isIn(granted) ? withhold("limited") : signer;
  });
  const listed = listKeys(signers);

  const ending = [
    ...subtract(trusted, inFile, LISTED_KEYS_MAX),
    ...subtract(onHeads, [...inFile, ...past.removed], LISTED_KEYS_MAX),
  ];
  // A member that is down may still trust a signer whom all others have dropped.
  const signing = subtract(lists.map(({ signedBy }) => signedBy), listed, LISTED_KEYS_MAX);
  const stolen = subtract([...wanted.isStolen ? ending : [], ...past.stolen], listed);
  const ancestors = lists.flatMap(({ id, chain }) => [id, ...chain?.replaces ?? []]);
  const replaces = new Set([
    ...heads.map(({ id }) => id),
    ...[...new Set(ancestors)].slice(0, ANCESTORS_MAX),
  ]);

  // The members that are down may be the only ones with a key.
  const isAnyDown = groups.flatMap((it) => it.members).length < cluster.members.length;
  const presumed = isAnyDown ? subtract(onHeads, past.removed) : [];
  const inUse = subtract([...trusted, ...presumed], granted, LISTED_KEYS_MAX);
  const { conditions, lacking } = draftConditions(signers, {
    ...cluster,
    heads,
    inUse,
    granted,
    atMs,
  });
  return {
    list: {
      ...wanted,
      signers,
      atMs,
      removed: subtract([...ending, ...signing, ...stolen, ...past.removed], listed),
      conditions,
      target: {},
      chain: { replaces: [...replaces], stolen },
    },
    withheld: [...barred, ...lacking.map((signer) => ({ signer, cause: "lacking" as const }))],
    file,
    isRemoval: ending.length > 0 || !!wanted.isStolen,
  };
}

/** The keys that the heads remove. `honest` are the keys that no thief is known to have. */
function readRemovals(
  heads: readonly KeyList[],
  groups: readonly TrustingMembers[],
  honest: readonly Uint8Array[],
): Record<"removed" | "stolen" | "surelyStolen", Uint8Array[]> {
  const read = heads.map(({ chain, signedBy, target, isStolen, ...head }) => {
    // Without a chain, a later list could bring a key back, and a list with a target left it to other members.
    const isInUse = (key: Uint8Array) => {
      const count = groups.filter(({ keys }) => hasKey(keys, key)).length;
      return count >= (target.where ?? target.nodes?.length ? 1 : Math.max(1, groups.length));
    };
    const removed = chain ? head.removed : head.removed.filter((key) => !isInUse(key));
    const stolen = chain?.stolen ?? (isStolen ? removed : []);
    return { removed, stolen, isHonest: hasKey(honest, signedBy) };
  }).sort((a, b) => Number(b.isHonest) - Number(a.isHonest));
  return {
    removed: read.flatMap(({ removed }) => removed),
    stolen: read.flatMap(({ stolen }) => stolen),
    surelyStolen: read.flatMap(({ stolen, isHonest }) => isHonest ? stolen : []),
  };
}

/** Rule D. `lacking` are the keys that need `-grant` for a member that has answered. */
function draftConditions(
  signers: readonly AllowedSigner[],
  { groups, members, heads, inUse, granted, atMs }: ClusterKeys & {
    readonly heads: readonly KeyList[];
    readonly inUse: readonly Uint8Array[];
    readonly granted: readonly Uint8Array[];
    readonly atMs: number;
  },
): { conditions: GainCondition[]; lacking: AllowedSigner[] } {
  const isChain = heads.length > 0 && heads.every(({ chain }) => chain);
  const earlier = isChain ? heads.flatMap((it) => it.conditions) : [];
  const named = new Set(isChain ? earlier.flatMap((it) => it.members) : members);
  const open = named.intersection(new Set(members));
  const down = open.difference(new Set(groups.flatMap((it) => it.members)));
  const lacking = new Set<AllowedSigner>();
  for (
    const { members, keys } of groups.filter((it) => it.members.some((name) => open.has(name)))
  ) {
    const isRestricted = inUse.some((key) => !hasKey(keys, key));
    const gains = signers.filter((it) =>
      isRestricted && !hasKey([...keys, ...granted], it.publicKey)
    );
    for (const signer of gains) lacking.add(signer);
    if (gains.length === 0) { for (const name of members) open.delete(name); }
  }
  // A member that has missed the earlier lists too lacks their keys, and must not count as restricted for that.
  const carried = earlier.map((each) => ({
    ...each,
    members: each.members.filter((name) => down.has(name)),
    keys: subtract(each.keys, granted),
  }));
  const conditions = [{ members: [...open], keys: inUse, atMs }, ...carried]
    .filter((each) => each.members.length > 0).slice(0, CONDITIONS_MAX);
  return { conditions, lacking: [...lacking] };
}

/** The first `max` distinct keys that are not among `others`. */
function subtract(
  keys: readonly Uint8Array[],
  others: readonly Uint8Array[],
  max = REMOVALS_MAX,
): Uint8Array[] {
  const byHex = new Map(keys.map((key) => [key.toHex(), key]));
  for (const key of others) byHex.delete(key.toHex());
  return [...byHex.values()].slice(0, max);
}
