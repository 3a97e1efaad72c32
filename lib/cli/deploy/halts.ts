/**
 * The halt (`-max-failures`) of a schedule at the end of a deployment. It ends with the version that has caused it.
 * @module
 */
import type { HaltStep } from "../../operations/deployments/close.ts";
import { quorumSize } from "../../operations/schedules/rosters.ts";
import { isUp } from "../../model/views/read_model.ts";
import type { ScheduleInfo } from "../../model/views/schedule_model.ts";
import { warn } from "../safety_checks.ts";
import { writerOf } from "../commands/entries.ts";
import { readFacts } from "../commands/schedules/schedule_plan.ts";
import { listTargeted } from "./preview.ts";
import type { DeploymentSession } from "./session.ts";

/** Carries out a step of `close`. To be called while the old version is the current one in the entry. */
export async function closeHalt(
  session: DeploymentSession,
  name: string,
  step: HaltStep,
): Promise<void> {
  const { context, signer } = session;
  const { members, schedules, current, versions: { present } } = await readFacts(context, name);
  const info = schedules.find((each) => each.name === name);
  const mayHalt = step === "reset failures" && present?.brakes.maxFailures !== undefined;
  if (info === undefined || info.paused || !(info.haltedBy || mayHalt)) return;
  const resume = `run "gcheck schedule resume ${name}"`;
  if (step === "name halt") {
    const state = "is still halted by -max-failures";
    return warn(context, `schedule ${name} ${state}: no member repairs until you ${resume}`);
  }
  const down = listTargeted(members, present?.target).filter((member) => !isUp(member));
  // A resume also frees the lease of a member that is down.
  const holder = await findPossibleHolder(session, info, down.map((member) => member.name));
  if (holder !== undefined) {
    const state = info.haltedBy ? "stays halted" : "may halt for the failures of its old version";
    const reason = `${holder} is down and may still be repairing`;
    return warn(context, `schedule ${name} ${state}, since ${reason}: if it is not, ${resume}`);
  }
  await writerOf(context, signer).controlSchedule(current.entry!, "resume", context.clock.wallMs());
  if (info.haltedBy) session.announce(`the repairs of schedule ${name} are no longer halted`);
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
