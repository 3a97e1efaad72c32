/**
 * Builds the JSON objects of `-output json` and `-output jsonl`; their types are in `json_types.ts`.
 * @module
 */
import type { ActionResult, CheckResult } from "../batch/check.ts";
import { parsePerformance } from "../batch/performance.ts";
import type { RolloutStanding } from "../batch/progress.ts";
import type { BatchLine, BatchState, MemberLine, NameConflict } from "./read_model.ts";
import type { Target } from "../batch/target.ts";
import { parseExpression, type TargetExpression } from "../batch/target_expression.ts";
import { formatAddress } from "../address.ts";
import type { Problem } from "../errors.ts";
import { conflictText, memberStateName } from "./text/batch_status.ts";
import type { OutputEvent } from "./report_format.ts";
import { type BatchReport, owedNodes, skippedCount } from "./batch_report.ts";
import type {
  ActionRecord,
  BatchRecord,
  CancelRecord,
  ConflictRecord,
  KeyRecord,
  MemberRecord,
  NodeRecord,
  ReportRecord,
  ResultRecord,
  RolloutRecord,
  SentRecord,
  StateRecord,
  TargetRecord,
} from "./json_types.ts";
import { type NodeResults, summaryNames } from "./node_results.ts";

/** The record of one outcome on one node. */
export function resultRecord(
  result: CheckResult,
  from: { batchId?: string; node: string; provisional?: boolean },
): ResultRecord {
  return {
    ...optional("batch", from.batchId),
    node: from.node,
    ...(from.provisional ? { provisional: true } : {}),
    ...outcomeRecord(result),
  };
}

/** The record of a node without a report; undefined for a node that reported. */
export function missingRecord(
  progress: NodeResults,
  from: { batchId?: string; owed: ReadonlySet<string>; state?: BatchState },
): ResultRecord | undefined {
  if (progress.state === "done") return undefined;
  const { node, state, ...rest } = nodeRecord(progress, from);
  return { ...optional("batch", from.batchId), node, status: state, ...rest } as ResultRecord;
}

/** The document of `check -no-wait`. */
export function sentRecord(
  { batchId, missing, state }: OutputEvent & { type: "sent" },
): SentRecord {
  const from = { owed: owedNodes(missing, state), ...(state && { state }) };
  const inState = (wanted: NodeResults["state"]) =>
    missing.filter((progress) => progress.state === wanted)
      .map((progress) => nodeRecord(progress, from));
  const [unreached, leftOut] = [inState("unreached"), inState("skipped")];
  return {
    batch: batchId,
    ...(unreached.length === 0 ? {} : { unreached }),
    ...(leftOut.length === 0 ? {} : { left_out: leftOut }),
    ...optional("unjoined_peers", state?.unjoinedPeers),
  };
}

/** A record for each name that two live nodes have: one of them has no part in the batch. */
export function conflictResults({ batchId, state }: BatchReport): ResultRecord[] {
  return (state?.conflicts ?? []).map((conflict) => ({
    ...optional("batch", batchId),
    node: conflict.name,
    status: "unanswered",
    reason: conflictText(conflict),
  }));
}

/**
 * The record that says that a batch's results are a part only, or that the daemon is not in its
 * cluster; undefined if neither is so.
 */
export function partialRecord(
  { batchId, state }: { readonly batchId?: string; readonly state?: BatchState },
): Pick<ReportRecord, "batch" | "partial" | "origin" | "unjoined_peers"> | undefined {
  if (state?.partial !== true && state?.unjoinedPeers === undefined) return undefined;
  return {
    ...optional("batch", batchId),
    ...(state.partial === true ? { partial: true, ...optional("origin", state.origin) } : {}),
    ...optional("unjoined_peers", state.unjoinedPeers),
  };
}

