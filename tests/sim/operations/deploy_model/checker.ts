/**
 * Judges the trace of a round by the six guarantees of `docs/reference/deploys.md`, each of which has a file in
 * `guarantees/`. The rules read the simulated hosts and JSON, and use no code of the product. Of the printed text
 * they read only its times, and the names of checks and commands.
 * @module
 */
import type { Allowance } from "./allowances.ts";
import { checkEnd } from "./end_checker.ts";
import { checkGoodCommand } from "./failure_checker.ts";
import { checkClient } from "./guarantees/client.ts";
import { checkEvidence } from "./guarantees/evidence.ts";
import { checkFix } from "./guarantees/fix.ts";
import { checkRepetition } from "./guarantees/repetition.ts";
import { checkRollback } from "./guarantees/rollback.ts";
import { checkSpread } from "./guarantees/spread.ts";
import { checkTurns } from "./guarantees/turn.ts";
import { checkPlan } from "./plan_checker.ts";
import { listFinished } from "./queries.ts";
import { checkRecords } from "./record_checker.ts";
import type { Trace } from "./trace.ts";

/** A broken promise. */
export interface Violation {
  readonly guarantee: 1 | 2 | 3 | 4 | 5 | 6;
  /** What is wrong, in words that are the same for all stories. */
  readonly rule: string;
  readonly detail: string;
  /** Present if it is accepted. */
  readonly allowance?: Allowance | false | undefined;
}

/** Judges a round. */
export function checkTrace(trace: Trace): Violation[] {
  const endless = trace.commands.find(({ end }) => !end);
  if (endless) return [{ guarantee: 6, rule: "does not end", detail: endless.line }];
  return [
    ...checkEvidence(trace),
    ...checkSpread(trace),
    ...checkTurns(trace),
    ...checkRollback(trace),
    ...checkFix(trace),
    ...checkRepetition(trace),
    ...checkClient(trace),
    ...listFinished(trace).flatMap((command) => [...checkGoodCommand(trace, command)]),
    ...checkPlan(trace),
    ...checkEnd(trace, trace.after!),
    ...checkRecords(trace),
  ];
}
