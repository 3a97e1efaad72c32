/**
 * Countersignatures, which `gcheck keys sign` writes. Each signing key has one replicated entry that lists the
 * digests of stored entries. A member accepts a listed entry as if that key had signed it.
 *
 * The listed entries stay as they are, byte for byte. A signed copy would be a new version: it would start runs,
 * end the sessions of tokens, and break the version numbers that deployments and schedules refer to.
 * @module
 */
import { createHash } from "node:crypto";
import { bytes, encodeMessage, list, row, tryDecode } from "../../base/msgpack_codec.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { MapRules } from "../../gossip/replication/replicated_map.ts";
import { fingerprint } from "./allowed_signers.ts";
import { readBatchSignature } from "./batch_signature.ts";
import type { Signed } from "./gate.ts";
import { verifySignature } from "./signing.ts";

/** The collection of the lists, by the fingerprint of their key. */
export const COUNTERSIGNATURES = "countersignatures";
/** Maximum digests of a list, so that it fits in one entry. */
export const COUNTERSIGNED_MAX = 15_000;

const DIGEST_BYTES = 32;
const LIST = row<{ readonly digests: readonly Uint8Array[] }>({
  digests: list(bytes({ min: DIGEST_BYTES, max: DIGEST_BYTES }), COUNTERSIGNED_MAX),
});

/** The rules of the map. Also a member without trusted keys lets only a key itself replace its list. */
export const COUNTERSIGNATURE_RULES: MapRules = {
  name: COUNTERSIGNATURES,
  maxKeys: 1_000,
  byOperators: true,
  refusal: (entry) => readList(entry) ? undefined : "it is not a list that its key has signed",
};

/**
 * The digest of an entry, in hexadecimal. It covers the old signature too, because the same content with
 * another signature is another version.
 */
export function digestEntry({ content, signature }: Signed): string {
  const ofContent = createHash("sha256").update(content).digest();
  return createHash("sha256").update(ofContent).update(signature).digest("hex");
}

/** The value of a list with these results of `digestEntry`. */
export function encodeCountersigned(digests: readonly string[]): Uint8Array {
  return encodeMessage(LIST, { digests: digests.map((digest) => Uint8Array.fromHex(digest)) });
}

/** The public key that has signed an entry itself; undefined if there is no valid signature. */
export function verifySigner({ content, signature }: Signed): Uint8Array | undefined {
  const read = readBatchSignature(signature);
  return read && verifySignature(content, read) ? read.publicKey : undefined;
}

/** The verified lists of a cluster. */
export class Countersignatures {
  /** By the fingerprint of the key. */
  readonly #lists = new Map<string, VerifiedList>();

  /** Ignores the entries that are not valid lists. */
  constructor(entries: readonly Entry[]) {
    for (const entry of entries) this.add(entry);
  }

  /** Replaces the list of a key, if the entry is a valid list. */
  add(entry: Entry): void {
    const verified = readList(entry);
    if (verified !== undefined) this.#lists.set(entry.key, verified);
  }

  /** The public keys that have countersigned an entry. */
  findKeys(entry: Signed): Uint8Array[] {
    if (this.#lists.size === 0) return [];
    const digest = digestEntry(entry);
    return [...this.#lists.values()].flatMap(({ publicKey, digests }) =>
      digests.has(digest) ? [publicKey] : []
    );
  }

  /** The digests that a key has listed. */
  listDigests(publicKey: Uint8Array): string[] {
    return [...this.#lists.get(fingerprint(publicKey))?.digests ?? []];
  }
}

interface VerifiedList {
  readonly publicKey: Uint8Array;
  readonly digests: ReadonlySet<string>;
}

function readList(entry: Entry): VerifiedList | undefined {
  if (entry.collection !== COUNTERSIGNATURES || entry.value === undefined) return undefined;
  const publicKey = verifySigner(entry);
  if (publicKey === undefined || fingerprint(publicKey) !== entry.key) return undefined;
  const listed = tryDecode(LIST, entry.value);
  return listed && { publicKey, digests: new Set(listed.digests.map((digest) => digest.toHex())) };
}
