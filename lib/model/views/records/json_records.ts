/**
 * Builds the JSON objects of `-output json` and `-output jsonl`; their types are in `json_types.ts`.
 * @module
 */
import type { Sender } from "../../sender.ts";
import { isTooOld } from "../../../base/features.ts";
import type { ActionResult, CheckResult, CommandOutput } from "../../check.ts";
import { parsePerformance } from "../../performance.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { memberStateName, type RolloutStanding } from "../../progress.ts";
import type { BatchEnd, BatchInfo, BatchState, MemberInfo, NameConflict } from "../read_model.ts";
import type { Target } from "../../target.ts";
import { parseExpression, type TargetExpression } from "../../target_expression.ts";
import { formatAddress } from "../../../base/address.ts";
import type { Problem } from "../../../base/errors.ts";
import { conflictText } from "../text/batch_status.ts";
import type { ArrivedResults } from "../report_format.ts";
import { jsonText } from "../../../base/printable.ts";
import { type BatchReport, owedNodes } from "../batch_report.ts";
import { listedVerdict, skippedCount } from "../verdict.ts";
import { isoTime } from "../text/times.ts";
import type {
  ActionRecord,
  BatchRecord,
  CancellationRecord,
  ConflictRecord,
  MemberRecord,
  NodeRecord,
  OutcomeRecord,
  ReportRecord,
  ResultRecord,
  RolloutRecord,
  SenderRecord,
  SentRecord,
  StateRecord,
  TargetRecord,
  Time,
  TokenRecord,
} from "./json_types.ts";
import { type NodeResults, summaryNames } from "../node_results.ts";
import { withoutStaleCodes } from "../../outcome_code.ts";
import { wholeOutput } from "../../excerpts.ts";

/** A value as an indented JSON document. */
export function jsonDocument(value: unknown): string {
  return `${jsonText(value, { indent: 2 })}\n`;
}

/** Values as JSON Lines. */
export function jsonLines(values: readonly unknown[]): string {
  return values.map((value) => `${jsonText(value)}\n`).join("");
}

/** The record of one outcome on one node. */
export function resultRecord(
  result: CheckResult,
  from: Omit<ArrivedResults, "results">,
): ResultRecord {
  return {
    batch: from.batchId,
    node: from.node,
    provisional: from.provisional || undefined,
    ...outcomeRecord(result),
  };
}

/** Members of a batch, and what is known of the batch. */
export type BatchMembers = Pick<BatchReport, "batchId" | "state" | "nodes" | "owed">;

/**
 * A record for each member without a report. One more record follows if the results are partial, the daemon
 * has not joined its cluster, or targeted members have left.
 */
export function missingRecords(batch: BatchMembers): (ResultRecord | PartialRecord)[] {
  const missing = batch.nodes.filter(({ state }) => state !== "done").map((progress) => {
    const { node, state, ...rest } = nodeRecord(progress, batch);
    return { batch: batch.batchId, node, status: state, ...rest };
  });
  const partial = partialRecord(batch);
  return partial === undefined ? missing : [...missing, partial];
}

/** The document of `check -no-wait`; `nodes` are the members that were not alive. */
export function sentRecord(batch: BatchMembers & { readonly batchId: string }): SentRecord {
  const inState = (wanted: NodeResults["state"]) =>
    batch.nodes.filter(({ state }) => state === wanted).map((node) => nodeRecord(node, batch));
  const unreached = inState("unreached");
  const leftOut = inState("skipped");
  return {
    batch: batch.batchId,
    unreached: unreached.length === 0 ? undefined : unreached,
    left_out: leftOut.length === 0 ? undefined : leftOut,
    ...leftFields(batch.state),
    unjoined_peers: batch.state?.unjoinedPeers,
  };
}

/** A record for each name that two live nodes have: one of them takes no part in the batch. */
export function conflictResults({ batchId, state }: BatchReport): ResultRecord[] {
  return (state?.conflicts ?? []).map((conflict) => ({
    batch: batchId,
    node: conflict.name,
    status: "unanswered",
    reason: conflictText(conflict),
  }));
}

/** The line of `jsonl` that says why members are missing from a batch. */
export type PartialRecord = Pick<
  ReportRecord,
  "batch" | "partial" | "origin" | "left" | "left_owed_until" | "unjoined_peers"
