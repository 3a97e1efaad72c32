/**
 * Guarantee 2: harm does not spread.
 * @module
 */
import type { Violation } from "../checker.ts";
import { hasEffect } from "../fleet.ts";
import {
  findApply,
  findSpreadAllowance,
  isBad,
  isDisturbed,
  isHarmful,
  listUpdates,
  listVictims,
} from "../queries.ts";
import { TALLY } from "../tally.ts";
import { describeFact, type Trace } from "../trace.ts";

/** Judges which members get a version during the first command. */
export function* checkSpread(trace: Trace): Generator<Violation> {
  const { round, facts, commands: [first] } = trace;
  for (const { node } of facts.filter(({ isEarly }) => isEarly)) {
    yield { guarantee: 2, rule: "a release starts before its migration", detail: node };
  }
  const [victim, second] = listVictims(trace);
  const allowance = findSpreadAllowance(trace, second);
  if (victim && !allowance) TALLY.note("2 a bad version harms one member");
  if (second?.atMs <= first!.end!.atMs) {
    yield { guarantee: 2, rule: "a bad version spreads", detail: describeFact(second), allowance };
  }
  if (!findApply(trace)) yield* checkMigration(trace);
  if (!isBad(trace) && !round.ignores && !findApply(trace)) yield* checkTransition(trace);
}

/** A change that cannot be rolled back reaches no second member until the first one serves with it. */
function* checkMigration(trace: Trace): Generator<Violation> {
  const renames = listUpdates(trace, "schema").filter(({ files }) => hasEffect(files, "renames"));
  const [, second] = renames
    .filter(({ node }) => !isDisturbed(trace, node) && trace.before.serving.includes(node));
  if (second === undefined) return;
  TALLY.note("2 a rename waits for its release");
  // A disturbed member may fail to prove the change, but its proof counts.
  const earlier = renames.slice(0, renames.indexOf(second));
  if (earlier.some(({ node }) => second.servingBefore.includes(node))) return;
  yield { guarantee: 2, rule: "a rename spreads before its release", detail: describeFact(second) };
}

/** A step that breaks its member until a later step reaches no healthy member while another one waits for that. */
function* checkTransition(trace: Trace): Generator<Violation> {
  const harmful = listUpdates(trace).filter((it) => isHarmful(it) && !isDisturbed(trace, it.node));
  if (harmful.length > 0) TALLY.note("2 an open failure does not spread");
  for (const [index, start] of harmful.entries()) {
    if (harmful.slice(0, index).every(({ node }) => start.servingBefore.includes(node))) continue;
    yield { guarantee: 2, rule: "an open failure spreads", detail: describeFact(start) };
  }
}
