/**
 * Judges the results of a schedule's new version by the status, for `-wait`.
 * @module
 */
import { UnreachableError } from "../../../base/errors.ts";
import { isAtMostWarning } from "../../../model/check.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import { runMs } from "../../../operations/schedules/timing.ts";
import type {
  CheckState,
  FleetStatus,
  MemberStatus,
  RunState,
} from "../../../model/views/fleet_model.ts";
import { type CheckVerdict, judgeFleet } from "../../../model/views/fleet/fleet_verdict.ts";
import type { StageFailureRecord } from "../../../model/views/records/schedule_records.ts";
import { describeStageFailure } from "../../../model/views/stage_failure.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

const POLL_MS = 250;
/** Extra polling delay for each member of the cluster, because a poll reads the status of all members. */
const POLL_MS_PER_MEMBER = 2;

/** A version that members are to run. */
export interface WrittenVersion {
  readonly name: string;
  readonly definition: Definition;
  /** The hash by which runs identify that version. */
  readonly hash: string;
  /** All members that are to get it, over which `-fail-when` counts. */
  readonly members: readonly string[];
  /** By member: the time by its own clock before which its runs do not count. */
  readonly notBeforeMs?: ReadonlyMap<string, number>;
}

/** The pause between two readings of the status. */
export function pollMs({ members }: FleetStatus): number {
  return POLL_MS + POLL_MS_PER_MEMBER * members.length;
}

/** The failures that `-fail-when` does not tolerate. The members in `open` have no results yet. */
export function countingFailures(
  failures: readonly StageFailureRecord[],
  written: WrittenVersion,
  status: FleetStatus,
  open: ReadonlySet<string>,
): StageFailureRecord[] {
  const checks = judgeVersion(written, status, open);
  return failures.filter(({ check = "" }) => {
    const { tolerated, lowered } = checks.get(check) ?? {};
    return !tolerated && !lowered;
  });
}

/** Applies `-fail-when` to the new version alone. Members in `open` have not run it. */
function judgeVersion(
  { name, definition: { failWhen }, hash, members: names }: WrittenVersion,
  status: FleetStatus,
  open: ReadonlySet<string>,
): ReadonlyMap<string, CheckVerdict> {
  if (failWhen === undefined) return new Map();
  const isTried = new Set(names);
  const members = status.members.filter((each) => isTried.has(each.name)).map((member) => ({
    ...member,
    schedules: [name],
    runs: open.has(member.name) ? [] : member.runs.filter((run) => run.version.hash === hash),
  }));
  const schedules = status.schedules.map((info) => ({ ...info, failWhen }));
  return judgeFleet({ ...status, members, schedules }, status.silences ?? []).checks(name);
}

/**
 * The failures of one member that is up. Undefined if it has not yet run the version after its repairs, or
 * if a repair may still fix a failure.
 */
export async function judgeMember(
  context: CommandContext,
  stage: WrittenVersion,
  member: MemberStatus,
): Promise<StageFailureRecord[] | undefined> {
  const { name: node } = member;
  const { hash } = stage;
  const runOf = ({ stale, runs }: MemberStatus) =>
    runs.find((run) => !stale && run.schedule === stage.name && run.version.hash === hash);
  const isRepairing = member.repairing.some(({ schedule }) => schedule === stage.name);
  const isEarly = ({ atMs }: RunState) => atMs < (stage.notBeforeMs?.get(node) ?? 0);
  const summary = runOf(member);
  // A member's summary is not updated by a later run with the same outcomes, so ask for its details.
  const run = summary && (summary.omitted || isEarly(summary))
    ? runOf(await apiOf(context).withDetails(member, (error) => error instanceof UnreachableError))
    : summary;
  if (run === undefined || isEarly(run) || run.provisional || isRepairing) return undefined;
  const failing = run.checks.filter(({ result }) => !isAtMostWarning(result.outcome));
  if (failing.length > 0 && awaitsRepair(run, stage.definition)) return undefined;
  // A check that was waiting for a repair is shown as skipped, with no runs, until it has run.
  const isPending = ({ result, runs }: CheckState) =>
    result.outcome.status === "skipped" && runs === 0;
  if (failing.length > 0 && failing.every(isPending)) return undefined;
  const isRetried = failing.some(({ held, result }) =>
    held === "back_off" || held === "max_repairs" || result.isUndone
  );
  const sinceMs = Math.max(0, run.atMs - runMs(stage.definition.checks));
  const query = { sinceMs, nodes: [node], check: stage.name };
  const { events } = isRetried ? await apiOf(context).history(query) : { events: [] };
  const repairs = events.toSorted((a, b) => a.atMs - b.atMs)
    .flatMap((event) => event.type === "repair" ? event.result : []);
  return failing.filter((each) => !isPending(each)).map(({ result, held }) => {
    const { check } = result;
    const repair = repairs.findLast((each) => each.check === check);
    return { node, check, reason: describeStageFailure(result, held !== undefined, repair) };
  });
}

/** Whether a repair is still to come. Never for a cron schedule, whose first run repairs nothing. */
function awaitsRepair(run: RunState, { timing, checks }: Definition): boolean {
  const repairable = new Set(checks.filter(({ action }) => action).map(({ name }) => name));
  return timing.type === "every" &&
    run.checks.some(({ result: { check, outcome, action }, held }) =>
      ["fail", "warning"].includes(outcome.status) && repairable.has(check) &&
      (action === undefined || held === "no_lease" || held === "not_synced")
    );
}