>;

function partialRecord({ batchId, state }: BatchMembers): PartialRecord | undefined {
  if (state === undefined || !(state.partial || state.left || state.unjoinedPeers)) {
    return undefined;
  }
  return {
    batch: batchId,
    ...(state.partial && { partial: true, origin: state.origin }),
    ...leftFields(state),
    unjoined_peers: state.unjoinedPeers,
  };
}

/** The document of a batch. */
export function reportRecord(report: BatchReport): ReportRecord {
  const { nodes, answered, unreached, refused, unanswered } = report.counts;
  const { passed, repaired, warnings, failed, errors, skipped } = report.counts;
  return {
    batch: report.batchId,
    dry_run: report.dryRun || undefined,
    verdict: report.verdict,
    exit_status: report.exitCode,
    summary: {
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
      skipped_nodes: skippedCount(report.counts),
      owed: report.owed.size,
    },
    elapsed_ms: round(report.elapsedMs),
    ...(report.state && stateRecord(report.state)),
    nodes: report.nodes.map((progress) => nodeRecord(progress, report)),
  };
}

/** The document of `cancel`. */
export function cancelRecord(
  { batchId, ended, origin }: { batchId: string; ended?: BatchEnd; origin?: string },
): CancellationRecord {
  return {
    batch: batchId,
    cancelled: true,
    ended: ended && true,
    origin,
  };
}

/** The record of one member. */
export function memberRecord(member: MemberInfo): MemberRecord {
  return {
    name: member.name,
    address: formatAddress(member.address),
    state: member.state,
    tags: member.tags,
    facts: member.facts,
    gossipcheck: member.runsGossipcheck,
    version: member.version,
    too_old: isTooOld(member) || undefined,
    ephemeral: member.ephemeral,
    requires_signatures: member.requiresSignatures,
    unsupported: member.unsupported,
    degraded: member.degraded,
    indirect: member.indirect,
    unreachable: member.unreachable,
    name_conflict: member.conflict && formatAddress(member.conflict),
    self: member.self,
  };
}

/** The record of one batch in the list. */
export function batchRecord(batch: BatchInfo): BatchRecord {
  const { counts } = batch;
  return {
    batch: batch.batchId,
    issued_at: isoTime(batch.issuedAtMs),
    checks: summaryNames(batch.summary),
    dry_run: (batch.summary.type === "checks" && batch.summary.dryRun) || undefined,
    verdict: listedVerdict(batch),
    ...stateRecord(batch),
    origin: batch.origin,
    counts: counts && {
      targeted: counts.targeted,
      answered: counts.answered,
      unreached: counts.unreached,
      owed: counts.owed,
      skipped: counts.skipped,
      refused: counts.refused,
      not_passing: counts.notPassing,
      ...(counts.repaired !== undefined && { repaired: counts.repaired }),
      ...(counts.planned !== undefined && { planned: counts.planned }),
      ...(counts.changes !== undefined && { changes: counts.changes }),
      ...(counts.waiting !== undefined && { waiting: counts.waiting }),
    },
    ...batch.causes && { causes: batch.causes.map(outcomeRecord) },
  };
}

function stateRecord(state: BatchState): StateRecord {
  const { origin, partial, target, expiresAtMs, cancelled, signer, rollout, conflicts } = state;
  return {
    origin,
    partial: partial || undefined,
    command: state.command,
    sender: state.sender && senderRecord(state.sender),
    target: targetRecord(target),
    expires_at: expiryOf(expiresAtMs),
    cancelled,
    signer,
    rollout: rollout && rolloutRecord(rollout),
    ...leftFields(state),
    name_conflicts: conflicts?.map(conflictRecord),
    unjoined_peers: state.unjoinedPeers,
  };
}

function leftFields(state: BatchState | undefined): Pick<StateRecord, "left" | "left_owed_until"> {
  const isOwed = owedNodes([], state).size > 0;
  return { left: state?.left, left_owed_until: isOwed ? expiryOf(state?.expiresAtMs) : undefined };
}

