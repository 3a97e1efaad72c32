/**
 * Collects results at the origin: every member's progress and report, and which of them are durable.
 *
 * A result is final once the member and the origin have stored it. A result that a member could not store
 * is provisional, and a later result replaces it.
 *
 * A change of progress is written to the journal, applied in memory (`#updateMemory`), emitted as an event, and
 * passed to the listeners (`#notifyListeners`), in this order. Only a final report waits for the write.
 * @module
 */
import type { NodeReport } from "./messages.ts";
import type { BatchId } from "../../model/id.ts";
import type { DoneProgress, MemberProgress, Rollout, SkipReason } from "../../model/progress.ts";
import type { RestoredCollection } from "./types.ts";
import { type GossipContext, isGone, mayJoinSoon } from "./context.ts";
import { isSettled } from "./stages.ts";
import { matchesTarget } from "../../model/target.ts";

/**
 * Only unsettled batches younger than this make the node busy. Older batches are just waiting for members.
 */
const BUSY_WINDOW_MS = 60_000;

/** The results of one batch. */
export interface CollectedBatch extends RestoredCollection {
  /** Every member's progress. */
  readonly members: Map<string, MemberProgress>;
  /** Replaced when the roll-out is paused or resumed. */
  rollout?: Rollout;
  /** When it was opened, by the monotonic clock. */
  readonly openedAtMs: number;
  /** How many members are pending or running. */
  unsettled: number;
  /** Bytes of the reports. */
  bytes: number;
  /** How often any member's progress has changed. */
  changes: number;
  /** Whether the batch has expired, so that no member may start it any more. */
  expired: boolean;
  /** Whether a later batch changes tags. A member's tags then no longer show that it runs this batch. */
  isTargetFixed?: boolean;
  /** Until when members that run a detached action are waited for although they are away. */
  readonly awayUntilMs: Map<string, number>;
  /** With `-stage-delay`: the members whose stage has come. The others may be down until then. */
  readonly due: Set<string>;
  /** The reports that are not durable yet, by member, and whether the journal is writing them now. */
  readonly unsaved: Map<string, { readonly progress: DoneProgress; saving: boolean }>;
}

/** Called after each change of a batch's progress; `node` is the member if only one has changed. */
export type ResultsListener = (collected: CollectedBatch, node?: string) => void;

/** The results of all batches that this node issued. */
export class Results {
  readonly #context: GossipContext;
  readonly #listeners: ResultsListener[] = [];
  readonly #all = new Map<BatchId, CollectedBatch>();
  /** The batches with members that are pending or running. */
  readonly #open = new Set<CollectedBatch>();
  #bytes = 0;
  #forgotten = 0;

  constructor(context: GossipContext) {
    this.#context = context;
  }

  /** Subscribes to the changes of progress. */
  onChange(listener: ResultsListener): void {
    this.#listeners.push(listener);
  }

  /** How many batches' results were evicted since the start. */
  get forgotten(): number {
    return this.#forgotten;
  }

  /** The number of batches whose results are in memory. */
  get size(): number {
    return this.#all.size;
  }