/** The document of `cancel`. */
export function cancelRecord(
  { batchId, ended, origin }: OutputEvent & { type: "cancelled" },
): CancelRecord {
  return {
    ...{ batch: batchId, cancelled: true },
    ...(ended === undefined ? {} : { ended: true }),
    ...optional("origin", origin),
  };
}

/** The document of a batch. */
export function reportRecord(
  { report, dryRun = false }: OutputEvent & { type: "report" },
): ReportRecord {
  const { nodes, answered, unreached, refused, unanswered } = report.counts;
  const { passed, repaired, warnings, failed, errors, skipped } = report.counts;
  return {
    ...optional("batch", report.batchId),
    ...(dryRun ? { dry_run: true } : {}),
    exit_status: report.exitStatus,
    summary: {
      ...{
        nodes,
        answered,
        unreached,
        refused,
        unanswered,
        passed,
        repaired,
        warnings,
        failed,
        errors,
        skipped,
      },
      skipped_nodes: skippedCount(report.counts),
      owed: report.owed.size,
    },
    ...optional("elapsed_ms", round(report.elapsedMs)),
    ...(report.state === undefined ? {} : stateRecord(report.state)),
    nodes: report.nodes.map((progress) => nodeRecord(progress, report)),
  };
}

/** The record of one member. */
export function memberRecord(member: MemberLine): MemberRecord {
  return {
    name: member.name,
    address: formatAddress(member.address),
    state: member.state,
    tags: member.tags,
    ...optional("facts", member.facts),
    gossipcheck: member.runsGossipcheck,
    ...optional("version", member.version),
    ...optional("unsupported", member.unsupported),
    ...optional("degraded", member.degraded),
    ...optional("name_conflict", member.conflict && formatAddress(member.conflict)),
    self: member.self,
  };
}

/** The record of one batch in the list. */
export function batchRecord(batch: BatchLine): BatchRecord {
  const { counts } = batch;
  return {
    batch: batch.batchId,
    issued_at: isoTime(batch.issuedAtMs),
    checks: summaryNames(batch.summary),
    ...(batch.summary.type === "checks" && batch.summary.dryRun ? { dry_run: true } : {}),
    ...stateRecord(batch),
    origin: batch.origin,
    ...optional(
      "counts",
      counts === undefined ? undefined : {
        targeted: counts.targeted,
        answered: counts.answered,
        unreached: counts.unreached,
        owed: counts.owed,
        skipped: counts.skipped,
        refused: counts.refused,
        not_passing: counts.notPassing,
      },
    ),
  };
}

function stateRecord(state: BatchState): StateRecord {
  const { origin, partial, target, expiresAtMs, cancelled, signer, rollout, conflicts } = state;
  return {
    ...optional("origin", origin),
    ...(partial === true ? { partial } : {}),
    target: targetRecord(target),
    ...(expiresAtMs === undefined
      ? {}
      : { expires_at: expiresAtMs === 0 ? null : isoTime(expiresAtMs) }),
    cancelled,
    ...optional("signer", signer),
    ...optional("rollout", rollout && rolloutRecord(rollout)),
    ...optional("name_conflicts", conflicts?.map(conflictRecord)),
    ...optional("unjoined_peers", state.unjoinedPeers),
  };
}

function targetRecord({ where, nodes = [] }: Target): TargetRecord {
  const tags = where === undefined ? [] : tagConditions(parseExpression(where));
  return { where: where ?? "", ...optional("tags", tags), nodes };
}

/** An expression as a list of `NAME=VALUE` and `NAME!=VALUE`; undefined if it has no such form. */
function tagConditions(expression: TargetExpression): string[] | undefined {
  if (expression.type === "all") {
    const parts = expression.of.map(tagConditions);
    return parts.every((part) => part !== undefined) ? parts.flat() : undefined;
  }
  if (expression.type !== "condition") return undefined;
  const { name, operator, value } = expression;
  const isTag = (operator === "=" || operator === "!=") && !/[=!]/.test(name);
  return isTag ? [`${name}${operator}${value}`] : undefined;
}

