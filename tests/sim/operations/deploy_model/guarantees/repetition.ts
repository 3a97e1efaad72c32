/**
 * Guarantee 5: repeating a command is safe. The rules for exit codes also name it, if the command is repeated, or
 * is an unrelated change during an outage.
 * @module
 */
import type { Violation } from "../checker.ts";
import { findSpreadAllowance, listFinished, listVictims } from "../queries.ts";
import { TALLY } from "../tally.ts";
import { describeFact, type Trace } from "../trace.ts";

/** Judges what follows an incomplete try. */
export function* checkRepetition(trace: Trace): Generator<Violation> {
  const { commands: [first, ...others], round, wanted } = trace;
  const [victim, ...further] = listVictims(trace);
  if (
    victim && !findSpreadAllowance(trace, further[0]) &&
    others.some(({ source }) => source === wanted)
  ) {
    TALLY.note("5 a retry harms no further member");
  }
  for (const start of further.filter(({ atMs }) => atMs > first!.end!.atMs)) {
    const [detail, allowance] = [describeFact(start), findSpreadAllowance(trace, start)];
    yield { guarantee: 5, rule: "a retry harms one more member", detail, allowance };
  }
  for (const { line, end, output } of round.rollsBack ? listFinished(trace) : []) {
    if (end!.code === 0) continue;
    TALLY.note("5 an incomplete rollback names -to");
    if (output.some(({ text }) => / -to\b/.test(text))) continue;
    yield { guarantee: 5, rule: "an incomplete rollback does not name -to", detail: line };
  }
}
