/**
 * The table of `gcheck history`.
 * @module
 */
import { noteDroppedBytes } from "../../../base/lists.ts";
import { type CheckResult, isSuccess } from "../../check.ts";
import { printable } from "../../../base/printable.ts";
import { reasonText } from "../findings.ts";
import { authorText, editLabel, findSilenceEdit } from "../author.ts";
import { describeCrash } from "../crash.ts";
import { eventRecord } from "../records/fleet_records.ts";
import { listedVerdict } from "../verdict.ts";
import { batchSubject, describeReach, editText, findInterruption } from "../timeline.ts";
import type { TimelineEvent } from "../fleet_model.ts";
import { describeNames, foldNames } from "../name_list.ts";
import { foldRows, groupEvents } from "../view/event_rows.ts";
import { labelCheckEvent, labelMemberEvent } from "../view/labels.ts";
import { blockOf, describeEnd, linesOf } from "./action_output.ts";
import { ID_START_LENGTH } from "./batches.ts";
import { type BlockRow, isForScreen, type ScreenOptions, tableOrBlocks } from "./blocks.ts";
import { shownActionLine } from "../../action_line.ts";
import { plural } from "./counts.ts";
import { printableCell } from "./cell_text.ts";
import type { Column } from "./columns.ts";
import { explainAction, explainResult, membersOnScreen } from "./screen_rows.ts";
import { describeSilenceEdit, spanFrom } from "./silence_edits.ts";
import { type Cell, table, type TextOptions } from "./table.ts";
import { ageText, timeText } from "./times.ts";
import type { BatchInfo } from "../read_model.ts";
import { type FoldedRollouts, foldRollouts } from "../rollout_events.ts";
import { wholeOutput } from "../../excerpts.ts";
import { isRestore } from "../outcomes.ts";

const COLUMNS: readonly Column[] = [
  { head: "TIME", fixed: true },
  { head: "NODE", weight: 1.5 },
  { head: "CHECK", weight: 2, names: true },
  { head: "EVENT", fixed: true },
  { head: "REASON", weight: 2.5 },
  { head: "ACTION", weight: 1.5 },
];

const SCREEN_HEADS = ["AGE", "MEMBER", "CHECK", "EVENT", "REASON", "ACTION"];

export interface HistoryTextOptions extends TextOptions {
  /** The present Unix time. */
  readonly nowMs: number;
  /** Whether the user has named a schedule or a check, so that all its events are listed. */
  readonly isNamed?: boolean;
  /**
   * Whether the user has selected members. A batch's row then lists only the selected members, as with
   * `isNamed`.
   */
  readonly hasNodes?: boolean;
}

interface CellLayout {
  /** Whether long cells stay uncut. */
  readonly whole: boolean;
  readonly terminal?: boolean | undefined;
}

interface Row {
  readonly first: TimelineEvent;
  readonly nodes: string[];
  readonly cells: readonly Cell[];
}

/** A row for each event, the oldest first; with `verbose`, then the output of repairs and crashes. */
export function historyText(events: readonly TimelineEvent[], options: HistoryTextOptions): string {
  if (events.length === 0) return "no events\n";
  if (isForScreen(options)) return historyOnScreen(events, options);
  const { verbose = false } = options;
  const rows = rowsOf(events, { whole: verbose, terminal: options.terminal });
  const cells = rows.map(({ first, nodes, cells }) => [
    { text: timeText(first.atMs) },
    { text: describeNames(nodes, { terminal: options.terminal }) },
    ...cells,
  ]);
  return table(COLUMNS, { ...options, rows: cells }) +
    (verbose ? rows.map((row) => outputBlock(row, options)).join("") : "");
}

function historyOnScreen(
  events: readonly TimelineEvent[],
  options: HistoryTextOptions & ScreenOptions,
): string {
  const folded = foldRollouts(events);
  const rows = rowsOf(folded.events, { whole: true, terminal: true }, folded.startsMs);
  const groups = options.isNamed ? rows.map((row) => [row]) : foldRows(rows, describeFold);
  const blocks = groups.map((same) => blockRow(same[0]!, options, same.length));
  return tableOrBlocks(SCREEN_HEADS, blocks, options);
}

function describeFold({ first, nodes, cells }: Row): { event: string; shown: unknown } {
  const schedule = "result" in first && first.schedule;
  return { event: first.type, shown: [timeText(first.atMs), nodes, schedule, cells[1]] };
}