function conflictRecord({ name, member, other }: NameConflict): ConflictRecord {
  return { node: name, addresses: [formatAddress(member), formatAddress(other)] };
}

function rolloutRecord({ maxFailures, ...rollout }: RolloutStanding): RolloutRecord {
  const { stage, stages, failures, stopped } = rollout;
  return { stage, stages, failures, max_failures: maxFailures, stopped };
}

/** The record of a generated key; with its secret only if it was not written to a file. */
export function keyRecord(made: OutputEvent & { type: "key_made" }): KeyRecord {
  const { file, text, fingerprint, trusted } = made;
  return {
    ...(file === undefined ? { key: text.trimEnd() } : { file }),
    ...optional("fingerprint", fingerprint),
    ...optional("trusted_key", trusted),
  };
}

/** The record of an error in a check file, with its properties in a fixed order. */
export function problemRecord({ file, line, column, check, field, message }: Problem): Problem {
  return {
    ...optional("file", file),
    ...optional("line", line),
    ...optional("column", column),
    ...optional("check", check),
    ...optional("field", field),
    message,
  };
}

function outcomeRecord(result: CheckResult): Omit<ResultRecord, "batch" | "node"> {
  const { check, outcome, durationMs, action, title, description, performance, output } = result;
  return {
    check,
    ...optional("title", title),
    ...optional("description", description),
    ...outcome,
    ...optional(
      "performance",
      performance === undefined ? undefined : parsePerformance(performance),
    ),
    ...optional("output", output?.text),
    ...optional("dropped_bytes", output?.droppedBytes),
    ...optional("duration_ms", round(durationMs)),
    ...optional("action", action === undefined ? undefined : actionRecord(action)),
  };
}

function actionRecord(action: ActionResult): ActionRecord {
  const { type, ...more } = action.end;
  return {
    end: type,
    ...more,
    output: action.output,
    dropped_bytes: action.droppedBytes,
    duration_ms: round(action.durationMs) ?? 0,
  };
}

function nodeRecord(
  progress: NodeResults,
  from: { readonly owed: ReadonlySet<string>; readonly state?: BatchState },
): NodeRecord {
  const expiresAtMs = from.state?.expiresAtMs;
  const isOwed = expiresAtMs !== undefined && from.owed.has(progress.node);
  return {
    ...partRecord(progress),
    ...(isOwed ? { owed_until: expiresAtMs === 0 ? null : isoTime(expiresAtMs) } : {}),
  };
}

function partRecord(progress: NodeResults): NodeRecord {
  const { node } = progress;
  switch (progress.state) {
    case "pending":
      return { node, state: "unanswered" };
    case "running":
      return {
        ...{ node, state: "unanswered" },
        ...(progress.awayMs === undefined ? {} : { detached: true }),
      };
    case "unreached":
      return { node, state: "unreached", member_state: memberStateName(progress.memberState) };
    case "skipped":
      return { node, state: "skipped", skip_reason: progress.reason };
    case "refused":
      return { node, state: "refused", reason: progress.reason };
    case "done":
      return {
        ...{ node, state: "done" },
        ...(progress.provisional ? { provisional: true } : {}),
        results: progress.results.map(outcomeRecord),
      };
    default:
      return progress satisfies never;
  }
}

/** An object with the property, or without it if the value is undefined. */
function optional<K extends string, T>(key: K, value: T | undefined): { [P in K]?: T } {
  return (value === undefined ? {} : { [key]: value }) as { [P in K]?: T };
}

function round(durationMs: number | undefined): number | undefined {
  return durationMs === undefined ? undefined : Math.round(durationMs * 1_000) / 1_000;
}

/**
 * Formats a time in ISO 8601; in Unix milliseconds if a daemon's clock is beyond the range of
 * `Date`.
 */
function isoTime(timeMs: number): string {
  return Math.abs(timeMs) <= 8.64e15 ? new Date(timeMs).toISOString() : String(timeMs);
}
