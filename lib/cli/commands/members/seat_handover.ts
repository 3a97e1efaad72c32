/**
 * Makes `leave` wait until other members have replaced this one as a voter. Otherwise, several
 * hosts that leave together could destroy the quorum that has to agree on their successors.
 *
 * The voters of a schedule grant the leases for its repairs. A member that is one of them has a _seat_.
 * @module
 */
import { pause } from "../../../base/platform/on_abort.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import type { ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { pollUntil } from "../../poll.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** The longest wait. It allows a few reviews of the voters, and ends before a leaving member must stop. */
const HANDOVER_MS = 20_000;
const POLL_MS = 500;

/** Resolves with the schedules as they are when the wait has ended. `self` must be forgotten already. */
export async function handOverSeats(
  context: CommandContext,
  self: MemberInfo,
): Promise<readonly ScheduleInfo[]> {
  const hasSeat = (schedule: ScheduleInfo) => listReplaceableVoters(schedule).includes(self.name);
  const before = await apiOf(context).schedules();
  if (!before.some(hasSeat)) return before;
  const { interrupted, timers } = context;
  const schedules = await pollUntil(context, {
    // The member is already forgotten, so an interrupt only ends the wait.
    read: async () => interrupted.aborted ? before : await apiOf(context).schedules(),
    isDone: (schedules) => interrupted.aborted || !schedules.some(hasSeat),
    timeoutMs: HANDOVER_MS,
    intervalMs: POLL_MS,
  });
  // This member may still have to announce the new voters.
  await pause(POLL_MS, timers, interrupted);
  return schedules;
}

/** The voters that the cluster replaces by itself. Those that an operator chose with `-arbiters` stay. */
function listReplaceableVoters({ arbitersNamed, brakes: limits }: ScheduleInfo): readonly string[] {
  return arbitersNamed ? [] : limits.arbiters;
}
