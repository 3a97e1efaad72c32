/**
 * Guarantee 5: repeating a command is safe. The rules for exit codes also name it, if the command is repeated, or
 * is an unrelated change during an outage.
 * @module
 */
import type { Violation } from "../checker.ts";
import { listFinished, listStruck, listVictims } from "../queries.ts";
import { describeFact, type Trace } from "../trace.ts";

/** Judges what follows an incomplete try. */
export function* checkRepetition(trace: Trace): Generator<Violation> {
  const { commands, round, story } = trace;
  const victims = round.flaw === "loopback" && story.balancer === "random"
    ? []
    : listVictims(trace);
  for (const [index, start] of victims.entries()) {
    if (index === 0 || start.atMs <= commands[0]!.end!.atMs) continue;
    const command = commands.findLast(({ startMs }) => startMs <= start.atMs)!;
    // By a maintenance, the operator orders a deploy to go on without that member. That is no mere repetition.
    const skipped = listStruck(trace, command, ["silence"]);
    if (victims.slice(0, index).every(({ node }) => skipped.includes(node))) continue;
    yield { guarantee: 5, rule: "a retry harms one more member", detail: describeFact(start) };
  }
  for (const { line, end, output } of round.rollsBack ? listFinished(trace) : []) {
    if (end!.code === 0 || output.some(({ text }) => / -to\b/.test(text))) continue;
    yield { guarantee: 5, rule: "an incomplete rollback does not name -to", detail: line };
  }
}
