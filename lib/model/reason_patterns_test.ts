import { assertEquals } from "@std/assert";
import { withoutDifference, withoutFileContent } from "./reason_patterns.ts";

Deno.test("the words of validate are hidden in the results of earlier releases", () => {
  const refusal = "not written: validate exited with 1";
  for (const hide of [withoutFileContent, withoutDifference]) {
    assertEquals(hide(`${refusal}: KEY = "a\n`), `${refusal}: (hidden)`);
    assertEquals(hide(`${refusal}; retry`), `${refusal}; retry`);
  }
});
