/**
 * The lines around the table of a report: the batch, notes on its members, and the counts.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { BatchReport } from "../batch_report.ts";
import { countClusters } from "../clusters/cluster_part.ts";
import { foldNames } from "../name_list.ts";
import type { NodeResults } from "../node_results.ts";
import { type BatchCounts, skippedCount, type Verdict } from "../verdict.ts";
import {
  batchStateLines,
  leftLines,
  missingLines,
  orderLines,
  owedLines,
  partialLines,
  provisionalLines,
  refusalLines,
} from "./batch_status.ts";
import { countIfAny, memberNoun, plural, unreachedWord } from "./counts.ts";
import { describePhase, phaseLines } from "./phases.ts";
import type { Cell, Style, TextOptions } from "./table.ts";
import {
  type ChangeCounts,
  countChanges,
  describeChanges,
  isCopy,
  toEffectSource,
} from "../changes.ts";

const VERDICT_STYLES: Readonly<Record<Verdict, Style>> = {
  pass: "green",
  warning: "yellow",
  fail: "red",
  incomplete: "yellow",
};

const PLAN = { text: "PLAN", style: "cyan" } as const;

/** The verdict of a report in its colour: `PASS`. */
export function verdictCell(
  { verdict }: Pick<BatchReport, "verdict">,
): Required<Pick<Cell, "text" | "style">> {
  return { text: verdict.toUpperCase(), style: VERDICT_STYLES[verdict] };
}

/**
 * The verdict as a terminal shows it. An incomplete report is shown as `fail` if a check or a member has
 * failed, so that a larger outage never looks less severe.
 */
export function screenVerdict({ verdict, counts, nodes, fleet, clusters }: BatchReport): Verdict {
  if (verdict !== "incomplete") return verdict;
  const hasFailed = counts.failed + counts.errors > 0 || nodes.some(isDown) ||
    fleet?.gaps.values().some(({ standing }) => standing === "failed") ||
    clusters?.parts.some(({ report }) => report && screenLabel(report).style === "red");
  return hasFailed ? "fail" : verdict;
}

/** The label of a report on a terminal: its `screenVerdict`, or `PLAN` if only changes are planned. */
export function screenLabel(report: BatchReport): ReturnType<typeof verdictCell> {
  if (plansCommand(report)) return PLAN;
  const changes = findChanges(report);
  if (changes?.effect !== "planned") return verdictCell({ verdict: screenVerdict(report) });
  const counts = withoutChanges(report.counts, changes);
  const verdict = screenVerdict({ ...report, counts });
  const { failed, errors, refused, skippedNodes: { cancelled, rollout_stopped } } = counts;
  const hasProblem = failed + errors + refused + cancelled + rollout_stopped > 0;
  return verdict === "incomplete" || hasProblem || report.nodes.some(isDown)
    ? verdictCell({ verdict })
    : PLAN;
}

/**
 * Whether the report is the dry run of a command. Each member that would run the command reports it as
 * skipped.
 */
function plansCommand({ dryRun, state, verdict, counts }: BatchReport): boolean {
  return !!dryRun && verdict === "pass" && !!state?.command && counts.skipped === counts.nodes;
}

/** The summary of a dry run or a copy that all members have passed without a change; else undefined. */
function describeUnchanged(report: BatchReport): string | undefined {
  const { dryRun, state, verdict, counts: { nodes, answered, passed } } = report;
  if (plansCommand(report)) return `${plural(nodes, "member")} would run the command`;
  if (verdict !== "pass" || answered < nodes || passed === 0) return undefined;
  const members = plural(nodes, "member");
  if (dryRun) return `nothing would change on ${members}`;
  return isCopy(state) ? `nothing changed on ${members}` : undefined;
}

/** What a batch has changed or would change. The status has a headline of its own. */
function findChanges({ nodes, fleet }: BatchReport): ChangeCounts | undefined {
  if (fleet !== undefined) return undefined;
  const members = nodes.map((each) =>
    each.state === "done" ? each.results.map(toEffectSource) : []
  );
  return countChanges(members);
}

/** The counts without the results that are changes. */
function withoutChanges(counts: BatchCounts, { results }: ChangeCounts): BatchCounts {
  const { pass = 0, repaired = 0, warning = 0, fail = 0 } = results;
  return {
    ...counts,
    passed: counts.passed - pass,
    repaired: counts.repaired - repaired,
    warnings: counts.warnings - warning,
    failed: counts.failed - fail,
  };
}

/** Whether a member has failed before it reported. */
export function isDown(member: NodeResults): boolean {
  return member.state === "unreached" && member.memberState === "dead";
}

/** The line that names the batch; none for a report without a batch. */
export function batchLine({ batchId, state }: BatchReport): string[] {
  if (batchId === undefined) return [];
  const signed = state?.signer === undefined ? "" : `, signed by ${state.signer}`;
  return [printable(`batch ${batchId}${signed}`)];
}

/** The line that says who sent a stored batch, and its command; none for one that was just sent. */
export function senderLine({ state, elapsedMs }: BatchReport): string[] {
  const { user, token } = state?.sender ?? {};
  const who = [user, token && `token ${token}`].filter(Boolean).join(" with ");
  if (state === undefined || who === "" || elapsedMs !== undefined) return [];
  const through = state.origin === undefined ? "" : ` through ${state.origin}`;
  const command = state.command === undefined ? "" : `: ${state.command}`;
  return [printable(`sent by ${who}${through}${command}`)];
}

