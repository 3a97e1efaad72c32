import { assertEquals } from "@std/assert";
import { findContainerEnds, selectContainerEnds } from "./containers.ts";

Deno.test("only a stop, or a signal that asks for an end, makes the end of a container requested", () => {
  const rows = [
    ["start, die 3", "error"],
    ["start, die 0, start, die 143", "clean signal"],
    ["start, kill 15, die 1, stop, start, die 1", "requested error"],
    ["start, kill 9, die 137", "requested"],
    ["start, kill 1, die 37", "error"],
    ["start, kill 28, die 1, stop", "requested"],
    ["start, kill 28, stop, die 1", "requested"],
    ["start, die 1, stop", "error requested"],
  ];
  for (const [history, expected] of rows) {
    const events = history.split(", ").map((text) => {
      const [Action, number] = text.split(" ");
      return { Action, Actor: { Attributes: { signal: number, exitCode: number } }, timeNano: 0 };
    });
    assertEquals(findContainerEnds(events).map(({ how }) => how).join(" "), expected, history);
  }
});

Deno.test("a container keeps its ends under its retiring name, and an end knows of a lack of memory", () => {
  const events = [
    ["start", "web-1"],
    ["oom", "web-1"],
    ["die", "web-1"],
    ["start", "web-1"],
    ["die", "web-10"],
    ["kill", "web-1-retiring"],
    ["die", "web-1-retiring"],
  ].map(([Action, name], index) => ({
    Action,
    Actor: {
      ID: name.replace("-retiring", "") + "-id",
      Attributes: { name, signal: "15", exitCode: "137" },
    },
    timeNano: index * 1e9,
  }));
  assertEquals(
    selectContainerEnds(events, "web-1").map(({ how, isOutOfMemory }) => [how, isOutOfMemory]),
    [["error", true], ["requested", false]],
  );
});
