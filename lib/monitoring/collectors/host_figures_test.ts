/** The updates that a member reports for the table of the page. */
import { assertEquals } from "@std/assert";
import { RUN_SAMPLE } from "../../../tests/support/samples/fleet_samples.ts";
import { countUpdates } from "./host_figures.ts";

Deno.test("pending updates come from the latest checks of the type updates that count them", () => {
  const found = [
    ["updates", "pending=9 security=2"],
    ["updates", "pending=0"],
    ["command", "pending=5"],
  ];
  const schedules = found.map(([type], index) => ({
    name: `s${index}`,
    checks: [{ name: "a", type }],
  }));
  const runs = found.map(([, performance], atMs) => (
    { ...RUN_SAMPLE, schedule: `s${atMs}`, atMs, checks: [{ result: { check: "a", performance } }] }
  ));
  assertEquals(countUpdates(runs, schedules), {
    pendingUpdates: 0,
    securityUpdates: 2,
    updatesAtMs: 0,
  });
  assertEquals(countUpdates(runs.slice(2), schedules), {});
});
