/**
 * Decides whether an abort must wait for a member whose report is not complete.
 * @module
 */
import { type Deployment, isJudged } from "../record.ts";
import { listPossibleFixes } from "./failure_spans.ts";
import type { Participant, ReportedFailure, Situation } from "./situation.ts";

/**
 * Why the report of a member may change the decision.
 * - `more damage`: the record of a rollback must have all the damage, so that a retry knows it.
 * - `may be fixed`: it was broken, and must keep the version if it works now.
 * - `may be the cause`: the others may fail only because it is being changed, or is out of service.
 * - `may open failure`: it may report a failure that a later step can end, and the others would share that span.
 */
export type AbortDelay = "more damage" | "may be fixed" | "may be the cause" | "may open failure";

/** Why an abort for the `counting` failures must wait for a member; undefined if it need not. */
export function findAbortDelay(
  { node, report, absenceReason, isUp, part }: Participant,
  counting: readonly ReportedFailure[],
  deployment: Deployment,
  situation: Situation,
): AbortDelay | undefined {
  const { steps } = deployment;
  const { step, round, broken, later = [] } = situation;
  // Undefined if the member has not begun this inspection.
  const inspecting = report?.unfinished?.round === round
    ? report?.unfinished?.schedules
    : undefined;
  if (situation.ends === "rollback") {
    const inspectsFile = inspecting?.some((schedule) => isJudged(deployment, schedule));
    return isUp && inspectsFile ? "more damage" : undefined;
  }

  const triesFix = part === "stage" && report !== undefined && broken?.has(node);
  const isFailing = counting.some((failure) => failure.node === node);
  if (triesFix && !isFailing) return "may be fixed";

  // A step must pass its own checks, whatever the other members report.
  if (counting.some(({ schedule }) => schedule === steps[step]?.schedule)) return undefined;

  const isStageRunning = round === undefined;
  const isOutOfService = absenceReason !== undefined && part !== "observer";
  if (isStageRunning || isOutOfService) return "may be the cause";
  if (!isUp) return undefined;

  const getsFix = listPossibleFixes(deployment, situation).some((it) => it.repaired.has(node));
  const inspectsLaterStep = later.some(({ index }) =>
    inspecting?.includes(steps[index]!.schedule) ?? true
  );
  return getsFix || inspectsLaterStep ? "may open failure" : undefined;
}
