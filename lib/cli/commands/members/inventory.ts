/**
 * `facts` as an inventory: a row for each member. Facts and tags come from the list of members. The
 * uptime and the versions of packages come from a batch of checks that every release can run.
 * @module
 */
import { EXIT_CODE } from "../../../base/errors.ts";
import { formatTimeSpan } from "../../../checks/fields/quantity.ts";
import type { Check, CheckResult } from "../../../model/check.ts";
import { BASIC_FACTS } from "../../../model/facts.ts";
import { parsePerformance } from "../../../model/performance.ts";
import type { BatchReport } from "../../../model/views/batch_report.ts";
import { type InventoryRecord, readColumn } from "../../../model/views/inventory.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { printableCell } from "../../../model/views/text/cell_text.ts";
import { table } from "../../../model/views/text/table.ts";
import { FIRST_COLUMNS } from "../../inventory_columns.ts";
import { type Output, printOutput } from "../../output.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { deriveContext } from "../derived_context.ts";
import { sendChecks } from "../batches/send_batch.ts";
import { findCode } from "../../../model/outcome_code.ts";
import { warnOfLongDown } from "./long_down.ts";
import { isIncompleteWithout } from "../../../model/views/long_down.ts";

const PACKAGE = "package:";
/** The batch expires soon, because nobody waits for the results of a late member. */
const EXPIRES_MS = 60_000;
const SECONDS_OF_DAY = 86_400;

/** Shows the members that have not left. Returns the exit code: 3 if a value is not known. */
export async function showInventory(
  context: CommandContext,
  selected: readonly MemberInfo[],
): Promise<number> {
  const records = await readInventory(context, selected);
  printOutput(context, inventoryOutput(records, listColumns(context)));
  const unknown = records.filter(({ problem }) => problem).map(({ name }) => name);
  warnOfLongDown(context, unknown, selected);
  return isIncompleteWithout(unknown, selected) ? EXIT_CODE.unanswered : EXIT_CODE.ok;
}

/** The columns of `-columns`, or else the basic facts. */
export function listColumns({ settings }: ContextWith<"inventoryColumns">): string[] {
  return [...new Set(settings.inventoryColumns ?? BASIC_FACTS)];
}

/** A record for each member that has not left. */
export async function readInventory(
  context: CommandContext,
  selected: readonly MemberInfo[],
): Promise<InventoryRecord[]> {
  const columns = listColumns(context);
  const members = selected.filter(({ state }) => state !== "left");
  const checks = columns.filter(isAsked).map(makeCheck);
  const mayAnswer = members.some((each) => each.runsGossipcheck && each.state !== "failed");
  const answers = checks.length > 0 && mayAnswer ? await ask(context, checks) : [];
  const byNode = new Map(answers.map((answer) => [answer.node, answer]));
  return members.map((member) => makeRecord(member, columns, byNode.get(member.name)));
}

function isAsked(column: string): boolean {
  return column === "uptime" || column.startsWith(PACKAGE);
}

/** A check that succeeds whatever it finds, so that the batch is no failure in the history. */
function makeCheck(name: string): Check {
  const check = { name, type: "uptime", fields: { time: ">=0s" }, actionTimeoutMs: 1_000 };
  if (!name.startsWith(PACKAGE)) return check;
  // The condition is that the package is absent. If it is installed, the reason for the skip has its
  // versions.
  const fields = {
    name: name.slice(PACKAGE.length),
    version: { "match-regexp": "." },
    absent: true,
  };
  return { ...check, onlyIf: { type: "check", check: { type: "package", fields } } };
}

async function ask(
  context: CommandContext,
  checks: readonly Check[],
): Promise<readonly NodeResults[]> {
  let report: BatchReport | undefined;
  const collector = {
    results() {},
    output() {},
    report: (own: BatchReport) => {
      report = own;
    },
  };
  const settings = {
    ...context.settings,
    command: "check",
    aliveOnly: true,
    quiet: true,
    expiresInMs: EXPIRES_MS,
  } as const;
  await sendChecks(deriveContext(context, { settings, collector }), checks);
  return report?.nodes ?? [];
}

function makeRecord(
  member: MemberInfo,
  columns: readonly string[],
  answer: NodeResults | undefined,
): InventoryRecord {
  const problems = new Set<string>();
  const read = (column: string) => {
    if (!isAsked(column)) return readColumn(member, column);
    if (!member.runsGossipcheck) return undefined;
    if (answer?.state !== "done") {
      problems.add(answer?.state === "refused" ? `refused: ${answer.reason}` : "no answer");
      return undefined;
    }
    const result = answer.results.find(({ check }) => check === column);
    const value = result && readResult(result);
    const { status, reason = "no result" } = (result ?? answer.results[0])?.outcome ?? {};
    if (value === undefined && status !== "pass") problems.add(`${column}: ${reason}`);
    return value;
  };
  const values = Object.fromEntries(columns.map((column) => [column, read(column) ?? null]));
  const problem = [...problems].join("; ") || undefined;
  return { name: member.name, state: member.state, values, problem };
}

function readResult(
  { check, outcome, performance = "" }: CheckResult,
): string | number | undefined {
  if (check === "uptime") return parsePerformance(performance)[0]?.value;
  return outcome.status === "error" ? undefined : findCode(outcome, "installed")?.versions;
}

/** The output of an inventory. */
export function inventoryOutput(
  records: readonly InventoryRecord[],
  columns: readonly string[],
): Output {
  const heads = [...FIRST_COLUMNS, ...columns, ...columns.some(isAsked) ? ["problem"] : []];
  const rowsWith = (formatUptime: (seconds: number) => string) =>
    records.map(({ name, state, values, problem = "" }) =>
      [
        name,
        state,
        ...columns.map((column) => values[column] ?? "")
          .map((value) => typeof value === "number" ? formatUptime(value) : value),
        problem,
      ].slice(0, heads.length)
    );
  return {
    text(options) {
      const whole = options.terminal !== true || options.verbose === true;
      const rows = rowsWith((seconds) => formatTimeSpan(1_000 * seconds))
        .map((row) =>
          row.map((cell, index) => ({
            text: printableCell(cell || (heads[index] === "problem" ? "" : "-"), { whole }),
          }))
        );
      if (rows.length === 0) return "no members\n";
      // The user asked for each column, so truncate none. Columns that do not fit are printed below their
      // row.
      const titles = heads.map((head) => printableCell(head.toUpperCase()));
      return table(titles, { ...options, rows, verbose: true });
    },
    // Days are a number by which a spreadsheet can sort.
    rows: () => [heads, ...rowsWith((seconds) => (seconds / SECONDS_OF_DAY).toFixed(2))],
    document: { members: records },
    lines: records,
  };
}
