/**
 * The claim of this node: the id of the cluster that its state belongs to, stored with its label and
 * keys. The setting `cluster-id` gives the id. A node without that setting starts with a random one,
 * which `cluster_identity.ts` then compares with those of its peers.
 * @module
 */
import { createHash } from "node:crypto";
import { LABEL_MAX_BYTES, NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  decodeMessage,
  encodeMessage,
  list,
  oneOf,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Log, Random } from "../../base/platform/runtime.ts";
import {
  CLAIM_STATES,
  type ClusterClaim,
  fixedClaim,
  formatClaim,
  isForeign,
  parseClaim,
  withoutDoubt,
} from "./claim.ts";

/** The collection of records that stores the identity. */
export const CLUSTER_RECORDS = "cluster";

/** The keys and the label of a node, which keep other clusters out. */
export interface KeysAndLabel {
  readonly label: string;
  /**
   * The fingerprints of the keys that the node can decrypt with, its sending key first. Plaintext is `""`.
   */
  readonly keys: readonly string[];
}

/** The identity of a cluster, as a node stores it. */
export interface StoredIdentity extends ClusterClaim, KeysAndLabel {}

export interface OwnClaimOptions {
  /** The setting `cluster-id`. The caller has set the state of any other cluster aside. */
  readonly configuredId: string | undefined;
  readonly keysAndLabel: KeysAndLabel;
  /** Whether the node has a state from an earlier start. */
  readonly hasState: boolean;
  /** Whether peers are configured. */
  readonly hasPeers: boolean;
  readonly records: Records;
  readonly random: Pick<Random, "bytes">;
  readonly log: Log;
}

const WORD = text({ max: NAME_MAX_BYTES });
const STORED = row({
  id: WORD,
  state: oneOf(CLAIM_STATES),
  label: text({ max: LABEL_MAX_BYTES }),
  keys: list(WORD),
  former: list(row({ name: WORD, address: WORD })),
  formerSize: count(),
  wasMoved: boolean,
});
/** The fields that only earlier releases read. They need them after a downgrade. */
const UNUSED = { former: [], formerSize: 0, wasMoved: false };

/** The claim of one node, and which members it excludes. */
export class OwnClaim {
  readonly #options: OwnClaimOptions;
  #stored: StoredIdentity;
  #isClosed = false;

  /** Reads the stored identity, or makes one. Raises `StoreError` and `WireError`. */
  constructor(options: OwnClaimOptions) {
    const { configuredId, keysAndLabel, records } = options;
    this.#options = options;
    const stored = readIdentity(records);
    const claim = configuredId === undefined
      ? withoutDoubt(stored ?? makeFirstClaim(options))
      : fixedClaim(configuredId);
    this.#stored = { ...claim, ...keysAndLabel };
    this.#store(stored);
  }

  /** The claim, with the keys and the label. */
  get stored(): StoredIdentity {
    return this.#stored;
  }

  /** The setting `cluster-id`. With it, the claim never changes. */
  get configuredId(): string | undefined {
    return this.#options.configuredId;
  }

  /** The claim of this node, as it publishes it. */
  get publishedClaim(): string {
    return formatClaim(this.#stored);
  }

  /** Whether this node must not exchange batches or calls with a member, given the claim that it publishes. */
  excludes(member: { readonly cluster?: string } | undefined): boolean {
    if (member?.cluster === this.publishedClaim) return false;
    const claim = parseClaim(member?.cluster);
    return claim !== undefined && isForeign(this.#stored, claim);
  }

  /** Replaces the claim, or the keys and the label. */
  change(next: ClusterClaim | KeysAndLabel): void {
    const before = this.#stored;
    this.#stored = { ...before, ...next };
    this.#store(before);
  }

  /** Stops logging failures of the store, which is about to close. */
  close(): void {
    this.#isClosed = true;
  }

  #store(before: StoredIdentity | undefined): void {
    const { records, log } = this.#options;
    const bytes = encodeIdentity(this.#stored);
    if (before && bytes.toHex() === encodeIdentity(before).toHex()) return;
    void records.put("identity", bytes).then((error) => {
      if (error && !this.#isClosed) log.write("error", "store_failed", error.message);
    });
  }
}

function makeFirstClaim(
  { keysAndLabel, hasState, hasPeers, random }: OwnClaimOptions,
): ClusterClaim {
  if (!hasState) return { id: random.bytes(8).toHex(), state: hasPeers ? "new" : "empty" };
  // The state is from a release without ids. All members of its cluster derive the same id.
  const source = JSON.stringify([keysAndLabel.label, keysAndLabel.keys[0]]);
  return fixedClaim(createHash("sha256").update(source).digest("hex").slice(0, 16));
}

function encodeIdentity(identity: StoredIdentity): Uint8Array {
  return encodeMessage(STORED, { ...identity, ...UNUSED });
}

/** Reads the stored identity of a node. Raises `StoreError` and `WireError`. */
export function readIdentity(records: Records): StoredIdentity | undefined {
  const [record] = records.list();
  return record && decodeMessage(record[1], { codec: STORED, what: "the id of a cluster" });
}
