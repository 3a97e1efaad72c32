/**
 * The state of a batch and of its members, and its outputs grouped with their differences.
 * @module
 */
import { DOWN } from "../../../../model/views/view/labels.ts";
import { structuredPatch } from "../../../../base/npm/diff.ts";
import type {
  BatchRecord,
  NodeRecord,
  ReportRecord,
  StateRecord,
} from "../../../../model/views/records/json_types.ts";
import { findEffect } from "../../../../model/views/changes.ts";
import { waitText } from "../../../../model/views/text/waits.ts";
import { describePhase } from "../../../../model/views/text/phases.ts";
import type { Verdict } from "../../../../model/views/verdict.ts";
import { compareTones, outcomeTone, succeeded, type Tone, TONES } from "./tones.ts";
import { counted, groupsOf, listText, spanText } from "./words.ts";

/** Outputs that differ in more lines are shown whole. */
const DIFFERENCES_MAX_LINES = 200;
/** A batch in the text of a wait. */
const NAMED_BATCH = /\bbatch ([0-9A-Z]{26})\b/;

/** A state, for a badge. */
export interface Labelled {
  readonly tone: Tone;
  readonly label: string;
}

/** The state of a batch. `isOpen`: members may still run it. */
export interface BatchPhase extends Labelled {
  readonly isOpen: boolean;
}

const VERDICTS: Readonly<Record<Verdict, Labelled>> = {
  pass: { tone: "pass", label: "passed" },
  warning: { tone: "warning", label: "warning" },
  fail: { tone: "fail", label: "failed" },
  incomplete: { tone: "unknown", label: "incomplete" },
};

const PLANNED: Labelled = { tone: "planned", label: TONES.planned };

/** The state of a batch, from its entry in the list: how far it is, or else its verdict. */
export function batchState(
  batch: Pick<BatchRecord, "verdict" | "counts" | "dry_run"> & Partial<StateRecord>,
): BatchPhase {
  const { cancelled, rollout, counts } = batch;
  if (cancelled) return { tone: "skipped", label: "cancelled", isOpen: false };
  if (counts === undefined) return { tone: "unknown", label: "sender unreachable", isOpen: true };
  const { targeted = 0, answered = 0, unreached = 0, owed = 0, skipped = 0, refused = 0 } = counts;
  const isOpen = batch.expires_at !== undefined;
  const stage = rollout && `stage ${rollout.stage} of ${rollout.stages}`;
  if (rollout?.paused) return { tone: "paused", label: `paused at ${stage}`, isOpen };
  if (rollout?.stopped) return { tone: "fail", label: `stopped at ${stage}`, isOpen };
  if (answered + unreached + skipped + refused < targeted && isOpen) {
    return { tone: "busy", label: stage ?? "running", isOpen };
  }
  return { ...labelVerdict(batch), isOpen: isOpen && owed > 0 };
}

/**
 * The label of a finished batch. A batch that changed something shows its changes. A dry run that only found
 * changes to make has not failed.
 */
function labelVerdict(
  { verdict, counts = {}, dry_run }: Pick<BatchRecord, "verdict" | "counts" | "dry_run">,
): Labelled {
  const { repaired = 0, changes = repaired, planned = 0, not_passing, refused = 0 } = counts;
  if (changes === 0 || verdict === "incomplete") return VERDICTS[verdict];
  if (!dry_run) return verdict === "pass" ? labelChanges(changes) : VERDICTS[verdict];
  return verdict === "pass" || (planned === not_passing && refused === 0)
    ? PLANNED
    : VERDICTS[verdict];
}

function labelChanges(count: number): Labelled {
  return { tone: "repaired", label: counted(count, "change") };
}

/** The tone of a result of a batch. */
export function resultTone(result: Result): Tone {
  const effect = findEffect(result);
  return effect === undefined ? outcomeTone(result) : effect === "planned" ? effect : "repaired";
}

/** The command of a batch, or its check files, or else the names of its checks. */
export function titleBatch(
  { command, sender, checks = [] }: Partial<Pick<BatchRecord, "command" | "sender" | "checks">>,
): string {
  return command ?? sender?.file ?? listText(checks);
}

/**
 * The roll-outs that are running, or that are stopped and need a decision. A stopped roll-out is omitted once
 * a later batch with the same file or command has passed on the same target.
 */
export function listOpenRollouts(batches: readonly BatchRecord[]): BatchRecord[] {
  const keyOf = (batch: BatchRecord) => JSON.stringify([titleBatch(batch), batch.target]);
  const passed = batches.filter(({ verdict, dry_run }) => verdict === "pass" && !dry_run);
  return batches.filter((batch) => {
    const { tone, isOpen } = batchState(batch);
    if (!batch.rollout || !isOpen) return false;
    if (tone === "busy") return true;
    const supersedes = (later: BatchRecord) =>
      later.batch > batch.batch && keyOf(later) === keyOf(batch);
    return batch.rollout.stopped && !passed.some(supersedes);
  });
}

