import { assertEquals } from "@std/assert";
import { isAnswerTo } from "./dns_messages.ts";

Deno.test("an answer has the id of its question and the flag of an answer", () => {
  const id = 0x0102;
  assertEquals(isAnswerTo(id, Uint8Array.of(1, 2, 0x80)), true);
  for (const bytes of [[], [1, 2], [1, 2, 0x7f], [2, 1, 0x80]]) {
    assertEquals(isAnswerTo(id, Uint8Array.from(bytes)), false, `${bytes}`);
  }
});
