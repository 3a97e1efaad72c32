/**
 * Asks the members which keys they trust, so that `gcheck` knows beforehand what they will refuse.
 * @module
 */
import { NAME_MAX_BYTES, TARGET_MAX_BYTES } from "../../base/limits.ts";
import { bytes, list, optional, record, text } from "../../base/msgpack_codec.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { isUp } from "../../model/views/read_model.ts";
import { type AllowedSigner, digestSigners, findSigner, fingerprint } from "./allowed_signers.ts";
import { PUBLIC_KEY_BYTES } from "./signing.ts";

/** Members that trust the same keys. */
export interface TrustingMembers {
  readonly members: readonly string[];
  readonly keys: readonly Uint8Array[];
  /** The names that one of the members gives the keys, in the same order. */
  readonly names?: readonly string[] | undefined;
  /** Their limits, in the same order. Absent if there is none. */
  readonly limits?: readonly (string | undefined)[] | undefined;
}

/** What the members say about their trusted keys. Members that need no signature are left out. */
export interface KeySurvey {
  readonly groups: readonly TrustingMembers[];
  /** The members that are up, but have not answered. */
  readonly unanswered: readonly string[];
  /** The id of the cluster. Absent if the daemon's release has no lists of keys. */
  readonly cluster?: string;
}

/** The encoding of public keys. */
export const PUBLIC_KEYS = list(bytes({ min: PUBLIC_KEY_BYTES, max: PUBLIC_KEY_BYTES }));

/** The encoding of the names of keys. */
export const KEY_NAMES = optional(list(text({ max: NAME_MAX_BYTES })));

/** The encoding of the limits of keys. */
export const KEY_LIMITS = optional(list(optional(text({ min: 1, max: TARGET_MAX_BYTES }))));

/** Reads the trusted keys of a member; absent if it needs no signature. */
export const TRUSTED_KEYS: Method<Record<never, never>, Partial<Omit<TrustingMembers, "members">>> =
  {
    name: "trust.keys",
    request: record({}),
    response: record({ keys: optional(PUBLIC_KEYS), names: KEY_NAMES, limits: KEY_LIMITS }),
  };

/** Hexadecimal digits of `abbreviateKeys`. */
const PUBLISHED_DIGITS = 8;
/** Shorter than the default `-timeout` of a client. */
const ANSWER_MS = 2_000;

/** Answers other members, and returns the function that asks all members that are up. */
export function serveKeySurvey(
  { calls, peers, listOwn, cluster }: {
    readonly calls: PeerCalls;
    readonly peers: PeerView;
    readonly listOwn: () => readonly AllowedSigner[] | undefined;
    readonly cluster: () => string;
  },
): () => Promise<KeySurvey> {
  calls.serve(TRUSTED_KEYS, () => ({
    keys: listOwn()?.map(({ publicKey }) => publicKey),
    names: listOwn()?.map(({ name }) => truncateUtf8(name, NAME_MAX_BYTES).text),
    limits: listOwn()?.some(({ limit }) => limit)
      ? listOwn()!.map(({ limit }) => limit)
      : undefined,
  }));
  return async () => {
    const asked = [peers.self, ...[...peers.peers()].filter(isUp)]
      .filter((peer) => peer.runsGossipcheck && peer.requiresSignatures !== false);
    const groups = new Map<string, TrustingMembers & { members: string[] }>();
    const unanswered: string[] = [];
    await askEach(asked, async ({ name }) => {
      const answer = await calls.call(name, TRUSTED_KEYS, {}, ANSWER_MS);
      if (!answer.ok) return void unanswered.push(name);
      const { keys, names, limits } = answer.response;
      if (keys === undefined) return;
      const id = digestSigners(listSigners(answer.response));
      if (!groups.has(id)) groups.set(id, { members: [], keys, names, limits });
      groups.get(id)!.members.push(name);
    });
    return { groups: [...groups.values()], unanswered, cluster: cluster() };
  };
}

/** The keys that a member has named. */
export function listSigners(
  { keys = [], names, limits }: Partial<TrustingMembers>,
): AllowedSigner[] {
  return keys.map((publicKey, at) => (
    { name: names?.[at] || fingerprint(publicKey), publicKey, limit: limits?.[at] }
  ));
}

/** The members that refuse what only these keys have signed. */
export function findRefusing({ groups }: KeySurvey, signers: readonly Uint8Array[]): string[] {
  const signing = new Set(signers.map((key) => key.toHex()));
  return groups.filter(({ keys }) => !keys.some((key) => signing.has(key.toHex())))
    .flatMap(({ members }) => members).sort();
}

/** The digest of trusted keys that a member publishes in its metadata. It finds a mistake, and not a liar. */
export function abbreviateKeys(signers: readonly AllowedSigner[] | undefined): string | undefined {
  return signers && digestSigners(signers).slice(0, PUBLISHED_DIGITS);
}

/** The limits that the members have for a key. */
export function listLimits({ groups }: KeySurvey, key: Uint8Array): string[] {
  return groups.flatMap((group) => findSigner(listSigners(group), key)?.limit ?? []);
}
