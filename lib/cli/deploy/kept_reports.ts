/**
 * Keeps the versions of an unfinished deployment out of the judgement of the next one.
 * @module
 */
import type { Participant, Situation } from "../../operations/deployments/judge/situation.ts";
import type { Deployment } from "../../operations/deployments/record.ts";

/** As `StepHolders`. */
export interface KeptVersions {
  isKeeping(node: string): boolean;
  isAdopted(node: string): boolean;
}

/** A report without the versions that the member only keeps. `kept` is by schedule. */
export function withoutKept(
  member: Participant,
  { kept, deployment: { mayReturn, steps }, ends }: Pick<Situation, "ends"> & {
    readonly kept: ReadonlyMap<string, KeptVersions>;
    readonly deployment: Deployment;
  },
): Participant {
  const { node, part, report } = member;
  if (kept.size === 0 || report === undefined) return member;
  const isKept = (schedule: string) => kept.get(schedule)?.isKeeping(node);
  const isAdopted = (schedule: string) => kept.get(schedule)?.isAdopted(node);
  // The checks have passed with what an adopted member has changed, so no failure is blamed on that.
  const schedules = report.schedules.filter((it) => !isKept(it.schedule))
    .map((it) => mayReturn && isAdopted(it.schedule) ? { ...it, isIrreversible: false } : it);
  // If nothing else has changed, the kept version has broken the member's service, and its turn ends that.
  const onlyWaits = ends !== "rollback" && part === "observer" &&
    steps.some(({ schedule }) => isKept(schedule)) &&
    steps.every(({ schedule, stages }) => !stages || isKept(schedule) || isAdopted(schedule));
  const regressions = report.regressions.filter((it) => !onlyWaits || !it.isOfOwnService);
  return { ...member, report: { ...report, schedules, regressions } };
}
