/**
 * Ends the halt (`-max-failures`) of a schedule that was rolled back without a deployment, so that the old version
 * can repair. If its repairs fail too, they halt the schedule again.
 * @module
 */
import { isTargeted } from "../../../model/views/member_selection.ts";
import { isUp } from "../../../model/views/read_model.ts";
import { warn } from "../../safety_checks.ts";
import { printLine, type ScheduleChange } from "../../schedule_output.ts";
import type { Signer } from "../../signed_submission.ts";
import { writerOf } from "../entries.ts";
import { type Plan, readFacts } from "./schedule_plan.ts";

/** To be called when the old version is stored. `plan` was made before that. */
export async function resumeAfterRollback(
  plan: Plan,
  { receipts = [] }: Pick<ScheduleChange, "receipts">,
  signer: Signer | undefined,
): Promise<void> {
  const { context, name } = plan;
  const { members, schedules, current, versions: { present } } = await readFacts(context, name);
  const info = schedules.find((each) => each.name === name);
  if (info?.haltedBy === undefined || info.paused || present === undefined) return;
  // Such a member could repeat the failed version, and a resume would free its lease.
  const targets = [present.target, plan.versions.present?.target ?? present.target];
  const lacking = members.find((member) =>
    member.runsGossipcheck && member.state !== "left" &&
    targets.some((target) => isTargeted(member, target)) &&
    !(isUp(member) && receipts.some(({ node, state }) => node === member.name && state === "held"))
  );
  if (lacking !== undefined) {
    return warn(
      context,
      `schedule ${name} stays halted, since ${lacking.name} lacks the old version and may still be ` +
        `repairing: if it is not, run "gcheck schedule resume ${name}"`,
    );
  }
  await writerOf(context, signer).controlSchedule(current.entry!, "resume", context.clock.wallMs());
  printLine(context, `the repairs of schedule ${name} are no longer halted`);
}
