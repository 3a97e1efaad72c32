/**
 * How long a deployment waits for a changed member that it cannot judge. The client and the members use the
 * same limits.
 * @module
 */
import { OLDEST_PEER } from "../../base/features.ts";
import { formatDuration } from "../../base/duration.ts";
import type { AbsenceReason, MemberAnswer, ScheduleProgress } from "./report.ts";

/** A changed member that has not answered for this long fails the deployment. */
export const LOSS_MS: number = 2 * 60_000;

/** By reason: how it is shown, and after what time the deployment goes on without the member. */
const REASONS: Readonly<Record<AbsenceReason, { readonly text: string; readonly waitMs: number }>> =
  {
    upkeep: { text: "a job, patch or reboot has taken it out of service", waitMs: 15 * 60_000 },
    maintenance: { text: "it is in maintenance", waitMs: LOSS_MS },
    gone: { text: "it has left the cluster", waitMs: 0 },
    unsupported: { text: `its release is older than ${OLDEST_PEER}`, waitMs: 0 },
  };

/** Says why a member cannot be judged. */
export function describeAbsence({ absenceReason, isUp }: Omit<MemberAnswer, "node">): string {
  if (absenceReason !== undefined) return REASONS[absenceReason].text;
  return isUp ? "it does not answer" : "it is down";
}

/** Measures for how long members have been absent for a known reason, or have not answered. */
export class AbsenceTimer {
  readonly #starts = new Map<string, { absenceReason: AbsenceReason | undefined; atMs: number }>();
  /** By schedule and member: since when it has been the last healthy server. */
  readonly #aloneSinceMs = new Map<string, number>();

  /** Notes the state of a member. Returns for how long it has been absent in this way, if it is. */
  measure(
    { node, absenceReason }: MemberAnswer,
    { answers, nowMs }: { readonly answers: boolean; readonly nowMs: number },
  ): number | undefined {
    if (answers && absenceReason === undefined) return void this.#starts.delete(node);
    const start = this.#starts.get(node);
    if (start !== undefined && start.absenceReason === absenceReason) return nowMs - start.atMs;
    this.#starts.set(node, { absenceReason, atMs: nowMs });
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

/** Why the wait for an absent member is over; undefined if it is not. `limitMs` applies without a known reason. */
export function describeLoss(
  member: MemberAnswer,
  absentMs: number | undefined,
  limitMs: number = LOSS_MS,
): string | undefined {
  const { absenceReason, isUp } = member;
  const waitMs = absenceReason === undefined ? limitMs : REASONS[absenceReason].waitMs;
  if (absentMs === undefined || absentMs < waitMs) return undefined;
  if (absenceReason !== undefined || waitMs === 0) return describeAbsence(member);
  const time = formatDuration(waitMs);
  return isUp ? `it has not answered for ${time}` : `it went down, and was not back within ${time}`;
}
