import { assertEquals } from "@std/assert";
import { findCrashes, joinCrashes, LOOP_GAP_MS } from "./findings.ts";

const LAST = { state: "running", start: "a", restarts: 0, judgedMs: 100, ahead: 0 };
const ended = (text) =>
  text.split(" ").filter(Boolean).map((how, index) => (
    { atMs: 101 + index, ...how === "refused" ? { how: "error", hasNotStarted: true } : { how } }
  ));

Deno.test("the history decides what is a crash, and the counter adds what it has forgotten", () => {
  const rows = [
    [{ restarts: 1 }, "error", 1],
    [{ restarts: 1 }, "signal", 1],
    [{ restarts: 1 }, "clean", 0],
    [{}, "requested", 0],
    [{}, "error requested", 1],
    [{}, "", 0],
    [{ restarts: 3 }, "", 3],
    [{ restarts: 500 }, "error error", 500],
    [{ restarts: 500 }, "clean error", 1],
    [{ restarts: 2, state: "failed" }, "error error refused", 2],
    [{ start: "a", state: "failed" }, "", 1],
    [{ start: "a", state: "failed", mayBeStopped: true }, "", 0],
  ];
  for (const [change, history, expected] of rows) {
    const now = { ...LAST, kind: "service", name: "shop", start: "b", ...change };
    const ends = [{ atMs: 100, how: "error" }, ...ended(history)];
    const { crashes } = findCrashes(LAST, now, { ends, nowMs: 200 });
    const count = crashes.reduce((sum, it) => sum + it.count, 0);
    assertEquals(count, expected, JSON.stringify([change, history]));
  }
});

Deno.test("a crash between the reading of the state and that of the history counts once", () => {
  const read = { ends: ended("error error"), nowMs: 200 };
  const first = findCrashes(LAST, { ...LAST, start: "b", restarts: 1 }, read);
  const second = findCrashes(first.cursor, { ...LAST, start: "c", restarts: 2 }, read);
  assertEquals([first.crashes.length, second.crashes.length], [2, 0]);
});

Deno.test("a loop continues while a workload soon ends in the same way", () => {
  const known = [{ workload: "shop", atMs: 0, lastAtMs: 10, count: 2, exitCode: 1 }];
  const join = (...ends) =>
    joinCrashes("shop", ends.map(([atMs, exitCode]) => ({ atMs, exitCode, count: 1 })), known)
      .map(([{ atMs, count, exitCode }]) => [atMs, count, exitCode]);
  assertEquals(join([20, 1], [30, 2], [40, 1]), [[30, 1, 2], [0, 4, 1]]);
  assertEquals(join([20]), [[0, 3, 1]]);
  assertEquals(join([LOOP_GAP_MS + 11, 1]), [[LOOP_GAP_MS + 11, 1, 1]]);
});
