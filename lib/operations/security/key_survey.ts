/**
 * Asks the members which keys they trust, so that `gcheck` knows beforehand what they will refuse.
 * @module
 */
import { bytes, list, optional, record } from "../../base/msgpack_codec.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { isUp } from "../../model/views/read_model.ts";
import { PUBLIC_KEY_BYTES } from "./signing.ts";

/** Members that trust the same keys. */
export interface TrustingMembers {
  readonly members: readonly string[];
  readonly keys: readonly Uint8Array[];
}

/** What the members say about their trusted keys. Members that need no signature are left out. */
export interface KeySurvey {
  readonly groups: readonly TrustingMembers[];
  /** The members that are up, but have not answered. */
  readonly unanswered: readonly string[];
  /** The members whose release knows neither this question nor countersignatures. */
  readonly tooOld: readonly string[];
}

/** The encoding of public keys. */
export const PUBLIC_KEYS = list(bytes({ min: PUBLIC_KEY_BYTES, max: PUBLIC_KEY_BYTES }));

/** Reads the trusted keys of a member; absent if it needs no signature. */
export const TRUSTED_KEYS: Method<Record<never, never>, Partial<Pick<TrustingMembers, "keys">>> = {
  name: "trust.keys",
  request: record({}),
  response: record({ keys: optional(PUBLIC_KEYS) }),
};

/** Shorter than the default `-timeout` of a client. */
const ANSWER_MS = 2_000;

/** Answers other members, and returns the function that asks all members that are up. */
export function serveKeySurvey(
  { calls, peers, listOwn }: {
    readonly calls: PeerCalls;
    readonly peers: PeerView;
    readonly listOwn: () => readonly Uint8Array[] | undefined;
  },
): () => Promise<KeySurvey> {
  calls.serve(TRUSTED_KEYS, () => ({ keys: listOwn() }));
  return async () => {
    const asked = [peers.self, ...[...peers.peers()].filter(isUp)]
      .filter((peer) => peer.runsGossipcheck && peer.requiresSignatures !== false);
    const groups = new Map<string, { members: string[]; keys: readonly Uint8Array[] }>();
    const failed = { unanswered: [] as string[], unsupported: [] as string[] };
    await askEach(asked, async ({ name }) => {
      const answer = await calls.call(name, TRUSTED_KEYS, {}, ANSWER_MS);
      if (!answer.ok) return void failed[answer.failure].push(name);
      const { keys } = answer.response;
      if (keys === undefined) return;
      const id = keys.map((key) => key.toHex()).sort().join();
      if (!groups.has(id)) groups.set(id, { members: [], keys });
      groups.get(id)!.members.push(name);
    });
    const { unanswered, unsupported: tooOld } = failed;
    return { groups: [...groups.values()], unanswered, tooOld };
  };
}

/** The members that refuse what only these keys have signed. */
export function findRefusing({ groups }: KeySurvey, signers: readonly Uint8Array[]): string[] {
  const signing = new Set(signers.map((key) => key.toHex()));
  return groups.filter(({ keys }) => !keys.some((key) => signing.has(key.toHex())))
    .flatMap(({ members }) => members).sort();
}
