/**
 * The command `local-check`: runs checks on this host, without a daemon.
 * @module
 */
import type { Check, CheckResult } from "../../batch/check.ts";
import { EXIT_STATUS } from "../../errors.ts";
import { ReportBuilder } from "../../status/batch_report.ts";
import { printReport, printResults } from "../output.ts";
import { readChecks } from "./check_file.ts";
import type { CommandContext } from "./context.ts";

/** The node name in results; without a daemon this host has no other. */
const NODE = "localhost";

/** Runs every check, without actions, and shows every outcome. Returns the exit status. */
export async function localCheck(context: CommandContext): Promise<number> {
  const checks = await readChecks(context);
  if (checks === undefined) return EXIT_STATUS.usage;
  const { clock, interrupted, runner } = context;
  const builder = new ReportBuilder({ checks: checks.map(({ name }) => name) });
  builder.expect([NODE]);
  const startMs = clock.nowMs();
  const onResult = inOrder(
    checks,
    (result) => printResults(context, [{ node: NODE, results: [result] }]),
  );
  const results = await runner.run(checks, { signal: interrupted, onResult });
  builder.update({ node: NODE, state: "done", about: "checks", results });
  const report = builder.report({ elapsedMs: clock.nowMs() - startMs });
  printReport(context, report, { showPassing: true });
  return interrupted.aborted ? EXIT_STATUS.interrupted : report.exitStatus;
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
    for (let next; (next = known.get(checks[shown]?.name ?? "")) !== undefined; shown++) show(next);
  };
}
