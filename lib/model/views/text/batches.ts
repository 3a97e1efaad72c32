/**
 * The table of `gcheck results` without an id.
 * @module
 */
import { keepSome } from "../../../base/lists.ts";
import { printable } from "../../../base/printable.ts";
import { isCopy } from "../changes.ts";
import { summaryNames } from "../node_results.ts";
import type { BatchInfo } from "../read_model.ts";
import { isOpen, senderText, shortAgeText, stateText, targetText } from "./batch_status.ts";
import { printableCell } from "./cell_text.ts";
import type { Column } from "./columns.ts";
import { type Cell, table, type TextOptions } from "./table.ts";

/** On a narrower terminal, only the start of each id and of each state is shown. */
const WHOLE_IDS_MIN_COLUMNS = 132;
/** The characters of an id that encode its time. */
export const ID_START_LENGTH = 10;

const COLUMNS: readonly Column[] = [
  { head: "BATCH", fixed: true },
  { head: "AGE", fixed: true },
  { head: "STATE" },
  { head: "SENDER" },
  { head: "ORIGIN", optional: true },
  { head: "ANSWERED", fixed: true },
  { head: "FAILING", fixed: true },
  { head: "REPAIRS", fixed: true },
  { head: "TARGET", optional: true },
  { head: "COMMAND OR CHECKS", weight: 2 },
];

/** The columns that replace some of `COLUMNS` on a narrow terminal. */
const NARROW_COLUMNS: Readonly<Record<string, Column>> = {
  "STATE": { head: "STATE", fixed: true },
  "SENDER": { head: "SENDER", weight: 2 },
  "COMMAND OR CHECKS": { head: "SUBJECT", weight: 2 },
};

/** A row for each batch. `nowMs` is the present Unix time, for their ages. */
export function batchesText(
  batches: readonly BatchInfo[],
  nowMs: number,
  options: TextOptions,
): string {
  if (batches.length === 0) return "no batches\n";
  const { terminal = false, verbose = false, columns = Infinity } = options;
  const whole = { whole: !terminal || verbose };
  const isNarrow = columns < WHOLE_IDS_MIN_COLUMNS && !verbose;
  const idLength = isNarrow ? distinctLength(batches.map(({ batchId }) => batchId)) : Infinity;
  const showsRepairs = !isNarrow || batches.some(({ counts }) => counts?.repaired);
  const rows = batches.map((batch): Cell[] => {
    const { counts } = batch;
    const planned = terminal ? counts?.planned ?? 0 : 0;
    const failing = (counts?.notPassing ?? 0) + (counts?.refused ?? 0) - planned;
    const state = stateText(batch, { nowMs, isShort: isNarrow, terminal });
    const effect = terminal && state === "finished" ? describeEffect(batch, isNarrow) : undefined;
    return [
      { text: printableCell(batch.batchId.slice(0, idLength)) },
      { text: shortAgeText(nowMs - batch.issuedAtMs) },
      effect ?? { text: state },
      { text: printableCell(senderText(batch) ?? "") },
      { text: printableCell(batch.origin) },
      {
        text: counts === undefined ? "-" : `${counts.answered}/${counts.targeted}`,
        style: isOpen(batch) ? "yellow" : "plain",
      },
      {
        text: counts === undefined ? "-" : String(failing),
        style: failing > 0 ? "red" : "plain",
      },
      { text: showsRepairs ? String(counts?.repaired ?? "-") : "" },
      { text: printableCell(targetText(batch.target), whole) },
      { text: contentText(batch, { verbose, isNarrow, hasEffect: effect !== undefined }) },
    ];
  });
  const heads = isNarrow ? COLUMNS.map((each) => NARROW_COLUMNS[each.head] ?? each) : COLUMNS;
  return table(heads, { ...options, rows });
}

/** The shortest prefix length at which all ids differ. */
function distinctLength(ids: readonly string[]): number {
  let length = ID_START_LENGTH;
  while (new Set(ids.map((id) => id.slice(0, length))).size < new Set(ids).size) length++;
  return length;
}

function isDryRun({ summary }: BatchInfo): boolean {
  return summary.type === "checks" && summary.dryRun === true;
}

/** In place of the state `finished`: how many members a dry run would change, or a `copy` has changed. */
function describeEffect(batch: BatchInfo, isNarrow: boolean): Cell | undefined {
  const { planned = 0, changes = 0 } = batch.counts ?? {};
  // A copy has one result for each member. The copy of a single file passes even in a dry run.
  const members = isCopy(batch) ? changes : planned;
  if (!isDryRun(batch) && isCopy(batch)) {
    return members > 0 ? { text: `${members} changed` } : undefined;
  }
  if (members > 0) return { text: `${members} to change`, style: "cyan" };
  return isNarrow && isDryRun(batch) ? { text: "dry run" } : undefined;
}

/** The flags at the start of the command of `gcheck copy`, each a word of the shell. */
const COPY_FLAGS = /^copy (?:(?='?-[a-z])(?:'[^']*'|\\.|[^ '\\])+ )*/;

/**
 * The command or the checks of a batch. A narrow row omits the flags of a `copy`, and omits `dry run` if the
 * state column says so.
 */
function contentText(
  batch: BatchInfo,
  { verbose, isNarrow, hasEffect }: Record<"verbose" | "isNarrow" | "hasEffect", boolean>,
): string {
  const { summary, command } = batch;
  const text = command === undefined ? listText(summaryNames(summary), verbose) : printableCell(
    isNarrow && isCopy(batch) ? command.replace(COPY_FLAGS, "copy ") : `$ ${command}`,
    { whole: verbose },
  );
  return `${isDryRun(batch) && !(isNarrow && hasEffect) ? "dry run: " : ""}${text}`;
}

/** Three names and the number of the others, or all. */
function listText(names: readonly string[], verbose: boolean): string {
  if (verbose) return names.map(printable).join(", ");
  return printableCell(keepSome(names.map(printable), 3).join(", "));
}
