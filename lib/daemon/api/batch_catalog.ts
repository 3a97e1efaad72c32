/**
 * Builds the read model of batches from the state of dissemination and the journal.
 * @module
 */
import { indexOfNeedle } from "@std/bytes";
import type { Batch } from "../../model/batch.ts";
import { type BodySummary, readBody, summaryOf } from "../../model/body.ts";
import { allPassed, type CheckResult, isSuccess } from "../../model/check.ts";
import { type BatchDescription, describeBatch } from "../../model/description.ts";
import { type BatchId, issueTimeOf } from "../../model/id.ts";
import { type MemberProgress, owedMembers } from "../../model/progress.ts";
import { decodeReport } from "../../model/report.ts";
import { matchesNames } from "../../model/node_patterns.ts";
import { matchesTarget, type Target } from "../../model/target.ts";
import { compareOutputs } from "../../model/views/compared_outputs.ts";
import { type NodeResults, nodeResults } from "../../model/views/node_results.ts";
import { type BatchInfo, type BatchState, CAUSES_MAX } from "../../model/views/read_model.ts";
import { verdictCounts } from "../../model/views/verdict.ts";
import { WireError } from "../../base/errors.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { rolloutStanding, shownProgress } from "../../gossip/batches/stages.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import type { BatchStore } from "../journal/batch_store.ts";
import {
  BATCH_LINES_MAX,
  BATCH_LINES_MAX_CHECKS,
  RESULTS_IN_MEMORY_MAX,
} from "../../base/limits.ts";
import { countEffects } from "./batch_effects.ts";
import type { OriginCounts } from "./origin_results.ts";
import type { Request } from "./protocol.ts";
import { cutAction } from "../../model/action_line.ts";

/** The output that a repair keeps in the list of batches, to say what it has done. */
const CAUSE_OUTPUT_MAX_BYTES = 200;
import { isCritical } from "../../model/views/outcomes.ts";

/** Selects batches of the list. */
export type BatchFilter = Pick<Request<"batches">, "sinceMs" | "nodes">;

/** The methods of dissemination that look up batches. */
export type BatchLookup = Pick<
  Dissemination,
  "batches" | "batch" | "isCancelled" | "collections" | "collection"
>;

export interface BatchCatalogOptions {
  readonly batches: BatchLookup;
  /** Name of this node. */
  readonly self: () => string;
  /** Batches that were evicted from memory. */
  readonly store: Pick<BatchStore, "origin" | "collection" | "description">;
  /** Member states: a member that has not reported and is not alive counts as unreached. */
  readonly peers: Pick<PeerView, "self" | "peer" | "peers">;
  /** Name of the trusted key that signed a batch; undefined without `-trusted-keys`. */
  readonly signerOf: (batch: Pick<Batch, "signature">) => string | undefined;
}

/** Builds the list of batches and the state of one batch. */
export class BatchCatalog {
  readonly #options: BatchCatalogOptions;

  constructor(options: BatchCatalogOptions) {
    this.#options = options;
  }

