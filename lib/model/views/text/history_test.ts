import { assertEquals } from "@std/assert";
import { historyText } from "./history.ts";
import { timeText } from "./times.ts";

Deno.test("members share a row of the history only if it shows the time of each", () => {
  const result = { check: "site", outcome: { status: "fail", reason: "down" }, durationMs: 0 };
  const events = [["a", 1_000], ["b", 1_900], ["c", 13_000]]
    .map(([node, atMs]) => ({ type: "change", atMs, node, schedule: "web", result }));
  const rows = historyText(events, {}).trim().split("\n").slice(1);
  assertEquals(rows.map((row) => row.split(/ {2,}/).slice(0, 2)), [
    [timeText(1_000), "a, b"],
    [timeText(13_000), "c"],
  ]);
});
