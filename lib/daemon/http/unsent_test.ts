import { assertEquals, assertThrows } from "@std/assert";
import { Unsent } from "./unsent.ts";
import { HttpError } from "./errors.ts";
import { UNSENT_MAX_BYTES } from "./limits.ts";

Deno.test("readers that stall share one body, and further bodies are refused beyond a bound", async () => {
  const unsent = new Unsent();
  const [large, other] = [new Uint8Array(UNSENT_MAX_BYTES + 1), new Uint8Array(100_000)];
  // As the answer to HEAD.
  unsent.stream(large);
  assertEquals((await new Response(unsent.stream(other)).bytes()).length, other.length);
  const readers = [0, 1].map(() => unsent.stream(large).getReader());
  for (const reader of readers) {
    assertEquals((await reader.read()).value!.buffer === large.buffer, true);
  }
  for (const reader of readers) {
    assertThrows(() => unsent.stream(other), HttpError, "too many large responses");
    await reader.cancel();
  }
  await unsent.stream(other).cancel();
});
