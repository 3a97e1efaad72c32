import { assertEquals } from "@std/assert";
import { yamlOf } from "./extend.ts";

Deno.test("a long text is written on one line, and one of several lines as it is", async () => {
  const command = `echo ${"long words ".repeat(20)}end`;
  const checks = [
    { name: "long", fields: { type: "command", command } },
    { name: "lines", fields: { type: "command", command: `${command}\ntrue` } },
  ];
  assertEquals((await yamlOf(checks)).split("\n"), [
    "long:",
    "  type: command",
    `  command: ${command}`,
    "lines:",
    "  type: command",
    "  command: |-",
    `    ${command}`,
    "    true",
    "",
  ]);
});
