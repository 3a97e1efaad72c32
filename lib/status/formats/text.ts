/**
 * `-output text`: tables and summaries for people.
 * @module
 */
import { formatAddress } from "../../address.ts";
import type { BatchLine, MemberLine } from "../read_model.ts";
import { EXIT_STATUS } from "../../errors.ts";
import {
  ageText,
  isOpen,
  missingLines,
  owedLines,
  partialLines,
  provisionalLines,
  refusalLines,
  standingLines,
  stateText,
  targetText,
} from "../text/batch_status.ts";
import { actionOutputs, descriptions } from "../text/action_output.ts";
import { type BatchReport, skippedCount } from "../batch_report.ts";
import { commandOutputs } from "../text/command_output.ts";
import { factsText } from "../text/facts.ts";
import { foldNames, sortNames } from "../name_list.ts";
import { summaryNames } from "../node_results.ts";
import { OUTCOME_HEADS, outcomeRows } from "../text/outcome_rows.ts";
import type { OutputEvent, OutputFormat, OutputOptions } from "../report_format.ts";
import { printable } from "../../printable.ts";
import { printableCell } from "../text/cell_text.ts";
import { type Cell, paint, type Style, table } from "../text/table.ts";

/** The format `text`: a table of results, and a summary line. */
export const TEXT_OUTPUT: OutputFormat = {
  name: "text",
  summary: "for people",
  write(event, options) {
    switch (event.type) {
      case "sent":
        return `${printable(event.batchId)}\n`;
      case "answered":
        return "";
      case "report":
        return reportText(event, options);
      case "members":
        return membersText(event.members, options);
      case "facts":
        return factsText(event.members, options);
      case "batches":
        return batchesText(event, options);
      case "cancelled":
        return cancelledText(event);
      case "key_made":
        return keyText(event);
      case "validated":
        return validatedText(event, options);
      default:
        return event satisfies never;
    }
  },
};

function reportText(
  { report, showPassing, seeLater, dryRun = false }: OutputEvent & { type: "report" },
  options: OutputOptions,
): string {
  const { batchId } = report;
  const rows = outcomeRows(report.nodes, { ...options, showPassing });
  return [
    batchId === undefined ? "" : `batch ${printable(batchId)}${signedText(report)}\n`,
    rows.length === 0 ? "" : table(heads(report), { rows: trim(report, rows), ...options }),
    cutHint(rows, options),
    commandOutputs(report.nodes, options),
    options.verbose === true ? descriptions(report.nodes) + actionOutputs(report.nodes) : "",
    missingLines(report.nodes).map((line) => `${line}\n`).join(""),
    provisionalLines(report.nodes).map((line) => `${line}\n`).join(""),
    refusalLines(report.nodes, options).map((line) => `${line}\n`).join(""),
    owedLines(report.owed, report.state).map((line) => `${line}\n`).join(""),
    standingText(report),
    dryRun ? dryRunText(report) : "",
    summaryText(report, options),
    seeLater === undefined ? "" : `late results are shown by: ${printable(seeLater)}\n`,
  ].join("");
}

function signedText({ state }: BatchReport): string {
  return state?.signer === undefined ? "" : `, signed by ${printable(state.signer)}`;
}

/** `local-check` needs no column for the node. */
function heads(report: BatchReport): readonly string[] {
  return report.batchId === undefined ? OUTCOME_HEADS.slice(1) : OUTCOME_HEADS;
}

function trim(report: BatchReport, rows: readonly Cell[][]): readonly Cell[][] {
  return report.batchId === undefined ? rows.map((row) => row.slice(1)) : rows;
}

/** Says how to see what the cells of a table leave out. */
function cutHint(rows: readonly Cell[][], { verbose = false }: OutputOptions): string {
  const isCut = rows.some((row) => row.some(({ text }) => text.endsWith("…")));
  return isCut && !verbose ? "… marks text that was cut: -v shows all\n" : "";
}

function standingText({ state, counts, batchId = "" }: BatchReport): string {
  if (state === undefined) return "";
  const lines = [
    ...standingLines(state, { isOpen: counts.unanswered > 0 }),
    ...partialLines(state, { batchId }),
  ];
  return lines.map((line) => `${line}\n`).join("");
}

/** Says whom the batch is for, since most of them may have no row. */
function dryRunText({ nodes }: BatchReport): string {
  const meant = nodes.filter(({ state }) => state !== "skipped");
  const names = foldNames(meant.map(({ node }) => printable(node))).join(", ");
  return `dry run, nothing was changed; target (${meant.length}): ${names}\n`;
}

