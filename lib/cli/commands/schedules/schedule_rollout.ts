/**
 * Decides whether `-batch-size` gives a change of a schedule stages, and makes the versions of a stage.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { isTooOld, OLDEST_PEER } from "../../../base/features.ts";
import type { DefinitionVersions, StagedVersion } from "../../../operations/schedules/versions.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import type { StageFailureRecord } from "../../../model/views/records/schedule_records.ts";
import { warn } from "../../safety_checks.ts";
import { type ClusterFacts, findPresentNumber, type Plan } from "./schedule_plan.ts";
import type { MemberReceipt } from "../../../daemon/api/message_parts.ts";
import { requireRoom } from "./schedule_size.ts";

/** The width of a list of members in a line. */
const NAMES = { maxColumns: 60 };

/** Whether a change is sent in stages. Raises `UsageError` if `-batch-size` is given and no member can try it. */
export function needsStages(plan: Plan, { members, schedules }: ClusterFacts): boolean {
  const { context, name, change, versions, next: { present: definition } } = plan;
  // A change that only ends a stage keeps the current version, and so needs no stages.
  const isNew = definition && definition !== versions.present && change.differences?.length;
  if (context.settings.rollout === undefined || !isNew) return false;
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
  return true;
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
