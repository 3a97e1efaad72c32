/**
 * Describes jobs with pending work and members that stay drained, for the status and for alerts.
 * @module
 */
import { type CheckResult, isDue, nameDue } from "../../check.ts";
import { deriveReason } from "../../private_span.ts";
import type { FleetStatus, MemberStatus } from "../fleet_model.ts";
import { describeNames } from "../name_list.ts";
import { timeText } from "../text/times.ts";

/**
 * Marks a failure as work that a job will do. It becomes a planned skip, which all releases count as a
 * success.
 */
export function dueResult(result: CheckResult): CheckResult {
  const { status, reason: found = "" } = result.outcome;
  // A skipped check has not failed itself: it only depends on a check that is due.
  const why = status === "skipped"
    ? { reason: "it waits for a check that is due" }
    : deriveReason(result.outcome, found);
  return { ...result, outcome: { status: "skipped", ...why, planned: true, due: true } };
}

/** Marks a failure as work that a deployment will do, like `dueResult`. A refusal of its repair is left out. */
export function pendingResult({ action: _, ...result }: CheckResult): CheckResult {
  const { status, reason: found = "" } = result.outcome;
  const why = status === "skipped"
    ? { reason: "it waits for a check that is pending" }
    : deriveReason(result.outcome, found);
  const outcome = { status: "skipped", ...why, planned: true, due: true, pending: true } as const;
  return { ...result, outcome };
}

/** The number of due checks in the current runs, and how many of them are pending. Zero counts are omitted. */
export function dueCount({ members }: FleetStatus): { due?: number; pending?: number } {
  const due = members.flatMap(({ stale, runs }) => stale ? [] : runs)
    .flatMap(({ checks }) => checks).filter(({ result }) => isDue(result.outcome));
  const pending = due.filter(({ result }) => nameDue(result.outcome) === "pending").length;
  return { ...due.length > 0 && { due: due.length }, ...pending > 0 && { pending } };
}

/** A line for each job, with its last and next run. `future` formats the time of the next run. */
export function describeJobs(
  { members, schedules }: FleetStatus,
  future: (timeMs: number) => string,
): string[] {
  return schedules.filter(({ job }) => job).map(({ name, nextRunAtMs }) => {
    const lastMs = members.reduce(
      (latest, { runs }) =>
        Math.max(latest, runs.find(({ schedule }) => schedule === name)?.atMs ?? 0),
      0,
    );
    const last = lastMs === 0 ? "has not run yet" : `last ran at ${timeText(lastMs)}`;
    return `job ${name} ${last}${
      nextRunAtMs === undefined ? "" : `; next run: ${future(nextRunAtMs)}`
    }`;
  });
}

/**
 * The advice after the failure of a member that stays drained: which members wait for it, and how to retry.
 */
export function describeRetry(
  member: MemberStatus,
  status: Pick<FleetStatus, "members" | "schedules">,
): string {
  const retry = describeNextTry(member, status);
  if (member.state !== "failed" && member.state !== "left") return retry;
  // While an agent is down, HAProxy keeps using its last reply.
  return `${retry}; its daemon is down, so an agent-check stays at drain: start the daemon, or ` +
    `send HAProxy "set server BACKEND/${member.name} state ready" (with agent-send: "weight 100%")`;
}

function describeNextTry(
  { name, drain }: MemberStatus,
  { members, schedules }: Pick<FleetStatus, "members" | "schedules">,
): string {
  const info = schedules.find((each) => each.name === drain?.schedule);
  if (info === undefined) {
    return `repeat the roll-out, or end the drain with "gcheck maintenance end -nodes ${name}"`;
  }
  const waiting = members.filter((member) =>
    member.drain === undefined &&
    member.runs.some(({ schedule, awaitsTurn }) => schedule === info.name && awaitsTurn)
  ).map((member) => member.name);
  const resume = info.haltedBy ? `"gcheck schedule resume ${info.name}" and ` : "";
  const behind = waiting.length > 0
    ? `waiting behind it: ${describeNames(waiting, { maxColumns: 60 })}; `
    : "";
  return `${behind}retry with ${resume}"gcheck schedule run ${info.name} -retry"`;
}
