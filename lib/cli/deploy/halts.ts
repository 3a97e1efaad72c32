/**
 * The halt (`-max-failures`) of a schedule at the end of a deployment. It ends with the version that has caused it.
 * @module
 */
import { quorumSize } from "../../operations/schedules/rosters.ts";
import { isUp } from "../../model/views/read_model.ts";
import type { ScheduleInfo } from "../../model/views/schedule_model.ts";
import { warn } from "../safety_checks.ts";
import { writerOf } from "../commands/entries.ts";
import { readFacts } from "../commands/schedules/schedule_plan.ts";
import type { SchedulePreview } from "./preview.ts";
import type { DeploymentSession } from "./session.ts";

/** Resumes the schedule, also if it is not halted yet: the failures of the old version would still count. */
export async function resetFailures(
  session: DeploymentSession,
  { plan: { name, versions }, targetedBefore, isHalted }: SchedulePreview,
): Promise<void> {
  const { context, signer } = session;
  if (versions.present?.brakes.maxFailures === undefined && !isHalted) return;
  const { members, schedules, current } = await readFacts(context, name);
  const info = schedules.find((each) => each.name === name);
  if (info === undefined || info.paused) return;
  const down = members.filter((member) => targetedBefore.has(member.name) && !isUp(member));
  // A resume also frees the lease of a member that is down.
  const holder = await findPossibleHolder(session, info, down.map((member) => member.name));
  if (holder !== undefined) {
    const state = info.haltedBy ? "stays halted" : "may halt for the failures of its old version";
    return warn(
      context,
      `schedule ${name} ${state}, since ${holder} is down and may still be repairing: ` +
        `if it is not, run "gcheck schedule resume ${name}"`,
    );
  }
  await writerOf(context, signer).controlSchedule(current.entry!, "resume", context.clock.wallMs());
  if (info.haltedBy) session.announce(`the repairs of schedule ${name} are no longer halted`);
}

/**
 * Ends a halt that a version has caused before it was rolled back. It would keep a member that was down or silenced
 * from finishing its rollback. An older halt stays, and is named.
 */
export async function endOwnHalt(
  session: DeploymentSession,
  preview: SchedulePreview,
): Promise<void> {
  const { plan: { name, versions }, isHalted: wasHalted } = preview;
  if (versions.present?.brakes.maxFailures === undefined) return;
  const { schedules } = await readFacts(session.context, name);
  if (!schedules.some((each) => each.name === name && each.haltedBy)) return;
  if (!wasHalted) return await resetFailures(session, preview);
  warn(
    session.context,
    `schedule ${name} is still halted by -max-failures: no member repairs until you run ` +
      `"gcheck schedule resume ${name}"`,
  );
}

/** The first of these members that may have a lease. One that a majority of the voters lacks does not exist. */
async function findPossibleHolder(
  session: DeploymentSession,
  { name: schedule, brakes: { maxRepairing, arbiters } }: ScheduleInfo,
  nodes: readonly string[],
): Promise<string | undefined> {
  if (maxRepairing === undefined || nodes.length === 0) return undefined;
  const { answers } = await session.ask(arbiters, { isChanged: false, schedule, withLeases: true });
  const countDenials = (node: string) =>
    answers.filter(({ report }) => report?.leaseHolders?.includes(node) === false).length;
  return nodes.find((node) => countDenials(node) < quorumSize(arbiters));
}
