/**
 * `-batch-size` for a schedule: gives a new version to the members stage by stage, and rolls it back on
 * all if it fails on one. Each stage is one write of the entry, so an interrupted roll-out can be
 * continued.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { isTooOld, OLDEST_PEER } from "../../../base/features.ts";
import { rendezvous } from "../../../base/rendezvous.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { diffDefinitions } from "../../../operations/schedules/difference.ts";
import type { DefinitionVersions, StagedVersion } from "../../../operations/schedules/versions.ts";
import { listAwaited } from "../../../model/views/fleet/awaited_runs.ts";
import type { FleetStatus, MemberStatus } from "../../../model/views/fleet_model.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import { findingsOf } from "../../../model/views/outcomes.ts";
import { isUp } from "../../../model/views/read_model.ts";
import { isStagedVersion } from "../../../model/views/schedule_model.ts";
import type { StageFailureRecord } from "../../../model/views/records/schedule_records.ts";
import { pollUntil } from "../../poll.ts";
import { printDifference, printLine, type ScheduleChange } from "../../schedule_output.ts";
import type { Signer } from "../../signed_submission.ts";
import { warn } from "../../safety_checks.ts";
import { apiOf } from "../daemon_replies.ts";
import { ifInterrupted } from "../interrupted.ts";
import {
  type ClusterFacts,
  findPresentNumber,
  type Plan,
  planToEndStage,
  readStored,
  warnOfForeignVersion,
  writePlan,
} from "./schedule_plan.ts";
import { judgeStage, pollMs, stopsRollout } from "./stage_verdict.ts";
import type { MemberReceipt } from "../../../daemon/api/message_parts.ts";
import { writeVersions } from "./schedule_entry.ts";
import { type MemberStage, runStages } from "./stage_loop.ts";
import { resumeAfterRollback } from "./rollback_halt.ts";
import { requireRoom } from "./schedule_size.ts";

/** The width of a list of members in a line. */
const NAMES = { maxColumns: 60 };

/**
 * The members that get a change in stages; none if all get it at once. Raises `UsageError` if
 * `-batch-size` is given and the change cannot be tried.
 */
export function stagedMembers(plan: Plan, { members, schedules }: ClusterFacts): string[] {
  const { context, name, change, versions, next: { present: definition } } = plan;
  // A change that only ends a stage keeps the current version, and so needs no stages.
  const isNew = definition && definition !== versions.present && change.differences?.length;
  if (context.settings.rollout === undefined || !isNew) return [];
  const targeted = members.filter((each) =>
    each.runsGossipcheck && each.state !== "left" && isTargeted(each, definition.target)
  );
  const able = targeted.filter((each) => each.state === "alive" && !isTooOld(each));
  const isPaused = schedules.some((each) => each.name === name && each.paused);
  if (isPaused || able.length === 0) {
    const why = isPaused
      ? "it is paused: resume it"
      : `its target has no alive member of release ${OLDEST_PEER} or later: correct that`;
    throw new UsageError(
      `no member can try schedule ${name}, since ${why}, or leave out -batch-size; nothing was sent`,
    );
  }
  const nodes = able.map((each) => each.name);
  requireRoom(name, withStage(plan, { definition, nodes }));
  const others = [...new Set(targeted).difference(new Set(able))].map((each) => each.name);
  if (others.length > 0) {
    warn(
      context,
      `members that are not alive or older than ${OLDEST_PEER} are in no stage, and get the new ` +
        `version of ${name} only when all others have passed: ${
          describeNames(others, { ...NAMES, terminal: context.terminal })
        }`,
    );
  }
  return nodes;
}

/** Writes a change, in stages if `members` are given. Raises `UsageError` if someone else changes it. */
export async function carryOut(
  plan: Plan,
  { members, signer }: { readonly members: readonly string[]; readonly signer: Signer | undefined },
): Promise<ScheduleChange> {
  if (members.length === 0 || plan.context.settings.dryRun) return writePlan(plan, signer);
  const hint = `the roll-out of ${plan.name} has not ended: repeat the command, or run ` +
    `"gcheck schedule rollback ${plan.name}"`;
  const change = await ifInterrupted(rollOut(plan, members, signer), hint);
  if (change.failures) return change;
  await ifInterrupted(
    awaitPresentVersion(plan, change, members),
    `the roll-out of ${plan.name} has ended, and all members get its version`,
  );
  return change;
}

/**
 * Waits until the members have run the final version of a roll-out, so that a `status` right afterwards is
 * complete. That version is a new entry, for which the runs during the stages do not count. Gives up
 * silently after `-timeout`.
 */
