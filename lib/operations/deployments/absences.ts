/**
 * How long a deployment waits for a changed member that it cannot judge. The client and the members use the
 * same limits.
 * @module
 */
import { OLDEST_PEER } from "../../base/features.ts";
import { formatDuration } from "../../base/duration.ts";
import type { MemberAnswer, MemberExcuse, ScheduleProgress } from "./report.ts";

/** A changed member that has not answered for this long fails the deployment. */
export const LOSS_MS: number = 2 * 60_000;

/** By excuse: how it is shown, and after what time the deployment goes on without the member. */
const EXCUSES: Readonly<Record<MemberExcuse, { readonly text: string; readonly waitMs: number }>> =
  {
    upkeep: { text: "a job, patch or reboot has taken it out of service", waitMs: 15 * 60_000 },
    maintenance: { text: "it is in maintenance", waitMs: LOSS_MS },
    gone: { text: "it has left the cluster", waitMs: 0 },
    unsupported: { text: `its release is older than ${OLDEST_PEER}`, waitMs: 0 },
  };

/** Says why a member cannot be judged. */
export function describeAbsence({ excuse, isUp }: Omit<MemberAnswer, "node">): string {
  if (excuse !== undefined) return EXCUSES[excuse].text;
  return isUp ? "it does not answer" : "it is down";
}

/** Measures for how long members have been excused, or have not answered. */
export class AbsenceTimer {
  readonly #starts = new Map<string, { excuse: MemberExcuse | undefined; atMs: number }>();
  /** By schedule and member: since when it has been the last healthy server. */
  readonly #aloneSinceMs = new Map<string, number>();

  /** Notes the state of a member. Returns for how long it has been absent in this way, if it is. */
  measure(
    { node, excuse }: MemberAnswer,
    { answers, nowMs }: { readonly answers: boolean; readonly nowMs: number },
  ): number | undefined {
    if (answers && excuse === undefined) return void this.#starts.delete(node);
    const start = this.#starts.get(node);
    if (start !== undefined && start.excuse === excuse) return nowMs - start.atMs;
    this.#starts.set(node, { excuse, atMs: nowMs });
    return 0;
  }

  /**
   * Notes the progress of a member. Returns whether the other servers have been out of service for `LOSS_MS`, so
   * that it could not be drained. A change and its rollback share that time, because both wait for the same thing.
   */
  isLeftAlone(node: string, progress: ScheduleProgress, nowMs: number): boolean {
    const key = `${progress.schedule}/${node}`;
    if (!progress.isLastServer) {
      // A member that only runs its checks has not tried to drain yet.
      const isUndecided = progress.phase === "running" && !progress.isRepairing;
      if (!isUndecided) this.#aloneSinceMs.delete(key);
      return false;
    }
    const sinceMs = this.#aloneSinceMs.get(key) ?? nowMs;
    this.#aloneSinceMs.set(key, sinceMs);
    return nowMs - sinceMs >= LOSS_MS;
  }
}

/** Why the wait for an absent member is over; undefined if it is not. `limitMs` applies without an excuse. */
export function describeLoss(
  member: MemberAnswer,
  absentMs: number | undefined,
  limitMs: number = LOSS_MS,
): string | undefined {
  const { excuse, isUp } = member;
  const waitMs = excuse === undefined ? limitMs : EXCUSES[excuse].waitMs;
  if (absentMs === undefined || absentMs < waitMs) return undefined;
  if (excuse !== undefined || waitMs === 0) return describeAbsence(member);
  const time = formatDuration(waitMs);
  return isUp ? `it has not answered for ${time}` : `it went down, and was not back within ${time}`;
}
