import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { CheckBurst } from "./check_burst.ts";

Deno.test("a helper waits only while many checks start, and not for long", async () => {
  const measureWaitMs = async (checks: number, lastingMs: number) => {
    const time = new VirtualTime();
    let nowMs = 0;
    const burst = new CheckBurst({ nowMs: () => nowMs }, time);
    for (let count = 0; count < checks; count++) burst.noteStart();
    const ended = burst.awaitEnd().then(() => nowMs);
    await time.pass(0);
    while (nowMs++ < 120) {
      if (nowMs <= lastingMs) burst.noteStart();
      await time.pass(1);
    }
    return await ended;
  };
  assertEquals(await measureWaitMs(63, 0), 0);
  assertEquals(await measureWaitMs(64, 10), 16);
  assertEquals(await measureWaitMs(64, 120), 100);
});
