/**
 * What `deploy` prints about its results.
 * @module
 */
import { OLDEST_PEER } from "../../base/features.ts";
import { andMore, listSome } from "../../base/lists.ts";
import type {
  DeployedScheduleRecord,
  DeployRecord,
  PlannedScheduleRecord,
} from "../../model/views/records/plan_records.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { plural } from "../../model/views/text/counts.ts";
import { paint, type TextOptions } from "../../model/views/text/table.ts";
import { lengthText } from "../../model/views/text/times.ts";
import { proseText } from "../../model/views/text/wrap.ts";
import { printable } from "../../base/printable.ts";
import { listAdvice } from "./advice.ts";
import { listNames } from "./member_names.ts";
import { describeState, linesText } from "./plan_output.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange } from "./steps.ts";
import { DEFAULT_COLUMNS, RedrawnLines } from "../redrawn_lines.ts";
import type { CommandContext } from "../commands/context.ts";
import { findProgress, type MemberAnswer } from "../../operations/deployments/report.ts";
import { describeNames } from "../../model/views/name_list.ts";
import { KEPT_DAYS } from "../../checks/repairs/archive.ts";
import { describeFailedRollback, labelDeployment } from "../../model/views/deployment_story.ts";
import type { FleetFile } from "../commands/schedules/fleet_reader.ts";

/** Without `-v`, a line names at most this many things that stay on a member. */
const SUBJECTS_MAX = 10;
/** The most rows of a terminal that the waiting line takes. */
const WAITING_ROWS_MAX = 3;

/** The line for a schedule that has not failed; undefined if it is unchanged. */
export function describeResult(
  record: DeployedScheduleRecord,
): string | undefined {
  const { schedule, result, version, reached, state, too_old: tooOld } = record;
  if (result === "unchanged") return undefined;
  if (result === "removed") return `schedule ${schedule} removed`;
  if (result === "skipped" && reached.length > 0) {
    return `schedule ${schedule} is not deployed: its canary was left out, and no other member can test it`;
  }
  if (result === "skipped") {
    const absent = tooOld
      ? `down, silenced or too old; upgrade ${describeNames(tooOld, { maxColumns: 200 })}`
      : "down or silenced";
    const why = state ? describeState(schedule, state) : `all its members are ${absent}`;
    return `schedule ${schedule} was not sent, since no canary can test it: ${why}; -force stores it untested`;
  }
  if (version === undefined) return undefined;
  const running = reached.filter((node) => !record.left_target?.includes(node));
  return running.length > 0
    ? `schedule ${schedule} deployed to ${plural(running.length, "member")}, version ${version}`
    : `schedule ${schedule} stored, version ${version}`;
}

/** The line for an unchanged schedule that has repaired some members, according to the `final` plan. */
export function describeRepairs(
  { schedule, version, reached }: DeployedScheduleRecord,
  final: SchedulePreview,
): string | undefined {
  const drifted = new Set(final.steps.filter(isChange).map(({ node }) => node));
  const { length } = reached.filter((node) => !drifted.has(node));
  if (version !== undefined || length === 0) return undefined;
  return `schedule ${schedule} repaired on ${plural(length, "member")}`;
}

/** Says what a deployment does with the targeted members that are too old. */
export function describeOldMembers(names: string): string {
  return `older than ${OLDEST_PEER}: ${names}; they get the changes last, without a rollback: upgrade them`;
}

/** Lines such as `failed on web-1: check conf: …`. Members with the same failure share one. */
export function failureText(
  head: string,
  failures: readonly StageFailureRecord[],
  options: TextOptions,
): string {
  const byText = Map.groupBy(
    failures,
    ({ schedule, check, reason }) =>
      check === undefined ? reason : `check ${schedule ? `${schedule}/` : ""}${check}: ${reason}`,
  );
  return Array.from(byText, ([text, same]) => {
    const line = `${head} on ${listNames(same.map(({ node }) => node), options)}: ${text}`;
    return `${
      paint(linesText([line], options).trimEnd(), { style: "red", color: options.color })
    }\n`;
  }).join("");
}

