/**
 * Ends the halt (`-max-failures`) of a schedule whose bad version a deployment has replaced.
 * @module
 */
import { isUp } from "../../../status/read_model.ts";
import { warn } from "../../safety_checks.ts";
import { writerOf } from "../entries.ts";
import { readFacts } from "../schedules/schedule_plan.ts";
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
  // A resume also frees the lease of a member that is down.
  const down = members.find((member) => targetedBefore.has(member.name) && !isUp(member));
  if (down === undefined || info.brakes.maxRepairing === undefined) {
    await writerOf(context, signer).controlSchedule(
      current.entry!,
      "resume",
      context.clock.wallMs(),
    );
    if (info.haltedBy) session.announce(`the repairs of schedule ${name} are no longer halted`);
  } else if (info.haltedBy) {
    warn(
      context,
      `schedule ${name} stays halted, since ${down.name} is down and may still be repairing: ` +
        `if it is not, run "gcheck schedule resume ${name}"`,
    );
  }
}
