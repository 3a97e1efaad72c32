/**
 * Builds the read model of batches from the state of dissemination and the journal.
 * @module
 */
import type { Batch } from "../batch/batch.ts";
import { type BodySummary, readBody, summaryOf } from "../batch/body.ts";
import { type BatchId, issueTimeOf } from "../batch/id.ts";
import { type MemberProgress, owedMembers } from "../batch/progress.ts";
import { decodeReport } from "../batch/report.ts";
import type { BatchInfo, BatchState } from "../status/read_model.ts";
import { WireError } from "../errors.ts";
import type { Dissemination } from "../gossip/dissemination.ts";
import { rolloutStanding, shownProgress } from "../gossip/stages.ts";
import type { PeerView } from "../gossip/types.ts";
import type { BatchStore } from "../journal/batch_store.ts";
import { BATCH_LINES_MAX_CHECKS } from "../limits.ts";

/** The methods of dissemination that look up batches. */
export type BatchLookup = Pick<
  Dissemination,
  "batches" | "batch" | "isCancelled" | "collections" | "collection"
>;

/** Options of `BatchCatalog`. */
export interface BatchCatalogOptions {
  readonly batches: BatchLookup;
  /** Name of this node. */
  readonly self: () => string;
  /** Batches that were evicted from memory. */
  readonly store: Pick<BatchStore, "origin" | "collection">;
  /** Member states: a member that has not reported and is not alive counts as unreached. */
  readonly peers: Pick<PeerView, "peer">;
  /** Name of the trusted key that signed a batch; undefined without `-trusted-keys`. */
  readonly signerOf: (batch: Batch) => string | undefined;
}

/** Builds the list of batches and the state of one batch. */
export class BatchCatalog {
  readonly #options: BatchCatalogOptions;

  constructor(options: BatchCatalogOptions) {
    this.#options = options;
  }

  /**
   * Lists at most `max` batches with at most `BATCH_LINES_MAX_CHECKS` checks in all, newest first.
   * The origin includes expired batches as long as it has their results.
   */
  newest(max: number): BatchInfo[] {
    const { batches } = this.#options;
    const ids = new Set(batches.batches().map(({ id }) => id));
    for (const { batchId } of batches.collections()) ids.add(batchId);
    // Ids sort by time of issue.
    const listed: BatchInfo[] = [];
    let checks = 0;
    for (const id of [...ids].sort().reverse().slice(0, max)) {
      const info = this.#info(id);
      checks += info.summary.type === "checks" ? info.summary.names.length : 0;
      if (checks > BATCH_LINES_MAX_CHECKS) break;
      listed.push(info);
    }
    return listed;
  }

  #info(id: BatchId): BatchInfo {
    const { batches, self, peers } = this.#options;
    const batch = batches.batch(id);
    const members = batches.collection(id)?.members;
    return {
      batchId: id,
      issuedAtMs: batch?.issuedAtMs ?? issueTimeOf(id),
      summary: batch === undefined ? reportedSummary(members) : summaryOf(readBody(batch.body)),
      ...this.state(id),
      ...(members === undefined ? {} : { counts: this.#counts(id, shown(members, peers)) }),
      origin: batch?.origin.name ?? self(),
    };
  }

  /** The state of one batch. */
  state(batchId: BatchId): BatchState {
    const { batches, store, signerOf } = this.#options;
    const batch = batches.batch(batchId);
    const collection = batches.collection(batchId) ?? store.collection(batchId);
    const signer = batch && signerOf(batch);
    const rollout = collection?.rollout;
    const origin = collection === undefined ? this.#otherOrigin(batchId) : this.#options.self();
    return {
      ...(origin === undefined ? {} : { origin }),
      ...(collection === undefined ? { partial: true } : {}),
      ...((batch?.held ?? collection?.held) === true ? { held: true } : {}),
      target: batch?.target ?? collection?.target ?? {},
      cancelled: batches.isCancelled(batchId),
      ...(batch === undefined ? {} : { expiresAtMs: batch.expiresAtMs }),
      ...(signer === undefined ? {} : { signer }),
      ...(collection === undefined || rollout === undefined
        ? {}
        : { rollout: rolloutStanding(collection.members, rollout) }),
    };
  }

  /** The names of the members that are still to run a batch. */
  owed(batchId: BatchId, members: ReadonlyMap<string, MemberProgress>): string[] {
    const { held = false, cancelled, expiresAtMs, rollout } = this.state(batchId);
    const expired = expiresAtMs === undefined;
    return owedMembers(members, { held, cancelled, expired, stopped: rollout?.stopped ?? false });
  }

  /**
   * The origin of a batch whose results this node does not have. Undefined if this node is the
   * origin: it has evicted the results, or lost its state.
   */
  #otherOrigin(batchId: BatchId): string | undefined {
    const { batches, store, self } = this.#options;
    const name = batches.batch(batchId)?.origin.name ?? store.origin(batchId);
    return name === self() ? undefined : name;
  }

  #counts(
    batchId: BatchId,
    members: ReadonlyMap<string, MemberProgress>,
  ): NonNullable<BatchInfo["counts"]> {
    const parts = [...members.values()];
    const inState = (state: MemberProgress["state"]) =>
      parts.filter((part) => part.state === state).length;
    return {
      targeted: parts.length,
      answered: inState("done"),
      unreached: inState("unreached"),
      owed: this.owed(batchId, members).length,
      skipped: inState("skipped"),
      refused: inState("refused"),
      notPassing: parts.filter((part) => part.state === "done" && !part.passed).length,
    };
  }
}

/**
 * Summarizes an expired batch, whose body is deleted, from the first report that can be decoded.
 */
function reportedSummary(members: ReadonlyMap<string, MemberProgress> | undefined): BodySummary {
  for (const progress of members?.values() ?? []) {
    const summary = progress.state === "done" ? summaryOfReport(progress.report) : undefined;
    if (summary !== undefined) return summary;
  }
  return { type: "unreadable" };
}

function summaryOfReport(bytes: Uint8Array): BodySummary | undefined {
  try {
    const report = decodeReport(bytes);
    if (report.type === "keys") return { type: "keys" };
    if (report.type === "batch") return undefined;
    return { type: "checks", names: report.results.map(({ check }) => check) };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return undefined;
  }
}

function shown(
  members: ReadonlyMap<string, MemberProgress>,
  peers: Pick<PeerView, "peer">,
): ReadonlyMap<string, MemberProgress> {
  return new Map(
    Array.from(members, ([name, progress]) => [name, shownProgress(progress, peers.peer(name))]),
  );
}
