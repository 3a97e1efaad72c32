import { assertEquals } from "@std/assert";
import { hideScript, listDetailLines } from "./script_lines.ts";

Deno.test("a step loses its script, and keeps what happens before and after it", () => {
  const script = "run its script (-v shows it)";
  for (
    const [description, expected] of [
      ["run: make", "run: make"],
      ["run: make\n", "run: make"],
      ["run: a\nb\n", script],
      ["run: as app: a\nb", "run its script as app (-v shows it)"],
      ["write /a, then run: a\nb\n, then reload c", `write /a, then ${script}, then reload c`],
      ["run: echo x, then y\nb, then reload c", `${script}, then reload c`],
      ['run: a\nb (if the action of "c" helps)', `${script} (if the action of "c" helps)`],
      ["if it fails with the new secret: a\nb\n", `if it fails with the new secret: ${script}`],
      [
        "after the changes before it, it may run: a\nb",
        `after the changes before it, it may ${script}`,
      ],
    ]
  ) assertEquals(hideScript(description), expected);
});

Deno.test("only the diff that creates a script is folded, and not with -v", () => {
  const count = (head, verbose = false) =>
    listDetailLines(`${head}${"\n+step".repeat(20)}`, { verbose }).length;
  assertEquals(count("@@ -1,0 +1,21 @@\n+#!/bin/sh"), 7);
  assertEquals(count("@@ -1,0 +1,21 @@\n+#!/bin/sh", true), 22);
  assertEquals(count("@@ -1,0 +1,21 @@\n+listen 80"), 22);
  assertEquals(count("@@ -1,1 +1,21 @@\n #!/bin/sh"), 22);
});
