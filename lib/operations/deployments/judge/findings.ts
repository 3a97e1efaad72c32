/**
 * Reads failures and warnings from the reports of members, and weighs them by where they were seen.
 * @module
 */
import { nameCheck } from "../open_failure.ts";
import type { Deployment } from "../record.ts";
import { findProgress } from "../report.ts";
import type { Participant, ReportedFailure, Situation } from "./situation.ts";

/** The failures of a member while `schedule` is in progress, one for each check. */
export function listFailures(
  member: Participant,
  schedule: string | undefined,
  { round, awaited, isInherited }: Situation,
): ReportedFailure[] {
  const { node, part, report } = member;
  if (report === undefined || (round === undefined && awaited === undefined)) return [];
  let all = report.schedules.flatMap(({ failures }) => failures);
  if (awaited === undefined) {
    if ((report.round ?? report.unfinished?.round) === round) all.push(...report.regressions);
  } else if (part !== "stage") {
    // A check of other hosts may fail for a moment because another member is being changed.
    const own = report.regressions.filter((it) =>
      it.isLasting || awaited.localChecks?.has(it.check)
    );
    all = [...all, ...own].filter((each) => each.schedule === schedule);
  }
  const own = all.filter((each) => !isInherited?.(node, each));
  return Array.from(Map.groupBy(own, nameCheck).values(), ([it]) => ({ ...it!, node, member }));
}

/** The new warnings of a member that has ended its inspection. */
export function listWarnings(
  member: Participant,
  { round, isInherited }: Situation,
): ReportedFailure[] {
  const { node, report } = member;
  if (round === undefined || report?.round !== round) return [];
  const own = report.warnings?.filter((each) => !isInherited?.(node, each)) ?? [];
  return own.map((each) => ({ ...each, node, member }));
}

/**
 * On unchanged members, a failure is certain if at least half of them see it. On changed members, `-fail-when`
 * tolerates only checks that did not pass before.
 */
export function weigh(
  failures: readonly ReportedFailure[],
  { observers }: Deployment,
  { members, thresholds }: Situation,
): { certain: ReportedFailure[]; unconfirmed: ReportedFailure[] } {
  const [certain, unconfirmed]: [ReportedFailure[], ReportedFailure[]] = [[], []];
  for (const same of Map.groupBy(failures, nameCheck).values()) {
    const { schedule } = same[0]!;
    const changed = same.filter(({ member }) => member.part !== "observer");
    const threshold = thresholds.get(nameCheck(same[0]!)) ?? thresholds.get(schedule) ?? 1;
    const isTolerated = changed.length < threshold;
    certain.push(...changed.filter(({ isNew }) => !isNew || !isTolerated));
    const seen = same.filter(({ member }) => member.part === "observer");
    const named = observers.find((each) => each.schedule === schedule)?.nodes ?? [];
    const asked = members.filter(({ node, part, absenceReason, lost }) =>
      part === "observer" && named.includes(node) && absenceReason !== "upkeep" &&
      lost === undefined
    );
    (seen.length > 0 && 2 * seen.length >= asked.length ? certain : unconfirmed).push(...seen);
  }
  return { certain, unconfirmed };
}

/** Whether a member runs the deployment's version of a schedule. */
export function hasVersion(member: Participant, schedule: string | undefined): boolean {
  return findProgress(member, schedule)?.isStaged === true;
}

/** Whether a recovery on a member can be the work of a schedule: it has made a repair, and its services work. */
export function mayProveFix(member: Participant, schedule: string | undefined): boolean {
  if (!hasVersion(member, schedule) || findProgress(member, schedule)!.repairs === 0) return false;
  const own = member.report!.regressions.filter((failure) => failure.schedule === schedule);
  return !own.some(({ isOfOwnService, isNew }) => isOfOwnService && !isNew);
}