  /**
   * Lists the newest batches that a filter selects, with at most `BATCH_LINES_MAX_CHECKS` checks in
   * all. The origin includes expired batches as long as it has their results in memory.
   */
  newest({ sinceMs, nodes }: BatchFilter): { batches: BatchInfo[]; more?: true } {
    const max = sinceMs === undefined ? BATCH_LINES_MAX : RESULTS_IN_MEMORY_MAX;
    const listed: BatchInfo[] = [];
    let checks = 0;
    for (const id of this.newestIds()) {
      if (issueTimeOf(id) < (sinceMs ?? 0)) break;
      if (nodes !== undefined && !this.#isFor(id, nodes)) continue;
      const info = this.#info(id, nodes);
      checks += info.summary.type === "checks" ? info.summary.names.length : 0;
      if (listed.length === max || checks > BATCH_LINES_MAX_CHECKS) {
        return { batches: listed, more: true };
      }
      listed.push(info);
    }
    return { batches: listed };
  }

  /** The ids of the batches in memory, newest first: ids sort by time of issue. */
  newestIds(): BatchId[] {
    const { batches } = this.#options;
    const ids = new Set(batches.batches().map(({ id }) => id));
    for (const { batchId } of batches.collections()) ids.add(batchId);
    return [...ids].sort().reverse();
  }

  /** The counts and the roll-out of a batch whose results this node has in memory. */
  counts(batchId: BatchId, nodes?: readonly string[]): OriginCounts | undefined {
    const { batches, peers } = this.#options;
    const members = batches.collection(batchId)?.members;
    if (members === undefined) return undefined;
    const { rollout } = this.state(batchId);
    const counts = this.#counts(batchId, shown(members, peers), nodes);
    const hasFailedAction = counts.hasActed && this.#description(batchId)?.command === undefined;
    const causes = counts.repaired || hasFailedAction ? findCauses(members, nodes) : undefined;
    return { batchId, counts, rollout, ...causes && { causes } };
  }

  /**
   * Whether one of the named members takes part in a batch. For another origin's batch, whether the target
   * selects one of them.
   */
  #isFor(id: BatchId, nodes: readonly string[]): boolean {
    const { batches, peers } = this.#options;
    const members = batches.collection(id)?.members;
    if (members !== undefined) return members.keys().some((name) => matchesNames(nodes, name));
    const target = batches.batch(id)?.target ?? {};
    return [peers.self, ...peers.peers()]
      .some((peer) => matchesNames(nodes, peer.name) && matchesTarget(target, peer));
  }

