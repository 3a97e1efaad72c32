/**
 * Guarantee 4: broken members get the fix first, and the limits still protect those that serve.
 * @module
 */
import type { Violation } from "../checker.ts";
import { hasEffect } from "../fleet.ts";
import { isBad, isDisturbed, isFix, isHarmful, listBroken, listUpdates } from "../queries.ts";
import { TALLY } from "../tally.ts";
import { describeFact, type Start, type Trace } from "../trace.ts";

/** The watch of a canary, by the manual. */
const WATCH_MS = 60_000;
/** No repair of a service is shorter. */
const RESTART_MS = 300;

/** Judges the order in which the members get the application. */
export function* checkFix(trace: Trace): Generator<Violation> {
  const updates = listUpdates(trace, "app").filter(({ node }) => !isDisturbed(trace, node));
  if (isFix(trace)) yield* checkOrder(trace, updates);
  yield* checkLimits(trace, updates);
  if (trace.round.rollsBack && hasEffect(trace.old.proxy, "calls")) {
    TALLY.note("4 a client rolls back before its backend");
    for (const start of updates.filter(isHarmful)) {
      yield violate("rolls a backend back before its client", start);
    }
  }
}

function* checkOrder(trace: Trace, updates: readonly Start[]): Generator<Violation> {
  const { round, story } = trace;
  const broken = listBroken(trace).filter((node) => !isDisturbed(trace, node));
  const fixes = broken.map((node) => updates.find((it) => it.node === node)?.atMs ?? Infinity);
  const healthy = updates.find(({ node }) => !broken.includes(node));
  // The other broken members follow only if the first one recovers.
  const recovers = !isBad(trace) && !round.outage?.stuck;
  const dueMs = recovers ? Math.max(...fixes) : Math.min(...fixes);
  if (broken.length > 0 && healthy) TALLY.note("4 broken members come first");
  if (broken.length > 0 && healthy?.atMs < dueMs) {
    yield violate("a healthy member comes before a broken one", healthy);
  }
  const [first, second] = updates.filter(({ node }) => broken.includes(node));
  if (!second || round.disturbances?.length) return;
  const gapMs = second.atMs - first!.atMs;
  if (gapMs < RESTART_MS) yield violate("a fix has no canary", second);
  if (recovers && !story.hasSlowSchedule && gapMs > WATCH_MS) {
    yield violate("a broken member waits for a watch", second);
  }
}

function* checkLimits({ story }: Trace, updates: readonly Start[]): Generator<Violation> {
  for (const [index, start] of updates.entries()) {
    const { node, atMs, servingBefore, isDrained } = start;
    if (story.drains && servingBefore.includes(node)) {
      TALLY.note("4 a member that serves is drained");
      if (!isDrained) yield violate("a member that serves is not drained", start);
    }
    if (story.limit === "max-repairing" && index > 0) {
      TALLY.note("4 -max-repairing holds");
      if (atMs - updates[index - 1]!.atMs < RESTART_MS) {
        yield violate("exceeds -max-repairing", start);
      }
    }
  }
}

function violate(rule: string, start: Start): Violation {
  return { guarantee: 4, rule, detail: describeFact(start) };
}