/** The verdict if nothing is worse than a warning. */
const WARNING = { word: "WARNING", style: "yellow" } as const;
const VERDICTS: Readonly<Record<number, { word: string; style: Style }>> = {
  [EXIT_STATUS.ok]: { word: "PASS", style: "green" },
  [EXIT_STATUS.failed]: { word: "FAIL", style: "red" },
  [EXIT_STATUS.unanswered]: { word: "INCOMPLETE", style: "yellow" },
};

function summaryText(
  { batchId, counts, exitStatus, elapsedMs }: BatchReport,
  options: OutputOptions,
) {
  const isWarning = exitStatus === EXIT_STATUS.failed && counts.warnings > 0 &&
    counts.failed + counts.errors + counts.undecided + counts.refused + skippedCount(counts) === 0;
  const { word, style } = isWarning
    ? WARNING
    : VERDICTS[exitStatus] ?? { word: "FAIL", style: "red" };
  const answered = counts.nodes === 0
    ? "no node's outcomes are known here"
    : counts.answered === counts.nodes
    ? `${plural(counts.nodes, "node")} answered`
    : `${counts.answered} of ${plural(counts.nodes, "node")} answered`;
  const nodes = [
    answered,
    ...some(counts.unreached, "unreached"),
    ...some(counts.refused, "refused"),
    ...some(counts.unanswered, "not answered"),
    ...some(skippedCount(counts), "skipped"),
  ].join(", ");
  const outcomes = [
    `${counts.passed} passed`,
    ...some(counts.repaired, "repaired"),
    ...some(counts.warnings, counts.warnings === 1 ? "warning" : "warnings"),
    ...some(counts.failed, "failed"),
    ...some(counts.errors, "could not be decided"),
    ...some(counts.skipped, "skipped"),
  ].join(", ");
  const time = elapsedMs === undefined ? "" : ` in ${(elapsedMs / 1_000).toFixed(2)}s`;
  const verdict = paint(word, { style, color: options.color });
  return `${verdict}  ${batchId === undefined ? "" : `${nodes}: `}${outcomes}${time}\n`;
}

function gossipcheckCell({ runsGossipcheck, unsupported }: MemberLine): string {
  if (unsupported !== undefined) return "unsupported";
  return runsGossipcheck ? "yes" : "no";
}

const UNKNOWN_VERSION_HINT = "unknown: gossipcheckd 0.1.0 neither publishes nor shows versions\n";

function hasUnknownVersion({ runsGossipcheck, version }: MemberLine): boolean {
  return runsGossipcheck && version === undefined;
}

function versionCell(member: MemberLine): Cell {
  if (hasUnknownVersion(member)) return { text: "unknown", style: "dim" };
  return { text: printableCell(member.version ?? "") };
}

function membersText(members: readonly MemberLine[], options: OutputOptions): string {
  const whole = { whole: options.terminal !== true || options.verbose === true };
  const rows = members.map((member): Cell[] => [
    { text: printableCell(member.name, whole) },
    { text: printableCell(formatAddress(member.address)) },
    stateCell(member),
    { text: gossipcheckCell(member) },
    versionCell(member),
    { text: printableCell(tagsText(member.tags), whole) },
    { text: member.self ? "this daemon" : "" },
  ]);
  const byState = Map.groupBy(members, ({ state }) => state);
  const states = (["alive", "suspect", "failed", "left"] as const)
    .flatMap((state) => some(byState.get(state)?.length ?? 0, state));
  const foreign = members.filter((member) => gossipcheckCell(member) === "no").length;
  const unsupported = members.filter((member) => member.unsupported !== undefined).length;
  const conflicts = members.filter(({ conflict }) => conflict !== undefined).length;
  const parts = [
    ...states,
    ...some(foreign, "foreign"),
    ...some(unsupported, "unsupported"),
    ...some(conflicts, conflicts === 1 ? "name conflict" : "name conflicts"),
  ];
  return (rows.length === 0
    ? ""
    : table(["NAME", "ADDRESS", "STATE", "GOSSIPCHECK", "VERSION", "TAGS", ""], {
      rows,
      ...options,
    })) +
    cutHint(rows, options) +
    (members.some(hasUnknownVersion) ? UNKNOWN_VERSION_HINT : "") +
    [plural(members.length, "member"), parts.join(", ")].filter((part) => part !== "").join(": ") +
    "\n";
}

