/**
 * The events that a daemon publishes, and the subscribers that log them.
 * @module
 */
import type { ReadBody } from "../model/body.ts";
import { endText, isSuccess } from "../model/check.ts";
import type { BatchId } from "../model/id.ts";
import type { Report } from "../model/report.ts";
import type { EventBus } from "../base/event_bus.ts";
import type { BatchAccepted, GossipEvent } from "../gossip/batches/types.ts";
import type { Log } from "../base/platform/runtime.ts";
import type { PublishedEdit } from "../model/views/author.ts";
import type { ScheduleEvent } from "../model/views/schedule_model.ts";
import { SILENCED_NOTE } from "../monitoring/silences/report_notes.ts";

/** What happened to the run of a batch on this node. */
export type RunEvent =
  | {
    readonly type: "batch_done";
    readonly batchId: BatchId;
    readonly report: Report;
    readonly durationMs: number;
  }
  | {
    /** The node stops while a detached action runs or the batch waits; its next session resumes it. */
    readonly type: "batch_handed_over";
    readonly batchId: BatchId;
  }
  | { readonly type: "batch_waiting"; readonly batchId: BatchId }
  | { readonly type: "batch_resumed"; readonly batchId: BatchId; readonly actions: number };

/** What has changed in the core or in a store. */
export type StateEvent =
  | { readonly type: "member_changed"; readonly name: string }
  /** The replicated maps of this node have become current since its start. */
  | { readonly type: "caught_up" }
  /** The encryption keys of this node have changed. */
  | { readonly type: "keys_changed" }
  /** This node has received a new version of an entry that an operator wrote. */
  | { readonly type: "operator_entry" }
  /** The record or the lease of an aborted deployment has changed. */
  | { readonly type: "rollback_changed" }
  /** This node has published new tags. */
  | { readonly type: "tags_changed" }
  /**
   * A silence or the drain of this node may have begun or ended, or the runs after such an end have finished.
   */
  | { readonly type: "holds_changed" }
  /** An operator has removed a maintenance that covered this node. */
  | { readonly type: "maintenance_removed" }
  /** The trusted keys or the countersignatures may have changed. */
  | { readonly type: "trust_changed" }
  /** This node does not trust a batch and will never run it, so later batches need not wait for it. */
  | { readonly type: "batch_excluded"; readonly batchId: BatchId };

/** The events of dissemination, with the decoded body of an accepted batch, and those of runs. */
export type DaemonEvent =
  | Exclude<GossipEvent, BatchAccepted>
  | BatchAccepted & { readonly body: ReadBody }
  | RunEvent
  | StateEvent
  | PublishedEdit
  | ScheduleEvent;

/** Where the modules of a daemon publish and subscribe. */
export type DaemonEvents = EventBus<DaemonEvent>;

/** Logs the events of batches that concern an operator. */
export function logBatches(events: DaemonEvents, log: Log): void {
  events.on("batch_accepted", ({ type, batch, targeted }) => {
    const fields = { origin: batch.origin.name, runsHere: targeted };
    log.write("info", type, `accepted batch ${batch.id}`, fields);
  });
  events.on("batch_refused", ({ type, batchId, reason, origin, from }) => {
    log.write("warn", type, `refused batch ${batchId}: ${reason}`, { origin, from });
  });
  events.on("progress", ({ batchId, node, progress }) => {
    if (progress.state !== "refused") return;
    const message = `a member refuses batch ${batchId}: ${progress.reason}`;
    log.write("warn", "batch_refused_by_member", message, { member: node });
  });
  events.on("batch_done", ({ type, batchId, report, durationMs }) => {
    for (const note of report.type === "checks" ? report.notes ?? [] : []) {
      const event = note.startsWith(SILENCED_NOTE) ? "batch_under_silence" : "batch_out_of_order";
      log.write("warn", event, `batch ${batchId} ${note}`);
    }
    log.write("info", type, `ran batch ${batchId}`, { ...countsOf(report), durationMs });
  });
  events.on("batch_handed_over", ({ type, batchId }) => {
    const message = `batch ${batchId} continues when this node starts again`;
    log.write("info", type, message);
  });
  events.on("batch_waiting", ({ type, batchId }) => {
    log.write("info", type, `batch ${batchId} waits for earlier batches`);
  });
  events.on("batch_resumed", ({ type, batchId, actions }) => {
    const message = `batch ${batchId} continues after a restart`;
    log.write("info", type, message, { actions });
  });
}

function countsOf(report: Report): Readonly<Record<string, number | string>> {
  if (report.type !== "checks") return { outcome: report.outcome.status };
  const { results } = report;
  return {
    checks: results.length,
    notPassing: results.filter(({ outcome }) => !isSuccess(outcome)).length,
    repaired: results.filter(({ outcome }) => outcome.status === "repaired").length,
    actions: results.filter(({ action }) => action !== undefined).length,
  };
}

/** Logs each repair, and the beginning of each block of a repair. Other runs are not logged. */
export function logRepairs(events: DaemonEvents, log: Log): void {
  events.on("repair_started", ({ type, schedule, check, result }) => {
    log.write("info", type, "starting a repair", {
      schedule,
      check,
      reason: result.outcome.reason,
    });
  });
  events.on("repair_ended", ({ type, schedule, check, result: { outcome, action } }) => {
    const fields = {
      schedule,
      check,
      outcome: outcome.status,
      action: action && endText(action.end),
    };
    log.write(outcome.status === "repaired" ? "info" : "warn", type, "a repair has ended", fields);
  });
  const logged = new Map<string, ReadonlyMap<string, string>>();
  events.on("schedule_ran", ({ schedule, held }) => {
    for (const { check, why } of held) {
      if (logged.get(schedule)?.get(check) === why) continue;
      log.write("warn", "repair_held", "a failing check is not repaired", { schedule, check, why });
    }
    logged.set(schedule, new Map(held.map(({ check, why }) => [check, why])));
  });
}
