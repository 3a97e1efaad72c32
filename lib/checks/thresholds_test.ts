import { assertEquals } from "@std/assert";
import { computeMargin, parseThresholds } from "../model/thresholds.ts";
import { findThresholds } from "./thresholds.ts";

const show = (all) =>
  all.map(({ level, low = "", high = "", isInverted }) =>
    `${level} ${isInverted ? "@" : ""}${low}:${high}`
  ).join(", ");

Deno.test("a value has the thresholds of its field that are in its unit", () => {
  const disk = { free: ">10%,>=1K", warn: { free: ">20%" } };
  for (
    const [type, fields, label, unit, expected] of [
      ["disk", disk, "/my disk free_percent", "%", "warning 20:, critical 10:"],
      ["disk", disk, "free", "B", "critical 1024:"],
      ["http", { latency: "<250ms" }, "latency", "s", "critical :0.25"],
      ["http", {}, "latency", "s", ""],
      ["command", { value: 5, warn: { value: "!=3" } }, "value", "", "warning @3:3, critical 5:5"],
      ["command", { value: "<{{env.LIMIT}}" }, "value", "", ""],
      ["command", { value: { lt: 5 } }, "value", "", ""],
      ["command", { plugin: true }, "constructor", "", ""],
      ["log", { count: 3 }, "lines", "", "critical :3"],
    ]
  ) assertEquals(show(findThresholds({ type, fields }, { label, unit })), expected, label);
});

Deno.test("the ranges of a plugin are thresholds, and give the margin of a value", () => {
  for (
    const [critical, expected, margin] of [
      ["10", "critical :10", 0.2],
      ["0:10", "critical :10", 0.2],
      ["~:10ms", "critical :10", 0.2],
      ["4:", "critical 4:", 1],
      ["-2:6,4", "critical -2:6.4", -0.25],
      ["@10:20", "critical @10:20", 0.2],
      ["@10", "critical @0:10", -0.2],
      ["high", "", undefined],
    ]
  ) {
    const thresholds = parseThresholds({ label: "x", critical });
    assertEquals(show(thresholds), expected);
    assertEquals(computeMargin(8, thresholds)?.toFixed(2), margin?.toFixed(2), critical);
  }
});
