/**
 * One or more of every message between nodes, for round trips, truncation and mutation.
 * @module
 */
import type { Batch } from "../../../lib/model/batch.ts";
import { ALL_BUCKETS, ID_SUMS_BYTES } from "../../../lib/gossip/batches/second_phase/digests.ts";
import type { GossipMessage } from "../../../lib/gossip/batches/messages.ts";
import { makeBatch } from "./batches.ts";
import { NONCE } from "../fakes/gossip_recorder.ts";

const FROM = { name: "node-ü", address: { host: "10.0.0.7", port: 3505 } };
const IDS = ["01ARZ3NDEKTSV4RRFFQ69G5FAV", "7ZZZZZZZZZZZZZZZZZZZZZZZZZ"];
const [ID, OTHER_ID] = IDS as [string, string];
/** A batch with everything that one may have. */
export const BATCH: Batch = makeBatch({
  id: ID,
  origin: { name: "origin", address: { host: "fe80::1", port: 65_535 } },
  issuedAtMs: 1_735_689_600_123,
  expiresAtMs: 1_735_693_200_123,
  target: { where: "zone!=", nodes: ["web-*", "b"] },
  held: true,
  body: Uint8Array.of(1, 2, 3),
  signature: Uint8Array.of(9),
});
/** A batch with nothing that one may leave out. */
export const PLAIN: Batch = makeBatch({ id: OTHER_ID, origin: BATCH.origin, expiresAtMs: 0 });

/** One or more of each; a type without a sample does not compile. */
export const GOSSIP_SAMPLES: {
  [T in GossipMessage["type"]]: Extract<GossipMessage, { type: T }>[];
} = {
  batch: [
    {
      type: "batch",
      from: FROM,
      asked: false,
      heads: [0, 2 ** 32 - 1],
      copies: [{ batch: BATCH, ageMs: 0 }],
    },
    {
      type: "batch",
      from: FROM,
      asked: true,
      heads: [],
      copies: [{ batch: BATCH, ageMs: 2 ** 40 }, { batch: PLAIN, ageMs: 7, cancelled: true }],
    },
  ],
  offer: [{
    type: "offer",
    from: FROM,
    asked: false,
    heads: [7],
    batchId: ID,
    contentBytes: 2 ** 21,
    address: BATCH.origin.address,
    signature: BATCH.signature,
  }],
  want_part: [{ type: "want_part", from: FROM, batchId: ID, offset: 2 ** 16, length: 4_096 }],
  part: [
    { type: "part", from: FROM, batchId: ID, offset: 9, bytes: NONCE, ageMs: 7, cancelled: true },
  ],
  sums: [{ type: "sums", from: FROM, sums: new Uint8Array(ID_SUMS_BYTES).fill(255) }],
  digest: [
    { type: "digest", from: FROM, compare: ALL_BUCKETS, ids: [], cancelled: [] },
    { type: "digest", from: FROM, compare: 0, ids: IDS, cancelled: [OTHER_ID] },
  ],
  want: [{ type: "want", from: FROM, ids: IDS }],
  report: [
    {
      type: "report",
      from: FROM,
      nonce: NONCE,
      report: {
        batchId: ID,
        node: "x",
        state: "done",
        passed: true,
        report: Uint8Array.of(0, 255),
      },
    },
    {
      type: "report",
      from: FROM,
      nonce: NONCE,
      report: {
        batchId: ID,
        node: "x",
        state: "running",
        passed: false,
        report: new Uint8Array(0),
      },
    },
    {
      type: "report",
      from: FROM,
      nonce: NONCE,
      report: {
        batchId: ID,
        node: "x",
        state: "detached",
        passed: false,
        report: new Uint8Array(0),
        awayMs: 420_000,
      },
    },
  ],
  confirm: [
    {
      type: "confirm",
      from: FROM,
      batchId: ID,
      node: "x",
      nonce: NONCE,
      state: "done",
      originMs: 1_735_689_600_123,
    },
  ],
  start: [{ type: "start", from: FROM, batchId: ID }],
  relay: [{
    type: "relay",
    from: FROM,
    pooled: true,
    carried: [{ to: BATCH.origin, message: Uint8Array.of(1) }, { to: FROM, message: NONCE }],
  }],
  relayed: [{ type: "relayed", from: FROM, pooled: false, messages: [Uint8Array.of(1), NONCE] }],
  bundle: [{ type: "bundle", from: FROM, messages: [Uint8Array.of(1), NONCE] }],
  cancel: [{ type: "cancel", from: FROM, heads: [7], batchId: ID }],
  refusal: [
    { type: "refusal", from: FROM, batchId: ID, signature: Uint8Array.of(9), reason: "not signed" },
    { type: "refusal", from: FROM, batchId: ID, signature: new Uint8Array(0), reason: "" },
  ],
};