/** The state of a batch, from its report. */
export function reportState(report: ReportRecord): BatchPhase {
  if (report.partial) return batchState(report);
  const { nodes = 0, skipped_nodes = 0 } = report.summary;
  const all = report.nodes.map(({ results = [] }) => results);
  const hasEffect = (result: Result) => findEffect(result) !== undefined;
  const failures = all.map((results) => results.filter((result) => !succeeded(result)))
    .filter(({ length }) => length > 0);
  const counts = {
    ...report.summary,
    targeted: nodes,
    skipped: skipped_nodes,
    changes: all.flat().filter(hasEffect).length,
    not_passing: failures.length,
    planned: failures.filter((results) =>
      results.some(hasEffect) &&
      results.every((each) => hasEffect(each) || !["fail", "error"].includes(each.status))
    ).length,
  };
  // A report does not say that it is a dry run, so infer that from the results.
  const isPlan = all.flat().some((result) => findEffect(result) === "planned");
  return batchState({ ...report, counts, ...isPlan && { dry_run: true } });
}

/**
 * The time that the slowest member spent on checks and actions; undefined before the first result. A report
 * does not record when it ended, so the waits between stages are not included.
 */
export function describeDuration(nodes: readonly NodeRecord[]): string | undefined {
  const timed = nodes.filter(({ results }) => results?.length).map(({ node, results }) => ({
    node,
    ms: results!.reduce(
      (sum, { duration_ms = 0, action }) => sum + duration_ms + (action?.duration_ms ?? 0),
      0,
    ),
  })).sort((a, b) => b.ms - a.ms);
  if (timed[0] === undefined) return undefined;
  const { node, ms } = timed[0];
  const text = ms < 1_000
    ? `${Math.round(ms)} ms`
    : ms < 60_000
    ? `${(ms / 1_000).toFixed(1)} s`
    : spanText(ms);
  return timed.length === 1 ? text : `${text} on the slowest member, ${node}`;
}

/** The state of one member in a batch. */
export function nodeState(node: NodeRecord): Labelled {
  const { state, results = [], skip_reason, running, waits_for, blocker } = node;
  const phase = waits_for === undefined ? describePhase(node) : waitText(waits_for, blocker);
  if (running || phase) return { tone: "busy", label: phase ?? "running" };
  if (state === "unanswered") return { tone: "unknown", label: "waiting" };
  if (state === "unreached") return { tone: "down", label: DOWN };
  if (state === "refused") return { tone: "error", label: "refused" };
  if (state === "skipped") {
    const why = skip_reason?.replace("rollout", "roll-out").replaceAll("_", " ");
    return { tone: "skipped", label: `skipped: ${why}` };
  }
  const tones = results.filter(({ planned }) => !planned).map((result) => resultTone(result));
  const tone = tones.sort(compareTones)[0] ?? (state === "done" ? "pass" : "unknown");
  if (tone === "repaired") return labelChanges(tones.filter((each) => each === tone).length);
  if (results.some(({ undone }) => undone)) return { tone, label: "rolled back" };
  return { tone, label: tone === "pass" ? "passed" : tone === "fail" ? "failed" : TONES[tone] };
}

/** What the busy members of a batch do, such as `web-1, web-2: draining`. */
export function listPhases(nodes: readonly NodeRecord[]): string[] {
  const busy = nodes.map((each) => ({ node: each.node, ...nodeState(each) }))
    .filter(({ tone }) => tone === "busy");
  return groupsOf(busy, ({ label }) => [label])
    .map((same) => `${listText(same.map(({ node }) => node))}: ${same[0].label}`);
}

/** The members that wait for the same thing. */
export interface WaitGroup {
  /** Such as `web-1, web-2: waiting for the end of batch 01JG…`. */
  readonly text: string;
  /** The batch that the text names, for a link. */
  readonly batch: string | undefined;
}

/** What the members of a batch wait for. */
export function listWaits(nodes: readonly NodeRecord[]): WaitGroup[] {
  const waiting = nodes.filter(({ waits_for }) => waits_for !== undefined);
  return listPhases(waiting).map((text) => ({ text, batch: NAMED_BATCH.exec(text)?.[1] }));
}

/** One result of a batch. */
export type Result = NonNullable<NodeRecord["results"]>[number];

/** Members with the same result and output of a check. */
export interface ResultGroup {
  readonly result: Result;
  readonly nodes: readonly string[];
}

/** For each check, its distinct results: the most common first. */
export function resultGroups(nodes: readonly NodeRecord[]): Map<string, ResultGroup[]> {
  const all = nodes.flatMap(({ node, results = [] }) =>
    results.map((result) => ({ node, result }))
  );
  const byCheck = Map.groupBy(all, ({ result }) => result.check ?? "");
  return new Map(Array.from(byCheck, ([check, results]) => [
    check,
    groupsOf(results, ({ result: { status, reason, output, output_digest, action } }) => [
      [status, reason, output_digest ?? output],
      [action?.end, action?.code, action?.reason, action?.words, action?.output],
    ]).map((same) => ({ result: same[0].result, nodes: same.map(({ node }) => node) })),
  ]));
}

/**
 * A diff between the most common output and another output, with context lines. Each line starts with `+`,
 * `-` or a space, and `…` separates hunks. Undefined if the outputs are equal or have no line in common.
 */
export function differences(usual: string, text: string): string[] | undefined {
  const ended = (lines: string) => lines.endsWith("\n") ? lines : `${lines}\n`;
  const options = { context: 2, maxEditLength: DIFFERENCES_MAX_LINES };
  const hunks = structuredPatch("", "", ended(usual), ended(text), "", "", options)?.hunks ?? [];
  const lines = hunks.flatMap(({ lines }, index) => index === 0 ? lines : ["…", ...lines]);
  return lines.some((line) => line.startsWith(" ")) ? lines : undefined;
}
