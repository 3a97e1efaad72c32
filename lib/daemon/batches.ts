/**
 * The part of a daemon that orders and runs the batches that it accepts.
 * @module
 */
import { LineSender } from "./api/followed_lines.ts";
import { makePhaseSender } from "./api/member_phases.ts";
import { StoredInputs } from "./api/stored_inputs.ts";
import { GossipcheckError, UsageError } from "../base/errors.ts";
import type { Batch } from "../model/batch.ts";
import { summaryOf } from "../model/body.ts";
import type { Outcome } from "../model/check.ts";
import type { TagChange } from "../model/tag_change.ts";
import type { Silences } from "../monitoring/silences/silences.ts";
import { coversMember } from "../model/views/silence_model.ts";
import { BatchOrder } from "./order/batch_order.ts";
import { BatchRuns, type BatchRunsOptions } from "./batches/batch_runs.ts";
import type { Catalog } from "../operations/schedules/catalog.ts";
import type { Core } from "./core.ts";
import { EarlierBatches } from "./batches/earlier_batches.ts";
import { FirstJoin } from "./batches/first_join.ts";
import { logBatches } from "./events.ts";
import type { GuardedRuns } from "./batches/guarded_runs.ts";
import { OriginAges } from "./batches/origin_ages.ts";
import { OriginClocks } from "./batches/origin_clocks.ts";
import { OrphanedRollouts } from "./batches/orphaned_rollouts.ts";
import { TrackedBatches, type TrackedBatchesOptions } from "./batches/tracked_batches.ts";
import type { Running } from "./running.ts";
import { withStoredChecks } from "./batches/stored_dry_runs.ts";

/** The parts of a daemon that its batches use. */
export interface BatchParts extends Running {
  readonly silences: Pick<Silences, "own">;
  readonly guarded: GuardedRuns;
  readonly catalog: Pick<Catalog, "get">;
}

/** The batches of a daemon. */
export class Batches {
  readonly #core: Core;

  readonly order: BatchOrder;
  readonly inputs: StoredInputs;
  readonly runs: TrackedBatches;

  constructor(core: Core, { runner, detached, values, silences, guarded, catalog }: BatchParts) {
    const { node, events, common, resources: { name, settings, state, trust } } = core;
    const { clock, timers, log, calls, records } = common;
    const { dissemination, keys } = node;
    this.#core = core;

    events.on("batch_accepted", ({ batch, body: sent, targeted, cancelled }) => {
      const body = withStoredChecks(sent, catalog);
      trust.accepted(batch, { runsHere: targeted, summary: summaryOf(body) });
      if (batch.origin.name === name && "checks" in body) this.inputs.keep(batch.id, body.checks);
      this.order.accepted(batch, { body, targeted });
      if (targeted) this.runs.begin(batch, body, cancelled);
    });
    events.on("batch_refused", (event) => trust.refused(event));
    logBatches(events, log);
    events.on("batch_expired", ({ batchId }) => keys.expired(batchId));
    this.order = new BatchOrder({ ...common, node, events, hasState: !!state.wasInUse });
    const clocks = new OriginClocks({ node: name, clock, origins: dissemination });
    this.inputs = new StoredInputs({
      calls,
      timers,
      records: records("batch_inputs"),
      hasBatch: (id) => dissemination.batch(id) !== undefined,
    });
    events.on("batch_expired", () => this.inputs.prune());
    const firstJoin = new FirstJoin({
      records: records("first_start"),
      hadMembers: (state.known?.addresses().length ?? 0) > 0,
      clock: node.lag.suspendClock,
    });
    events.on("member_changed", ({ name: member }) => {
      if (member !== name && common.members.isUp(member)) firstJoin.note();
    });
    const ages = new OriginAges({ batches: dissemination, calls, clock: node.lag.suspendClock });
    const options: BatchRunsOptions & Omit<TrackedBatchesOptions, "runs"> = {
      events,
      queue: this.order.queue,
      ageMs: (id) => dissemination.ageMs(id),
      ageClock: node.lag.suspendClock,
      ages,
      earlier: new EarlierBatches({
        node,
        ages,
        hasLostState: () => !state.wasInUse && node.hasRefuted,
        firstJoin,
        isEphemeral: settings.ephemeral ?? false,
        clock,
      }),
      origins: {
        of: (batch) => ({
          ...clocks.of(batch),
          fetchInput: (input, signal) => this.inputs.fetch(batch.origin.name, input, signal),
          follow: () =>
            new LineSender({ origin: batch.origin.name, batchId: batch.id }, calls, timers),
        }),
      },
      runner,
      orphans: new OrphanedRollouts({
        events,
        dissemination,
        isMember: (member) => node.membership.member(member) !== undefined,
        isForgotten: (member) => core.forgotten.names.includes(member),
        records: records("orphaned_rollouts"),
        log,
      }),
      guarded,
      values,
      silences: () => silences.own("repairs").filter((each) => coversMember(each, name)),
      detached,
      keys,
      changeTags: (batch, changes) => this.#changeTags(batch, changes),
      trust,
      isOwn: (id) => dissemination.progress(id) !== undefined,
      store: state.batches,
      enterPhase: makePhaseSender(calls),
      report: (id, report) => dissemination.report(id, report),
      clock,
      timers,
    };
    this.runs = new TrackedBatches({ ...options, runs: new BatchRuns(options) });
  }

  /** Continues the batches of the last session. `detachedIds` are the actions of its schedules. */
  resume(detachedIds: readonly string[]): void {
    const { node: { dissemination }, resources: { state } } = this.#core;
    this.runs.resume(state.resumable ?? [], (id) => dissemination.isCancelled(id), detachedIds);
    this.order.queue.restore(() => this.runs.requeue(state.queued ?? [], dissemination));
  }

  /** Starts no more batches. */
  close(): void {
    this.order.queue.close();
  }

  /** Runs the batch of `gcheck tags`, if the policy allows it: audited, stored, then published. */
  async #changeTags(batch: Batch, changes: readonly TagChange[]): Promise<Outcome> {
    const { tags, node, common: { log }, resources: { trust } } = this.#core;
    try {
      const refusal = trust.tagsRefusal(node.dissemination.progress(batch.id) !== undefined);
      if (refusal !== undefined) {
        throw new UsageError(`${refusal}; change the tags in its configuration`);
      }
      await tags.change(changes, (next) => {
        node.checkTags(next, { keepsFacts: true });
        trust.tagsChanging(batch, Object.fromEntries(next));
      });
    } catch (error) {
      if (!(error instanceof GossipcheckError)) throw error;
      return { status: "error", reason: `not changed: ${error.message}` };
    }
    this.#core.publishTags();
    const shown = Array.from(tags.tags, (tag) => tag.join("=")).join();
    log.write("info", "tags_changed", "changed the tags of this node", { tags: shown });
    return { status: "pass" };
  }
}