  /** Whether too many batches of the last minute are unsettled to issue another. */
  get busy(): boolean {
    const { maxUnsettled } = this.#context.settings;
    if (this.#open.size < maxUnsettled) return false;
    const since = this.#context.clock.nowMs() - BUSY_WINDOW_MS;
    let young = 0;
    for (const collected of this.#open) {
      if (collected.openedAtMs <= since) continue;
      young++;
      if (young >= maxUnsettled) return true;
    }
    return false;
  }

  /** The results of all batches, newest first. */
  newestFirst(): CollectedBatch[] {
    return [...this.#all.values()].reverse();
  }

  /**
   * Begins to collect a batch's results. This may evict the oldest results from memory, final ones first. The
   * journal keeps them.
   */
  open(restored: RestoredCollection): CollectedBatch {
    const collected: CollectedBatch = {
      ...restored,
      members: new Map(restored.members),
      openedAtMs: this.#context.clock.nowMs(),
      unsettled: 0,
      bytes: 0,
      changes: 0,
      expired: false,
      unsaved: new Map(),
      awayUntilMs: new Map(),
      due: new Set(),
    };
    for (const [node, progress] of collected.members) {
      this.#updateAwayDeadline(collected, { node, progress });
      if (!isSettled(progress)) collected.unsettled++;
      collected.bytes += progressBytes(progress);
    }
    this.#all.set(collected.batchId, collected);
    this.#bytes += collected.bytes;
    if (collected.unsettled > 0) this.#open.add(collected);
    this.#evictOldest(collected);
    return collected;
  }

  #drop(batchId: BatchId): void {
    const collected = this.#all.get(batchId);
    if (collected === undefined) return;
    this.#all.delete(batchId);
    this.#open.delete(collected);
    this.#bytes -= collected.bytes;
  }

  /** The results of one batch. */
  get(batchId: BatchId): CollectedBatch | undefined {
    return this.#all.get(batchId);
  }

  /** The batches with members that are pending or running. */
  unsettled(): CollectedBatch[] {
    return [...this.#open];
  }

  /**
   * Applies a report. A repeated report changes nothing, and only a final report replaces a provisional one.
   * `saved` is called once the report is durable. If the journal fails, it is not called, and the node sends
   * the report again. Returns false if the node is not a member.
   */
  report(report: NodeReport, saved: () => void): boolean {
    const collected = this.#all.get(report.batchId);
    const { node, state, passed, report: bytes } = report;
    const before = collected?.members.get(node);
    if (before === undefined && this.#context.peers.peer(node) === undefined) return false;
    if (collected === undefined) {
      this.#saveEvictedReport(report, saved);
      return true;
    }
    if (state === "provisional") {
      const provisional = { state: "done", passed, report: bytes, provisional: true } as const;
      if (before?.state !== "done") this.set(collected, { node, progress: provisional });
      saved();
      return true;
    }
    if (state !== "done") {
      const known = before?.state === "done" ||
        (before?.state === "running" && state === "running");
      const { awayMs = 0, waitsFor, blocker } = report;
      const wait = waitsFor && { waitsFor, ...blocker && { blocker } };
      const away = state === "detached" && { awayMs, ...wait };
      if (!known) this.set(collected, { node, progress: { state: "running", ...away } });
      saved();
      return true;
    }
    const isFinal = before?.state === "done" && !before.provisional;
    if (!isFinal && !collected.unsaved.has(node)) {
      collected.unsaved.set(node, { progress: { state, passed, report: bytes }, saving: false });
    }
    this.#saveReport(collected, { node, saved });
    return true;
  }

  /**
   * Saves a report on results that were evicted from memory. It is confirmed even if the journal has
   * deleted them too; the member would otherwise send it for ever.
   */
  #saveEvictedReport(
    { batchId, node, state, passed, report }: NodeReport,
    saved: () => void,
  ): void {
    if (state !== "done") return saved();
    const progress = { state, passed, report };
    this.#context.effects.persist({ type: "progress", batchId, node, progress }, (failure) => {
      if (failure === undefined) saved();
    });
  }

  /** Sets one member's progress without waiting for the journal, so a crash may lose it. */
  set(
    collected: CollectedBatch,
    change: { readonly node: string; readonly progress: MemberProgress },
  ): void {
    this.#context.effects.persist({ type: "progress", batchId: collected.batchId, ...change });
    this.#publishProgress(collected, change);
  }