export interface NoteOptions extends Omit<TextOptions, "color"> {
  /** Set if the caller shows the members that are down, so that they need no note. */
  readonly omitsDown?: boolean;
  /** As in `ReportOptions`. */
  readonly isUnvalidated?: boolean | undefined;
}

/** The lines about members without results, and about the batch as a whole. */
export function noteLines(
  report: BatchReport,
  options: NoteOptions,
): string[] {
  if (report.clusters !== undefined) return [...report.clusters.notes];
  if (report.fleet !== undefined) return [...report.fleet.notes];
  const { nodes, state, counts, batchId = "" } = report;
  const phased = options.columns === undefined ? [] : nodes.flatMap((each) => {
    if (each.state !== "running" || each.waitsFor !== undefined) return [];
    const phase = describePhase(each);
    return phase === undefined ? [] : { node: each.node, phase, ageMs: each.phaseMs ?? 0 };
  });
  const noun = memberNoun(options);
  const hasPhase = new Set(phased.map(({ node }) => node));
  return [
    ...phaseLines(phased),
    ...missingLines(
      nodes.filter((each) => !hasPhase.has(each.node) && !(options.omitsDown && isDown(each))),
      noun,
    ),
    ...leftLines(state, report.owed),
    ...provisionalLines(nodes, noun),
    ...orderLines(nodes),
    ...refusalLines(nodes, options),
    // It does not matter if a member runs a dry run later, because that changes nothing.
    ...report.dryRun && options.terminal
      ? []
      : owedLines(report.owed, state, options.terminal ? options.nowMs : undefined),
    ...(state === undefined ? [] : batchStateLines(state, counts.unanswered > 0, noun)),
    ...(state === undefined ? [] : partialLines(state, batchId, noun)),
    ...(report.dryRun ? [dryRunLine(report)] : []),
    ...(options.isUnvalidated ? ["validate has not run: it may still refuse the change"] : []),
  ];
}

/** Names the targeted members, since most of them may have no row. */
function dryRunLine({ nodes }: BatchReport): string {
  const targeted = nodes.filter(({ state }) => state !== "skipped");
  const names = foldNames(targeted.map(({ node }) => printable(node))).join(", ");
  return `dry run, nothing was changed; target (${targeted.length}): ${names}`;
}

/**
 * The counts of a report, such as `3 nodes answered: 5 passed, 1 failed in 0.04s`.
 *
 * On a terminal (`noun` is `member`), the line makes clear that it counts results:
 * `3 members answered; 6 results: 5 passed, 1 failed`. If there are changes, they come first: `2 of 3 members
 * would change; 6 results: 4 passed, 2 planned`.
 */
export function summaryText(
  report: BatchReport,
  noun = "node",
): string {
  const { batchId, elapsedMs, fleet, clusters } = report;
  const isForPeople = noun === "member";
  const changes = isForPeople ? findChanges(report) : undefined;
  const counts = changes ? withoutChanges(report.counts, changes) : report.counts;
  const changed = Object.values(changes?.results ?? {}).reduce((sum, count) => sum + count, 0);
  const answered = counts.nodes === 0
    ? `no ${noun}'s outcomes are known here`
    : counts.answered === counts.nodes
    ? changes ? describeChanges(changes, counts.nodes) : `${plural(counts.nodes, noun)} answered`
    : `${counts.answered} of ${plural(counts.nodes, noun)} answered`;
  const nodes = [
    ...clusters ? [countClusters(clusters.parts)] : [],
    answered,
    ...changes && counts.answered < counts.nodes ? [describeChanges(changes)] : [],
    // The notes of a status already say whether each such member has failed, has left or is overdue.
    ...fleet && noun === "member" ? [] : countIfAny(counts.unreached, unreachedWord(noun)),
    ...countIfAny(counts.refused, "refused"),
    ...countIfAny(counts.unanswered, "not answered"),
    ...countIfAny(skippedCount(counts), "skipped"),
  ].join(", ");
  const results = changed + counts.passed + counts.repaired + counts.warnings + counts.failed +
    counts.errors +
    counts.skipped;
  const outcomes = [
    ...isForPeople && results > 0
      ? countIfAny(counts.passed, "passed")
      : [`${counts.passed} passed`],
    ...countIfAny(changed, changes?.results.repaired ? "repaired" : changes?.effect ?? ""),
    ...countIfAny(counts.repaired, "repaired"),
    ...countIfAny(counts.warnings, counts.warnings === 1 ? "warning" : "warnings"),
    ...countIfAny(counts.failed, "failed"),
    ...countIfAny(counts.errors, "could not be decided"),
    ...countIfAny(counts.skipped - (counts.accepted ?? 0) - (counts.due ?? 0), "skipped"),
    ...countIfAny((counts.due ?? 0) - (counts.pending ?? 0), "due"),
    ...countIfAny(counts.pending ?? 0, "pending"),
    ...countIfAny((counts.accepted ?? 0) - (counts.tolerated ?? 0), "accepted"),
    ...countIfAny(counts.tolerated ?? 0, "tolerated"),
  ].join(", ");
  const time = elapsedMs === undefined ? "" : ` in ${(elapsedMs / 1_000).toFixed(2)}s`;
  if ((batchId ?? fleet) === undefined) return outcomes + time;
  const unchanged = isForPeople && !changes && !clusters && describeUnchanged(report);
  if (unchanged) return unchanged + time;
  // With exactly one change on each member, the result count would repeat the member count.
  if (isForPeople && results === (changes?.members ?? 0)) return nodes + time;
  const unit = isForPeople && results !== counts.answered ? `; ${plural(results, "result")}` : "";
  return `${nodes}${unit}: ${outcomes}${time}`;
}
