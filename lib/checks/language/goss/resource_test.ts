import { assertEquals } from "@std/assert";
import { withTexts } from "./resource.ts";

Deno.test("the texts of a matcher are changed, and its names and other values stay", () => {
  const changed = withTexts({ or: ["a", 1, true, null, { not: "b" }] }, (text) => `<${text}>`);
  assertEquals(changed, { or: ["<a>", 1, true, null, { not: "<b>" }] });
});