/** A row on a terminal. If `count` is above 1, the row represents the same event for that many checks. */
function blockRow({ first, nodes, cells }: Row, options: HistoryTextOptions, count = 1): BlockRow {
  const { nowMs, isNamed, hasNodes } = options;
  const age = ageText(nowMs - first.atMs);
  let members = membersOnScreen(nodes);
  let event = cells[1]!;
  let [name = "", , cause = "", action = ""] = cells.map(({ text }) => text);
  if ("result" in first && count > 1) {
    name = `${count} checks of ${first.schedule}`;
    const hint = `"gcheck history ${first.schedule}" lists them`;
    [cause, action] = [options.completeHints?.(hint) ?? hint, ""];
  } else if ("result" in first) {
    // Omit the source of the cause; "gcheck status" and -v show it.
    [cause] = explainResult(first.result);
    action = explainAction(first.result);
  }
  // An edit affects the members named in its text, and not the member through which it was made.
  if (first.type === "edited" || first.type === "edit_lost") {
    [action, members] = [describeAuthor(first.type === "edited" ? first : {}, members), ""];
  }
  if (first.type === "edited" && first.kind === "silence") {
    const { change, atMs, author } = first;
    const silence = findSilenceEdit(first)!;
    const format = spanFrom(atMs, "", { isPast: true });
    const text = describeSilenceEdit(silence, { change, comment: author?.comment }, format);
    event = { text: editLabel(change, silence, atMs) };
    [name, cause] = ["", printableCell(text, { whole: options.verbose })];
  }
  if (first.type === "batch_control") {
    [action, members] = [describeAuthor({ author: first }, members), ""];
  }
  if (first.type === "batch" || first.type === "batch_control") {
    name = name.slice(0, ID_START_LENGTH);
  }
  if (first.type === "batch") {
    const { batch } = first;
    members = printable(describeReach(batch, { isBrief: !isNamed && !hasNodes }));
    action = describeAuthor({ ...batch, author: { ...batch.sender, atMs: 0 } }, first.node);
    const explain = ({ action: _, ...result }: CheckResult) => explainResult(result)[0];
    cause = printable(describeCauses(batch, explain)) || cause;
    const interruption = findInterruption(batch);
    const { change } = batchSubject(batch);
    const kind = change === "run" && !batch.command ? "check" : change;
    event = interruption
      ? { text: `${kind}: ${interruption}`, style: "yellow" }
      : { ...event, text: `${kind}: ${shownVerdict(batch)}` };
  }
  const isBare = first.type === "edited" && first.kind === "schedule" &&
    cause === `version ${first.version}`;
  if (isBare) {
    [name, cause] = [`${name}, ${cause}`, ""];
  }
  const where = first.type === "member" ? members : members && `on ${members}`;
  return {
    cells: [age, members, name, event, cause, action]
      .map((cell) => typeof cell === "string" ? { text: cell } : cell),
    label: { ...event, text: `${age} ago  ${event.text}` },
    subject: `${name} ${where}`.trim(),
    details: [{
      text: [cause, action && "result" in first ? `action: ${action}` : action].filter(Boolean)
        .join("; "),
    }],
    isCompact: true,
  };
}

/** Equal events share a row if they have the same time, or belong to the same roll-out. */
function rowsOf(
  events: readonly TimelineEvent[],
  layout: CellLayout,
  startsMs?: FoldedRollouts["startsMs"],
): Row[] {
  const painted = events.map((event) => ({ event, cells: cellsOf(event, layout) }));
  const groups = groupEvents(painted, ({ event, cells }) => ({
    node: event.node,
    shown: [startsMs?.get(event) ?? timeText(event.atMs), cells, layout.whole && outputOf(event)],
    // In a roll-out, the members repair independent checks in any order.
    lane: startsMs?.has(event) ? cells[0]!.text : undefined,
  }));
  return groups.map((same) => ({
    first: same[0].event,
    cells: same[0].cells,
    nodes: same.map(({ event }) =>
      printable(event.type === "batch" ? describeReach(event.batch) : event.node)
    ),
  }));
}

