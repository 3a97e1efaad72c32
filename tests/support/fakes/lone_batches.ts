/** The parts of `BatchRuns` for a member on which no batch waits for another, and none is old. @module */

/** Spread the result into the options of `BatchRuns`. */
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
