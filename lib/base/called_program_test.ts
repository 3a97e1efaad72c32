import { assertEquals } from "@std/assert";
import { calledProgram, type Program } from "./called_program.ts";

Deno.test("the executable is the program that it is called as, or that its first argument names", () => {
  const cases: [string, string[], Program, string[]][] = [
    ["gossipcheckd", ["-bind", ":1"], "gossipcheckd", ["-bind", ":1"]],
    ["/usr/local/bin/gossipcheckd", [], "gossipcheckd", []],
    ["./gcheck", ["daemon"], "gcheck", ["daemon"]],
    ["gossipcheck", ["daemon", "-version"], "gossipcheckd", ["-version"]],
    ["/opt/gcheck/gossipcheck-0.1.0", ["version"], "gcheck", ["version"]],
    ["gossipcheck", [], "gcheck", []],
    ["", ["-v", "daemon"], "gcheck", ["-v", "daemon"]],
  ];
  for (const [calledAs, given, program, args] of cases) {
    assertEquals(calledProgram(calledAs, given), { program, args }, calledAs);
  }
});