/** The final text of `deploy`: rollbacks, skipped members and schedules, and the summary line. */
export function endText(
  record: DeployRecord,
  options: TextOptions,
  file: FleetFile,
): string {
  const { result, deployment, ending, plan, schedules } = record;
  const rollback = file.rollback !== undefined;
  const isIdle = result === "deployed" && plan.empty && !file.repeats?.length;
  if (result === "refused" || isIdle) return "";
  const rollbacks = schedules.map((each, index) => {
    const { schedule, rollback_failures: failures = [], not_rolled_back: lasting = [] } = each;
    if (each.result !== "rolled_back") return failureText("not rolled back", lasting, options);
    const end = each.unfinished_on
      ? `rolled back on the members that this ${rollback ? "rollback" : "deploy"} has changed`
      : plan.schedules[index]!.change === "added" && !record.stopped
      ? "removed, since it was new"
      : failures.length > 0
      ? "is at its old version again, but not all members have recovered"
      : lasting.length > 0
      ? "rolled back, except for the changes named above"
      : "rolled back";
    return failureText("not recovered", failures, options) +
      failureText("not rolled back", lasting, options) +
      linesText(
        [rollback ? describeFailedRollback(schedule) : `schedule ${schedule} ${end}`],
        options,
      );
  });
  const select = (wanted: DeployedScheduleRecord["result"]) =>
    schedules.filter((each, index) =>
      each.result === wanted &&
      (wanted !== "skipped" || plan.schedules[index]!.change !== "unchanged")
    ).map(({ schedule }) => schedule);
  const list = (head: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${head}: ${names.join(", ")}`];
  const leftOut = [...new Set(schedules.flatMap((each) => each.left_out))];
  const tooOld = [...new Set(schedules.flatMap((each) => each.too_old ?? []))];
  const absent = leftOut.filter((node) => !tooOld.includes(node));
  const hasDeployed = select("deployed").length > 0;
  // The members that keep a fix also keep the schedules before it.
  const fix = record.stopped ? schedules.findLastIndex((each) => each.result === "failed") : 0;
  const partial = schedules.slice(0, Math.max(0, fix))
    .filter((each) => each.result === "skipped" && each.reached.length > 0)
    .map(({ schedule }) => schedule);
  const { label } = labelDeployment({ outcome: "aborted", ending, rollback });
  const notes = [
    ...ending && !record.stopped && (rollback || ending !== "recovered")
      ? [`deployment ${deployment}: ${label}`]
      : [],
    ...schedules.flatMap(({ schedule, state, result }) =>
      state && result !== "skipped"
        ? `schedule ${schedule} does not repair: ${describeState(schedule, state)}`
        : []
    ),
    ...absent.length > 0 && (result !== "failed" || hasDeployed || record.stopped)
      ? [`down or silenced: ${listNames(absent, options)}; ${describeProspect(record)}`]
      : [],
    ...tooOld.length > 0 && hasDeployed ? [describeOldMembers(listNames(tooOld, options))] : [],
    ...plan.schedules.flatMap(({ schedule, steps }) =>
      steps.flatMap(({ kind, check, nodes }) => {
        const accepted = kind === "silenced" ? nodes.filter((node) => !leftOut.includes(node)) : [];
        if (result !== "deployed" || accepted.length === 0) return [];
        return `not changed on ${
          listNames(accepted, options)
        }: ${schedule}/${check} is accepted; ` +
          "it is repaired when the acceptance ends";
      })
    ),
    ...describeUnfinished(record, options),
    ...schedules.flatMap((each) => describeNotPassing(each, options) ?? []),
    ...schedules.flatMap((each, at) => describeLeavers(each, plan.schedules[at]!, options) ?? []),
    ...result === "deployed" ? [] : list("these schedules stay deployed", select("deployed")),
    ...list("deployed to only some members", partial),
    ...list("not deployed", select("skipped").filter((name) => !partial.includes(name))),
    ...summarizeRun(record, options),
    ...listAdvice(record, file),
  ];
  const command = rollback ? "Rollback" : "Deploy";
  const [summary, style] = result === "deployed"
    ? [`${command} complete.`, "green"] as const
    : result === "failed"
    ? [`${command} failed.`, "red"] as const
    : [`${command} incomplete.`, "yellow"] as const;
  return rollbacks.join("") + linesText(notes, options) +
    `${paint(summary, { style, color: options.color })}\n`;
}

/** Says which members have the version of an unfinished deployment, after the failure of the next one. */
function describeUnfinished({ schedules }: DeployRecord, options: TextOptions): string[] {
  return schedules.flatMap(({ schedule, result, unfinished_on: nodes }) => {
    if (nodes === undefined) return [];
    const names = listNames(nodes, options);
    return result === "failed"
      ? `schedule ${schedule} keeps the version of an unfinished deployment on ${names}`
      : `schedule ${schedule} is as the unfinished deployment left it, with its version on ${names}; ` +
        `"gcheck schedule rollback ${schedule}" rolls that back too`;
  });
}

/** What the members that were left out will get. */
function describeProspect({ result, stopped, schedules }: DeployRecord): string {
  const hasFix = stopped && !schedules.some((each) => each.unfinished_on);
  if (hasFix) return "they get the fix only when you repeat the command";
  const results = new Set(schedules.map((each) => each.result));
  const isCutShort = result === "failed" || results.has("rolled_back") || results.has("skipped");
  if (!isCutShort) return "they get the changes when they are back";
  return results.has("deployed")
    ? "they get only the schedules that stay deployed when they are back"
    : "they get the changes only when you repeat the command";
}

/** The id and the duration of the deployment, and the checks that have failed while it ran. */
function summarizeRun(record: DeployRecord, options: TextOptions): string[] {
  const { deployment, duration_ms: durationMs, failed_meanwhile: failures = [] } = record;
  if (deployment === undefined || durationMs === undefined) return [];
  const longestFirst = failures.toSorted((a, b) => b.duration_ms - a.duration_ms);
  const shown = options.verbose ? longestFirst : longestFirst.slice(0, SUBJECTS_MAX);
  const lines = shown.map(({ schedule, check, nodes, duration_ms: ms, ended }) => {
    const time = `${ended ? "" : "at least "}${lengthText(ms)}`;
    return `${schedule}/${check} failed on ${listNames(nodes, options)} for ${time}`;
  });
  const more = andMore(failures.length - shown.length, { hint: " (-v)" });
  return [
    `deployment ${deployment} took ${lengthText(durationMs)}${
      lines.length > 0 ? "; meanwhile:" : ""
    }`,
    ...[...lines, ...more].map((line) => `  ${line}`),
  ];
}

function describeNotPassing(
  { schedule, not_passing: all }: DeployedScheduleRecord,
  options: TextOptions,
): string | undefined {
  if (all === undefined) return undefined;
  const nodes = listNames([...new Set(all.map(({ node }) => node))], options);
  const checks = listSome([...new Set(all.map(({ check }) => check!))], SUBJECTS_MAX);
  return `schedule ${schedule} does not pass on ${nodes}; these checks could not verify the change: ${checks}`;
}

function describeLeavers(
  { schedule, left_target: leavers }: DeployedScheduleRecord,
  { left_behind: left }: PlannedScheduleRecord,
  options: TextOptions,
): string | undefined {
  if (leavers === undefined) return undefined;
  const head = `schedule ${schedule} no longer runs on ${listNames(leavers, options)}`;
  if (left.length === 0) return head;
  const subjects = left.map(({ subject }) => subject);
  const named = listSome(subjects, options.verbose ? Infinity : SUBJECTS_MAX, { hint: " (-v)" });
  return `${head}; left there unchanged: ${named}`;
}

/** Prints a line of progress, if the format is text. */
export function printProgress(context: CommandContext, line: string): void {
  if (context.settings.output === "text") context.print(linesText([line], context));
}

/** Prints failures as `failureText` does, if the format is text. */
export function printFailures(
  context: CommandContext,
  head: string,
  failures: readonly StageFailureRecord[],
): void {
  if (context.settings.output === "text") context.print(failureText(head, failures, context));
}

/** A line on a terminal that says what the command waits for, until it is disposed. */
export type WaitingLine = Disposable & Pick<RedrawnLines, "above">;

/** Shows such a line with the elapsed time. A long one wraps, since it may end with why a check fails. */
export function showProgress(context: CommandContext, describe: () => string): WaitingLine {
  const { clock, live, timers, columns = DEFAULT_COLUMNS, printError: write } = context;
  const startMs = clock.nowMs();
  const lines = () => {
    const text = `${Math.floor((clock.nowMs() - startMs) / 1_000)}s  ${printable(describe())}`;
    const rows = proseText(text, { columns: columns - 3 }).split("\n");
    return rows.slice(0, WAITING_ROWS_MAX).map((row) => `  ${row}`);
  };
  const line = new RedrawnLines({ live, timers, columns, write, lines });
  line.start();
  return { above: (print) => line.above(print), [Symbol.dispose]: () => line.stop() };
}

/** Says where the members of a stage have saved the files that nothing had managed before. */
export function printOriginals(
  context: CommandContext,
  schedule: string,
  members: readonly MemberAnswer[],
): void {
  for (const member of members) {
    const { folder, first, count = 0 } = findProgress(member, schedule)?.originals ?? {};
    const files = [first, ...andMore(count - 1)].join(" ");
    const what = `${count > 1 ? "originals" : "original"} of ${files}`;
    if (count > 0) {
      printProgress(
        context,
        `  ${member.node} keeps the ${what} for ${KEPT_DAYS} days, below ${folder}`,
      );
    }
  }
}
