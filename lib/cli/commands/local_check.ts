/**
 * The command `local-check`: runs checks on this host, without a daemon.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import { type Check, type CheckResult, isSuccess } from "../../model/check.ts";
import { formatDuration } from "../../base/duration.ts";
import { pause } from "../../base/platform/on_abort.ts";
import { printable } from "../../base/printable.ts";
import { type BatchReport, ReportBuilder } from "../../model/views/batch_report.ts";
import { printReport, printResults } from "../output.ts";
import { warnOfCaveats } from "./batches/caveats.ts";
import { invalidChecks, readChecks, warnOfSame } from "./check_file.ts";
import type { ContextOf } from "./context.ts";
import { Interrupted } from "./interrupted.ts";

/** The member name in results. Without a daemon, this host has no member name. */
const NODE = "localhost";

/** Runs every check, without actions, and shows every outcome. Returns the exit code. */
export async function localCheck(context: ContextOf<"local-check">): Promise<number> {
  const checks = await readChecks(context);
  if (checks === undefined) return invalidChecks(context);
  warnOfSame(context, checks);
  const { clock, interrupted, runner, settings } = context;
  const show = (results: readonly CheckResult[]) =>
    printResults(context, [{ node: NODE, results }]);
  const startMs = clock.nowMs();
  let results: readonly CheckResult[];
  if (settings.retryTimeoutMs > 0) {
    results = await runUntilPassing(context, checks);
    show(results);
  } else {
    const onResult = inOrder(checks, (result) => show([result]));
    results = await runner.run(checks, { signal: interrupted, onResult });
  }
  const report = reportOf(results, clock.nowMs() - startMs);
  warnOfCaveats(context, report.nodes);
  const exitCode = printReport(context, report, { showPassing: true });
  if (interrupted.aborted) throw new Interrupted();
  return exitCode;
}

/** Runs all checks until they succeed or `-retry-timeout` is over; returns the last results. */
async function runUntilPassing(
  { clock, timers, interrupted, runner, settings, printError }: ContextOf<"local-check">,
  checks: readonly Check[],
): Promise<readonly CheckResult[]> {
  const { retryTimeoutMs, sleepMs } = settings;
  const deadlineMs = clock.nowMs() + retryTimeoutMs;
  for (let attempt = 1;; attempt++) {
    const results = await runner.run(checks, { signal: interrupted, onResult: () => {} });
    const failures = results.filter(({ outcome }) => !isSuccess(outcome));
    if (failures.length === 0 || interrupted.aborted) return results;
    const isLast = clock.nowMs() + sleepMs > deadlineMs;
    const failed = listSome(failures.map(({ check }) => printable(check)), 1);
    const next = isLast
      ? `-retry-timeout ${formatDuration(retryTimeoutMs)} is over`
      : `retrying in ${formatDuration(sleepMs)}`;
    if (!settings.quiet) {
      printError(`gcheck: attempt ${attempt}: ${failed} did not pass; ${next}\n`);
    }
    if (!isLast) await pause(sleepMs, timers, interrupted);
    if (isLast || interrupted.aborted) return results;
  }
}

function reportOf(results: readonly CheckResult[], elapsedMs: number): BatchReport {
  const builder = new ReportBuilder({ checks: results.map(({ check }) => check) });
  builder.expect([NODE]);
  builder.update({ node: NODE, state: "done", about: "checks", results });
  return builder.report({ elapsedMs });
}

/** Shows the results in the order of the file, each as soon as those before it are known. */
function inOrder(
  checks: readonly Check[],
  show: (result: CheckResult) => void,
): (result: CheckResult) => void {
  const known = new Map<string, CheckResult>();
  let shown = 0;
  return (result) => {
    known.set(result.check, result);
    for (; shown < checks.length; shown++) {
      const next = known.get(checks[shown]!.name);
      if (next === undefined) break;
      show(next);
    }
  };
}