function cellsOf(event: TimelineEvent, { terminal, ...whole }: CellLayout): Cell[] {
  if (event.type === "member") {
    const { change, seenBy, node } = event;
    const seen = seenBy.includes(node) ? "" : `seen by ${foldNames(seenBy).join(", ")}`;
    return [
      { text: "" },
      {
        text: terminal ? labelMemberEvent(change) : `member ${change}`,
        style: change === "failed" ? "red" : "plain",
      },
      { text: printableCell(seen, whole) },
    ];
  }
  if (event.type === "crash") {
    return [
      { text: printableCell(`${event.schedule}/${event.check}`, whole) },
      { text: "crashed", style: "red" },
      { text: printableCell(describeCrash(event), whole) },
    ];
  }
  if (event.type === "edit_lost") {
    const reason = { text: printableCell(event.reason, whole) };
    return [{ text: event.schedule }, { text: "edit lost", style: "yellow" }, reason];
  }
  if (event.type === "edited") {
    const { kind, name, change, schedule = "" } = event;
    return [
      { text: printableCell(kind === "schedule" ? name : schedule, whole) },
      { text: printable(editLabel(change, findSilenceEdit(event))) },
      { text: printableCell(editText(event), whole) },
      { text: printableCell(byText(event), whole) },
    ];
  }
  if (event.type === "batch_control") {
    const by = `${byText({ author: event })} through ${event.node}`.trim();
    return [
      { text: printableCell(event.batchId, whole) },
      { text: `batch ${event.change}`, style: "yellow" },
      { text: "" },
      { text: printableCell(by, whole) },
    ];
  }
  if (event.type === "batch") {
    const { batch } = event;
    const verdict = shownVerdict(batch);
    const { change, reason } = batchSubject(batch);
    const causes = batch.counts?.repaired ? describeCauses(batch, reasonText) : "";
    const by = byText({ ...batch, author: { ...batch.sender, atMs: 0 } });
    return [
      { text: batch.batchId },
      { text: `${change}: ${verdict}`, style: verdict === "fail" ? "red" : "plain" },
      { text: printableCell(causes ? `${reason} (${causes})` : reason, whole) },
      { text: printableCell(`${by} through ${event.node}`.trim(), whole) },
    ];
  }
  const { type, schedule, result } = event;
  const label = terminal ? labelCheckEvent(eventRecord(event)) : labelForPipe(event);
  const style = type === "flapping" ? "yellow" : isSuccess(result.outcome) ? "green" : "red";
  return [
    { text: printableCell(`${schedule}/${result.check}`, whole) },
    { text: label ?? result.outcome.status, style },
    { text: printableCell(reasonText(result), whole) },
    { text: printableCell(actionText(result, terminal), whole) },
  ];
}

function shownVerdict(batch: BatchInfo): string {
  const listed = listedVerdict(batch);
  return listed === "pass" && batch.counts?.repaired ? "repaired" : listed;
}

/**
 * Why a check file has failed, or else what its repairs have found:
 * `motd: /etc/motd does not exist; 5 repairs in all`.
 */
function describeCauses(batch: BatchInfo, explain: (result: CheckResult) => string): string {
  const { causes = [], command, counts } = batch;
  if (command !== undefined || causes.length === 0) return "";
  const areRepairs = causes[0]!.outcome.status === "repaired";
  // If the batch failed because a member refused it or is missing, the repairs must not look like the cause.
  const label = areRepairs && listedVerdict(batch) !== "pass" ? "repaired " : "";
  const repaired = counts?.repaired ?? 0;
  const rest = repaired <= (areRepairs ? causes.length : 0)
    ? []
    : [areRepairs ? `${repaired} repairs in all` : `also ${plural(repaired, "repair")}`];
  return [...causes.map((each) => `${label}${each.check}: ${explain(each)}`), ...rest].join("; ");
}

/**
 * Describes who made a change. A token or key identifies the author, but a local user name needs the member's
 * name too.
 */
function describeAuthor(who: Parameters<typeof authorText>[0], node: string): string {
  const through = who.author?.token || who.signer ? "" : ` through ${node}`;
  return printable(byText(who) + through).trim();
}

function byText(who: Parameters<typeof authorText>[0]): string {
  return who.author?.user || who.author?.token ? `by ${authorText(who)}` : authorText(who);
}

/** Scripts read these words, so they do not follow `labelCheckEvent`. */
function labelForPipe(
  { type, result, deployment, isRolledBack }: Extract<TimelineEvent, { result: unknown }>,
): string {
  const { outcome, action } = result;
  if (deployment && outcome.status === "repaired") return isRolledBack ? "rolled back" : "deployed";
  if (isRestore(result)) return "restored";
  if (type === "flapping") return "flapping";
  if (type === "held") return "repair held";
  if (type !== "repair" || isSuccess(outcome)) return outcome.status;
  return action?.end.type === "exited" && action.end.code === 0 ? "repair ran" : "repair failed";
}

function actionText({ action }: CheckResult, terminal = false): string {
  if (action === undefined) return "";
  return [describeEnd(action.end, terminal), shownActionLine(action)].filter((part) => part !== "")
    .join(": ");
}

function outputOf(event: TimelineEvent): string {
  if (event.type === "crash") return event.log ?? "";
  if (event.type !== "repair") return "";
  return wholeOutput(event.result.action ?? { output: "" }) + (event.result.validateOutput ?? "");
}

function outputBlock({ first, nodes }: Row, { terminal, columns }: TextOptions): string {
  if (first.type === "crash" && first.log) {
    const head = `crash of ${printable(first.workload)} on ${foldNames(nodes).join(", ")} ` +
      `at ${timeText(first.lastAtMs)}, last lines:`;
    return blockOf(head, linesOf(first.log, terminal), { columns });
  }
  if (first.type !== "repair" || outputOf(first) === "") return "";
  const { schedule, atMs, result: { check, action } } = first;
  const head = `repair of ${printable(`${schedule}/${check}`)} on ${foldNames(nodes).join(", ")} ` +
    `at ${timeText(atMs)}, output:`;
  const rest = noteDroppedBytes(action?.droppedBytes);
  return blockOf(head, [...linesOf(outputOf(first), terminal), ...rest], { columns });
}
