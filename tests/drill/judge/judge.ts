/**
 * The assertions of the drill and of the simulator, as pure functions of the evidence:
 *
 * - every lasting failure is named in the status and told, and so is its recovery;
 * - nothing untrue is told, and nothing that a hold covers;
 * - every daemon that is started comes up, and none ends by itself;
 * - no bound on repairs is exceeded, and no action runs twice.
 *
 * None depends on speed. A failure is lasting if it holds at a calm, and the test decides when that is.
 * @module
 */
import { wrongActions } from "./actions.ts";
import { type Allowance, countUses } from "./allowances.ts";
import { findUsedAllowances, unsettled } from "./calm.ts";
import type { Evidence, Violation } from "./evidence.ts";
import { wrongNotices } from "./untrue.ts";

/** The result of a trial. */
export interface Verdict {
  /** In the order of their times. */
  readonly violations: readonly Violation[];
  /** How often each allowance was used. */
  readonly allowed: Readonly<Record<Allowance, number>>;
}

/** Holds all that the product said and did against the truth. */
export function judge(evidence: Evidence): Verdict {
  const crashes = evidence.sessions.flatMap((session): Violation[] => {
    const { node, startMs, upMs, crash, crashMs = startMs } = session;
    if (crash === undefined) return [];
    const what = upMs === undefined ? "did not start" : "ended by itself";
    return [{ rule: "daemon", atMs: crashMs, text: `${node} ${what}: ${crash}` }];
  });
  const findings = wrongNotices(evidence);
  const violations = [
    ...crashes,
    ...evidence.calms.flatMap((calm) => unsettled(evidence, calm)),
    ...findings.filter(({ allowance }) => allowance === undefined),
    ...wrongActions(evidence),
  ].sort((a, b) => a.atMs - b.atMs);
  const uses = [
    ...findings.flatMap(({ allowance }) => allowance ?? []),
    ...evidence.calms.flatMap((calm) => findUsedAllowances(evidence, calm)),
  ];
  return { violations, allowed: countUses(uses) };
}
