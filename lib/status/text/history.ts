/**
 * The table of `gcheck history`.
 * @module
 */
import { noteDroppedBytes } from "../../base/lists.ts";
import { type CheckResult, isSuccess } from "../../model/check.ts";
import { printable } from "../../base/printable.ts";
import { reasonText } from "../findings.ts";
import { authorText, editLabel, findSilenceEdit } from "../author.ts";
import { listedVerdict } from "../verdict.ts";
import { batchSubject, describeReach, editText, findInterruption } from "../timeline.ts";
import type { TimelineEvent } from "../fleet_model.ts";
import { describeNames, foldNames } from "../name_list.ts";
import { blockOf, describeEnd, linesOf } from "./action_output.ts";
import { ID_START_LENGTH } from "./batches.ts";
import { type BlockRow, isForScreen, type ScreenOptions, tableOrBlocks } from "./blocks.ts";
import { shownActionLine } from "../../model/action_line.ts";
import { plural } from "./counts.ts";
import { printableCell } from "./cell_text.ts";
import type { Column } from "./columns.ts";
import { explainAction, explainResult, membersOnScreen } from "./screen_rows.ts";
import { describeSilenceEdit, spanFrom } from "./silence_edits.ts";
import { type Cell, table, type TextOptions } from "./table.ts";
import { ageText, timeText } from "./times.ts";
import type { BatchInfo } from "../read_model.ts";
import { type FoldedRollouts, foldRollouts } from "../rollout_events.ts";
import { wholeOutput } from "../../model/excerpts.ts";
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
/**
 * If more checks of a schedule change in one run, a terminal shows them as one row. The web UI does the same.
 */
const UNFOLDED_MAX = 8;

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

/** A row for each event, the oldest first; with `verbose`, then the output of the repairs. */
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
  const keyOf = ({ first, nodes, cells }: Row) =>
    "result" in first && first.type !== "repair" && !options.isNamed &&
    JSON.stringify([timeText(first.atMs), nodes, first.schedule, cells[1]]);
  const runs = Map.groupBy(rows, keyOf);
  const blocks = rows.flatMap((row) => {
    const key = keyOf(row);
    const same = runs.get(key)!;
    if (key === false || same.length <= UNFOLDED_MAX) return [blockRow(row, options)];
    return same[0] === row ? [blockRow(row, options, same.length)] : [];
  });
  return tableOrBlocks(SCREEN_HEADS, blocks, options);
}

/** A row on a terminal. If `count` is above 1, the row represents the same event for that many checks. */
function blockRow({ first, nodes, cells }: Row, options: HistoryTextOptions, count = 1): BlockRow {
  const { nowMs, isNamed, hasNodes } = options;
  const age = ageText(nowMs - first.atMs);
  let [members, event] = [membersOnScreen(nodes), cells[1]!];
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
    const [silence, format] = [findSilenceEdit(first)!, spanFrom(atMs, "", { isPast: true })];
    const text = describeSilenceEdit(silence, { change, comment: author?.comment }, format);
    event = { text: editLabel(change, silence, atMs) };
    [name, cause] = ["", printableCell(text, { whole: options.verbose })];
  }
  if (first.type === "batch") {
    const { batch } = first;
    name = name.slice(0, ID_START_LENGTH);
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

/**
 * Groups events into rows. An event joins an earlier row only if it has the same time or belongs to the same
 * roll-out, and if its member's events stay in order.
 */
function rowsOf(
  events: readonly TimelineEvent[],
  layout: CellLayout,
  startsMs?: FoldedRollouts["startsMs"],
): Row[] {
  const rows: Row[] = [];
  const latest = new Map<string, number>();
  const lastOfNode = new Map<string, number>();
  for (const event of events) {
    const cells = cellsOf(event, layout);
    const time = startsMs?.get(event) ?? timeText(event.atMs);
    const key = JSON.stringify([time, cells, layout.whole && outputOf(event)]);
    let index = latest.get(key) ?? -1;
    // In a roll-out, the members repair independent checks in any order.
    const lane = startsMs?.has(event) ? `${event.node} ${cells[0]!.text}` : event.node;
    const isOpen = index > (lastOfNode.get(lane) ?? -1);
    if (!isOpen) index = rows.push({ first: event, nodes: [], cells }) - 1;
    rows[index]!.nodes.push(
      printable(event.type === "batch" ? describeReach(event.batch) : event.node),
    );
    latest.set(key, index);
    for (const each of [lane, event.node]) {
      lastOfNode.set(each, Math.max(index, lastOfNode.get(each) ?? -1));
    }
  }
  return rows;
}

function cellsOf(event: TimelineEvent, { terminal, ...whole }: CellLayout): Cell[] {
  if (event.type === "member") {
    const { change, seenBy, node } = event;
    const seen = seenBy.includes(node) ? "" : `seen by ${foldNames(seenBy).join(", ")}`;
    return [
      { text: "" },
      { text: `member ${change}`, style: change === "failed" ? "red" : "plain" },
      { text: printableCell(seen, whole) },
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
  const deployed = event.isRolledBack ? "rolled back" : "deployed";
  const style = type === "flapping" ? "yellow" : isSuccess(result.outcome) ? "green" : "red";
  return [
    { text: printableCell(`${schedule}/${result.check}`, whole) },
    {
      text: event.deployment && result.outcome.status === "repaired"
        ? deployed
        : eventText(type, result, terminal),
      style,
    },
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

function eventText(
  type: TimelineEvent["type"],
  result: CheckResult,
  terminal = false,
): string {
  const { outcome, action } = result;
  if (isRestore(result)) return "restored";
  if (type === "flapping") return "flapping";
  if (type === "held") return terminal ? "repair blocked" : "repair held";
  if (type !== "repair" || isSuccess(outcome)) return outcome.status;
  return action?.end.type === "exited" && action.end.code === 0 ? "repair ran" : "repair failed";
}

function actionText({ action }: CheckResult, terminal = false): string {
  if (action === undefined) return "";
  return [describeEnd(action.end, terminal), shownActionLine(action)].filter((part) => part !== "")
    .join(": ");
}

function outputOf(event: TimelineEvent): string {
  if (event.type !== "repair") return "";
  return wholeOutput(event.result.action ?? { output: "" }) + (event.result.validateOutput ?? "");
}

function outputBlock({ first, nodes }: Row, { terminal, columns }: TextOptions): string {
  if (first.type !== "repair" || outputOf(first) === "") return "";
  const { schedule, atMs, result: { check, action } } = first;
  const head = `repair of ${printable(`${schedule}/${check}`)} on ${foldNames(nodes).join(", ")} ` +
    `at ${timeText(atMs)}, output:`;
  const rest = noteDroppedBytes(action?.droppedBytes);
  return blockOf(head, [...linesOf(outputOf(first), terminal), ...rest], { columns });
}