  #saveReport(
    collected: CollectedBatch,
    { node, saved }: { readonly node: string; readonly saved: () => void },
  ): void {
    const unsaved = collected.unsaved.get(node);
    if (unsaved === undefined) return saved();
    // A report that arrives again during the write is confirmed together with the first.
    if (unsaved.saving) return;
    unsaved.saving = true;
    const { batchId } = collected;
    const { progress } = unsaved;
    this.#context.effects.persist({ type: "progress", batchId, node, progress }, (failure) => {
      unsaved.saving = false;
      if (failure !== undefined) {
        // Show the report as provisional: a crash of this node would lose it until the member sends it again.
        const provisional = { ...progress, provisional: true };
        const isShown = collected.members.get(node)?.state === "done";
        if (!isShown) this.#publishProgress(collected, { node, progress: provisional });
        return;
      }
      collected.unsaved.delete(node);
      this.#publishProgress(collected, { node, progress });
      saved();
    });
  }

  /** Makes one member's progress visible to clients and listeners. The caller writes it to the journal. */
  #publishProgress(
    collected: CollectedBatch,
    change: { readonly node: string; readonly progress: MemberProgress },
  ): void {
    this.#updateMemory(collected, change);
    this.#context.effects.emit({ type: "progress", batchId: collected.batchId, ...change });
    this.#notifyListeners(collected, change.node);
  }

  /** Calls the listeners, which may start the next stage. Emits `batch_settled` if no member is awaited. */
  #notifyListeners(collected: CollectedBatch, node?: string): void {
    collected.changes++;
    const { changes } = collected;
    this.#evictOldest(collected);
    for (const listener of this.#listeners) listener(collected, node);
    // The next stage may have changed more progress; then that change emits the event.
    if (collected.unsettled === 0 && collected.changes === changes) {
      this.#context.effects.emit({ type: "batch_settled", batchId: collected.batchId });
    }
  }

  /** Sets pending and running members to `skipped`. All are set before any listener is called. */
  skip(
    collected: CollectedBatch,
    options: { readonly nodes: readonly string[]; readonly reason: SkipReason },
  ): void {
    const { members } = collected;
    const progress = { state: "skipped", reason: options.reason } as const;
    const nodes = options.nodes.filter((node) =>
      members.has(node) && !isSettled(members.get(node)!)
    );
    this.#setAll(collected, nodes, () => progress);
  }

  /**
   * Waits again for members that were skipped. Members that are down become `unreached`, unless they are
   * forgotten.
   */
  reopen(collected: CollectedBatch, nodes: readonly string[]): void {
    const { peers } = this.#context;
    this.#setAll(collected, nodes, (node) => {
      const peer = peers.peer(node);
      if (peer !== undefined && isGone(peer) && !mayJoinSoon(this.#context, peer)) {
        return { state: "unreached", memberState: peer.state };
      }
      const isTargeted = peer !== undefined && matchesTarget(collected.target, peer);
      return isTargeted ? { state: "pending" } : { state: "skipped", reason: "not_targeted" };
    });
  }

  /**
   * Call this when the delay before these members is over. Those that are down now become `unreached`. Returns
   * whether there were any.
   */
  markDue(collected: CollectedBatch, nodes: readonly string[]): boolean {
    const { peers } = this.#context;
    const fresh = nodes.filter((node) => awaitsStage(collected, node));
    for (const node of fresh) collected.due.add(node);
    const down = fresh.filter((node) =>
      isGone(peers.peer(node)) && !mayJoinSoon(this.#context, peers.peer(node))
    );
    this.#setAll(collected, down, (node) => this.#deriveProgress(collected, node)!);
    return down.length > 0;
  }

  /** Like `set` for several members. The listeners are called once, after the last. */
  #setAll(
    collected: CollectedBatch,
    nodes: readonly string[],
    progressOf: (node: string) => MemberProgress,
  ): void {
    if (nodes.length === 0) return;
    const { batchId } = collected;
    for (const node of nodes) {
      const change = { type: "progress", batchId, node, progress: progressOf(node) } as const;
      this.#context.effects.persist(change);
      this.#updateMemory(collected, change);
      this.#context.effects.emit(change);
    }
    this.#notifyListeners(collected);
  }

  /**
   * Call this after any change of a member. The origin stops waiting for a failed member, and starts waiting
   * for a new one.
   */
  memberChanged(name: string): void {
    const isForgotten = this.#context.peers.peer(name) === undefined;
    for (const collected of this.#open) {
      if (isForgotten) collected.awayUntilMs.delete(name);
      this.#reviewMember(collected, name);
    }
    this.#reviewTags(name);
  }

  /** A member that returns and then leaves the target of a batch may never report on it. */
  #reviewTags(node: string): void {
    const peer = this.#context.peers.peer(node);
    if (peer?.state !== "alive") return;
    for (const collected of this.#all.values()) {
      const { members, held, expired, target } = collected;
      if (target.where === undefined || held || expired) continue;
      if (members.get(node)?.state !== "unreached" || matchesTarget(target, peer)) continue;
      this.set(collected, { node, progress: { state: "skipped", reason: "not_targeted" } });
    }
  }

  /**
   * Stops waiting for members that have not rejoined since this node restarted. `batches` selects either the
   * batches issued since the restart, or all batches.
   */
  giveUpAbsent(options: { readonly batches: "new" | "all" }): void {
    const { peers, madeAtMs } = this.#context;
    for (const collected of this.unsettled()) {
      if (options.batches === "new" && collected.openedAtMs <= madeAtMs) continue;
      for (const [name, progress] of collected.members) {
        if (!isSettled(progress) && isGone(peers.peer(name))) this.#reviewMember(collected, name);
      }
    }
  }

  /** Stops waiting for members that did not come back in time after their detached action. */
  giveUpAway(): void {
    const nowMs = this.#context.clock.nowMs();
    for (const collected of this.unsettled()) {
      for (const [name, untilMs] of collected.awayUntilMs) {
        if (untilMs > nowMs) continue;
        collected.awayUntilMs.delete(name);
        this.#reviewMember(collected, name);
      }
    }
  }

  /** Records that a batch has expired. Members that have not reported its start will never run it. */
  expire(batchId: BatchId): void {
    const collected = this.#all.get(batchId);
    if (collected === undefined) return;
    collected.expired = true;
    const unheard = [...collected.members].filter(([, { state }]) => state === "pending");
    this.skip(collected, { nodes: unheard.map(([name]) => name), reason: "expired" });
  }

  /** Adapts a member's progress in one batch to its state in the membership. */
  #reviewMember(collected: CollectedBatch, name: string): void {
    const progress = collected.members.get(name);
    const changed = this.#deriveProgress(collected, name);
    if (changed !== undefined) return this.set(collected, { node: name, progress: changed });
    if (progress === undefined || isSettled(progress)) return;
    // The progress is unchanged, but clients show the member's state next to it, so emit an event.
    const { batchId } = collected;
    this.#context.effects.emit({ type: "progress", batchId, node: name, progress });
  }

  /** The progress that follows from a member's state and tags; undefined if its progress stays. */
  #deriveProgress(collected: CollectedBatch, name: string): MemberProgress | undefined {
    const before = collected.members.get(name);
    const peer = this.#context.peers.peer(name);
    if (peer === undefined || isGone(peer)) {
      if (before === undefined || isSettled(before)) return undefined;
      if (awaitsStage(collected, name)) return undefined;
      const awayUntilMs = collected.awayUntilMs.get(name) ?? -Infinity;
      if (awayUntilMs > this.#context.clock.nowMs()) return undefined;
      return { state: "unreached", memberState: peer?.state ?? "dead" };
    }
    if (before?.state === "pending" && peer.unsupported !== undefined) {
      return { state: "refused", reason: peer.unsupported };
    }
    const targeted = peer.runsGossipcheck && matchesTarget(collected.target, peer);
    if (before?.state === "pending" && !targeted) {
      return { state: "skipped", reason: "not_targeted" };
    }
    const isAwaited = targeted && !collected.expired && this.#shouldAwait(collected, before);
    return isAwaited ? { state: "pending" } : undefined;
  }

  /**
   * Whether to start waiting for a member that became alive. The origin waits for a member that was
   * unreachable. It waits for a new member only if the batch is not held, because the members of a held batch
   * are fixed at issue.
   */
  #shouldAwait(
    { held, isTargetFixed }: CollectedBatch,
    before: MemberProgress | undefined,
  ): boolean {
    if (before?.state === "unreached") return true;
    const leftOut = before?.state === "skipped" && before.reason === "not_alive";
    return !held && (leftOut || (before === undefined && !isTargetFixed));
  }

  /** Stores a member's progress in memory, and updates the counts that depend on it. */
  #updateMemory(
    collected: CollectedBatch,
    change: { readonly node: string; readonly progress: MemberProgress },
  ): void {
    const { node, progress } = change;
    const before = collected.members.get(node);
    collected.members.set(node, progress);
    this.#updateAwayDeadline(collected, change);
    const bytes = progressBytes(progress) - progressBytes(before);
    collected.bytes += bytes;
    this.#bytes += bytes;
    collected.unsettled += openCount(progress) - openCount(before);
    if (collected.unsettled > 0) this.#open.add(collected);
    else this.#open.delete(collected);
  }

  #updateAwayDeadline(
    collected: CollectedBatch,
    { node, progress }: { readonly node: string; readonly progress: MemberProgress },
  ): void {
    const awayMs = progress.state === "running" ? progress.awayMs : undefined;
    if (awayMs === undefined) collected.awayUntilMs.delete(node);
    else collected.awayUntilMs.set(node, this.#context.clock.nowMs() + awayMs);
  }

  #evictOldest(newest: CollectedBatch): void {
    const { maxCollections, maxCollectedBytes } = this.#context.settings;
    const full = (): boolean => this.#all.size > maxCollections || this.#bytes > maxCollectedBytes;
    if (!full()) return;
    const oldestFirst = [...this.#all.values()];
    const settled = oldestFirst.filter(({ unsettled }) => unsettled === 0);
    const finalFirst = [
      ...settled.filter(({ expired }) => expired),
      ...settled.filter(({ expired }) => !expired),
      ...oldestFirst.filter(({ unsettled }) => unsettled > 0),
    ];
    for (const collected of finalFirst) {
      if (!full()) return;
      if (collected === newest) continue;
      this.#drop(collected.batchId);
      this.#forgotten++;
    }
  }
}

function awaitsStage({ rollout, members, due }: CollectedBatch, name: string): boolean {
  return !!rollout?.delayMs && members.get(name)?.state === "pending" && !due.has(name);
}

function openCount(progress: MemberProgress | undefined): number {
  return progress === undefined || isSettled(progress) ? 0 : 1;
}

function progressBytes(progress: MemberProgress | undefined): number {
  return progress?.state === "done" ? progress.report.length : 0;
}
