import { assertEquals } from "@std/assert";
import { proseText } from "./wrap.ts";

Deno.test("prose is wrapped at blanks, and keeps counts, commands and long words whole", () => {
  const lines = (text: string) => proseText(text, { columns: 24 }).split("\n    ");
  assertEquals(lines("results: 1 passed, 2 skipped"), ["results: 1 passed,", "2 skipped"]);
  const [command, path] = ['"gcheck -cluster=eu results 01JA"', "/long".repeat(6)];
  assertEquals(lines(`see ${command} or ${path}`), ["see", command, "or", path]);
  assertEquals(proseText(`see ${command}`, {}), `see ${command}`);
});
