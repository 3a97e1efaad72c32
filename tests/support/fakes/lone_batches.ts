/** The batches of a member on which no batch waits for another, and none is old. @module */
import { BatchRuns } from "../../../lib/daemon/batches/batch_runs.ts";
import { TrackedBatches } from "../../../lib/daemon/batches/tracked_batches.ts";

/** Assembles both classes from the options of both. */
export function trackBatches(options) {
  return new TrackedBatches({ ...options, runs: new BatchRuns(options) });
}

/** Spread the result into the options of `trackBatches`. */
export function makeLoneParts(clock) {
  const entry = {
    waits: false,
    turn: Promise.resolve({ type: "start", notes: [] }),
    launch: (run) => run(),
    [Symbol.dispose]() {},
  };
  return {
    queue: {
      enter: () => entry,
      resume: () => entry,
      isClosed: false,
      status: () => ({ waiting: 0 }),
    },
    ageMs: () => 0,
    ageClock: clock,
    ages: { findErrorMs: () => Promise.resolve(0) },
    earlier: { findRefusal: () => undefined },
    orphans: { cancelIfOrphaned: () => false },
    silences: () => [],
    values: () => ({}),
    enterPhase() {},
  };
}
