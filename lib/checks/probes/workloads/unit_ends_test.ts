import { assertEquals } from "@std/assert";
import { MESSAGE_IDS } from "../unit_history.ts";
import { findUnitEnds } from "./unit_ends.ts";

Deno.test("only a job makes the end of a unit requested", () => {
  // A number is the exit code of a process, and a comma a pause.
  const rows = [
    ["started, 3 failure, started", "error"],
    ["started, 143 failure, restartScheduled stopped started, success", "signal clean"],
    ["started, stopping, 143 failure stopped started, 1 failure", "requested error"],
    ["starting, failure stopped", "requested"],
    ["started, 1 failure, stopped started", "error requested"],
    [
      "started, stopping stopped started, restartScheduled started, started",
      "requested clean clean",
    ],
    ["1 failure", undefined],
  ];
  for (const [history, expected] of rows) {
    const messages = history.split(", ").flatMap((words, second) =>
      words.split(" ").map((word) => ({
        id: MESSAGE_IDS[word] ?? MESSAGE_IDS.processExit,
        atMs: 1_000 * second,
        exitStatus: word,
        invocation: `run ${second}`,
      }))
    );
    assertEquals(findUnitEnds(messages)?.map(({ how }) => how).join(" "), expected, history);
  }
});
