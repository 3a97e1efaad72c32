/**
 * Runs some checks of a schedule for a deployment. The run repairs nothing, publishes nothing, and leaves
 * the memories of the checks as they are.
 * @module
 */
import { withSentRelease } from "../checks/corrections.ts";
import type { CheckResult } from "../model/check.ts";
import type { Schedule } from "./catalog.ts";
import type { RunHost } from "./scheduled_run.ts";
import type { Run } from "../run/types.ts";

/** `checks` must include their dependencies. Resolves with no results if this node refuses the schedule. */
export async function probeSchedule(
  { runner, fill, refusalReason, asTarget }: RunHost,
  schedule: Schedule,
  { checks, ...run }: Omit<Run, "mode">,
): Promise<readonly CheckResult[]> {
  if (checks.length === 0 || refusalReason(schedule) !== undefined) return [];
  const { definition, sentRelease: release } = schedule;
  const sent = { release, target: definition.target, member: asTarget() };
  return await runner.run({
    ...run,
    mode: "probe",
    isReadOnly: true,
    usesWitnesses: true,
    checks: fill(checks.map((check) => withSentRelease(check, sent))),
    allChecks: () => fill(definition.checks),
    secretVersions: definition.secrets,
  });
}
