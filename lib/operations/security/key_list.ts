/**
 * The signed lists of operators' keys that `gcheck keys trust` writes: their content, their encoding and their
 * replicated map. `key_list_rules.ts` decides what a member does with them.
 *
 * Each list is an entry of its own, under the hash of its content. So no entry overwrites a list, and a
 * member that was down can follow a chain of lists in which each one adds the signer of the next. Only
 * the removal of a stolen key deletes lists.
 * @module
 */
import { createHash } from "node:crypto";
import { equals } from "@std/bytes";
import { NAME_MAX_BYTES, TARGET_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  bytes,
  type Codec,
  count,
  type Decoded,
  encodeMessage,
  list,
  mapped,
  optional,
  row,
  text,
  trailing,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { KEYS_MAX, type MapRules } from "../../gossip/replication/replicated_map.ts";
import { TARGET, type Target } from "../../model/target.ts";
import { isLimit } from "../../model/target_limit.ts";
import { type AllowedSigner, hasKey, isSignerName, listUnlimited } from "./allowed_signers.ts";
import { verifySigner } from "./countersignatures.ts";
import { PUBLIC_KEYS } from "./key_survey.ts";
import { PUBLIC_KEY_BYTES } from "./signing.ts";

/** The collection of the lists. */
export const KEY_LISTS = "key_lists";
/** Maximum keys of a list. */
export const LISTED_KEYS_MAX = 200;

/** What an operator signs. */
export interface KeyList {
  /** The id of the cluster that it is for. */
  readonly cluster: string;
  /** When it was signed, in Unix milliseconds. It orders the lists. */
  readonly atMs: number;
  /** The public key that signs it. It is one of `signers`. */
  readonly signedBy: Uint8Array;
  /** The keys to trust. */
  readonly signers: readonly AllowedSigner[];
  /** The keys that it takes away, and those that the lists before it have taken away. */
  readonly removed: readonly Uint8Array[];
  /** The members that take it. Only a list without a `chain` selects some. */
  readonly target: Target;
  /** For the members that may lack keys on purpose. */
  readonly conditions: readonly GainCondition[];
  /** Whether the keys that it leaves out may be in a thief's hands. */
  readonly isStolen?: boolean | undefined;
  /** Absent in an old stored list. */
  readonly chain?: ListChain | undefined;
}

/** A list with the key of its entry. */
export interface StoredKeyList extends KeyList {
  readonly id: string;
}

const PUBLIC_KEY = bytes({ min: PUBLIC_KEY_BYTES, max: PUBLIC_KEY_BYTES });
const NAME = text({ min: 1, max: NAME_MAX_BYTES });

/** The encoding of the id of a list. */
export const LIST_ID = text({ max: 64 });

/** Members that gain keys only if they already trust all of `keys`. */
export type GainCondition = Decoded<typeof GAIN_CONDITION>;
const GAIN_CONDITION = row({
  members: list(NAME),
  keys: PUBLIC_KEYS,
  /** The time of the list that first had it. It no longer counts on a member that has taken that list. */
  atMs: count(),
});

/** The place of a list among the others. */
export type ListChain = Decoded<typeof LIST_CHAIN>;
const LIST_CHAIN = row({
  /** The ids of the lists that its signer has seen. */
  replaces: list(LIST_ID),
  /** The removed keys that never come back. */
  stolen: PUBLIC_KEYS,
});

/** The limited keys come last, where a release without limits does not read them, and so does not trust them. */
const STORED = row<KeyList & { readonly limited?: readonly AllowedSigner[] | undefined }>({
  cluster: NAME,
  atMs: count(),
  signedBy: PUBLIC_KEY,
  signers: list(
    row<Omit<AllowedSigner, "limit">>({ name: NAME, publicKey: PUBLIC_KEY }),
    LISTED_KEYS_MAX,
  ),
  removed: PUBLIC_KEYS,
  target: TARGET,
  conditions: list(GAIN_CONDITION),
  isStolen: optional(boolean),
  chain: trailing(LIST_CHAIN),
  limited: trailing(list(
    row<AllowedSigner>({
      name: NAME,
      publicKey: PUBLIC_KEY,
      limit: optional(text({ max: TARGET_MAX_BYTES })),
    }),
    LISTED_KEYS_MAX,
  )),
});

/** The encoding of a list. */
export const KEY_LIST: Codec<KeyList> = mapped(STORED, {
  write: (list: KeyList) => {
    const { full = [], limited } = Object.groupBy(
      list.signers,
      (it) => it.limit ? "limited" : "full",
    );
    return { ...list, signers: full, limited };
  },
  read: ({ limited = [], ...list }): KeyList => ({
    ...list,
    signers: [...list.signers, ...limited],
  }),
});

/** The rules of the map. A member with trusted keys also stores only the lists of signers that it trusts. */
export const KEY_LIST_RULES: MapRules = {
  name: KEY_LISTS,
  maxKeys: KEYS_MAX,
  byOperators: true,
  refusal: (entry) =>
    verifyKeyList(entry) ? undefined : "it is not a list of keys that one of them has signed",
};

/** The key and the value of a list's entry. */
export function encodeKeyList(content: KeyList): { key: string; value: Uint8Array } {
  const value = encodeMessage(KEY_LIST, content);
  return { key: hashValue(value), value };
}

/** The list that an entry claims to be. Verifies no signature. */
export function decodeKeyList(
  { key: id, value }: Pick<Entry, "key" | "value">,
): StoredKeyList | undefined {
  const content = value && hashValue(value) === id ? tryDecode(KEY_LIST, value) : undefined;
  return content && { ...content, id };
}

/**
 * The list in an entry, if the entry has a valid signature of `signedBy`, and that key is on the list
 * without a limit. A countersignature does not count.
 */
export function verifyKeyList(entry: Entry): StoredKeyList | undefined {
  const stored = entry.collection === KEY_LISTS ? decodeKeyList(entry) : undefined;
  if (stored === undefined) return undefined;
  const { signedBy, signers } = stored;
  const signer = verifySigner(entry);
  const isValid = signer !== undefined && equals(signer, signedBy) &&
    hasKey(listUnlimited(signers), signedBy) &&
    signers.every(({ name, limit }) =>
      isSignerName(name) && (limit === undefined || isLimit(limit))
    );
  return isValid ? stored : undefined;
}

function hashValue(value: Uint8Array): string {
  return createHash("sha256").update(value).digest("hex");
}
