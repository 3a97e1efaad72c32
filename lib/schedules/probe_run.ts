/**
 * Runs some checks of a schedule for a deployment. The run repairs nothing, publishes nothing, and leaves
 * the memories of the checks as they are.
 * @module
 */
import { withSentRelease } from "../checks/corrections.ts";
import type { Check, CheckResult } from "../model/check.ts";
import { newBatchId } from "../model/id.ts";
import type { Schedule } from "./catalog.ts";
import type { RunHost } from "./scheduled_run.ts";

/** `checks` must include their dependencies. Resolves with no results if this node refuses the schedule. */
export async function probeSchedule(
  { runner, fill, createContext, refusalReason, asTarget, clock, random }: RunHost,
  schedule: Schedule,
  checks: readonly Check[],
  isAccepted: (check: string) => boolean,
): Promise<readonly CheckResult[]> {
  if (checks.length === 0 || refusalReason(schedule) !== undefined) return [];
  const { name, entry, definition, sentRelease: release } = schedule;
  const runId = newBatchId({ wallMs: Math.floor(clock.wallMs()), random });
  const sent = { release, target: definition.target, member: asTarget() };
  return await runner.run({
    ...createContext({
      schedule: name,
      runId,
      writer: entry.writer,
      counter: entry.counter,
      entry,
    }),
    id: runId,
    schedule: name,
    mode: "look",
    isReadOnly: true,
    checks: fill(checks.map((check) => withSentRelease(check, sent))),
    allChecks: () => fill(definition.checks),
    secretVersions: definition.secrets,
    isAccepted,
  });
}