  #info(id: BatchId, nodes: readonly string[] | undefined): BatchInfo {
    const { batches, store, self } = this.#options;
    const batch = batches.batch(id);
    return {
      batchId: id,
      issuedAtMs: batch?.issuedAtMs ?? issueTimeOf(id),
      summary: batch === undefined
        ? reportedSummary(batches.collection(id)?.members, store.description(id))
        : summaryOf(readBody(batch.body)),
      ...this.state(id),
      ...this.counts(id, nodes),
      origin: batch?.origin.name ?? self(),
    };
  }

  #description(batchId: BatchId): BatchDescription | undefined {
    const batch = this.#options.batches.batch(batchId);
    return batch === undefined ? this.#options.store.description(batchId) : describeBatch(batch);
  }

  /** The state of one batch. */
  state(batchId: BatchId): BatchState {
    const { batches, store, signerOf } = this.#options;
    const batch = batches.batch(batchId);
    const collection = batches.collection(batchId) ?? store.collection(batchId);
    const description = this.#description(batchId);
    return {
      origin: collection === undefined ? this.#otherOrigin(batchId) : this.#options.self(),
      partial: collection === undefined || undefined,
      held: (batch?.held ?? collection?.held) || undefined,
      target: batch?.target ?? collection?.target ?? {},
      cancelled: batches.isCancelled(batchId),
      expiresAtMs: batch?.expiresAtMs,
      signer: description && signerOf(description),
      command: description?.command,
      isCompared: description?.isCompared,
      sender: description?.sender,
      rollout: collection?.rollout && rolloutStanding(collection.members, collection.rollout),
    };
  }

  /** The names of the members that are still to run a batch. */
  owed(batchId: BatchId, members: ReadonlyMap<string, MemberProgress>): string[] {
    const { held = false, cancelled, expiresAtMs, rollout, target } = this.state(batchId);
    const expired = expiresAtMs === undefined;
    const standing = { held, cancelled, expired, stopped: rollout?.stopped ?? false };
    return owedMembers(members, standing, expired ? [] : this.left(target, members));
  }

  /** The members that a target selects, that have left, and that are not among the `members` of its batch. */
  left(target: Target, members: ReadonlyMap<string, MemberProgress>): string[] {
    return [...this.#options.peers.peers()]
      .filter((peer) => peer.state === "left" && peer.runsGossipcheck && !members.has(peer.name))
      .filter((peer) => matchesTarget(target, peer))
      .map(({ name }) => name).sort();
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
    nodes: readonly string[] | undefined,
  ): NonNullable<BatchInfo["counts"]> {
    const isCounted = (name: string) => nodes === undefined || matchesNames(nodes, name);
    const parts = [...this.state(batchId).isCompared ? withComparison(members) : members].filter((
      [name],
    ) => isCounted(name)).map(([, part]) => part);
    const inState = (state: MemberProgress["state"]) =>
      parts.filter((part) => part.state === state).length;
    const planned = parts.filter(onlyPlans).length;
    const waiting = parts.filter((part) => part.state === "running" && part.waitsFor).length;
    return {
      targeted: parts.length,
      answered: inState("done"),
      unreached: inState("unreached"),
      owed: this.owed(batchId, members).filter(isCounted).length,
      skipped: inState("skipped"),
      refused: inState("refused"),
      notPassing: parts.filter((part) => part.state === "done" && !part.passed).length,
      repaired: parts.reduce((sum, part) => sum + listRepairs(part).length, 0),
      ...parts.some(failsAfterAction) && { hasActed: true },
      ...planned > 0 && { planned },
      ...waiting > 0 && { waiting },
      ...verdictCounts(parts),
      ...countEffects(parts, this.#description(batchId)),
    };
  }
}

/**
 * Summarizes an expired batch, whose body is deleted, from the first report that can be decoded.
 */
function reportedSummary(
  members: ReadonlyMap<string, MemberProgress> | undefined,
  description: BatchDescription | undefined,
): BodySummary {
  for (const progress of members?.values() ?? []) {
    const summary = progress.state === "done" ? summaryOfReport(progress.report) : undefined;
    if (summary?.type === "checks" && description?.dryRun) return { ...summary, dryRun: true };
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

/** The bytes of the outcome `repaired` in an encoded report. */
const REPAIRED = new TextEncoder().encode("repaired");

function listRepairs(progress: MemberProgress): CheckResult[] {
  // Search the bytes first. Decoding all reports of a large cluster would block the daemon, and few contain a
  // repair.
  if (progress.state !== "done" || indexOfNeedle(progress.report, REPAIRED) === -1) return [];
  const answered = nodeResults({ node: "", ...progress });
  const results = answered.state === "done" ? answered.results : [];
  return results.filter(({ outcome }) => outcome.status === "repaired");
}

/** Caches the results of `listFailures` by report. */
const FAILURES = new WeakMap<Uint8Array, CheckResult[]>();

/** The first failures and errors of a member that does not pass, or else its other findings. */
function listFailures(progress: MemberProgress): CheckResult[] {
  if (progress.state !== "done" || progress.passed) return [];
  const search = () => {
    const answered = nodeResults({ node: "", ...progress });
    const results = answered.state === "done" ? answered.results : [];
    const critical = results.filter(({ outcome }) => isCritical(outcome));
    return toCauses(
      critical.length > 0 ? critical : results.filter(({ outcome }) => !isSuccess(outcome)),
    );
  };
  const failures = FAILURES.get(progress.report) ?? search();
  FAILURES.set(progress.report, failures);
  return failures;
}

function toCauses(results: readonly CheckResult[]): CheckResult[] {
  return results.slice(0, CAUSES_MAX).map(({ check, outcome, action }) => {
    if (outcome.status !== "repaired" || !action) return { check, outcome, durationMs: 0 };
    const { excerpts: _, ...open } = action;
    return { check, outcome, durationMs: 0, action: cutAction(open, CAUSE_OUTPUT_MAX_BYTES) };
  });
}

/** The reasons for a batch's verdict, from one selected member: failures, else warnings, else repairs. */
function findCauses(
  members: ReadonlyMap<string, MemberProgress>,
  nodes: readonly string[] | undefined,
): CheckResult[] | undefined {
  const selected = [...members].filter(([name]) => nodes === undefined || matchesNames(nodes, name))
    .map(([, progress]) => progress);
  const findFirst = (list: typeof listFailures, accepts = (_: CheckResult) => true) =>
    selected.values().map(list).find((results) => results.some(accepts));
  return findFirst(listFailures, ({ outcome }) => isCritical(outcome)) ??
    findFirst(listFailures) ?? findFirst((progress) => toCauses(listRepairs(progress)));
}

/** The encoded values of `end` that mean that an action was started. */
const STARTED_ENDS = ["exited", "signaled", "timed_out", "aborted", "interrupted"]
  .map((end) => new TextEncoder().encode(end));

/** Caches the results of `failsAfterAction` by report. */
const HAS_ACTED = new WeakMap<Uint8Array, boolean>();

/** Whether an action has started on a member that does not pass. */
function failsAfterAction(progress: MemberProgress): boolean {
  if (progress.state !== "done" || progress.passed) return false;
  const { report } = progress;
  const search = () => {
    if (STARTED_ENDS.every((end) => indexOfNeedle(report, end) === -1)) return false;
    const answered = nodeResults({ node: "", ...progress });
    return answered.state === "done" &&
      answered.results.some(({ action }) =>
        action !== undefined && action.end.type !== "refused" && action.end.type !== "would_run"
      );
  };
  const hasActed = HAS_ACTED.get(report) ?? search();
  HAS_ACTED.set(report, hasActed);
  return hasActed;
}

const WOULD_RUN = new TextEncoder().encode("would_run");

/** Caches the results of `onlyPlans` by report. */
const ONLY_PLANS = new WeakMap<Uint8Array, boolean>();

/** Whether a member fails a dry run only because it has changes to make. */
function onlyPlans(progress: MemberProgress): boolean {
  if (progress.state !== "done" || progress.passed) return false;
  const search = () => {
    if (indexOfNeedle(progress.report, WOULD_RUN) === -1) return false;
    const answered = nodeResults({ node: "", ...progress });
    return answered.state === "done" &&
      answered.results.every(({ outcome, action }) =>
        !isCritical(outcome) || action?.end.type === "would_run"
      );
  };
  const isPlanned = ONLY_PLANS.get(progress.report) ?? search();
  ONLY_PLANS.set(progress.report, isPlanned);
  return isPlanned;
}

/** By report: its results without the text of their outputs. Each report is decoded once. */
const DIGESTED = new WeakMap<Uint8Array, NodeResults>();

/** Applies `run -same`: marks the members whose output differs as not passing. */
function withComparison(
  members: ReadonlyMap<string, MemberProgress>,
): ReadonlyMap<string, MemberProgress> {
  const answered = [...members].flatMap(([node, progress]) => {
    if (progress.state !== "done") return [];
    const digested = DIGESTED.get(progress.report) ?? dropTexts(nodeResults({ node, ...progress }));
    DIGESTED.set(progress.report, digested);
    return { ...digested, node };
  });
  const compare = compareOutputs(answered);
  const compared = new Map(members);
  for (const each of answered) {
    const progress = members.get(each.node)!;
    if (each.state !== "done" || progress.state !== "done" || allPassed(compare(each))) continue;
    compared.set(each.node, { ...progress, passed: false });
  }
  return compared;
}

function dropTexts(node: NodeResults): NodeResults {
  if (node.state !== "done") return node;
  const results = node.results.map(({ output, ...result }) => {
    const { digest, status } = output ?? {};
    return { ...result, output: digest ? { text: "", droppedBytes: 1, digest, status } : output };
  });
  return { ...node, results };
}

function shown(
  members: ReadonlyMap<string, MemberProgress>,
  peers: Pick<PeerView, "peer">,
): ReadonlyMap<string, MemberProgress> {
  return new Map(
    Array.from(members, ([name, progress]) => [name, shownProgress(progress, peers.peer(name))]),
  );
}