async function awaitPresentVersion(
  { context, name, next }: Plan,
  { version, receipts = [] }: ScheduleChange,
  members: readonly string[],
): Promise<void> {
  // A cron schedule runs a new version only at its next time.
  if (next.present!.timing.type !== "every") return;
  const holders = new Set(receipts.filter(({ state }) => state === "held").map(({ node }) => node))
    .intersection(new Set(members));
  await pollUntil(context, {
    read: () => apiOf(context).status(),
    isDone: (status) => {
      const info = status.schedules.find((each) => each.name === name);
      if (info?.version.counter !== version) return true;
      const isAwaited = (member: MemberStatus) =>
        holders.has(member.name) && isUp(member) && member.schedules.includes(name) &&
        listAwaited(member, [info]).length > 0;
      return !status.members.some(isAwaited);
    },
    timeoutMs: context.settings.timeoutMs,
    intervalMs: pollMs,
  });
}

/** The versions for one stage of a change. */
export function withStage(plan: Plan, stage: StagedVersion): DefinitionVersions {
  const { present, previous, previousNumber } = plan.versions;
  return { present, previous, previousNumber, presentNumber: findPresentNumber(plan), stage };
}

/** The members that refuse a version. */
export function listRefusals(receipts: readonly MemberReceipt[]): StageFailureRecord[] {
  return receipts.filter(({ state }) => state === "refused")
    .map(({ node, reason }) => ({ node, reason: `it refuses the version: ${reason}` }));
}

async function rollOut(
  plan: Plan,
  members: readonly string[],
  signer: Signer | undefined,
): Promise<ScheduleChange> {
  const { context, name, versions: { stage: earlier } } = plan;
  const definition = plan.next.present!;
  const rollout = context.settings.rollout!;
  const before = await apiOf(context).status();
  const wasHalted = before.schedules.some((each) => each.name === name && each.haltedBy);
  const failedBefore = listFailing(before, name);
  const changed = new Set(plan.change.differences?.map(({ check }) => check));
  const isKnownFailure = (node: string, check: string) =>
    !changed.has(check) && failedBefore.get(node)?.has(check) === true;
  // A corrected version goes first to the members that have the faulty version.
  const reached = new Set(earlier?.nodes);
  const rank = (node: string) => reached.has(node) ? 0 : failedBefore.get(node)?.size ? 2 : 1;
  const order = rendezvous(name, members).sort((a, b) => rank(a) - rank(b));
  const isResumed = earlier && diffDefinitions(earlier.definition, definition).length === 0;

  warnOfForeignVersion(plan, signer);
  printDifference(context, plan.change);
  let stored: Pick<Plan, "name" | "current" | "versions"> = plan;
  let failures: StageFailureRecord[] = [];
  const resumed = isResumed ? earlier.nodes : [];
  // A member of the interrupted stage that has gone down since counts against the version.
  let nodes = resumed;
  const run = async ({ number, added, isLast }: MemberStage) => {
    nodes = [...new Set([...nodes, ...added])];
    const { entry, receipts } = await writeVersions(
      context,
      stored,
      withStage(plan, { definition, nodes }),
      signer,
    );
    printLine(
      context,
      `stage ${number} of ${name}: ${
        describeNames(added, { ...NAMES, terminal: context.terminal })
      }`,
    );
    const judge = () =>
      judgeStage(context, {
        name,
        definition,
        version: entry,
        nodes,
        members,
        isKnownFailure,
      });
    failures = listRefusals(receipts);
    if (failures.length === 0) failures = await judge();
    if (failures.length === 0 && rollout.delayMs && !isLast) {
      await pause(rollout.delayMs, context.timers, context.interrupted);
      failures = await judge();
    }
    stored = await readStored(context, name);
    if (stored.current.entry?.hash !== entry.hash) {
      throw new UsageError(
        `schedule ${name} was changed through ${stored.current.entry?.writer} during its ` +
          `roll-out, which has stopped: see "gcheck history ${name}"`,
      );
    }
    return failures.length > 0 ? "failed" : "passed";
  };
  await runStages({ order, sizes: rollout, resumed, run });
  const last = { ...plan, ...failures.length > 0 ? planToEndStage(context, stored) : stored };
  const version = stored.current.entry!.counter + 1;
  const { change, receipts } = await writePlan(last, signer);
  if (failures.length > 0 && !wasHalted) await resumeAfterRollback(plan, { receipts }, signer);
  const result = { ...plan.change, change, version, receipts, isDifferenceShown: true } as const;
  return failures.length > 0 ? { ...result, failures } : result;
}

/** The checks that do not pass with the present version, by member. */
function listFailing({ members, schedules }: FleetStatus, name: string): Map<string, Set<string>> {
  const info = schedules.find((each) => each.name === name);
  return new Map(members.map((member) => {
    const run = member.runs.find((each) =>
      each.schedule === name && !isStagedVersion(each.version)
    );
    const findings = run ? findingsOf(run, info).findings.filter(stopsRollout) : [];
    return [member.name, new Set(findings.map(({ check }) => check))];
  }));
}
