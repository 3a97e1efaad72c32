/**
 * Collapses a long list of findings, such as the results of an audit, into one line for a terminal.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { isAccepted, isSuccess, isTolerated } from "../../check.ts";
import { nameOrCount } from "../fleet/headline.ts";
import { countIfAny } from "./counts.ts";
import type { OutcomeGroup } from "./outcome_rows.ts";

/** If there are more checks to show, they are collapsed. The web UI uses the same limit. */
export const LISTED_MAX = 8;
/** If a schedule has more than `LISTED_MAX` failures, only this many of the newest are shown. */
const NEWEST_MAX = 2;
const WORST_FIRST = ["fail", "error", "warning", "skipped"];

/** The groups of one check. */
export type CheckGroups = readonly OutcomeGroup[];

/** The checks of a batch to collapse: the checks that have only warnings, if there are many of them. */
export function findFoldedWarnings(checks: readonly CheckGroups[]): CheckGroups[] {
  const minor = checks.filter((groups) =>
    groups.every(({ result: { outcome, action } }) =>
      action === undefined && (outcome.status === "warning" || isAccepted(outcome))
    )
  );
  return minor.length > LISTED_MAX ? minor : [];
}

/** `300 warnings, 2 failures on web-1`. */
export function countFindings(checks: readonly CheckGroups[]): string {
  const groups = checks.flat();
  const counts = [...Map.groupBy(groups, nounOf)].flatMap(([noun, same]) => {
    const count = same.reduce((sum, { nodes }) => sum + nodes.length, 0);
    return countIfAny(count, count === 1 ? noun : `${noun}s`);
  }).join(", ");
  return `${counts} on ${nameOrCount([...new Set(groups.flatMap(({ nodes }) => nodes))])}`;
}

function nounOf({ result: { outcome } }: OutcomeGroup): string {
  if (isTolerated(outcome)) return "tolerated failure";
  if (isAccepted(outcome)) return "accepted finding";
  const { status } = outcome;
  if (status === "warning" || status === "error") return status;
  return status === "fail" ? "failure" : `${status} check`;
}

/** Sorts the checks of a status: failures before warnings, and then the newest first. */
export function compareUrgency(a: CheckGroups, b: CheckGroups): number {
  const newestMs = (check: CheckGroups) =>
    check.reduce((most, { sinceMs }) => sinceMs === Infinity ? most : Math.max(most, sinceMs), 0);
  return rankOf(a) - rankOf(b) || newestMs(b) - newestMs(a);
}

function rankOf(check: CheckGroups): number {
  const rank = WORST_FIRST.findIndex((status) =>
    check.some(({ result: { outcome } }) => outcome.status === status && !isSuccess(outcome))
  );
  return rank === -1 ? WORST_FIRST.length : rank;
}

/** A schedule with many findings. */
export interface Audit {
  readonly schedule: string;
  /** Its checks that are only counted. */
  readonly folded: readonly CheckGroups[];
  /** Whether some of its checks are listed. */
  readonly isPartial: boolean;
}

/**
 * Finds the schedules whose findings are collapsed. `checks` must be sorted by urgency. A few failures among
 * many warnings stay visible.
 */
export function findAudits(checks: readonly CheckGroups[]): Audit[] {
  const bySchedule = Map.groupBy(checks, ([first]) => first!.result.check.split("/", 1)[0]!);
  return [...bySchedule].filter(([, all]) => all.length > LISTED_MAX).map(([schedule, all]) => {
    const failures = all.filter((check) => rankOf(check) < WORST_FIRST.indexOf("warning")).length;
    const listed = failures > LISTED_MAX ? NEWEST_MAX : failures;
    return { schedule, folded: all.slice(listed), isPartial: listed > 0 };
  });
}

/** `audit: 300 warnings on web-1; "gcheck status audit" lists them`. */
export function describeAudit({ schedule, folded, isPartial }: Audit): string {
  return printable(
    `${schedule}: ${isPartial ? "also " : ""}${countFindings(folded)}; ` +
      `"gcheck status ${schedule}" lists them`,
  );
}
