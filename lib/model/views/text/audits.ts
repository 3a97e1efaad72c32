/**
 * Collapses a long list of findings, such as the results of an audit, into one line for a terminal.
 * @module
 */
import { isAccepted, isTolerated } from "../../check.ts";
import { nameOrCount } from "../fleet/headline.ts";
import { countIfAny } from "./counts.ts";
import type { OutcomeGroup } from "./outcome_rows.ts";

/** If there are more checks to show, they are collapsed. The web UI uses the same limit. */
export const LISTED_MAX = 8;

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
