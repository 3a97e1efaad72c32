import { assertEquals } from "@std/assert";
import { Slots } from "./slots.ts";

Deno.test("each owner has one slot at once, and a free one goes to the owner with the fewest", async () => {
  const [slots, { signal }] = [new Slots({ count: 3 }), new AbortController()];
  const held: string[] = [];
  const ask = (name: string) => {
    const slot = slots.slot(name[0]);
    void slot.take(signal).then(() => held.push(name));
    return slot;
  };
  const taken = async () => {
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    return held.splice(0).join(" ");
  };
  const [a1, a2, a3, , , b1] = "a1 a2 a3 a4 a5 b1 b2 b3".split(" ").map(ask);
  assertEquals(await taken(), "a1 a2 a3 b1");
  b1.release();
  assertEquals(await taken(), "b2");
  // This only ends the excess over the limit.
  a1.release();
  assertEquals(await taken(), "");
  a2.release();
  assertEquals(await taken(), "a4");
  a3.release();
  assertEquals((await taken()).split(" ").length, 1);
});
