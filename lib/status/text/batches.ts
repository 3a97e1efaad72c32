/**
 * The table of `gcheck results` without an id.
 * @module
 */
import { printable } from "../../printable.ts";
import { summaryNames } from "../node_results.ts";
import type { BatchInfo } from "../read_model.ts";
import { ageText, isOpen, stateText, targetText } from "./batch_status.ts";
import { printableCell } from "./cell_text.ts";
import { type Cell, table, type TextOptions } from "./table.ts";

/** A row for each batch. `nowMs` is the present Unix time, for their ages. */
export function batchesText(
  batches: readonly BatchInfo[],
  nowMs: number,
  options: TextOptions,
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
  return table(heads, { rows, ...options });
}

function checksText({ summary }: BatchInfo, options: TextOptions): string {
  const isDryRun = summary.type === "checks" && summary.dryRun === true;
  return `${isDryRun ? "dry run: " : ""}${listText(summaryNames(summary), options)}`;
}

/** Three names and the number of the others, or all. */
function listText(names: readonly string[], { verbose = false }: TextOptions): string {
  if (verbose) return names.map(printable).join(", ");
  const shown = names.slice(0, 3).map(printable).join(", ");
  return printableCell(names.length > 3 ? `${shown}, and ${names.length - 3} more` : shown);
}
