/**
 * The versions of a stage of a schedule, and the members that refuse one.
 * @module
 */
import type { DefinitionVersions, StagedVersion } from "../../../operations/schedules/versions.ts";
import type { StageFailureRecord } from "../../../model/views/records/schedule_records.ts";
import { findPresentNumber, type Plan } from "./schedule_plan.ts";
import type { MemberReceipt } from "../../../daemon/api/message_parts.ts";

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