function stateCell({ state, degraded, conflict }: MemberLine): Cell {
  if (conflict !== undefined) {
    const other = formatAddress(conflict);
    return { text: `${state}, name conflict with ${other}`, style: "red" };
  }
  const styles: Readonly<Record<MemberLine["state"], Style>> = {
    alive: "green",
    suspect: "yellow",
    failed: "red",
    left: "dim",
  };
  return degraded === undefined
    ? { text: state, style: styles[state] }
    : { text: `${state}, ${degraded} only`, style: "yellow" };
}

function tagsText(tags: Readonly<Record<string, string>>): string {
  return sortNames(Object.keys(tags)).map((key) => `${key}=${tags[key]}`).join(",");
}

function batchesText(
  { batches, nowMs }: { batches: readonly BatchLine[]; nowMs: number },
  options: OutputOptions,
): string {
  if (batches.length === 0) return "no batches\n";
  const whole = { whole: options.terminal !== true || options.verbose === true };
  const rows = batches.map((batch): Cell[] => {
    const { counts } = batch;
    const notPassing = (counts?.notPassing ?? 0) + (counts?.refused ?? 0);
    return [
      { text: printableCell(batch.batchId) },
      { text: ageText(nowMs - batch.issuedAtMs) },
      { text: stateText(batch, { nowMs }) },
      { text: printableCell(batch.origin) },
      {
        text: counts === undefined ? "-" : `${counts.answered}/${counts.targeted}`,
        style: isOpen(batch) ? "yellow" : "plain",
      },
      {
        text: counts === undefined ? "-" : String(notPassing),
        style: notPassing > 0 ? "red" : "plain",
      },
      { text: printableCell(targetText(batch.target), whole) },
      { text: checksText(batch, options) },
    ];
  });
  const heads = ["BATCH", "AGE", "STATE", "ORIGIN", "ANSWERED", "NOT PASSING", "TARGET", "CHECKS"];
  return table(heads, { rows, ...options }) + cutHint(rows, options);
}

function checksText({ summary }: BatchLine, options: OutputOptions): string {
  const isDryRun = summary.type === "checks" && summary.dryRun === true;
  return `${isDryRun ? "dry run: " : ""}${listText(summaryNames(summary), options)}`;
}

/** Three names and the number of the others, or all. */
function listText(names: readonly string[], { verbose = false }: OutputOptions): string {
  if (verbose) return names.map(printable).join(", ");
  const shown = names.slice(0, 3).map(printable).join(", ");
  return printableCell(names.length > 3 ? `${shown}, and ${names.length - 3} more` : shown);
}

function cancelledText(
  { batchId, ended, origin, seeLater }: OutputEvent & { type: "cancelled" },
): string {
  const batch = `batch ${printable(batchId)}`;
  if (origin !== undefined) {
    const see = `run "gcheck results ${printable(batchId)}" there`;
    return `${batch} is cancelled, unless it had ended: only ${printable(origin)} knows: ${see}\n`;
  }
  const see = `see it with "${printable(seeLater)}"`;
  if (ended === undefined) return `${batch} is cancelled: ${see}\n`;
  if (ended.reason === "expired") return `${batch} had ended: it had expired: ${see}\n`;
  const nodes = ended.reported === 1 ? "the only node" : `all ${ended.reported} nodes`;
  return `${batch} had ended: ${nodes} had reported; members that join later do not start it: ${see}\n`;
}

function keyText({ file, text, fingerprint, trusted }: OutputEvent & { type: "key_made" }): string {
  if (file === undefined) return text;
  return trusted === undefined
    ? `${printable(file)}: key ${fingerprint}\n`
    : `${printable(trusted)}\n`;
}

function validatedText(
  { file, checks, problems, lines }: OutputEvent & { type: "validated" },
  options: OutputOptions,
): string {
  const name = printable(file);
  if (lines.length === 0) {
    const good = paint("good", { style: "green", color: options.color });
    return `${name}: ${good}, ${plural(checks.length, "check")}\n`;
  }
  return lines.map((line, index) =>
    `${printable(problems[index]?.file ?? file)}: ${printable(line)}\n`
  ).join("");
}

function some(count: number, what: string): string[] {
  return count === 0 ? [] : [`${count} ${what}`];
}

function plural(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count} ${noun}s`;
}
