/**
 * The command `local-check`: runs checks on this host, without a daemon.
 * @module
 */
import type { Check, CheckResult } from "../../batch/check.ts";
import { EXIT_STATUS } from "../../errors.ts";
import { BatchView } from "../../status/batch_report.ts";
import { outputNamed } from "../../status/formats/registry.ts";
import { readChecks } from "./check_file.ts";
import type { CommandContext } from "./context.ts";

/** The node name in results; without a daemon this host has no other. */
const NODE = "localhost";

/** Runs every check, without actions, and shows every outcome. Returns the exit status. */
export async function localCheck(context: CommandContext): Promise<number> {
  const checks = await readChecks(context);
  if (checks === undefined) return EXIT_STATUS.usage;
  const { settings, clock, interrupted, runner } = context;
  const format = outputNamed(settings.output);
  const view = new BatchView({ checks: checks.map(({ name }) => name) });
  view.expect([NODE]);
  const startMs = clock.nowMs();
  const show = (result: CheckResult) => {
    const text = format.write({ type: "answered", node: NODE, results: [result] }, context);
    if (text !== "") context.print(text);
  };
  const onResult = inOrder(checks, show);
  const results = await runner.run(checks, { signal: interrupted, onResult });
  view.update({ node: NODE, state: "done", about: "checks", results });
  const report = view.report({ elapsedMs: clock.nowMs() - startMs });
  context.print(format.write({ type: "report", report, showPassing: true }, context));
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
