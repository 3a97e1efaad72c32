import { assertEquals } from "@std/assert";
import { Slots } from "./slots.ts";

Deno.test("each schedule has one slot at once, and a free one goes to the owner with the fewest", async () => {
  const [slots, { signal }] = [new Slots({ count: 3 }), new AbortController()];
  const held: string[] = [];
  const ask = (name: string) => {
    const slot = slots.slot({ schedule: name[0] });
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

/** Slots whose callers are named by their owner's letter and a number. Capital letters are schedules. */
function share(count: number) {
  const slots = new Slots({ count });
  const held: string[] = [];
  const ask = (name: string, signal = new AbortController().signal) => {
    const [owner] = name;
    const slot = slots.slot(/[A-Z]/.test(owner) ? { schedule: owner } : { id: owner });
    void slot.take(signal).then((isHeld) => isHeld && held.push(name));
    return slot;
  };
  const taken = async () => {
    for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    return held.splice(0).join(" ");
  };
  return { slots, ask, askAll: (names: string) => names.split(" ").map((it) => ask(it)), taken };
}

Deno.test("four batches begin while another fills the slots, and further ones in their order", async () => {
  const { askAll, taken } = share(2);
  const [a1, a2, a3, b1, , , , , f1] = askAll("a1 a2 a3 b1 b2 c1 d1 e1 f1 g1");
  assertEquals(await taken(), "a1 a2 b1 c1 d1 e1");
  assertEquals([a3.isHeld, f1.isHeld], [false, false]);
  a1.release();
  assertEquals(await taken(), "f1");
  b1.release();
  assertEquals(await taken(), "b2");
  a2.release();
  assertEquals(await taken(), "a3");
});

Deno.test("schedules beyond the limit leave the batches their spare slots", async () => {
  const { askAll, taken } = share(1);
  askAll("a1 A1 B1 C1 D1 E1 b1 c1 d1 e1 f1");
  assertEquals(await taken(), "a1 A1 B1 C1 D1 E1 b1 c1 d1 e1");
});

Deno.test("a batch that gives up its wait takes no slot from the next", async () => {
  const { ask, askAll, taken } = share(1);
  const [a1] = askAll("a1 b1 c1 d1 e1");
  const abort = new AbortController();
  ask("f1", abort.signal);
  ask("g1");
  await taken();
  abort.abort();
  a1.release();
  assertEquals(await taken(), "g1");
});
