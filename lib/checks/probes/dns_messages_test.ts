import { assertEquals, assertThrows } from "@std/assert";
import { WireError } from "../../base/errors.ts";
import { type Answer, encode } from "../../base/npm/dns_packet.ts";
import { decodeAnswer, isAnswerTo } from "./dns_messages.ts";

Deno.test("an answer has the id of its question and the flag of an answer", () => {
  const id = 0x0102;
  assertEquals(isAnswerTo(id, Uint8Array.of(1, 2, 0x80)), true);
  for (const bytes of [[], [1, 2], [1, 2, 0x7f], [2, 1, 0x80]]) {
    assertEquals(isAnswerTo(id, Uint8Array.from(bytes)), false, `${bytes}`);
  }
});

Deno.test("an answer that ends within an address is malformed, but one within an additional record is not", () => {
  const question = { name: "web.test", type: "A" } as const;
  const answers: Answer[] = [{ ...question, data: "10.0.0.1" }];
  const cut = (additionals: Answer[]) =>
    decodeAnswer(encode({ type: "response", answers, additionals }).subarray(0, -1), question);
  assertThrows(() => cut([]), WireError);
  assertEquals(cut(answers).records, ["10.0.0.1"]);
});