function targetRecord({ where, nodes = [] }: Target): TargetRecord {
  const tags = where === undefined ? [] : tagConditions(parseExpression(where));
  return { where: where ?? "", tags, nodes };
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

function rolloutRecord(rollout: RolloutStanding): RolloutRecord {
  const { stage, stages, failures, maxFailures, stopped, paused, objection } = rollout;
  return {
    stage,
    stages,
    failures,
    max_failures: maxFailures,
    stopped,
    paused: paused || undefined,
    objection,
  };
}

/** The record of a named token. */
export function tokenRecord(
  token: Omit<TokenRecord, "created_at"> & {
    readonly createdAtMs: number;
    readonly expiresAtMs?: number;
  },
): TokenRecord {
  const { name, role, author, refusal, createdAtMs, expiresAtMs, paths } = token;
  return {
    name,
    role,
    author,
    refusal,
    created_at: isoTime(createdAtMs),
    ...(expiresAtMs !== undefined && { expires_at: isoTime(expiresAtMs) }),
    ...(paths && { paths }),
  };
}

/** The record of an error in a check file, with its properties in a fixed order. */
export function problemRecord({ file, line, column, check, field, message }: Problem): Problem {
  return { file, line, column, check, field, message };
}

/** The record of one outcome, without its batch and node. */
export function outcomeRecord(result: CheckResult): OutcomeRecord {
  const { check, outcome, durationMs, action, title, description, performance, output } = result;
  const { privateSpan: _, ...shown } = withoutStaleCodes(outcome);
  return {
    check,
    title,
    description,
    meta: result.meta,
    ...shown,
    performance: performance === undefined ? undefined : parsePerformance(performance),
    ...(output && outputRecord(output)),
    validate_output: result.validateOutput,
    undone: result.isUndone,
    ...result.copy && { copy: result.copy },
    duration_ms: round(durationMs),
    action: action && actionRecord(action),
  };
}

function outputRecord(output: CommandOutput): Partial<OutcomeRecord> {
  const { text, end = "", binary, digest, status } = output;
  const { droppedBytes } = binary ?? output;
  const droppedAt = binary ? binary.bytes.length / 2 : utf8Length(text);
  return {
    output: text + end,
    output_base64: binary?.bytes.toBase64(),
    dropped_bytes: droppedBytes,
    dropped_at: droppedBytes === 0 ? undefined : droppedAt,
    output_digest: digest,
    exit_status: status,
  };
}

function actionRecord(action: ActionResult): ActionRecord {
  const { type, ...more } = action.end;
  return {
    end: type,
    ...more,
    output: wholeOutput(action),
    dropped_bytes: action.droppedBytes,
    duration_ms: round(action.durationMs) ?? 0,
  };
}

function nodeRecord(
  progress: NodeResults,
  from: { readonly owed: ReadonlySet<string>; readonly state?: BatchState },
): NodeRecord {
  const owed_until = from.owed.has(progress.node) ? expiryOf(from.state?.expiresAtMs) : undefined;
  return { ...partRecord(progress), owed_until };
}

function expiryOf(expiresAtMs: number | undefined): Time | null | undefined {
  if (expiresAtMs === undefined) return undefined;
  return expiresAtMs === 0 ? null : isoTime(expiresAtMs);
}

function partRecord(progress: NodeResults): NodeRecord {
  const { node } = progress;
  switch (progress.state) {
    case "pending":
      return { node, state: "unanswered" };
    case "running":
      return {
        node,
        state: "unanswered",
        detached: !!progress.awayMs || undefined,
        running: true,
        waits_for: progress.waitsFor,
        blocker: progress.blocker,
        phase: progress.phase,
      };
    case "unreached":
      return { node, state: "unreached", member_state: memberStateName(progress.memberState) };
    case "skipped":
      return { node, state: "skipped", skip_reason: progress.reason };
    case "refused":
      return { node, state: "refused", reason: progress.reason };
    case "done":
      return {
        node,
        state: "done",
        provisional: progress.provisional || undefined,
        notes: progress.notes,
        results: progress.results.map(outcomeRecord),
      };
    default:
      return progress satisfies never;
  }
}

function round(durationMs: number | undefined): number | undefined {
  return durationMs === undefined ? undefined : Math.round(durationMs * 1_000) / 1_000;
}

function senderRecord({ command: _, ...record }: Sender): SenderRecord {
  return record;
}
