import { assertEquals } from "@std/assert";
import { actionLine, lastLine } from "../../action_line.ts";
import { printableCell } from "./cell_text.ts";

Deno.test("a cell is cut by characters", () => {
  assertEquals(printableCell("x".repeat(200)), "x".repeat(200));
  assertEquals(printableCell("👍".repeat(201)), `${"👍".repeat(199)}…`);
});

Deno.test("the last line of an output is the last that is not blank", () => {
  const cases: [string, string][] = [
    ["", ""],
    ["one", "one"],
    ["one\ntwo\n\n  \n", "two"],
    ["10%\r20%\r100% \r\n", "100%"],
  ];
  for (const [output, expected] of cases) assertEquals(lastLine(output), expected);
});

Deno.test("the line of a failed action names its error, and a patch ends with its cause", () => {
  const cases: [number, string, string][] = [
    [1, "cp: cannot write\nSee the journal.", "cp: cannot write"],
    [0, "cp: cannot write\ndone", "done"],
    [1, "one\ntwo", "two"],
    [100, "fail2ban 1 -> 2\nE: dpkg failed\ndpkg: error in app: 1", "dpkg: error in app: 1"],
    [1, "dpkg: error in lib:\nx\ndpkg: dependency of app", "dpkg: dependency of app"],
    [1, "fail2ban 1 -> 2\nno room\nno room", "no room"],
  ];
  for (const [code, output, expected] of cases) {
    const end = { type: "exited", code } as const;
    assertEquals(actionLine({ end, output, droppedBytes: 0, durationMs: 1 }), expected);
  }
});
