/**
 * The promises of `promises.ts` and `partitions.ts`, by the cases that seeds must reach.
 * @module
 */
import { PromiseTally } from "../../promise_tally.ts";

const PROMISES = [
  "1 a lasting warning is reported",
  "1 a lasting failure is reported as critical",
  "1 a repair is reported",
  "2 an alert does not name a healthy member",
  "2 a silenced failure is not reported",
  "2 a check that the match drops is not reported",
  "3 a recovery is true",
  "3 an end without a recovery says so",
  "4 starts and ends alternate",
  "4 an update has news",
  "5 an alert ends after its problem",
  "5 each member that was down is reported back",
  "6 a lasting problem has reminders",
  "6 an acknowledged problem has no reminder",
  "7 a check that flaps is reported so",
  "7 the label of flapping is true",
  "8 a lasting problem escalates",
  "8 an escalation is not early",
  "8 an acknowledged problem does not escalate",
  "8 a short problem does not escalate",
  "partition: no side ends the other's alert about a member",
  "partition: a sender without a majority reports no false recovery",
  "partition: the alerts are right afterwards",
] as const;

/** The name of a promise. */
export type AlertPromise = typeof PROMISES[number];

/** The seeds that have tested each promise. */
export const TALLY = new PromiseTally(PROMISES);
